import Autodidact
import Randomness
import TaskLibrary
import TestSupport
import Testing

@testable import Systems

/// An author of countdown who is right every second time, and what a judge says of the answers.
enum PlantedJudge: String, CaseIterable {
    case perfect, random, alwaysYes

    /// The policy: it answers and it judges.
    var policy: AnsweringPolicy {
        AnsweringPolicy(
            replies: { [.init(text: Self.solution(of: $0) ?? "1+1=3"), .init(text: "1+1=3")] },
            yes: { [self] question in
                let lines = question.split(separator: "\n")
                let problem = Problem(task: "countdown", canonical: "", prompt: "\(lines[0])\n", reference: "", level: 1)
                switch self {
                case .perfect:
                    return CountdownAuditor().verdict(on: lines.dropFirst().dropLast().joined(separator: "\n"), for: problem).isCorrect
                        ? 1 : 0
                case .random:
                    var generator = SeedTree(root: 9)(named: question).generator
                    return generator.uniform()
                case .alwaysYes: return 1
                }
            })
    }

    /// Two steps that reach the target of a prompt such as `countdown 3 7 12 -> 22`, without division; nil where there are none.
    private static func solution(of prompt: String) -> String? {
        let numbers = prompt.split(whereSeparator: \.isWhitespace).compactMap { Int($0) }
        guard numbers.count == 4 else { return nil }
        func steps(_ a: Int, _ b: Int) -> [(text: String, result: Int)] {
            [("\(a)+\(b)", a + b), ("\(a)*\(b)", a * b), ("\(max(a, b))-\(min(a, b))", abs(a - b))].filter { $0.1 > 0 }
        }
        for (first, second, third) in [(0, 1, 2), (0, 2, 1), (1, 2, 0)] {
            for one in steps(numbers[first], numbers[second]) {
                for two in steps(one.result, numbers[third]) where two.result == numbers[3] {
                    return "\(one.text)=\(one.result)\n\(two.text)=\(two.result)"
                }
            }
        }
        return nil
    }
}

@Suite("Whether a model knows what it knows")
struct PTrueTests {
    @Test("a perfect judge, a random one and one that always says yes are found out", arguments: PlantedJudge.allCases)
    func planted(judge: PlantedJudge) async throws {
        let (bench, family) = (try await StudyBench.alone(judge.policy), CountdownFamily())
        let groups = try await bench.attempts(
            on: try bench.problems(200, of: family, levels: [1]), of: family, samplesPerProblem: 2,
            options: bench.sampling(family, temperature: 1))
        let right = groups.joined().count { $0.verdict.isCorrect }
        #expect(right > 120 && right <= 200)
        let certainty = try await PTrueStudy.Method.taught(.judge).certainty(of: groups, in: family, rightShare: 0.5, on: bench)
        let auroc = try #require(certainty.auroc)
        switch judge {
        case .perfect: #expect(auroc == 1 && certainty.brier == 0)
        // Of about 160 right and 240 wrong answers, chance strays by 0.03.
        case .random: #expect(abs(auroc - 0.5) < 0.15)
        case .alwaysYes:
            let (brier, wrongShare) = (try #require(certainty.brier), 1 - Double(right) / 400)
            #expect(auroc == 0.5)
            #expect(abs(brier - wrongShare) < 1e-12)
        }
    }

    @Test("a vote share is that among the samples; a yes is moved to the share that is right")
    func methods() async throws {
        let (bench, family) = (
            try await StudyBench.alone(AnsweringPolicy(replies: { _ in [.init(text: "a"), .init(text: "b")] })), CountdownFamily()
        )
        let groups = try await bench.attempts(
            on: try bench.problems(1, of: family, levels: [1]), of: family, samplesPerProblem: 3,
            options: bench.sampling(family, temperature: 1))
        let votes = try await PTrueStudy.Method.voteShare.certainty(of: groups, in: family, rightShare: 0.5, on: bench)
        let shares: [Double] = [2.0 / 3, 1.0 / 3, 2.0 / 3]
        #expect(votes.probabilities == shares)
        let undecided = AnsweringPolicy(replies: { _ in [] }, yes: { _ in 0.5 })
        let moved = try await PTrueStudy.Method.taught(.judge)
            .certainty(of: groups, in: family, rightShare: 0.2, on: try await StudyBench.alone(undecided))
        #expect(moved.probabilities.allSatisfy { abs($0 - 0.2) < 1e-12 })
    }

    @Test("every arm runs, and a perfect judge of its own answers knows all of them")
    func arms() async throws {
        for arm in try PTrueStudy().arms(.quick) {
            let measurements = try await arm.run(try await StudyBench.alone(PlantedJudge.perfect.policy))
            let auroc = try #require(measurements["auroc"])
            #expect((0...1).contains(auroc))
            if arm.name == "p(true)" { #expect(auroc == 1 && measurements["skill"] == 1) }
        }
    }
}

@Suite("Lessons of judges")
struct TaughtJudgeTests {
    private func taught(_ role: TaughtRole) async throws -> (policy: WatchedPolicy, workshop: Workshop, recipe: Teacher) {
        var settings = Teacher.Settings()
        (settings.roles, settings.problems, settings.samplesPerProblem, settings.epochs) = ([role], 60, 12, 1)
        let recipe = Teacher(settings: settings)
        let policy = WatchedPolicy(ScriptedPolicy(contextLength: 512, readsAnyText: true))
        let start = try await policy.snapshot()
        let workshop = try Workshop(
            policy: policy, generation: 1, seed: SeedTree(root: 4), family: LetterTask(), start: start, base: start, budget: recipe.budget,
            meter: PhaseMeter(clock: ManualClock()))
        try await recipe.improve(in: workshop)
        return (policy, workshop, recipe)
    }

    @Test("as many answers are called right as wrong", arguments: [TaughtRole.judge, .judgeAmongOthers])
    func answers(role: TaughtRole) async throws {
        let (policy, workshop, recipe) = try await taught(role)
        let labels = policy.batches.values.flatMap(\.sequences).map(\.targets)
        let (yes, no) = (try policy.turn(saying: "yes"), try policy.turn(saying: "no"))
        #expect(labels.count > 20 && labels.count { $0 == yes } == labels.count / 2 && Set(labels) == [yes, no])
        let spent = await workshop.spent
        #expect(spent.trainedSequences <= recipe.budget.trainedSequences && spent.episodes == recipe.budget.episodes)
    }

    @Test("a question is answered with yes as often as its samples are right")
    func questions() async throws {
        let (policy, workshop, _) = try await taught(.predict)
        let sequences = policy.batches.values.flatMap(\.sequences)
        let yes = try policy.turn(saying: "yes")
        let said = sequences.filter { $0.targets == yes }.reduce(0) { $0 + Double($1.weight) }
        let right = Double(await workshop.episodes.count { $0.verdict.isCorrect }) / 12
        #expect(right > 1 && abs(said - right) < 1e-4)
        #expect(abs(sequences.reduce(0) { $0 + Double($1.weight) } - 60) < 1e-3)
    }
}
