import Autodidact
public import Composition
import Foundation
public import Reports
public import RunStore
public import TaskLibrary
public import Tensors
import Texts

/// A comparison of recipes and solvers on one task at equal tokens: all arguments of `autodidact compare`.
///
/// ```swift
/// var request = CompareRequest(["sft", "grpo", "grpo:samplesPerProblem=4"], task: TaskRequest("tickets.csv"))
/// request.seconds = 3_600
/// let result = try await request.run(in: store, environment: RunEnvironment(notify: { print($0) }))
/// print(result.headline, result.plot)
/// ```
public struct CompareRequest: Sendable, Hashable, Codable {
    /// The recipes, the solvers and `predictor` (the search for one), each as `NAME` or `NAME:key=value,…`.
    public var contestants: [String]
    /// The task; a file is read as in `improve`, unless a verifier, a rubric, a harness, or a field of choices, level or setup is named.
    public var task: TaskRequest
    /// The model; nil for `seedling` on a built-in task, and else for the one that `improve` would choose for a contestant's time.
    public var model: String?
    /// The time limit, without a model's download; nil for twenty minutes, unless `tokens` is set.
    public var seconds: Double?
    /// The tokens of each contestant, in place of a time limit; the result is then repeatable, except for a predictor's.
    public var tokens: Int?
    /// The number of test rows; nil for as many as the time allows, at most 1,000.
    public var rows: Int?
    /// The path of a file of test rows.
    public var test: String?
    /// The path of the SQLite file that queries run on; it is only read.
    public var database: String?
    /// A description of the task, which becomes the system message.
    public var instruction: String?
    /// The kind of job; nil recognises it from the rows.
    public var kind: JobKind?
    /// The levels of the task, mixed evenly; empty for its default levels.
    public var levels: [Int] = []
    /// The root of the random draws of all training.
    public var seed: UInt64 = 1
    /// Assignments `key=value` for all contestants that have the key, and for the model.
    public var settings: [String] = []
    /// The critic of the solvers that can use one: a run that kept one, or a model.
    public var critic: String?
    /// The teacher of the recipes that can learn from one.
    public var teacher: String?
    /// The path of a file of preferences, for the recipes that can learn from them.
    public var preferences: String?
    /// The precision of a local model; nil for the fastest if it gets an adapter, else exact.
    public var precision: Precision?
    /// The path of the plot, which is replaced; nil for a file in the store.
    public var output: String?
    /// Whether programs that the model writes run without a sandbox.
    public var isUnconfined = false

    /// The allowed numbers of tokens.
    package static let tokenRange = 1...1_000_000_000_000
    /// The allowed numbers of test rows.
    package static let rowRange = ComparisonBudget.fewestRows...CountLimits.items

    /// A request; the other properties can be set afterwards.
    public init(_ contestants: [String], task: TaskRequest, model: String? = nil) {
        (self.contestants, self.task, self.model) = (contestants, task, model)
    }

    /// Lets each contestant spend the same number of tokens, tests all on the same rows, and writes the plot.
    ///
    /// Cancelling the task stops it. The store keeps the finished contestants, and an equal request continues with the others.
    ///
    /// - Throws: `BadInput`, `SettingsError`, `JobError` or `TaskFileError` before the work; `WorkFailed` if every contestant fails.
    public func run(in store: RunStore, environment: RunEnvironment = RunEnvironment()) async throws -> CompareResult {
        try await run(environment: environment.with(store)) { _ in store }
    }

    /// As `run(in:environment:)`, but the store is created only once the input has been accepted.
    ///
    /// - Parameter store: Opens the store; it may return nil if there is none and `creating` is false.
    package func run(environment: RunEnvironment, store: (_ creating: Bool) throws -> RunStore?) async throws -> CompareResult {
        try checkRanges([("tokens", tokens, Self.tokenRange), ("rows", rows, Self.rowRange), task.tokenLimit])
        if tokens != nil && seconds != nil { throw BadInput("--tokens takes the place of --time; give one of them") }
        if let seconds { try TimeLimit.check(seconds) }
        let lineUp = try LineUp(self), plot = try output.map { path throws(BadInput) in try OutputPath.file(path, for: "--output") }
        try await environment.fetchJudge(of: task.verifier)
        return try await ProgramHost.with(isUnconfined ? .none : .sandbox, in: environment) { host in
            try await Comparison(self, of: lineUp, host: host, store: store).finish(plot: plot)
        }
    }

    /// The arguments of `autodidact compare` for the same comparison.
    public var arguments: [String] {
        let options: [(name: String, value: String?)] = [
            ("--time", seconds.map(TimeLimit.argument)), ("--tokens", tokens.map { "\($0)" }),
            ("--rows", rows.map { "\($0)" }), ("--test", test), ("--database", database), ("--instruction", instruction),
            ("--kind", kind?.rawValue), ("--level", levels.isEmpty ? nil : levels.map(String.init).joined(separator: ",")),
            ("--seed", seed == 1 ? nil : "\(seed)"), ("--critic", critic), ("--precision", precision?.rawValue), ("--output", output),
        ]
        var shared = RunRequest(model: model, task: task, preferences: preferences, settings: settings, isUnconfined: isUnconfined)
        shared.teacher = teacher
        return contestants + shared.arguments
            + options.flatMap { name, value in value.map { $0.hasPrefix("-") ? ["\(name)=\($0)"] : [name, $0] } ?? [] }
    }

    /// The time limit; nil if tokens take its place.
    var timeLimit: Double? { tokens == nil ? seconds ?? ImprovementRequest.defaultSeconds : nil }
}
