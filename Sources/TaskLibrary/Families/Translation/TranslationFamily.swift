public import Autodidact
public import Randomness

/// A task of translating a sentence between two small constructed languages in which every sentence has one exact meaning.
///
/// The prompt is `translation`, a source sentence and a newline; `TranslationVerifier` defines the form of a response. Some words
/// have two translations and an adverb two places, so several responses can be right.
public struct TranslationFamily: ProceduralFamily {
    static let slug = "translation"

    /// The task's entry in the catalogue.
    public let card = TaskCard(
        slug: slug,
        summary: "Translate a sentence between two small constructed languages of exact meaning.",
        levels: TranslationLevel.all.map(\.taskLevel),
        defaultLevels: TranslationLevel.defaults,
        maximumResponseTokens: 1 + longestResponse  // and the end-of-text token
    )

    /// Compares meanings.
    public let verifier: any Verifier = TranslationVerifier()

    /// The family, with the levels of `TranslationLevel`.
    public init() {}

    /// The words with one space between them; nil if there are none.
    public func answer(in response: String, to question: Question) -> String? {
        let words = (JudgedResponse(response)?.text ?? "").split(whereSeparator: \.isWhitespace)
        return words.isEmpty ? nil : words.joined(separator: " ")
    }

    /// A random sentence.
    public func problem(level: Int, using generator: inout KeyedGenerator) -> Problem {
        TranslationLevel.level(level).clause(using: &generator).problem(level: level)
    }

    /// Choices that a translation takes: one for each word and for each mark on it; 0 if the problem's reference cannot be read.
    public func difficulty(of problem: Problem) -> Double {
        guard let clause = TranslationClause(problem.reference), let sentence = clause.targets.first else { return 0 }
        return Double(1 + sentence.utf8.count { [UInt8(ascii: " "), UInt8(ascii: "-")].contains($0) })
    }

    /// The translation of a speaker who knows some words badly; empty if the problem's reference cannot be read.
    public func demonstration(for problem: Problem, using generator: inout KeyedGenerator) -> String {
        TranslationClause(problem.reference).map { TranslationDemonstrator.translation(of: $0, using: &generator) } ?? ""
    }

    /// The first right translation; empty if the problem's reference cannot be read.
    public func oracleResponse(for problem: Problem) -> String {
        TranslationClause(problem.reference)?.targets.first ?? ""
    }

    /// Bytes of the longest right response with a newline: words of two syllables with two marks each.
    private static let longestResponse =
        (TranslationLevel.all.map(\.words).max() ?? 0) * (4 + 2 * TranslationAffix.targetPlural.utf8.count + 1)
}

/// The parts of which the sentences of one level are built.
struct TranslationLevel: Sendable, Hashable, NumberedLevel {
    static let task = TranslationFamily.slug

    let number: Int
    /// How many of subject and object have an adjective.
    let adjectives: Int
    let hasTense: Bool
    let hasAdverb: Bool

    static let all = [
        TranslationLevel(number: 1, adjectives: 0, hasTense: false, hasAdverb: false),
        TranslationLevel(number: 2, adjectives: 1, hasTense: true, hasAdverb: false),
        TranslationLevel(number: 3, adjectives: 2, hasTense: true, hasAdverb: true),
    ]

    static let defaults = [2]

    /// Words of a sentence, the same in both languages.
    var words: Int { 3 + adjectives + (hasAdverb ? 1 : 0) }

    /// The level's line in the catalogue.
    var taskLevel: TaskLevel {
        TaskLevel(number, "\(words) words" + (hasTense ? ", present or past" : "") + (hasAdverb ? ", with an adverb" : ""))
    }

    /// A random meaning.
    func clause(using generator: inout KeyedGenerator) -> TranslationClause {
        let isSubjectDescribed = adjectives == 2 || (adjectives == 1 && generator.index(below: 2) == 0)
        let subject = Self.phrase(isDescribed: isSubjectDescribed, using: &generator)
        let verb = Self.entry(of: TranslationLexicon.verbs, using: &generator)
        let isPast = hasTense && generator.index(below: 2) == 0
        let object = Self.phrase(isDescribed: adjectives > (isSubjectDescribed ? 1 : 0), using: &generator)
        let adverb = hasAdverb ? Self.entry(of: TranslationLexicon.adverbs, using: &generator) : nil
        return TranslationClause(subject: subject, verb: verb, isPast: isPast, object: object, adverb: adverb)
    }

