import ArgumentParser
import Autodidact
import Composition
import Foundation
import Improvement
import Remote
import Reports
import RunStore

struct ExportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Write what a run made: its model, or its episodes as a data set.",
        discussion: """
            The model is the incumbent, in the Hugging Face layout; of a run that trained an adapter, with the adapter merged into it. \
            Adapters are directories that PEFT loads. Beside weights lie README.md, a model card with the evidence, and \
            autodidact-lineage.json: what led from one incumbent to the next. What was learned at a training service is fetched from there.

            Episodes are JSON lines with the columns that TRL expects: conversations where the model was asked by its chat template, else \
            plain text. What was not judged, held-out and sealed problems, and generations that failed safety or were taken back are \
            never among them.
            """)

    @Argument(help: "A run id, the beginning of one, or 'last'.")
    var name: String

    @Option(help: ArgumentHelp("Write the model into this new folder.", valueName: "dir"))
    var model: String?

    @Option(help: ArgumentHelp("Write the adapter into this new folder, for PEFT.", valueName: "dir"))
    var adapter: String?

    @OptionGroup var dataset: DatasetOptions

    @OptionGroup(title: "Runs that a service trained") var elsewhere: TrainingSourceOptions
    @OptionGroup(title: "Where things are") var models: ModelsOptions
    @OptionGroup(title: "Where things are") var store: StoreOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    func validate() throws {
        if model == nil && adapter == nil && dataset.episodes == nil {
            throw ValidationError("nothing to export: give --model DIR, --adapter DIR or --episodes FILE")
        }
        if let model, model == adapter { throw ValidationError("--model and --adapter name the same folder '\(model)'") }
    }

    mutating func run() async throws {
        let files = try dataset.files()
        let (store, shelf, console) = (try store.openExisting(), try models.shelf(), output.console)
        let run = try store.run(name)
        let folders = (model: try newFolder(model, option: "--model"), adapter: try newFolder(adapter, option: "--adapter"))
        let uses: [(use: TrainingSourceOptions.Use, isAsked: Bool)] = [
            (.episodes, files != nil), (.adapter, folders.adapter != nil), (.model, folders.model != nil),
        ]
        let asked = Set(uses.filter(\.isAsked).map(\.use))
        if run.state != .finished {
            console.note("note: run \(run.id) is not finished; this is what it has after \(counted(run.generations, "generation"))")
        }
        try await shelf.fetch([run.manifest.exactModel], environment: RunEnvironment(console))
        let source = try elsewhere.source(of: run.manifest, for: asked, on: shelf)
        let export = Export(
            run: run, store: store, shelf: shelf, files: files, form: dataset.form ?? .usual, isUnique: dataset.unique,
            tokenizer: source?.settings.tokenizer ?? "", adapter: folders.adapter, model: folders.model)
        let exported: Exported
        if asked == [.episodes] {
            exported = try export.write(nil)
        } else if let source {
            exported = try await Interruption.shared.stopping {
                console.note("stopping")
            } perform: {
                try await FetchedWeights.with(run, in: store, from: source, merged: asked.contains(.model), notify: console.note) {
                    try export.write($0)
                }
            }
        } else {
            exported = try export.write(try StoredWeights(of: run, in: store, on: shelf))
        }
        try console.show(exported, text: exported.text)
    }

    /// Where an option asks for a folder that must not be there yet.
    private func newFolder(_ path: String?, option: String) throws(BadInput) -> URL? {
        guard let path else { return nil }
        return try OutputPath.newFolder(path, for: option)
    }
}

/// What is to be written of a run, and where.
struct Export: Sendable {
    let run: RunOverview
    let store: RunStore
    let shelf: ModelShelf
    /// The episodes' files; nil where none are wanted.
    let files: (rows: URL, provenance: URL)?
    let form: DatasetForm
    /// Whether rows that are the same are written once.
    let isUnique: Bool
    /// Where the tokenizer of a model at a service lies; empty for where it lay when the run began.
    let tokenizer: String
    /// New folders; nil where none is wanted.
    let adapter: URL?
    let model: URL?

