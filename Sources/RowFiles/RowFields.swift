/// The fields of a row that hold its prompt, answer and other parts, as names or as paths such as `extra_info.question`.
public struct RowFields: Sendable, Hashable, Codable {
    /// The prompt's field; nil means `prompt`, else `messages`, else a field that `OtherPrompt` finds.
    public var prompt: String?
    /// The field of SQL that makes a query's database; nil means `setup`, else `schema`.
    public let setup: String?
    /// The field of the answer, or of the verifier's equivalent, such as tests; nil means a field that `StatedAnswer` finds, `answer`
    /// first.
    public var answer: String?
    /// The field of the choices; nil means `choices`.
    public let choices: String?
    /// The level's field; nil means `level`.
    public let level: String?
    /// True if each row becomes one user's message, as in the releases before conversations; their runs resume that way.
    package var isFlat: Bool?
    /// True if numbered choices are read as in earlier releases, whose runs resume that way: a column `choice0` is dropped, and an answer
    /// that equals a column's number names that column, whatever the other answers are.
    package var trustsChoiceNumbers: Bool?

    /// The default field of the prompt.
    public static let defaultPrompt = "prompt"
    /// The default field of the answer.
    public static let defaultAnswer = "answer"
    /// The default field of the script that runs before a query.
    public static let defaultSetup = "setup"
    /// The default field of the choices.
    public static let defaultChoices = "choices"
    /// The default field of the level.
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
