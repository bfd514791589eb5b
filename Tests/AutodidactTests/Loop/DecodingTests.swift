import Autodidact
import Foundation
import Randomness
import TestSupport
import Testing

@Suite("Decoding on a backend that cannot constrain it")
struct DecodingTests {
    private let policy = ScriptedPolicy()
    private let problem = Problem(task: "letter", canonical: "1234C", prompt: "1234C", reference: "c", level: 1)

    private func responses(_ decoding: Decoding, count: Int) async throws -> [String] {
        let request = SamplingRequest(prompt: try policy.prompt(for: problem.prompt), count: count, key: SeedTree(root: 1))
        let groups = try await decoding.completions(
            of: [request], asking: [problem.question], options: SamplingOptions(maximumTokens: 4), lastIsGreedy: true, by: policy)
        return groups[0].map { policy.decode($0.tokens) }
    }

    private func meanLogprob(_ text: String) async throws -> Double {
        let sequence = ScoredSequence(context: try policy.prompt(for: problem.prompt), targets: try policy.turn(saying: text))
        return try await policy.logprobs(of: [sequence])[0].sum / Double(sequence.targets.count)
    }

    @Test("gives only labels")
    func labels() async throws {
        let said = try await responses(Decoding(.labels(["g", "h"])), count: 40)
        #expect(said.count == 40 && Set(said) == ["g", "h"])
    }

    @Test("the labels' probabilities sum to 1, in the ratio of their likelihoods")
    func probabilities() async throws {
        let found = try await Decoding.probabilities(of: ["c", "h"], after: [try policy.prompt(for: problem.prompt)], by: policy)[0]
        let length = Double(try policy.turn(saying: "c").count)
        let gap: Double = try await meanLogprob("c") - meanLogprob("h")
        let error: Double = log(found[0] / found[1]) - length * gap
        let total: Double = found[0] + found[1]
        #expect(abs(error) < 1e-4)
        #expect(abs(total - 1) < 1e-9)
    }

    @Test("ranks choices by the mean logprob of a token")
    func ranking() async throws {
        let best = try await meanLogprob("a") > meanLogprob("bcd") ? "a" : "bcd"
        #expect(try await responses(Decoding(.ranking) { _ in ["bcd", "a"] }, count: 2) == [best, best])
    }
}