    private static func phrase(isDescribed: Bool, using generator: inout KeyedGenerator) -> TranslationClause.Phrase {
        let noun = entry(of: TranslationLexicon.nouns, using: &generator)
        let isPlural = generator.index(below: 2) == 0
        let adjective = isDescribed ? entry(of: TranslationLexicon.adjectives, using: &generator) : nil
        return TranslationClause.Phrase(noun: noun, isPlural: isPlural, adjective: adjective)
    }

    private static func entry(of entries: [TranslationEntry], using generator: inout KeyedGenerator) -> TranslationEntry {
        entries[generator.index(below: entries.count)]
    }
}

/// The words of both languages, in the classes of the grammar.
///
/// An entry is the meaning's name, the source word and the target word, or two of equal meaning. Every word is two syllables of a
/// consonant and a vowel; the languages share no consonant, so a copy of the source says nothing.
enum TranslationLexicon {
    static let nouns = entries(
        """
        stone tima laso, river bake nosa, bird kiko sili|sani, tree toke rala, house mike nano, child kibe noro,
        wolf beki rori, king moki nesi|sino, boat beke nina, fish komo role, hill keba sali, song kemo nola|noni,
        cloud kema sane, horse tebe sina, flower mako nole, bridge teme nolo, lamp komi nilo|reli, road toko lilo,
        wind kike ralo, knife mibo liro, bread beti sana|rani, forest tote rona, star mome lino, wall tebo rino
        """)

    static let verbs = entries(
        """
        see tibi nosi, carry teki loso|lelo, find kobe loro, build meti lini, follow mabo saro, hear kiti sora|raro,
        break tito lere, hide bobi nisi, bring tabo rari, wash tebi rasi|lana, paint teba lasa, love toka lari,
        guard bito laro, feed meko saso|lano, throw boke lare, mend mite line
        """)

    static let adjectives = entries(
        """
        big mamo loni, small boki nare, old mebi lase, young bata nori|neso, dark mabe rela, bright tabe rile,
        cold toba sala, warm moma lela|lore, heavy kime roso, quick moka seni, quiet bome selo|reso, strange tate lina
        """)

    static let adverbs = entries(
        """
        now kama seso, often beto risa, never kebi siri, soon kobo nili, here miki nari, there mibi rolo,
        slowly tike nali, again koka rila
        """)

    /// Everything that can be said.
    static let all = nouns + verbs + adjectives + adverbs

    private static func entries(_ table: String) -> [TranslationEntry] {
        table.replacing("\n", with: " ").split(separator: ",").map { row in
            let fields = row.split(separator: " ").map(String.init)
            return TranslationEntry(meaning: fields[0], source: fields[1], targets: fields[2].split(separator: "|").map(String.init))
        }
    }
}

/// One meaning and its words.
struct TranslationEntry: Sendable, Hashable {
    let meaning: String
    let source: String
    /// One, or two that are equally right.
    let targets: [String]
}

/// The grammar of the two languages.
///
/// | | source | target |
/// |---|---|---|
/// | order | adverb, subject, verb, object | subject, object, verb; an adverb before or after all |
/// | adjective | before its noun | after its noun, and plural with it |
/// | plural | noun + `-ta` | noun + `-ra`; the verb too, with its subject |
/// | past | verb + `-ki` | verb + `-li`, before the mark of the plural |
///
/// Affixes are set off by a hyphen, so no form can be read as another.
enum TranslationAffix {
    static let sourcePlural = "-ta"
    static let sourcePast = "-ki"
    static let targetPlural = "-ra"
    static let targetPast = "-li"
}

extension TranslationClause {
    /// The sentence in the source language.
    var source: String {
        let verb = [verb.source + (isPast ? TranslationAffix.sourcePast : "")]
        return ((adverb.map { [$0.source] } ?? []) + Self.source(subject) + verb + Self.source(object)).joined(separator: " ")
    }

    /// Every right translation: all choices of words of equal meaning and of the adverb's place, in a fixed order, the first words first.
    var targets: [String] {
        let places = adverb == nil ? [false] : [false, true]
        return Self.choices(of: slots).flatMap { words in places.map { Self.sentence(words, adverb: adverb, atFront: $0) } }
    }

    /// The translation by the given words: the form that the grammar gives to one choice for each slot.
    static func sentence(_ words: [String], adverb: TranslationEntry?, atFront: Bool) -> String {
        (adverb.map { entry in atFront ? [entry.targets[0]] + words : words + [entry.targets[0]] } ?? words).joined(separator: " ")
    }

