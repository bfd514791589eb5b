import Autodidact
import Texts

/// Which fields of a row hold what: names, or paths such as `extra_info.question`.
public struct RowFields: Sendable, Hashable, Codable {
    /// The prompt's field; nil means `prompt`, else `messages`, else what `OtherPrompt` finds.
    public let prompt: String?
    /// The field of SQL that makes a query's database; nil means `setup`, else `schema`.
    public let setup: String?
    /// The field of the answer, or of what the verifier has instead, such as tests; nil means what `StatedAnswer` finds, `answer` first.
    public var answer: String?
    /// The field of the choices; nil means `choices`.
    public let choices: String?
    /// The level's field; nil means `level`.
    public let level: String?
    /// True if each row becomes one user's message, as in the releases before conversations; their runs go on so.
    package var isFlat: Bool?

    /// What holds the prompt where nothing is named.
    public static let defaultPrompt = "prompt"
    /// What holds the answer where nothing is named.
    public static let defaultAnswer = "answer"
    /// What holds the script before a query where nothing is named.
    public static let defaultSetup = "setup"
    /// What holds the choices where nothing is named.
    public static let defaultChoices = "choices"
    /// What holds the level where nothing is named.
    public static let defaultLevel = "level"

    /// Fields of these names.
    public init(
        prompt: String? = nil, answer: String? = nil, setup: String? = nil, choices: String? = nil, level: String? = nil
    ) {
        self.prompt = prompt
        self.answer = answer
        self.setup = setup
        self.choices = choices
        self.level = level
    }
}

/// What the columns of a table may be called where it is to be told from other things.
struct ColumnNames {
    /// The fields that were named, by their first parts.
    private let named: Set<String>
    /// Others that may hold a prompt in rows of another kind than a task's.
    private let whole: Set<String>

    /// Names of fields that hold a prompt in rows of some trainer or data set.
    private static let prompts: Set<String> = [
        "prompt", "messages", "conversations", "instruction", "question", "problem", "question_stem", "ctx", "input", "text", "body",
    ]
    /// Names of others that are read.
    private static let others: Set<String> = [
        "answer", "choices", "options", "level", "solution", "target", "output", "completion", "ground_truth", "tests", "pattern", "query",
    ]

    init(_ fields: RowFields) {
        let paths = [fields.prompt, fields.answer, fields.setup, fields.choices, fields.level].compactMap(\.self)
        named = Set(paths.flatMap { [$0, $0.split(separator: ".").first.map(String.init) ?? $0] })
        whole = []
    }

    /// Names of columns that hold prompts with their responses, or what belongs to these.
    init(whole names: Set<String>) { (named, whole) = ([], names) }

    /// Whether a field of that name may hold a prompt.
    func isPrompt(_ name: String) -> Bool {
        named.contains(name) || Self.prompts.contains(name.lowercased()) || whole.contains(name.lowercased())
    }

    /// Whether a field of that name is read.
    func isRead(_ name: String) -> Bool { isPrompt(name) || Self.others.contains(name.lowercased()) }

    /// The name by which a field is found: `Question` is `question`, unless it was named so.
    func common(_ name: String) -> String {
        // Most are plain already, and there may be millions.
        if !name.utf8.contains(where: { $0 == 0x20 || 0x41...0x5A ~= $0 }) { return name }
        let plain = name.withoutOuterSpace.lowercased()
        return !named.contains(name) && [Self.prompts, Self.others, whole].contains { $0.contains(plain) } ? plain : name
    }
}
