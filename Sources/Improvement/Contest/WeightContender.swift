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

/// A language model with better weights: it runs one planned stage after another, and then challenges the best predictor.
final class WeightContender: LastContender {
    let open: OpenImprovement
    private let model: StageModel
    private var planner: StagePlanner
    /// The language model's answers to held-out rows, which the gates, the choices after them and the calibration share.
    private let evaluations = EvaluationCache()
    /// The encoder with which rows were chosen; nil after a resumption, when the stage opens it anew.
    private var encoder: LabelEncoder?
    /// The encoders that a new improvement has fetched for its predictors, until their search takes them.
    var encoders: [EncoderSource]?
    /// The frequency penalty with which the language model is tested; nil for none.
    private var penalty: Float?
    /// The time of the baselines if predictors compete; it would otherwise use up the gates' share of the shorter limit.
    private var baselineSeconds = 0.0
    /// The end of the test on the improvement's clock, and its seconds with those of the choices before it; `finalist` sets both.
    private var testTime = (deadline: 0.0, seconds: 0.0)
    /// The result of `startAsItAnswers`, unless a predictor is the start.
    private var ownStart: GreedyAnswers?
    /// The start's answers to test rows in the store; nil unless they are kept.
    private var storedStart: StoredAnswers?

    /// The share of the time limit for all evaluation; the test gets whatever the gates have left of it.
    private static let evaluationShare = 0.19
    /// The most of the test's time that goes into the duel with the predictor, and into the choice of a frequency penalty.
    private static let duelShare = 0.4, penaltyShare = 0.25
    /// The share of the limit that is added if the language model wins a duel, since little time was kept back for its test.
    private static let winnersExtension = 0.1
    /// The share by which the limit may be exceeded, so that a slow base model answers enough rows to prove a gain.
    private static let tolerance = 0.08

    private var record: ImprovementRecord { open.record }
    private var predictors: PredictorContender { PredictorContender(open) }
    /// The answers of the language model, with whatever weights it holds.
    private var trained: GreedyAnswers { GreedyAnswers(family: open.task.family, policy: model.trained.policy) }
    private var environment: RunEnvironment { open.environment }
    /// The stages that trained; notes may have come before them.
    private var stages: [ImprovementRecord.Stage] { record.stages.filter { !$0.summary.writesNotes } }
    /// The run with the best weights so far; nil before the first stage has ended.
    var runID: String? { (stages.last(where: \.summary.isPromoted) ?? stages.first)?.summary.runID }

