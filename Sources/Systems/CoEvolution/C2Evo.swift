public import Autodidact
import Randomness
import Texts

/// C2-Evo: a writer makes problems harder round by round, and the policy learns those on which its error rate lies in a window.
///
/// A generation is one round: rewrite, label, measure the error rates, fine-tune on the labels' solutions, then GRPO. Up to half of the
/// rewritten problems were written in earlier rounds, so difficulty accumulates.
public struct C2Evo: Recipe {
    public static let card = RecipeCard(
        slug: "c2-evo", name: "C2-Evo", family: "CoEvolution",
        paper: "C2-Evo: Co-Evolving Multimodal Data and Model for Self-Improving Reasoning (Chen et al.)", arxiv: "2507.16518",
        summary: "make one's problems harder, select them by error rate, then alternate fine-tuning and GRPO",
        needs: [.logprobs, .training, .snapshots])

    public static let departures = [
        "There are no images: only a problem's text is rewritten, whereas the paper also extends the code that draws its diagram.",
        "The instruction to the writer and the window of error rates are reconstructed; the paper's are not confirmed.",
        "Without --teacher a copy of the model writes, after learning to turn easier given problems into harder ones, and the model "
            + "finds the labels; in the paper GPT-4o does both.",
        "A label comes from a program if the task has one that needs no answer, else from a majority; the paper checks its problems for "
            + "consistency.",
        "The reward is the agreement with the label, without a reward for the format.",
    ]

    public static let metrics = [
        MetricCard("grown/error_rate", "share", "responses to written problems that differ from the label; near 0 they are too easy"),
        MetricCard("grown/selected", "count", "written problems that the generation learned from; at 0 it did not train"),
    ]

    public static let teacherAssignment: String? = "writing.writer=teacher"

