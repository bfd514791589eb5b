import Autodidact
import Foundation
import Testing

@testable import Improvement
@testable import TaskLibrary

@Suite("The confidence and the measures of written responses")
struct WrittenResponseTests {
    private func episode(
        _ response: String = "", reference: String = "", probability: Float = 1, tokens: Int = 1, score: Double = 0, end: StopReason
    ) -> Episode {
        let logprobs = [Float](repeating: log(probability), count: tokens)
        let completion = Completion(
            tokens: [TokenID](repeating: 1, count: tokens), logprobs: Logprobs(logprobs), drawnLogprobs: Logprobs(logprobs),
            stopReason: end)
        return Episode(
            problem: Problem(task: "rows", canonical: "q", prompt: "q", reference: reference, level: 1), turns: [Turn.policy(completion)],
            response: response, stopReason: end, verdict: .wrong(score: score, feedback: "differs"),
            origin: EpisodeOrigin(weightsHash: "", key: 0, member: 0))
    }

    @Test("the confidence of free text is its expected chrF at any length, and an earlier calibration keeps its meaning")
    func confidence() throws {
        let task = try JSONLTask(Array(#"{"prompt": "q", "answer": "a"}"#.utf8), file: "rows.jsonl", verifier: TextVerifier())
        var episodes = [episode(probability: 0.99, tokens: 80, score: 0.05, end: .length)]
        for tokens in 10..<60 {
            episodes.append(episode(probability: 0.4, tokens: tokens, score: 0.2, end: .endOfText))
            episodes.append(episode(probability: 0.8, tokens: tokens, score: 0.6, end: .endOfText))
        }
        let fitted = try #require(Calibration(of: episodes, in: task))
        let stored = try JSONDecoder().decode(Calibration.self, from: JSONEncoder().encode(fitted))
        for tokens in [5, 50] {
            let expected = stored.confidence(ofLogprob: Double(tokens) * log(0.7), tokens: tokens, isTruncated: false)
            #expect(abs(expected - 0.5) < 0.01)
        }
        #expect(stored.confidence(ofLogprob: 0, tokens: 80, isTruncated: true) == 0.05)
        let error = try #require(stored.error(on: episodes))
        #expect(error < 0.01)

        let earlier = try JSONDecoder().decode(Calibration.self, from: Data(#"{"steps": [{"from": 0, "answers": 8, "right": 1}]}"#.utf8))
        #expect(earlier.confidence(ofLogprob: 0, tokens: 9, isTruncated: false) == 0.25)
    }

    @Test(
        "a frequency penalty is chosen only if responses are cut off and it scores higher",
        arguments: [(StopReason.length, "the bus is late", true), (.length, "zzz", false), (.endOfText, "the bus is late", false)])
    func penalty(end: StopReason, penalized: String, isChosen: Bool) async throws {
        let reference = TextVerifier.reference(["the bus is late"])
        let plain = episode("the bus the bus the bus", reference: reference, end: end)
        let other = episode(penalized, reference: reference, end: .endOfText)
        let scoring = JobScoring(Job.Header(name: "rows", kind: .text, columns: JobColumns()))
        let choice = try await PenaltyChoice(plain: [plain], scoring: scoring) { [other] }
        #expect(choice.penalty == (isChosen ? 0.5 : nil))
    }

    @Test("the mark of a malformed response is the last column")
    func malformed() {
        let columns = AddedColumns(marksTruncation: true, marksMalformed: true)
        #expect(columns.names == ["response", "confidence", "truncated", "malformed"])
        #expect(columns.cells(of: ModelAnswer(response: "none", isMalformed: true)).last?.text == "true")
    }

    @Test("a list that was cut off is measured with the items that apply keeps")
    func truncated() {
        var header = Job.Header(name: "rows", kind: .entities, columns: JobColumns())
        header.shape = .list(item: .value)
        let cut = episode(#"[["Al", "a"], ["Ul"#, reference: #"[["Al", "a"], ["Ulm", "b"]]"#, end: .length)
        #expect(JobScoring(header).answer(in: cut).statistics == [[1, 1, 2]])
    }
}
