extension StudyRecord {
    /// The record as the catalogue's study of its slug judges it today, without training.
    ///
    /// If that study cannot judge it, or states no clauses, the record keeps its verdict and is marked as judged by earlier rules.
    ///
    /// - Throws: `UnknownStudy`, or as `judged(by:)`.
    public func judgedAnew() throws -> StudyRecord {
        guard let study = try system().study, !study.card.clauses.isEmpty else { return ofEarlierRules }
        return try judged(by: study)
    }

    /// The record with a study's claim, criteria and notes applied to its measurements, which stay as they are.
    ///
    /// A record of another draw, of other arms or settings, or without a figure that the study reads keeps its verdict and is marked as
    /// judged by earlier rules.
    ///
    /// - Throws: `SettingsError` or `StudyError.badArms` if the study itself is at fault.
    public func judged(by study: any Study) throws -> StudyRecord {
        let (card, current) = (study.card, try study.arms(scale))
        let criteria = try study.allCriteria(current)
        guard card.slug == slug, card.draw == draw ?? 0, current.map(\.name) == arms.map(\.name),
            zip(current, arms).allSatisfy({ arm, recorded in recorded.settings.allSatisfy { arm.settings[$0.key] == $0.value } }),
            arms.allSatisfy({ $0.isComplete(seeds: seeds) })
        else { return ofEarlierRules }
        let recorded = zip(current, arms).map { StudyArm($0.name, $0.summary, budget: $0.budget, settings: $1.settings, run: $0.run) }
        do throws(StudyError) {
            var record = try StudyRecord(
                card, isThesis: study.isThesis, criteria: criteria, arms: recorded, results: StudyResults(arms.flatMap(\.cells)),
                seeds: seeds, scale: scale, model: model, versions: versions, command: command)
            record.maximumSeeds = maximumSeeds
            let isUnchanged = record.criterion == criterion && record.verdict == verdict
            record.firstVerdict = firstVerdict ?? (isUnchanged ? nil : verdict)
            return record
        } catch {
            if case .badArms = error { throw error }
            return ofEarlierRules
        }
    }

    private var ofEarlierRules: StudyRecord {
        var record = self
        record.isJudgedByEarlierRules = true
        return record
    }
}

extension StudyArmRecord {
    /// Whether the arm has all its figures for each of so many seeds, in a range in which intervals can be computed.
    fileprivate func isComplete(seeds: Int) -> Bool {
        let counts = [tokens.count, measuredSeconds.count] + measurements.values.map(\.values.count) + series.values.map(\.count)
        let numbers = measurements.values.flatMap(\.values) + series.values.joined().flatMap(\.values)
        return seeds >= 2 && counts.allSatisfy { $0 == seeds } && numbers.allSatisfy { abs($0) < 1e100 } && 0...1 << 40 ~= problems
    }

    /// The cells from which a complete arm was made, without their fingerprints, and each with the mean scores by problem.
    fileprivate var cells: [StudyCell] {
        tokens.indices.map { seed in
            let figures = Measurements(
                values: measurements.mapValues { $0.values[seed] }, series: series.mapValues { $0[seed] }, problems: problems,
                byProblem: measurements.compactMapValues(\.byProblem))
            return StudyCell(
                fingerprint: "", arm: name, seed: UInt64(seed + 1), measurements: figures, tokens: tokens[seed],
                seconds: measuredSeconds[seed])
        }
    }
}
