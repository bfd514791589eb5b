import Autodidact
import TaskLibrary

/// A study of one infinite learning rate schedule against a cosine for each new task, on a sequence of tasks.
///
/// The schedule is `RateSchedule.infinite`: a warm-up, a fall to a plateau on which all later data is learned, and a short annealing before
/// a model is to be used. `expert-iteration` has it as the setting `plateau`.
struct InfiniteLRStudy: StandaloneStudy {
    static let form = SystemEntry.Form.analysis
    static let family = "Monitoring"
    static let summary = "a learning rate schedule without an end, to forget less while learning one task after another"

    /// The tasks in the order in which they come.
    private static let stream: [any TaskFamily] = [ChoiceFamily(), ArithmeticFamily(), TranslationFamily(), CountdownFamily()]

    var card: StudyCard {
        StudyCard(
            slug: "infinite-lr", title: "Infinite learning rate", arxiv: "2503.02844",
            claim: [
                .clause(
                    "In continual pre-training a schedule that warms up once, falls to a constant and stays there forgets less "
                        + "than a cosine that is repeated for each new data set.",
                    by: "forgets less"),
                .clause("It ends at a lower loss.", by: "ends at a lower loss", "beats a constant rate", "beats its plateau alone"),
            ],
            planned: [
                "At equal steps, final loss and forgetting are lower than with a repeated cosine, a constant rate or a re-warmed "
                    + "plateau, by about 0.02 to 0.1 nats.",
                "The highest rate is tuned equally for all.",
            ],
            departures: ["The schedule has one plateau instead of three, and no arm re-warms a plateau or replays data."],
            units: ["loss": .number(smallestEffect: 0.02), "forgotten": .number(smallestEffect: 0.02)],
            quantity: StudyQuantity("loss", title: "loss over all tasks at the end, nats a token", unit: .number),
            curves: Self.stream.map { StudyQuantity($0.card.slug, title: "loss at \($0.card.slug), nats a token", unit: .number) },
            notes: [
                "Right answers to four tasks in turn, on a model that has seen all of them; the paper begins with a new one.",
                "Every arm learns the same answers, and keeps its optimiser's state from task to task.",
                "Each arm has its own best rate, so a difference in forgetting may come from the rates as well as from their schedules.",
                "Both schedules end at a tenth of the highest rate: the one without end anneals in the last fifth of the last task.",
                "The shape and its constants are reconstructed from arXiv:2403.08763. A co-author's code (Pauljanson002/MAE-1) has the "
                    + "same four phases, but anneals in the last fifth of every task. By default it warms up for 5 % of the first task, "
                    + "reaches a plateau of a quarter of the highest rate at 30 % of that task, and anneals to 1 % of the highest. One "
                    + "of its scripts sets other values; which ones the paper used is not confirmed.",
            ], seeds: 5, draw: 2, pilot: StudyPilot(.partly, shows: 0.006, others: ["forgotten": 0.009], isOtherDesign: true),
            baselineTuning: "Every schedule takes the best of the highest rates 0.0001, 0.0003 and 0.001 on another draw of problems."
        ).comparing("infinite", with: "cosine", "constant", "plateau", lowerIsBetter: true)
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("a repeated cosine forgets", "cosine", on: "forgotten", weight: .presupposed),
            .exceeds("forgets less", "cosine", over: "infinite", on: "forgotten", weight: .core),
            .exceeds("ends at a lower loss", "cosine", over: "infinite", on: "loss", weight: .core),
            .exceeds("beats a constant rate", "constant", over: "infinite", on: "loss", weight: .required),
            .exceeds("beats its plateau alone", "plateau", over: "infinite", on: "loss", weight: .required),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        try Self.arms(scale, learningRate: Self.learningRates[0]).indices.map { place in
            try .tuned(scale, by: "loss", lowerIsBetter: true, over: Self.learningRates) { Self.arms($0, learningRate: $1)[place] }
        }
    }

    private static func arms(_ scale: StudyScale, learningRate: Float) -> [StudyArm] {
        let (steps, sequences, warmUp) = (scale.pick(60, quick: 2), 32, scale.pick(6, quick: 1))
        let problems = scale.pick(200, quick: 8)
        func arm(_ name: String, _ summary: String, _ schedule: @escaping @Sendable (_ task: Int) -> RateSchedule) -> StudyArm {
            let settings = [
                "tasks": Self.stream.map(\.card.slug).joined(separator: ","), "steps": "\(steps)", "sequencesPerStep": "\(sequences)",
                "learningRate": "\(learningRate)", "problems": "\(problems)",
                "schedule": Self.stream.indices.map { "\(schedule($0))" }.joined(separator: "; "),
            ]
            return StudyArm(name, summary, settings: settings) { bench in
                var losses_T = [try await Self.losses(on: bench, problems: problems)]  // [after task t][at task j], the base first
                for (task, family) in Self.stream.enumerated() {
                    let plan = TrainingPlan(
                        sequencesPerStep: sequences, schedule: schedule(task), stepsBefore: name == "cosine" ? 0 : task * steps,
                        optimizer: OptimizerParameters(learningRate: learningRate))
                    try await bench.teach(family, answers: steps * sequences, by: plan)
                    losses_T.append(try await Self.losses(on: bench, problems: problems))
                }
                return Self.measurements(losses_T, problems: problems)
            }
        }
        let last = Self.stream.count - 1
        return [
            arm("cosine", "warm-up and cosine to a tenth for each task") { _ in .cosine(warmUp: warmUp, floor: 0.1) },
            arm("infinite", "one warm-up, a fall to 40 % during the first task, annealing at the very end") {
                .infinite(warmUp: warmUp, cooldown: steps - warmUp, plateau: 0.4, annealing: $0 == last ? steps / 5 : 0, floor: 0.1)
            },
            arm("constant", "one warm-up, then always the highest rate") { _ in .warmUp(steps: warmUp) },
            arm("plateau", "40 % from the beginning to the end") { _ in
                .infinite(warmUp: 0, cooldown: 0, plateau: 0.4, annealing: 0, floor: 0)
            },
        ]
    }

    private static let learningRates: [Float] = [1e-4, 3e-4, 1e-3]

    /// The loss at every task.
    private static func losses(on bench: StudyBench, problems: Int) async throws -> [Double] {
        var losses: [Double] = []
        for family in stream { losses.append(try await bench.surprise(at: family, problems: problems)) }
        return losses
    }

    /// The mean loss at the end, and how much it has risen at earlier tasks since each was learned.
    static func measurements(_ losses_T: [[Double]], problems: Int) -> Measurements {
        var measurements = Measurements()
        let end = losses_T[losses_T.count - 1], earlier = end.indices.dropLast()
        measurements["loss"] = end.mean
        measurements["forgotten"] = earlier.reduce(0) { $0 + end[$1] - losses_T[$1 + 1][$1] } / Double(earlier.count)
        for (step, losses) in losses_T.enumerated() {
            for (family, loss) in zip(stream, losses) { measurements.append(loss, to: family.card.slug, step: step) }
        }
        measurements.rest(onProblems: problems * end.count)
        return measurements
    }
}
