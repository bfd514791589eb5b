package import Autodidact
import Dispatch
import Embeddings
package import Foundation
import LanguageModel
package import TaskLibrary
package import Tensors
import Texts

/// A model that answers with a task head and writes no text: a model on words, an encoder, or a blend of such models.
package struct Predictor: Answering {
    /// The file that describes a stored predictor; each member has a folder beside it.
    struct Card: Sendable, Codable {
        struct Entry: Sendable, Codable {
            /// The kind of model with the encoder that it started from, for people.
            let name: String
            let folder: String
            /// Nil for a model on words.
            let input: TaskHead.Input?
            /// The factor of its logits.
            var weight: Float = 1
        }

        static let fileName = "autodidact-predictor.json"

        let format: Int
        let name: String
        let codec: AnswerCodec
        let output: OutputSpace
        let members: [Entry]
        /// The round of self-training that made it; nil if it has learned only given answers.
        let round: Int?

        init(name: String, codec: AnswerCodec, output: OutputSpace, members: [Entry], round: Int? = nil) {
            // A program that reads only earlier formats would ignore these parts, and answer differently.
            let isRecent = codec.isRecent || output.readsWholeTexts != nil
            let least = codec.callsTools ? 5 : isRecent ? 4 : output.transitions != nil ? 3 : output.wordDivision != nil ? 2 : 1
            let leastForImages = output.readsImages == true ? ImageEncoderWithHead.format : 1
            format = max(least, leastForImages, MemberFolder.format(of: members.map(\.folder)))
            self.name = name
            self.codec = codec
            self.output = output
            self.members = members
            self.round = round
        }
    }

    let card: Card
    let members: [any Member]
    private let cores: Cores
    /// Predictions take whole cores, so they stay off the threads of Swift's tasks.
    private let queue = DispatchQueue(label: "autodidact.predictor")
    /// The system messages that were not part of the prompts from which it learned.
    private var sharedMessages: [String] = []

    /// The kind of model, such as `fine-tuned encoder`.
    package var name: String { card.name }
    package var codec: AnswerCodec { card.codec }
    /// Whether it has learned answers that nobody gave.
    package var isSelfTrained: Bool { card.round != nil }
    /// Whether it has learned from rows with images.
    package var readsImages: Bool { card.output.readsImages == true }
    package var hasEncoder: Bool { card.members.contains { $0.input != nil } }

    /// The kind of each member with the encoder that it started from, such as `fine-tuned encoder e5-small-v2`.
    package var memberNames: [String] { card.members.map(\.name) }

    /// The arithmetic of its encoders on this processor if their weights have 8 bits; else nil.
    package var roundedArithmetic: Arithmetic? { members.lazy.compactMap(\.roundedArithmetic).first }

    /// The folder of each encoder, with the class of sentence-transformers or transformers that loads it.
    package var pythonClasses: [(folder: String, name: String)] {
        card.members.compactMap { entry -> (folder: String, name: String)? in
            switch entry.input {
            case nil: nil
            case .sentence?, .similarity?: (entry.folder, "SentenceTransformer")
            case .words?: (entry.folder, "AutoModelForTokenClassification")
            case .passage?: (entry.folder, "AutoModelForQuestionAnswering")
            case .image?: (entry.folder, "AutoModel")
            }
        }
    }

    /// A SHA-256 that differs between predictors whose answers may.
    package var identity: String {
        var parts = card.members.map { "\($0.folder) \($0.weight)" } + codec.names + ["\(card.output.threshold) \(card.output.mean)"]
        if let transitions = card.output.transitions { parts.append("\(transitions.scores)") }
        if let roundedArithmetic { parts.append("8-bit weights in \(roundedArithmetic.rawValue)") }
        return ContentHash.hexadecimal(of: parts.joined(separator: "\n"))
    }

    init(_ card: Card, members: [any Member], cores: Cores) {
        self.card = card
        self.members = members
        self.cores = cores
    }

    /// A copy whose encoders multiply in 8 bits, which is faster and changes answers slightly; it cannot be saved.
    package func in8Bits() -> Predictor {
        var predictor = Predictor(card, members: members.map { $0.in8Bits() }, cores: cores)
        predictor.sharedMessages = sharedMessages
        return predictor
    }

    /// A copy that skips the system message of its job at the beginning of a question.
    ///
    /// - Parameter instruction: The job's whole system message, which a client may repeat.
    package func skippingSystemMessage(of job: Job.Header, instruction: String? = nil) -> Predictor {
        var predictor = self
        predictor.sharedMessages = [job.columns.system, instruction].compactMap { $0?.withoutOuterSpace }
        return predictor
    }

    /// The prompt that it reads in a question.
    package func prompt(in question: AskedConversation) -> String {
        var asked = question
        if let first = asked.turns.first, first.speaker == .system, sharedMessages.contains(first.text.withoutOuterSpace) {
            asked.turns.removeFirst()
        }
        return codec.prompt(in: asked)
    }

    package func answers(to questions: [AskedConversation]) async throws -> [ModelAnswer?] {
        try await predictions(for: questions.map(prompt))
    }

    /// Answers prompts; an answer does not depend on the other prompts, or on the number of cores.
    ///
    /// - Throws: `CancellationError`; `JobError` if the weights overflow or an image is damaged; `ImageSourceError`;
    ///   `ConversationRefusal` for an image if the predictor has learned only texts.
    package func predictions(for prompts: [String]) async throws -> [ModelAnswer] {
        var predictions: [ModelAnswer] = []
        while predictions.count < prompts.count {
            try Task.checkCancellation()
            let block = firstBlock(of: prompts[predictions.count...])
            predictions += try await withCheckedThrowingContinuation { continuation in
                queue.async { continuation.resume(with: Result { try predict(Array(block)) }) }
            }
            WorkBoard.current?.underWay?.advance(by: block.count)
        }
        return predictions
    }

    /// The prompts that are answered together: 16 for each core, or more if they are short, so that few shards are left half empty.
    private func firstBlock(of prompts: ArraySlice<String>) -> ArraySlice<String> {
        var bytes = 0
        let short = prompts.prefix { prompt in
            bytes += prompt.utf8.count + 8
            return bytes <= 4096 * cores.count
        }
        return prompts.prefix(max(short.count, 16 * cores.count))
    }

    /// The blended logits of each row.
    func logits(of examples: [Example]) throws -> [[Float]] {
        Blend.sum(try members.map { try $0.logits(of: examples, in: card.output, cores: cores).rows }, weights: card.members.map(\.weight))
    }

    private func predict(_ prompts: [String]) throws -> [ModelAnswer] {
        let space = card.output
        let examples = prompts.map { Example(texts: codec.texts(in: $0), target: nil, kind: space.kind, division: space.wordDivision) }
        guard readsImages || !prompts.contains(where: \.hasImages) else {
            throw ConversationRefusal.images("the prompt has an image, but this predictor has learned only texts; leave the image out")
        }
        let parts = try members.map { try $0.logits(of: examples, in: space, cores: cores) }
        return try Blend.sum(parts.map(\.rows), weights: card.members.map(\.weight)).enumerated().map { row, logits in
            guard logits.allSatisfy(\.isFinite) else { throw JobError("the weights of the \(name.shown) overflow; export the model again") }
            let target = space.target(of: logits, for: examples[row])
            var answered = examples[row]
            answered.target = target
            // Validation rows chose the temperature of the logits, so the probability needs no further calibration.
            let probability: Double? = space.kind == .score ? nil : exp(-space.loss(of: logits, for: answered).value)
            return ModelAnswer(
                response: codec.response(for: target, to: prompts[row]), confidence: probability, probability: probability,
                probabilities: space.probabilities(of: logits), isInputTruncated: parts.contains { $0.truncated.contains(row) },
                embedding: parts.lazy.compactMap(\.embeddings).first?[row])
        }
    }
}

