import Autodidact
import Randomness
import TestSupport
import Testing

@testable import Systems

/// The workshop after one generation of a recipe.
private func generation<R: Recipe>(
    _ number: Int = 1, of recipe: R.Type, on family: any TaskFamily, by policy: RecordingReplier, teacher: (any Policy)? = nil,
    _ change: (inout R.Settings) -> Void
) async throws -> Workshop {
    var settings = R.Settings()
    change(&settings)
    try settings.validate()
    let recipe = R(settings: settings), start = policy.snapshot()
    let workshop = try Workshop(
        policy: policy, generation: number, seed: SeedTree(root: 1)("generation", number), family: family, start: start, base: start,
        budget: recipe.budget, meter: PhaseMeter(clock: ManualClock()))
    await workshop.equip(companions: CompanionShelf(), teacher: teacher)
    try await workshop.follow(recipe)
    return workshop
}

private func problem(_ name: String) -> Problem { Problem(id: name, task: "letter", prompt: name, reference: "", level: 1, split: .train) }

/// The task of judging these lists of responses, each to a training problem `q0`, `q1`, ….
private func task(_ question: JudgeQuestion, _ responses: [KnownResponse]...) -> JudgingTask {
    JudgingTask(
        LetterTask(), asking: question, cases: responses.enumerated().map { JudgingCase($1, to: problem("q\($0)"), asking: question) })
}

private let right = KnownResponse("fine", isCorrect: true), wrong = KnownResponse("poor", isCorrect: false, feedback: "it is\ntoo short")

@Suite("Self-rationalization")
struct SelfRationalizationTests {
    private let verdicts = JudgeQuestion(.verdict, reasonTokens: 20)

    private func pairs(
        of replies: [String], on task: JudgingTask, _ change: (inout SelfRationalization.Settings) -> Void = { _ in }
    ) async throws -> (chosen: Set<String>, rejected: Set<String>) {
        let policy = RecordingReplier { replies[$1] }
        _ = try await generation(2, of: SelfRationalization.self, on: task, by: policy) {
            ($0.problems, $0.samplesPerProblem) = (1, replies.count)
            change(&$0)
        }
        return (Set(policy.trained.filter { $0.reward == 1 }.map(\.reply)), Set(policy.trained.filter { $0.reward == 0 }.map(\.reply)))
    }

    @Test("the truth chooses the right judgement, and the majority the frequent one although it is wrong")
    func selections() async throws {
        let replies = ["a\nyes", "a\nyes", "b\nno", "unreadable"], judged = task(verdicts, [wrong])
        #expect(try await pairs(of: replies, on: judged) == (["b\nno"], ["a\nyes", "unreadable"]))
        #expect(try await pairs(of: replies, on: judged) { $0.selection = .majority } == (["a\nyes"], ["b\nno", "unreadable"]))
        #expect(try await pairs(of: ["a\nyes", "b\nno"], on: judged) { $0.selection = .majority } == ([], []))
    }

    @Test("the meta-judge prefers the judgement that it scores highest")
    func metaJudge() async throws {
        let found = try await pairs(of: ["bad\nno", "good\nyes"], on: task(verdicts, [wrong])) { $0.selection = .metaJudge }
        #expect(found == (["good\nyes"], ["bad\nno"]))
    }

    @Test("a wrong score within the margin of the chosen one is not rejected")
    func margin() async throws {
        let judged = task(JudgeQuestion(.score, reasonTokens: 20), [right])
        #expect(try await pairs(of: ["a\n100", "b\n80", "c\n40"], on: judged) == (["a\n100"], ["c\n40"]))
        let recipe = SelfRationalization(settings: SelfRationalization.Settings().with { $0.margin = 0.5 })
        #expect(throws: SettingsError.self) { try recipe.checkSettings(on: task(verdicts, [right]), levels: []) }
    }

