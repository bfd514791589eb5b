import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import Observability
import Predictors
import Remote
import Reports
import RunStore
import Systems
import TaskLibrary
import Tensors
import Texts

/// An improvement by training: it runs one planned stage after another, and then tests the result.
final class Improver {
    let open: OpenImprovement
    private let model: StageModel
    private var planner: StagePlanner
    /// The language model's answers to held-out rows, which the gates, the choices after them and the calibration share.
    private let evaluations = EvaluationCache()
    /// The encoder with which rows were chosen; nil after a resumption, when the stage opens it anew.
    private var encoder: LabelEncoder?
    /// The encoders of the predictors; nil after their search, and after a resumption, when it fetches them anew.
    private var sources: [EncoderSource]?
    /// The time of the baselines if predictors compete; it would otherwise use up the gates' share of the shorter limit.
    private var baselineSeconds = 0.0

    private var record: ImprovementRecord { open.record }
    private var environment: RunEnvironment { open.environment }
    /// The stages that trained; notes may have come before them.
    private var stages: [ImprovementRecord.Stage] { record.stages.filter { !$0.summary.writesNotes } }
    /// The run with the best weights so far; nil before the first stage has ended.
    private var bestRunID: String? { (stages.last(where: \.summary.isPromoted) ?? stages.first)?.summary.runID }

    /// Prepares a new improvement.
    ///
    /// Bad input is refused before anything is written.
    init(starting request: ImprovementRequest, host: ProgramHost, store openStore: () throws -> RunStore) async throws {
        let (environment, clock) = (host.environment, host.environment.world.clock)
        var (request, watch) = (request, Stopwatch(clock: clock))
        var prepared = try await PreparedJob(request, host: host)
        for line in prepared.introduction { environment.notify(line) }
        if request.means != .weights { try prepared.checkTakesNotesBeforeTraining() }

        let spent = watch.seconds
        let asking = try await JobAsking(request, for: prepared, environment: environment, pausing: &watch)
        let isContested = request.contestedCodec(of: prepared.job) != nil
        // An encoder that the user names is checked before the language model is fetched and measured.
        var named: [EncoderSource]?
        if isContested && request.embeddings != nil {
            named = try await request.fetchEncoders(for: prepared.job, environment: environment, pausing: &watch)
        }
        let cheaper = isContested && request.languageModelOption == nil ? "add --by encoder" : "take a smaller --model"
        let mayChange = request.triesReasoningModel(on: prepared.job, cores: environment.cores.count)
        let name = try await request.fetchModels(environment: environment, mayChange: mayChange, pausing: &watch)
        try await asking?.label(&prepared, pausing: &watch)
        encoder = asking?.encoder
        let usual = try await ModelCandidate(name, for: prepared, request: request, host: host) { [request] fitted, limit, backend in
            try await fitted.start(maximumTokens: limit, seconds: request.seconds - spent, backend: backend, host: host)
        }
        let (chosen, reason): (ModelCandidate, String?) =
            mayChange ? try await usual.orBetter(for: prepared, request: request, host: host, pausing: &watch) : (usual, nil)
        (model, planner, prepared) = (chosen.model, chosen.planner, chosen.prepared)
        (request.model, request.precision) = (chosen.name, model.precision)

        let least = planner.leastLimit(spent: watch.seconds) * (request.means == .weights ? 1 : 1.5)
        guard request.seconds >= least else {
            let enough = TimeLimit.advised(least: least)
            throw BadInput(
                "\(Figures.seconds(request.seconds)) is too little for model '\(chosen.name)' to learn from these rows "
                    + "and be tested on this machine; give it at least --time \(enough), or \(cheaper)")
        }
        if let named {
            sources = named
        } else {
            sources = try await request.fetchEncoders(for: prepared.job, environment: environment, pausing: &watch)
        }
        open = try OpenImprovement(
            request, of: prepared, opened: chosen.task, model: model.trained.model, maximumTokens: chosen.tokenLimit, in: try openStore(),
            host: host, watch: watch)
        if let reason { open.note(reason) }
        if planner.isScreened {
            open.record.screen = chosen.screen
            if let warning = chosen.screen?.warning { open.note(warning) }
        }
        if isContested {
            let now = watch.seconds
            let seconds = PredictorContest.searchSeconds(limit: request.seconds, leaving: least)
            open.record.contest = PredictorContest.State(deadline: now + seconds, began: now, allowsTrial: true)
        }
        try open.save()
    }

