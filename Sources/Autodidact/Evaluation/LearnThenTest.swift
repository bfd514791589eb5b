import Foundation

/// Certifies a confidence threshold above which answers are right at least so often (Learn then Test, arXiv:2110.01052).
///
/// Validation rows fix a sequence of thresholds from strict to lax, and one or two starts that share the level. Each threshold is then
/// tested on the test rows by an exact binomial test. A success hands its level on, and a failure loses it (Wiens's fallback procedure).
/// So a threshold whose answers fall short is certified in at most 5 % of all draws of the test rows.
package struct LearnThenTest: Sendable {
    /// A judged answer.
    package struct Sample: Sendable {
        /// Nil for an answer that may pass no threshold.
        let confidence: Double?
        let isRight: Bool

        package init(confidence: Double?, isRight: Bool) {
            self.confidence = confidence
            self.isRight = isRight
        }
    }

    /// The answers whose confidence reaches a threshold.
    package struct Selection: Sendable, Hashable {
        package let threshold: Double
        package let count: Int
        package let right: Int
    }

    /// The result of the test.
    package enum Outcome: Sendable, Hashable {
        /// The laxest threshold that is certified.
        case certified(Selection)
        /// The most confident answers are right often enough, and about so many further test rows would show it.
        case tooFewRows(Selection, lacking: Int)
        /// Even the most confident answers are not right often enough, or only barely.
        case tooManyErrors(Selection)
    }

    /// The chance of certifying a threshold wrongly.
    package static let level = 0.05
    /// The most thresholds of a sequence.
    private static let steps = 200
    /// The share of the level that a second, stricter start gets.
    private static let stricterShare = 0.3

    /// The share of the selected answers that must be right, above 0 and below 1.
    package let accuracy: Double
    /// The chance of certifying wrongly; below `level` if several tests share that.
    private let risk: Double

    package init(accuracy: Double, risk: Double = Self.level) {
        precondition(accuracy > 0 && accuracy < 1, "an accuracy of \(accuracy) cannot be certified")
        self.accuracy = accuracy
        self.risk = risk
    }

    /// The fewest answers that certify the accuracy, if none of them is wrong.
    package var fewestAnswers: Int { Int((log(risk) / log(accuracy)).rounded(.up)) }

    /// Tests the thresholds that the validation rows give; the test rows must not have influenced the model.
    package func outcome(validation: [Sample], test: [Sample]) -> Outcome {
        let tested = Self.selections(of: test)
        var certified: Selection?
        var level = 0.0
        for (threshold, share) in sequence(from: validation, testRows: test.count) {
            level += share * risk
            if level == 0 { continue }
            let reached = tested.last { $0.threshold >= threshold }
            let selection = Selection(threshold: threshold, count: reached?.count ?? 0, right: reached?.right ?? 0)
            if isShown(right: selection.right, of: selection.count, at: level) { certified = selection } else { level = 0 }
        }
        if let certified { return .certified(certified) }
        func lowerBound(_ selection: Selection) -> Double { wilsonInterval(successes: selection.right, of: selection.count).low }
        let best = tested.max { lowerBound($0) < lowerBound($1) } ?? Selection(threshold: 1, count: 0, right: 0)
        guard Double(best.right) > accuracy * Double(best.count) else { return .tooManyErrors(best) }
        var factor = 1.25
        while !isShown(right: Int(factor * Double(best.right)), of: Int(factor * Double(best.count)), at: risk) {
            factor *= 1.1
            // A lead this small is the luck of having picked the best of all selections.
            if factor > 10 && best.right < best.count { return .tooManyErrors(best) }
        }
        return .tooFewRows(best, lacking: Int(((factor - 1) * Double(test.count)).rounded(.up)))
    }

    private func isShown(right: Int, of count: Int, at level: Double) -> Bool { binomialTail(right, of: count, chance: accuracy) <= level }

    /// The thresholds, each with the share of the level that starts at it.
    ///
    /// The main start is the threshold that is most likely to pass: a stricter one has too few rows, a laxer one more errors. The
    /// constants were chosen in simulations with 40 to 500 validation rows.
    private func sequence(from validation: [Sample], testRows: Int) -> [(threshold: Double, share: Double)] {
        let all = Self.selections(of: validation)
        func expectedRows(_ selection: Selection) -> Double { Double(testRows * selection.count) / Double(validation.count) }
        func margin(_ selection: Selection) -> Double {
            let estimate = (Double(selection.right) + 0.5) / Double(selection.count + 1)
            return (estimate - accuracy) * expectedRows(selection).squareRoot()
        }
        let large = all.indices.filter { expectedRows(all[$0]) >= Double(fewestAnswers) }
        guard let last = all.indices.last else { return [] }
        let best = large.max { margin(all[$0]) < margin(all[$1]) } ?? last
        // A lucky run of right answers makes the best look too lax, and the more so with few validation rows.
        let shrinkage = min(0.85, max(0.5, 1 - 2.5 / Double(validation.count).squareRoot()))
        let ample = all.firstIndex { expectedRows($0) >= 1.6 * Double(fewestAnswers) } ?? best
        let main = max(Int(shrinkage * Double(best)), min(best, ample))
        // A large test can spare some of its level for the case that the main start is still too lax.
        let stricter = Int(0.55 * Double(main))
        let hasRowsToSpare = stricter < main && expectedRows(all[stricter]) >= 2.5 * Double(fewestAnswers)
        let shares = hasRowsToSpare ? [stricter: Self.stricterShare, main: 1 - Self.stricterShare] : [main: 1]
        // Thresholds between the starts could only lose the stricter one's level before the main one gets it.
        let later = stride(from: main, to: last, by: 1 + all.count / Self.steps)
        return Set(shares.keys).union(later).union([last]).sorted().map { (all[$0].threshold, shares[$0] ?? 0) }
    }

    /// The selection of each confidence that occurs, the strictest first.
    private static func selections(of samples: [Sample]) -> [Selection] {
        let ranked = samples.compactMap { sample in sample.confidence.map { (confidence: $0, isRight: sample.isRight) } }
            .sorted { $0.confidence > $1.confidence }
        var selections: [Selection] = []
        var right = 0
        for (place, sample) in ranked.enumerated() {
            if sample.isRight { right += 1 }
            if selections.last?.threshold == sample.confidence { selections.removeLast() }
            selections.append(Selection(threshold: sample.confidence, count: place + 1, right: right))
        }
        return selections
    }
}
