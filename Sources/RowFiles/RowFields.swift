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

    /// Whether the messages of a field are a whole conversation, so that the assistant's reply may end them.
    package static func mayEndInReply(_ field: String) -> Bool {
        ["messages", "conversations", "conversation"].contains { field == $0 || field.hasSuffix("." + $0) }
    }
}
