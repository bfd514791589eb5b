import Texts

/// A fault in a file of preferences.
public enum PreferenceFault: Sendable, Hashable, CustomStringConvertible {
    /// There is no row.
    case noRows
    /// A field is not there.
    case missing(field: String, known: [String])
    /// A field holds messages that do not end in an assistant's.
    case noResponse(field: String)
    /// `chosen` and `rejected` answer different prompts.
    case twoPrompts
    /// `chosen` and `rejected` are texts without a prompt, and do not begin alike.
    case noBeginning
    /// `chosen` and `rejected` say the same.
    case equalResponses
    /// The row repeats an earlier one with another doubt.
    case otherDoubt(line: Int, unit: RowUnit)

    /// The fault and its remedy.
    public var description: String {
        switch self {
        case .noRows: "has no rows; each must have \(Self.forms)"
        case .missing(let field, let known):
            "field '\(field)' is missing; the row has " + (known.isEmpty ? "no fields" : known.prefix(12).joined(separator: ", ").shown)
                + ", and needs \(Self.forms)"
        case .noResponse(let field): "field '\(field)' does not end in an assistant's message with a text as content; add the response"
        case .twoPrompts: "fields 'chosen' and 'rejected' answer different prompts; make them a row each, with 'completion' and 'label'"
        case .noBeginning: "fields 'chosen' and 'rejected' do not begin with the same prompt; state it in a field 'prompt'"
        case .equalResponses: "fields 'chosen' and 'rejected' hold the same response; leave the row out"
        case .otherDoubt(let line, let unit): "the row repeats \(unit) \(line) with another 'doubt'; leave one of them out"
        }
    }

    private static let forms = "'prompt', 'chosen' and 'rejected', or 'prompt', 'completion' and 'label'"
}
