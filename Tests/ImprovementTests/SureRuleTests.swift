import Autodidact
import Composition
import Foundation
import Testing

@testable import AutodidactRuntime

@Suite("The prompts that a rule of --sure takes for familiar")
struct SureRuleTests {
    private static func chat(turns: Int) -> AskedConversation {
        let earlier = (1..<turns).flatMap { _ in [ConversationTurn(.user, "a"), ConversationTurn(.assistant, "b")] }
        return AskedConversation(earlier + [ConversationTurn(.user, "a")])
    }

    private static func storedRule(on rows: [AskedConversation], ignoresTools: Bool = false) throws -> SureRule {
        let rule = SureRule(accuracy: 0.9, training: rows, validation: rows, ignoresTools: ignoresTools, meaning: nil, hasFairTest: true)
        return try JSONDecoder().decode(SureRule.self, from: JSONEncoder().encode(rule))
    }

    @Test("the words of tools count in the rows if and only if they count in a question", arguments: [false, true])
    func tools(areIgnored: Bool) throws {
        let row = AskedConversation([ConversationTurn(.user, "snow")], tools: #"[{"name": "sort"}]"#)
        let rule = try Self.storedRule(on: [row], ignoresTools: areIgnored)
        #expect(rule.admits(row) && rule.admits(AskedConversation(row.turns, tools: #"[{"name": "delete"}]"#)) == areIgnored)
        #expect(!rule.admits(AskedConversation([ConversationTurn(.user, "hail")], tools: row.tools)))
    }

    @Test("a chat with more turns than any training row is unfamiliar, also once the rule is stored")
    func turns() throws {
        let stored = try Self.storedRule(on: (1...4).map(Self.chat))
        #expect(stored.admits(Self.chat(turns: 4)) && !stored.admits(Self.chat(turns: 5)))
        #expect(!stored.isFamiliar(Self.chat(turns: 5), answeredWith: "b", embedding: nil))
    }

    @Test("an answer to a familiar question is not sure if the model has read only a part of it", arguments: [false, true])
    func readInPart(isCut: Bool) throws {
        var rule = try Self.storedRule(on: [Self.chat(turns: 1)])
        rule.threshold = 0.5
        #expect(rule.isSure(of: ModelAnswer(response: "b", probability: 1, isInputTruncated: isCut), to: Self.chat(turns: 1)) == !isCut)
    }

    @Test("a text well beyond the longest training row is unfamiliar, however much the lengths vary")
    func length() {
        func text(_ words: Int) -> String { String(repeating: "pipe ", count: words) }
        let rows = (1...200).map(text)
        let check = NoveltyCheck(training: rows, validation: rows)
        #expect(!check.isNovel(text(205)) && check.isNovel(text(220)))
    }

    @Test("beside a check of meaning, the words of every validation row pass")
    func words() {
        let odd = "my card xylo quux zorp"
        let validation = Array(repeating: "my card is lost", count: 299) + [odd]
        #expect(NoveltyCheck(training: ["my card is lost"], validation: validation).isNovel(odd))
        #expect(!NoveltyCheck(training: ["my card is lost"], validation: validation, isOnlyCheck: false).isNovel(odd))
    }
}
