public import Randomness

/// A workshop for recipes that claim to need no verifier: questions instead of problems, attempts instead of judged episodes.
///
/// No reference and no verdict can be reached from here. The attempts are judged all the same where the task has a verifier, but only
/// for the record, so that a report can hold the recipe's own reward against the truth.
///
/// ```swift
/// let blind = workshop.blind
/// let questions = try await blind.questions(64)
/// let groups = try await blind.attempts(on: questions, samplesPerQuestion: 8, options: blind.sampling(temperature: 1))
/// let agreement = groups.map { Votes($0.map(blind.answer)).agreement ?? 0 }  // self-consistency, without a verifier
/// ```
public struct BlindWorkshop: Sendable {
    private let workshop: Workshop

    /// Whether there is time for another step; see `Workshop.hasTime(afterSteps:)`.
    package func hasTime(afterSteps steps: Int) -> Bool { workshop.hasTime(afterSteps: steps) }

    init(_ workshop: Workshop) {
        self.workshop = workshop
    }

    /// The number of the generation, from 1 up.
    public var generation: Int { workshop.generation }
    /// The root of this generation's random keys.
    public var seed: SeedTree { workshop.seed }
    /// The task that is practised.
    public var task: TaskCard { workshop.task }
    /// The policy, to encode, sample and score with; it learns through the workshop only.
    public var policy: any Policy { workshop.policy }

    /// The next training questions; see `Workshop.problems`.
    public func questions(_ count: Int) async throws -> [Question] { try await workshop.problems(count).map(\.question) }

    /// Attempts at training questions, in the order of the questions; see `Workshop.rollouts`.
    public func attempts(on questions: [Question], samplesPerQuestion: Int, options: SamplingOptions) async throws -> [[Attempt]] {
        let problems = await workshop.problems(behind: questions)
        let groups = try await workshop.rollouts(on: problems, samplesPerProblem: samplesPerQuestion, options: options)
        return groups.map { $0.map(\.attempt) }
    }

    /// As many attempts of another policy at the same questions; they are no episodes, so that nothing judges them.
    ///
    /// - Parameter key: Names the draws, with the question.
    public func attempts(
        like groups_P: [[Attempt]], by policy: any Policy, options: SamplingOptions, key: SeedTree
    ) async throws -> [[Attempt]] {
        let requests = groups_P.compactMap { group in
            group.first.map { SamplingRequest(prompt: $0.prompt, count: group.count, key: key(named: $0.question.id)) }
        }
        var drawn = zip(requests, try await continuations(of: requests, options: options, by: policy)).makeIterator()
        return groups_P.map { group in
            guard let question = group.first?.question, let (request, completions) = drawn.next() else { return [] }
            return completions.enumerated().map { member, completion in
                Attempt(
                    question: question, turns: [.environment(request.prompt), .policy(completion)],
                    response: policy.response(in: completion.tokens, to: question), stopReason: completion.stopReason,
                    origin: EpisodeOrigin(weightsHash: "", key: request.key.key, member: member))
            }
        }
    }

    /// The final answer that a response commits to; nil where it states none.
    public func answer(in attempt: Attempt) -> String? { workshop.family.answer(in: attempt.response, to: attempt.question) }

    /// Options for sampling responses to this task.
    public func sampling(temperature: Float, maximumTokens: Int = 0) -> SamplingOptions {
        workshop.sampling(temperature: temperature, maximumTokens: maximumTokens)
    }

    /// Continuations of raw prompts; see `Workshop.continuations`.
    public func continuations(
        of requests: [SamplingRequest], options: SamplingOptions, by policy: (any Policy)? = nil
    ) async throws -> [[Completion]] {
        try await workshop.continuations(of: requests, options: options, by: policy)
    }

    /// The logprobs of given tokens; see `Workshop.logprobs`.
    public func logprobs(of sequences: [ScoredSequence], under policy: (any Policy)? = nil) async throws -> [Logprobs<FullVocabulary>] {
        try await workshop.logprobs(of: sequences, under: policy)
    }

    /// Notes what was left out because it is too long; see `Workshop.countTooLong`.
    public func countTooLong(_ count: Int, as kind: TooLong) async { await workshop.countTooLong(count, as: kind) }

    /// A copy of the policy that does not learn; see `Workshop.reference`.
    public func reference(_ point: ReferencePoint) async throws -> any Policy { try await workshop.reference(point) }

    /// Whether the policy was still the base at a point; see `Workshop.isBase`.
    public func isBase(_ point: ReferencePoint) async throws -> Bool { try await workshop.isBase(point) }

    /// A second policy that learns on its own; see `Workshop.copy`.
    public func copy(of point: ReferencePoint) async throws -> Critic { try await workshop.copy(of: point) }

    /// What a judge writes to score something.
    func writtenScores(
        to requests: [SamplingRequest], options: SamplingOptions, by judge: any Policy
    ) async throws -> [[Completion]] {
        try await workshop.writtenScores(to: requests, options: options, by: judge)
    }

    /// The examples with a reference's logprobs; see `Workshop.scored`.
    public func scored(_ examples: [TrainingExample], by reference: any Policy) async throws -> [TrainingExample] {
        try await workshop.scored(examples, by: reference)
    }

    /// Brings the policy to where the schedule's training starts; see `Workshop.begin`.
    public func begin(_ schedule: RoundSchedule) async throws { try await workshop.begin(schedule) }

    /// One optimiser step; see `Workshop.step`.
    public func step(on examples: [TrainingExample], objective: any Objective, optimizer: OptimizerParameters) async throws {
        try await workshop.step(on: examples, objective: objective, optimizer: optimizer)
    }