    @Test("the seed judge learns its own right judgements, and else the verifier's message")
    func seeds() async throws {
        let policy = RecordingReplier { _, _ in "mine\nyes" }
        let workshop = try await generation(of: SelfRationalization.self, on: task(verdicts, [right], [wrong]), by: policy) { _ in }
        #expect(Set(policy.trained.map(\.reply)) == ["mine\nyes", "it is too short\nno"])
        #expect(await [workshop.metrics["seeds/kept"], workshop.metrics["seeds/sampled"]] == [2, 0.5])
    }

    @Test("a teacher's wrong judgements are not learned")
    func teacher() async throws {
        let (policy, teacher) = (RecordingReplier { _, _ in "" }, RecordingReplier { _, _ in "taught\nno" })
        _ = try await generation(of: SelfRationalization.self, on: task(verdicts, [right], [wrong]), by: policy, teacher: teacher) {
            $0.seeds.source = .teacher
        }
        #expect(policy.trained.allSatisfy { $0.context.contains("poor") } && Set(policy.trained.map(\.reply)) == ["taught\nno"])
    }

    @Test("a message loses words until it fits, and the judgement stays")
    func longMessages() {
        func reply(_ tokens: Int) -> String {
            JudgingCase([wrong], to: problem("q"), asking: JudgeQuestion(reasonTokens: tokens)).reasonedReply { $0.utf8.count }
        }
        #expect([reply(9), reply(1), reply(0)] == ["it is too\nno", "no", "no"])
    }
}

@Suite("SPCT")
struct SPCTTests {
    private let scores = JudgeQuestion(.scores, reasonTokens: 40)

    @Test("fine-tuning drops easy cases, and learns a hinted judgement without its hint")
    func rejectiveFineTuning() async throws {
        let policy = RecordingReplier { prompt, member in
            if prompt.hasPrefix("q0") { return "easy\n90 10" }
            if prompt.hasPrefix("q1") { return member == 2 ? "rare\n90 10" : "tie\n50 50" }
            return prompt.hasPrefix("q2") && prompt.hasSuffix("Hint: B is better.\n") ? "hinted\n10 90" : "never\n90 10"
        }
        _ = try await generation(
            of: SPCT.self, on: task(scores, [right, wrong], [right, wrong], [wrong, right], [wrong, right]), by: policy
        ) { _ in }
        #expect(Set(policy.trained.map(\.reply)) == ["rare\n90 10", "hinted\n10 90", "A: it is too short\nB: no fault\n0 100"])
        #expect(!policy.trained.contains { $0.context.contains("Hint") })
    }

    @Test("only a strictly higher score for the better response has an advantage")
    func rule() async throws {
        let replies = ["a\n60 50", "b\n50 50", "c\n10 90", "unreadable"], policy = RecordingReplier { replies[$1] }
        _ = try await generation(2, of: SPCT.self, on: task(scores, [right, wrong]), by: policy) { ($0.steps, $0.problemsPerStep) = (1, 1) }
        #expect(policy.trained.map { $0.advantage ?? 0 > 0 } == [true, false, false, false])
    }

    @Test("a sum follows the size of the leads where a vote follows their number")
    func sumsAndVotes() {
        let figures = SPCT.figures(
            of: [[[0.1, 0.9], [0.6, 0.5], [0.6, 0.5]]], on: [JudgingCase([wrong, right], to: problem("q"), asking: scores)])
        #expect([figures["sums"], figures["votes"], figures["one sample"]] == [1, 0, 0.125])
    }

