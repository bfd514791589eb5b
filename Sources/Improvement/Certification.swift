import Autodidact
package import Composition
import Foundation
import Reports
import TaskLibrary
import Texts

/// The threshold of `--sure`, which the held-out rows propose and the test rows certify.
struct Certification {
    let rule: SureRule
    let figures: ImprovementResult.Sure

    init(accuracy: Double, risk: Double? = nil, of measured: FinalTest.Measurement, on job: Job) {
        let novelty = NoveltyCheck(
            training: job.rows.filter { $0.split == .train }.map(\.prompt), validation: job.answered(.heldOut).map(\.prompt))
        func sample(_ episode: Episode) -> LearnThenTest.Sample {
            let isNovel = novelty.isNovel(episode.problem.prompt, answeredWith: episode.response)
            let mayPass = episode.stopReason != .length && episode.sampledTokens > 0 && !isNovel
            return LearnThenTest.Sample(confidence: mayPass ? exp(episode.logprob) : nil, isRight: episode.verdict.isCorrect)
        }
        let outcome = LearnThenTest(accuracy: accuracy, risk: risk ?? LearnThenTest.level).outcome(
            validation: measured.heldOut.map(sample), test: measured.after.map(sample))
        let threshold: Double? = if case .certified(let selection) = outcome { selection.threshold } else { nil }
        rule = SureRule(accuracy: accuracy, threshold: threshold, novelty: novelty)
        figures = ImprovementResult.Sure(outcome, accuracy: accuracy, n: measured.after.count)
    }

    /// Refuses a job whose answers are not right or wrong or have no probability, and returns a warning if its test is too small.
    static func check(accuracy: Double, for job: Job, isAtEndpoint: Bool) throws(BadInput) -> String? {
        let header = job.header
        let objections: KeyValuePairs<String, Bool> = [
            "a model behind an API states no probability of its answers": isAtEndpoint,
            "an episode has no single probability": header.harness != nil,
            "preferences have no answers": header.kind == .preferences,
            "scores are close or far, and not right or wrong": header.kind == .scores,
            "free text is right or wrong only for a judge, which --verifier names": header.kind == .text && header.verifier == nil,
        ]
        if let objection = objections.first(where: { $0.value }) { throw BadInput("--sure: \(objection.key); leave it out") }
        let fewest = LearnThenTest(accuracy: accuracy).fewestAnswers
        let tested = job.answered(.sealed).count
        if tested >= fewest { return nil }
        return "warning: --sure \(Figures.percent(accuracy)) needs at least \(fewest) test rows without an error, and there are "
            + "\(tested), so nothing can be certified; add rows, or ask for less"
    }
}

extension ImprovementRequest {
    /// The accuracies that `sure` may ask for.
    private static let sureRange = 0.5...0.999

    /// Refuses an accuracy that is out of range.
    package static func check(sure: Double?) throws(BadInput) {
        if let sure, !sureRange.contains(sure) { throw BadInput("--sure must be from 50% to 99.9%, such as 97%") }
    }

    /// Whether the result is to answer labels in place of an API, so that each request waits for it.
    func needsFastAnswers(to job: Job) -> Bool { sure != nil && job.header.isLog == true && job.header.codec?.kind == .label }

    /// The share that a text such as `97%`, `97` or `0.97` states; nil if it states none.
    package static func share(in text: String) -> Double? {
        let plain = text.filter { !$0.isWhitespace }.replacing(",", with: ".")
        guard let number = Double(plain.hasSuffix("%") ? String(plain.dropLast()) : plain), number.isFinite else { return nil }
        return plain.hasSuffix("%") || number > 1 ? Double("\(number)e-2") : number
    }
}

extension SureRule {
    /// Whether a model is sure of its answer to a question.
    func isSure(of answer: RowAnswer, to question: AskedConversation) -> Bool {
        guard let probability = answer.probability, !answer.isTruncated, !answer.isMalformed else { return false }
        return isSure(of: answer.response ?? "", probability: probability, for: question)
    }
}
