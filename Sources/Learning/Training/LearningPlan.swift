import Autodidact
import Composition
import Foundation
import RunStore
import TaskLibrary

/// The run that each round of learning starts, and the lessons that it waits for.
struct LearningPlan: Sendable {
    /// A run without its model, lessons and seed.
    ///
    /// If it names no task, the lessons are the task.
    var request: RunRequest
    /// The number of new lessons that start a round.
    var lessons: Int
    /// The number of the newest lessons that a round trains on.
    var window: Int
    var runner: LearningRequest.Runner
    let method: LearningMethod

    private static let fewestLessons = (weights: 150, notes: 70), retainedProblems = 80

    /// - Parameters:
    ///   - taught: The tasks that the card of the served model lists.
    ///   - defaults: Assignments that hold unless the settings of `learning` have their keys.
    init(_ learning: LearningRequest, conversation: String?, instruction: String?, taught: [String], defaults: [String] = []) {
        let (task, method) = (learning.task.name, learning.method ?? .weights)
        guard let recipe = method.recipe else { preconditionFailure("\(method) has no rounds to plan") }
        // A round that writes notes may pay for each response, so it reads no more problems than its decision needs.
        var settings = ["generations=1"] + (method.writesNotes ? ["evaluation.stopsEarly=true"] : [])
        if let conversation { settings.append("conversation=\(conversation)") }
        if let instruction { settings.append("instruction=\(instruction)") }
        let retained = learning.retain.isEmpty ? taught.filter { $0 != task }.flatMap(RunRequest.protecting) : learning.retain
        if !retained.isEmpty { settings.append("retention.tasks=" + retained.joined(separator: ",")) }
        let own = Set(learning.settings.map(SettingsChanges.key))
        settings += learning.settings + defaults.filter { !own.contains(SettingsChanges.key(of: $0)) }
        func assign(_ key: String, _ value: Int) {
            if !learning.settings.contains(where: { $0.hasPrefix(key) }) { settings.append("\(key)=\(value)") }
        }
        if method.writesNotes { assign("evaluation.sealedProblems", 0) }
        // Few lessons are held out, so each is sampled as often as the problems of other runs.
        if task == nil && !method.writesNotes { assign("evaluation.samplesPerProblem", EvaluationSettings().samplesPerProblem) }
        // Every round evaluates all retained tasks twice.
        if !retained.isEmpty { assign("retention.problems", Self.retainedProblems) }
        request = RunRequest(
            recipe: recipe, task: learning.task, settings: settings, isUnconfined: task != nil && learning.isUnconfined)
        (lessons, window, runner, self.method) = (learning.lessonsPerRound, learning.window, learning.runner, method)
    }

    /// Whether no task is rehearsed and tested beside the lessons' own.
    var protectsNothing: Bool { !request.settings.contains { SettingsChanges.key(of: $0) == "retention.tasks" } }

    /// Returns the request of a round.
    ///
    /// It divides the gate's α by k² for the k-th attempt since the last promotion.
    ///
    /// Every round can promote a candidate that is no better. The user's α is spent over the rounds as a run spends it over its
    /// generations, so the chance of a false promotion stays below α for any number of rounds.
    func request(seed: UInt64, refusals: Int) throws -> RunRequest {
        let key = "gate.confidence", confidence = try Self.gate(of: request).confidence
        let looks = Double(1 + refusals)
        var round = request
        round.settings = ["seed=\(seed)"] + request.settings
        if refusals > 0 {
            round.settings.removeAll { SettingsChanges.key(of: $0) == key }
            round.settings.append("\(key)=\(1 - (1 - confidence) / (looks * looks))")
        }
        return round
    }

    /// Returns the request of an open round without its model; if no task is named, the round's lessons are the task.
    func request(of round: LearningRound, in store: UseStore, files: LessonFiles) throws -> RunRequest {
        var request = try request(seed: round.seed, refusals: try store.refusals())
        if request.task.name == nil {
            (request.task.name, request.task.verifier) = (files.task(of: round).path, request.task.verifier ?? "answer")
        }
        return request
    }

    /// The held-out lessons with which the next round can promote notes; a gate that stops early keeps a part of its level for that.
    func fewestHeldOut(in store: UseStore) throws -> Int {
        let gate = try Self.gate(of: try request(seed: 0, refusals: try store.refusals()))
        return gate.enabled ? Gate(settings: gate).fewestProblems(atLook: 1) + 1 : 1
    }

    /// Starts the work of a round in the place that the runner names.
    func start(_ work: TrainingWork, of round: LearningRound, in runs: RunStore, environment: RunEnvironment) throws -> any BackgroundRun {
        guard case .childProcess(let program) = runner else { return InProcessRun(work, in: runs, environment: environment) }
        let log = LessonFiles(folder: runs.folder).log(of: round)
        return try ChildRun(program, arguments: work.arguments(in: runs, environment: environment), log: log)
    }