    /// Continues an improvement that was stopped, or whose notes are finished.
    init(continuing open: OpenImprovement, isResumed: Bool) async throws {
        let (record, host, clock) = (open.record, open.host, open.environment.world.clock)
        self.open = open
        model = try await Self.model(of: record, instruction: record.notedInstruction ?? record.instruction, host: host)
        try await open.restartPrograms(backend: model.backend)
        let costs = try await RowCosts(
            measuring: model.trained.policy, on: open.task, limit: record.maximumTokens, screen: record.screen, clock: clock)
        planner = StagePlanner(open.job.job, defaults: model.defaults, costs: costs, screen: record.screen, limit: record.request.seconds)
        planner.choosesByValidation = record.choosesByValidation
        if isResumed { open.resumeClock() }
    }

    private static func model(of record: ImprovementRecord, instruction: String, host: ProgramHost) async throws -> StageModel {
        var request = record.request
        request.precision = request.precision ?? .exact
        return try await StageModel(
            record.exactModel, request: request, instruction: instruction, endsLines: record.header.keepsConversations, host: host)
    }

    /// The seconds that this improvement's gates and baselines have taken, without the gates of notes.
    private var evaluationSeconds: Double { record.evaluationSeconds - (record.noteEvaluationSeconds ?? 0) }

    /// Whether a local model writes free text, which a frequency penalty may keep from repeating itself.
    private var mayLoop: Bool {
        record.header.kind == .text && record.header.harness == nil && !open.job.job.hasTools && model.trained.policy is EmbeddedPolicy
    }

    /// Runs the remaining stages and the test, and writes the report.
    func finish() async throws -> ImprovementResult {
        try await PredictorContest(open: open).search(with: sources.take())
        if let taken = record.contest?.seconds { planner.limit = max(planner.leastLimit(spent: 0), record.request.seconds - taken) }
        let earlier = evaluationSeconds
        let baselines = open.baselines()
        if record.contest != nil { baselineSeconds = evaluationSeconds - earlier }
        planner.earlier = record.stages.map(\.summary).filter(\.writesNotes)
        planner.encoder = record.request.encoderName
        planner.continues = open.start != nil
        planner.endsLoops = mayLoop
        planner.overrides = model.overrides
        if let runID = bestRunID ?? open.start?.run?.id { try await storedAnswers(of: runID).recall() }
        try await judgeTrial()
        let ending = try await open.runStages(plan: nextStage, run: run)
        return try open.conclude(with: try await test(beside: baselines, ending: ending))
    }

    /// The held-out answers of a run's final weights, as they are kept for a resumption and for `--from`.
    private func storedAnswers(of runID: String) async throws -> StoredAnswers {
        try await StoredAnswers(
            of: try open.store.run(named: runID), in: open.store, by: model.trained.policy, on: open.task,
            penalties: mayLoop ? [0, PenaltyChoice.candidate] : [0], cache: evaluations, notify: environment.notify)
    }

    // MARK: Stages

    private func nextStage() throws -> StagePlan {
        if let measured = stages.first?.secondsPerSequence, planner.kind == .preferences { planner.costs.training = measured }
        var left = record.request.seconds - open.watch.seconds
        // The predictors' test may exceed the limit a little, rather than take the time that the first stage needs.
        if let contest = record.contest {
            left = max(left - contest.testSeconds, stages.isEmpty ? min(left, planner.leastLimit(spent: 0)) : 0)
        }
        let done = stages.map(\.summary)
        func plan(after stages: [ImprovementResult.Stage]) throws -> StagePlan {
            try planner.next(after: stages, left: left, gateSpent: evaluationSeconds - baselineSeconds).get()
        }
        guard let trial = record.contest?.briefTrial else {
            let whole = try plan(after: done)
            guard done.isEmpty, record.contest?.allowsTrial == true, record.contest?.savedValue != nil else { return whole }
            let trial = BriefTrial(of: whole, costs: planner.costs)
            open.record.contest?.briefTrial = trial
            return trial?.plan ?? whole
        }
        if trial.isCatchingUp == false { throw StagePlanner.Ending(reason: BriefTrial.ending) }
        if done.count == 1 && !planner.isSolved(after: done) { return trial.rest(within: try plan(after: [])) }
        // The trial and its rest count as one stage, unless only the trial was kept.
        let isOnlyKept = done.count == 1 || done[0].isPromoted && !done[1].isPromoted
        return try plan(after: [done[isOnlyKept ? 0 : 1]] + done.dropFirst(2))
    }

