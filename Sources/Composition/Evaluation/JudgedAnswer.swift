package import Autodidact
import Foundation

/// An answer as `apply` and `serve` would give it, with the episode in which it was judged.
package struct JudgedAnswer: Sendable {
    package let episode: Episode
    /// Nil if the model gave none.
    package let answer: ModelAnswer?
}

extension JudgedAnswer {
    /// The answer in an episode of a language model.
    package init(_ episode: Episode) {
        let answer = ModelAnswer(response: episode.response, probability: exp(episode.logprob), isTruncated: episode.stopReason == .length)
        self.init(episode: episode, answer: episode.sampledTokens > 0 ? answer : nil)
    }

    /// Judges an answer; its episode has one turn without tokens.
    fileprivate init(_ answer: ModelAnswer?, to problem: Problem, by verifier: any Verifier) async {
        var verdict = Verdict.wrong("the model gave no answer")
        if let answer { verdict = await verifier.verdict(on: answer.response, for: problem) }
        let episode = Episode(
            problem: problem, turns: [Turn(role: .policy, tokens: [], logprobs: nil, isTrainable: false)], response: answer?.response ?? "",
            stopReason: answer?.isTruncated == true ? .length : .endOfText, verdict: verdict,
            origin: EpisodeOrigin(weightsHash: "", key: 0, member: 0))
        self.init(episode: episode, answer: answer)
    }
}

extension Answering {
    /// Answers problems of one turn, and judges the answers.
    package func judgedAnswers(to problems: [Problem], by verifier: any Verifier) async throws -> [JudgedAnswer] {
        let problemsAtOnce = 1_024
        var judged: [JudgedAnswer] = []
        while judged.count < problems.count {
            let block = problems[judged.count...].prefix(problemsAtOnce)
            let given = try await answers(to: block.map(\.question.asked))
            // A verifier that works in batches must receive the answers together.
            judged += await withTaskGroup(of: (place: Int, judged: JudgedAnswer).self) { tasks in
                for (place, (problem, answer)) in zip(block, given).enumerated() {
                    tasks.addTask { (place, await JudgedAnswer(answer, to: problem, by: verifier)) }
                }
                var finished: [(place: Int, judged: JudgedAnswer)] = []
                for await next in tasks { finished.append(next) }
                return finished.sorted { $0.place < $1.place }.map(\.judged)
            }
            try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
        }
        return judged
    }
}
