import Autodidact
import Testing

@Suite("Grammars of texts")
struct TextGrammarTests {
    /// `a`, then one to three of `b` or `cd`, or brackets around such a text.
    private static let grammar: TextGrammar = {
        var grammar = TextGrammar()
        let whole = grammar.add(""), letter = grammar.add(.byte([0x61...0x61]))
        let choice = grammar.add(.choice([grammar.add("b"), grammar.add("cd")]))
        let plain = grammar.add(.sequence([letter, grammar.add(.repetition(choice, 1...3))]))
        let nested = grammar.add(.sequence([grammar.add("["), whole, grammar.add("]")]))
        grammar.define(whole, as: .choice([plain, nested]))
        grammar.whole = whole
        return grammar
    }()

    @Test("a text is written or not, as its parts say", arguments: ["ab", "abcdb", "[[acd]]"])
    func written(text: String) { #expect(Self.grammar.writes(text)) }

    @Test("what is too much, too little or out of place is not", arguments: ["", "a", "abbbb", "ac", "[ab", "ab]", "[a]", "b"])
    func others(text: String) { #expect(!Self.grammar.writes(text)) }

    @Test("a position knows what can follow, and where a text can end")
    func positions() {
        var position = TextGrammar.Position(in: Self.grammar)
        #expect(position.admits(0x61) && position.admits(0x5B) && !position.admits(0x62) && !position.canEnd)
        for byte in "abb".utf8 {
            let isTaken = position.take(byte)
            #expect(isTaken)
        }
        #expect(position.canEnd && !position.isFull && position.admits(0x63))
        let copy = position
        let isTaken = position.take(0x62)
        #expect(isTaken && position.isFull && position.canEnd)
        #expect(copy.admits(0x63) && !copy.isFull)
        let isTakenAgain = position.take(0x62)
        #expect(!isTakenAgain)
    }

    @Test("without a limit a part is written ever again, and many ways to one text stay one")
    func ambiguity() {
        var grammar = TextGrammar()
        let letter = grammar.add("a"), either = grammar.add(.choice([letter, grammar.add("a"), grammar.add(.sequence([letter]))]))
        grammar.whole = grammar.add(.repetition(either, 2 ... .max))
        #expect(!grammar.writes("a") && grammar.writes(String(repeating: "a", count: 10_000)))
    }

    @Test("text is forced until the alternatives part, a class of bytes begins, or the text could end")
    func forcedText() {
        func forced(limit: Int = 20, _ rest: (inout TextGrammar) -> TextGrammar.Rule) -> String {
            var grammar = TextGrammar()
            let opening = grammar.add("{")
            let rule = rest(&grammar)
            let part = grammar.add(rule)
            grammar.whole = grammar.add(.sequence([opening, part]))
            return String(decoding: TextGrammar.Position(in: grammar).forcedText(limit: limit), as: UTF8.self)
        }
        #expect(forced { .choice([$0.add("name"), $0.add("nation")]) } == "{na")
        #expect(forced { .choice([$0.add("a"), $0.add(.byte([0x61...0x7A]))]) } == "{")
        #expect(forced { .repetition($0.add("ab"), 1...3) } == "{ab")
        #expect(forced(limit: 3) { .repetition($0.add("ab"), 5...5) } == "{ab")
    }

    @Test("a part that is only itself writes nothing, and does not hang")
    func circle() {
        var grammar = TextGrammar()
        let part = grammar.add("")
        grammar.define(part, as: .choice([part]))
        grammar.whole = part
        let position = TextGrammar.Position(in: grammar)
        #expect(position.isFull && !position.canEnd)
    }
}
