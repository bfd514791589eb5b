public import Autodidact
import TaskLibrary
import Texts

/// Feedback by stage: if a verdict names the model call at fault, only that call is blamed.
///
/// A thumbs-down on the final answer of a pipeline also blames the stages that worked. Feedback that begins with `call 2` blames the
/// episode's second model call alone; any other wrong verdict blames all calls, and a correct one praises all.
public struct NExTSearch: Recipe {
    public static let card = RecipeCard(
        slug: "next-search", name: "NExT-Search", family: "AgentsMemory",
        paper: "NExT-Search: Rebuilding User Feedback Ecosystem for Generative AI Search (Dai et al.)", arxiv: "2505.14680",
        summary: "learn from thumbs up and down; feedback that begins with 'call 2' blames only that model call",
        needs: [.logprobs, .training, .snapshots], interaction: .environment)

    public static let departures = [
        "The paper is a proposal without a loss or an experiment. The loss is that of KTO (arXiv:2402.01306), with balanced weights and "
            + "a reference point of 0.",
        "Feedback only names the stage at fault; the paper's users also edit a stage's output, and the pipeline runs again from there.",
        "The stages are the model calls of one policy. No retriever is trained, and no model simulates the user's feedback.",
    ]

    public static let metrics = [
        MetricCard(
            "blame/named", "share", "wrong episodes whose feedback names a model call; at 0 only thumbs are learned from",
            healthy: "above 0", remedy: "begin the feedback with `call N`"),
        MetricCard("blame/call", "number", "mean number of the named calls, from 1"),
    ]

    /// The part of a wrong episode that is blamed.
    public enum Blame: String, Sendable, Hashable, Codable, CaseIterable {
        /// The call that the feedback names, or all if it names none.
        case call
        /// All calls.
        case episode
    }

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting("the blamed part of a wrong episode: call = the one that the feedback names, if any; episode = all calls")
        public var blame = Blame.call
        @Setting(.problems) public var problems = 300
        @Setting(.samplesPerProblem) public var samplesPerProblem = 4
        @Setting(.temperature) public var temperature: Float = 1
        @Setting(.maximumTokens) public var maximumTokens = 0
        @Setting(.beta) public var beta = 0.3
        @Setting(.epochs) public var epochs = 1
        @Setting(.sequencesPerStep) public var sequencesPerStep = 32
        @Setting(.learningRate) public var learningRate: Float = 1e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 3

        public init() {}
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var budget: GenerationBudget {
        let episodes = settings.problems * settings.samplesPerProblem
        return .rollouts(problems: settings.problems, samples: settings.samplesPerProblem) + .reference(scoring: episodes)
            + .training(episodes, by: settings.plan)
    }

    public func improve(in workshop: Workshop) async throws {
        var examples: [TrainingExample] = []
        for episode in try await workshop.practise(settings).joined() where episode.verdict.reward != nil {
            let call = settings.blame == .call ? try Self.blamedCall(in: episode) : nil
            if !episode.verdict.isCorrect { await workshop.record("blame/named", call == nil ? 0 : 1) }
            if let call { await workshop.record("blame/call", Double(call)) }
            examples.append(Self.example(of: episode, blaming: call))
        }
        examples.removeAll { $0.sequence.trainedTokens == 0 }
        await workshop.record("lessons/kept", Double(examples.count))
        if examples.isEmpty { return }
        let objective = KTO(settings: KTO.Settings().with { $0.beta = settings.beta }).objective(for: examples)
        let scored = try await workshop.scored(examples, by: try await workshop.reference(.generationStart))
        try await workshop.train(on: scored, objective: objective, plan: settings.plan)
    }

    /// The number, from 1, of the model call that the feedback on a wrong episode names; nil if it names none.
    static func blamedCall(in episode: Episode) throws(UnknownCall) -> Int? {
        guard case .wrong(_, let feedback) = episode.verdict,
            let digits = feedback.prefixMatch(of: /\s*call +([0-9]+)(?!\w)/.ignoresCase())?.1
        else { return nil }
        let calls = episode.policyTurns.count
        guard let call = Int(digits), call >= 1, call <= calls else {
            throw UnknownCall(problem: episode.problem.id, feedback: feedback, calls: calls)
        }
        return call
    }

