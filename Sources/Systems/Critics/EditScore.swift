import Autodidact

/// A study of whether a judge's ranking accuracy predicts the true gain of reinforcement learning on its scores.
///
/// The paper builds a benchmark of reward models first, then a specialised one, and only then trains on it. This program takes from it
/// `RankingAccuracy`, which `autodidact check FILE --verifier judge:MODEL` reports for any judge before a run relies on it.
struct EditScoreStudy: StandaloneStudy {
    static let form = SystemEntry.Form.monitor
    static let family = "Critics"
    static let summary = "measure how well a judge ranks responses, as 'check' does, before training on its verdicts"

    /// How many problems teach each judge, with four scored answers to each.
    private static let problemCounts = [0, 50, 200, 800]
    private static let judges = problemCounts.map { "\($0 * 4) answers" }
    private static let tuning = BaselineTuning.rate(judges[0], among: [3e-5, 1e-4, 3e-4])

    var card: StudyCard {
        StudyCard(
            slug: "editscore", title: "EditScore", arxiv: "2509.23909",
            claim: [
                .clause(
                    "Online reinforcement works if the reward model is specialised and ranks well.",
                    by: "the specialised judge teaches more", "gain follows ranking"),
                .clause("A general one gives no useful signal.", by: "the general judge teaches nothing"),
            ],
            planned: [
                "The true gain of reinforcement rises with the judge's accuracy on a benchmark, and the worst judge gives none.",
                "Averaging several readings of a judge raises both.",
            ],
            departures: ["The number of readings is not varied, and no arm is fine-tuned or picks the best of 16."],
            units: ["judge/ranking": .share],
            quantity: .quality,
            curves: [StudyQuantity("mean@4", title: "exact translations, mean@4")],
            notes: [
                "It says nothing about images: translations between two constructed languages are scored, not edits.",
                "A judge is the base model after fine-tuning on the stated number of scored answers; with none it is as the base was "
                    + "taught to score.",
                "Its score is the expectation over the scale, which the paper's mean over several readings approaches.",
                "Ranking accuracy is measured on responses to other problems; each judge's training and test data are 4,000 responses "
                    + "together.",
                "The paper's two views of an edit, and the lesser of their scores, have no counterpart in one graded translation.",
            ], seeds: 4, draw: 3, pilot: StudyPilot(.partly, shows: 0.011, others: ["the correlation": 0.22], isOtherDesign: true)
        ).comparing("3200 answers", with: "0 answers").tuned(by: Self.tuning).addingSeeds(upTo: 8)
    }

    var criteria: [StudyCriterion] {
        let (untaught, best) = (Self.judges[0], Self.judges[Self.judges.count - 1])
        return [
            .exceeds("a judge learns to rank", best, over: untaught, on: "judge/ranking", weight: .presupposed),
            .exceeds("the specialised judge teaches more", best, over: untaught, on: "quality", weight: .core),
            Self.gainFollowsRanking,
            .learns(best, on: "quality"),
            .holdsUp("the general judge teaches nothing", "base", against: untaught, on: "quality", within: 0.02, weight: .required),
        ]
    }

    /// Over the judges of each seed, whether the policy ends better if its judge ranks better.
    private static let gainFollowsRanking = StudyCriterion.derived(
        "gain follows ranking", "correlation over the judges of ranking accuracy and final quality", of: judges, unit: .correlation,
        is: .above(0), weight: .core
    ) { (results) throws(StudyError) in
        var (ranking_J, quality_J) = ([[Double]](), [[Double]]())
        for judge in judges {
            ranking_J.append(try results.values("judge/ranking", of: judge))
            quality_J.append(try results.values("quality", of: judge))
        }
        return ranking_J[0].indices.map { seed in
            pearsonCorrelation(ranking_J.map { $0[seed] }, quality_J.map { $0[seed] }) ?? 0
        }
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        try Self.tuning.arms(of: card, scale, from: arms(_:learningRate:))
    }

    private func arms(_ scale: StudyScale, learningRate: Float) throws -> [StudyArm] {
        let track = StudyTrackArms(track: StudyTrack.translation.with { $0.generations = 1 }, scale: scale)
        let all = scale.pick(1000, quick: 12)
        return [track.base]
            + (try zip(Self.problemCounts, Self.judges).map { taught, name in
                var settings = JudgedReinforcement.Settings()
                (settings.judging, settings.verifiedShare, settings.klCoefficient) = (.trained, 0, 0.1)
                settings.learningRate = learningRate
                settings.steps = scale.pick(24, quick: 2)
                settings.problemsPerStep = scale.pick(16, quick: 4)
                settings.lessons = min(taught, all - 4)
                settings.tests = all - settings.lessons
                return try track.arm(name, "reinforced by a judge that learned \(name)", JudgedReinforcement.self, settings)
            })
    }
}