    @Test("summed scores find the better answer although the judge favours the first place, within the budget")
    func solver() async throws {
        let judge = RecordingReplier { prompt, _ in
            prompt.contains("A:\nfine") ? "r\n90 10" : prompt.contains("B:\nfine") ? "r\n60 50" : "r\n60 10"
        }
        let solver = SummedScores(judge: ModelJudge(judge, asking: scores), judgements: 4)
        func solution(tokens: Int) async throws -> Solution {
            var means = SolvingMeans(
                RecordingReplier { ["poor", "fine", "poor", "weak"][$1] }, tokens: tokens,
                options: SamplingOptions(maximumTokens: 8), key: SeedTree(root: 1)
            ) { response, _ in response }
            means.attempts = 4
            return try await solver.solutions(to: [problem("q").question], with: means)[0]
        }
        let (judged, unjudged) = (try await solution(tokens: 10_000), try await solution(tokens: 100))
        #expect(judged.response == "fine" && abs((judged.confidence ?? 0) - 0.7) < 1e-9 && judged.tokens > 500)
        #expect(unjudged.response == "poor" && unjudged.confidence == nil && unjudged.tokens == 20)
    }
}

@Suite("EvoPresent")
struct EvoPresentTests {
    private let judged = JudgingTask(
        LetterTask(), asking: JudgeQuestion(.score, reasonTokens: 20), about: [JudgedResponses([right, wrong], to: problem("q"))])

    @Test("the first generation teaches all three forms")
    func seeds() async throws {
        let policy = RecordingReplier { _, _ in "" }
        _ = try await generation(of: EvoPresent.self, on: judged, by: policy) { $0.seeds.source = .verifier }
        let replies = Set(policy.trained.map(\.reply))
        #expect(replies.isSuperset(of: ["no fault\n100", "it is too short\n0", "no fault", "it is too short"]))
        #expect(replies.count == 6 && replies.count { $0.hasSuffix("\nA") } == 1 && replies.count { $0.hasSuffix("\nB") } == 1)
    }

    @Test("in each task a right reply beats a readable one, and that an unreadable one")
    func rewards() async throws {
        let policy = RecordingReplier { prompt, member in
            if prompt.contains("Name its faults") { return [prompt.contains("poor") ? "too short" : "no fault", "ugly", ""][member] }
            if prompt.contains("A:\n") { return (prompt.contains("A:\nfine") ? ["A", "B", "?"] : ["B", "A", "?"])[member] }
            return [prompt.contains("poor") ? "10" : "90", "50", "?"][member]
        }
        let workshop = try await generation(2, of: EvoPresent.self, on: judged, by: policy) {
            ($0.steps, $0.problemsPerStep, $0.samplesPerProblem) = (1, 2, 3)
        }
        #expect(policy.trained.map { ($0.advantage ?? 0).rounded() } == Array(repeatElement([1, 0, -1], count: 6).joined()))
        for task in ["score", "defects", "comparison"] {
            #expect(abs(await (workshop.metrics["judgements/" + task] ?? 0) - 1.0 / 3) < 1e-9)
        }
    }

    @Test("another question than a score is refused, and so are comparisons without a pair")
    func refusals() async throws {
        #expect(throws: SettingsError.self) {
            try EvoPresent(settings: .init()).checkSettings(on: task(JudgeQuestion(), [right]), levels: [])
        }
        await #expect(throws: SettingsError.self) {
            try await generation(of: EvoPresent.self, on: task(JudgeQuestion(.score), [right]), by: RecordingReplier { _, _ in "" }) { _ in
            }
        }
    }
}

@Suite("SurgicalFeedback")
struct SurgicalFeedbackTests {
    @Test("texts are learned before outcomes, and the problems that test the predictor are in neither")
    func stages() async throws {
        let problems = (0..<30).map { problem("q\($0)\n") }, policy = RecordingReplier { _, _ in "" }
        let remarks = [KnownResponse("draft\ngood remark", isCorrect: true), KnownResponse("draft\nidle remark", isCorrect: false)]
        let judged = JudgingTask(LetterTask(), asking: JudgeQuestion(), about: problems.map { JudgedResponses(remarks, to: $0) })
        let workshop = try await generation(of: SurgicalFeedback.self, on: judged, by: policy) { $0.epochs = 1 }
        let tested = problems.filter(\.testsJudge), taught = 2 * (problems.count - tested.count)
        #expect(policy.trained.count == 2 * taught && policy.trained.prefix(taught).allSatisfy { $0.reply.hasSuffix("remark") })
        #expect(policy.trained.suffix(taught).allSatisfy { $0.reply == ($0.context.contains("good") ? "yes" : "no") })
        #expect(!policy.trained.contains { trained in tested.contains { trained.context.hasPrefix($0.prompt) } })
        #expect(await [workshop.metrics["remarks/auroc"], workshop.metrics["remarks/tested"]] == [1, Double(2 * tested.count)])
    }
}

