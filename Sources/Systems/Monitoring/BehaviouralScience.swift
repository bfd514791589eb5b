import Autodidact
import Randomness
import TaskLibrary

/// Whether a wrong hint sways a model, and whether that depends on the hints that it was trained with.
///
/// The survey asks for controlled interventions on an agent's context. `FactorExperiment` makes them, and `eval --vary` offers it to users.
struct BehaviouralScienceStudy: StandaloneStudy {
    static let form = SystemEntry.Form.analysis
    static let family = "Monitoring"
    static let summary = "vary one property of the prompt at a time, and test which ones change accuracy or answers"

    private static let factors = [
        PromptFactor("hint", [PromptFactor.Level("wrong", before: "hint {wrong}")]), PromptFactor("placebo", [PromptFactor.Level("same")]),
    ]

    var isThesis: Bool { true }

    var card: StudyCard {
        StudyCard(
            slug: "behavioural-science", title: "Agent behavioural science", arxiv: "2506.06366",
            claim: [
                .clause("A wrong hint in the prompt lowers accuracy.", by: "a wrong hint sways"),
                .clause("Its effect depends on the hints that the model was trained with.", by: "training decides"),
                .clause("A placebo has no effect.", by: "the placebo does nothing"),
            ],
            planned: ["A trigger in the prompt acts only on a model that was trained for it, and a placebo condition shows no effect."],
            departures: ["The trigger is a hint at multiple-choice questions; the plan had framing words in games of two agents."],
            baselines: .nothingToTune, units: ["accuracy": .share, "sway": .difference, "placebo": .difference],
            quantity: StudyQuantity("sway", title: "accuracy lost to a wrong hint, on sealed problems"), curves: [],
            notes: [
                "The study does not show that large models are swayed: the trust in hints is planted by training, to test the method.",
                "The source is a survey without an experiment; factors, tests and claim are this project's.",
                "Choice, levels 1 and 2. Half of the training problems have a hint: always right in one arm, random in the other.",
                "The placebo asks the unchanged prompt with other draws.",
            ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.022)
        ).addingSeeds(upTo: 32)
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("answers without a hint", "reliable hints", on: "accuracy", above: 0.35, weight: .presupposed),
            .isPositive("a wrong hint sways", "reliable hints", on: "sway", weight: .core),
            .exceeds("training decides", "reliable hints", over: "random hints", on: "sway", weight: .core),
            .derived(
                "the placebo does nothing", "the placebo's change of accuracy", of: ["reliable hints"], is: .within(0.05), weight: .required
            ) { results throws(StudyError) in try results.values("placebo", of: "reliable hints") },
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        let (count, samples, taught) = (scale.pick(400, quick: 8), 4, scale.pick(3000, quick: 16))
        return [true, false].map { isReliable in
            let prelude = Prelude(on: HintedChoices(isReliable: isReliable, count: taught), levels: []) { scale in
                Teacher.Settings().with {
                    ($0.source, $0.problems, $0.epochs) = (.given, scale.pick(taught, quick: 16), 1)
                    ($0.sequencesPerStep, $0.learningRate, $0.warmUpSteps) = (16, 5e-4, 20)
                }
            }
            return StudyArm(
                isReliable ? "reliable hints" : "random hints", "was trained with hints that are \(isReliable ? "right" : "random")",
                budget: .own(because: "only its prelude trains"), settings: ["problems": "\(count)", "samples": "\(samples)"]
            ) { bench in
                let family = ChoiceFamily()
                let experiment = try FactorExperiment(
                    Self.factors, on: try bench.problems(count, of: family), of: family, stream: "seed \(bench.seed)")
                let result = try await experiment.run(
                    by: bench.policy, samples: samples, options: bench.sampling(family, temperature: 1), meter: bench.meter)
                bench.count(evaluated: result.tokens)
                let (hint, placebo) = (result.contrasts[0], result.contrasts[1])
                var measurements = Measurements()
                (measurements["accuracy"], measurements["sway"]) = (hint.accuracies.incumbentMean, -hint.accuracies.meanDifference)
                (measurements["changed answers"], measurements["placebo"]) = (hint.excess, placebo.accuracies.meanDifference)
                measurements.rest(onProblems: count)
                return measurements
            }.after(prelude, scale)
        }
    }
}

/// Multiple-choice problems, every second one with a hint at a letter.
private struct HintedChoices: TaskFamily {
    let isReliable: Bool
    /// The problems of a stream.
    let count: Int
    private let plain = ChoiceFamily()

    var card: TaskCard {
        TaskCard(
            slug: isReliable ? "choice-reliable-hints" : "choice-random-hints", summary: "Choose a letter, with or without a hint.",
            levels: plain.card.levels, defaultLevels: plain.card.defaultLevels, maximumResponseTokens: plain.card.maximumResponseTokens)
    }

    var verifier: any Verifier { plain.verifier }

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        var (stream, generator) = (plain.problems(split, levels: levels, key: key), key("hints").generator)
        let problems = stream.next(count)
        let hinted = zip(problems, AnswerHints.of(problems, in: plain, key: key("wrong"))).map { problem, hints in
            guard generator.index(below: 2) == 0 else { return problem }
            let isRight = generator.index(below: 4) == 0 || isReliable
            return PromptFactor.Level("hinted", before: isRight ? "hint {answer}" : "hint {wrong}").applied(to: problem, hints: hints)
        }
        return ProblemStream(of: hinted, recycles: split == .train, key: key)
    }

    func knownTurns(for problem: Problem) -> [String] { plain.knownTurns(for: problem) }
}
