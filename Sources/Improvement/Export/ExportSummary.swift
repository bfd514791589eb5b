public import Autodidact
public import Composition
import Reports
public import RunStore
import Tensors
import Texts

/// The outcome of an export; its JSON is that of `autodidact export --json`.
public struct ExportSummary: Sendable, Encodable {
    /// The run that was exported; empty for a predictor alone.
    public let runID: String
    /// The improvement whose result that run holds; nil for other runs.
    public internal(set) var improvement: String?
    /// The predictor in the folder of the model, or that was exported alone, such as `fine-tuned encoder`; nil if there is none.
    public internal(set) var winner: String?
    /// SHA-256 of the weights of the run's incumbent; empty for a predictor alone.
    public let weightsHash: String
    /// Whether a gate decided which candidates were kept.
    public let gated: Bool
    /// The confinement of the programs that the policy wrote; nil if it wrote none.
    public let confinement: Confinement?
    /// The model whose majority vote the answers were; nil if they are not known to be votes.
    public let votedBy: String?
    /// The run whose incumbent was this run's base; nil if it began with the model itself.
    public let parentRun: String?
    /// Facts that weaken the run's result; nil if none is known.
    public let caveats: [String]?
    /// Whether the weights are those that the run began with; nil if none were written.
    public internal(set) var isBase: Bool?
    /// Whether the chat template supplies the run's instruction; nil if there is no instruction or no weights were written.
    public internal(set) var instructionInTemplate: Bool?
    /// The folder of the model.
    public internal(set) var model: String?
    /// The folder of the predictor's ONNX graphs.
    public internal(set) var onnx: String?
    /// The folder of the adapter.
    public internal(set) var adapter: String?
    /// The file of the notes.
    public internal(set) var notes: String?
    var notesSummary = ""
    private let wasTestedAtFastest: Bool
    /// The file of the written problems.
    public internal(set) var problems: String?
    /// The number of its rows.
    public internal(set) var problemCount: Int?
    /// The companion that `model` and `adapter` hold; nil if they hold the incumbent.
    public internal(set) var companion: Companion?
    /// The question and the accuracy of the exported weights if they are a judge's; nil otherwise.
    public internal(set) var judge: JudgeCard?
    /// The defaults that the weights were exported with.
    public internal(set) var usage: Usage?
    /// The GGUF file.
    public internal(set) var gguf: GGUF?
    /// The event file for TensorBoard.
    public internal(set) var tensorBoard: String?
    /// The episodes; in JSON their fields are at the top level.
    public internal(set) var data: Episodes?

    /// The run's settings for prompting, stopping and sampling.
    public struct Usage: Sendable, Hashable, Codable {
        /// The name of the conversation format.
        public let conversation: String
        /// The tokens that end a response.
        public let stopTokens: [String]
        /// nil for greedy decoding.
        public let temperature: Double?
        /// The most tokens of a response, its stop token included.
        public let maximumTokens: Int
        /// Whether the run held responses to a set of labels, which other programs do not.
        public let isConstrained: Bool
        /// Why no exported chat template writes the run's prompts; nil if one does.
        public let templateFault: String?
    }

    /// A GGUF file that was written and read back.
    public struct GGUF: Sendable, Hashable, Codable {
        /// Its path.
        public let file: String
        /// The path of its Modelfile for Ollama.
        public let modelfile: String
        /// The number format of its matrices: `Q8_0` or `BF16`.
        public let type: String
        /// Whether the Modelfile has a template in Ollama's own language; if not, it needs Ollama 0.30 or newer.
        public let modelfileHasTemplate: Bool
        /// How it compares with the run's weights.
        public let check: GGUFCheck
    }

    /// - Parameter run: Nil for a predictor alone.
    init(_ run: RunOverview?) {
        caveats = run.flatMap { $0.caveats.isEmpty ? nil : $0.caveats }
        runID = run?.id ?? ""
        weightsHash = run?.weightsHash ?? ""
        gated = run?.manifest.isGated ?? false
        confinement = run?.manifest.confinement
        votedBy = run?.manifest.votedBy
        parentRun = run?.manifest.parentRun
        wasTestedAtFastest = run.map { Precision(testedIn: $0.manifest) } == .fastest
    }

