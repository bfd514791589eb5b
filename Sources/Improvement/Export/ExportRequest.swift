import Autodidact
public import Composition
import Foundation
public import LanguageModel
import Predictors
public import RunStore

/// A request to write the results of a run for other programs: all arguments of `autodidact export`.
///
/// ```swift
/// var request = ExportRequest(run: "last")
/// (request.model, request.gguf) = ("taught", "taught.gguf")
/// let summary = try await request.run(in: store)
/// print(summary.gguf?.check.equalAnswers ?? 0, "of", summary.gguf?.check.problems ?? 0, "answers are the same")
/// ```
public struct ExportRequest: Sendable, Hashable, Codable {
    /// A run or an improvement: its id, a prefix of the id, or `last`.
    public var run: String
    /// The path of a new folder for the model, in the layout of transformers; a predictor that won is in its subfolder `predictor`.
    public var model: String?
    /// The path of a new folder for the predictor that won, as ONNX graphs with a Python module that runs them.
    public var onnx: String?
    /// The path of a new folder for the adapter, in the layout of PEFT.
    public var adapter: String?
    /// The path of a new file for the notes of a run that wrote some.
    public var notes: String?
    /// The path of a new file for the problems that the run's models wrote.
    public var problems: String?
    /// The companion that `model` and `adapter` get in place of the incumbent, such as `critic`; nil for the incumbent.
    public var role: String?
    /// The path of a new GGUF file; a Modelfile for Ollama is written beside it.
    public var gguf: String?
    /// The number format of the GGUF file; nil for Q8_0.
    public var precision: GGUFPrecision?
    /// The path of a new file for the verified episodes; their provenance is written beside it.
    public var episodes: String?
    /// The columns of the episodes; nil for `kto`.
    public var form: DatasetForm?
    /// Whether episodes that give the same row are written once.
    public var isUnique = false
    /// The path of a folder to which an event file for TensorBoard is added.
    public var tensorBoard: String?
    /// The address of the service that trained the run, if it has moved.
    public var service: String?
    /// Assignments such as `backend.tokenizer=DIR`, for a run that a service trained.
    public var settings: [String] = []

    /// A request that asks for nothing yet.
    public init(run: String) { self.run = run }

    /// Writes all that is asked for.
    ///
    /// The new files and folders appear together at the end. After an error, a cancellation or a kill, the same request can be repeated.
    ///
    /// - Throws: `BadInput`, `GGUFWritingError`, `CancellationError`, the errors of disk, store and model; `WorkFailed` if the GGUF file
    ///   does not answer as the run's weights do.
    public func run(in store: RunStore, environment: RunEnvironment = RunEnvironment()) async throws -> ExportSummary {
        try validate()
        let found = try role == nil ? store.winner(named: run) : nil
        let graphs = try onnx.map { try ONNXOutput($0, of: found, named: run) }
        guard let winner = found, winner.runID == nil || model == nil, hasOnlyPredictorOptions else {
            if found?.isFinished == false, model != nil {
                environment.notify("note: the predictor of an unfinished improvement is exported only with --model or --onnx alone")
            }
            return try await Exporter(self, winner: found, onnx: graphs, in: store, environment: environment.with(store)).export()
        }
        try environment.checkKeys(for: [])
        let output = try model.map { try StagedOutput(try OutputPath.newFolder($0, for: "--model")) }
        if let note = winner.note { environment.notify(note) }
        var summary = ExportSummary(nil)
        summary.improvement = winner.improvement
        summary.model = output?.destination.path
        summary.onnx = graphs?.staged.destination.path
        let predictor = try graphs?.write(environment: environment) ?? winner.predictor(cores: environment.cores)
        if let output { try winner.export(predictor, to: output.url) }
        summary.winner = predictor.name
        try Task.checkCancellation()
        try StagedOutput.commit([output, graphs?.staged].compactMap(\.self))
        return summary
    }

    /// Whether it has no option but `model` and `onnx`; all others need a run.
    private var hasOnlyPredictorOptions: Bool {
        var bare = ExportRequest(run: run)
        (bare.model, bare.onnx) = (model, onnx)
        return self == bare
    }

    /// Refuses a request that asks for nothing, or has options without effect.
    package func validate() throws(BadInput) {
        let paths = [
            ("--model", model), ("--adapter", adapter), ("--gguf", gguf), ("--episodes", episodes), ("--tensorboard", tensorBoard),
            ("--notes", notes), ("--problems", problems), ("--onnx", onnx),
        ]
        var options: [String: String] = [:]
        for case (let option, let path?) in paths {
            if let other = options.updateValue(option, forKey: URL(fileURLWithPath: path).standardizedFileURL.path) {
                throw BadInput("\(other) and \(option) name the same \(option == "--adapter" ? "folder" : "path") '\(path)'")
            }
        }
        if form != nil && episodes == nil { throw BadInput("--form needs --episodes, the file to write the episodes to") }
        if isUnique && episodes == nil { throw BadInput("--unique needs --episodes, the file to write the episodes to") }
        if precision != nil && gguf == nil { throw BadInput("--gguf-type needs --gguf, the file to write") }
        if role != nil && onnx != nil { throw BadInput("--role is for --model DIR and --adapter DIR, not for --onnx") }
        if role != nil, gguf != nil || model == nil && adapter == nil {
            throw BadInput("--role is for --model DIR and --adapter DIR\(gguf == nil ? "; give one of them" : ", not for --gguf")")
        }
        if options.isEmpty {
            throw BadInput(
                "nothing to export: give --model DIR, --gguf FILE, --onnx DIR, --adapter DIR, --notes FILE, --problems FILE, "
                    + "--episodes FILE or --tensorboard DIR")
        }
        if let gguf, URL(fileURLWithPath: gguf).pathExtension.lowercased() != "gguf" {
            throw BadInput("--gguf: programs recognise the format by the name; '\(gguf)' must end in .gguf")
        }
    }
}
