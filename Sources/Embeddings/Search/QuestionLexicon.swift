import Autodidact

/// The words of one language whose effect on a question's answer an encoder misjudges.
///
/// Each list holds items between spaces. In an item, `/` separates synonyms, `_` joins the words of a phrase, and a final `*` stands for
/// any ending. Items whose `Role` has a number have the same order in every language, so that translations compare as equal.
struct QuestionLexicon: Sendable {
    /// The function of a word or phrase; a number is the position of its item in the list.
    enum Role: Hashable, Sendable {
        case filler, negation, from, to
        /// A verb with little meaning of its own, such as "get".
        case lightVerb
        /// "My" or "your".
        case owner(Int)
        /// The kind of answer that is asked for: time, place, reason, person, price, duration or count.
        case kind(Int)
        /// A number word, from two upward.
        case number(Int)
        case day(Int), month(Int), detail(Int)
        /// One of two opposites, which are the items 2n and 2n + 1.
        case opposite(Int)
        /// One of several words with the same meaning.
        case synonym(Int)
    }

    /// A word with its role; a phrase is represented by its first word.
    typealias Token = (word: String, role: Role?)

    /// Positions in the list of kinds.
    static let timeAndPlace: Set = [0, 1], durationAndCount: Set = [5, 6]

    /// Whether a capital letter is no sign of a name.
    let capitalizesNouns: Bool
    /// The phrases by their first word, longest first.
    private var phrases: [String: [(words: [String], role: Role)]] = [:]
    /// The stems by their first letters.
    private var stems: [Substring: [(stem: String, role: Role)]] = [:]
    private static let shortestStem = 3

    init(
        fillers: String, negations: String, from: String, to: String, owners: String, kinds: String, numbers: String, days: String,
        months: String, details: String = "", opposites: String, lightVerbs: String = "", synonyms: String = "",
        capitalizesNouns: Bool = false
    ) {
        self.capitalizesNouns = capitalizesNouns
        add(fillers) { _ in .filler }
        add(negations) { _ in .negation }
        add(from) { _ in .from }
        add(to) { _ in .to }
        add(lightVerbs) { _ in .lightVerb }
        add(owners, as: Role.owner)
        add(kinds, as: Role.kind)
        add(numbers, as: Role.number)
        add(days, as: Role.day)
        add(months, as: Role.month)
        add(details, as: Role.detail)
        add(opposites, as: Role.opposite)
        add(synonyms, as: Role.synonym)
    }

    /// Returns the tokens of folded words, and the number of words that the lexicon knows.
    func read(_ words: [String]) -> (tokens: [Token], known: Int) {
        var (tokens, known, rest) = ([Token](), 0, words[...])
        while let word = rest.first {
            let phrase = phrases[word]?.first { rest.starts(with: $0.words) }
            let role = phrase?.role ?? stems[word.prefix(Self.shortestStem)]?.first { word.hasPrefix($0.stem) }?.role
            let length = phrase?.words.count ?? 1
            tokens.append((word, role))
            if role != nil { known += length }
            rest.removeFirst(length)
        }
        return (tokens, known)
    }

    private mutating func add(_ list: String, as role: (Int) -> Role) {
        for (position, item) in list.split(separator: " ").enumerated() {
            for synonym in item.split(separator: "/") {
                let words = Wording.words(of: String(synonym))
                if synonym.hasSuffix("*") {
                    precondition(words.count == 1 && words[0].count >= Self.shortestStem, "'\(synonym)' is no valid stem")
                    stems[words[0].prefix(Self.shortestStem), default: []].append((words[0], role(position)))
                } else {
                    phrases[words[0], default: []].append((words, role(position)))
                    phrases[words[0]]?.sort { $0.words.count > $1.words.count }
                }
            }
        }
    }
}