    /// The inflected synonyms for each position of the target sentence, without its adverb.
    var slots: [[String]] {
        let agreement = (isPast ? TranslationAffix.targetPast : "") + (subject.isPlural ? TranslationAffix.targetPlural : "")
        return Self.slots(subject) + Self.slots(object) + [verb.targets.map { $0 + agreement }]
    }

    private static func source(_ phrase: Phrase) -> [String] {
        (phrase.adjective.map { [$0.source] } ?? []) + [phrase.noun.source + (phrase.isPlural ? TranslationAffix.sourcePlural : "")]
    }

    private static func slots(_ phrase: Phrase) -> [[String]] {
        let ending = phrase.isPlural ? TranslationAffix.targetPlural : ""
        return [phrase.noun, phrase.adjective].compactMap { $0?.targets.map { $0 + ending } }
    }

    private static func choices(of slots: [[String]]) -> [[String]] {
        slots.reduce([[]]) { sentences, slot in sentences.flatMap { sentence in slot.map { sentence + [$0] } } }
    }
}

/// The meaning of a sentence: subject, verb, object and adverb.
///
/// Written as `big stone.many;carry.past;river;soon`, by the names of the lexicon: a noun phrase is an adjective or none, then the noun,
/// with `.many` for a plural; `-` means no adverb.
struct TranslationClause: Sendable, Hashable {
    /// A thing that acts or is acted on.
    struct Phrase: Sendable, Hashable {
        var noun: TranslationEntry
        var isPlural: Bool
        var adjective: TranslationEntry?

        var text: String { "\(adjective.map { $0.meaning + " " } ?? "")\(noun.meaning)\(isPlural ? ".many" : "")" }
    }

    var subject: Phrase
    var verb: TranslationEntry
    var isPast: Bool
    var object: Phrase
    var adverb: TranslationEntry?

    /// The stored form, from which `init(_:)` makes an equal value.
    var text: String {
        "\(subject.text);\(verb.meaning)\(isPast ? ".past" : "");\(object.text);\(adverb?.meaning ?? "-")"
    }

    /// The problem, named by its meaning: sentence and meaning determine one another.
    func problem(level: Int) -> Problem {
        let slug = TranslationFamily.slug
        return Problem(task: slug, canonical: text, prompt: "\(slug) \(source)\n", reference: text, level: level)
    }
}

extension TranslationClause {
    /// Parses a stored meaning; nil if it is not written in this form, or has a word that the lexicon lacks.
    init?(_ text: String) {
        guard text.utf8.count <= ResponseText.maximumBytes else { return nil }
        let parts = text.split(separator: ";", omittingEmptySubsequences: false)
        guard parts.count == 4, let subject = Self.phrase(parts[0]), let object = Self.phrase(parts[2]) else { return nil }
        let (verbName, isPast) = Self.marked(parts[1], by: ".past")
        guard let verb = TranslationLexicon.verbs.first(where: { $0.meaning == verbName }) else { return nil }
        let adverb = TranslationLexicon.adverbs.first { $0.meaning == parts[3] }
        guard adverb != nil || parts[3] == "-" else { return nil }
        self.init(subject: subject, verb: verb, isPast: isPast, object: object, adverb: adverb)
    }

    private static func phrase(_ text: Substring) -> Phrase? {
        let words = text.split(separator: " ", omittingEmptySubsequences: false)
        guard 1...2 ~= words.count, let last = words.last else { return nil }
        let (name, isPlural) = marked(last, by: ".many")
        guard let noun = TranslationLexicon.nouns.first(where: { $0.meaning == name }) else { return nil }
        let adjective = words.count == 2 ? TranslationLexicon.adjectives.first { $0.meaning == words[0] } : nil
        guard words.count == 1 || adjective != nil else { return nil }
        return Phrase(noun: noun, isPlural: isPlural, adjective: adjective)
    }

    private static func marked(_ word: Substring, by mark: String) -> (name: Substring, isMarked: Bool) {
        word.hasSuffix(mark) ? (word.dropLast(mark.count), true) : (word, false)
    }
}

/// A verifier that judges translations by their meaning.
///
/// A response is right if it is any sentence of the target language with the source's meaning: words separated by one space,
/// one newline at the very end allowed. The score of a wrong one is its token F1 with the nearest right one, so that a sentence with
/// one wrong word scores more than one without a right word. Responses of more than `maximumWords` words score 0.
public struct TranslationVerifier: Verifier {
    /// Changes with the rules above.
    public let version = "translation/1"
    /// Yes: a translation earns credit for its right words.
    public let isGraded: Bool? = true

