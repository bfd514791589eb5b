import Autodidact
import Backends
public import Composition
public import Foundation
import LanguageModel
import Reports
import RunStore
import Tensors

/// A request to train a base model from scratch and write it with its model card: the options of `autodidact pretrain`.
///
/// ```swift
/// let (model, card) = try await PretrainingRequest(.seedling, output: "Models/mine", steps: 500).run()
/// print(card.parameters, "weights are in", model.path)
/// ```
public struct PretrainingRequest: Sendable, Hashable, Codable {
    /// The model to train.
    public var base: BaseModel
    /// The path of the model's folder; nil for `Models/NAME`.
    public var output: String?
    /// The optimiser steps; nil for those of `base`.
    public var steps: Int?
    /// The root of all random draws; nil for that of `base`.
    public var seed: UInt64?
    /// The held-out problems of each level for the figures in the card.
    public var problems: Int
    /// Whether a model in `output` is replaced.
    public var overwrites: Bool

    /// A request with the defaults of `autodidact pretrain`.
    public init(
        _ base: BaseModel = .seedling, output: String? = nil, steps: Int? = nil, seed: UInt64? = nil, problems: Int = 300,
        overwrites: Bool = false
    ) {
        (self.base, self.output, self.steps) = (base, output, steps)
        (self.seed, self.problems, self.overwrites) = (seed, problems, overwrites)
    }

    /// Each count with its option's name and its allowed range.
    package var ranges: [(name: String, number: Int?, range: ClosedRange<Int>)] {
        [("steps", steps, 1...CountLimits.items), ("problems", problems, 1...CountLimits.items)]
    }

    /// Trains, saves and measures the model.
    ///
    /// Progress goes to `environment.notify`.
    ///
    /// - Throws: `BadInput` before any training; later `CancellationError` or the errors of the disk.
    public func run(environment: RunEnvironment = RunEnvironment()) async throws -> (folder: URL, card: ModelCard) {
        try checkRanges(ranges)
        let (clock, disk, cores) = (environment.world.clock, environment.world.disk, environment.cores)
        let (start, path) = (clock.monotonic(), output ?? "Models/\(base.rawValue)")
        let folder = try OutputPath.madeFolder(path, for: "--output", on: disk)
        if !overwrites && disk.exists(folder.appendingPathComponent("config.json")) {
            throw BadInput("'\(path)' already holds a model; pass --overwrite to replace it, or another --output")
        }
        var plan = base.plan
        (plan.steps, plan.seed) = (steps ?? plan.steps, seed ?? plan.seed)
        let model = try await Pretraining(plan: plan, cores: cores).run { progress in
            let (time, loss) = (Figures.seconds((clock.monotonic() - start) / .seconds(1)), String(format: "%.4f", progress.loss))
            environment.notify("[\(time)] step \(progress.step) of \(plan.steps): loss \(loss), \(Figures.count(progress.tokens)) tokens")
        }
        try model.save(to: folder, format: .bfloat16)
        let minutes = (clock.monotonic() - start) / .seconds(60)
        // The saved weights are measured, so that the figures include their rounding.
        let saved = try OpenedModel(folder.path, on: ModelShelf(folder: nil))
        let policy = try saved.policy(cores, conversation: ConversationFormat.automatic)
        let name = base == .seedling ? "" : " " + base.rawValue
        let card = ModelCard(
            name: folder.lastPathComponent,
            command: "autodidact pretrain\(name)\(CommandPlaces.option("--output", path)) --steps \(plan.steps) --seed \(plan.seed)",
            plan: plan, parameters: saved.parameters, cores: cores.count, tokens: saved.directory.tokenizer.vocabularySize,
            minutes: minutes,
            figures: try await LevelFigures.measure(policy, plan: plan, problems: problems, clock: clock, report: environment.notify),
            judging: try await JudgeFigures.measure(policy, plan: plan, problems: problems),
            checking: try await LineFigures.measure(policy, plan: plan, problems: problems))
        try disk.writeAtomically(Data(card.text.utf8), to: folder.appendingPathComponent(ModelCardFile.fileName))
        return (folder, card)
    }
}
