public import ArgumentParser
import Autodidact
public import BaseModels
import Composition
import Foundation
import Reports

struct PretrainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pretrain", abstract: "Train the embedded base model from scratch, with its model card.",
        discussion: """
            Trains on random demonstrations that are not always right, never on held-out or sealed problems.

            Besides seedling, the embedded model, it can train sapling, which also learns to find the first wrong line of a solution.
            """)

    @Argument(help: ArgumentHelp("The model to train.", valueName: "name"))
    var base = BaseModel.seedling

    @Option(name: .customLong("output"), help: ArgumentHelp("Folder of the model. (default: Models/NAME)", valueName: "dir"))
    var folder: String?

    @Option(
        name: .customLong("steps"),
        help: ArgumentHelp("Optimiser steps. (default: the model's own, \(BaseModel.seedling.steps) for seedling)", valueName: "steps"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var steps: Int?

    @Option(help: "The random seed. (default: \(BaseModel.seedling.seed))", transform: WholeNumber.seed)
    var seed = BaseModel.seedling.seed

    @Option(
        help: "Held-out problems of each level for the figures in the card. (default: \(defaultProblems))",
        transform: WholeNumber.reader(1...CountLimits.items))
    var problems = defaultProblems

    @Flag(help: "Replace an existing model.")
    var overwrite = false

    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    private static let defaultProblems = PretrainingRequest().problems

    private var request: PretrainingRequest {
        PretrainingRequest(base, output: folder, steps: steps, seed: seed, problems: problems, overwrites: overwrite)
    }

    func validate() throws { try WholeNumber.check(request.ranges) }

    mutating func run() async throws {
        let console = output.console
        let (folder, card) = try await request.run(environment: RunEnvironment(console, engine: engine))
        try console.show(card, text: (["model \(folder.path)"] + card.tables(color: console.color)).joined(separator: "\n\n"))
    }
}

extension BaseModel: ExpressibleByArgument {}
