import Autodidact
import TaskLibrary

/// A closed-loop benchmark of critics, which scores a critique by the correction that follows it.
///
/// A critic is worth asking only if its corrections of a balanced pool of drafts beat solving the same problems afresh.
struct RealCriticStudy: StandaloneStudy, StatesOwnUse {
    static let form = SystemEntry.Form.analysis
    static let family = "Critics"
    static let summary = "score critiques by the corrections that follow, against solving afresh"

    static var ownUse: OwnUse {
        let study = "study realcritic \(OwnUse.Rows.answers.options) --model DIR"
        return OwnUse([
            .init(study, "measure your model as its own critic; nothing is trained"),
            .init("\(study) --critic TEACHER", "measure whether another model is worth asking as its critic"),
        ])
    }

    var card: StudyCard {
        StudyCard(
            slug: "realcritic", title: "RealCritic", arxiv: "2501.14492",
            claim: [
                .clause("Models of similar direct accuracy differ as critics.", by: "critics differ", "direct accuracy is similar"),
                .clause("An ordinary model gains nothing by criticising itself.", by: "an ordinary model gains nothing"),
                .untested(
                    "A strong model's written critique leads to a better answer than solving afresh.",
                    because: "this model writes no critique, and its trained corrector is behind solving afresh"),
            ],
            planned: [
                "A plain policy stays at or below its direct accuracy, and a trained corrector of equal accuracy gains a few points."
            ],
            departures: [
                "The corrector is fine-tuned and not reinforced, and direct accuracies may differ by 5 points instead of 2.",
                "Each policy corrects a pool of its own drafts; the paper's pool is written by several models.",
                "There is one round of correction, since the base has never seen a conversation of three attempts.",
            ], baselines: .nothingToTune,
            units: ["direct": .share, "self gain": .difference, "pool gain": .difference, "self lead": .difference],
            quantity: StudyQuantity("pool gain", title: "corrections of a balanced pool minus solving afresh"), curves: [],
            notes: [
                "The study does not show written critiques: a model of this size only writes its answer again.",
                "Arithmetic, levels 1 and 2, at temperature 1. 'self gain' is the second attempt minus the first, 'self lead' the second "
                    + "minus a vote at equal tokens. The pool has one right and one wrong draft of each problem that has both.",
                RevisingPolicies.note,
            ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.151)
        ).addingSeeds(upTo: 64)
    }

    var criteria: [StudyCriterion] {
        let (answering, revising) = (RevisingPolicies.answering, RevisingPolicies.revising)
        return [
            .exceeds("critics differ", revising, over: answering, on: "pool gain", weight: .core),
            .matches("direct accuracy is similar", revising, answering, on: "direct", within: 0.05, weight: .required),
            .isNotPositive("an ordinary model gains nothing", answering, on: "self gain", weight: .core),
            .isPositive("a taught critic beats solving afresh", revising, on: "pool gain", weight: .reported),
            .isPositive("a taught critic beats a vote", revising, on: "self lead", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        let count = scale.pick(200, quick: 8)
        return RevisingPolicies.arms(scale, problems: count) { bench in
            let family = ArithmeticFamily(), problems = try bench.problems(count, of: family, levels: [1, 2])
            let pool = try await DraftPool(of: problems, in: family, samples: 4, by: DraftRevision(on: bench))
            let trial = try await pool.trial(of: .neutral, attempts: 2), last = trial.last_P.meanOfKnown
            var measurements = Measurements()
            measurements["direct"] = Array(pool.groups_P.joined()).accuracy
            (measurements["self gain"], measurements["self lead"]) = (last - pool.first_P.meanOfKnown, last - trial.vote_P.meanOfKnown)
            (measurements["kept"], measurements["fixed"]) = (trial.kept_Q.meanOfKnown, trial.fixed_Q.meanOfKnown)
            measurements["pool gain"] = trial.pooled_Q.meanOfKnown - pool.afresh_Q.meanOfKnown
            measurements.rest(onProblems: count)
            return measurements
        }
    }
}
