import Autodidact
import Randomness

/// A task on some levels with room for several attempts in one response, for the studies of recipes that teach restarts.
struct RestartTask: WrappingTask {
    let base: any TaskFamily
    let levels: [Int]
    /// The token limit of a response.
    let room: Int
    /// The number of sealed problems on which an arm is measured.
    let measuredProblems: Int

    /// The responses to each problem that is measured.
    private static let samples = 4

    /// The units of the figures that `measurements` gives.
    static let units: [String: StudyUnit] = [
        "first": .share, "right": .share, "restarted": .share, "gain": .difference, "check": .difference, "lead": .difference,
    ]

    /// The explanation of those figures for a study's notes.
    static let note =
        "All arms begin with a prelude that teaches only the spelling of the marks. "
        + "Responses are sampled at temperature 1. 'first' is the share of right first attempts, 'right' that of the text that stands, and "
        + "'gain' their difference. 'check' is the share of wrong first attempts that are taken back, minus that of right ones. 'lead' "
        + "is 'right' minus a vote among as many first attempts as the same tokens buy, rounded up, and at most \(samples)."

    var card: TaskCard {
        let card = base.card
        return TaskCard(slug: card.slug, summary: card.summary, levels: card.levels, defaultLevels: levels, maximumResponseTokens: room)
    }

    /// An arm that trains after the prelude of `MarkSpelling`, and then measures on sealed problems.
    ///
    /// - Parameter train: Trains the policy; its second argument measures the policy as it then is.
    func arm<R: Recipe>(
        _ name: String, _ summary: String, _ recipe: R.Type, _ settings: R.Settings, _ scale: StudyScale, budget: StudyArm.Budget,
        train: (@Sendable (StudyBench, () async throws -> Measurements) async throws -> Measurements)? = nil
    ) throws -> StudyArm {
        try settings.validate()
        let text = StudyArm.text(of: settings, in: recipe, besides: course)
        return StudyArm(name, summary, budget: budget, settings: text) { bench in
            let problems = try bench.problems(measuredProblems, of: self, levels: levels)
            if let train { return try await train(bench) { try await measurements(on: problems, bench: bench) } }
            try await bench.train(R(settings: settings), on: self, levels: levels, generations: 1)
            return try await measurements(on: problems, bench: bench)
        }.after(MarkSpelling.prelude, scale)
    }

    /// The model after the prelude, measured likewise.
    func baseArm(_ scale: StudyScale) -> StudyArm {
        StudyArm.untrained(settings: course) {
            try await measurements(on: try $0.problems(measuredProblems, of: self, levels: levels), bench: $0)
        }.after(MarkSpelling.prelude, scale)
    }

    private var course: [String: String] {
        ["task": card.slug, "levels": "\(levels)", "room": "\(room)", "measured": "\(measuredProblems)"]
    }

    private func measurements(on problems: [Problem], bench: StudyBench) async throws -> Measurements {
        let groups_P = try await bench.attempts(
            on: problems, of: self, samplesPerProblem: Self.samples, options: bench.sampling(self, temperature: 1),
            stream: "seed \(bench.seed)")
        return await measurements(of: groups_P, by: bench.policy)
    }

    /// The figures of `RestartedResponse`, and those that `note` explains.
    func measurements(of groups_P: [[Episode]], by policy: any Policy) async -> Measurements {
        let responses_P = await RestartedResponse.groups(of: groups_P, by: policy) { attempts in
            var verdicts: [Verdict] = []
            for (problem, text) in attempts { verdicts.append(await verifier.verdict(on: text, for: problem)) }
            return verdicts
        }.filter { !$0.isEmpty }
        let all = Array(responses_P.joined()), right = all.map(\.episode).accuracy
        func share(_ name: String, ifFirstIs isRight: Bool? = nil) -> Double {
            let values = all.filter { isRight == nil || isRight == $0.verdicts[0].isCorrect }.compactMap { $0.figures[name] }
            return values.isEmpty ? 0 : values.mean
        }
        let (tokens, ofFirst) = (all.map { Double($0.episode.sampledTokens) }.mean, all.map { Double($0.firstTokens) }.mean)
        let voters = Int(min(Double(Self.samples), (tokens / ofFirst).rounded(.up)))
        let vote = responses_P.flatMap { group in group.indices.map { isVoteRight(in: group, from: $0, voters: voters) ? 1.0 : 0 } }.mean
        var measurements = Measurements()
        for name in ["first", "restarted", "fixed", "broken"] { measurements[name] = share(name) }
        measurements.set("right", toAccuracyOf: all.map(\.episode))
        measurements["gain"] = right - share("first")
        measurements["length"] = tokens
        measurements["check"] = share("restarted", ifFirstIs: false) - share("restarted", ifFirstIs: true)
        (measurements["vote"], measurements["lead"]) = (vote, right - vote)
        measurements.rest(onProblems: groups_P.count)
        return measurements
    }

    /// Whether the majority of some first attempts is right, counted cyclically from an index.
    private func isVoteRight(in group: [RestartedResponse], from start: Int, voters: Int) -> Bool {
        let voting = (0..<min(voters, group.count)).map { group[(start + $0) % group.count] }, problem = group[0].episode.problem
        let answers = voting.map { answer(in: $0.texts[0], to: problem.question) }
        let winner = Votes(answers).winner(key: SeedTree(root: 0)("tie", start)(named: problem.id))
        return voting[answers.firstIndex(of: winner) ?? 0].verdicts[0].isCorrect
    }
}

extension RestartedResponse {
    /// The tokens that the first attempt would take as a whole response.
    fileprivate var firstTokens: Int { attempts[0].solution.count + 1 }
}