    /// Compares the language model with the predictor if its brief trial has just ended.
    private func judgeTrial() async throws {
        guard let trial = record.contest?.briefTrial, trial.isCatchingUp == nil, let stage = stages.first?.summary else { return }
        let began = open.watch.seconds
        let weights = try open.store.incumbent(of: stage.runID)
        try await model.trained.policy.restore(weights)
        let trained = GreedyAnswers(family: open.task.family, policy: model.trained.policy)
        let kept = await trained.keeping(in: evaluations, as: weights.weightsHash)
        // A service may answer differently each time, so the next gate asks it anew.
        let (isCatchingUp, answers) = try await PredictorContest(open: open, evaluations: evaluations).judge(
            trained.policy is EmbeddedPolicy ? kept : trained, after: stage, known: kept.known, seconds: trial.seconds / 4)
        open.record.contest?.briefTrial?.isCatchingUp = isCatchingUp
        // No gate follows, so the final comparison can go on from a service's answers too.
        if !isCatchingUp, let state = kept.kept?.state { evaluations.keep(judged: answers, of: state) }
        open.record.evaluationSeconds += open.watch.seconds - began
        try open.save()
    }

    /// The request of the next stage; `counts` are those that a time budget has decided.
    private func request(for plan: StagePlan, counts: [String: Int] = [:]) throws -> RunRequest {
        let settings = model.settings(instruction: record.notedInstruction ?? record.instruction).merging(plan.settings) { $1 }
        var request = open.request(
            of: try RecipeCatalogue.recipe(named: plan.recipe), settings: settings, overrides: model.overrides, counts: counts,
            after: stages.last?.summary.runID ?? open.start?.run?.id)
        if plan.recipe == DPO.card.slug { request.preferences = open.folder.preferencesFile.path }
        return request
    }

    private func run(_ pending: ImprovementRecord.Pending) async throws {
        let (plan, clock, earlier) = (pending.plan, environment.world.clock, pending.progress?.seconds ?? 0)
        let began = open.watch.seconds - earlier
        let folder = open.folder
        environment.notify(
            "Stage \(record.stages.count + 1): \(plan.source) (\(plan.recipe)), for up to \(Figures.seconds(plan.training - earlier))")
        let resumed = try pending.progress.map { TimeBudget.Checkpoint(progress: $0, snapshot: try folder.snapshot(step: $0.step)) }
        let (runID, summary, counts) = try await open.run(
            try request(for: plan), on: model.trained, encoder: encoder, evaluations: evaluations
        ) {
            TimeBudget(training: plan.training, evaluation: plan.evaluation, clock: clock, resuming: resumed) {
                [record, watch = open.watch] checkpoint in
                var record = record
                record.pending?.progress = checkpoint.progress
                record.seconds = watch.seconds
                try folder.save(checkpoint.snapshot, step: checkpoint.progress.step)
                try folder.save(record)
                try folder.removeCheckpoints(except: checkpoint.progress.step)
            }
        }
        let batchKey = "recipe.sequencesPerStep"
        let batch = (model.overrides[batchKey] ?? plan.settings[batchKey]).flatMap { Int($0) } ?? model.defaults.batch
        let sequences = (counts["recipe.stopAfter"] ?? counts["recipe.steps"] ?? 1) * batch
        try open.add(
            plan, run: runID, summary: summary, request: try request(for: plan, counts: counts), began: began,
            secondsPerSequence: (earlier + summary.seconds[.train]) / Double(sequences))
        try folder.removeCheckpoints()
        try await judgeTrial()
        try await storedAnswers(of: bestRunID ?? runID).save()
    }

    // MARK: The test

    /// The start with its own instruction and labels; nil if they are those of the stages.
    private func startAsItAnswers() async throws -> GreedyAnswers? {
        let card = try open.start?.card()
        let instruction = card?.instruction ?? record.instruction
        let labels = card?.job.labels ?? record.header.labels
        let family: any TaskFamily = labels == record.header.labels ? open.task.family : open.job.with(labels: labels)
        guard instruction == record.notedInstruction ?? record.instruction else {
            return GreedyAnswers(
                family: family, policy: try await Self.model(of: record, instruction: instruction, host: open.host).trained.policy)
        }
        return labels == record.header.labels ? nil : GreedyAnswers(family: family, policy: model.trained.policy)
    }