    /// Throws the errors that the runs would throw, so that they appear at the start and not after the first lessons.
    ///
    /// - Parameter opened: The task that the gate tests on; nil if the lessons are the task.
    /// - Returns: A run like those of the rounds.
    @discardableResult
    func check(for opened: OpenedTask?, programs: ProgramHost) throws -> ComposedRun {
        let fewest = method.writesNotes ? Self.fewestLessons.notes : Self.fewestLessons.weights
        if opened == nil && window < fewest {
            throw BadInput("--learn-from is \(window): without --task a tenth of the lessons tests the rest, so take \(fewest) or more")
        }
        let lessons = (0..<300).map {
            ConversationLesson(AskedConversation([ConversationTurn(.user, "question \($0)")]), answer: "answer \($0)", certainty: 1)
        }
        let preferences = try PreferenceFile([UInt8](try LessonFiles.contents(of: lessons).preferences), named: "lessons")
        return try request(seed: 1, refusals: 0).composed(
            programs: programs, task: opened ?? OpenedTask(try LessonFiles.task(of: lessons), path: "lessons", fields: RowFields()),
            preferences: method.writesNotes ? nil : OpenedPreferences(preferences, path: "lessons"))
    }

    private static func gate(of request: RunRequest) throws -> GateSettings {
        let own = request.settings.filter { SettingsChanges.key(of: $0).hasPrefix("gate.") }
        return try SettingsChanges(assignments: own).applied(to: SettingsTree(defaults: RunSettings())).resolved().gate
    }
}

extension LearningRequest {
    /// The allowed `lessonsPerRound`; a number above the size of the memory turns training off.
    package static let roundSizes = 1...1_000_000_000

    /// The allowed `calls`; fewer would not pay for the probe, one race and the gate.
    package static let callCounts = 100...1_000_000_000

    /// Returns each count with its option's name and its allowed range.
    package static func ranges(lessonsPerRound: Int?, window: Int?, calls: Int?) -> [(name: String, number: Int?, range: ClosedRange<Int>)]
    {
        [("learn-after", lessonsPerRound, roundSizes), ("learn-from", window, 1...CountLimits.items), ("learn-calls", calls, callCounts)]
    }

    /// Throws `BadInput` for settings that are out of range or would have no effect.
    func check() throws(BadInput) {
        try checkRanges(Self.ranges(lessonsPerRound: lessonsPerRound, window: window, calls: calls))
        if settings.contains(where: { SettingsChanges.key(of: $0) == "instruction" }) {
            throw BadInput("--learn-set instruction would not apply to the served model; serve a run that has the instruction")
        }
        if settings.contains(where: { SettingsChanges.key(of: $0) == "precision" }) {
            throw BadInput("--learn-set precision would not apply to the served model, which is exact; leave it out")
        }
        if method == .rewrites { try checkRewriting() }
        if case .childProcess(let program) = runner,
            !FileManager.default.isExecutableFile(atPath: program.path) || FileManager.default.fileExists(atPath: program.path + "/")
        {
            throw BadInput("'\(program.path)' is not an executable file; give the full path of the program 'autodidact'")
        }
    }

    private func checkRewriting() throws(BadInput) {
        if isPrivate {
            throw BadInput("--learn-by rewrites shares wordings among users, which --private-memory forbids; leave out one of them")
        }
        let usual = LearningRequest()
        let given = [
            ("--learn-after", lessonsPerRound != usual.lessonsPerRound), ("--learn-from", window != usual.window),
            ("--learn-calls", calls != nil), ("--learn-set", !settings.isEmpty), ("--retain", !retain.isEmpty),
        ]
        if let option = given.first(where: \.1)?.0 {
            throw BadInput("\(option) would have no effect: --learn-by rewrites starts no rounds")
        }
    }

    /// Returns the request with the method that a source learns by.
    ///
    /// - Throws: `BadInput` if the source cannot learn by the named method, or an option would have no effect.
    func resolved(for source: OpenedSource, in environment: RunEnvironment) throws(BadInput) -> LearningRequest {
        let method = method ?? source.usualMethod
        if method == .weights && source.usualMethod != .weights {
            let reason =
                source.endpoint == nil ? "training would leave out the notes that are served" : "a model at an endpoint cannot be trained"
            throw BadInput("--learn-by \(method.rawValue): \(reason); take --learn-by notes")
        }
        if calls != nil && source.endpoint == nil { throw BadInput("--learn-calls would have no effect: the model is local") }
        var (unused, judgeKeyFile) = (task, environment.judgeKeyFile)
        // Notes are tested on the lessons with any verifier, since corrections are often free text.
        if task.name == nil && method.writesNotes {
            try task.checkJudge(try task.verifier.map(VerifierName.init(word:))?.description, keyFile: judgeKeyFile)
            (unused.verifier, unused.rubric, unused.maximumTokens, judgeKeyFile) = (nil, nil, nil, nil)
        }
        if task.name == nil, let option = unused.firstGiven(judgeKeyFile: judgeKeyFile) {
            throw BadInput("\(option) would have no effect without --task")
        }
        var resolved = self
        resolved.method = method
        return resolved
    }
}

extension OpenedSource {
    /// The method by which it learns unless another is named.
    var usualMethod: LearningMethod { endpoint != nil || notebook != nil ? .notes : .weights }
}
