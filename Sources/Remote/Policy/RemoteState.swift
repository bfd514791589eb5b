public import Autodidact
import Backends
public import Foundation
public import LanguageModel

/// A saved state of an adapter: its checkpoint, and the data that identifies it.
struct RemoteState: Sendable, Hashable {
    /// The identity of the weights, hashed as `PolicySnapshot.weightsHash`.
    struct Weights: Sendable, Hashable, Codable {
        let baseModel: String
        let rank: Int
        let lineage: Lineage
    }

    /// The checkpoint of weights and optimiser.
    struct Checkpoint: Sendable, Hashable, Codable {
        /// As `save_weights` answered.
        let path: String
        /// The lineage of the weights there.
        let weights: Lineage
        /// The lineage of the optimiser's moments there.
        let memory: Lineage
        /// Logprobs of the fingerprint's tokens under these weights.
        let fingerprint: [Float]
        /// When the moments there were cleared by a step; nil if they never were.
        var reset: OptimizerReset?
    }

    let weights: Weights
    let place: Checkpoint

    /// Whether weights and place are of one state; a run may put the weights of one and the optimiser of another together.
    var isWhole: Bool { place.weights == weights.lineage }

    /// As a run keeps it: some hundred bytes, the weights themselves stay at the service.
    var snapshot: PolicySnapshot {
        get throws {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
            return PolicySnapshot(weights: [UInt8](try encoder.encode(weights)), optimizer: [UInt8](try encoder.encode(place)))
        }
    }

    init(weights: Weights, place: Checkpoint) { (self.weights, self.place) = (weights, place) }

    /// The state in a run's snapshot.
    init(_ snapshot: PolicySnapshot, url: String) throws(TinkerError) {
        do {
            weights = try JSONDecoder().decode(Weights.self, from: Data(snapshot.weights))
            place = try JSONDecoder().decode(Checkpoint.self, from: Data(snapshot.optimizer))
        } catch {
            throw .unusable(reason: "the snapshot does not belong to a model at \(url); resume the run with the model that it began with")
        }
    }
}

/// The tokenization for a remote model: services exchange only tokens.
public protocol RemoteText: Sendable {
    /// The most tokens that the model takes.
    var contextLength: Int { get }
    /// The token that ends a turn of the model.
    var endOfTurn: TokenID? { get }
    /// All tokens that end a response.
    var stopTokens: Set<TokenID> { get }
    /// The tokens of a text; special tokens written in it are ordinary text.
    func encode(_ text: String) throws -> [TokenID]
    /// The tokens of a request to answer a text.
    func prompt(for text: String) throws -> [TokenID]
    /// The tokens of a conversation, with the model's turn opened.
    func prompt(of conversation: AskedConversation) throws -> [TokenID]
    /// The tokens of words and then calls of tools, in the model's own syntax.
    func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID]
    /// The text of an answer, with its calls in the form `ToolCallForm.tagged`.
    func decodeWithCalls(_ tokens: [TokenID]) -> String
    /// The tokens between a finished turn of the model and its next.
    func followUp(to text: String, isClosed: Bool) throws -> [TokenID]
    /// The text of tokens, without special tokens.
    func decode(_ tokens: [TokenID]) -> String
}

extension RemoteText {
    /// The conversation's transcript as one message.
    public func prompt(of conversation: AskedConversation) throws -> [TokenID] { try prompt(for: conversation.transcript) }

    /// The calls in the tagged form.
    public func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID] { try encode(ToolCall.text(words, calling: calls)) }

    /// The text as it is.
    public func decodeWithCalls(_ tokens: [TokenID]) -> String { decode(tokens) }
}

/// The tokenization of a model in a local directory: configuration and tokenizer, no weights.
public struct LocalText: RemoteText {
    private var conversation: ConversationEncoder
    private let configuration: ModelConfiguration
    private let ends: Set<TokenID>
    private let firstEnd: TokenID?

