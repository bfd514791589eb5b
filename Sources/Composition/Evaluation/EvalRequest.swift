public import Autodidact
import Backends
import Foundation
import LanguageModel
import Predictors
import Remote
import Reports
public import RunStore
import Systems
import TaskLibrary
public import Tensors
import Texts

/// An evaluation of a model on a task's held-out problems: the arguments of `autodidact eval`.
///
/// ```swift
/// let request = EvalRequest(model: "seedling", task: TaskRequest("arithmetic"), problems: 100)
/// let outcome = try await request.run()
/// print(outcome.summary.meanAtK.value, "on", outcome.summary.n, "problems")
/// ```
public struct EvalRequest: Sendable, Hashable, Codable {
    /// The model, named as in `ModelRequest`; an improvement answers with its winner, unless an option needs its language model.
    public var model: String
    /// The task; with `test`, all rows of that file are answered as `apply` answers them, and `name` may be nil.
    public var task: TaskRequest
    /// The number of held-out problems; nil for the default of `EvaluationSettings`.
    public var problems: Int?
    /// The samples of each problem, k; nil for the default of `EvaluationSettings`.
    public var samplesPerProblem: Int?
    /// The levels of the task, mixed evenly; empty for its default levels.
    public var levels: [Int] = []
    /// The folder of a LoRA adapter for `model`, in PEFT's format.
    public var adapter: String?
    /// The weight of `adapter` in a mix with its base (`GuidedPolicy`): 0 is the base, 1 the adapter, more is stronger; nil for no mix.
    public var guidance: Float?
    /// A file of notes for the prompts of `model`, as `Notebook(file:)` reads it; nil for none.
    public var notes: String?
    /// A second model, which is evaluated on the same problems, without adapter, and of the notes with their system message alone.
    public var compare: String?
    /// The path of a new file for the greedy responses of `model` and their verdicts, as JSON lines.
    public var responses: String?
    /// The conversation format; `auto` follows each model's chat template.
    public var conversation = ConversationFormat.automatic
    /// Whether the weights of local models are quantised to 8 bits.
    public var uses8BitWeights = false
    /// The precision of local models; nil for the one at which an exported `adapter` was tested, else exact.
    public var precision: Precision?
    /// Settings of remote models, such as `backend.connections=4`, and the `TaskForm`, such as `attempts.count=2`.
    public var settings: [String] = []
    /// Whether the endpoint answers that an interrupted evaluation has cached are reused.
    public var resumes = false
    /// Whether programs that the model writes run without a sandbox.
    public var isUnconfined = false
    /// Optional, so that the request of an earlier release decodes.
    private var probabilities: Bool?
    /// Optional for the same reason.
    private var encodersIn8Bits: Bool?

    /// Whether a predictor's encoders are quantised to 8 bits; an error if no predictor answers.
    public var uses8BitEncoders: Bool {
        get { encodersIn8Bits == true }
        set { encodersIn8Bits = newValue ? true : nil }
    }

    /// Whether each line of `responses` has each label's probability, in a field of its own.
    public var addsProbabilities: Bool {
        get { probabilities == true }
        set { probabilities = newValue ? true : nil }
    }

    /// A request; the other properties can be set afterwards.
    public init(model: String, task: TaskRequest = TaskRequest(), problems: Int? = nil, samplesPerProblem: Int? = nil) {
        (self.model, self.task, self.problems, self.samplesPerProblem) = (model, task, problems, samplesPerProblem)
    }

    /// Measures mean@k, pass@k and greedy accuracy, and for a recognised job the measures of its field.
    ///
    /// - Parameter receive: Gets the outcome before cached endpoint answers are deleted. If an endpoint fails midway, it gets the outcome
    ///   of the finished problems before the error is thrown.
    /// - Throws: `BadInput`, `SettingsError` or `TaskFileError` before any sampling; later `CancellationError` or the model's errors.
    @discardableResult
    public func run(
        environment: RunEnvironment = RunEnvironment(), receive: (EvalOutcome) throws -> Void = { _ in }
    ) async throws -> EvalOutcome {
        try validate(solvedBy: nil)
        return try await prepared(solvedBy: nil, isPlain: true, in: environment) { work, _ in
            let measurements = try await environment.interruptible(notice: "stopping") { try await work.measurements() }
            let outcome = try self.outcome(of: measurements, by: work)
            try receive(outcome)
            if let failure = measurements[0].failure { throw failure }
            return outcome
        }
    }

    /// Measures the solver of an effort, beside plain sampling with as many tokens.
    ///
    /// `samplesPerProblem`, `compare` and `responses` must be nil. `receive` and the errors are those of `run(environment:receive:)`.
    @discardableResult
    public func run(
        effort: Effort, environment: RunEnvironment = RunEnvironment(), receive: (EffortOutcome) throws -> Void = { _ in }
    ) async throws -> EffortOutcome {
        try validate(effort: effort)
        return try await measure(in: environment, option: "--effort", receive: receive) { _, _ in (effort.plan, effort, nil) }
    }

