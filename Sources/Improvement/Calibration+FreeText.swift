import Autodidact
import Foundation
import TaskLibrary

extension Calibration {
    /// The calibration of a task's greedy responses, which for free text also predicts their chrF; nil if no episode was judged.
    init?(of episodes: [Episode], in family: any TaskFamily) {
        self.init(of: episodes)
        if family.isScoredAsText { expectedScore = ExpectedScore(Self.samples(of: episodes)) }
    }

    /// The confidence that `apply` states: the expected chrF of free text, or else the chance of being right.
    ///
    /// - Parameter tokens: The number of tokens that the logprob sums over; 1 for a solver's own confidence.
    func confidence(ofLogprob logprob: Double, tokens: Int, isTruncated: Bool) -> Double {
        guard let expectedScore else { return confidence(ofLogprob: logprob) }
        return expectedScore.value(at: Self.tokenProbability(logprob, tokens: tokens), isTruncated: isTruncated)
    }

    /// The expected calibration error of that confidence; nil without episodes.
    func error(on episodes: [Episode]) -> Double? {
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
    var isScoredAsText: Bool { verifier is TextVerifier || (self as? JobTask)?.job.header.verifierName == JobKind.text.verifier }
}
