import Autodidact
import Foundation
import Randomness
import TaskLibrary
import TestSupport
import Testing

@testable import Systems

extension BudgetCase {
    static let replayAndBlame = [
        BudgetCase(ReMix.self, "mixed") { ($0.steps, $0.problemsPerStep) = (4, 8) },
        BudgetCase(ReMix.self, "naive reuse, in several conversations", on: TwoCallTask()) {
            ($0.steps, $0.problemsPerStep, $0.centresClip, $0.klCoefficient) = (4, 8, false, 0)
        },
        BudgetCase(SPEAR.self, "in an environment", on: LetterChainTask()) { ($0.steps, $0.problemsPerStep, $0.ageLimit) = (4, 8, 2) },
        BudgetCase(SPEAR.self, "without replay") { ($0.steps, $0.problemsPerStep, $0.imitation) = (2, 8, 0) },
        BudgetCase(NExTSearch.self, "by call", on: TwoCallTask()) { ($0.problems, $0.sequencesPerStep) = (10, 8) },
    ]
}

/// An agent's task of two conversations: the letter of a `LetterTask`, then "H"; the feedback names the first wrong call.
private struct TwoCallTask: TaskFamily {
    /// The feedback with which every episode fails; nil to judge the letters.
    var feedback: String?

    let card = TaskCard(
        slug: "two-calls", summary: "two letters", levels: [TaskLevel(1, "two")], defaultLevels: [1], maximumResponseTokens: 2,
        maximumTurns: 2)
    var verifier: any Verifier { LetterTask().verifier }

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream { LetterTask().problems(split, levels: levels, key: key) }
    func environment(for problem: Problem) -> any Environment { Calls(problem: problem, feedback: feedback) }

    private struct Calls: ExternalEnvironment {
        let problem: Problem
        let feedback: String?
        var first: String?

        mutating func reset() async -> Transition { .call(ModelCall(AskedConversation([ConversationTurn(.user, problem.prompt)]))) }

        mutating func step(_ action: Action) async -> Transition {
            guard let first else {
                first = action.text
                return .call(ModelCall(AskedConversation([ConversationTurn(.user, "0H")])))
            }
            let fault = feedback ?? (first != problem.reference ? "call 1" : action.text != "h" ? "call 2" : nil)
            return .outcome(fault.map { .wrong($0) } ?? .correct)
        }
    }
}

/// Generations on a scripted policy, of which each gets the companions of the one before.
private final class Course {
    let policy = ScriptedPolicy(contextLength: 512)
    let family: any TaskFamily
    private let base: PolicySnapshot
    private var last: Workshop?

    init(on family: any TaskFamily = TwoCallTask()) async throws { (self.family, base) = (family, try await policy.snapshot()) }

    func workshop() async throws -> Workshop {
        let number = (last?.generation ?? 0) + 1
        let workshop = try Workshop(
            policy: policy, generation: number, seed: SeedTree(root: 7)("generation", number), family: family,
            start: try await policy.snapshot(), base: base, budget: GenerationBudget(),
            meter: PhaseMeter(clock: ManualClock()))
        await workshop.equip(companions: CompanionShelf(await last?.keptCompanions ?? []), teacher: nil)
        last = workshop
        return workshop
    }

    @discardableResult
    func follow(_ recipe: some Recipe) async throws -> Workshop {
        let workshop = try await workshop()
        try await workshop.follow(recipe)
        return workshop
    }

    func rollBack() async throws { try await policy.restore(base) }

    func episodes(problems: Int = 8) async throws -> [[Episode]] {
        let workshop = try await workshop()
        return try await workshop.practise(problems: problems, samplesPerProblem: 8, options: workshop.sampling(temperature: 1))
    }

    func stored(_ episode: Episode, as verdict: Verdict? = nil, step: Int = 0) throws -> ReplayEpisode {
        try #require(try ReplayEpisode(episode.judged(verdict ?? episode.verdict), step: step, group: 0, by: policy))
    }
}

extension Episode {
    fileprivate func judged(_ verdict: Verdict) -> Episode {
        Episode(problem: problem, turns: turns, response: response, stopReason: stopReason, verdict: verdict, origin: origin)
    }
}

