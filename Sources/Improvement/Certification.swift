import Autodidact
package import AutodidactRuntime
import Composition
import Foundation
import Predictors
import Reports
import TaskLibrary
import Texts

/// The threshold of `--sure`, which the held-out rows propose and the test rows certify.
struct Certification {
    let rule: SureRule
    let figures: ImprovementResult.Sure

    /// - Parameter hasFairTest: Whether the splits are free of the faults of earlier releases.
    init(accuracy: Double, risk: Double?, of measured: FinalTest.Measurement, on job: Job, hasFairTest: Bool) {
        let validation: [ModelAnswer] = measured.heldOut.compactMap { measured.answers[$0.problem.id] }
        var rule = SureRule(
            accuracy: accuracy, training: job.rows.filter { $0.split == .train }.map(\.asked),
            validation: job.answered(.heldOut).map(\.asked), ignoresTools: job.header.codec?.callsTools == true,
            meaning: MeaningCheck(validation: validation.compactMap(\.embedding)), hasFairTest: hasFairTest)
        func samples(_ episodes: [Episode]) -> [LearnThenTest.Sample] {
            episodes.map { episode in
                let confidence = measured.answers[episode.problem.id].flatMap {
                    rule.probability(of: $0, to: episode.problem.question.asked)
                }
                return LearnThenTest.Sample(confidence: confidence, isRight: episode.verdict.isCorrect)
            }
        }
        let outcome = LearnThenTest(accuracy: accuracy, risk: risk ?? LearnThenTest.level)
            .outcome(validation: samples(measured.heldOut), test: samples(measured.after))
        if case .certified(let selection) = outcome { rule.threshold = selection.threshold }
        self.rule = rule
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
        if let sure, !sureRange.contains(sure) { throw BadInput("--sure must be from 50% to 99.9%, such as 97% or 0.97") }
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
