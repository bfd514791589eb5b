import Autodidact
import Foundation
import Randomness
import TestSupport
import Testing

@testable import Systems

@Suite("Studies of ways of answering")
struct SolvingStudyTests {
    @Test(
        "a chain that is asked to reconsider keeps the laws of solvers, also where the budget is too small for it",
        arguments: [9, 120, 400])
    func iterativeDeepening(tokens: Int) async throws {
        var stream = ProblemStream(SpellingTask(), split: .heldOut, key: SeedTree(root: 5))
        let questions = stream.next(6).map(\.question)
        let solver = IterativeDeepening(segments: [3, 9, 9])
        #expect(try await SolverLaws.violations(of: solver, by: SpellingPolicy(), on: questions, tokens: tokens, each: 9) == [])
    }

    /// A share of the letters of a spelling task, which its questions show.
    private static let letters = ResponseCheck("the letters") { response, question in
        let wanted = question.prompt.lowercased().filter(\.isLetter), said = response.filter(\.isLetter)
        return wanted == said
            ? .correct : .wrong(score: Double(zip(wanted, said).count { $0 == $1 }) / 5, feedback: "it is spelt otherwise")
    }

    @Test("searches that go back, and trajectories that evolve, keep the laws of solvers", arguments: [0, 1, 2], [9, 60, 400])
    func searches(solver: Int, tokens: Int) async throws {
        let solvers: [any Solver] = [RAIN(check: Self.letters), RAIN(check: .grade), SEAgent(check: Self.letters)]
        var stream = ProblemStream(SpellingTask(), split: .heldOut, key: SeedTree(root: 5))
        let questions = stream.next(6).map(\.question)
        #expect(try await SolverLaws.violations(of: solvers[solver], by: SpellingPolicy(), on: questions, tokens: tokens, each: 9) == [])
    }

    @Test("what is written after going back is a whole response, and each one costs what it reads and writes")
    func rewinding() async throws {
        var stream = ProblemStream(SpellingTask(), split: .heldOut, key: SeedTree(root: 5))
        let means = SolvingMeans(SpellingPolicy(), samples: 12, options: SamplingOptions(maximumTokens: 9), key: SeedTree(root: 1))
        var hasGoneBack = false
        for solution in try await RAIN(check: Self.letters).solutions(to: stream.next(20).map(\.question), with: means) {
            for case .drafted(_, let response, let tokens) in solution.trace {
                #expect(response.split(separator: "\n").count == 4)
                hasGoneBack = hasGoneBack || tokens < response.count + 1
            }
            #expect(solution.tokens == solution.attempts * 8)
        }
        #expect(hasGoneBack)
    }

    @Test("a search goes back to where much is untried, of the better response first")
    func turningPoint() {
        func response(_ tokens: [TokenID], _ chances: [Double], _ grade: Double?) -> (completion: Completion, grade: Double?) {
            let logprobs = chances.map { Float(log($0)) }
            return (
                Completion(tokens: tokens, logprobs: Logprobs(logprobs), drawnLogprobs: Logprobs(logprobs), stopReason: .endOfText), grade
            )
        }
        let (search, first) = (RAIN(check: .grade), response([1, 2, 3, 0], [0.9, 0.3, 0.8, 1], 0.2))
        #expect(search.turningPoint(of: [response([1, 2], [0.5, 0.5], nil)]) == nil)
        #expect(search.turningPoint(of: [first]) == DraftOrder.Beginning(draft: 0, tokens: 1))
        let better = response([1, 4, 5, 0], [0.9, 0.4, 0.5, 1], 0.8)
        #expect(search.turningPoint(of: [first, better]) == DraftOrder.Beginning(draft: 1, tokens: 2))
    }

    @Test("trajectories are shown none, the last, the two best, or all that there are, each with what is wrong with it")
    func operators() async throws {
        let policy = TestSupport.AnsweringPolicy(.replies { "try \($0.components(separatedBy: "This is wrong").count)" })
        let check = ResponseCheck("a test") { response, _ in .wrong("\(response) fails") }
        let means = SolvingMeans(policy, tokens: 3000, options: SamplingOptions(maximumTokens: 20), key: SeedTree(root: 1))
        _ = try await SEAgent(check: check).solutions(to: [Question(asking: "6 · 7?")], with: means)
        let asked = policy.asked.compactMap(\.first).prefix(6)
        #expect(asked.map { $0.components(separatedBy: "This is wrong").count - 1 } == [0, 0, 1, 2, 3, 1])
        #expect(asked.dropFirst(2).allSatisfy { $0.contains("This is wrong: try ") && $0.contains(" fails.") })
    }

    /// Attempts at one problem; those in capitals are right, and the others are told what is wrong with them.
    private static func group(_ answers: [String], by policy: any Policy) throws -> [Episode] {
        let problem = Problem(task: "letter", canonical: "1", prompt: "1A\n", reference: "", level: 1)
        return try answers.enumerated().map { member, answer in
            Episode(
                problem: problem, turns: [.environment(try policy.encode("1A\n")), try .written(answer, as: policy, isTrainable: true)],
                response: answer, stopReason: .endOfText,
                verdict: answer == answer.uppercased() ? .correct : .wrong("\(answer) is small"),
                origin: EpisodeOrigin(weightsHash: "", key: 0, member: member))
        }
    }

    @Test(
        "a retry is taught after an attempt and what solvers say of it, beside the bare question",
        arguments: TaughtRole.allCases.filter(\.isAnswering))
    func retries(role: TaughtRole) throws {
        let policy = AnsweringPolicy(replies: { _ in [] })
        var settings = Teacher.Settings()
        settings.pairsPerProblem = 4
        let samples = try role.answers(from: Self.group(["a", "R", "b"], by: policy), as: settings, for: policy, key: SeedTree(root: 1))
        let texts = samples.map { policy.decode($0.tokens) }
        #expect(samples.count == 8 && texts.allSatisfy { $0.hasSuffix("R") })
        for pair in 0..<4 {
            #expect(texts[2 * pair] == "1A\nR")
            let second = texts[2 * pair + 1]
            switch role {
            case .answer: #expect(second == "1A\nR")
            case .revise:
                let attempt = second.dropFirst(3).first
                #expect(second.hasSuffix(FeedbackPrompts.revision + "R") && (attempt == "R") == !pair.isMultiple(of: 2))
            case .retry: #expect(second.hasSuffix(FeedbackPrompts.correction(of: "") + "R"))
            default:
                let attempt = second.dropFirst(3).prefix(1)
                #expect(second == "1A\n\(attempt)" + FeedbackPrompts.correction(of: "\(attempt) is small") + "R")
            }
        }
        #expect(try role.answers(from: Self.group(["a", "b"], by: policy), as: settings, for: policy, key: SeedTree(root: 1)).isEmpty)
    }
    @Test("up to so many attempts stand before an answer, each with its remark")
    func severalAttempts() throws {
        let policy = AnsweringPolicy(replies: { _ in [] })
        var settings = Teacher.Settings()
        (settings.attempts, settings.pairsPerProblem) = (3, 30)
        let samples = try TaughtRole.repair.answers(
            from: Self.group(["a", "R", "b"], by: policy), as: settings, for: policy, key: SeedTree(root: 1))
        let shown = samples.map { policy.decode($0.tokens).components(separatedBy: " is small").count - 1 }
        #expect(Set(shown) == [0, 1, 2, 3] && shown.count { $0 == 0 } == 30)
        settings.roles = [.answer]
        #expect(throws: SettingsError.self) { try settings.validate() }
    }
}