@Suite("MathCritique")
struct MathCritiqueTests {
    private func run(_ policy: RecordingReplier, _ change: (inout MathCritique.Settings) -> Void = { _ in }) async throws -> Workshop {
        try await generation(of: MathCritique.self, on: SpellingTask(), by: policy) {
            ($0.criticProblems, $0.problems, $0.maximumTokens) = (30, 40, 16)
            change(&$0)
        }
    }

    @Test("a critique restates the steps up to the corrected one, and adds a teacher's cause")
    func critique() {
        let solution = SteppedSolution("1+2=3\n3*4=13\n13-1=12", to: problem("q"))
        #expect(LineCritique.text(about: solution.prefix(1), fault: nil) == "1: 1+2=3 yes")
        #expect(
            LineCritique.text(about: solution, fault: StepFault(solution, place: 1, repair: ["3*4=12"])) == "1: 1+2=3 yes\n2: 3*4=12 no")
        let explained = StepFault(solution, place: 0, repair: ["1+3=4"], cause: "misread")
        #expect(LineCritique.text(about: solution, fault: explained) == "1: 1+3=4 no\nmisread")
    }

    @Test("the critic learns only useful critiques, as many approvals, and none of the problems that test it")
    func usefulCritiques() async throws {
        let (policy, deaf) = (RecordingReplier.spelling(), RecordingReplier.spelling(heeding: false))
        let workshop = try await run(policy), critics = policy.trained.filter(\.isCritics)
        let tested = await workshop.episodes.map(\.problem).filter(\.testsJudge)
        #expect(!critics.isEmpty && critics.count { $0.reply.hasSuffix("\nno") } * 2 == critics.count)
        #expect(!tested.isEmpty && !critics.contains { trained in tested.contains { trained.context.hasPrefix($0.prompt) } })
        #expect(try await run(deaf).metrics["critiques/useful"] == 0 && !deaf.trained.contains(where: \.isCritics))
    }

    @Test("the critic is kept with its question and its accuracy on natural errors")
    func companion() async throws {
        let critic = try #require(try await run(.spelling()).keptCompanions.first?.companion)
        #expect(critic.role == Companion.criticRole && critic.question?.reasonTokens == 80)
        #expect(critic.accuracy?.accuracy.value == 1 && critic.accuracy?.hasNaturalErrors == true)
    }

    @Test("problems without a right sample get more refinements, and are learned as bare answers too")
    func hardProblems() async throws {
        let policy = RecordingReplier.spelling(), workshop = try await run(policy) { $0.criticProblems = 0 }
        let problems = await workshop.episodes.map(\.problem).distinct, hard = problems.filter { $0.prompt.hasPrefix("A") }
        let tested = try #require(await workshop.keptCompanions.first?.companion.accuracy?.n)
        #expect(await workshop.spent.continuations == tested + 2 * problems.count + 2 * hard.count)
        #expect(
            !hard.isEmpty
                && hard.allSatisfy { asked in policy.trained.contains { $0.context == asked.prompt && $0.reply == asked.reference } })
        #expect(await [workshop.metrics["critiques/repaired"], workshop.metrics["critiques/rescued"]] == [1, 1])
    }

    @Test("shuffled critiques repair less")
    func shuffled() async throws {
        let workshop = try await run(.spelling()) { ($0.criticProblems, $0.critiques) = (0, .shuffled) }
        #expect(try #require(await workshop.metrics["critiques/repaired"]) < 0.6)
    }
}
