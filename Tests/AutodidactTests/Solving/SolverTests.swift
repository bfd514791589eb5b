import Autodidact
import Foundation
import Randomness
import TestSupport
import Testing

/// What `SpellingTask` asks for can be seen in its questions: a check without right answers.
private let spelling = ResponseCheck("the spelling") { response, question in
    let letters = question.prompt.lowercased().filter(\.isLetter).map(String.init)
    return response == letters.joined(separator: "\n") ? .correct : .wrong("it is spelt otherwise")
}

@Suite("Ways of answering")
struct SolverTests {
    private static let solvers: [any Solver] = [
        Direct(), WeightedVote(), WeightedVote(by: .equal), CheckAndRevise(), CheckAndRevise(.afresh), CriticSearch(by: .itself),
        CriticSearch(by: spelling), CriticSearch(by: spelling, together: 3), RefineAgainstErrors(by: spelling),
        RefineAgainstErrors(by: .itself, tellsFault: false), CriticSearch(by: .grade),
        Recall(from: CaseMemory(questions(3).map { CaseMemory.Case(question: $0.prompt, answer: "a\nb\nc\nd") })),
    ]

    private static func questions(_ count: Int) -> [Question] {
        var stream = ProblemStream(SpellingTask(), split: .heldOut, key: SeedTree(root: 5))
        return stream.next(count).map(\.question)
    }

    @Test(
        "none spends more than its budget, or answers otherwise because of what else is asked", arguments: solvers.indices,
        [3, 9, 40, 250])
    func laws(solver: Int, tokens: Int) async throws {
        let violations = try await SolverLaws.violations(
            of: Self.solvers[solver], by: SpellingPolicy(), on: Self.questions(6), tokens: tokens, each: 9)
        #expect(violations == [], "\(Self.solvers[solver].name)")
    }

    @Test("with a perfect check the best candidate is chosen, and nothing is written after it", arguments: [1, 4])
    func perfectCheck(together: Int) async throws {
        var stream = ProblemStream(LetterTask(), split: .heldOut, key: SeedTree(root: 6))
        let problems = stream.next(60)
        let means = SolvingMeans(ScriptedPolicy(), samples: 8, options: SamplingOptions(maximumTokens: 4), key: SeedTree(root: 1))
        let search = CriticSearch(by: ResponseCheck(LetterTask().verifier, knowing: problems), together: together)
        var solved = 0
        for (problem, solution) in zip(problems, try await search.solutions(to: problems.map(\.question), with: means)) {
            let drafts = solution.trace.drafts, isSolved = solution.response == problem.reference
            #expect(drafts.contains(problem.reference) == isSolved && solution.confidence == (isSolved ? 1 : 0))
            if isSolved {
                #expect(!drafts.dropLast(together).contains(problem.reference))
                solved += 1
            }
        }
        // One letter in eight is right, and there is room for eight and more.
        #expect(solved > 30)
    }

    @Test("a vote is won by the heaviest answer, and its share is the confidence", arguments: WeightedVote.Weighing.allCases)
    func vote(weighing: WeightedVote.Weighing) async throws {
        let (policy, questions) = (SpellingPolicy(), Self.questions(20))
        let means = SolvingMeans(policy, samples: 12, options: SamplingOptions(maximumTokens: 9), key: SeedTree(root: 2))
        for (question, solution) in zip(questions, try await WeightedVote(by: weighing).solutions(to: questions, with: means)) {
            let drafts = solution.trace.drafts, context = try policy.prompt(for: question.prompt)
            let sequences = try drafts.map { ScoredSequence(context: context, targets: try policy.encode($0) + [0]) }
            let weights = try await policy.logprobs(of: sequences).map { weighing == .equal ? 1 : exp($0.sum / Double($0.count)) }
            var sums: [String: Double] = [:]
            for (draft, weight) in zip(drafts, weights) { sums[draft, default: 0] += weight }
            #expect(drafts.count == 12)
            #expect(abs((sums[solution.response] ?? 0) - (sums.values.max() ?? 1)) < 1e-4)
            #expect(abs((solution.confidence ?? 0) - (sums[solution.response] ?? 0) / weights.reduce(0, +)) < 1e-4)
        }
    }

    @Test("responses agree by their final answers, where a task tells how these are read")
    func answers() async throws {
        let policy = AnsweringPolicy(.replies { _ in "so it is 42" })
        let means = SolvingMeans(policy, samples: 3, options: SamplingOptions(maximumTokens: 20), key: SeedTree(root: 1)) { response, _ in
            response.split(separator: " ").last.map(String.init)
        }
        let solution = try #require(try await WeightedVote().solutions(to: [Question(asking: "6 · 7?")], with: means).first)
        #expect(solution.response == "so it is 42" && solution.confidence == 1)
        #expect(solution.trace.contains(.voted(answer: "42", share: 1, voters: 3)))
    }

