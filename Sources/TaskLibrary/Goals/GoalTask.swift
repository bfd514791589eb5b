package import Autodidact
package import Randomness
import Texts

/// A task file whose episodes are played by a user's agent, in a user's environment, or with tools.
package struct GoalTask: TaskFamily {
    /// The problems and their verifier.
    package private(set) var base: any TaskFamily
    package let harness: Harness?
    /// The time for which the harness has been at work.
    package let stopwatch: HarnessStopwatch
    /// A note on how unverified rows were told apart; nil if none is needed.
    package var noteOnRows: String?

    private let goals: [Problem.ID: Goal]
    private let program: any HarnessProgram
    private let maximumTurns: Int

    package init(_ base: any TaskFamily, goals: [Problem.ID: Goal], harness: Harness, program: any HarnessProgram, clock: any WorldClock) {
        (self.base, self.goals, self.harness, self.program) = (base, goals, harness, program)
        (maximumTurns, stopwatch) = (harness.limits.turns, HarnessStopwatch(clock))
    }

    /// The same goals on another form of the base, such as one with another token limit.
    package func with(base: any TaskFamily) -> GoalTask {
        var task = self
        task.base = base
        return task
    }

    /// Whether the rows have a verifier.
    package var isVerified: Bool { base.verifier.version != TaskFile.noVerifier }

    /// The base's card with several turns, since recipes for one turn would not run the harness.
    package var card: TaskCard {
        TaskCard(
            slug: base.card.slug, summary: base.card.summary, levels: base.card.levels, defaultLevels: base.card.defaultLevels,
            maximumResponseTokens: base.card.maximumResponseTokens, maximumTurns: max(2, maximumTurns))
    }

    package var verifier: any Verifier { HarnessVerifier(rows: base.verifier, program: program) }
    package var toolbox: (any Toolbox)? { program.toolbox }
    package var isRepeatable: Bool { program.isRepeatable }
    package var caveats: [String] { isVerified ? base.caveats : [noteOnRows].compactMap(\.self) }

    package func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream { base.problems(split, levels: levels, key: key) }

    package func environment(for problem: Problem) -> any Environment {
        // A problem that a model wrote is in no row, and has only its prompt.
        let row = goals[problem.id]?.row ?? JSONNode.object([RowFields.defaultPrompt: .string(problem.prompt)]).text
        return LimitedEnvironment(
            inner: program.environment(for: problem, row: row, verifier: base.verifier), limit: maximumTurns, stopwatch: stopwatch)
    }

    /// The model's turns in the row's recorded episode; a bare answer does not show how to use the harness.
    package func knownTurns(for problem: Problem) -> [String] { goals[problem.id]?.episode ?? [] }

    package func answer(in response: String, to question: Question) -> String? { base.answer(in: response, to: question) }

    /// Tries the harness on a few training problems without a model, so that a broken one is found before the work.
    ///
    /// - Returns: The first problem with its fault if all of them fail; nil if one works.
    package func firstFault() async -> (problem: Problem, fault: String)? {
        let problems = Array(searchedProblems(levels: [])), recorded = problems.filter { !knownTurns(for: $0).isEmpty }
        for tried in [problems, recorded].enumerated() {
            var faults: [(Problem, String)] = []
            for problem in tried.element.prefix(3) {
                guard let fault = await fault(on: problem, replaying: tried.offset == 0 ? [] : knownTurns(for: problem)) else {
                    faults = []
                    break
                }
                faults.append((problem, fault))
            }
            if let first = faults.first { return first }
        }
        return nil
    }

    private func fault(on problem: Problem, replaying actions: [String]) async -> String? {
        var environment = environment(for: problem), transition = await environment.reset()
        for action in actions where transition.outcome == nil { transition = await environment.step(Action(action)) }
        await environment.close()
        guard let verdict = transition.outcome else {
            return actions.isEmpty ? nil : "the recorded episode is not over after its \(counted(actions.count, "turn")); complete it"
        }
        if verdict.reward == nil { return verdict.feedback }
        if actions.isEmpty {
            let remedy = harness?.agent == nil ? "let it wait for an action" : "let it read OPENAI_BASE_URL and OPENAI_API_KEY"
            return "the episode ended without a turn of the model; \(remedy)"
        }
        let feedback = verdict.feedback.isEmpty ? "" : " (\(verdict.feedback.shown))"
        return verdict.isCorrect ? nil : "the recorded episode ends wrong when it is replayed\(feedback); correct or remove it"
    }
}

/// The rows' verifier under a version that also names the harness, which gives or influences every verdict.
private struct HarnessVerifier: Verifier {
    let rows: any Verifier
    let program: any HarnessProgram

    var version: String { program.version + (rows.version == TaskFile.noVerifier ? "" : " with " + rows.version) }
    var isGraded: Bool? { program.toolbox == nil ? nil : rows.isGraded }

    func verdict(on response: String, for problem: Problem) async -> Verdict { await rows.verdict(on: response, for: problem) }

    func confirm() throws(VerifierError) {
        try program.confirm()
        try rows.confirm()
    }
}

/// An environment that counts as failed once it asks for more turns than a limit, and whose time is measured.
private struct LimitedEnvironment: ExternalEnvironment {
    var inner: any Environment
    let limit: Int
    let stopwatch: HarnessStopwatch
    var turns = 0

    var episodesAtOnce: Int? { inner.episodesAtOnce }

    mutating func reset() async -> Transition { await move(nil) }

    mutating func step(_ action: Action) async -> Transition {
        turns += 1
        let transition = await move(action)
        guard turns >= limit, transition.outcome == nil else { return transition }
        return .outcome(.wrong("the episode was not over after \(counted(limit, "turn")) (--max-turns)"))
    }

    func close() async { await inner.close() }

    /// Takes an action, or begins the episode if there is none.
    private mutating func move(_ action: Action?) async -> Transition {
        let (moved, isLate) = await stopwatch.measuring { [inner] in
            var environment = inner
            let transition = if let action { await environment.step(action) } else { await environment.reset() }
            return (environment: environment, transition: transition)
        }
        inner = moved.environment
        guard isLate else { return moved.transition }
        return .outcome(.unscorable(reason: "the program had not answered when --time ran out; if it may hang, lower --step-timeout"))
    }
}