    /// Writes all of it: the episodes, which may be refused for what they hold, before the weights, which are here already.
    ///
    /// - Parameter weights: The incumbent's; nil where none are wanted.
    func write(_ weights: (any IncumbentWeights)?) throws -> Exported {
        if adapter != nil, weights?.isAdapter == false {
            throw BadInput("--adapter: run \(run.id) trained all weights and has no adapter; export them with --model")
        }
        var exported = Exported(run.manifest, weightsHash: run.weightsHash)
        if let files {
            let conversation = try RunConversation(of: run.manifest, on: shelf, tokenizer: tokenizer)
            let count = try store.exportEpisodes(
                of: run.id, as: form, unique: isUnique, reading: conversation, to: files.rows, provenance: files.provenance)
            exported.data = ExportedData(
                form, count, asking: conversation, files: (rows: files.rows.path, provenance: files.provenance.path))
        }
        guard let weights else { return exported }
        let record = try WeightsRecord(of: run, in: store), tested = try ImprovementFolder.result(ofRun: run, in: store)?.cardSection
        exported.isBase = record.isBase
        let hasInstruction = !run.manifest.recordedInstruction.isEmpty
        if hasInstruction { exported.instructionInTemplate = false }
        if let adapter {
            try weights.saveAdapter(to: adapter)
            try record.describe(.adapter, in: adapter, adding: tested)
            exported.adapter = adapter.path
        }
        if let model {
            try weights.saveModel(to: model)
            if hasInstruction { exported.instructionInTemplate = try record.writeInstruction(in: model) }
            try record.describe(.model, in: model, adding: tested)
            exported.model = model.path
        }
        return exported
    }
}

/// What an export wrote.
struct Exported: Encodable {
    let runID: String
    let weightsHash: String
    /// Whether a gate decided what was kept.
    let gated: Bool
    /// What surrounded the programs of the policy; absent where it wrote none.
    let confinement: Confinement?
    /// The model whose majority vote the answers were; absent where they are not known to be votes.
    let votedBy: String?
    /// Whether a model or adapter is what the run began with; absent where none was written.
    var isBase: Bool?
    /// The run whose incumbent was this run's base; absent if it began with the model itself.
    let parentRun: String?
    /// Whether the model's chat template supplies the run's instruction; absent if there is no instruction or no weights were written.
    var instructionInTemplate: Bool?
    var model: String?
    var adapter: String?
    /// What was written of the episodes, beside the other fields; absent where nothing was.
    var data: ExportedData?

    init(_ manifest: RunManifest, weightsHash: String) {
        (runID, self.weightsHash, gated, confinement) = (manifest.runID, weightsHash, manifest.isGated, manifest.confinement)
        (votedBy, parentRun) = (manifest.votedBy, manifest.parentRun)
    }

    private enum CodingKeys: String, CodingKey {
        case runID, weightsHash, gated, confinement, votedBy, isBase, parentRun, instructionInTemplate, model, adapter
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(runID, forKey: .runID)
        try container.encode(weightsHash, forKey: .weightsHash)
        try container.encode(gated, forKey: .gated)
        try container.encodeIfPresent(confinement, forKey: .confinement)
        try container.encodeIfPresent(votedBy, forKey: .votedBy)
        try container.encodeIfPresent(isBase, forKey: .isBase)
        try container.encodeIfPresent(parentRun, forKey: .parentRun)
        try container.encodeIfPresent(instructionInTemplate, forKey: .instructionInTemplate)
        try container.encodeIfPresent(model, forKey: .model)
        try container.encodeIfPresent(adapter, forKey: .adapter)
        try data?.encode(to: encoder)
    }

    /// What is said of weights that nothing was learned in.
    private var note: String? {
        guard isBase == true else { return nil }
        if let parentRun { return "note: the run's incumbent is its base, so these are the weights of its parent run \(parentRun)" }
        let weights = model == nil ? "an adapter that changes nothing" : "the model that it began with"
        return "note: the run's incumbent is its base, so this is \(weights)"
    }

    /// How the user gets the instruction that the run was measured with.
    private var instructionNote: String? {
        guard let instructionInTemplate else { return nil }
        if instructionInTemplate { return "the run's instruction is the default system message of the model's chat template" }
        return "note: the run was measured with an instruction that no exported chat template supplies; pass it as README.md states"
    }

    /// For people.
    var text: String {
        let folders = [model.map { "model of run \(runID): \($0)" }, adapter.map { "adapter of run \(runID): \($0)" }]
        let mark = gated ? nil : "run \(runID) was not gated: every candidate was kept, better or not"
        let wall = confinement == Confinement.none ? "run \(runID) was not confined: what the model wrote ran without a sandbox" : nil
        let vote = votedBy.map { "run \(runID): " + VotedAnswers.sentence(by: $0) }
        return (folders + [note, instructionNote] + (data?.lines(of: runID) ?? []) + [mark, wall, vote]).compactMap(\.self).joined(
            separator: "\n")
    }
}