    /// Measures a named solver, beside plain sampling with as many tokens.
    ///
    /// The restrictions, `receive` and the errors are those of `run(effort:environment:receive:)`.
    /// - Parameter store: The store of the run that `solver.critic` names.
    @discardableResult
    public func run(
        solver: SolverRequest, in store: RunStore? = nil, environment: RunEnvironment = RunEnvironment(),
        receive: (EffortOutcome) throws -> Void = { _ in }
    ) async throws -> EffortOutcome {
        try validate(solvedBy: "--solver")
        let resolved = try solver.resolved()
        return try await measure(in: environment.with(store), option: "--solver", receive: receive) { work, host in
            let opened = try await resolved.opened(by: work.models[0].policy, on: work.task, levels: levels, host: host) { store }
            let settings = Dictionary(uniqueKeysWithValues: resolved.lines.map { ($0.key, $0.value) })
            return (
                opened.plan, Effort.allCases.first { $0.samples >= opened.plan.attempts } ?? .high,
                EffortOutcome.Named(slug: opened.card.slug, settings: settings, preparationTokens: opened.preparationTokens)
            )
        }
    }

    private func measure(
        in environment: RunEnvironment, option: String, receive: (EffortOutcome) throws -> Void,
        by open: @escaping @Sendable (PreparedEvaluation, ProgramHost) async throws -> PreparedEvaluation.Way
    ) async throws -> EffortOutcome {
        try await prepared(solvedBy: option, in: environment) { work, host in
            let (outcome, failure) = try await environment.interruptible(notice: "stopping") {
                try await work.outcome(of: try await open(work, host))
            }
            noteShortage(outcome.problems, of: work.task, in: environment)
            try receive(outcome)
            if let failure { throw failure }
            return outcome
        }
    }

    /// Refuses counts that are out of range, and properties that have no effect with an effort.
    package func validate(effort: Effort?) throws(BadInput) { try validate(solvedBy: effort.map { _ in "--effort" }) }

    /// The same for the option that chooses a solver; nil for plain sampling.
    package func validate(solvedBy option: String?) throws(BadInput) {
        try checkRanges([
            ("k", samplesPerProblem, 1...CountLimits.samples), ("problems", problems, 1...CountLimits.items), task.tokenLimit,
        ])
        if let guidance {
            if adapter == nil { throw BadInput("--guidance mixes an adapter with its base; name one with --adapter") }
            do { try GuidedPolicy.check(weight: guidance) } catch { throw BadInput(error.description) }
        }
        if addsProbabilities {
            if let option { throw BadInput("--probabilities would have no effect with \(option); leave one of them out") }
            if responses == nil { throw BadInput("--probabilities adds fields to the file of --responses; name one") }
        }
        guard let option else { return }
        if settings.contains(where: { SettingsChanges.key(of: $0).hasPrefix("attempts.") }) {
            throw BadInput("--attempts and \(option) both choose a way of answering; give one")
        }
        if samplesPerProblem != nil {
            throw BadInput("--k would have no effect with \(option): the number of samples follows from its tokens")
        }
        if compare != nil { throw BadInput("--compare would have no effect with \(option); measure the models one by one") }
        if responses != nil { throw BadInput("--responses would have no effect with \(option); run eval without \(option) to get them") }
    }

