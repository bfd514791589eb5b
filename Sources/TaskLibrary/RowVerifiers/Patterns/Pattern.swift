/// A regular expression that is matched in time linear in the length of any text.
///
/// A pattern may use:
///
/// - literal characters, escapes, `.`, and character classes such as `[^a-f\d]`
/// - `\d`, `\w`, `\s` and their complements; `\d` and `\w` match only ASCII characters, and `\s` matches all Unicode white space
/// - the anchors `^`, `$`, `\A`, `\z`, `\b` and `\B`
/// - alternation, groups, and the quantifiers `*`, `+`, `?`, `{m}`, `{m,}` and `{m,n}`
/// - the flags `(?i)`, `(?m)` and `(?s)`, at the start of the pattern
///
/// Groups capture nothing, and a lazy quantifier acts like a greedy one; neither affects whether a text matches. Backreferences,
/// lookarounds, possessive quantifiers and atomic groups are refused, because the automaton cannot express them.
///
/// The matcher reads the text once and tracks all active states of the automaton together (Thompson, CACM 11(6), 1968). So the work is at
/// most the number of characters times the number of states, which is limited. The matcher never backtracks, so even a pattern such as
/// `(a+)+b` cannot take exponential time.
struct Pattern: Sendable {
    /// As it was written.
    let text: String
    let program: PatternProgram

    /// The most characters of a pattern.
    static let longest = 4_000

    /// The pattern that a text spells.
    init(_ text: String) throws(PatternFault) {
        self.text = text
        var parser = PatternParser(text)
        program = try PatternProgram(try parser.pattern())
    }

    /// Whether all of the text matches.
    func matches(_ text: String) -> Bool { program.matches(Array(text.unicodeScalars), isWhole: true) }

    /// Whether a whole text matches after its outer white space was removed; the pattern's own outer white space is optional.
    func matches(trimmed text: String) -> Bool { program.matches(Array(text.unicodeScalars), isWhole: true, lacksOuterSpace: true) }

    /// Whether a part of the text matches.
    func isFound(in text: String) -> Bool { program.matches(Array(text.unicodeScalars), isWhole: false) }
}

/// A part of a pattern.
indirect enum PatternNode: Sendable, Hashable {
    /// One character of a set.
    case one(ScalarSet)
    /// A place between characters.
    case place(PatternAssertion)
    /// One part after the other; nothing at all if there is none.
    case sequence([PatternNode])
    /// Any one of the parts.
    case choice([PatternNode])
    /// A repetition; unbounded if `most` is nil.
    case repeated(PatternNode, least: Int, most: Int?)
}

/// A zero-width assertion, such as `^` or `\b`.
enum PatternAssertion: Sendable, Hashable {
    case start
    case end
    case startOfLine
    case endOfLine
    case wordBoundary
    case noWordBoundary

    /// Whether it holds before the character with this number.
    func holds(_ text: [Unicode.Scalar], at place: Int) -> Bool {
        switch self {
        case .start: place == 0
        case .end: place == text.count
        case .startOfLine: place == 0 || text[place - 1] == "\n"
        case .endOfLine: place == text.count || text[place] == "\n"
        case .wordBoundary: Self.isInWord(text, place - 1) != Self.isInWord(text, place)
        case .noWordBoundary: Self.isInWord(text, place - 1) == Self.isInWord(text, place)
        }
    }

    private static func isInWord(_ text: [Unicode.Scalar], _ index: Int) -> Bool {
        text.indices.contains(index) && ScalarSet.Class.word.contains(text[index])
    }
}

/// A syntax error in a pattern, with its column, counted from 1 in Unicode scalars.
struct PatternFault: Error, Sendable, Hashable, CustomStringConvertible {
    let column: Int
    let problem: String

    /// A part of a sentence for people.
    var description: String { "column \(column) of the pattern: \(problem)" }
}
