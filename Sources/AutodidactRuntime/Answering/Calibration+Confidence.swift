package import Autodidact
import Foundation
import TaskLibrary

extension Calibration {
    /// The calibration of the probability of a whole response; nil if no episode was judged.
    package init?(of episodes: [Episode]) {
        let judged = episodes.filter { $0.verdict.reward != nil }
        self.init(Certainty(probabilities: judged.map { exp($0.logprob) }, truths: judged.map(\.verdict.isCorrect)))
    }

    /// The calibration of a task's greedy responses, which for free text also predicts their chrF; nil if no episode was judged.
    package init?(of episodes: [Episode], in family: any TaskFamily) {
        self.init(of: episodes)
        if family.isScoredAsText { expectedScore = ExpectedScore(Self.samples(of: episodes)) }
    }

    /// The chance that a response of this logprob is right.
    ///
    /// Each range gets two more answers, one right by half and one by the model's own probability. So a few dozen rows never claim
    /// certainty, and the responses within a range keep their order. Below all probabilities that were seen, confidence falls with them.
    package func confidence(ofLogprob logprob: Double) -> Double {
        let own = exp(logprob), reached = [steps[0]] + steps.filter { $0.from <= own }
        let chances = reached.map { step -> Double in
            let smoothedRight: Double = Double(step.right) + 0.5 + own
            return smoothedRight / (Double(step.answers) + 2)
        }
        let chance: Double = chances.max() ?? 0
        return own < steps[0].from ? chance * own / steps[0].from : chance
    }

    /// The confidence that `apply` states: the expected chrF of free text, or else the chance of being right.
    ///
    /// - Parameter tokens: The number of tokens that the logprob sums over; 1 for a solver's own confidence.
    package func confidence(ofLogprob logprob: Double, tokens: Int, isTruncated: Bool) -> Double {
        guard let expectedScore else { return confidence(ofLogprob: logprob) }
        return expectedScore.value(at: Self.tokenProbability(logprob, tokens: tokens), isTruncated: isTruncated)
    }

    /// The expected calibration error of that confidence; nil without episodes.
    package func error(on episodes: [Episode]) -> Double? {
        if let expectedScore { return expectedScore.calibrationError(on: Self.samples(of: episodes)) }
        let chances = episodes.map { confidence(ofLogprob: $0.logprob) }
        return Certainty(probabilities: chances, truths: episodes.map(\.verdict.isCorrect)).calibrationError()
    }

    private static func samples(of episodes: [Episode]) -> [ExpectedScore.Sample] {
        episodes.compactMap { episode -> ExpectedScore.Sample? in
            guard let score = episode.verdict.reward else { return nil }
            return (tokenProbability(episode.logprob, tokens: episode.sampledTokens), episode.stopReason == .length, score)
        }
    }

    /// The geometric mean of the tokens' probabilities; their product would mostly measure a text's length.
    private static func tokenProbability(_ logprob: Double, tokens: Int) -> Double { exp(logprob / Double(max(1, tokens))) }
}

extension TaskFamily {
    /// Whether responses are free text whose reward is their chrF.
    package var isScoredAsText: Bool { verifier is TextVerifier || (self as? JobTask)?.job.header.verifierName == JobKind.text.verifier }
}
