import Autodidact
import Randomness
import Texts

/// Whether a model solves more with a judged tree search than with rollouts that take as many steps (arXiv:2410.20285).
extension SWESearchStudy: ModelAnalysis {
    var design: AnalysisDesign { AnalysisDesign(problems: 32, samples: 3, playsEpisodes: true) }

    func findings(on bench: AnalysisBench) async throws -> AnalysisFindings {
        let judge = try await SelfJudge(on: bench), value = judge.valueAgent, method: SWESearch
        do {
            method = try SWESearch(
                in: bench.family, by: bench.policy, options: SamplingOptions(maximumTokens: bench.maximumTokens), value: value)
        } catch {
            throw AnalysisRefusal(description: error.description)
        }
        bench.announce("playing \(counted(bench.samples, "rollout")) of each of \(counted(bench.problems.count, "problem"))")
        let groups_P = try await bench.responses(), rollouts_P = groups_P.map(SWESearch.Exploration.init(rollouts:))
        var ways = [Way(name: counted(bench.samples, "rollout"), explored_P: rollouts_P, picks_P: try await method.picks(from: rollouts_P))]
        for (name, showsHindsight) in [("tree", false), ("tree with hindsight", true)] {
            bench.announce("searching: \(name)")
            let work = LongWork("searching", of: rollouts_P.reduce(0) { $0 + $1.steps }, "steps", isCountedBelow: false)
            defer { work.end() }
            let explored_P = try await method.explore(
                beside: rollouts_P, showsHindsight: showsHindsight, key: SeedTree(root: 0)("search"), progress: work.reach)
            ways.append(Way(name: name, explored_P: explored_P, picks_P: try await method.picks(from: explored_P)))
        }

        let (blind, oracle) = (AnalysisTable(section: "picked by the model"), AnalysisTable(section: "picked by the outcome (oracle)"))
        let one_P = groups_P.map { successRate(of: $0.map(\.verdict)) }, trees = ways.dropFirst()
        let overOne = blind.differences("against one rollout", ways.map { ($0.name, $0.picked_P, one_P) })
        let overRollouts = blind.differences("against the rollouts", trees.map { ($0.name, $0.picked_P, ways[0].picked_P) })
        var figures = [blind.share("one rollout", "right", of: one_P.compactMap(\.self))]
        figures += ways.map { blind.share($0.name, "right", of: $0.picked_P.compactMap(\.self)) } + overOne + overRollouts
        figures += ways.map { oracle.share($0.name, "any episode right", of: $0.found_P.compactMap(\.self)) }
        figures += oracle.differences("against the rollouts", trees.map { ($0.name, $0.found_P, ways[0].found_P) })
        figures += ways.flatMap { $0.costs(isReplayed: bench.family.harness != nil) }

        var notes = ["only the table marked 'oracle' uses outcomes; the search and the model's pick never see one"] + judge.notes
        if case let (asked, unread) = value.counts, unread > 0 {
            notes.append("the model gave no value to \(unread) of \(counted(asked, "step")), which the search then did not continue")
        }
        return AnalysisFindings(
            figures: figures, conclusion: Self.advice(overOne: overOne, overRollouts: overRollouts, ways: ways),
            notes: notes + bench.notes(on: ways.flatMap { $0.explored_P.map(\.episodes) }),
            episodes: ways.flatMap { way in way.picks_P.compactMap { $0.map { AnalysedEpisode($0, subject: way.name) } } })
    }

    private static func advice(overOne: [AnalysisFigure], overRollouts: [AnalysisFigure], ways: [Way]) -> String {
        guard overRollouts.contains(where: { $0.estimate != nil }) else {
            return "There are too few problems to compare methods; use more."
        }
        guard ways.contains(where: { $0.found_P.contains(1) }) else {
            return "No episode was right, so no method can be told from another; use problems of which the model solves some."
        }
        // A bad judge picks worse than chance, so a tree may beat its pick among the rollouts and still be of no use.
        let winners = zip(overRollouts, overOne.dropFirst()).filter { $0.isGain && $1.isGain }.map(\.0)
        if let best = winners.max(by: { $0.estimate?.value ?? 0 < $1.estimate?.value ?? 0 }) {
            return "Further steps are better spent on the \(best.subject) than on independent rollouts."
        }
        let pick = overOne[0].isGain ? "let the model pick among them" : "pick among them by their outcome if you can see it"
        return "The search is not shown to beat both one rollout and several at equal steps: use rollouts, and \(pick)."
    }
}

/// The results of one way to spend the steps of each problem.
private struct Way {
    let name: String
    let explored_P: [SWESearch.Exploration]
    let picks_P: [Episode?]

    /// [P], 1 if the picked episode is right; nil without a verdict.
    var picked_P: [Double?] { picks_P.map { $0.map { $0.verdict.isCorrect ? 1 : 0 } } }
    /// [P], 1 if any episode is right; nil without a verdict.
    var found_P: [Double?] { explored_P.map { $0.hasRightEpisode.map { $0 ? 1 : 0 } } }

    /// The mean costs of a problem.
    func costs(isReplayed: Bool) -> [AnalysisFigure] {
        func mean(_ quantity: String, _ count: (SWESearch.Exploration) -> Int) -> AnalysisFigure {
            AnalysisTable(section: "cost of a problem").count(
                name, quantity, mean: explored_P.map { Double(count($0)) }.mean, n: picks_P.count)
        }
        return [mean("steps", \.steps), mean("finished episodes", \.episodes.count)]
            + (isReplayed ? [mean("replayed steps", \.replayedSteps)] : [])
    }
}