@Suite("ReplayBuffer")
struct ReplayBufferTests {
    @Test("a stored episode gives the sequence that was sampled, with all its conversations, and holds no text")
    func roundTrip() async throws {
        let course = try await Course(), episode = try await course.episodes()[0][0]
        let json = try JSONEncoder().encode(try course.stored(episode))
        let example = try JSONDecoder().decode(ReplayEpisode.self, from: json).example(advantage: 0.5, for: course.policy)
        let (stored, sampled) = (example.sequence, TrainingExample(episode).sequence)
        #expect(stored.context == sampled.context && stored.targets == sampled.targets && stored.mask == sampled.mask)
        #expect(stored.behavior == sampled.behavior && stored.restarts == sampled.restarts && stored.restarts.count == 1)
        #expect(example.question == episode.problem.question && Set(stored.advantages) == [0.5])
        #expect(!String(decoding: json, as: UTF8.self).contains(episode.problem.prompt))
    }

    @Test("an unscorable episode is not stored")
    func unscorable() async throws {
        let course = try await Course(), episode = try await course.episodes()[0][0]
        #expect(try ReplayEpisode(episode.judged(.unscorable(reason: "crash")), step: 0, group: 0, by: course.policy) == nil)
    }

    @Test("episodes leave once they are older than the limit")
    func ageLimit() async throws {
        let course = try await Course(), episode = try await course.episodes()[0][0]
        var buffer = ReplayBuffer()
        for step in 0..<5 { buffer.advance(adding: [try course.stored(episode, step: step)], ageLimit: 2) }
        #expect(buffer.episodes.map(buffer.age) == [2, 1])
    }

    @Test("the next generation inherits it, unless the candidate was rolled back to the base")
    func inherited() async throws {
        let course = try await Course(on: LetterTask())
        try await course.follow(ReMix(settings: ReMix.Settings().with { ($0.steps, $0.problemsPerStep) = (3, 10) }))
        let next = try await course.workshop(), buffer = try await next.replayBuffer()
        #expect(buffer.step == 3 && buffer.episodes.count == 2 * 6 * 8)
        try await next.keep(value: buffer, as: ReplayBuffer.role)
        try await course.rollBack()
        #expect(try await course.workshop().replayBuffer() == ReplayBuffer())
    }
}

@Suite("ReMix")
struct ReMixTests {
    @Test("replay replaces fresh problems, also across generations, until the reincarnation")
    func mixing() async throws {
        let course = try await Course(on: LetterTask())
        let recipe = ReMix(settings: ReMix.Settings().with { ($0.steps, $0.problemsPerStep, $0.mixedSteps) = (2, 10, 4) })
        var spent: [[Int]] = []
        for _ in 1...3 {
            let used = try await course.follow(recipe).spent
            spent.append([used.problems, used.optimizerSteps])
        }
        #expect(spent == [[10 + 6, 4], [6 + 6, 4], [10 + 10, 2]])
    }

    @Test("a replayed token keeps its sampler's logprob, and only a range around 1 clips it before any update", arguments: [true, false])
    func centre(centresClip: Bool) async throws {
        let course = try await Course()
        let old_P = try await course.episodes(problems: 40).map { try $0.map { try course.stored($0) } }
        try await course.follow(GRPO(settings: GRPO.Settings().with { ($0.steps, $0.learningRate) = (5, 0.2) }))
        let recipe = ReMix(settings: ReMix.Settings().with { ($0.centresClip, $0.klCoefficient) = (centresClip, 0) })
        let batch = try await recipe.batch(fresh: [], replayed: old_P, anchor: nil, step: 0, in: try await course.workshop()).map(
            \.sequence)
        #expect(!batch.isEmpty && Set(batch.map(\.behavior)).isSubset(of: old_P.joined().map(\.behavior)))
        let now = try await course.policy.logprobs(ofEpisodes: batch.map { ScoredSequence($0) })
        let clipped = try #require(recipe.objective.evaluate(TrainingBatch(batch), policy: now).metrics["clip_ratio/region_mean"])
        #expect(centresClip ? clipped == 0 : clipped > 0.1)
    }

    @Test("the penalty's slope is the convex combination of those towards both anchors")
    func convex() {
        let recipe = ReMix(settings: ReMix.Settings().with { $0.klCoefficient = 1 })
        let sequence = TrainingSequence(
            context: [1], targets: [2], advantages: [0.5], behavior: Logprobs([-1]),
            reference: Logprobs([ReMix.mixture(of: -2, and: -0.5, share: 0.7)]))
        let slope = recipe.objective.evaluate(TrainingBatch([sequence]), policy: [Logprobs([-1])]).slopes[0][0]
        let (anchor, previous) = (1 - exp(-1.0), 1 - exp(0.5))
        #expect(abs(Double(slope) - (0.7 * anchor + 0.3 * previous - 0.5)) < 1e-6)
        #expect([0, 50, 51, 61, 500].map { (ReMix.anchorShare(atStep: $0) * 10).rounded() } == [10, 10, 9, 8, 5])
    }
}