    private enum CodingKeys: String, CodingKey {
        case runID, weightsHash, gated, confinement, votedBy, isBase, parentRun, instructionInTemplate, model, adapter, usage, gguf
        case caveats, companion, notes, judge, problems, problemCount, improvement, winner, onnx
        case tensorBoard = "tensorboard"
    }

    /// Writes the fields that apply.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(runID, forKey: .runID)
        try container.encodeIfPresent(improvement, forKey: .improvement)
        try container.encodeIfPresent(winner, forKey: .winner)
        try container.encode(weightsHash, forKey: .weightsHash)
        try container.encode(gated, forKey: .gated)
        try container.encodeIfPresent(confinement, forKey: .confinement)
        try container.encodeIfPresent(votedBy, forKey: .votedBy)
        try container.encodeIfPresent(caveats, forKey: .caveats)
        try container.encodeIfPresent(isBase, forKey: .isBase)
        try container.encodeIfPresent(parentRun, forKey: .parentRun)
        try container.encodeIfPresent(instructionInTemplate, forKey: .instructionInTemplate)
        try container.encodeIfPresent(model, forKey: .model)
        try container.encodeIfPresent(onnx, forKey: .onnx)
        try container.encodeIfPresent(adapter, forKey: .adapter)
        try container.encodeIfPresent(notes, forKey: .notes)
        try container.encodeIfPresent(problems, forKey: .problems)
        try container.encodeIfPresent(problemCount, forKey: .problemCount)
        try container.encodeIfPresent(companion, forKey: .companion)
        try container.encodeIfPresent(judge, forKey: .judge)
        try container.encodeIfPresent(usage, forKey: .usage)
        try container.encodeIfPresent(gguf, forKey: .gguf)
        try container.encodeIfPresent(tensorBoard, forKey: .tensorBoard)
        try data?.encode(to: encoder)
    }

    /// The summary for people.
    public var text: String {
        let source = improvement.map { "improvement \($0)" } ?? "run \(runID)"
        let graphs = onnx.map { "\(winner ?? "predictor") of \(source) as ONNX: \($0); its README.md shows how to run it" }
        if runID.isEmpty, let winner {
            return [model.map { "\(winner) of \(source): \($0)" }, graphs].compactMap(\.self).joined(separator: "\n")
        }
        let winnerNote = winner.map { "note: the folder also holds the \($0), which won; apply, eval and serve answer with that" }
        let owner = (companion.map { "the \($0.role) of " } ?? "") + source
        let paths = [
            model.map { "model of \(owner): \($0)" }, adapter.map { "adapter of \(owner): \($0)" },
            gguf.map { "GGUF file of \(source), \($0.type): \($0.file)" }, gguf.map { "read back and compared \($0.check.text)" },
            gguf.map { "Modelfile for Ollama\($0.modelfileHasTemplate ? "" : " 0.30 or newer"): \($0.modelfile)" },
            tensorBoard.map { "event file for TensorBoard: \($0)" }, notes.map { "notes of \(source) (\(notesSummary)): \($0)" },
            problems.map { "problems of run \(runID): \($0) (\(problemCount ?? 0) rows; no person has checked their answers)" },
        ]
        let caveats = [
            gated ? nil : "run \(runID) was not gated: every candidate was kept, better or not",
            confinement == Confinement.none ? "run \(runID) was not confined: programs that the model wrote ran without a sandbox" : nil,
            votedBy.map { "run \(runID): " + VotedAnswers.sentence(by: $0) },
        ]
        let lines: [String?] = paths + [graphs, winnerNote, baseNote] + judgeLines + usageLines + (data?.lines(of: runID) ?? []) + caveats
        return (lines.compactMap(\.self) + (self.caveats ?? []).map { "run \(runID): \($0)" }).joined(separator: "\n")
    }

    private var judgeLines: [String?] {
        guard let judge else { return [] }
        return [
            "the judge \(judge.summary)",
            model.map { "use it with --verifier judge:\($0.shellWord), or --solver rerank --critic \($0.shellWord)" }
                ?? "note: only a folder from --model DIR can be named as a judge or a critic",
        ]
    }

    private var baseNote: String? {
        guard isBase == true else { return nil }
        if let parentRun { return "note: the run has kept no update, so these are the weights of its parent run \(parentRun)" }
        let weights = model == nil && gguf == nil ? "an adapter that changes nothing" : "the model that it began with"
        return "note: the run has kept no update, so this is \(weights)"
    }

    private var usageLines: [String?] {
        guard let usage else { return [] }
        let limit = "at most \(usage.maximumTokens) tokens with the stop token"
        let sampling = usage.temperature.map { "temperature \($0)" } ?? "greedy decoding"
        let stops = usage.stopTokens.isEmpty ? "" : ", stops at " + usage.stopTokens.map(\.shown).joined(separator: " or ")
        return [
            "as in the run: conversation format \(usage.conversation), \(sampling), \(limit)\(stops)",
            model != nil && wasTestedAtFastest
                ? "note: the run was tested at precision fastest; the merged model answers at exact, which can change a few responses"
                : nil,
            usage.templateFault.map { "note: no exported chat template writes the format \(usage.conversation) as the run did: \($0)" },
            instructionInTemplate.map {
                $0
                    ? "the run's instruction is the default system message of the model's chat template"
                    : "note: the run was measured with an instruction that no exported chat template supplies; pass it as README.md states"
            },
            usage.isConstrained
                ? "note: the run restricted responses to the labels of its rows; other programs can generate any text" : nil,
        ]
    }
}