/// What an export of episodes wrote and left out.
struct ExportedData: Encodable {
    let form: DatasetForm
    let isConversational: Bool
    let episodes: String
    let provenance: String
    let count: ExportCount
    /// Whether a chat template came with the model; without one TRL cannot make text of messages.
    private let hasTemplate: Bool
    private let departure: String?

    init(_ form: DatasetForm, _ count: ExportCount, asking conversation: RunConversation, files: (rows: String, provenance: String)) {
        (self.form, self.count, isConversational) = (form, count, conversation.isConversational || form == .messages)
        (episodes, provenance) = (files.rows, files.provenance)
        (hasTemplate, departure) = (conversation.hasTemplate, conversation.departure)
    }

    private enum CodingKeys: String, CodingKey {
        case form, isConversational = "conversational", episodes, provenance, count, unscorable, heldOut, cutOff, mixed, repeated,
            barred, forgotten
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(form, forKey: .form)
        try container.encode(isConversational, forKey: .isConversational)
        try container.encode(episodes, forKey: .episodes)
        try container.encode(provenance, forKey: .provenance)
        try container.encode(count.rows, forKey: .count)
        try container.encode(count.unscorable, forKey: .unscorable)
        try container.encode(count.heldOut, forKey: .heldOut)
        try container.encode(count.cutOff, forKey: .cutOff)
        try container.encode(count.mixed, forKey: .mixed)
        try container.encode(count.repeated, forKey: .repeated)
        try container.encode(count.barred, forKey: .barred)
        try container.encode(count.forgotten, forKey: .forgotten)
    }

    /// For people: the files, then what is not in them.
    func lines(of runID: String) -> [String] {
        let file = "episodes of run \(runID) as \(form.inWords): \(episodes) (\(count.rows) rows)"
        let left: [(Int, String)] = [
            (count.unscorable, "unscorable"), (count.heldOut, "on held-out or sealed problems"),
            (count.cutOff, "right but cut off"), (count.mixed, "right after a turn that was not"),
            (count.repeated, "the same as an earlier row"),
        ]
        let leftOut = left.filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }
        let noTemplate = isConversational && !hasTemplate, isOneSided = form == .kto && [0, count.rows].contains(count.right)
        return [
            file, "where each row came from: \(provenance)",
            leftOut.isEmpty ? nil : "left out: " + leftOut.joined(separator: ", "),
            Self.generations(count.barred).map { "left out: \($0), which failed safety or was taken back" },
            Self.generations(count.forgotten).map { "left out: \($0), whose episodes are no longer kept (store.keepEpisodes)" },
            isOneSided ? "note: every row has the same label, and KTO learns from right beside wrong" : nil,
            noTemplate ? "note: the run's model has no chat template, and TRL needs one to make text of messages" : nil,
            departure.map { "note: the run asked its model in the form \($0), and the model's own chat template writes another" },
        ].compactMap(\.self)
    }

    private static func generations(_ numbers: [Int]) -> String? {
        numbers.isEmpty ? nil : "generation " + numbers.map(String.init).joined(separator: ", ")
    }
}

struct ReportCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "report", abstract: "Write the HTML report of a run: one file that needs no network.")

    @Argument(help: "A run id, the beginning of one, or 'last'.")
    var name: String

    @Option(
        name: .customLong("output"), help: ArgumentHelp("Where to write it. (default: reports/RUN.html in the store)", valueName: "file"))
    var path: String?

    @Option(help: ArgumentHelp("Also write the plot of held-out accuracy as an SVG file.", valueName: "file"))
    var plot: String?

    @OptionGroup(title: "Where things are") var store: StoreOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    mutating func run() throws {
        for case (let path?, let option) in [(path, "--output"), (plot, "--plot")] { _ = try OutputPath.file(path, for: option) }
        let options = self.store, store = try options.openExisting(), run = try store.run(name), id = run.id
        let places = CommandPlaces(store: options, model: run.manifest.model)
        let report = try writeReport(of: id, in: store, to: path, places: places)
        var paths = ["runID": id, "report": report]
        if let plot { paths["plot"] = try writePlot(of: id, in: store, to: plot) }
        try output.console.show(paths, text: [paths["report"], paths["plot"]].compactMap(\.self).joined(separator: "\n"))
    }
}

extension DatasetForm {
    /// The form that most of what was judged fits into.
    static let usual = DatasetForm.kto

    /// The form for people.
    var inWords: String {
        switch self {
        case .sft: "prompts with right completions"
        case .messages: "right conversations"
        case .preference: "preference pairs"
        case .kto: "labelled completions"
        }
    }

    /// Reads a form by its name; what is none is refused with all names.
    static func reader(_ name: String) throws -> DatasetForm {
        guard let form = DatasetForm(rawValue: name) else { throw Refusal() }
        return form
    }

