public import Autodidact
import Randomness
import TaskLibrary

/// Agent0: a writer learns to set problems on which the policy is uncertain, and the policy learns from its own majority on them.
///
/// The writer is a copy of the base, trained by GRPO while the policy is frozen. If a share p of the policy's responses agree, a problem
/// earns min(p, 1 − p), minus its cluster's share of the batch, plus a bonus for the policy's tool calls. The policy then learns by ADPO
/// from new problems with p in a band: the lower p, the smaller a problem's advantages and the wider its upper clip. Given problems only
/// show the writer the kind of problem; their answers are not read.
public struct Agent0: ReadsMaterial {
    public static let card = RecipeCard(
        slug: "agent0", name: "Agent0", family: "CoEvolution",
        paper: "Agent0: Unleashing Self-Evolving Agents from Zero Data via Tool-Integrated Reasoning (Xia et al.)", arxiv: "2511.16043",
        summary: "a copy learns to write problems at the edge of the model's skill; the model learns from its majority on them",
        needs: [.logprobs, .training, .snapshots], feedback: .labels, interaction: .any, judges: [.critic])

    public static let departures = [
        "The writer sees given problems, and first learns to write them; with writing.examples=0 and writing.lessons=0 it has only an "
            + "instruction, as in the paper. It writes no answer of its own, which the paper does not use as a label either.",
        "Drafts are clustered by the edit distance of their words; the paper uses BLEU.",
        "A draft that repeats a given or written problem earns only its repetition penalty. One like a held-out problem is not trained on.",
        "The tool term counts the policy's turns with tool calls, as the paper describes it; the released code counts marks in the "
            + "writer's text.",
        "The responses that vote are also those that the policy learns from, batch by batch; the paper curates a set and samples anew.",
        "Neither model has a KL penalty (released code: 0.01).",
    ]

    public static let metrics = [
        MetricCard("proposals/valid", "share", "the writer's drafts that passed the screening, of those not like a held-out problem"),
        MetricCard("proposals/reward", "the reward's", "mean reward of the writer's drafts in its training; should rise"),
        MetricCard("proposals/uncertainty", "0…1", "1 − 2|p − ½| of the problems for the policy, p being the share of its majority"),
        MetricCard("proposals/in_band", "share", "valid problems whose majority lies in the band, and which the policy learns from"),
        MetricCard("proposals/cluster_share", "share", "mean share of a batch in a draft's cluster; near 1 the writer has collapsed"),
        MetricCard("proposals/tool_turns", "an episode", "the policy's turns with tool calls on written problems; 0 without tools"),
    ]

    public static let weighsByRatio = true