    public struct Settings: ReinforcementSettings, FineTuningSettings {
        public var writing = WritingSettings()
        @Setting("the request that follows the problem to be rewritten")
        public var instruction = "Make it harder: add one element, and a step that needs it. Reply with the new problem only."
        @Setting("problems rewritten in a generation", 1...CountLimits.items) public var problems = 256
        @Setting("responses from which a written problem's label is found", 1...CountLimits.samples) public var labelSamples = 5
        @Setting("least error rate of a problem that is learned (paper: not confirmed)", 0...1) public var leastError = 0.2
        @Setting("largest error rate of a problem for GRPO; harder ones are only imitated (paper: not confirmed)", 0...1)
        public var mostError = 0.85
        @Setting("most problems that a generation learns from", 1...CountLimits.items) public var selectedProblems = 128
        @Setting("responses to each problem, for its error rate and in a group of GRPO", 2...CountLimits.samples)
        public var samplesPerProblem = 8
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.epochs) public var epochs = 1
        @Setting(.sequencesPerStep) public var sequencesPerStep = 16
        @Setting(.warmUpSteps) public var warmUpSteps = 2
        @Setting("batches of GRPO after the fine-tuning; 0 = none", 0...CountLimits.repetitions) public var steps = 8
        @Setting(.problemsPerStep) public var problemsPerStep = 16
        @Setting(.learningRate, paper: "not confirmed") public var learningRate: Float = 1e-4

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if leastError > mostError && steps > 0 {
                throw .conflict(
                    key: "leastError", value: "\(leastError)", allowed: "at most mostError", other: "mostError", otherValue: "\(mostError)")
            }
            if steps == 0 { try refuseChanges(of: "mostError", "problemsPerStep", because: "with steps 0 there is no GRPO") }
            do { try writing.refuseChanges(of: "examples", because: "a request shows only the problem to be rewritten") } catch {
                throw error.inGroup("writing.")
            }
        }
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var asksTeacher: Bool { settings.writing.writer == .teacher }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) { try settings.writing.check(on: family) }

    public var budget: GenerationBudget {
        let practised = settings.steps * settings.problemsPerStep * settings.samplesPerProblem
        return settings.writing.budget(drafts: settings.problems) + .training(settings.selectedProblems, by: settings.plan)
            + GenerationBudget(
                problems: settings.problems, trainedSequences: practised, optimizerSteps: settings.steps,
                continuations: settings.problems * (settings.labelSamples + settings.samplesPerProblem) + practised)
    }

    public func improve(in workshop: Workshop) async throws {
        let written = try await evolvedProblems(in: workshop)
        try await workshop.keep(written: written)

        let reward_PG = try await judgedAttempts(at: written, as: "error rate", in: workshop).rewards
        let rated = zip(written, reward_PG).compactMap { problem, reward_G -> (problem: WrittenProblem, error: Double)? in
            let known = reward_G.compactMap(\.self)
            return known.isEmpty ? nil : (problem, Double(known.count { $0 < 1 }) / Double(known.count))
        }
        for (_, error) in rated { await workshop.record("grown/error_rate", error) }
        let selected = rated.filter { $0.error >= settings.leastError }.drawn(settings.selectedProblems, key: workshop.seed("selected"))
        await workshop.count("grown/selected", selected.count)

        let lessons = try selected.compactMap { try $0.problem.lesson(for: workshop.policy) }
        try await workshop.train(on: lessons, objective: SupervisedFineTuning(), plan: settings.plan)
        try await reinforce(on: selected.filter { $0.error <= settings.mostError }.map(\.problem), in: workshop)
    }

    /// Harder forms of given problems and of those that earlier generations wrote, with their labels.
    private func evolvedProblems(in workshop: Workshop) async throws -> [WrittenProblem] {
        let writer = try await ProblemWriter(settings.writing, in: workshop) { given, copy in
            try lessons(of: given, in: workshop, for: copy)
        }
        let earlier = try await workshop.earlierWrittenProblems().suffix(settings.problems).map { $0.asSeed(in: $0.question.split) }
            .drawn(settings.problems / 2, key: workshop.seed("parents"))
        let parents = earlier + (try await workshop.problems(settings.problems - earlier.count))
        let drafts = try await writer.drafts(of: parents.map(request), key: workshop.seed("writing"))
        return try await writer.answered(
            drafts.joined().compactMap(\.problem), samples: settings.labelSamples, temperature: settings.temperature
        ).map(\.problem)
    }

    private func request(toRewrite problem: Problem) -> WritingRequest {
        WritingRequest(rewriting: problem.question, settings.instruction, seed: problem)
    }

    /// Lessons that turn a problem of the easier half into one of the harder half that shares many of its words.
    ///
    /// Problems are ordered by level, then by the length of question and solution.
    private func lessons(of given: [Problem], in workshop: Workshop, for writer: any Policy) throws -> [TrainingExample] {
        let candidates = 32
        let ordered = given.map { problem in
            let length = problem.prompt.count + workshop.family.knownTurns(for: problem).joined().count
            return (problem: problem, rank: (problem.level, length, problem.id), words: Set(problem.question.lastMessage.lowercasedWords))
        }.sorted { $0.rank < $1.rank }
        let easier = Array(ordered.prefix(ordered.count / 2))
        return try ordered.suffix(easier.count).enumerated().compactMap { index, harder in
            try easier.drawn(candidates, key: workshop.seed("easier", index)).filter { $0.problem.id != harder.problem.id }
                .max { $0.words.intersection(harder.words).count < $1.words.intersection(harder.words).count }
                .map { try request(toRewrite: $0.problem).lesson(replying: harder.problem.question.lastMessage, for: writer) }
        }
    }

    private func reinforce(on problems: [WrittenProblem], in workshop: Workshop) async throws {
        for step in 0..<settings.steps where !problems.isEmpty {
            guard workshop.hasTime(afterSteps: step) else { return }
            let batch = problems.drawn(settings.problemsPerStep, key: workshop.seed("batch", step))
            let (groups_P, reward_PG) = try await judgedAttempts(at: batch, as: "practice", in: workshop)
            let examples = TrainingExample.varied(groups_P, by: reward_PG)
            if examples.isEmpty { continue }
            // With one update on fresh samples the ratio of GRPO is 1, and its loss is the plain policy gradient.
            try await workshop.step(
                on: examples, objective: PolicyGradient(normalization: .sequenceMean),
                optimizer: OptimizerParameters(learningRate: settings.learningRate))
        }
    }

    /// The policy's responses, each with its reward by the label; nil if it is unscorable.
    private func judgedAttempts(
        at problems: [WrittenProblem], as role: String, in workshop: Workshop
    ) async throws -> (groups: [[Attempt]], rewards: [[Double?]]) {
        let groups_P = try await workshop.attempts(
            as: role, at: problems.map(\.question), samplesPerQuestion: settings.samplesPerProblem,
            options: workshop.sampling(temperature: settings.temperature, maximumTokens: settings.maximumTokens))
        return (groups_P, try await WrittenAnswers(in: workshop).rewards(of: groups_P, for: problems))
    }
}

