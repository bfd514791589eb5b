/// The file that a run's problems came from, identified precisely enough to detect a change.
public struct TaskFile: Sendable, Hashable, Codable {
    /// Its absolute path.
    public let path: String
    /// SHA-256 of its bytes.
    public let contentHash: String
    /// How responses are judged: the verifier as it is named on the command line.
    public let verifier: String
    /// The field that holds the prompt; nil if none was named.
    public let promptField: String?
    /// The field that holds the answer; nil if none was named.
    public let answerField: String?
    /// The field that holds the setup script for a query; nil if none was named.
    public let setupField: String?
    /// The rubric of a model judge; nil if there is no rubric or no model judge.
    public let rubric: TaskRubric?
    /// The field that holds the choices; nil if none was named.
    public let choicesField: String?
    /// The field that holds the level; nil if none was named.
    public let levelField: String?
    /// The model whose majority vote supplied the answers; nil if they are not known to be votes.
    public let votedBy: String?
    /// The user's programs in which its episodes were played; nil if responses were judged directly.
    public var harness: Harness?

    /// The value of `verifier` if an agent or an environment gives all verdicts.
    public static let noVerifier = "none"

    /// A file and how it was read.
    public init(
        path: String, contentHash: String, verifier: String, promptField: String? = nil, answerField: String? = nil,
        setupField: String? = nil, choicesField: String? = nil, levelField: String? = nil, rubric: TaskRubric? = nil, votedBy: String? = nil
    ) {
        self.path = path
        self.contentHash = contentHash
        self.verifier = verifier
        self.promptField = promptField
        self.answerField = answerField
        self.setupField = setupField
        self.choicesField = choicesField
        self.levelField = levelField
        self.rubric = rubric
        self.votedBy = votedBy
    }

    /// The options by which the command line states how the file is read, judged and played.
    public var readingOptions: [(name: String, value: String)] {
        // A job file states its own harness.
        let played = path.hasSuffix(".job") ? [] : harness?.options ?? []
        return (verifier == Self.noVerifier ? [] : [("--verifier", verifier)]) + fieldOptions.map { ($0.option, $0.field) }
            + (rubric.map { [("--rubric", $0.path)] } ?? []) + played
    }

    /// The options by which the command line names fields, for those that were named.
    public var fieldOptions: [(option: String, field: String)] {
        [
            ("--prompt-field", promptField), ("--answer-field", answerField), ("--setup-field", setupField),
            ("--choices-field", choicesField), ("--level-field", levelField),
        ].compactMap { option, field in field.map { (option, $0) } }
    }
}

/// An additional training file of a run, identified precisely enough to detect a change.
public struct GivenFile: Sendable, Hashable, Codable {
    /// Its absolute path.
    public let path: String
    /// SHA-256 of its bytes.
    public let contentHash: String

    /// A file with its content's hash.
    public init(path: String, contentHash: String) { (self.path, self.contentHash) = (path, contentHash) }
}

/// The rubric by which a model judges responses.
public struct TaskRubric: Sendable, Hashable, Codable {
    /// The absolute path of the file that it was read from.
    public let path: String
    /// The file's text at that time, which the run keeps using.
    public let text: String

    /// A rubric with its file.
    public init(path: String, text: String) {
        (self.path, self.text) = (path, text)
    }
}