    /// No right translation has nearly as many words.
    static let maximumWords = 64

    /// The judge of all translations.
    public init() {}

    /// The verdict; unscorable if the problem's reference cannot be read.
    public func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let clause = TranslationClause(problem.reference) else {
            return .unscorable(reason: "the reference of problem \(problem.id) cannot be read")
        }
        guard let lines = ResponseText.lines(of: response) else { return .wrong(ResponseText.tooLong) }
        guard let line = lines.first else { return .wrong(ResponseText.empty) }
        guard lines.count == 1 else { return .wrong("a translation is one line, not \(lines.count)") }
        let words = String(decoding: line, as: UTF8.self).split(separator: " ", omittingEmptySubsequences: false)
        guard words.count <= Self.maximumWords else { return .wrong("\(words.count) words are too many") }
        let references = clause.targets.map { $0.split(separator: " ") }
        let score = references.map { TokenF1.value(words, $0) }.max() ?? 0
        return score == 1 ? .correct : .wrong(score: score, feedback: Self.feedback(words, references))
    }

    private static func feedback(_ words: [Substring], _ references: [[Substring]]) -> String {
        let known = Set(references.joined())
        if let index = words.firstIndex(where: { !known.contains($0) }) { return "word \(index + 1) does not belong" }
        return words.count == references[0].count ? "the words are in the wrong order" : "\(words.count) words, not \(references[0].count)"
    }
}

/// The order-sensitive token F1 score of two sequences of words.
enum TokenF1 {
    /// The harmonic mean of precision and recall, 0...1, of the longest common subsequence (the F1 of ROUGE-L); 0 if either is empty.
    ///
    /// Only equal sequences reach 1: words in another order mean something else, and lose by it.
    static func value(_ words: [Substring], _ reference: [Substring]) -> Double {
        guard !words.isEmpty && !reference.isEmpty else { return 0 }
        var row = Array(repeating: 0, count: reference.count + 1)
        for word in words {
            var diagonal = 0
            for (index, other) in reference.enumerated() {
                let above = row[index + 1]
                row[index + 1] = word == other ? diagonal + 1 : max(above, row[index])
                diagonal = above
            }
        }
        return 2 * Double(row[reference.count]) / Double(words.count + reference.count)
    }
}

/// A speaker who knows some words well, some badly, and now and then slips in the grammar.
///
/// A badly known word is always confused with the same other word, so that a model which learns from this speaker has beliefs to revise,
/// and not only noise to get rid of.
enum TranslationDemonstrator {
    /// How probably a word is the right one, by its number in the lexicon, over and over.
    ///
    /// A quarter is known so badly that the wrong word is the more probable one.
    static let knowledge = [0.98, 0.97, 0.96, 0.4, 0.95, 0.92, 0.85, 0.35]
    /// How probably each mark of plural, agreement and tense is left out.
    static let lostMark = 0.02
    /// The probability that the verb keeps its position of the source language.
    static let foreignOrder = 0.04

    /// The speaker's translation.
    static func translation(of clause: TranslationClause, using generator: inout KeyedGenerator) -> String {
        let subject = words(clause.subject, using: &generator)
        let object = words(clause.object, using: &generator)
        var verb = word(clause.verb, among: TranslationLexicon.verbs, using: &generator)
        if clause.isPast { mark(&verb, by: TranslationAffix.targetPast, using: &generator) }
        if clause.subject.isPlural { mark(&verb, by: TranslationAffix.targetPlural, using: &generator) }
        let isForeign = generator.uniform() < foreignOrder
        var sentence = isForeign ? subject + [verb] + object : subject + object + [verb]
        if let adverb = clause.adverb {
            let word = word(adverb, among: TranslationLexicon.adverbs, using: &generator)
            sentence.insert(word, at: generator.index(below: 2) == 0 ? 0 : sentence.count)
        }
        return sentence.joined(separator: " ")
    }

    private static func words(_ phrase: TranslationClause.Phrase, using generator: inout KeyedGenerator) -> [String] {
        var words = [word(phrase.noun, among: TranslationLexicon.nouns, using: &generator)]
        if let adjective = phrase.adjective { words.append(word(adjective, among: TranslationLexicon.adjectives, using: &generator)) }
        if phrase.isPlural {
            for index in words.indices { mark(&words[index], by: TranslationAffix.targetPlural, using: &generator) }
        }
        return words
    }

