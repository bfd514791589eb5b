import Autodidact

extension Solution {
    /// A solution whose text the model did not write in one piece, so that its tokens have no logprobs.
    init(
        composing response: String, to question: Question, for policy: any Policy, stopReason: StopReason = .endOfText, confidence: Double?,
        tokens: Int, trace: [SolvingStep]
    ) throws {
        let completion = Completion(
            tokens: try policy.turn(saying: response, to: question), logprobs: Logprobs([]), drawnLogprobs: Logprobs([]),
            stopReason: stopReason)
        self.init(response: response, completion: completion, confidence: confidence, tokens: tokens, trace: trace)
    }
}
