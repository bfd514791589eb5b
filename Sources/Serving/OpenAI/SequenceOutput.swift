import Autodidact
import Randomness

/// The output of one sequence so far.
struct SequenceOutput: Sendable {
    /// Its index among the choices.
    let index: Int
    /// Adjacent texts are merged.
    private(set) var parts: [OutputPart] = []
    /// The generated tokens, without the prompt.
    private(set) var tokens: [TokenID] = []
    /// The tokens with their logprobs, including those of an echoed prompt.
    private(set) var scored: [GeneratedToken] = []
    /// Why it ended; nil until it has.
    private(set) var reason: StopReason?
    /// Whether it has ended without the expected shape.
    private(set) var isMalformed = false
    /// The model's own text, if the output is its computed value.
    private(set) var expression: String?
    private let shape: ResponseShape?
    /// The echoed prompt, until the first event has taken it.
    private var prompt: String?
    private var reader: ToolCallParser?
    private var held: HeldText?
    private let key: SeedTree
    private var calls = 0

    /// A sequence without output; `prompt` is the text to echo before it.
    ///
    /// - Parameters:
    ///   - calls: Separates tool calls from text; nil if there are no tools.
    ///   - key: The seed of the ids of tool calls.
    ///   - held: Holds the text until it stands; nil to pass it on at once.
    init(index: Int, prompt: String, calls reader: ToolCallParser?, key: SeedTree, held: HeldText? = nil, shape: ResponseShape? = nil) {
        self.shape = shape
        (self.index, self.prompt, self.reader, self.key, self.held) = (index, prompt, reader, key, held)
    }

    /// The text of the output, without tool calls.
    var text: String { parts.reduce(into: "") { if case .text(let text) = $1 { $0 += text } } }

    /// Appends an event of this sequence, and returns the new output.
    mutating func take(_ event: GenerationEvent, keepsScores: Bool) -> SequenceDelta {
        var delta = SequenceDelta(index: index, isFirst: prompt != nil)
        add([.text(prompt ?? "")], to: &delta)
        prompt = nil
        switch event {
        case .prompt(_, let tokens): delta.scored = tokens
        case .token(_, let token, let text):
            delta.tokens = [token.token]
            let scored = held?.hold(text, of: token) ?? [token]
            if keepsScores { delta.scored = scored }
            if held == nil { add(reader?.append(text) ?? [.text(text)], to: &delta) }
        case .end(_, var reason, var text):
            expression = held?.expression(after: text)
            if let held { (text, delta.scored, reason) = held.released(after: text, reason: reason) }
            (delta.reason, self.reason) = (reason, reason)
            add((reader?.append(text) ?? [.text(text)]) + (reader?.finish() ?? []), to: &delta)
            isMalformed = shape?.admits(self.text) == false
            delta.isMalformed = isMalformed
        }
        tokens += delta.tokens
        scored += delta.scored
        return delta
    }

    private mutating func add(_ pieces: [ToolCallParser.Piece], to delta: inout SequenceDelta) {
        for piece in pieces {
            switch piece {
            case .text(""): break
            case .text(var text):
                delta.parts.append(.text(text))
                if case .text(let before)? = parts.last {
                    parts.removeLast()
                    text = before + text
                }
                parts.append(.text(text))
            case .call(let name, let arguments):
                let call = ToolCall(id: Self.id(key("call", calls).key), name: name, arguments: arguments)
                if delta.firstCall == nil { delta.firstCall = calls }
                calls += 1
                delta.parts.append(.call(call))
                parts.append(.call(call))
            }
        }
    }

    /// Nine letters and digits, since Mistral's chat templates take no other ids.
    private static func id(_ key: UInt64) -> String {
        let digits = String(key, radix: 36)
        return String(repeating: "0", count: max(0, 9 - digits.count)) + digits.suffix(9)
    }
}

/// A piece of a model's output: text, or a tool call.
enum OutputPart: Sendable, Hashable {
    case text(String)
    case call(ToolCall)
}

/// The new output of a sequence since its previous event.
struct SequenceDelta: Sendable, Hashable {
    /// The index of the sequence.
    let index: Int
    /// Whether this is the sequence's first delta.
    let isFirst: Bool
    var parts: [OutputPart] = []
    /// The index of this delta's first tool call among all calls of the sequence.
    var firstCall: Int?
    var tokens: [TokenID] = []
    var scored: [GeneratedToken] = []
    var reason: StopReason?
    /// Whether the sequence has ended without the expected shape.
    var isMalformed = false
}

extension [OutputPart] {
    /// The concatenated text parts.
    var text: String { reduce(into: "") { if case .text(let text) = $1 { $0 += text } } }

    /// The tool calls among the parts.
    var calls: [ToolCall] { compactMap { if case .call(let call) = $0 { call } else { nil } } }
}
