import Texts

/// Several answers to one question of which each is right, as NQ, TriviaQA and SQuAD have them.
///
/// A problem's reference sets them apart by a sign that texts hardly have, since they may have several lines.
public enum RightAnswers {
    private static let separator: Character = "\u{2028}"

    /// The answers that a reference states, one at least.
    public static func all(in reference: String) -> [String] {
        let answers = reference.split(separator: separator).map(String.init)
        return answers.isEmpty ? [reference] : answers
    }

    /// The reference that states them, each once.
    static func reference(to answers: [String]) -> String {
        var known: Set<String> = []
        return answers.filter { known.insert($0).inserted }.joined(separator: String(separator))
    }

    /// The answers in a field: the elements of a list, TriviaQA's `value` with its `aliases`, SQuAD's `text`; any other value alone.
    static func all(in value: JSONNode) -> [JSONNode] {
        switch value {
        case .array(let answers): return answers
        case .object(let members):
            if case .array(let texts)? = members["text"] { return texts }
            // `{"value": 3, "unit": "kg"}` is one answer.
            guard let value = members["value"], members.count == 1 || members["aliases"] != nil else { return [.object(members)] }
            return if case .array(let aliases)? = members["aliases"] { [value] + aliases } else { [value] }
        default: return [value]
        }
    }
}
