import Autodidact
import Testing

@testable import Learning

@Suite("The calls of a takeover's round")
struct RoundCallsTests {
    private static func call(_ text: String, answer: String, time: Double = 0) -> RoundCalls.Call {
        let question = AskedConversation([ConversationTurn(.user, text)])
        return RoundCalls.Call(request: question, question: question, answer: answer, time: time, isSampled: true)
    }

    @Test("corrections are learned even if older calls no longer fit the window")
    func corrections() {
        let calls = (1...1_000).map { Self.call("mail \($0)", answer: $0 % 2 == 0 ? "cold" : "warm", time: Double($0)) }
        let corrections = [Self.call("answered locally", answer: "cold"), Self.call("mail 1", answer: "cold")]
        var learning = LearningRequest()
        learning.window = 400
        let round = RoundCalls(calls, corrections: corrections, since: 0, changedAt: 0, sure: 0.9, round: 1, learning: learning)
        #expect(round.training.count == 400)
        #expect(Set(round.corrections.map(\.question)) == Set(corrections.map(\.question)))
        #expect(round.corrections.allSatisfy { $0.answer == "cold" })
    }

    @Test("all rounds of a store take a risk of 5 % together, and later ones wait for a larger test")
    func risk() {
        let total = (1...100_000).map { RoundCalls.risk(ofRound: $0) }.reduce(0, +)
        #expect(total > 0.0499 && total <= 0.05)
        let calls = (1...200).map { Self.call("mail \($0)", answer: $0 % 2 == 0 ? "cold" : "warm", time: Double($0)) }
        let sizes = [1, 5].map {
            RoundCalls(calls, corrections: [], since: 0, changedAt: 0, sure: 0.9, round: $0, learning: LearningRequest()).test.count
        }
        #expect(sizes == [102, 192])
    }
}
