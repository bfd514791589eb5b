import ArgumentParser
import Autodidact
import Composition
import Foundation
import Improvement
import LanguageModel
import Reports
import RunStore

struct ExportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Export a run's model, its notes, its written problems, or its episodes as a data set.",
        discussion: """
            The model is the run's result, with any adapter merged in: a folder for transformers, or a GGUF file for llama.cpp and \
            Ollama. Adapters are folders that PEFT loads. All carry the chat template, stop tokens and sampling settings with which the \
            run was measured. Folders also hold README.md, a model card with the evidence, and autodidact-lineage.json. A GGUF file is \
            read back and compared with the run's weights on held-out problems. Weights that a service trained are fetched from there. \
            The folder of a judge or a critic also holds autodidact-judge.json, with its question and its measured accuracy.

            Episodes are JSON lines with the columns that TRL expects: conversations if the model was prompted with its chat template, \
            else plain text. Unjudged episodes, held-out and sealed problems, and generations that failed safety or were rolled back are \
            never among them.

            Each output is written in a hidden folder, .NAME.partial, and renamed when all are complete.
            """)

    @Argument(help: "The id of a run or an improvement, a prefix of one, or 'last'.")
    var name: String

    @Option(help: ArgumentHelp("Write the model into this new folder.", valueName: "dir"))
    var model: String?

    @Option(
        help: ArgumentHelp(
            "Write the model as this new GGUF file, and a Modelfile for Ollama beside it. It is checked on 4 to 200 problems, "
                + "for about 20 seconds, and discarded if over a tenth of the prompts have other tokens, logprobs differ by over "
                + "0.5 nats a token, or it loses over a fifth of the problems and more than three. A judge model is not asked.",
            valueName: "file"))
    var gguf: String?

    @Option(help: ArgumentHelp("The number format of the GGUF file: q8_0 or bf16. (default: q8_0)", valueName: "type"), transform: choice)
    var ggufType: GGUFPrecision?

    @Option(
        help: ArgumentHelp(
            "Write the predictor that won an improvement into this new folder, as ONNX graphs with their tokenizers, and with "
                + "predictor.py, which answers rows with ONNX Runtime.",
            valueName: "dir"))
    var onnx: String?

    @Option(
        help: ArgumentHelp(
            "Write the adapter into this new folder, for PEFT. Load AutoTokenizer and GenerationConfig from this folder too, "
                + "since PEFT takes those of the base.",
            valueName: "dir"))
    var adapter: String?

    @Option(help: ArgumentHelp("Write the notes to this new file, as Markdown that you can edit.", valueName: "file"))
    var notes: String?

    @Option(
        help: ArgumentHelp(
            "Write the problems that the run wrote or found solutions for to this new file, as the rows of a task.", valueName: "file"))
    var problems: String?

    @Option(help: ArgumentHelp("Write this companion of the run, such as critic or peer-1, in place of its model.", valueName: "name"))
    var role: String?

    @Option(
        help: ArgumentHelp(
            "Write the verified episodes to this new file, and their provenance beside it, as .provenance.jsonl.",
            valueName: "file"))
    var episodes: String?

    @Option(
        help: ArgumentHelp(
            "The columns of the episodes: sft (prompt, completion), messages, preference (prompt, chosen, rejected) or kto (prompt, "
                + "completion, label). (default: kto)", valueName: "form"), transform: choice)
    var form: DatasetForm?

    @Flag(help: "Write episodes that give the same row once.") var unique = false

    @Option(help: ArgumentHelp("Write the run's figures into this folder, for TensorBoard.", valueName: "dir"))
    var tensorboard: String?

    @OptionGroup(title: "Runs that a service trained") var elsewhere: TrainingSourceOptions
    @OptionGroup(title: "Locations") var models: ModelsOptions
    @OptionGroup(title: "Locations") var store: StoreOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    private var request: ExportRequest {
        var request = ExportRequest(run: name)
        (request.model, request.adapter, request.gguf, request.precision) = (model, adapter, gguf, ggufType)
        (request.episodes, request.form, request.isUnique, request.tensorBoard) = (episodes, form, unique, tensorboard)
        (request.service, request.settings, request.role, request.notes) = (elsewhere.service, elsewhere.assignments, role, notes)
        (request.problems, request.onnx) = (problems, onnx)
        return request
    }

    func validate() throws {
        do { try request.validate() } catch { throw ValidationError(error.description) }
    }

    mutating func run() async throws {
        // A path that cannot be written is named even if there is no store.
        if let episodes { _ = try OutputPath.file(episodes, for: "--episodes") }
        let (request, console, store) = (request, output.console, try store.openExisting())
        let environment = RunEnvironment(console, models: models, engine: engine, remote: elsewhere.remote)
        let summary = try await Interruption.shared.stopping {
            console.note("stopping")
        } perform: {
            try await request.run(in: store, environment: environment)
        }
        try console.show(summary, text: summary.text)
    }

    /// Parses a case by its name in any letter case; the error lists all names.
    private static func choice<Choice: CaseIterable & RawRepresentable<String>>(_ name: String) throws -> Choice {
        guard let choice = Choice(rawValue: name.lowercased()) else {
            throw ValidationError("allowed: " + Choice.allCases.map(\.rawValue).joined(separator: ", "))
        }
        return choice
    }
}

/// The options that locate the service and the base model of a remotely trained run.
struct TrainingSourceOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("The new address of the service that trained the run: tinker+http://HOST:PORT/BASE_MODEL.", valueName: "model"))
    var service: String?

    @OptionGroup var remote: RemoteOptions

    @Option(
        name: .customLong("set"), parsing: .upToNextOption,
        help: ArgumentHelp(
            "The present folder of the base model, or for episodes of its tokenizer: backend.tokenizer=DIR; the service's timeout: "
                + "backend.patienceSeconds=900.",
            valueName: "key=value"))
    var assignments: [String] = []
}