extension C2Evo: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run \(card.slug) \(OwnUse.Rows.answers.options) --model DIR"
        return OwnUse([
            .init(run, "train your model on harder forms of your rows, which it writes and answers itself"),
            .init("\(run) --teacher TEACHER", "let a stronger model write and answer them, as in the paper"),
        ])
    }
}

extension C2Evo: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: C2Evo.self,
                claim: [
                    .clause("Problems that grow harder teach more than as many of the first kind.", by: "growth pays"),
                    .clause("Selecting them by the model's error rate teaches more still.", by: "selection pays"),
                    .beyondMiniature("Diagram and text must grow together.", because: "a grid of letters is part of its question"),
                ],
                planned: ["Joint growth with selection and alternating training beats every arm that grows one view, round after round."],
                departures: ["The arms are fixed, grown, and grown and selected problems; only the end of the second round is measured."],
                baselines: .handicapped("'fixed' never sees the larger pictures that make up two thirds of the test."),
                units: ["2 rows": .share, "3 rows": .share, "4 rows": .share],
                quantity: StudyQuantity("score", title: "right counts in sealed pictures of two to four rows"), curves: [],
                notes: [
                    "The study shows no images, and no model that writes: a program adds a row to a grid of letters and counts its "
                        + "colours, in the role of GPT-4o. The window of error rates is reconstructed.",
                    "All arms may learn from equally many problems in equally many steps; 'grown' draws them at random.",
                    "The prelude teaches counting in two rows, and under another prompt in four.",
                ] + PictureArms.notes, seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.086, isOtherDesign: true)
            ).comparing("c2-evo", with: "fixed").addingSeeds(upTo: 24),
            tuning: .rate("fixed"),
            criteria: [
                .baselineLearns("fixed", on: "score"),
                .isPositive("can count", "base", on: "2 rows", above: 0.4, weight: .presupposed),
                .learns("c2-evo", on: "score"),
                .exceeds("growth pays", "grown", over: "fixed", on: "score", weight: .core),
                .exceeds("selection pays", "c2-evo", over: "grown", on: "score", weight: .core),
            ]
        ) { scale, learningRate in
            let arms = PictureArms(scale: scale, parts: (1...3).map { ("\($0 + 1) rows", .count, $0) }, problems: 200)
            let selecting = Settings().with {
                ($0.writing.writer, $0.labelSamples, $0.samplesPerProblem, $0.epochs) = (.teacher, 1, 6, 2)
                $0.problems = scale.pick(400, quick: 6)
                $0.selectedProblems = scale.pick(200, quick: 4)
                $0.learningRate = learningRate
                ($0.steps, $0.problemsPerStep) = (scale.pick(3, quick: 1), scale.pick(8, quick: 2))
            }
            let taking = selecting.with { ($0.leastError, $0.mostError) = (0, 1) }
            func arm(_ name: String, _ summary: String, _ settings: Settings, grows: Bool) throws -> StudyArm {
                try arms.arm(
                    name, summary, C2Evo.self, [settings, settings], on: .count, teacher: PictureTeacher(grows: grows),
                    because: "the teacher's tokens grow with its pictures")
            }
            return [
                arms.base, try arm("fixed", "learns new pictures of two rows", taking, grows: false),
                try arm("grown", "learns growing pictures", taking, grows: true),
                try arm("c2-evo", "learns the growing pictures that it gets wrong", selecting, grows: true),
            ]
        }
    }
}
