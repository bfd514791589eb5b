import Autodidact

/// An endpoint's counts of prompt tokens, which show whether it cuts long prompts without an error, as Ollama does.
struct PromptCounts: Sendable, Hashable {
    /// The tokens to which prompts seem to be cut; nil while nothing shows that.
    private(set) var cut: Int?
    private var largest = 0
    /// The bytes of the first prompt with the largest count.
    private var bytesOfLargest = 0

    /// No model has a smaller context.
    private static let smallestContext = 512

    /// Takes the count of one more prompt.
    mutating func add(_ tokens: Int, of prompt: EndpointRequest.Prompt) {
        guard cut == nil, tokens >= Self.smallestContext else { return }
        let bytes = prompt.bytes
        // A word takes at least one token, and contexts are multiples of 1,024.
        let lacksWords = 10 * tokens < 9 * prompt.words
        let isStuck = tokens == largest && tokens.isMultiple(of: 1_024) && 10 * abs(bytes - bytesOfLargest) > bytesOfLargest
        if lacksWords || isStuck { cut = tokens }
        if tokens > largest {
            largest = tokens
            bytesOfLargest = bytes
        }
    }
}

extension EndpointRequest.Prompt {
    private var texts: [String] {
        switch self {
        case .messages(let messages): messages.map(\.content)
        case .text(let text): [text]
        }
    }

    var bytes: Int { texts.reduce(0) { $0 + $1.utf8.count } }

    fileprivate var words: Int { texts.reduce(0) { $0 + $1.utf8.split { $0 <= 0x20 }.count } }
}