    @Test("more effort may take more tokens, and low effort is a direct answer")
    func effort() {
        #expect(Effort.low.solver is Direct && Effort.low.samples == 1)
        #expect(Effort.low.samples < Effort.medium.samples && Effort.medium.samples < Effort.high.samples)
    }

    @Test("a trace is read again as it was written, and each step is a line for people")
    func trace() throws {
        let steps: [SolvingStep] = [
            .drafted(draft: 1, response: "a\nb", tokens: 1), .checked(draft: 1, by: "the rules", chance: 0.25, fault: "too long"),
            .voted(answer: nil, share: 0, voters: 2), .voted(answer: "b", share: 0.5, voters: 2), .changed(from: 1, to: 2), .kept(draft: 1),
        ]
        #expect(try JSONDecoder().decode([SolvingStep].self, from: JSONEncoder().encode(steps)) == steps)
        #expect(steps.allSatisfy { !$0.description.isEmpty && !$0.description.contains("\n") })
        #expect(steps[1].description == "response 1 is 25 % likely to be right according to the rules: too long")
    }
}

@Suite("Answers that are checked and written again")
struct CheckedSolverTests {
    /// Says `first` to a bare question and `second` after a remark, and believes in each response as it is told.
    private static func policy(_ first: String, _ second: String, belief: [String: Double]) -> AnsweringPolicy {
        AnsweringPolicy(
            .converses {
                $0.contains("Write the whole answer again") ? second : first
            } yes: { question in
                belief.first { question.contains("\n\($0.key)\n") }?.value ?? 0
            })
    }

    private static func solution(of solver: any Solver, by policy: any Policy, tokens: Int = 2000) async throws -> Solution {
        let means = SolvingMeans(policy, tokens: tokens, options: SamplingOptions(maximumTokens: 20), key: SeedTree(root: 1))
        return try #require(try await solver.solutions(to: [Question(asking: "6 · 7?")], with: means).first)
    }

    @Test(
        "where the model doubts it answers again, and the better of both by its own check stays",
        arguments: [(0.2, 0.9, "42", 2), (0.3, 0.1, "41", 2), (0.8, 0.9, "41", 1)])
    func revision(first: Double, second: Double, expected: String, drafts: Int) async throws {
        let policy = Self.policy("41", "42", belief: ["41": first, "42": second])
        let solution = try await Self.solution(of: CheckAndRevise(), by: policy)
        #expect(solution.response == expected && solution.trace.drafts.count == drafts)
        #expect(abs((solution.confidence ?? 0) - (expected == "41" ? first : second)) < 1e-6)
        #expect(solution.trace.last == (expected == "41" ? .kept(draft: 1) : .changed(from: 1, to: 2)))
    }

    @Test("what a check finds wrong stands in the next request, unless it is not to be told", arguments: [true, false])
    func refinement(tellsFault: Bool) async throws {
        let policy = Self.policy("41", "42", belief: [:])
        let check = ResponseCheck("a calculator") { response, _ in response == "42" ? .correct : .wrong("7 does not divide it") }
        let solution = try await Self.solution(of: RefineAgainstErrors(by: check, tellsFault: tellsFault), by: policy)
        #expect(solution.response == "42" && solution.confidence == 1 && solution.trace.drafts == ["41", "42"])
        let request = try #require(policy.asked.last?.first)
        #expect(
            request.hasPrefix("6 · 7?41") && request.contains("This is wrong") && request.contains("7 does not divide it") == tellsFault)
    }

    @Test("by its own grade a model takes the best of all responses that it can pay for")
    func grade() async throws {
        let replies = Recorder<String>()
        let policy = AnsweringPolicy(
            .converses { _ in
                replies.record(["fair", "good", "poor"][replies.values.count % 3])
                return replies.values[replies.values.count - 1]
            } yes: { question in
                question.contains("\ngood\n") ? 0.9 : question.contains("\nfair\n") ? 0.5 : 0.1
            })
        let solution = try await Self.solution(of: CriticSearch(by: .grade), by: policy, tokens: 600)
        #expect(solution.response == "good" && solution.trace.drafts.count > 2 && solution.trace.last == .changed(from: 1, to: 2))
        #expect(abs((solution.confidence ?? 0) - 0.9) < 1e-6 && solution.tokens <= 600)
    }

    @Test("a response that a program cannot judge ends the search, without a finding or a confidence")
    func unscorable() async throws {
        let check = ResponseCheck("a broken program") { _, _ in .unscorable(reason: "it crashed") }
        for solver in [CriticSearch(by: check) as any Solver, RefineAgainstErrors(by: check)] {
            let solution = try await Self.solution(of: solver, by: Self.policy("41", "42", belief: [:]), tokens: 60)
            #expect(solution.response == "41" && solution.confidence == nil && solution.trace.drafts.count == 1)
            #expect(!solution.trace.contains { if case .checked = $0 { true } else { false } })
        }
    }
}

extension [SolvingStep] {
    /// The responses that were written, in order.
    fileprivate var drafts: [String] { compactMap { if case .drafted(_, let response, _) = $0 { response } else { nil } } }
}