@Suite("SPEAR")
struct SPEARTests {
    @Test("a win counts by its excess over the median, once the buffer is full or old")
    func recalibration() async throws {
        let course = try await Course(), episode = try await course.episodes()[0][0], workshop = try await course.workshop()
        let wins = try [Verdict.correct, .wrong(score: 0.5, feedback: "")].map { try course.stored(episode, as: $0) }
        let (patient, means) = (SPEAR(settings: SPEAR.Settings().with { $0.ageLimit = 2 }), [0, 0.5, 1, 1])
        var buffer = ReplayBuffer()
        buffer.advance(adding: wins, ageLimit: 2)
        var full = buffer
        let small = SPEAR(settings: SPEAR.Settings().with { ($0.problemsPerStep, $0.samplesPerProblem) = (1, 2) })
        #expect(await small.replay(from: &full, above: [0], in: workshop).map(\.advantage) == [1, 0.5])
        #expect(await patient.replay(from: &buffer, above: means, in: workshop).isEmpty && buffer.episodes.count == 2)
        buffer.advance(adding: [], ageLimit: 2)
        #expect(await patient.replay(from: &buffer, above: means, in: workshop).map(\.advantage) == [0.25] && buffer.episodes.isEmpty)
    }

    @Test("the bonus counts the answered turns, and fades to nothing")
    func bonus() async throws {
        let recipe = SPEAR(settings: SPEAR.Settings()), episode = try await Course().episodes()[0][0]
        #expect([0, 10, 20, 99].map { (recipe.bonus(of: episode, atStep: $0) * 1000).rounded() } == [50, 25, 0, 0])
        #expect(recipe.bonus(of: try await Course(on: LetterTask()).episodes()[0][0], atStep: 0) == 0)
    }

    @Test("a changed bonus is refused on a task of one turn")
    func singleTurn() throws {
        let recipe = SPEAR(settings: SPEAR.Settings().with { $0.bonus = 0.01 })
        #expect(throws: SettingsError.noEffect(key: "recipe.bonus", because: "episodes of one turn earn no bonus")) {
            try recipe.checkSettings(on: LetterTask(), levels: [])
        }
        try recipe.checkSettings(on: TwoCallTask(), levels: [])
    }

    @Test("no more than the stated share of tokens is left out, and only unlikely tokens of failures or likely ones of wins")
    func covariance() async throws {
        let course = try await Course(), episodes = try await course.episodes().joined().map { try course.stored($0) }
        let weighed = episodes.enumerated().map { (episode: $1, advantage: $0.isMultiple(of: 2) ? 4.0 : -4) }
        let examples = await SPEAR(settings: SPEAR.Settings().with { $0.covarianceShare = 0.1 })
            .examples(of: weighed, weight: 1, key: SeedTree(root: 1), in: try await course.workshop())
        let logprobs = episodes.flatMap { episode in episode.sampled.compactMap { episode.behavior?.values[$0] } }.map(Double.init)
        var skipped: [Double] = []
        for (episode, sequence) in zip(weighed, examples.map(\.sequence)) {
            let logprob_T = try #require(sequence.behavior).values
            for t in episode.episode.sampled where sequence.advantages[t] == 0 {
                skipped.append(episode.advantage * (Double(logprob_T[t]) - logprobs.mean))
            }
        }
        #expect(skipped.count == logprobs.count / 10 && skipped.allSatisfy { $0 > 0.5 })
    }

    @Test("an agent learns from replayed wins, whose schedule continues in the next generation")
    func learning() async throws {
        let course = try await Course()
        let recipe = SPEAR(
            settings: SPEAR.Settings().with {
                ($0.steps, $0.problemsPerStep, $0.imitationSteps, $0.ageLimit, $0.learningRate) = (10, 32, 10, 2, 0.1)
            })
        let (first, second) = (try await course.follow(recipe).metrics, try await course.follow(recipe).metrics)
        #expect(try #require(first["imitation/weight"]) < 0.5 && second["imitation/weight"] == 1)
        #expect(try #require(second["replay/share"]) > 0 && #require(second["reward"]) > #require(first["reward"]) + 0.1)
    }
}

