import Autodidact
import Backends
import Composition
import Foundation
import Randomness
import Reports
import RunStore
import Systems
import TaskLibrary
import Texts

/// A model, ready to answer prompts as its evaluation did.
struct Answerer {
    /// The columns that its answers fill.
    private(set) var columns = AddedColumns()
    private let policy: any Policy
    private let decoding: Decoding
    private let shape: ResponseShape?
    private let maximumTokens: Int
    /// The line break with which the prompts of the run ended, if any.
    private let promptEnding: String
    private let isFlat: Bool
    private let calibration: Calibration?
    /// The solver with its task; nil for the most probable response.
    private let solving: (solver: OpenedSolver, family: (any TaskFamily)?)?

    /// The held-out problems on which a run without a recorded calibration is calibrated.
    static let calibrationProblems = 200

    /// A text that differs if the solver's answers may; nil without a solver.
    var solverIdentity: String? { solving?.solver.identity }

    init(_ source: AnswerSource, policy: any Policy, solver: ResolvedSolver?, scoresLabels: Bool, host: ProgramHost) async throws {
        let notify = host.environment.notify
        self.policy = policy
        isFlat = source.isFlat
        shape = source.card?.job.shape
        let space: ResponseSpace, isAtEndpoint = (policy as? NotedPolicy)?.isAtEndpoint == true
        // A solver may need the task, so a lost file is an error then.
        let lostFile = try solver == nil ? source.lostTaskFile() : nil
        if case .stored(let run, let store)? = source.model.result, lostFile == nil, source.card?.isTested != true || solver != nil {
            let manifest = run.manifest
            let settings = try ResolvedSettings(of: manifest)
            let task = try await Self.task(of: manifest, in: store, host: host)
            (space, maximumTokens) = (task.family.responseSpace, task.family.card.maximumCompletionTokens)
            let opened = try await solver?.opened(by: policy, on: task, levels: settings.run.levels, of: manifest.runID, host: host) {
                store
            }
            solving = opened.map { ($0, task.family) }
            let answers = GreedyAnswers(family: task.family, policy: policy)
            // A solver's answers cost several responses each.
            let count = opened?.plan.attempts ?? 1 > 1 ? Self.calibrationProblems / 2 : Self.calibrationProblems
            let isGreedy = opened == nil || opened?.plan.solver is AttemptsSolver
            let heldOut: [Problem] = try isAtEndpoint && isGreedy ? [] : Self.heldOut(of: answers, atMost: count)
            promptEnding = Self.ending(of: heldOut)
            if let opened {
                Self.announceCalibration(on: heldOut, notify: notify)
                let meter = PhaseMeter(clock: host.environment.world.clock)
                let solved = try await Evaluator(family: task.family, levels: [], settings: EvaluationSettings(), meter: meter)
                    .solve(heldOut, as: opened.plan, by: policy).filter { $0.verdict.reward != nil && $0.solution.confidence != nil }
                var fitted = Calibration(
                    Certainty(probabilities: solved.compactMap(\.solution.confidence), truths: solved.map(\.verdict.isCorrect)))
                let samples = solved.map { one -> ExpectedScore.Sample in
                    (one.solution.confidence ?? 0, one.solution.completion.stopReason == .length, one.verdict.reward ?? 0)
                }
                if task.family.isScoredAsText { fitted?.expectedScore = ExpectedScore(samples) }
                calibration = fitted
            } else {
                calibration = try await Self.calibration(of: run, in: store, by: policy, on: heldOut, of: task, notify: notify)
            }
        } else {
            let card = source.card
            space = card?.job.responseSpace ?? .open
            maximumTokens = (card?.maximumTokens ?? min(JSONLTask.defaultMaximumTokens, policy.contextLength / 2)) + 1
            // A solver's confidence is not the one that was calibrated.
            calibration = solver == nil ? card?.calibration : nil
            let isPlain = try space != .ranking && policy.hasPlainPrompts()
            promptEnding = card?.promptEnding ?? (source.isFlat && isPlain ? "\n" : "")
            let opened = try await solver?.opened(by: policy, on: nil, host: host, store: host.environment.openStore)
            solving = opened.map { ($0, nil) }
            if opened != nil { try await host.prepare() }
        }
        // A model that learned preferences writes freely.
        decoding = Decoding(space == .ranking ? .open : space, shape: source.card?.job.shape)
        columns.hasExpression = source.header.kind == .calculations
        columns.marksMalformed = source.card?.job.shape != nil || source.header.kind == .calculations
        columns.marksTruncation = space == .open || space == .ranking
        if scoresLabels { columns.labels = try LabelProbabilities.labels(in: space, scoredBy: policy) }
        if let lostFile {
            notify(
                "note: confidence stays empty, because the run's file '\(lostFile.shown)' has moved or changed; if its prompts ended in "
                    + "a line break, these need one too")
        } else if calibration == nil {
            let lack =
                source.model.run == nil
                ? "these answers have not been calibrated" : "this run's task has no right answers to calibrate it on"
            let reason = isAtEndpoint ? "an endpoint's greedy responses have no logprobs" : lack
            notify("note: confidence stays empty, because \(reason)")
        }
    }