    private func test(beside baselines: Baselines, ending: String) async throws -> ImprovementResult {
        let began = open.watch.seconds
        guard let runID = bestRunID else { preconditionFailure("no stage has ended before the test") }
        let weights = try open.store.incumbent(of: runID)
        let policy = model.trained.policy
        let improved = GreedyAnswers(family: open.task.family, policy: policy)
        // Time that no stage has used goes to the test, up to evaluation's fifth of the whole.
        let limit = record.request.seconds
        let contest = PredictorContest(open: open, evaluations: evaluations)
        let earlier = try contest.earlier()
        var start = FinalTest.Start.unchanged
        let base = earlier == nil ? try await startAsItAnswers() : nil
        var deadline = min(limit, open.watch.seconds + 0.19 * limit - evaluationSeconds)
        try await policy.restore(weights)
        let hash = weights.weightsHash
        let baseHash = model.base.weightsHash
        let validated = await improved.keeping(in: evaluations, as: hash)
        let untrained = await improved.keeping(in: evaluations, as: baseHash).known
        let choice = try await contest.choose(
            against: validated, known: validated.known, base: untrained, seconds: 0.4 * (deadline - began))
        var decoding: PenaltyChoice?
        if mayLoop && hash != baseHash {
            // Each row is answered twice, and the loops take about as long again.
            let rows = min(128, max(16, 0.25 * (deadline - began) / (3 * planner.costs.answer)))
            decoding = try await PenaltyChoice(
                for: improved, weightsHash: hash, cache: evaluations, rows: Int(rows), scoring: JobScoring(record.header))
        }
        if let note = decoding?.note { open.note(note) }
        // A base model gets the same help against loops, and an earlier result answers as it did.
        let startPenalty: Float? = open.start == nil ? decoding?.penalty : try open.start?.card()?.frequencyPenalty
        let penalty = hash == baseHash ? startPenalty : decoding?.penalty
        await policy.setGreedyPenalty(penalty)
        if let earlier {
            start = .interleaved(contest.answers(of: earlier))
        } else if base != nil || choice.winner != nil || hash != baseHash {
            var answers = base ?? improved
            answers.isUntrained = open.start == nil
            start = .last(answers) { [snapshot = model.base, started = answers.policy] in
                try await policy.restore(snapshot)
                await started.setGreedyPenalty(startPenalty)
            }
        }
        // A language model that wins has had little time kept back for its test, and gets a part of the limit's tolerance.
        if choice.winner == nil && !choice.heldOut.isEmpty { deadline += 0.1 * limit }
        let winner = choice.winner.map { contest.answers(of: $0) } ?? improved
        try await open.noteFewNewRows(answeredBy: winner)
        var test = FinalTest(
            improved: winner, weightsHash: hash, start: start, budget: .time(open.watch, deadline: deadline),
            predictor: choice.winner.map { FinalTest.TestedPredictor($0, earlier: earlier) },
            overtime: max(0, min(0.08 * limit, 1.08 * limit - deadline)))
        test.certifies = record.request.sure != nil
        if let predictor = choice.winner {
            test.givenAlone = try contest.beforeSelfTraining(of: predictor, earlier: earlier)
        } else if let given = stages.map(\.summary).lastBeforeSelfTeaching {
            let snapshot = try open.store.incumbent(of: given.runID)
            test.givenAlone = improved
            test.undoSelfTeaching = { try await policy.restore(snapshot) }
        }
        // The test takes long and may be interrupted, and its calibration adds further answers.
        let stored = try await storedAnswers(of: runID)
        try stored.save()
        let measured = try await test.run(known: evaluations)
        try stored.save()
        var result = try await open.result(of: measured, run: runID, beside: baselines, ending: ending, began: began)
        result.frequencyPenalty = penalty.map { Double($0) }
        let computed = PrecisionInForce(of: model.trained.policy)
        (result.precision, result.arithmetic) = (computed?.precision.rawValue, computed?.arithmetic.rawValue)
        return result
    }
}
