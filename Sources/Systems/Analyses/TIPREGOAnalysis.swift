import Autodidact
import Foundation
import Randomness
import Texts

/// The first step that a model did not anticipate, in its own episodes and in recorded ones(arXiv:2411.02570).
///
/// Each kind of episode has its own threshold, from the right episodes of training problems.
extension TIPREGOStudy: ModelAnalysis {
    var design: AnalysisDesign { AnalysisDesign(problems: 48, samples: 2, playsEpisodes: true) }

    func findings(on bench: AnalysisBench) async throws -> AnalysisFindings {
        let (policy, family) = (bench.policy, bench.family)
        guard policy.capabilities.contains(.logprobs) else {
            throw AnalysisRefusal(
                description: "surprise needs logprobs of given texts, and model '\(policy.name)' gives none; use a local copy")
        }
        let training = family.searchedProblems(levels: bench.levels), count = bench.problems.count
        bench.announce("playing \(counted(bench.samples, "episode")) of each held-out problem, and of as many training problems")
        let own_P = try await bench.responses(), others = Array(training.prefix(count))
        let calibration = others.isEmpty ? [] : Array(try await bench.responses(to: others).joined())
        var kinds = [try await MarkedEpisodes("own episodes", own_P, calibratedOn: calibration, by: policy)]
        var notes = bench.notes(on: own_P)

        func isRecorded(_ problem: Problem) -> Bool { !family.knownTurns(for: problem).isEmpty }
        if case let asked = bench.problems.filter(isRecorded), !asked.isEmpty {
            bench.announce("replaying the recorded episodes of \(counted(asked.count, "held-out problem")), and of training problems")
            let recorded_P = try await TIPREGO.recordedEpisodes(of: asked, in: family, by: policy).map { [$0] }
            let right = try await TIPREGO.recordedEpisodes(
                of: Array(training.lazy.filter(isRecorded).prefix(count)), in: family, by: policy)
            kinds.append(try await MarkedEpisodes("recorded episodes", recorded_P, calibratedOn: right, by: policy))
            notes += bench.notes(on: recorded_P).map { "recorded episodes: " + $0 }
        }
        return AnalysisFindings(
            figures: kinds.flatMap(\.figures), conclusion: kinds.compactMap(\.advice).joined(separator: " "),
            notes: kinds.flatMap(\.notes) + notes, episodes: kinds.flatMap(\.episodes))
    }
}

/// The episodes of one kind with their marks, and the figures on these marks.
private struct MarkedEpisodes {
    private(set) var episodes: [AnalysedEpisode] = []
    private(set) var figures: [AnalysisFigure] = []
    private(set) var notes: [String] = []
    private(set) var advice: String?

    /// An episode with the surprise of each step.
    private typealias Read = (episode: Episode, surprise: [Double?])

    init(_ name: String, _ groups_P: [[Episode]], calibratedOn others: [Episode], by policy: any Policy) async throws {
        let work = LongWork("scoring", of: 0, isCountedBelow: false)
        defer { work.end() }
        func surprise(of steps_E: [[ScoredSequence]]) async throws -> [[Double?]] {
            try await TIPREGO.surprise(of: steps_E, under: policy, scoredBy: ProbeReader(policy: policy))
        }
        let right = others.filter(\.verdict.isCorrect), detector = TIPREGO(calibratedOn: try await surprise(of: right.map(TIPREGO.steps)))
        var read_P: [[Read]] = []
        for group in groups_P { read_P.append(Array(zip(group, try await surprise(of: group.map(TIPREGO.steps))))) }
        episodes = read_P.joined().map { episode, surprise in
            var marked = AnalysedEpisode(episode, subject: name)
            (marked.surprise, marked.markedStep) = (surprise, detector?.firstMark(in: surprise).map { $0 + 1 })
            return marked
        }
        if case let unread = read_P.joined().reduce(0, { $0 + $1.surprise.count { $0 == nil } }), unread > 0 {
            notes.append("\(name): left out \(counted(unread, "step")), empty or longer than the model's context")
        }
        let auroc = try Self.auroc(name, of: read_P)
        guard let detector else {
            figures = [auroc]
            advice =
                "No step of the \(name) is marked, since none of them on training problems was right; use more --problems, or easier ones."
            return
        }
        let threshold = (detector.threshold * 100).rounded() / 100
        notes.append("\(name): a step is marked above \(threshold) nats, by \(counted(right.count, "right episode")) of training problems")

        let table = AnalysisTable(section: "marks")
        func shares(ifRight isRight: Bool) -> [Double] {
            read_P.map { $0.filter { $0.episode.verdict.reward != nil && $0.episode.verdict.isCorrect == isRight } }.filter { !$0.isEmpty }
                .map { $0.map { detector.firstMark(in: $0.surprise) == nil ? 0.0 : 1 }.mean }
        }
        let slips = Self.slips(in: read_P), ofSlips = try await surprise(of: slips.map { [$0.step] })
        let found_P = zip(slips, ofSlips).map { detector.firstMark(in: $0.before + $1) == $0.before.count ? 1.0 : 0 }
        let found = table.share(name, "planted slips found", of: found_P, kind: "with a right episode")
        figures = [
            table.share(name, "right ones marked", of: shares(ifRight: true), kind: "with a right episode"),
            table.share(name, "wrong ones marked", of: shares(ifRight: false), kind: "with a wrong episode"), found, auroc,
        ]
        advice = Self.advice(name, auroc: auroc.estimate, found: found.estimate)
    }

    /// The AUROC with which the greatest surprise of an episode tells wrong ones from right ones.
    private static func auroc(_ name: String, of read_P: [[Read]]) throws -> AnalysisFigure {
        let judged_P = read_P.map { group in
            let known = group.filter { $0.episode.verdict.reward != nil }.compactMap { episode, surprise in
                surprise.compactMap(\.self).max().map { (exp(-$0), episode.verdict.isCorrect) }
            }
            return Certainty(probabilities: known.map(\.0), truths: known.map(\.1))
        }
        return try AnalysisTable(section: "marks").auroc(name, of: judged_P.filter { !$0.truths.isEmpty })
    }

    /// For the first right episode of each problem, a random step with another action in its place, and the surprise of the steps before.
    ///
    /// The other action comes from any episode, so it is well formed; it may happen to be right too.
    private static func slips(in read_P: [[Read]]) -> [(before: [Double?], step: ScoredSequence)] {
        let actions = read_P.joined().flatMap(\.episode.policyTurns).map(\.tokens).filter { !$0.isEmpty }
        return read_P.compactMap { $0.first(where: \.episode.verdict.isCorrect) }.compactMap { episode, surprise in
            var generator = SeedTree(root: 0)("slip")(named: episode.problem.id).generator
            let steps = TIPREGO.steps(of: episode), place = generator.index(below: steps.count)
            let others = actions.filter { $0 != steps[place].targets }
            if others.isEmpty { return nil }
            let step = ScoredSequence(context: steps[place].context, targets: others[generator.index(below: others.count)])
            return (Array(surprise[..<place]), step)
        }
    }

    private static func advice(_ name: String, auroc: Estimate?, found: Estimate?) -> String {
        if let auroc, auroc.low > 0.5 { return "Wrong \(name) surprise the model more than right ones: review their marked steps first." }
        if let found, found.low > TIPREGO.falseAlarms {
            return "In \(name) the marks find planted slips, but surprise is not shown to tell wrong episodes from right ones."
        }
        return "In \(name) the marks are not shown to find mistakes: do not rely on them."
    }
}
