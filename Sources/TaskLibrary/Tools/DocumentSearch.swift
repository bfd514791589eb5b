public import Autodidact

/// The tool `search(query)`, which returns the passages that BM25 ranks highest.
public struct DocumentSearch: Toolbox {
    /// A piece of a document.
    public struct Passage: Sendable, Hashable {
        /// The text.
        public let text: String
        /// The name of its document, which is searched and shown with it; nil if it has none.
        public let source: String?

        /// A passage.
        public init(_ text: String, source: String? = nil) { (self.text, self.source) = (text, source) }

        fileprivate var labelled: String { source.map { "[\($0)] \(text)" } ?? text }
    }

    /// All passages.
    public let passages: [Passage]
    /// The one tool.
    public let tools = [
        ToolDefinition(
            name: "search", summary: "Searches the documents and returns the best passages.", required: ["query": "Words to look for."])
    ]

    private let index: BM25Index
    private let resultCount: Int

    /// Indexes passages; a search returns at most `resultCount` of them.
    public init(_ passages: [Passage], resultCount: Int = 3) {
        (self.passages, self.resultCount, index) = (passages, resultCount, BM25Index(passages.lazy.map(\.labelled)))
    }

    /// Indexes passages without sources.
    public init(passages: [String], resultCount: Int = 3) { self.init(passages.map { Passage($0) }, resultCount: resultCount) }

    /// True: a search changes nothing.
    public var isRepeatable: Bool { true }

    /// The best passages that share a word with the query, the best first.
    public func passages(matching query: String) -> [Passage] { index.best(resultCount, for: query).map { passages[$0] } }

    /// The best passages, with blank lines between them.
    public func result(of call: ToolCall, for problem: Problem) async -> ToolResult {
        guard let query = call.string("query") else { return .missing("query") }
        let found = passages(matching: query)
        return .output(found.isEmpty ? "no passage matches" : found.map(\.labelled).joined(separator: "\n\n").escapingImageMarks)
    }
}