    /// Reads `config.json`, `tokenizer.json`, and the chat template if there is one.
    ///
    /// - Parameter conversation: The name of a conversation format; `auto` for the one of the model's own files.
    /// - Throws: `ConfigurationError`, `TokenizerError` or `ConversationError`.
    public init(_ directory: URL, conversation name: String = ConversationFormat.automatic) throws {
        configuration = try ModelConfiguration.load(from: directory.appendingPathComponent("config.json"))
        let tokenizer = try BPETokenizer(tokenizerJSON: directory.appendingPathComponent("tokenizer.json"))
        let template = try ChatTemplate.load(from: directory)
        conversation = try ConversationEncoder(ConversationFormat(named: name, template: template), tokenizer: tokenizer)
        let generationFile = directory.appendingPathComponent("generation_config.json")
        let generation =
            FileManager.default.fileExists(atPath: generationFile.path)
            ? try GenerationConfiguration.load(from: generationFile).eosTokenIDs : []
        let listed = generation.isEmpty ? configuration.eosTokenIDs : generation
        firstEnd = listed.first
        ends = Set(listed).union([conversation.endOfTurn].compactMap(\.self))
    }

    /// Reads the directory that a user names, or the base model's if that is a local directory.
    ///
    /// - Throws: `TinkerError.unsupported` if there is neither: services do not hand out tokenizers.
    public init(
        for address: ServiceAddress, directory: URL? = nil, conversation name: String = ConversationFormat.automatic
    ) throws {
        guard let directory = directory ?? Self.folder(of: address) else {
            throw TinkerError.unsupported(
                url: address.url, what: "downloading the tokenizer of \(address.baseModel)",
                remedy: "name a directory with its config.json and tokenizer.json")
        }
        try self.init(directory, conversation: name)
    }

    /// The directory of a service's base model, if it is local and has a tokenizer; otherwise nil.
    public static func folder(of address: ServiceAddress) -> URL? {
        let folder = URL(fileURLWithPath: address.baseModel)
        let isThere = FileManager.default.fileExists(atPath: folder.appendingPathComponent("tokenizer.json").path)
        return address.baseModel.hasPrefix("/") && isThere ? folder : nil
    }

    /// The same tokenization with a system message in every prompt, as `ConversationEncoder.instructed(_:)` adds it.
    public func instructed(_ instruction: String) -> LocalText {
        var text = self
        text.conversation = conversation.instructed(instruction)
        return text
    }

    /// The name of the conversation format.
    public var conversationName: String { conversation.format.name }

    /// The digest of the model's own chat template, if that is the format.
    public var templateDigest: String? { conversation.format.templateDigest }

    /// The model's positions.
    public var contextLength: Int { configuration.maxPositions }

    /// The end of a turn in the conversation format, else the first end-of-text token.
    public var endOfTurn: TokenID? { conversation.endOfTurn ?? firstEnd }

    /// The end-of-text tokens of the model's files, and the end of a turn.
    public var stopTokens: Set<TokenID> { ends }

    /// The tokens of a text; special tokens written in it are ordinary text.
    public func encode(_ text: String) -> [TokenID] { conversation.tokenizer.encode(text) }

    /// The user's turn that says the text, and the opening of the assistant's.
    public func prompt(for text: String) -> [TokenID] { conversation.prompt(for: text) }

    /// The tokens of a conversation, with the assistant's turn opened.
    public func prompt(of asked: AskedConversation) throws -> [TokenID] { try conversation.prompt(of: asked) }

    /// The tokens of words and then calls of tools, in the model's own syntax.
    public func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID] { try conversation.answer(words, calling: calls) }

    /// The text of an answer, with its calls in the tagged form.
    public func decodeWithCalls(_ tokens: [TokenID]) -> String { conversation.decodeWithCalls(tokens) }

    /// The user's next turn after one of the assistant's, and the opening of the assistant's next.
    public func followUp(to text: String, isClosed: Bool) -> [TokenID] {
        conversation.followUp(to: text, isClosed: isClosed)
    }

    /// The text of tokens, without special tokens.
    public func decode(_ tokens: [TokenID]) -> String { conversation.tokenizer.decode(tokens) }
}

/// The training history of weights: a digest of base, adapter and every optimiser step since, which identifies them without reading them.
///
/// Weights at a service cannot be hashed. Equal steps from equal weights have equal lineages, and no two ways of learning share one.
struct Lineage: Sendable, Hashable, Codable {
    /// Hexadecimal.
    let digest: String
    /// Optimiser steps since the adapter was made.
    let steps: Int

    private init(digest: String, steps: Int) { (self.digest, self.steps) = (digest, steps) }

    /// A new adapter of a base model.
    init(baseModel: String, adapter: CreateModel.LoRA) {
        self.init(digest: ContentHash.hexadecimal(of: "\(baseModel)\nrank \(adapter.rank) seed \(adapter.seed)"), steps: 0)
    }