@Suite("NExT-Search")
struct NExTSearchTests {
    @Test(
        "feedback names a call only at its beginning",
        arguments: [
            ("call 2", 2), (" Call 1: no such city", 1), ("call 2.", 2), ("recall 2", nil), ("call 2nd", nil), ("see call 2", nil),
            ("", nil),
        ]
            as [(String, Int?)])
    func convention(feedback: String, call: Int?) async throws {
        let episode = try await Course().episodes(problems: 1)[0][0]
        #expect(try NExTSearch.blamedCall(in: episode.judged(.wrong(feedback))) == call)
        #expect(try NExTSearch.blamedCall(in: episode.judged(.correct(score: 1, feedback: feedback))) == nil)
    }

    @Test("a call that the episode did not make is an error", arguments: ["call 0", "call 3", "call 99999999999999999999"])
    func unknown(feedback: String) async throws {
        let course = try await Course(on: TwoCallTask(feedback: feedback))
        let error = await #expect(throws: NExTSearch.UnknownCall.self) { try await course.follow(NExTSearch(settings: Self.settings)) }
        #expect(error?.description.contains("'\(feedback)'") == true && error?.description.contains("2 model calls") == true)
    }

    @Test("a blamed call is trained after its own conversation, or after the earlier turns that it continues")
    func example() async throws {
        let apart = try await Course().episodes()[0][0], continued = try await Course(on: LetterChainTask()).episodes()[0][0]
        for (episode, context) in [(apart, 2...2), (continued, 0...2)] {
            let sequence = NExTSearch.example(of: episode, blaming: 2).sequence
            #expect(sequence.context == episode.turns[context].flatMap(\.tokens) && sequence.targets == episode.turns[3].tokens)
            #expect(sequence.reward == 0 && sequence.restarts.isEmpty)
        }
    }

    @Test("blame by call leaves the other call's answers alone, and thumbs do not", arguments: NExTSearch.Blame.allCases)
    func spared(blame: NExTSearch.Blame) async throws {
        // Replies have one token, so only the first call continues an "A"; no episode is praised.
        let course = try await Course(on: TwoCallTask(feedback: "call 2"))
        let answer = [ScoredSequence(context: try course.policy.encode("A"), targets: try course.policy.encode("a"))]
        let before = try await course.policy.logprobs(of: answer)
        let workshop = try await course.follow(NExTSearch(settings: Self.settings.with { $0.blame = blame }))
        let after = try await course.policy.logprobs(of: answer)
        #expect(await workshop.metrics["blame/named"] == (blame == .call ? 1 : 0))
        #expect((after == before) == (blame == .call))
    }

    @Test("the staged task names the first wrong call, and keeps its stages in one split")
    func staged() async throws {
        let task = StagedTask()
        var (stream, sums) = (task.problems(.sealed, levels: [], key: SeedTree(root: 1)), [Problem]())
        let problem = try #require(stream.next(1).first), lines = problem.prompt.split(separator: "\n").map(String.init)
        for line in [lines[0], lines[2]] { sums.append(try #require(ArithmeticFamily().problem(asking: line))) }
        #expect(problem.split == .sealed && sums.allSatisfy { $0.split == .sealed })
        let references = problem.reference.split(separator: "\0").map(String.init)
        let sentence = Problem(task: "translation", canonical: lines[1], prompt: lines[1] + "\n", reference: references[1], level: 2)
        let right =
            ArithmeticFamily().knownTurns(for: sums[0]) + TranslationFamily().knownTurns(for: sentence)
            + ArithmeticFamily().knownTurns(for: sums[1])
        for wrong in 1...4 {
            var environment = task.environment(for: problem), transition = await environment.reset()
            for (call, text) in zip(1..., right) { transition = await environment.step(Action(call < wrong ? text : "?")) }
            let verdict = try #require(transition.outcome)
            #expect(wrong == 4 ? verdict.isCorrect : verdict.feedback.hasPrefix("call \(wrong): "))
        }
        #expect(await task.verifier.verdict(on: right[2], for: problem).isCorrect)
    }

    private static let settings = NExTSearch.Settings().with { ($0.problems, $0.maximumTokens, $0.learningRate) = (24, 1, 0.05) }
}
