import ArgumentParser
import Autodidact
import Composition
import Foundation
import LanguageModel
import Reports
import RunStore
import Tensors

struct PretrainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pretrain", abstract: "Make the embedded base model from nothing, with its model card.",
        discussion: """
            Trains on random demonstrations that are not always right, never on held-out or sealed problems.

            Besides seedling, the embedded model, it makes sapling, which also learns to find the first wrong line of a solution.
            """)

    @Argument(help: ArgumentHelp("What to make.", valueName: "name"))
    var base = BaseModel.seedling

    @Option(name: .customLong("output"), help: ArgumentHelp("Folder of the model. (default: Models/NAME)", valueName: "dir"))
    var givenFolder: String?

    @Option(
        name: .customLong("steps"),
        help: ArgumentHelp("Optimiser steps. (default: the model's own, \(PretrainingPlan().steps) for seedling)", valueName: "steps"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var givenSteps: Int?

    @Option(help: "Root of all random draws. (default: \(PretrainingPlan().seed))", transform: WholeNumber.seed)
    var seed = PretrainingPlan().seed

    @Option(
        help: "Held-out problems of each level for the figures in the card. (default: \(defaultProblems))",
        transform: WholeNumber.reader(1...CountLimits.items))
    var problems = defaultProblems

    @Flag(help: "Replace a model that is there already.")
    var overwrite = false

    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    private static let defaultProblems = 300

    private var folder: String { givenFolder ?? "Models/\(base.rawValue)" }
    private var steps: Int { givenSteps ?? base.plan.steps }

    func validate() throws {
        try WholeNumber.check([("steps", steps, 1...CountLimits.items), ("problems", problems, 1...CountLimits.items)])
    }

    mutating func run() async throws {
        let (console, clock) = (output.console, SystemClock())
        let url = try OutputPath.madeFolder(folder, for: "--output", on: SystemDisk())
        if !overwrite && FileManager.default.fileExists(atPath: url.appendingPathComponent("config.json").path) {
            throw BadInput("'\(folder)' holds a model already; give --overwrite to replace it, or another --output")
        }
        var plan = base.plan
        (plan.steps, plan.seed) = (steps, seed)
        let model = try await Pretraining(plan: plan, cores: engine.cores).run { progress in
            let time = Figures.seconds(clock.monotonic() / .seconds(1))
            let loss = String(format: "%.4f", progress.loss)
            console.note("[\(time)] step \(progress.step) of \(steps): loss \(loss), \(Figures.count(progress.tokens)) tokens")
        }
        try model.save(to: url, format: .bfloat16)
        let trained = clock.monotonic()
        // What is measured is what was written, rounding included.
        let written = try OpenedModel(url.path, on: ModelShelf(folder: nil))
        let policy = try written.policy(engine.cores, conversation: ConversationFormat.automatic)
        let figures = try await LevelFigures.measure(policy, plan: plan, problems: problems, clock: clock) { console.note($0) }
        let judging = try await JudgeFigures.measure(policy, plan: plan, problems: problems)
        let checking = try await LineFigures.measure(policy, plan: plan, problems: problems)
        let name = base == .seedling ? "" : " " + base.rawValue
        let command = "autodidact pretrain\(name)\(CommandPlaces.option("--output", folder)) --steps \(steps) --seed \(seed)"
        let card = ModelCard(
            name: url.lastPathComponent, command: command, plan: plan, parameters: written.parameters,
            cores: engine.cores.count, tokens: written.directory.tokenizer.vocabularySize, minutes: trained / .seconds(60),
            figures: figures, judging: judging, checking: checking
        )
        try SystemDisk().writeAtomically(Data(card.text.utf8), to: url.appendingPathComponent(ModelCardFile.fileName))
        let tables =
            (figures.isEmpty ? [] : [LevelFigures.text(figures, color: console.color)])
            + (checking.map { [table(columns: LineFigures.heads.map { TextColumn($0) }, rows: $0.rows, color: console.color)] } ?? [])
        try console.show(card, text: (["model \(url.path)"] + tables).joined(separator: "\n\n"))
    }
}