    /// The task of a run, with its verifier ready.
    static func task(of manifest: RunManifest, in store: RunStore, host: ProgramHost) async throws -> OpenedTask {
        let settings = try ResolvedSettings(of: manifest)
        let task = try OpenedTask(of: manifest, in: store, programs: host).with(maximumTokens: settings.run.maximumTokens)
        guard task.family.card.maximumTurns == 1 else {
            throw BadInput("run \(manifest.runID) acts in an environment; apply takes runs whose task has one turn")
        }
        try await host.prepare(judging: task, backend: settings.backend)
        return task
    }

    /// Draws the problems on which confidence is calibrated; a task that ranks responses has none.
    static func heldOut(of answers: GreedyAnswers, atMost count: Int = calibrationProblems) throws -> [Problem] {
        answers.family.responseSpace == .ranking ? [] : try answers.problems(.heldOut, atMost: count)
    }

    /// The calibration of the greedy responses of a run's final weights; it is measured unless the store has it.
    static func calibration(
        of run: RunOverview, in store: RunStore, by policy: any Policy, on problems: [Problem], of task: OpenedTask,
        notify: (String) -> Void
    ) async throws -> Calibration? {
        let kept = try await KeptCalibration(of: run, in: store, by: policy, on: problems, of: task)
        if let known = try kept?.read() { return known }
        announceCalibration(on: problems, notify: notify)
        let episodes = try await GreedyAnswers(family: task.family, policy: policy).episodes(on: problems)
        let measured = Calibration(of: episodes, in: task.family)
        // A missing verdict may be given the next time.
        if let measured, episodes.allSatisfy({ $0.verdict.reward != nil }) { try kept?.write(measured, notify: notify) }
        return measured
    }

    private static func announceCalibration(on problems: [Problem], notify: (String) -> Void) {
        if !problems.isEmpty { notify("Calibrating confidence on \(counted(problems.count, "held-out problem")) of the run's task.") }
    }

    /// The line break with which all prompts end; empty if one lacks it.
    static func ending(of problems: [Problem]) -> String {
        !problems.isEmpty && problems.allSatisfy { $0.prompt.hasSuffix("\n") } ? "\n" : ""
    }

    /// The response to each prompt; nil for a prompt that is absent, leaves no room for a response, or is refused.
    func answers(to prompts: [AskedConversation?]) async throws -> [RowAnswer?] {
        // Equal prompts are answered once.
        var (places, questions, tokens_N) = ([AskedConversation: Int](), [Question](), [[TokenID]]())
        for case let prompt? in prompts where places[prompt] == nil {
            var asked = isFlat ? AskedConversation([ConversationTurn(.user, prompt.transcript)]) : prompt
            if !asked.turns[asked.turns.count - 1].text.hasSuffix("\n") { asked.turns[asked.turns.count - 1].text += promptEnding }
            let question = asked.unlessPlain.map(Question.init(asking:)) ?? Question(asking: asked.turns[0].text)
            let tokens = try policy.prompt(asking: question)
            guard tokens.count + maximumTokens <= policy.contextLength else { continue }
            places[prompt] = questions.count
            questions.append(question)
            tokens_N.append(tokens)
        }
        let (options, key) = (SamplingOptions.greedy(maximumTokens: maximumTokens), SeedTree(root: 0))
        var answers: [RowAnswer?]
        if let (solver, family) = solving {
            var means = solver.plan.means(policy, options: options, key: key) { response, question in
                guard let family else { return JudgedResponse.said(in: response) }
                return family.answer(in: response, to: question)
            }
            means.decoding = decoding
            answers = try await solver.plan.solver.solutions(to: questions, with: means).map { solution in
                let logprob: Double? = solution.confidence.map { log($0) }
                return answer(solution.response, of: solution.completion, logprob: logprob)
            }
        } else {
            let requests = tokens_N.map { SamplingRequest(prompt: $0, count: 1, key: key) }
            answers = zip(questions, try await decoding.completions(of: requests, asking: [], options: options, by: policy)).map {
                answer(policy.response(in: $1[0].tokens, to: $0), of: $1[0], logprob: $1[0].logprobs.sum)
            }
        }
        if !columns.labels.isEmpty {
            let scored = try await LabelProbabilities.values(of: columns.labels, for: questions, by: policy)
            for (index, probabilities) in scored.enumerated() { answers[index]?.probabilities = probabilities }
        }
        return prompts.map { prompt in prompt.flatMap { places[$0] }.flatMap { answers[$0] } }
    }

    /// The answer that a response gives; nil if the completion is missing.
    private func answer(_ response: String, of completion: Completion, logprob: Double?) -> RowAnswer? {
        guard completion.missing == nil else { return nil }
        let text = response.withoutOuterSpace
        var answer = RowAnswer(response: text)
        answer.isTruncated = completion.stopReason == .length
        if let logprob {
            answer.probability = exp(logprob)
            let tokens = solving == nil ? completion.tokens.count : 1
            answer.confidence = calibration?.confidence(ofLogprob: logprob, tokens: tokens, isTruncated: answer.isTruncated)
        }
        if columns.hasExpression {
            answer.expression = text
            answer.response = answer.isTruncated ? nil : CalculationVerifier.response(for: text)
            answer.isMalformed = answer.response == nil
        } else if let shape {
            let closed = answer.isTruncated ? shape.closing(text) : text
            answer.response = closed
            answer.isMalformed = !shape.admits(closed)
        }
        return answer
    }
}