    /// An episode with its label as reward; if a call is blamed, the earlier turns are its context and the later ones are left out.
    static func example(of episode: Episode, blaming call: Int?) -> TrainingExample {
        guard let call else { return TrainingExample(episode, reward: episode.verdict.isCorrect ? 1 : 0) }
        let place = episode.turns.indices.filter { episode.turns[$0].role == .policy }[call - 1]
        let spans = episode.turns[..<place].map { Span($0, as: .context) } + [Span(episode.turns[place])]
        return TrainingExample(SpanSample(question: episode.problem.question, spans: spans), reward: 0)
    }

    /// The error for feedback that names a model call which its episode did not make.
    public struct UnknownCall: Error, Hashable, Sendable, CustomStringConvertible {
        let problem: Problem.ID
        let feedback: String
        let calls: Int

        /// The error message.
        public var description: String {
            "the feedback '\(feedback.shown)' on problem \(problem) names a call that is not among the episode's "
                + "\(counted(calls, "model call")); count the answered calls of each episode from 1"
        }
    }
}

extension NExTSearch: Studied {
    public static var study: any Study {
        let task = StagedTask(), (weak, sound) = ("weak stage mean@8", "sound stage mean@8")
        let byStage = StudyArm.measuring(
            [("weak stage", task.weak.family, [task.weak.level]), ("sound stage", task.sound.family, [task.sound.level])], problems: 100)
        return ComparisonStudy(
            StudyCard(
                of: NExTSearch.self,
                claim: [
                    .clause(
                        "With equally many verdicts, naming the stage at fault improves a pipeline more than thumbs.", by: "beats thumbs"),
                    .clause("It repairs the broken stage faster.", by: "repairs the weak stage"),
                    .clause("It does no more harm to the stages that work.", by: "spares the sound stages"),
                ],
                planned: [
                    "Feedback by stage beats thumbs at an equal number of verdicts, above all on the broken stage.",
                    "A simulated user adds to it while its feedback is precise.",
                ],
                departures: ["There is no simulated user, and every wrong episode names its first wrong stage, without error."],
                units: [weak: .share(ofProblems: 100), sound: .share(ofProblems: 100)], quantity: .meanAt8,
                curves: [StudyQuantity("reward", title: "share of correct training episodes")],
                notes: [
                    "The study shows nothing about search or real users, and the paper states no result: the claim is ours.",
                    "An episode is three model calls in separate conversations: a sum, a translation and another sum. All must be right, "
                        + "and no stage reads another's output.",
                    "The broken stage is one that the base is poor at: it solves 36 % of the translations and 82 % of the sums.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.partly, shows: 0.015, isOtherDesign: true)
            ).comparing("by stage", with: "thumbs").addingSeeds(upTo: 16),
            tuning: .rate("thumbs", among: [3e-5, 1e-4, 3e-4]),
            isThesis: true,
            criteria: [
                .baselineLearns("thumbs", on: "mean@8"),
                .learns("by stage", on: "mean@8"),
                .exceeds("beats thumbs", "by stage", over: "thumbs", on: "mean@8", weight: .core),
                .exceeds("repairs the weak stage", "by stage", over: "thumbs", on: weak, weight: .core),
                .holdsUp("spares the sound stages", "by stage", against: "thumbs", on: sound, within: 0.02, weight: .required),
            ]
        ) { scale, learningRate in
            let course = StudyCourse(
                task, generations: scale.pick(2, quick: 1),
                evaluation: EvaluationSettings(problems: scale.pick(80, quick: 4), samplesPerProblem: 8),
                curve: EvaluationSettings(problems: scale.pick(10, quick: 2), samplesPerProblem: 4))
            let byCall = Settings().with {
                $0.problems = scale.pick(100, quick: 4)
                $0.learningRate = learningRate
            }
            return [
                .base(along: course, atEnd: byStage),
                try .training(
                    "thumbs", "a wrong episode blames all its calls", NExTSearch.self, byCall.with { $0.blame = .episode }, along: course,
                    atEnd: byStage),
                try .training("by stage", "it blames the call at fault", NExTSearch.self, byCall, along: course, atEnd: byStage),
            ]
        }
    }
}
