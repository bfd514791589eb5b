/// Two evaluations of the same problems, joined problem by problem as the input of paired tests.
package struct PairedOutcomes: Sendable, Hashable {
    /// [P], candidate − incumbent mean@k, for the problems that have a judged sample in both evaluations.
    package let difference_P: [Double]
    /// The incumbent's mean@k over those problems.
    package let incumbentMean: Double
    /// The candidate's mean@k over those problems.
    package let candidateMean: Double
    /// Problems whose greedy response both evaluations could judge.
    package let greedyCompared: Int
    /// How many of those became correct.
    package let won: Int
    /// How many of those became wrong.
    package let lost: Int
    /// Whether both evaluations are of the same weights.
    package let areSameWeights: Bool
    /// [P], candidate − incumbent in the pseudo-values of the corpus score; nil unless both evaluations have one.
    private var scoreDifference_P: [Double]?

    /// [P], the differences that the gate weighs.
    var gain_P: [Double] { scoreDifference_P ?? difference_P }

    /// Joins two evaluations of one list of problems.
    ///
    /// - Throws: `differentConditions`, `differentProblems` at the first difference, or `nothingJudged` if no pair is left.
    package init(incumbent: EvaluationResult, candidate: EvaluationResult) throws(ComparisonError) {
        try Self.requireSame(incumbent, candidate)
        let pairs = zip(incumbent.outcomes, candidate.outcomes)
        let judged = pairs.filter { $0.judged > 0 && $1.judged > 0 }.map { ($0.meanCorrect, $1.meanCorrect) }
        guard !judged.isEmpty else { throw .nothingJudged }
        let greedy = pairs.compactMap { before, after in before.greedy.flatMap { old in after.greedy.map { new in (old, new) } } }
        difference_P = judged.map { $0.1 - $0.0 }
        incumbentMean = judged.reduce(0) { $0 + $1.0 } / Double(judged.count)
        candidateMean = judged.reduce(0) { $0 + $1.1 } / Double(judged.count)
        greedyCompared = greedy.count
        won = greedy.count { !$0.0 && $0.1 }
        lost = greedy.count { $0.0 && !$0.1 }
        areSameWeights = incumbent.weightsHash == candidate.weightsHash
        if let before = incumbent.corpusScore, let after = candidate.corpusScore {
            scoreDifference_P = zip(after.pseudoValues, before.pseudoValues).map { $0 - $1 }
        }
    }

    /// Joins per-problem accuracies from two methods; requires at least one problem, and has no greedy results.
    package init(shares_P: [(incumbent: Double, candidate: Double)]) {
        precondition(!shares_P.isEmpty, "there is nothing to compare")
        difference_P = shares_P.map { $0.candidate - $0.incumbent }
        incumbentMean = shares_P.reduce(0) { $0 + $1.incumbent } / Double(shares_P.count)
        candidateMean = shares_P.reduce(0) { $0 + $1.candidate } / Double(shares_P.count)
        (greedyCompared, won, lost, areSameWeights) = (0, 0, 0, false)
    }

    /// The mean of the differences.
    package var meanDifference: Double { difference_P.reduce(0, +) / Double(difference_P.count) }

    /// Refuses evaluations that cannot be compared problem by problem.
    package static func requireSame(_ a: EvaluationResult, _ b: EvaluationResult) throws(ComparisonError) {
        try requireSameConditions(a, b)
        try requireSameProblems(a.outcomes, b.outcomes)
    }

    private static func requireSameConditions(_ a: EvaluationResult, _ b: EvaluationResult) throws(ComparisonError) {
        let conditions = [
            ("split", a.split.rawValue, b.split.rawValue),
            ("samples for each problem", "\(a.samplesPerProblem)", "\(b.samplesPerProblem)"),
            ("temperature", "\(a.temperature)", "\(b.temperature)"),
        ]
        for (what, incumbent, candidate) in conditions where incumbent != candidate {
            throw .differentConditions(what: what, incumbent: incumbent, candidate: candidate)
        }
    }

    private static func requireSameProblems(_ a: [ProblemOutcome], _ b: [ProblemOutcome]) throws(ComparisonError) {
        for index in 0..<max(a.count, b.count) {
            let incumbent = index < a.count ? a[index].problem : nil
            let candidate = index < b.count ? b[index].problem : nil
            if incumbent != candidate { throw .differentProblems(index: index, incumbent: incumbent, candidate: candidate) }
        }
    }
}