    public struct Settings: RecipeSettings {
        public var writing = WritingSettings().with { ($0.examples, $0.answering, $0.leastAgreement) = (2, .majority, 0.3) }
        @Setting("GRPO steps of the writer in a generation (released code: 5); 0 = a frozen writer", 0...CountLimits.repetitions)
        public var writerSteps = 4
        @Setting("requests to the writer in each of them (released code: 128)", 1...CountLimits.samples) public var requestsPerStep = 8
        @Setting("drafts for each request, which are compared with each other (released code: 4)", 2...64) public var draftsPerRequest = 4
        @Setting("learning rate of those steps (released code: 1e-6)", 1e-9...1) public var writerLearningRate: Float = 1e-4
        @Setting("weight of the repetition penalty (released code: 1)", 0...100) public var repetitionWeight = 1.0
        @Setting("the writer's bonus for each of at most 4 turns with tool calls (released code: 0.05)", 0...100)
        public var toolWeight = 0.05
        @Setting("batches of written problems that the policy learns from in a generation", 1...CountLimits.repetitions)
        public var steps = 4
        @Setting("drafts of each batch (released code: about 8,000 a generation)", 1...CountLimits.repetitions)
        public var problemsPerStep = 32
        @Setting("responses that vote on each problem (paper: 10)", 2...CountLimits.samples) public var samplesPerProblem = 8
        @Setting(.temperature, paper: "1") public var temperature: Float = 1
        @Setting("upper end of the band of majorities, which begins at writing.leastAgreement (released code: 0.3 to 0.8)", 0...1)
        public var mostAgreement = 0.8
        @Setting("factor of the advantages at the lower end of the band; 1 = GRPO's (released code: 0.6)", 0...1)
        public var leastTrust = 0.6
        @Setting("widening of the upper clip of 0.2 at the lower end of the band; 0 = GRPO's (released code: 0.1)", 0...10)
        public var clipBonus = 0.1
        @Setting(.sequencesPerStep) public var sequencesPerStep = 32
        @Setting(.constantLearningRate, paper: "1e-6 on 8 billion parameters") public var learningRate: Float = 1e-4

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 3) }

        public func validateTogether() throws(SettingsError) {
            if writing.writer == .teacher {
                throw .outOfRange(key: "writing.writer", value: "teacher", allowed: "policy, since the writer is trained")
            }
            guard mostAgreement > writing.leastAgreement else {
                throw .conflict(
                    key: "mostAgreement", value: "\(mostAgreement)", allowed: "a higher share", other: "writing.leastAgreement",
                    otherValue: "\(writing.leastAgreement)")
            }
            if writerSteps > 0 { return }
            try refuseChanges(
                of: "requestsPerStep", "draftsPerRequest", "writerLearningRate", "repetitionWeight", "toolWeight",
                because: "with writerSteps=0 the writer is not rewarded")
        }
    }

    /// A written problem with the policy's vote on it.
    private struct Vote {
        let id: Problem.ID
        /// The problem with its label; nil if no answer leads.
        let answered: AnsweredProblem?
        /// p, the share of the responses that give the most frequent answer, or that a program accepts.
        let agreement: Double
        /// The mean number of turns with tool calls.
        let toolTurns: Double

        var uncertainty: Double { min(agreement, 1 - agreement) }
    }

    private static let mostToolTurns = 4.0
    private static let clusterThreshold = 0.5

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        let cooler = TaskDefault("recipe.temperature", "0.5", because: "a small model's samples on a file's rows rarely agree at 1")
        return family.defaults(capping: ["recipe.writing.lessons": settings.writing.lessons], levels: levels)
            + (family.isGenerated || settings.temperature != Settings().temperature ? [] : [cooler])
    }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        try settings.writing.check(on: family)
        if family.toolbox != nil { return }
        guard family.card.maximumTurns == 1 else {
            throw .outOfRange(
                key: "task", value: family.card.slug, allowed: "a task of one turn, with or without tools, since agent0 writes only prompts"
            )
        }
        do { try settings.refuseChanges(of: "toolWeight", because: "the task has no tools; add --tools") } catch {
            throw error.inGroup("recipe.")
        }
    }

    private var plan: TrainingPlan {
        TrainingPlan(sequencesPerStep: settings.sequencesPerStep, optimizer: OptimizerParameters(learningRate: settings.learningRate))
    }

    /// As if every draft were valid, and every problem in the band.
    public var budget: GenerationBudget {
        let requests = settings.writerSteps * settings.requestsPerStep, rewarded = requests * settings.draftsPerRequest
        let posed = settings.steps * settings.problemsPerStep, batch = settings.problemsPerStep * settings.samplesPerProblem
        return settings.writing.budget(drafts: rewarded + posed)
            + GenerationBudget(
                problems: requests + posed, trainedSequences: settings.steps * batch,
                optimizerSteps: settings.steps * plan.stepsPerEpoch(examples: batch),
                continuations: (rewarded + posed) * settings.samplesPerProblem, criticSequences: rewarded,
                criticSteps: settings.writerSteps,
                critics: settings.writing.lessons == 0 ? 1 : 0)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        let writer = try await writer(in: workshop)
        for step in 0..<settings.writerSteps { try await train(writer, key: workshop.seed("writer", step)) }   // C ← GRPO, E frozen
        if let copy = writer.trainable { try await workshop.keep(copy, as: ProblemWriter.role) }

        for step in 0..<settings.steps {
            guard workshop.hasTime(afterSteps: step) else { return }
            let drafts_R = try await drafts(by: writer, requests: settings.problemsPerStep, each: 1, key: workshop.seed("batch", step))
            let votes = try await votes(on: drafts_R, by: writer)                                 // p, and the majority as label
            let band = settings.writing.leastAgreement...settings.mostAgreement
            let kept = votes.compactMap(\.answered).filter { band.contains($0.agreement) }
            for vote in votes {
                await workshop.record("proposals/uncertainty", 2 * vote.uncertainty)
                await workshop.record("proposals/in_band", kept.contains { $0.problem.id == vote.id } ? 1 : 0)
                await workshop.record("proposals/tool_turns", vote.toolTurns)
            }
            await workshop.count("written/unanswered", votes.count { $0.answered == nil })
            try await workshop.keep(written: kept.map(\.problem))
            let reward_PG = try await writer.answers.rewards(of: kept.map(\.attempts), for: kept.map(\.problem))
            let examples = kept.indices.flatMap { self.examples(of: kept[$0], rewards: reward_PG[$0], group: $0) }
            try await workshop.train(on: examples, objective: ClippedSpans(), plan: plan)         // E ← ADPO
        }
    }

    /// The run's writer, which is a copy of the base even without lessons.
    private func writer(in workshop: Workshop) async throws -> ProblemWriter {
        if settings.writing.lessons > 0 { return try await ProblemWriter(settings.writing, in: workshop) }
        let copy = if let kept = try await workshop.companion(ProblemWriter.role) { kept } else { try await workshop.copy(of: .base) }
        return ProblemWriter(settings.writing, in: workshop, by: copy)
    }

    private func drafts(by writer: ProblemWriter, requests: Int, each count: Int, key: SeedTree) async throws -> [[WrittenDraft]] {
        let seeds = try await writer.workshop.problems(requests)
        let drafts_R = try await writer.drafts(of: writer.requests(like: seeds, key: key), count: count, key: key)
        for draft in drafts_R.joined() where draft.outcome != .failure(.heldOut) {
            await writer.workshop.record("proposals/valid", draft.problem == nil ? 0 : 1)
        }
        return drafts_R
    }

    /// The policy's vote on each valid draft.
    private func votes(on drafts_R: [[WrittenDraft]], by writer: ProblemWriter) async throws -> [Vote] {
        let (workshop, answers, problems) = (writer.workshop, writer.answers, drafts_R.joined().compactMap(\.problem))
        let groups_P = try await workshop.attempts(
            as: "executor", at: problems.map(\.question), samplesPerQuestion: settings.samplesPerProblem,
            options: workshop.sampling(temperature: settings.temperature))
        let isByVote = settings.writing.answering == .majority || !answers.hasProgram
        let labelling = settings.writing.with { ($0.leastAgreement, $0.answering) = (0, isByVote ? .majority : .program) }
        return try await WrittenAnswers.judging(Array(zip(problems, groups_P))) { problem, attempts in
            let answered = await answers.answered(problem, by: attempts, as: labelling), count = Double(max(1, attempts.count))
            // A tied vote gives no label, but the writer has earned its uncertainty.
            let tied = isByVote && answered == nil ? Votes(attempts.map { $0.isComplete ? workshop.blind.answer(in: $0) : nil }) : Votes([])
            let toolTurns = attempts.reduce(0) { $0 + max(0, $1.turns.count { $0.role == .policy } - 1) }
            return Vote(
                id: problem.id, answered: answered, agreement: answered?.agreement ?? (tied.ballots.first?.weight ?? 0) / count,
                toolTurns: Double(toolTurns) / count)
        }
    }

    /// Takes one GRPO step of the writer.
    private func train(_ writer: ProblemWriter, key: SeedTree) async throws {
        let drafts_R = try await drafts(by: writer, requests: settings.requestsPerStep, each: settings.draftsPerRequest, key: key)
        let votes = Dictionary(try await votes(on: drafts_R, by: writer).map { ($0.id, $0) }) { first, _ in first }
        let reward_RG = try await drafts_R.mapTogether { await rewards(of: $0, votes: votes, by: writer) }
        let examples = drafts_R.indices.flatMap { request in
            zip(drafts_R[request], groupNormalized(reward_RG[request])).filter { $1 != 0 }
                .map { $0.example(advantage: Float($1), group: request) }
        }
        guard let copy = writer.trainable, !examples.isEmpty else { return }
        try await writer.workshop.step(
            copy, on: examples, objective: GroupRelative(), optimizer: OptimizerParameters(learningRate: settings.writerLearningRate))
    }

    /// The writer's reward for each draft of a batch; nil for one like a held-out problem, about which it must learn nothing.
    private func rewards(of drafts: [WrittenDraft], votes: [Problem.ID: Vote], by writer: ProblemWriter) async -> [Double?] {
        let clustered = drafts.indices.filter { drafts[$0].problem != nil || drafts[$0].outcome == .failure(.repeated) }
        let texts = clustered.map { writer.policy.decode(drafts[$0].turns.last?.tokens ?? []) }
        var rewards = drafts.map { $0.outcome == .failure(.invalid) ? -1.0 : nil }
        for (index, share) in zip(clustered, TextClusters(texts, threshold: Self.clusterThreshold).shares) {
            let vote = drafts[index].problem.flatMap { votes[$0.id] }
            let earned = vote.map { $0.uncertainty + settings.toolWeight * min($0.toolTurns, Self.mostToolTurns) } ?? 0
            rewards[index] = earned - settings.repetitionWeight * share
            await writer.workshop.record("proposals/cluster_share", share)
        }
        for case let reward? in rewards { await writer.workshop.record("proposals/reward", reward) }
        return rewards
    }

    /// The responses to a problem in the band, with ADPO's advantages and clips.
    private func examples(of answered: AnsweredProblem, rewards: [Double?], group: Int) -> [TrainingExample] {
        let ambiguity = (settings.mostAgreement - answered.agreement) / (settings.mostAgreement - settings.writing.leastAgreement)
        let trust = 1 - (1 - settings.leastTrust) * ambiguity
        let clip = RatioClip(high: RatioClip().high + settings.clipBonus * ambiguity)
        return zip(answered.attempts, groupNormalized(rewards)).filter { $1 != 0 }.map { attempt, advantage in
            var example = TrainingExample(attempt, advantage: Float(trust * advantage), group: group)
            example.sequence.clips = example.sequence.targets.map { _ in clip }
            return example
        }
    }
}

