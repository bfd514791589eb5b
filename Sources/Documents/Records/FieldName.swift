/// The evidence that names give about the layout of a document.
///
/// Names only help to tell a row from a group of rows. The columns of a job are chosen later, from the table.
enum FieldName {
    private static let inputs: Set = [
        "prompt", "instruction", "question", "problem", "input", "text", "body", "sentence", "utterance", "query", "review", "content",
        "message", "tweet", "comment", "ctx", "document", "premise", "token", "word", "chosen",
    ]
    private static let answers: Set = [
        "answer", "label", "category", "class", "intent", "sentiment", "topic", "tag", "target", "output", "completion", "response",
        "solution", "summary", "summarie", "groundtruth", "entitie", "span", "slot", "nertag", "cat", "score", "rating", "test", "testlist",
        "rejected",
    ]
    /// Lists that are a part of one row, whatever they hold.
    private static let parts: Set = ["choice", "option", "ending", "tool", "function", "history", "testcase", "token", "word"]
    /// Lists whose texts are examples of the same thing, as chatbot tools call them.
    private static let examples: Set = [
        "example", "pattern", "utterance", "sample", "phrase", "question", "querie", "text", "sentence", "trainingphrase", "usersay",
        "sampleutterance",
    ]
    private static let splits = [
        "train": "train", "training": "train", "validation": "validation", "valid": "validation", "val": "validation", "dev": "validation",
        "eval": "validation", "test": "test", "testing": "test",
    ]

    /// The field that states a row's split.
    static let split = "split"

    /// A name in lower case, with only its letters and digits.
    static func key(_ name: some StringProtocol) -> String { name.lowercased().filter { $0.isLetter || $0.isNumber } }

    static func isInput(_ name: String) -> Bool { has(inputs, name) }
    static func isAnswer(_ name: String) -> Bool { has(answers, name) }
    static func isKnown(_ name: String) -> Bool { isInput(name) || isAnswer(name) }
    static func isPartOfRow(_ name: String) -> Bool { has(parts, name) || isAnswer(name) }
    static func listsExamples(_ name: String) -> Bool { has(examples, name) }

    /// Whether all names are usual classes of texts, and so are no columns.
    static func areClasses(_ names: [String]) -> Bool {
        names.allSatisfy { ["positive", "negative", "neutral", "pos", "neg", "spam", "ham"].contains(key($0)) }
    }

    /// The split that a word of a name states, as in `oos_val`; nil if none does.
    static func split(in name: some StringProtocol) -> String? {
        name.lowercased().split { !$0.isLetter }.lazy.compactMap { splits[String($0)] }.first
    }

    /// Whether a set has a name, which may be a plural.
    private static func has(_ names: Set<String>, _ name: String) -> Bool {
        let key = key(name)
        return names.contains(key) || key.hasSuffix("s") && names.contains(String(key.dropLast()))
    }
}