    /// Prepares a new improvement.
    ///
    /// Bad input is refused before anything is written.
    init(starting request: ImprovementRequest, from reading: FirstReading, host: ProgramHost, store openStore: () throws -> RunStore)
        async throws
    {
        let environment = host.environment
        var (request, prepared, watch) = (request, reading.prepared, reading.watch)
        if request.means != .weights { try prepared.checkTakesNotesBeforeTraining() }

        let spent = watch.seconds
        let asking = try await JobAsking(request, for: prepared, environment: environment, pausing: &watch)
        let isContested = request.contestedCodec(of: prepared.job) != nil
        // An encoder that the user names is checked before the language model is fetched and measured.
        var named: [EncoderSource]?
        if isContested && request.embeddings != nil {
            named = try await request.fetchEncoders(for: prepared.job, environment: environment, pausing: &watch)
        }
        let cheaper = isContested && request.languageModelOption == nil ? "add --by predictor" : "take a smaller --model"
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

        if environment.device == nil, chosen.model.trained.policy is EmbeddedPolicy, let gpu = UnusedGPU.ofThisMachine {
            environment.notify(gpu.note)
        }

        let least = planner.leastLimit(spent: watch.seconds) * (request.means == .weights ? 1 : 1.5)
        guard request.seconds >= least else {
            let enough = TimeLimit.advised(least: least)
            throw BadInput(
                "\(Figures.seconds(request.seconds)) is too little for model '\(chosen.name)' to learn from these rows "
                    + "and be tested on this machine; give it at least --time \(enough), or \(cheaper)")
        }
        if let named {
            encoders = named
        } else {
            encoders = try await request.fetchEncoders(for: prepared.job, environment: environment, pausing: &watch)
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
            let seconds = PredictorContender.searchSeconds(limit: request.seconds, leaving: least)
            open.record.contest = PredictorContender.State(deadline: now + seconds, began: now, allowsTrial: true)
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
        record.header.kind.traits.mayLoop && record.header.harness == nil && !open.job.job.hasTools
            && model.trained.policy is EmbeddedPolicy
    }

    func learn() async throws -> String {
        if let taken = record.contest?.seconds { planner.limit = max(planner.leastLimit(spent: 0), record.request.seconds - taken) }
        let earlier = evaluationSeconds
        open.baselines()
        if record.contest != nil { baselineSeconds = evaluationSeconds - earlier }
        planner.earlier = record.stages.map(\.summary).filter(\.writesNotes)
        planner.encoder = record.request.encoderName
        planner.continues = open.start != nil
        planner.isContested = record.contest != nil
        planner.endsLoops = mayLoop
        planner.mayApproximate = model.precision == .fastest && model.trained.policy is EmbeddedPolicy
        planner.overrides = model.overrides
        for stored in try await storedAnswers() { try await stored.recall(into: evaluations) }
        try await judgeTrial()
        return try await open.runStages(plan: nextStage, run: run)
    }

    /// The answers of some weights as the store keeps them for later commands; nil if it keeps none.
    private func storedAnswers(of weightsHash: String, penalty: Float) async throws -> StoredAnswers? {
        try await StoredAnswers(
            of: weightsHash, penalty: penalty, by: model.trained.policy, on: open.task, in: open.store, notify: environment.notify)
    }

    /// The stored answers of the start and of the best weights so far, with each frequency penalty that is tried.
    private func storedAnswers() async throws -> [StoredAnswers] {
        var hashes: Set<String> = [model.base.weightsHash]
        if let runID { hashes.insert(try open.store.run(runID).weightsHash) }
        let penalties: [Float] = mayLoop ? [0, PenaltyChoice.candidate] : [0]
        var all: [StoredAnswers] = []
        for hash in hashes.sorted() {
            for penalty in penalties {
                if let stored = try await storedAnswers(of: hash, penalty: penalty) { all.append(stored) }
            }
        }
        return all
    }

    /// Keeps the answers to held-out rows beside the best run so far.
    private func saveAnswers() async throws {
        guard let runID else { return }
        for stored in try await storedAnswers() { try stored.save(from: evaluations, beside: runID) }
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
        let kept = await trained.keeping(in: evaluations, as: weights.weightsHash)
        var isCatchingUp = true
        if let leader = try predictors.best().map(predictors.finalist) {
            // A service may answer differently each time, so the next gate asks it anew.
            let answers = trained.policy is EmbeddedPolicy ? kept : trained
            let duel = try await Duel(answers, known: kept.known, against: leader, seconds: trial.seconds / 4, cache: evaluations, in: open)
            let (reached, target) = (duel.scoring.value(of: duel.challenger), duel.scoring.value(of: duel.leader))
            let start = await BriefTrial.start(
                base: stage.scoreBefore, on: duel.challenger.map(\.problem), of: open.job, baselines: open.baselines())
            let error = duel.scoring.standardError(of: duel.challenger, against: duel.leader)
            isCatchingUp = BriefTrial.isCatchingUp(start: start, reached: reached, predictor: target, standardError: error)
            environment.notify(
                "After a brief trial, the language model has \(duel.scoring.text(of: reached)) and the \(leader.name) "
                    + "\(duel.scoring.text(of: target)) on \(counted(duel.challenger.count, "held-out row")), "
                    + "so training \(isCatchingUp ? "goes on" : "ends").")
            // No gate follows, so the final comparison can go on from a service's answers too.
            if !isCatchingUp, let state = kept.kept?.state { evaluations.keep(judged: duel.challenger, of: state) }
        }
        open.record.contest?.briefTrial?.isCatchingUp = isCatchingUp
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
        try await saveAnswers()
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

    func finalist(began: Double) async throws -> Finalist? {
        guard let runID else { preconditionFailure("no stage has ended before the test") }
        let weights = try open.store.incumbent(of: runID)
        if open.earlierWinner == nil { ownStart = try await startAsItAnswers() }
        let limit = record.request.seconds
        let deadline = min(limit, open.watch.seconds + Self.evaluationShare * limit - evaluationSeconds)
        testTime = (deadline, deadline - began)
        try await model.trained.policy.restore(weights)

        var finalist = Finalist(trained, weightsHash: weights.weightsHash)
        finalist.trainingSeconds = record.stages.reduce(0.0) { $0 + $1.summary.seconds }
        finalist.duelSeconds = Self.duelShare * testTime.seconds
        finalist.known = evaluations
        finalist.baseIdentity = model.base.weightsHash
        if let given = stages.map(\.summary).lastBeforeSelfTeaching {
            finalist.givenAlone = trained
            finalist.undoSelfTeaching = { [policy = model.trained.policy, store = open.store] in
                try await policy.restore(try store.incumbent(of: given.runID))
            }
        }
        return finalist
    }

    func conditions(ofTestOf winner: Finalist, hasWonDuel: Bool) async throws -> FinalTest.Conditions {
        guard let runID else { preconditionFailure("no stage has ended before the test") }
        let limit = record.request.seconds
        let deadline = testTime.deadline + (hasWonDuel ? Self.winnersExtension * limit : 0)
        let startPenalty = try await choosePenalty(
            for: try open.store.run(runID).weightsHash, seconds: Self.penaltyShare * testTime.seconds)
        var start = FinalTest.Start.unchanged
        if let earlier = try predictors.earlier() {
            start = .interleaved(predictors.answers(of: earlier))
        } else if ownStart != nil || winner.identity != model.base.weightsHash {
            start = restoredStart(answering: ownStart ?? trained, penalty: startPenalty)
            if ownStart == nil { storedStart = try await storedAnswers(of: model.base.weightsHash, penalty: startPenalty ?? 0) }
        }
        // The test takes long, and may be interrupted.
        try await saveAnswers()
        let known: [Episode] = try await storedStart?.recall(.sealed) ?? []
        if !known.isEmpty { environment.notify("Reusing \(counted(known.count, "response")) that the base has given to test rows before.") }
        return FinalTest.Conditions(
            start: start, budget: .time(open.watch, deadline: deadline),
            overtime: max(0, min(Self.tolerance * limit, (1 + Self.tolerance) * limit - deadline)), knownOfStart: known)
    }

    func complete(_ result: inout ImprovementResult, of measured: FinalTest.Measurement) async throws {
        // The calibration has added further answers.
        try await saveAnswers()
        try storedStart?.save(measured.before, beside: result.runID)
        result.frequencyPenalty = penalty.map { Double($0) }
        let computed = PrecisionInForce(of: model.trained.policy)
        result.precision = computed?.precision.rawValue
        result.arithmetic = computed?.arithmetic.rawValue
    }

    /// Sets the frequency penalty of the language model, whose weights have this hash, and returns the one that its start answers with.
    private func choosePenalty(for weightsHash: String, seconds: Double) async throws -> Float? {
        let isTrained = weightsHash != model.base.weightsHash
        var choice: PenaltyChoice?
        if mayLoop && isTrained {
            // Each row is answered twice, and the loops take about as long again.
            let rows = min(128, max(16, seconds / (3 * planner.costs.answer)))
            choice = try await PenaltyChoice(
                for: trained, weightsHash: weightsHash, cache: evaluations, rows: Int(rows), scoring: JobScoring(record.header))
        }
        if let note = choice?.note { open.note(note) }
        // A base model gets the same help against loops, and an earlier result answers as it did.
        let startPenalty: Float? = open.start == nil ? choice?.penalty : try open.start?.card()?.frequencyPenalty
        penalty = isTrained ? choice?.penalty : startPenalty
        await model.trained.policy.setGreedyPenalty(penalty)
        return startPenalty
    }

    /// The start, whose weights take the place of the trained ones once those are tested.
    private func restoredStart(answering given: GreedyAnswers, penalty: Float?) -> FinalTest.Start {
        var answers = given
        answers.isUntrained = open.start == nil
        return .last(answers) { [policy = model.trained.policy, snapshot = model.base] in
            try await policy.restore(snapshot)
            await given.policy?.setGreedyPenalty(penalty)
        }
    }
}