extension Agent0: StatesOwnUse {
    static var ownUse: OwnUse {
        let run = "run agent0 \(OwnUse.Rows.answers.options) --model DIR"
        return OwnUse([
            .init(run, "train your model on problems that it writes like your rows; 'export last --problems FILE' saves them"),
            .init("\(run) --material docs", "the same with problems about your documents; --tools gives the model tools"),
        ])
    }
}

extension Agent0: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: Agent0.self,
                claim: [
                    .clause(
                        "A writer that is rewarded for the model's uncertainty sets problems nearer to its edge.", by: "finds the edge"),
                    .clause("The model learns more from them than from a frozen writer's.", by: "beats a frozen writer"),
                    .untested(
                        "Tools make writer and model improve each other over several iterations.", because: "there is one, without tools"),
                ],
                planned: [
                    "Accuracy on harder levels rises in each of three iterations above that of a fixed curriculum.",
                    "Difficulty and tool calls rise together, and without the repetition penalty the problems collapse.",
                ],
                departures: ["There is one iteration, no tool, and no ablation of the penalty or of ADPO."],
                units: [
                    "proposals/valid": .share, "proposals/uncertainty": .share, "proposals/in_band": .share, "right labels": .share,
                ],
                quantity: .meanAt8, curves: [],
                notes: [
                    "The study does not show tools, several iterations, or learning from zero data: a prelude teaches the model to write "
                        + "chains of arithmetic, levels 1 and 2.",
                    "Both arms write equally many problems for the model; the trained writer's own steps are extra.",
                    "'right labels' is the share of the majorities in the band that the verifier accepts; the recipe sees no verdict.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.023, isOtherDesign: true)
            ).comparing("agent0", with: "frozen writer").addingSeeds(upTo: 16),
            tuning: .rate("frozen writer", among: [3e-5, 1e-4, 3e-4]),
            on: WrittenArithmetic.track.with { $0.end.problems = 300 },
            criteria: [
                .baselineLearns("frozen writer", on: "mean@8"),
                .isPositive("writes valid problems", "frozen writer", on: "proposals/valid", above: 0.5, weight: .presupposed),
                .learns("agent0", on: "mean@8"),
                .exceeds("finds the edge", "agent0", over: "frozen writer", on: "proposals/uncertainty", weight: .core),
                .exceeds("beats a frozen writer", "agent0", over: "frozen writer", on: "mean@8", weight: .core),
                .exceeds("fills the band", "agent0", over: "frozen writer", on: "proposals/in_band", weight: .reported),
                .isPositive("most labels are right", "agent0", on: "right labels", above: 0.5, weight: .reported),
            ]
        ) { plain, learningRate in
            let scale = plain.scale
            let track = plain.with {
                $0.atEnd = { _, measurements in
                    measurements.addShare(ofRight: .labels, as: "right labels")
                    func sum(_ name: String) -> Double { measurements.series[name]?.values.reduce(0, +) ?? 0 }
                    // Without a valid problem there is no vote.
                    for name in ["proposals/valid", "proposals/uncertainty", "proposals/in_band"] { measurements[name] = sum(name) }
                }
            }
            let frozen = Settings().with {
                ($0.writing.examples, $0.writing.lessons, $0.writerSteps) = (0, 0, 0)
                $0.steps = scale.pick(8, quick: 1)
                $0.problemsPerStep = scale.pick(48, quick: 4)
                $0.learningRate = learningRate
            }
            let trained = frozen.with {
                ($0.writerSteps, $0.requestsPerStep, $0.writerLearningRate) = (scale.pick(8, quick: 1), scale.pick(8, quick: 2), 3e-4)
            }
            return [
                track.base,
                try track.arm(
                    "frozen writer", "learns from the problems of a writer that is not rewarded", Agent0.self, frozen,
                    budget: .own(because: "it samples no votes for a writer's reward")),
                try track.arm(
                    "agent0", "learns from the problems of a writer that is rewarded for uncertainty", Agent0.self, trained,
                    budget: .own(because: "the writer's training takes further votes")),
            ].map { $0.after(WrittenArithmetic.prelude, scale) }
        }
    }
}