    /// Opens the task and the models for `measure`, and deletes the cached endpoint answers if it succeeds.
    ///
    /// - Parameters:
    ///   - purpose: Keeps the cached answers apart from those of an evaluation.
    ///   - isPlain: Whether `measure` only judges responses, so that a predictor can give them and overlong rows can count as wrong.
    func prepared<Outcome>(
        solvedBy option: String?, for purpose: String = "", isPlain: Bool = false, in environment: RunEnvironment,
        _ measure: (PreparedEvaluation, ProgramHost) async throws -> Outcome
    ) async throws -> Outcome {
        try await environment.fetchJudges(of: task.verifier, rewardsAmong: settings)
        return try await ProgramHost.with(isUnconfined ? .none : .sandbox, in: environment) { programs in
            let (asked, room) = endpointLimit
            let listing = try responses.map { path throws(BadInput) in try OutputPath.newFile(path, for: "--responses") }
            let named = try evaluatedModels(takingWinners: isPlain, in: environment)
            let bases = named.map { $0.result?.run?.manifest.model ?? $0.name }
            programs.pluginModel = try PluginModel.open(at: bases[0])
            if bases.count > 1, PluginModel.exists(at: bases[1]) != (programs.pluginModel != nil) {
                throw BadInput("only one of --model and --compare is a model of numbers; compare two models of one kind")
            }
            if let option, programs.pluginModel != nil { throw BadInput("\(option) needs a language model; leave it out") }
            let adapted = try adapter.flatMap { try TrainedResult(exportedTo: URL(fileURLWithPath: $0)) }
            let improvements = named.map(\.improvement)
            var rows = try await EvaluatedTask(
                asked, for: named, adapter: adapted, settings: settings, overlong: isPlain ? .countedAsWrong : .leftOut, host: programs)
            let form = try TaskForm(among: settings)
            var opened = try rows.task(of: 0).posed(in: form, programs: programs)
            try opened.family.card.check(levels: levels)
            try opened.checkHeldOut(levels: levels)
            if let option, opened.family.card.maximumTurns > 1 {
                throw BadInput(
                    "\(option) is for tasks of one answer, and '\(opened.family.card.slug)' takes several turns; to search its episodes, "
                        + "use 'autodidact study swe-search' with the same task")
            }
            // A test file is read whole, and by default as `apply` answers.
            let isGreedy = task.test != nil && samplesPerProblem == nil
            var usual = isGreedy ? EvaluationSettings(samplesPerProblem: 1, temperature: 0) : EvaluationSettings()
            if task.test != nil { usual.problems = CountLimits.items }
            let given = try notes.map { try GivenNotes(file: $0, for: opened, levels: levels, problems: problems ?? usual.problems) }
            if compare != nil, given?.notebook.notes(of: .system).isEmpty == false {
                environment.notify("note: both models get the notes' system message; 'eval' without --notes measures a model without it")
            }
            var models: [ResolvedModel] = []
            for entry in named where entry.winner == nil { models.append(try await entry.languageModel(in: environment)) }
            let names = models.map(\.base)
            let backend = try RemoteSettings.resolved(settings.filter { !TaskForm.owns($0) }, for: names, judge: opened.judgePlace)
            // With and without notes a model gets different requests, so one file can keep the answers to both.
            let hasNotes = given != nil || models.contains { $0.run?.manifest.hasNotes == true }
            let asking = hasNotes && names.first?.name == names.last?.name ? Array(names.prefix(1)) : names
            let file = try AnswerFile.open(
                for: purpose + (hasNotes ? "notes " : "") + taskName, by: asking, isResumed: resumes, notify: environment.notify)
            let subjects = try await subjects(named, resolved: models, on: rows, backend: backend, keeping: file?.answers, host: programs)
            let policies: [any Policy] = subjects.compactMap { $0.measured?.policy }
            if try rows.fit(to: subjects.map { $0.measured?.policy }, notify: environment.notify) {
                opened.pendingJudging?.changeDemand { $0 = nil }
                opened = try rows.task(of: 0).posed(in: form, programs: programs)
            }
            let checked = rows.checkedSplits(of: opened)
            for policy in policies { try opened.checkPrompts(for: policy, levels: levels, in: checked) }
            if let first = models.first {
                try opened.expectJudges(
                    policies, of: first, levels: levels, problems: problems ?? usual.problems, notify: environment.notify)
            }
            try await programs.prepare(judging: opened, backend: backend)
            if let note = opened.note { environment.notify(note) }
            // A form, such as attempts, holds its task, and so gives both models the labels of the first.
            let compared = named.count > 1 && opened.family is JobTask ? try rows.task(of: 1) : opened
            let work = PreparedEvaluation(
                task: opened, comparedTask: compared, levels: levels, subjects: subjects, improvements: improvements, notes: given,
                settings: EvaluationSettings(
                    problems: problems ?? usual.problems, samplesPerProblem: samplesPerProblem ?? usual.samplesPerProblem,
                    temperature: usual.temperature),
                maximumTokens: room, listing: listing, addsProbabilities: addsProbabilities,
                keepingRunID: named.compactMap(\.storedRunID).last, environment: environment)
            return try await AnswerFile.keeping(file, notify: environment.notify) { try await measure(work, programs) }
        }
    }

    private var taskName: String { task.test ?? task.name ?? RunRequest.defaultTask }

    /// The task, and separately the token limit if that is meant for endpoints on a built-in task.
    ///
    /// A model at an endpoint may reason before it answers, and the limits of built-in tasks leave no room for that.
    private var endpointLimit: (task: TaskRequest, room: Int?) {
        let areEndpoints = [model, compare].compactMap(\.self).allSatisfy { $0.hasPrefix(OpenAIAddress.prefix) }
        guard areEndpoints, !TaskName.isFile(taskName) else { return (task, nil) }
        var unlimited = task
        unlimited.maximumTokens = nil
        return (unlimited, task.maximumTokens)
    }