    /// Passes over examples as planned; see `Workshop.train`.
    public func train(
        _ critic: Critic? = nil, on examples: [TrainingExample], objective: any Objective, plan: TrainingPlan
    ) async throws {
        try await workshop.train(critic, on: examples, objective: objective, plan: plan)
    }

    /// Records a figure of the generation.
    public func record(_ name: String, _ value: Double) async { await workshop.record(name, value) }

    /// Tells the record which attempts were chosen to learn from: it alone knows how many of them are right.
    public func recordSelection(_ attempts: [Attempt]) async { await workshop.recordSelection(attempts.map(\.origin)) }

    /// Tells the record the recipe's own rewards, which it holds against the truth.
    public func recordRewards(_ rewards: [(attempt: Attempt, reward: Double)]) async {
        await workshop.recordRewards(rewards.map { ($0.attempt.origin, $0.reward) })
    }
}

extension Workshop {
    /// This workshop for recipes that claim to need no verifier.
    public nonisolated var blind: BlindWorkshop { BlindWorkshop(self) }
}

/// Keeps what only evaluations may see out of learning, by two independent checks: the split that a problem's content decides, and
/// the tokens of the prompt, which tell even where a sequence is attributed to the wrong problem.
struct HeldOutGuard: Sendable {
    /// The prompts as tokens, with their texts.
    private let prompts: [[TokenID]: String]
    private let lengths: Set<Int>
    private let longest: Int
    /// Digests of the prompts, so that a context is read once however many lengths they have; what a digest lets through is compared.
    private let digests: Set<Int>

    /// A guard that knows the prompts of all problems of the run's evaluations.
    init(prompts: [(tokens: [TokenID], text: String)] = []) {
        self.prompts = Dictionary(prompts.map { ($0.tokens, $0.text) }, uniquingKeysWith: { first, _ in first })
        lengths = Set(prompts.map(\.tokens.count))
        longest = lengths.max() ?? 0
        digests = Set(
            prompts.map { prompt in
                var hasher = Hasher()
                for token in prompt.tokens { hasher.combine(token) }
                return hasher.finalize()
            })
    }

    /// Passes only questions of the training split.
    ///
    /// - Throws: `WorkshopError.heldOutLeak` for any other.
    func check(_ question: Question) throws(WorkshopError) {
        guard question.split == .train else { throw .heldOutLeak(problem: question.id, split: question.split) }
    }

    /// Passes only sequences that come from training problems.
    ///
    /// The whole sequence is read, whatever of it is called context. One that goes on after a held-out prompt is a leak too, unless the
    /// training problem's own prompt begins in the same way.
    /// - Throws: `WorkshopError.heldOutLeak` or `WorkshopError.heldOutPrompt`.
    func check(_ example: TrainingExample) throws(WorkshopError) {
        try check(example.question)
        let (context, targets) = (example.sequence.context, example.sequence.targets)
        let beginning = context.prefix(longest) + targets.prefix(max(0, longest - context.count))
        var hasher = Hasher()
        for (index, token) in beginning.enumerated() {
            hasher.combine(token)
            let length = index + 1
            guard lengths.contains(length), digests.contains(hasher.finalized), let text = prompts[Array(beginning.prefix(length))] else {
                continue
            }
            if length != context.count && example.question.prompt.hasPrefix(text) { continue }
            throw .heldOutPrompt(problem: example.question.id)
        }
    }
}

extension Hasher {
    /// The digest so far; more can be combined afterwards.
    fileprivate var finalized: Int {
        let copy = self
        return copy.finalize()
    }
}

/// Why a generation had to be abandoned.
public enum WorkshopError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The task has no more training problems on the run's levels.
    case noProblems(task: String)
    /// A method needs questions with answers to choose from, and the task's are open.
    case noChoices(task: String)
    /// A problem that only evaluations may see was about to be learned from.
    case heldOutLeak(problem: String, split: Split)
    /// A sequence labelled as training data begins with the prompt of a problem that only evaluations may see.
    case heldOutPrompt(problem: String)
    /// The verifier failed on too many responses for its other verdicts to be trusted.
    case tooManyUnscorable(unscorable: Int, verdicts: Int, reason: String)
    /// The policy was not let answer too many problems for the rest to say what it solves.
    case tooManyUnanswered(unanswered: Int, problems: Int, reason: String)
    /// The objective reads what a sequence does not carry.
    case missingInput(ObjectiveRequirement, problem: String)
    /// Several gradients in a row were not finite.
    case gradientNotFinite(stepsInARow: Int)

    /// One sentence for people.
    public var description: String {
        switch self {
        case .noProblems(let task):
            "task '\(task)' has no more training problems on the chosen levels; choose more levels or fewer problems"
        case .noChoices(let task):
            "task '\(task)' asks open questions, and this recipe needs some with answers to choose from, such as those of task choice"
        case .heldOutLeak(let problem, let split):
            "problem \(problem) is \(split.rawValue) and must not be learned from; take training problems from the workshop"
        case .heldOutPrompt(let problem):
            "a sequence attributed to training problem \(problem) has the prompt of a held-out or sealed problem"
        case .tooManyUnscorable(let unscorable, let verdicts, let reason):
            "the verifier could not judge \(unscorable) of \(counted(verdicts, "response")) (the last: \(reason)); mend the verifier or "
                + "the task"
        case .tooManyUnanswered(let unanswered, let problems, let reason):
            "\(unanswered) of \(counted(problems, "problem")) got no response, which is more than an evaluation may lack (the "
                + "last: \(reason))"
        case .missingInput(let requirement, let problem):
            "the objective needs \(requirement.rawValue), which a sequence of problem \(problem) does not carry"
        case .gradientNotFinite(let steps):
            "the gradient was not finite in \(counted(steps, "step")) in a row; lower the learning rate"
        }
    }
}
