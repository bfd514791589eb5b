import Autodidact
import Randomness
import TestSupport
import Testing

@testable import Systems

@Suite("Ratings by an owner's examples")
struct CoachTests {
    private static let drafts = [
        RatedDraft("Pay the rent now", rating: "weak", suggestion: "Ask politely.", rewrite: "Could you pay the rent?"),
        RatedDraft("Wash the dishes", rating: "weak", suggestion: "Give a reason."),
        RatedDraft("Please feed the cat", rating: "strong"), RatedDraft("Please send the rent by Friday", rating: "strong"),
    ]
    private static let question = Question(asking: "Pay my rent")

    private static func examples(_ selection: RatedExamples.Selection = .contrasting) -> RatedExamples {
        RatedExamples(drafts, best: "strong", selection: selection, cases: 1)
    }

    private static func solution(by policy: some Policy, tokens: Int = 2000) async throws -> Solution {
        let means = SolvingMeans(policy, tokens: tokens, options: SamplingOptions(maximumTokens: 30), key: SeedTree(root: 1))
        return try await Coach(examples: examples(), adviceTokens: 200).solutions(to: [question], with: means)[0]
    }

    @Test("a prompt shows the nearest draft of each rating, the most similar last and after its rewrite")
    func prompts() {
        func texts(_ selection: RatedExamples.Selection) -> [String] {
            Self.examples(selection).requests(forRatingOf: Self.question, key: SeedTree(root: 1))[0].turns.map(\.text)
        }
        let first = ["Rate each draft as strong or weak. Reply with the rating alone.\n\nPlease send the rent by Friday", "strong"]
        let last = ["Pay the rent now", "weak", "Pay my rent"]
        #expect(texts(.nearest) == first + last && texts(.contrasting) == first + ["Could you pay the rent?", "strong"] + last)
        #expect(Set([texts(.random)[1], texts(.random)[3]]) == ["strong", "weak"])
    }

    @Test("a model without logprobs rates, and advises after the owner's advice on similar drafts")
    func advice() async throws {
        let policy = TestSupport.AnsweringPolicy(.replies { $0.contains("how to improve") ? "Say please." : "I find it Weak." })
        let solution = try await Self.solution(by: policy)
        #expect(solution.response == "Rating: weak\n\nSay please." && solution.confidence == nil)
        #expect(policy.asked[1][0].contains("Ask politely.\nRewrite: Could you pay the rent?"))
        #expect(solution.tokens == policy.asked.joined().reduce(0) { $0 + $1.count - Self.question.prompt.count } + 16 + 12)
    }

    @Test("the best rating gets no advice, and a reply without one rating is not taken for any")
    func withoutAdvice() async throws {
        #expect(try await Self.solution(by: TestSupport.AnsweringPolicy(.replies { _ in "strong" })).response == "Rating: strong")
        let policy = TestSupport.AnsweringPolicy(.replies { _ in "weak, not strong" })
        #expect(try await Self.solution(by: policy).response.hasPrefix("No rating") && policy.asked.count == 1)
    }

    @Test("a model with logprobs can only choose a rating, whose probability is the confidence")
    func constrained() async throws {
        let drafts = [RatedDraft("a", rating: "yes"), RatedDraft("b", rating: "no")]
        let coach = Coach(examples: RatedExamples(drafts, best: nil, selection: .nearest, cases: 1))
        let policy = TestSupport.AnsweringPolicy(.converses(reply: { _ in "hm" }, yes: { _ in 0.2 }))
        let means = SolvingMeans(policy, tokens: 500, options: .greedy(maximumTokens: 30), key: SeedTree(root: 1))
        let solution = try await coach.solutions(to: [Self.question], with: means)[0]
        #expect(solution.response == "no" && abs((solution.confidence ?? 0) - 0.8) < 1e-6)
    }

    @Test(
        "a rating is read only if it is unambiguous",
        arguments: [
            ("A+", "A+"), ("a", "A"), ("I say A+", nil), ("It is very weak.", "very weak"), ("<think>A</think>Weak!", "weak"), ("", nil),
        ]
            as [(String, String?)])
    func reading(reply: String, rating: String?) {
        let drafts = ["A", "A+", "weak", "very weak"].map { RatedDraft("draft " + $0, rating: $0) }
        #expect(RatedExamples(drafts, best: nil, selection: .nearest, cases: 1).rating(in: reply) == rating)
    }

    @Test("a small budget drops the least similar examples, and the response says what had no room")
    func budget() async throws {
        let policy = TestSupport.AnsweringPolicy(.replies { _ in "weak" })
        #expect(try await Self.solution(by: policy, tokens: 40).completion.missing != nil && policy.asked.isEmpty)
        let solution = try await Self.solution(by: policy, tokens: 220)
        #expect(solution.response.hasPrefix("Rating: weak\n\nNo advice: the token budget") && solution.tokens <= 220)
        #expect(policy.asked[0][0].contains("Pay the rent now") && !policy.asked[0][0].contains("Friday"))
    }

    @Test("it keeps the laws of solvers", arguments: [220, 2000], RatedExamples.Selection.allCases)
    func laws(tokens: Int, selection: RatedExamples.Selection) async throws {
        let coach = Coach(examples: Self.examples(selection), adviceTokens: 9),
            policy = TestSupport.AnsweringPolicy(.replies { _ in "weak" })
        let questions = [Self.question, Question(asking: "Feed the dog")]
        #expect(try await SolverLaws.violations(of: coach, by: policy, on: questions, tokens: tokens, each: 9) == [])
    }
}