    /// The options for all language models of the evaluation.
    private var engineOptions: ResolvedModel.Options {
        var options = ResolvedModel.Options(conversation: conversation)
        options.weights = uses8BitWeights ? .frozenIn8Bits : .frozen
        options.precision = precision
        return options
    }

    /// The one or two named models; an improvement stands for its winner, unless the task or an option needs its language model.
    private func evaluatedModels(takingWinners: Bool, in environment: RunEnvironment) throws -> [NamedModel] {
        // Without a task, a winner as the first model asks for rows, and any other model takes a built-in task.
        let hasRows = try task.isFile || task.test != nil || (task.name == nil && environment.winner(named: model) != nil)
        let isPlain = takingWinners && hasRows && task.harness == nil && !settings.contains { TaskForm.owns($0) }
        func named(with shared: ResolvedModel.Options) throws -> [NamedModel] {
            try [model, compare].compactMap(\.self).map { name in
                var options = shared
                options.hasOtherNeeds = !isPlain || name == model && (adapter != nil || notes != nil)
                return try NamedModel(name, for: options, in: environment)
            }
        }
        var models = try named(with: ResolvedModel.Options())
        // If one side is a language model, the engine's options are meant for that alone.
        if engineOptions.needsLanguageModel && models.allSatisfy({ $0.winner != nil }) { models = try named(with: engineOptions) }
        if uses8BitEncoders && models.allSatisfy({ $0.winner == nil }) { throw Winner.refusalOf8BitEncoders }
        return models
    }

    /// Opens the named models; `models` are the language models among them.
    private func subjects(
        _ named: [NamedModel], resolved models: [ResolvedModel], on rows: EvaluatedTask, backend: BackendSettings,
        keeping answers: KeptAnswers?, host: ProgramHost
    ) async throws -> [PreparedEvaluation.Subject] {
        let names = models.map(\.base)
        if let first = names.first, names.allSatisfy({ $0.url != nil }) { try precision?.checkIsExact(forRemote: first.name) }
        try host.environment.checkKeys(for: names)
        var options = engineOptions
        options.precision = try precision ?? adapter.map { try Precision(testedWithAdapter: $0) }
        var subjects: [PreparedEvaluation.Subject] = []
        var remaining = models
        for (place, entry) in named.enumerated() {
            if let winner = entry.winner {
                let predictor = try winner.opened(in8Bits: uses8BitEncoders, environment: host.environment)
                subjects.append(.predictor(predictor.skippingSystemMessage(of: winner.header, instruction: winner.card.instruction)))
                continue
            }
            let model = remaining.removeFirst()
            options.adapter = place == 0 ? adapter : nil
            options.jobInstruction = rows.instruction(of: place)
            var policy = try await MeasuredPolicy(model, options, settings: backend, host: host)
            // A guided model cannot have the penalty, so its rival gets none either.
            if guidance != nil { await policy.policy.setGreedyPenalty(nil) }
            if let guidance, place == 0 { policy = try policy.guided(weight: guidance) }
            if let answers { policy.keep(answers) }
            subjects.append(.languageModel(policy))
        }
        let precisions = subjects.compactMap(\.measured).compactMap { PrecisionInForce(of: $0.policy) }
        if precisions.count == 2, precisions[0] != precisions[1] {
            host.environment.notify(
                "note: measuring the first model at precision \(precisions[0]) and the second at \(precisions[1]); "
                    + "--precision sets one for both")
        } else if let computed = precisions.first, computed != .exact {
            let isTested = precision == nil && computed.precision != .exact
            let reason = isTested ? ", since the \(adapter == nil ? "run" : "adapter") was tested at \(computed.precision.rawValue)" : ""
            host.environment.notify("note: measuring at precision \(computed)\(reason)")
        }
        return subjects
    }

    /// Writes the greedy responses if a file was named for them, and returns the outcome of the measurements.
    func outcome(of measurements: [AccuracyMeasurement], by work: PreparedEvaluation) throws -> EvalOutcome {
        if let listing = work.listing { try World.system.disk.writeAtomically(Data(measurements[0].listing.utf8), to: listing) }
        let outcome = try EvalOutcome(measurements, of: work)
        noteShortage(outcome.result.outcomes.count + (outcome.summary.leftOut ?? 0), of: work.task, in: work.environment)
        return outcome
    }

    /// Reports that a task has fewer problems than were requested.
    func noteShortage(_ count: Int, of task: OpenedTask, in environment: RunEnvironment) {
        guard let problems, count < problems else { return }
        let place = levels.isEmpty ? "" : " on these levels"
        let unit = task.file == nil ? "held-out problem" : "held-out row"
        let remedy = task.file != nil && self.task.test == nil ? "; --test FILE measures all rows of a file" : ""
        environment.notify(
            "note: '\(task.family.card.slug)' has only \(counted(count, unit))\(place), not \(problems)\(remedy)"
        )
    }
}