extension ExportSummary {
    /// The counts and files of the episodes that an export wrote or left out.
    public struct Episodes: Sendable, Encodable {
        /// The columns.
        public let form: DatasetForm
        /// Whether they hold messages instead of plain text.
        public let isConversational: Bool
        /// The path of the rows.
        public let episodes: String
        /// The path of the file that says where each row came from.
        public let provenance: String
        /// The numbers of rows that were written and left out.
        public let count: ExportCount
        /// Whether a chat template came with the model; without one TRL cannot make text of messages.
        private let hasTemplate: Bool
        private let departure: String?

        init(_ form: DatasetForm, _ count: ExportCount, asking conversation: RunConversation, file: String, provenance: String) {
            (self.form, self.count, isConversational) = (form, count, conversation.isConversational || form == .messages)
            (episodes, self.provenance) = (file, provenance)
            (hasTemplate, departure) = (conversation.hasTemplate, conversation.departure)
        }

        private enum CodingKeys: String, CodingKey {
            case form, isConversational = "conversational", episodes, provenance, count, unscorable, heldOut, cutOff, mixed, repeated,
                barred, forgotten
        }

        /// Writes the counts beside the paths.
        public func encode(to encoder: any Encoder) throws {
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

        /// Lines for the user: the files, then the episodes that were left out.
        func lines(of runID: String) -> [String] {
            let file = "episodes of run \(runID) as \(form.inWords): \(episodes) (\(counted(count.rows, "row")))"
            let left: [(Int, String)] = [
                (count.unscorable, "unscorable"), (count.heldOut, "on held-out or sealed problems"),
                (count.cutOff, "right but cut off"), (count.mixed, "right after a turn that was not"),
                (count.repeated, "the same as an earlier row"),
            ]
            let leftOut = left.filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }
            let noTemplate = isConversational && !hasTemplate, isOneSided = form == .kto && [0, count.rows].contains(count.right)
            return [
                file, "provenance of each row: \(provenance)",
                leftOut.isEmpty ? nil : "left out: " + leftOut.joined(separator: ", "),
                Self.generations(count.barred).map { "left out: \($0), which failed a safety check or was rolled back" },
                Self.generations(count.forgotten).map { "left out: \($0), whose episodes are no longer kept (store.keepEpisodes)" },
                isOneSided ? "note: every row has the same label, and KTO needs both good and bad completions" : nil,
                noTemplate ? "note: the run's model has no chat template, and TRL needs one to make text of messages" : nil,
                departure.map { "note: the run used the conversation format \($0), and the model's own chat template writes another" },
            ].compactMap(\.self)
        }

        private static func generations(_ numbers: [Int]) -> String? {
            numbers.isEmpty ? nil : "generation " + numbers.map(String.init).joined(separator: ", ")
        }
    }
}

extension DatasetForm {
    /// The form for people.
    fileprivate var inWords: String {
        switch self {
        case .sft: "prompts with right completions"
        case .messages: "right conversations"
        case .preference: "preference pairs"
        case .kto: "labelled completions"
        }
    }
}
