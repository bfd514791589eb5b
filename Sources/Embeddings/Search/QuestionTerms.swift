import Autodidact

/// The parts of a question that can change its answer.
struct QuestionTerms {
    /// A word that is neither a filler nor a detail.
    enum Term: Hashable {
        case word([Unicode.Scalar])
        /// A question word or one of two opposites, in any language; or a listed synonym.
        case concept(QuestionLexicon.Role)

        init(_ word: String) { self = .word(Array(word.unicodeScalars)) }

        /// Returns whether two terms are equal but for a short ending.
        func resembles(_ other: Term) -> Bool {
            guard case .word(let a) = self, case .word(let b) = other, a != b else { return self == other }
            let (common, shorter, longer) = (Self.commonPrefix(a, b), min(a.count, b.count), max(a.count, b.count))
            return common >= max(3, min(4, shorter)) && shorter - common <= 2 && longer - common <= 4
        }

        /// Returns whether two terms are equal but for the last letter, as a name is in two grammatical cases.
        func isSameName(as other: Term) -> Bool {
            guard case .word(let a) = self, case .word(let b) = other, a != b else { return self == other }
            return Self.commonPrefix(a, b) >= max(4, a.count - 1, b.count - 1)
        }

        /// Returns whether two terms are listed opposites, or one root with two prefixes, as "lock" and "unlock" are.
        func isOpposite(of other: Term) -> Bool {
            switch (self, other) {
            case (.concept(.opposite(let a)), .concept(.opposite(let b))): a ^ 1 == b
            case (.word(let a), .word(let b)): a.last == b.last && !Self.roots(of: a).isDisjoint(with: Self.roots(of: b))
            default: false
            }
        }

        private static let prefixes = "un dis de en in im ex non up down over under des dé dés an ab ein aus ent auf zu в вы от за раз"
            .split(separator: " ").map { Array($0.unicodeScalars) }

        private static func roots(of word: [Unicode.Scalar]) -> Set<ArraySlice<Unicode.Scalar>> {
            Set(([word[...]] + prefixes.filter { word.starts(with: $0) }.map { word.dropFirst($0.count) }).filter { $0.count >= 4 })
        }

        private static func commonPrefix(_ a: [Unicode.Scalar], _ b: [Unicode.Scalar]) -> Int {
            var length = 0
            while length < min(a.count, b.count), a[length] == b[length] { length += 1 }
            return length
        }
    }

    /// The length in bytes above which a question is not compared: one word hardly moves the embedding of such a text.
    static let longestQuestion = 1000

    /// All folded words.
    let words: [String]
    /// The position in `QuestionLexicon.languages`; nil if no lexicon knows any word.
    let language: Int?
    /// The terms in the order of their first occurrence.
    private(set) var terms: [Term] = []
    /// The light verbs, "when" and "where", which cannot narrow a question as a qualifier does.
    private(set) var lightTerms: Set<Term> = []
    /// The terms that have a capital letter inside a sentence.
    private(set) var names: [Term] = []
    /// The numbers and the codes with a digit, in order.
    private(set) var numbers: [String] = []
    /// The signs of currencies and of mathematics.
    let symbols: Set<Unicode.Scalar>
    /// The days, months and other listed details, and the negation.
    private(set) var details: Set<QuestionLexicon.Role> = []
    private(set) var owners: Set<Int> = []
    private(set) var kinds: Set<Int> = []
    /// The terms that follow "from" or "to".
    private(set) var directions: [Term: QuestionLexicon.Role] = [:]

    /// Analyses a question with the lexicon that knows most of its words; nil if it is longer than `longestQuestion`.
    init?(_ question: String) {
        guard question.utf8.count <= Self.longestQuestion else { return nil }
        let chunks = question.split(whereSeparator: \.isWhitespace).flatMap(Self.splitAtElision)
        let words = Wording.words(of: chunks.joined(separator: " "))
        let readings = QuestionLexicon.languages.map { $0.read(words) }
        let best = readings.indices.reduce(0) { readings[$1].known > readings[$0].known ? $1 : $0 }
        self.words = words
        language = readings[best].known > 0 ? best : nil
        symbols = Set(question.unicodeScalars.filter(Self.isSymbol))
        let hasNames = question.contains(where: \.isLowercase) && !QuestionLexicon.languages[best].capitalizesNouns
        collect(readings[best].tokens, capitalized: hasNames ? Self.capitalizedWords(in: chunks) : [])
    }

    /// Returns whether the question has the term in any inflection.
    func has(_ term: Term) -> Bool { terms.contains(where: term.resembles) }

    private mutating func collect(_ tokens: [QuestionLexicon.Token], capitalized: Set<String>) {
        var direction: QuestionLexicon.Role?
        for (word, role) in tokens {
            var term = Term(word)
            switch role {
            // In "plan A" the letter is no article.
            case .filler where word == "a" && capitalized.contains(word): names.append(term)
            case nil where !word.contains(where: \.isDigit): if capitalized.contains(word) { names.append(term) }
            case .lightVerb: lightTerms.insert(term)
            case .opposite(let position): term = .concept(.opposite(position))
            case .synonym(let position): term = .concept(.synonym(position))
            case .from, .to:
                direction = role
                continue
            default:
                note(word, as: role)
                continue
            }
            if !terms.contains(term) { terms.append(term) }
            if directions[term] == nil { directions[term] = direction }
            direction = nil
        }
    }

    private mutating func note(_ word: String, as role: QuestionLexicon.Role?) {
        switch role {
        case nil: numbers.append(word)
        case .number(let position): numbers.append(String(position + 2))
        case .owner(let position): owners.insert(position)
        case .kind(let position):
            if kinds.insert(position).inserted { terms.append(.concept(.kind(position))) }
            // "Why" and "how much" always ask for another answer.
            if QuestionLexicon.timeAndPlace.contains(position) { lightTerms.insert(.concept(.kind(position))) }
        case .filler: break
        case let detail?: details.insert(detail)
        }
    }

    /// Separates a French article or pronoun from its word, as in "l'heure".
    private static func splitAtElision(_ chunk: Substring) -> [Substring] {
        guard let mark = chunk.firstIndex(where: { $0 == "'" || $0 == "’" }),
            ["c", "d", "j", "l", "m", "n", "s", "t", "qu"].contains(chunk[..<mark].lowercased())
        else { return [chunk] }
        return [chunk[..<mark], chunk[mark...].dropFirst()]
    }

    private static func capitalizedWords(in chunks: [Substring]) -> Set<String> {
        let inner = zip(chunks, chunks.dropFirst()).filter { before, chunk in
            chunk.first { $0.isLetter || $0.isNumber }?.isUppercase == true && !".?!:".contains(before.last ?? " ")
        }
        return Set(inner.compactMap { Wording.words(of: String($1)).first })
    }

    private static func isSymbol(_ scalar: Unicode.Scalar) -> Bool {
        let category = scalar.properties.generalCategory
        return category == .currencySymbol || category == .mathSymbol || "%#*".unicodeScalars.contains(scalar)
    }
}

extension Character {
    /// Whether the character is a digit; Chinese numerals are not, since they also occur in ordinary words.
    fileprivate var isDigit: Bool { isNumber && !isLetter }
}
