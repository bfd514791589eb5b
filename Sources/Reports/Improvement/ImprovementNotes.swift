package import Autodidact
import Texts

extension ImprovementResult {
    /// The final notes of an improvement: the examples, instructions and rules that are added to prompts.
    public struct Notes: Sendable, Hashable, Codable {
        /// The number of notes of each kind, in words.
        public let summary: String
        /// The path of the file that holds all notes.
        public package(set) var file: String
        /// The system message, which holds the notes that are added to every prompt.
        public let systemMessage: String
        /// The maximum number of examples in one prompt.
        public let examplesShown: Int
        /// The maximum number of tokens that the notes add to a prompt.
        public let tokenLimit: Int
        /// Whether the model's weights were afterwards trained with these notes in the prompt.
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

    /// The limits and the use of model calls and tokens, for an improvement that only writes notes.
    public struct Budget: Sendable, Hashable, Codable {
        /// The maximum number of calls; nil for no limit.
        public let callLimit: Int?
        /// The maximum number of tokens; nil for no limit.
        public let tokenLimit: Int?
        /// The number of calls to the model and the teacher, including calls that were in flight when the process was killed.
        public let calls: Int
        /// The number of prompt and response tokens in those calls; a call of unknown size counts with its largest possible size.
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
