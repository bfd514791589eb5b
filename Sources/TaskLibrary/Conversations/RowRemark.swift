import Autodidact
import Texts

/// A fact about the reading of a row that its user should know.
enum RowRemark: Sendable, Hashable, Comparable {
    /// A chat template had been applied to its text.
    case templated
    /// Its messages spell special tokens.
    case specialTokens
    /// It has a field that a model might be expected to see, and that is not read.
    case unread(String)
    /// The content of a message has a part of a type that is not read.
    case unreadPart(type: String, field: String)
    /// Its last answer has the weight 0.
    case unweighted
    /// Its answer calls tools.
    case calls
    /// A response of its preference calls tools.
    case preferredCalls
    /// Its answer is a list of texts.
    case alternatives
    /// Its answer is JSON with a null member.
    case nullMembers
    /// It has an answer, and is marked as unanswerable.
    case overruled
    /// Its worked solution marks another result than its answer.
    case contradictingSolution

    private var finding: String {
        switch self {
        case .templated: "a chat template was applied already; it is removed, and the model's own format writes the messages"
        case .specialTokens: "a message spells a special token such as <|im_end|>, which the model gets as plain text; remove it"
        case .unread(let field): "field '\(field.shown)' is not shown to the model; if it should be, put its text into a message"
        case .unreadPart(let type, let field):
            "a message in '\(field.shown)' has a part of type '\(type)', which is not shown to the model; if it should be, make it text"
        case .unweighted: "the last answer has the weight 0, so the row ends at the last answer that has a weight"
        case .calls: "the answer is a tool call, which is compared by name and by the values of its arguments"
        case .preferredCalls: "a response has a tool call, which is learned together with its words"
        case .nullMembers: "the answer has null members, which count as absent and are not learned"
        case .overruled: "'\(JobFields.impossibleName)' overrules the answer, so '\(PassageVerifier.noAnswer)' is right"
        case .contradictingSolution: "the worked solution's result is not the answer, so only the answer is learned"
        case .alternatives:
            "the answer is a list of alternatives, so any one of its texts is right alone; if the whole list is the answer, take "
                + "--verifier json"
        }
    }
}

/// The remarks on the rows of a file, counted.
struct RowRemarks: Sendable {
    private var found: [RowRemark: (first: Int, rows: Int)] = [:]

    mutating func add(_ remarks: Set<RowRemark>, line: Int) {
        for remark in remarks { found[remark, default: (line, 0)].rows += 1 }
    }

    /// A sentence for each kind of remark, of at most ten kinds.
    func sentences(unit: RowUnit) -> [String] { found.sorted { $0.key < $1.key }.prefix(10).map { $0.key.sentence($0.value, unit: unit) } }
}

extension RowRemark {
    fileprivate func sentence(_ count: (first: Int, rows: Int), unit: RowUnit) -> String {
        "in \(counted(count.rows, "row")) (\(count.rows > 1 ? "first " : "")\(unit) \(count.first)) \(finding)"
    }
}