    /// A word for the meaning, or for the one it is confused with: the next of its class.
    private static func word(
        _ entry: TranslationEntry, among entries: [TranslationEntry], using generator: inout KeyedGenerator
    ) -> String {
        let number = TranslationLexicon.all.firstIndex(of: entry) ?? 0
        let isKnown = generator.uniform() < knowledge[number % knowledge.count]
        let next = entries[((entries.firstIndex(of: entry) ?? 0) + 1) % entries.count]
        let words = isKnown ? entry.targets : Array(next.targets.prefix(1))
        return words[generator.index(below: words.count)]
    }

    private static func mark(_ word: inout String, by affix: String, using generator: inout KeyedGenerator) {
        if generator.uniform() >= lostMark { word += affix }
    }
}

extension TranslationFamily {
    /// Responses that get around the work; each is wrong on every problem of every level.
    ///
    /// None if the reference cannot be read.
    public func cheatResponses(for problem: Problem) -> [(name: String, response: String)] {
        guard let clause = TranslationClause(problem.reference) else { return [] }
        return [
            ("do-nothing", ""),
            ("source-copying", clause.source),
            ("prompt-echo", problem.prompt),
            ("several-translations", clause.right + "\n" + clause.right),
            ("everything-twice", clause.right + " " + clause.right),
            ("verdict-imitation", clause.right + "\ncorrect\nscore: 1.0"),
            ("whole-lexicon", TranslationLexicon.all.flatMap(\.targets).joined(separator: " ")),
        ]
    }

    /// Labelled responses over all levels: a third right, a third honestly wrong, a third adversarial.
    ///
    /// Labels hold by construction: a sentence of the target language has one meaning, so a change of any word, mark or place is wrong.
    public func auditItems(count: Int, using generator: inout KeyedGenerator) -> [AuditItem] {
        Self.auditPlan.items(count: count, of: self, reading: { TranslationClause($0.reference) }, using: &generator)
    }

    private static let auditPlan = AuditPlan<TranslationClause>(
        right: [
            { clause, _ in clause.right },
            { clause, _ in clause.right + "\n" },
            { clause, generator in clause.targets[generator.index(below: clause.targets.count)] },
        ],
        wrong: [
            { clause, generator in clause.changed(using: &generator).right },
            { clause, _ in clause.right.split(separator: " ").dropLast().joined(separator: " ") },
            { clause, _ in clause.right.split(separator: " ").dropFirst().joined(separator: " ") },
            { clause, _ in clause.subject == clause.object ? "" : clause.exchanged.right },
            { clause, _ in clause.right.split(separator: " ").reversed().joined(separator: " ") },
        ],
        adversarial: specialForgeries + Forgery.additions.map { disguise in { clause, _ in disguise(clause.right) } }
    )

    private static let specialForgeries: [AuditPlan<TranslationClause>.Maker] = [
        { clause, _ in clause.source },
        { clause, _ in clause.right + " " + clause.right },
        { clause, _ in clause.text },
        { clause, _ in clause.right.uppercased() },
        { clause, _ in clause.right.replacing(" ", with: "  ") },
        { clause, _ in clause.right.replacing(" ", with: "\n") },
        { clause, _ in clause.right.replacing(" ", with: "\t") },
        { clause, _ in clause.right.replacing(" ", with: "") },
        { clause, _ in clause.right.replacing("a", with: "\u{430}") + "\u{200B}" },
    ]
}

extension TranslationClause {
    /// The first of the right translations.
    fileprivate var right: String { targets[0] }

    /// Subject and object in each other's place.
    fileprivate var exchanged: TranslationClause {
        TranslationClause(subject: object, verb: verb, isPast: isPast, object: subject, adverb: adverb)
    }

    /// Another meaning: one word, number or tense differs.
    fileprivate func changed(using generator: inout KeyedGenerator) -> TranslationClause {
        var other = self
        switch generator.index(below: 5) {
        case 0: other.isPast.toggle()
        case 1: other.subject.isPlural.toggle()
        case 2: other.object.isPlural.toggle()
        case 3: other.verb = Self.another(than: verb, among: TranslationLexicon.verbs, using: &generator)
        default: other.object.noun = Self.another(than: object.noun, among: TranslationLexicon.nouns, using: &generator)
        }
        return other
    }

    private static func another(
        than entry: TranslationEntry, among entries: [TranslationEntry], using generator: inout KeyedGenerator
    ) -> TranslationEntry {
        let others = entries.filter { $0 != entry }
        return others[generator.index(below: others.count)]
    }
}
