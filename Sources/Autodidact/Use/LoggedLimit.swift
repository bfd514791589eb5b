/// The small token limit with which a logged classifier is called, such as `max_tokens: 1`.
///
/// The API may report that a label was cut off at this limit, and the application takes it as a whole answer.
package struct LoggedLimit: Sendable, Hashable, Codable {
    /// The largest limit that counts as small; the route `responses` takes no smaller one.
    package static let mostTokens = 16

    /// The sorted limits of the logged requests; empty if the log does not record them.
    private let tokens: [Int]
    /// The sorted labels that end at the limit.
    package let cutLabels: [String]

    package init(tokens: Set<Int>, cutLabels: Set<String>) {
        self.tokens = tokens.sorted()
        self.cutLabels = cutLabels.sorted()
    }

    /// Whether a request's limit is that of the log.
    package func matches(_ limit: Int?) -> Bool {
        guard let limit else { return false }
        return tokens.isEmpty ? limit <= Self.mostTokens : tokens.contains(limit)
    }
}