    /// After a step along the slopes of these sequences.
    ///
    /// - Parameter memory: The lineage of the optimiser's moments: that of the weights, unless the optimiser was reset.
    func after(_ load: GradientRequest, _ adam: OptimStep.Adam, memory: Lineage) -> Lineage {
        var bytes = Array((digest + memory.digest).utf8)
        func add(_ number: UInt32) { bytes.append(contentsOf: (0..<4).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }) }
        for sequence in load.sequences {
            add(UInt32(sequence.context.count))
            add(UInt32(sequence.targets.count))
            for token in sequence.context + sequence.targets { add(UInt32(bitPattern: token)) }
            for slope in sequence.slopes { add(slope.bitPattern) }
            // Fresh logprobs follow from the weights, up to rounding that differs from pass to pass.
            if !load.isFresh { for logprob in sequence.logprobs { add(logprob.bitPattern) } }
        }
        bytes.append(contentsOf: load.loss.rawValue.utf8)
        for value in [adam.learningRate, adam.beta1, adam.beta2, adam.eps, adam.weightDecay, adam.gradClipNorm] { add(value.bitPattern) }
        return Lineage(digest: ContentHash.hexadecimal(of: bytes), steps: steps + 1)
    }

    /// The beginning of the digest, for names.
    var short: String { String(digest.prefix(16)) }
}

/// Detects a sampler that still serves old weights, by a sequence with its logprobs under the weights that were pushed last.
///
/// The sequence is the one with the largest gradients of the first step after a push; before any step, the one that confirmed the push.
struct StalenessCheck: Sendable, Hashable {
    /// Tokens that are enough to see a step, and few enough for a sampler to give the logprobs of.
    private static let enough = 256
    /// Targets of a sequence whose context alone is longer.
    private static let fewest = 8

    let sequence: ScoredSequence
    /// Of the targets, by the trainer, nats.
    let logprobs: [Float]

    init(_ sequence: ScoredSequence, logprobs: [Float]) { (self.sequence, self.logprobs) = (sequence, logprobs) }

    /// - Parameters:
    ///   - computed: The logprobs of the targets before the step, [N][T].
    ///   - room: The most tokens that a sampler takes, one of which it has to draw.
    init?(of load: GradientRequest, computed: [[Float]], room: Int) {
        let most = zip(load.sequences, computed).max { $0.0.totalSlope < $1.0.totalSlope }
        guard let (sequence, logprobs) = most else { return nil }
        let wanted = max(Self.enough - sequence.context.count, Self.fewest)
        let count = min(wanted, sequence.targets.count, room - 1 - sequence.context.count)
        guard count > 0 else { return nil }
        self.sequence = ScoredSequence(context: sequence.context, targets: Array(sequence.targets.prefix(count)))
        self.logprobs = Array(logprobs.prefix(count))
    }
}

extension SequenceSlopes {
    /// The sum of the slopes' magnitudes.
    fileprivate var totalSlope: Double { slopes.reduce(0) { $0 + Double(abs($1)) } }
}

/// Tokens whose logprobs identify weights.
struct Fingerprint: Sendable, Hashable {
    /// Any text will do that has some tokens.
    private static let text = "The quick brown fox jumps over the lazy dog. 0123456789 ABCabc"

    let tokens: [TokenID]

    /// The fingerprint of a model with these texts; shorter if the model knows few characters.
    init(of text: any RemoteText) throws(TinkerError) {
        let tokens = Self.text.flatMap { (try? text.encode(String($0))) ?? [] }
        guard Set(tokens).count > 1, text.contextLength > ProbeReadings.second else {
            throw .request("the tokenizer makes fewer than two tokens of '\(Self.text)', or the context is too short; is it the model's?")
        }
        self.tokens = Array(tokens.prefix(min(32, text.contextLength - 1)))
    }

    /// The sequence to score.
    var sequence: ScoredSequence { ScoredSequence(context: [tokens[0]], targets: Array(tokens.dropFirst())) }
}

/// The weights that a sampler serves.
struct ServedWeights: Sendable {
    let lineage: Lineage
    /// The model path for sampling requests.
    let path: String
    /// Whether the next completions are compared with the trainer.
    var isCompared = false
    /// Whether all completions are scored by the trainer and their logprobs moved.
    var isTruncating = false
}
