/// A group sequential design: a study doubles its seeds until its question is decided, or until it has the most that its card allows.
///
/// As in the rule of Haybittle and Peto, interim analyses are strict, and the last one uses the usual 95 % intervals. So a check errs in
/// one direction with a probability of at most 2.5 %, plus 0.5 % for each interim analysis.
package struct StoppingRule: Sendable, Hashable {
    /// The confidence of the intervals by which a study may stop early.
    static let interimConfidence = 0.99

    /// The number of seeds after each block, rising.
    let seedCounts: [Int]
    /// The number of seeds after the last block.
    package let maximumSeeds: Int

    /// A rule that begins with `seeds`; without a maximum it adds none.
    package init(seeds: Int, upTo maximum: Int? = nil) {
        let last = max(seeds, maximum ?? seeds)
        seedCounts = sequence(first: seeds) { $0 < last ? min(max(1, 2 * $0), last) : nil }.map(\.self)
        maximumSeeds = last
    }

    /// Whether an interim analysis of so many seeds ends the study.
    ///
    /// A missing ability ends it at once. Required checks must be decided only while all checks may still hold.
    static func stops(_ criteria: [StudyCriterion], on results: StudyResults, seeds: Int) throws(StudyError) -> Bool {
        let widening = StudentT.bound(within: interimConfidence, degrees: seeds - 1) / StudentT.bound(within: 0.95, degrees: seeds - 1)
        var open: Set<StudyCriterion.Weight> = []
        var failed: Set<StudyCriterion.Weight> = []
        for criterion in criteria where criterion.weight != .reported {
            let check = try criterion.check(results, widening: widening)
            if check.isOpen == true {
                open.insert(check.weight)
            } else if !check.holds {
                failed.insert(check.weight)
            }
        }
        return failed.contains(.presupposed) || open.isEmpty || (open == [.required] && !failed.isEmpty)
    }
}

extension StudyCard {
    /// The card of a study that begins with `seeds`, and doubles them while its question is open.
    package func addingSeeds(upTo maximum: Int) -> StudyCard {
        var card = self
        card.maximumSeeds = maximum
        return card
    }

    /// The rule of the full study.
    package var stoppingRule: StoppingRule { StoppingRule(seeds: seeds, upTo: maximumSeeds) }
}