    private struct Refusal: Error, CustomStringConvertible {
        var description: String { "allowed: " + DatasetForm.allCases.map(\.rawValue).joined(separator: ", ") }
    }
}

/// Episodes to be exported, and as what.
struct DatasetOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Write the verified episodes to this new file, and where each row came from beside it, as .provenance.jsonl.",
            valueName: "file"))
    var episodes: String?

    @Option(
        help: ArgumentHelp(
            "The columns of the episodes: sft (prompt, completion), messages, preference (prompt, chosen, rejected) or kto (prompt, "
                + "completion, label). (default: kto)", valueName: "form"), transform: DatasetForm.reader)
    var form: DatasetForm?

    @Flag(help: "Write episodes that give the same row once.") var unique = false

    func validate() throws {
        if form != nil && episodes == nil { throw ValidationError("--form needs --episodes, the file that they go to") }
        if unique && episodes == nil { throw ValidationError("--unique needs --episodes, the file that they go to") }
    }

    /// Both files, neither of which is there yet; nil where no episodes are asked for.
    func files() throws(BadInput) -> (rows: URL, provenance: URL)? {
        guard let episodes else { return nil }
        let rows = try OutputPath.newFile(episodes, for: "--episodes")
        let name = rows.deletingPathExtension().lastPathComponent + ".provenance.jsonl"
        let provenance = rows.deletingLastPathComponent().appendingPathComponent(name)
        return (rows, try OutputPath.newFile(provenance.path, for: "--episodes, what says where its rows came from"))
    }
}

/// Where the service and the base model of a run are that was trained elsewhere.
struct TrainingSourceOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("The service that trained the run, where it has moved: tinker+http://HOST:PORT/BASE_MODEL.", valueName: "model"))
    var service: String?

    @OptionGroup var remote: RemoteOptions

    @Option(
        name: .customLong("set"), parsing: .upToNextOption,
        help: ArgumentHelp(
            "Where the base model lies now, or its tokenizer alone for episodes: backend.tokenizer=DIR; how the service is asked: "
                + "backend.patienceSeconds=900.",
            valueName: "key=value"))
    var assignments: [String] = []

    /// What is asked of a run.
    enum Use: Sendable, Hashable {
        case episodes, adapter, model
    }

    /// The source of what a run learned; nil for a run of this machine.
    ///
    /// - Throws: `BadInput` or `SettingsError`, also for what would have no effect.
    func source(of manifest: RunManifest, for uses: Set<Use>, on shelf: ModelShelf) throws -> TrainingSource? {
        let model = try ModelName(manifest.exactModel, on: shelf)
        var settings = try RemoteSettings.resolved(assignments, for: [model])
        guard case .service(let recorded) = model else {
            if service != nil { throw BadInput("--service would have no effect: run \(manifest.runID) was trained on this machine") }
            _ = try remote.key(for: [model])
            return nil
        }
        let isAsked = uses != [.episodes]
        guard isAsked || (service == nil && remote.keyFile == nil) else {
            throw BadInput("--service and --api-key-file would have no effect without --model or --adapter")
        }
        try check(settings, for: uses)
        let asking = try RecordedAsking(of: manifest)
        if settings.tokenizer.isEmpty { settings.tokenizer = asking.tokenizer }
        if asking.keepsAdapters { settings.keepsAdapters = true }
        let place = try service.map { try ModelName($0, on: shelf) } ?? model
        guard case .service(let address) = place else { throw BadInput("--service: '\(place.name)' is no model at a training service") }
        guard address.baseModel == recorded.baseModel else {
            throw BadInput("--service: run \(manifest.runID) trained \(recorded.baseModel), not \(address.baseModel)")
        }
        return TrainingSource(address: address, key: isAsked ? try remote.key(for: [place]) : nil, settings: settings)
    }

    /// Refuses settings that are not read for what is asked.
    private func check(_ settings: BackendSettings, for uses: Set<Use>) throws(BadInput) {
        var (used, names) = (BackendSettings(), [String]())
        if uses != [.adapter] {
            used.tokenizer = settings.tokenizer
            names = ["tokenizer"]
        }
        if uses != [.episodes] {
            (used.patienceSeconds, used.requestSeconds) = (settings.patienceSeconds, settings.requestSeconds)
            used.keepsAdapters = settings.keepsAdapters
            names += ["patienceSeconds", "requestSeconds", "keepsAdapters"]
        }
        guard settings == used else {
            throw BadInput("--set: of the backend settings, only these are read here: \(names.joined(separator: ", "))")
        }
    }
}
