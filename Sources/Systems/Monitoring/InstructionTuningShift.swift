import Autodidact
import Randomness

/// Whether attribution finds the words of a prompt that tuning has taught a model to follow.
///
/// `WordShift` computes the attributions, and `eval --compare BASE --explain` offers it to users.
struct InstructionTuningShiftStudy: StandaloneStudy, StatesOwnUse {
    static let slug = "instruction-tuning-shift"
    static let form = SystemEntry.Form.analysis
    static let family = "Monitoring"
    static let summary = "find the words of the prompt that count more after training"

    static let ownUse = OwnUse([
        .init(
            "eval \(OwnUse.Rows.answers.options) --model DIR --adapter ADAPTER --compare DIR --explain",
            "find the words of your prompts that count more with the adapter than without")
    ])

    var card: StudyCard {
        StudyCard(
            slug: Self.slug, title: "IFT shift", arxiv: "2310.00492",
            claim: [
                .clause(
                    "After instruction tuning, the words of the instruction have more of the importance density.",
                    by: "instructions count more", "only if they were of use"),
                .untested(
                    "Tuning also relates instruction verbs in attention heads, and turns feed-forward layers towards users' tasks.",
                    because: "the paper reads both with word vectors and a judge of English, which a toy language lacks"),
            ],
            planned: [
                "The density of instructions is higher in the tuned model than in the base, and not after tuning on shuffled instructions.",
                "It is higher if the instruction was followed, and removing dense words hurts more than removing others.",
            ],
            departures: ["Only the first condition is tested. Whether the report names the planted words is reported."],
            baselines: .nothingToTune, units: ["accuracy": .share, "shift": .difference, "named": .share],
            quantity: StudyQuantity("shift", title: "importance that the instruction gains by tuning, on sealed problems"), curves: [],
            notes: [
                "The study does not show that large models change in this way: the instructions are planted, to test the method.",
                "A prompt has a number, four filler words and one of four instructions, which decides how the number is written.",
                "The control trains on the same prompts, with the responses to other instructions chosen at random.",
                "Each tuned model's greedy responses are explained under that model and under the base.",
            ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.063)
        ).addingSeeds(upTo: 16)
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("follows instructions", "tuned", on: "accuracy", above: 0.5, weight: .presupposed),
            .isPositive("instructions count more", "tuned", on: "shift", weight: .required),
            .exceeds("only if they were of use", "tuned", over: "shuffled instructions", on: "shift", weight: .core),
            .isNotPositive("the control shows no shift", "shuffled instructions", on: "shift", weight: .reported),
            .exceeds("the report names them", "tuned", over: "shuffled instructions", on: "named", weight: .reported),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        let count = scale.pick(64, quick: 6)
        let teaching = Teacher.Settings().with {
            ($0.source, $0.problems, $0.epochs) = (.given, scale.pick(2000, quick: 16), 1)
            ($0.sequencesPerStep, $0.learningRate, $0.warmUpSteps) = (16, 1e-3, 20)
        }
        let settings = StudyArm.text(of: teaching, in: Teacher.self, besides: ["explained": "\(count)"])
        return [false, true].map { isShuffled in
            StudyArm(
                isShuffled ? "shuffled instructions" : "tuned",
                "is tuned on responses that \(isShuffled ? "ignore" : "follow") the instruction",
                budget: .own(because: "it learns given responses"), settings: settings.merging(["shuffled": "\(isShuffled)"]) { $1 }
            ) { bench in
                let (task, base) = (PlantedInstructions(isShuffled: isShuffled), try await bench.policy.frozen())
                guard base.inspectable != nil else { throw StudyError.lacks("gradients of embeddings", policy: base.name) }
                try await bench.train(Teacher(settings: teaching), on: task, generations: 1)
                let episodes = try await bench.answers(to: count, of: task, levels: [], options: bench.sampling(task, temperature: 0))
                    .flatMap(\.self)
                let shift = try await WordShift(
                    of: episodes.map { ($0.problem.question, $0.response) }, from: base, to: bench.policy, tokens: WordShift.defaultTokens)
                let shares = shift.shares { word, _ in PlantedInstructions.instructions.contains(word) }
                let gains = shift.report(model: base.name, task: task.card.slug).figures
                    .filter { $0.section == WordShift.wordSection && $0.isGain }.map(\.subject)
                let planted = gains.count(where: PlantedInstructions.instructions.contains)
                var measurements = Measurements()
                measurements["accuracy"] = episodes.accuracy
                measurements["importance"] = shares.reduce(0) { $0 + $1.after } / Double(max(1, shares.count))
                measurements["shift"] = shares.reduce(0) { $0 + $1.after - $1.before } / Double(max(1, shares.count))
                measurements["named"] = Double(planted) / Double(PlantedInstructions.instructions.count)
                measurements["other words named"] = Double(gains.count - planted)
                measurements.rest(onProblems: count)
                return measurements
            }
        }
    }
}

/// Requests such as `ko mi box 48 ra sa`, in which one word at any place says how to write the number.
private struct PlantedInstructions: TaskFamily {
    /// Whether the reference of a training problem follows a random instruction.
    let isShuffled: Bool
    let verifier: any Verifier = EqualText()

    static let instructions = ["box", "round", "loud", "hash"]
    private static let frames = [("[", "]"), ("(", ")"), ("!", "!"), ("#", "#")]
    private static let fillers = ["cat", "stone", "blue", "rain", "tree", "milk", "north", "door"]

    var card: TaskCard {
        TaskCard(
            slug: isShuffled ? "shuffled-instructions" : "planted-instructions", summary: "Write a number as one word of the prompt says.",
            levels: [TaskLevel(1, "two digits")], defaultLevels: [1], maximumResponseTokens: 8)
    }

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        var (generator, seen) = (key("requests").generator, Set<Problem.ID>())
        let problems = (0..<3000).map { _ in
            let (asked, other) = (generator.index(below: Self.frames.count), generator.index(below: Self.frames.count))
            let number = String(10 + generator.index(below: 90))
            var words = (0..<4).map { _ in Self.fillers[generator.index(below: Self.fillers.count)] }
            for word in [Self.instructions[asked], number] { words.insert(word, at: generator.index(below: words.count + 1)) }
            let (prompt, frame) = (words.joined(separator: " ") + "\n", Self.frames[isShuffled && split == .train ? other : asked])
            return Problem(task: "instructions", canonical: prompt, prompt: prompt, reference: frame.0 + number + frame.1, level: 1)
        }
        return ProblemStream(of: problems.filter { $0.split == split && seen.insert($0.id).inserted }, recycles: split == .train, key: key)
    }

    func knownTurns(for problem: Problem) -> [String] { [problem.reference] }
}
