package import Autodidact
import Texts

extension ImprovementResult {
    /// The notes that an improvement ended with.
    public struct Notes: Sendable, Hashable, Codable {
        /// The number of notes of each kind, in words.
        public let summary: String
        /// The file that holds all of them.
        public package(set) var file: String
        /// The system message with the notes that every prompt gets.
        public let systemMessage: String
        /// The most examples in one prompt.
        public let examplesShown: Int
        /// The most tokens that the notes add to a prompt.
        public let tokenLimit: Int
        /// Whether weights were then trained with these notes as their instruction.
        public let isTrainedWith: Bool

        package init(_ notebook: Notebook, file: String, isTrainedWith: Bool) {
            var standing = notebook
            standing.removeAll { !$0.topic.isEmpty }
            (summary, self.file, systemMessage) = (notebook.summary, file, standing.systemMessage ?? "")
            (examplesShown, tokenLimit) = (min(notebook.retrieved, notebook.notes(of: .example).count), notebook.tokenLimit)
            self.isTrainedWith = isTrainedWith
        }

        /// The notes and their share of a prompt, in a few words.
        var sentence: String {
            summary + (examplesShown > 0 ? "; a prompt gets up to \(counted(examplesShown, "example"))" : "")
                + "; at most \(tokenLimit) tokens a prompt"
        }
    }

    /// The budget of an improvement by notes, and its use.
    public struct Budget: Sendable, Hashable, Codable {
        /// The most calls; nil for no limit.
        public let callLimit: Int?
        /// The most tokens; nil for no limit.
        public let tokenLimit: Int?
        /// The calls to the model and the teacher; those that were open during a kill are included.
        public let calls: Int
        /// The tokens of their prompts and responses; a call without a known cost counts with the most that it can have cost.
        public let tokens: Int
        /// Whether the model is behind an API.
        public let isAtEndpoint: Bool

        package init(limit: Spending, spent: Spending, isAtEndpoint: Bool) {
            (callLimit, tokenLimit) = (Spending.limit(limit.calls), Spending.limit(limit.tokens))
            (calls, tokens, self.isAtEndpoint) = (spent.calls, spent.tokens, isAtEndpoint)
        }

        var sentence: String {
            "\(calls)\(callLimit.map { " of \($0)" } ?? "") calls, \(tokens)\(tokenLimit.map { " of \($0)" } ?? "") tokens"
        }
    }

    /// The notes as a section of the report.
    @MarkupBuilder var notesSection: Markup {
        if let notebook {
            HTMLReport.section("Notes", note: "\(notebook.sentence). All are in \(notebook.file).") {
                if !notebook.systemMessage.isEmpty {
                    tag("div", class: "example") {
                        tag("p", class: "kicker") { "system message" }
                        tag("pre") { Markup(text: notebook.systemMessage) }
                    }
                }
            }
        }
    }
}

extension Spending {
    /// The amount in words, without the parts that stand for no limit.
    package var inWords: String { inWords(within: self) }

    /// The amount in words, without the parts that a budget does not limit.
    ///
    /// - Parameter isBrief: Whether to leave out a time of a day or more beside other limits.
    package func inWords(within budget: Spending, isBrief: Bool = false) -> String {
        let hasTime = !isBrief || budget.seconds < 86_400 || min(budget.calls, budget.tokens) >= Self.unlimited
        let parts = [
            hasTime ? Figures.seconds(seconds) : nil, Self.limit(budget.calls).map { _ in counted(calls, "call") },
            Self.limit(budget.tokens).map { _ in counted(tokens, "token") },
        ].compactMap(\.self)
        return parts.count == 1 ? parts[0] : parts.dropLast().joined(separator: ", ") + " and " + parts[parts.count - 1]
    }

    fileprivate static func limit(_ count: Int) -> Int? { count < unlimited ? count : nil }
}
