import Autodidact
import Composition
import Foundation
import Randomness
import Reports
import RunStore
import TaskLibrary
import Texts

/// A brief measurement of the training rows that a model solves before it has learned anything.
struct PracticeScreen: Sendable, Hashable, Codable {
    let model: String
    let problems: Int
    /// The share of the responses that are right (pass@1), and of the problems that have a right one (pass@k).
    let solved: Double, reachable: Double
    /// The mean tokens of all responses, and of the right ones.
    let tokens: Double, rightTokens: Double
    let secondsPerResponse: Double
    /// Whether any response was right or earned partial credit.
    var isRewarded = true

    /// The responses to each problem.
    static let samples = 4
    /// The shortest time limit that is worth a screen.
    static let leastSeconds = 300.0
    /// The share of the time limit after which no further block of problems is begun.
    private static let timeShare = 0.015
    private static let problemsPerBlock = 8, mostProblems = 48
    /// The sampled responses after which practice is expected to have raised pass@1 to pass@k.
    private static let responsesToSaturate = 8_000.0

    /// Whether the model works its way to a result, so that learning bare results may make it worse.
    var reasons: Bool { solved >= 0.05 && rightTokens >= 24 }

    /// The accuracy that is expected if half of a time limit goes into sampling.
    func promise(within seconds: Double) -> Double {
        solved + (reachable - solved) * min(1, 0.5 * seconds / max(secondsPerResponse, 1e-9) / Self.responsesToSaturate)
    }

    /// A note that practice may have nothing to learn from; nil if some response was rewarded.
    var warning: String? {
        if isRewarded { return nil }
        return "none of \(problems * Self.samples) sampled responses earned any reward, and practice learns nothing until some do; stop "
            + "here unless you know that the check accepts right responses, and add easier rows, partial credit or some solutions"
    }

    /// The figures, to follow the model's name in a sentence.
    var text: String {
        "solved \(Figures.percent(solved)) of \(counted(problems, "row")) at one try and \(Figures.percent(reachable)) at "
            + "\(Self.samples), taking \(String(format: "%.2g", secondsPerResponse)) s for a response"
    }
}

extension PracticeScreen {
    /// Samples responses to the first training problems, for a small share of a time limit.
    ///
    /// If no training problem can be checked, held-out ones take their place.
    init(of policy: any Policy, named name: String, on family: any TaskFamily, limit: Double, clock: any WorldClock) async throws {
        let usage = PolicyUsage(of: family)
        let rollouts = Rollouts(
            policy: policy, environment: usage.environment, maximumTurns: usage.maximumTurns, meter: PhaseMeter(clock: World.system.clock),
            decoding: Decoding(of: family))
        let key = SeedTree(root: 0)("screen")
        let options = SamplingOptions(temperature: 0.7, maximumTokens: family.card.maximumCompletionTokens)
        let split: Split = family.searchedProblems(levels: []).contains { _ in true } ? .train : .heldOut
        var stream = family.problems(split, levels: [], key: key)
        let all = stream.next(Self.mostProblems).uniqued(on: \.id)
        let watch = Stopwatch(clock: clock)
        var groups_P: [[Episode]] = []
        repeat {
            let block = Array(all[groups_P.count...].prefix(Self.problemsPerBlock))
            let origins = block.map { RolloutOrigin(weightsHash: "", key: key(named: $0.id)) }
            groups_P += try await rollouts.episodes(on: block, origins: origins, count: Self.samples, options: options)
        } while groups_P.count < all.count && watch.seconds < Self.timeShare * limit
        self.init(model: name, groups_P, seconds: watch.seconds)
    }

    /// The figures of some judged responses, which took so many seconds.
    init(model: String, _ groups_P: [[Episode]], seconds: Double) {
        func meanTokens(_ episodes: [Episode]) -> Double {
            Double(episodes.reduce(0) { $0 + $1.sampledTokens }) / Double(max(1, episodes.count))
        }
        let episodes = groups_P.flatMap(\.self)
        let right = episodes.filter(\.verdict.isCorrect)
        let responses = Double(max(1, episodes.count))
        self.init(
            model: model, problems: groups_P.count, solved: Double(right.count) / responses,
            reachable: Double(groups_P.count { $0.contains(where: \.verdict.isCorrect) }) / Double(max(1, groups_P.count)),
            tokens: meanTokens(episodes), rightTokens: meanTokens(right), secondsPerResponse: seconds / responses,
            isRewarded: episodes.contains { $0.verdict.reward ?? 0 > 0 })
    }
}

extension Job {
    /// Whether the rows show no way to their answers: they have only a check, or only bare results.
    var needsPractice: Bool {
        guard header.kind != .preferences, header.harness == nil, header.labels.isEmpty else { return false }
        if header.kind.traits.search == .byEnumeration && header.verifier == nil { return false }
        let given = answered(.train).filter { $0.response != nil }
        if given.isEmpty { return true }
        if header.verifier == nil { return header.kind.traits.isDerivedInSteps && !hasWorkedSolutions }
        return header.hasVerifierProgram && given.allSatisfy(\.isAnswerAlone)
            && 2 * given.count(where: { $0.shownAnswer.count <= Self.longestBareResult }) > given.count
    }

    /// The most characters of an answer that counts as a result without a solution.
    private static let longestBareResult = 32
}
