import Texts

/// The known column names, by which a header is distinguished from a title or from data.
package struct ColumnNames {
    /// The fields that were named, by their first parts.
    private let named: Set<String>
    /// Others that may hold a prompt in rows of another kind than a task's.
    private let whole: Set<String>
    /// The columns of delimited text without a header; empty if a header is needed.
    private(set) var implied: [String] = []

    /// Whether the first record of a table is its header, whatever its names are.
    package var acceptsAnyName = false
    /// Whether a first line of one cell may be a title above such a header, and not the name of a column of texts.
    package var mayHaveTitle = true
    /// The columns, in lower case, whose cells are lists of tokens; an object with such a list is one row, and not a table of columns.
    package var tokenColumns: Set<String> = ["tokens"]
    /// Whether the columns of delimited text without a header are named by their content.
    private(set) var infersNames = false

    /// Names of fields that hold a prompt in rows of some trainer or data set.
    private static let prompts: Set<String> = [
        "prompt", "messages", "conversations", "instruction", "question", "problem", "question_stem", "ctx", "input", "text", "body",
    ]
    /// Names of others that are read.
    private static let others: Set<String> = [
        "answer", "choices", "options", "level", "solution", "target", "output", "completion", "ground_truth", "tests", "pattern", "query",
    ]

    package init(_ fields: RowFields) {
        let paths = [fields.prompt, fields.answer, fields.setup, fields.choices, fields.level].compactMap(\.self)
        named = Set(paths.flatMap { [$0, $0.split(separator: ".").first.map(String.init) ?? $0] })
        whole = []
    }

    /// Names of columns that hold prompts with their responses, or related values.
    package init(whole names: Set<String>, implied: [String] = [], infersNames: Bool = false) {
        (named, whole) = ([], names)
        self.implied = implied
        self.infersNames = infersNames
    }

    /// Whether a field of that name may hold a prompt.
    func isPrompt(_ name: String) -> Bool {
        acceptsAnyName || named.contains(name) || Self.prompts.contains(name.lowercased()) || whole.contains(name.lowercased())
    }

    /// Whether a field of that name is read.
    func isRead(_ name: String) -> Bool { isPrompt(name) || Self.others.contains(name.lowercased()) }

    /// The name by which a field is found: `Question` is `question`, unless it was named so.
    package func common(_ name: String) -> String {
        // Most are plain already, and there may be millions.
        if !name.utf8.contains(where: { $0 == 0x20 || 0x41...0x5A ~= $0 }) { return name }
        let plain = name.withoutOuterSpace.lowercased()
        return !named.contains(name) && [Self.prompts, Self.others, whole].contains { $0.contains(plain) } ? plain : name
    }
}
