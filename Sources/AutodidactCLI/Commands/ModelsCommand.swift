import ArgumentParser
import Composition
import LanguageModel
import Reports

struct ModelsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "models", abstract: "The models that can be named.", subcommands: [List.self, Show.self, Fetch.self],
        defaultSubcommand: List.self)

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List all named models, and those of the Hugging Face cache, one line each.")

        @OptionGroup(title: "Locations") var models: ModelsOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() throws {
            let console = output.console, entries = try ModelRequest.list(environment: RunEnvironment(console, models: models))
            try console.show(
                entries,
                text: entries.isEmpty
                    ? "no named models (give --models DIR); a model can also be a directory"
                    : table(
                        columns: [TextColumn("model"), TextColumn("folder")], rows: entries.map { [$0.name, $0.folder] },
                        width: console.width, color: console.color))
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show one model: its sizes, its tokenizer and the digest of its weights, or the capabilities of a remote model."
        )

        @Argument(
            help: "A name from 'autodidact models', a directory, a run, OWNER/NAME, or an address as 'openai+http://HOST:PORT/v1#MODEL'.")
        var name: String

        @Option(
            help: ArgumentHelp(
                "How a model at an endpoint is prompted: auto for chat completions, plain for text completions.", valueName: "format"))
        var conversation = ConversationFormat.automatic

        @OptionGroup var elsewhere: ElsewhereOptions

        @OptionGroup(title: "Locations") var models: ModelsOptions
        @OptionGroup(title: "Locations") var store: StoreOptions
        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() async throws {
            let console = output.console
            let description = try await ModelRequest(name, conversation: conversation, settings: elsewhere.assignments)
                .describe(environment: RunEnvironment(console, models: models, remote: elsewhere.remote, store: store))
            switch description {
            case .local(let model): try console.show(description, text: model.text(color: console.color))
            case .remote(let model): try console.show(description, text: model.text(color: console.color))
            }
        }
    }

    struct Fetch: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Download the newest revision of a model from the Hugging Face hub into the cache.",
            discussion: """
                Other commands download a missing model, but never update a cached one. Only the configuration, tokenizer files, chat \
                templates and safetensors are downloaded. An interrupted download resumes at the next call.
                """)

        @Argument(help: ArgumentHelp("OWNER/NAME, or OWNER/NAME@REVISION for a branch, tag or commit.", valueName: "model"))
        var name: String

        @OptionGroup(title: "Output") var output: OutputOptions

        mutating func run() async throws {
            let console = output.console, fetched = try await ModelRequest(name).fetch(environment: RunEnvironment(console))
            try console.show(fetched, text: fetched.folder)
        }
    }
}

extension ModelDescription {
    /// The description as text.
    func text(color: TerminalColor) -> String {
        let heads = "\(heads) query and \(keyHeads) key heads of \(headWidth)"
        let rows = [
            ["model", name], ["folder", folder], ["architecture", architecture], ["parameters", "\(parameters)"],
            ["blocks", "\(layers), \(width) wide, feed-forward \(feedForward)"], ["attention", heads],
            ["vocabulary", "\(vocabulary) tokens" + (tiesHead ? ", head tied to the embedding" : "")],
            ["context", "\(contextLength) tokens"],
            ["conversation", conversation ?? "its chat template cannot be run; choose a format with --conversation"],
            ["weights", weightsHash],
        ]
        return table(columns: [TextColumn(""), TextColumn("")], rows: rows, color: color)
    }
}

extension RemoteDescription {
    /// The description as text.
    func text(color: TerminalColor) -> String {
        var rows = [
            ["model", model], ["at", url],
            ["offers", capabilities.isEmpty ? "sampling" : "sampling, " + capabilities.joined(separator: ", ")],
        ]
        if !findings.isEmpty { rows.append(["measured", findings.joined(separator: "; ")]) }
        if let contextLength { rows.append(["context", "\(contextLength) tokens"]) }
        return table(columns: [TextColumn(""), TextColumn("")], rows: rows, color: color)
    }
}