// MARK: - Storage

extension Predictor {
    package static func exists(in folder: URL) -> Bool {
        FileManager.default.fileExists(atPath: folder.appending(path: Card.fileName).path)
    }

    /// The name of a predictor's folder in an improvement and in an export.
    package static let folderName = "predictor"

    /// The folder of an export's predictor; nil if it has none.
    ///
    /// - Throws: `JobError` if a file is missing or has changed; a lost predictor would otherwise leave the language model to answer.
    ///   Also for an export to ONNX.
    package static func folder(inExport export: URL) throws(JobError) -> URL? {
        if FileManager.default.fileExists(atPath: export.appendingPathComponent(ONNXCard.fileName).path) {
            throw JobError("'\(export.path.shown)' is an export to ONNX; answer with its predictor.py, or export the model without ONNX")
        }
        try ExportChecksums.verify(in: export)
        let folder = export.appendingPathComponent(folderName)
        return exists(in: folder) ? folder : nil
    }

    /// Reads a folder that `save` wrote.
    ///
    /// - Throws: `JobError` if it is damaged or of a later format; the errors of an encoder's files.
    package init(folder: URL, cores: Cores) throws {
        struct Version: Decodable { let format: Int }
        let file = folder.appending(path: Card.fileName)
        let card: Card
        do {
            let data = try ModelFile.text(at: file)
            let format = try JSONDecoder().decode(Version.self, from: data).format
            let newest = MemberFolder.types.reduce(1) { max($0, $1.format) }
            guard 1...newest ~= format else {
                throw JobError("\(file.path.shown) has format \(format), and this program reads 1 to \(newest); use a newer release")
            }
            card = try JSONDecoder().decode(Card.self, from: data)
        } catch is DecodingError {
            throw Self.damage(of: file)
        } catch let fault as ModelFileFault {
            throw JobError("\(file.path.shown): \(fault.reason); export the model again, or restore a backup")
        }
        let space = card.output
        let inputs: [TaskHead.Input] = space.inputs(forPairs: true) + (space.readsImages == true ? [.image] : [])
        let membersFit = card.members.allSatisfy { entry in
            let readsRows = entry.input.map(inputs.contains) ?? (space.kind != .passage)
            return readsRows && entry.folder.allSatisfy { $0.isLetter || $0.isNumber || $0 == "-" }
        }
        guard membersFit, !card.members.isEmpty, space.kind == card.codec.kind, space.width > 0, space.longestAnswer > 0,
            space.threshold > 0, space.threshold < 1,
            space.width == OutputSpace.outputNames(space.kind, names: card.codec.names).count,
            space.transitions.map({ $0.scores.count == space.width * space.width }) ?? true
        else { throw Self.damage(of: file) }
        let members = try card.members.map { try MemberFolder.read(folder.appending(path: $0.folder), input: $0.input, space: space) }
        self.init(card, members: members, cores: cores)
    }

