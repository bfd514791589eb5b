import Texts

/// The question which column holds a file's answers, with the likeliest ones first.
package struct AnswerQuestion: Sendable, Hashable {
    /// A column that could hold the answers, or several that would make one answer.
    package struct Choice: Sendable, Hashable {
        /// The names as the file spells them.
        package let columns: [String]
        /// Some of its values, shortened.
        package let examples: [String]

        /// The value of `--answer-field` that names it.
        package var field: String { columns.joined(separator: ",") }

        /// The names with the examples.
        var text: String {
            let names = JobColumns.listed(columns, separator: " and ")
            return "\(names)\(columns.count > 1 ? " together" : "") (\(examples.joined(separator: ", ")))"
        }
    }

    package let file: String
    package let choices: [Choice]

    /// The most choices that are offered.
    static let mostChoices = 6

    /// The question for a terminal, with numbered choices.
    package var text: String {
        let lines: [String] = choices.enumerated().map { "  \($0.offset + 1)  \($0.element.text)" }
        return (["Which column of \(file.shown) holds the answers?"] + lines + [hint]).joined(separator: "\n")
    }

    /// The sentence that says how to reply.
    package var hint: String { "Type its number, or nothing to stop." }

    /// The choice that a reply names by its number or its column; nil if it names none.
    package func choice(named reply: String) -> Choice? {
        if let number = Int(reply.withoutOuterSpace), choices.indices.contains(number - 1) { return choices[number - 1] }
        return choices.first { JobColumns.key($0.field) == JobColumns.key(reply) }
    }
}

extension JobError {
    /// The refusal that lists the choices of a question, which has at least one.
    ///
    /// - Parameter mayBePlain: Whether the rows may well have no answers at all.
    init(asking question: AnswerQuestion, mayBePlain: Bool) {
        let choices = question.choices
        let list = choices.map(\.text).joined(separator: " or ") + (choices.count > 1 ? ", the likeliest first" : "")
        let doubt = mayBePlain ? ", unless the rows are plain text, on which Autodidact does not train" : ""
        let field = choices[0].columns.map(\.shown).joined(separator: ",")
        self.init("\(question.file): the answer could be in column \(list)\(doubt); name it, such as: --answer-field \(field.shellWord)")
        self.question = question
    }
}
