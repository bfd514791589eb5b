import Texts

/// An error in rendering or parsing a conversation.
public enum ConversationError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A file with the template cannot be read.
    case unreadable(file: String, reason: String)
    /// A model brings a template that is not among the known ones; not thrown any more, since templates are run.
    case unknownTemplate(file: String)
    /// A model's template cannot be run, or lacks a feature that is needed.
    case unusableTemplate(file: String, line: Int?, reason: String)
    /// A model's template rejects a conversation.
    case refusedByTemplate(file: String, reason: String)
    /// A model's template has no switch for thinking.
    case noThinkingSwitch(file: String, wanted: Bool)
    /// The model's own template is asked for, and there is none.
    case noTemplate(format: String)
    /// The format `plain` is to write tools, or a format by name is given template arguments.
    case textAlone(format: String)
    /// There are several templates and none of them is the default.
    case noDefaultTemplate(file: String, names: [String])
    /// There is no format of that name.
    case unknownFormat(String)
    /// The tokenizer lacks a special token of the format.
    case missingMark(String, format: String)
    /// A special token of the format strips white space or must be a single word.
    case unfitMark(String, format: String)
    /// Tokens do not follow the format.
    case unexpectedTokens(at: Int, format: String, reason: String)
    /// A file cannot be written.
    case unwritable(file: String, reason: String)
    /// No chat template can give the tokens of an encoder.
    case noEquivalentTemplate(format: String)

    /// A one-sentence message with the fault, the place and the remedy.
    public var description: String {
        let known = ConversationFormat.all.map(\.name).joined(separator: ", ")
        switch self {
        case .unreadable(let file, let reason):
            return "\(file) cannot be read (\(reason.shown)); correct it, or remove it to prompt in plain text."
        case .unknownTemplate(let file):
            return "\(file) holds a chat template that is not known; choose the format it writes by name, one of \(known)."
        case .unusableTemplate(let file, let line, let reason):
            return
                "\(file)\(line.map { ", line \($0)" } ?? ""): the chat template cannot be run: \(reason.shown); choose the format that it "
                + "writes by name, one of \(known)."
        case .refusedByTemplate(let file, let reason):
            return "\(file): the chat template refuses the conversation: \(reason.shown); change the messages, or choose a format by name."
        case .noThinkingSwitch(let file, let wanted):
            return
                "\(file): the chat template has no switch for thinking, so that \(ConversationFormat.name(thinking: wanted)) would have no "
                + "effect; choose \(ConversationFormat.ownTemplate)."
        case .noTemplate(let format):
            return "the format \(format) is the model's own chat template, and the model has none; choose another, one of \(known)."
        case .textAlone(let format):
            return
                "the format \(format) supports only text messages; choose the model's own, \(ConversationFormat.ownTemplate), or "
                + "for tools another, such as --conversation lines"
        case .noDefaultTemplate(let file, let names):
            return
                "\(file) holds the chat templates \(names.joined(separator: ", ").shown) and none called default; choose a format by name, "
                + "one of \(known)."
        case .unknownFormat(let name):
            return "there is no conversation format “\(name.shown)”; there are \(ConversationFormat.automatic), \(known)."
        case .missingMark(let mark, let format):
            return "the format \(format) needs the token \(mark), which tokenizer.json does not have; choose another format, such as plain."
        case .unfitMark(let mark, let format):
            return
                "the format \(format) needs the token \(mark) without single_word, lstrip and rstrip; correct tokenizer.json or choose "
                + "plain."
        case .unexpectedTokens(let place, let format, let reason):
            return "token \(place) does not follow the format \(format): \(reason.shown); check that the tokens come from this format."
        case .unwritable(let file, let reason):
            return "\(file) cannot be written (\(reason.shown)); check the folder, its permissions and the free space."
        case .noEquivalentTemplate(let format):
            return
                "no chat template gives the tokens of the format \(format) with this instruction, which may spell a special token; send "
                + "the instruction as a system message."
        }
    }
}