    /// Replaces the predictor in a folder; after a crash the folder holds the old one or the new one.
    package func save(to folder: URL) throws {
        precondition(roundedArithmetic == nil, "rounded weights would be stored under the names of the exact ones")
        let files = FileManager.default
        for (entry, member) in zip(card.members, members) where !files.fileExists(atPath: folder.appending(path: entry.folder).path) {
            let partial = folder.appending(path: entry.folder + ".partial")
            try files.createDirectory(at: partial, withIntermediateDirectories: true)
            try member.save(to: partial, names: OutputSpace.outputNames(codec.kind, names: codec.names))
            try files.moveItem(at: partial, to: folder.appending(path: entry.folder))
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .prettyPrinted, .withoutEscapingSlashes]
        try encoder.encode(card).write(to: folder.appending(path: Card.fileName), options: .atomic)
        let used = card.members.map(\.folder) + [Card.fileName]
        for name in try files.contentsOfDirectory(atPath: folder.path) where !used.contains(name) {
            try files.removeItem(at: folder.appending(path: name))
        }
    }

    /// Removes a stored predictor, its card first, so that a crash leaves no half of one.
    package static func remove(from folder: URL) throws {
        try FileManager.default.removeItem(at: folder.appending(path: Card.fileName))
        try FileManager.default.removeItem(at: folder)
    }

    static func damage(of place: URL) -> JobError {
        JobError("\(place.path.shown) is damaged; restore it from a backup, or copy or export the model again")
    }
}
