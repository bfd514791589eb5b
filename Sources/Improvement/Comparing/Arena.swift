import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import Remote
import Reports
import RunStore
import Systems
import TaskLibrary
import Tensors
import Texts

/// The task, the model and the test rows that all contestants share.
struct Arena {
    let request: CompareRequest
    let host: ProgramHost
    private(set) var task: OpenedTask
    /// The model as it was named or chosen, and by a name that pins its commit.
    let modelName: String, exactModel: String
    /// The model that recipes train; nil at an endpoint and for a run of notes.
    let model: StageModel?
    /// The base; that of a run of notes has them.
    let policy: any Policy
    let place: BackendSettings.Place
    let teacher: (any Policy)?
    let preferences: OpenedPreferences?
    /// The rows that can be tested on, in a random order; no recipe is given any of them.
    let testRows: [Problem]
    /// The tokens with which all prompts begin.
    let sharedPrefix: [TokenID]
    /// The system message; empty if there is none.
    let instruction: String
    /// The settings that all recipes have.
    let runSettings: [String: String]
    let backendSettings: [String]
    /// The seconds that a model's download took.
    let downloadSeconds: Double

    var family: any TaskFamily { task.family }
    var clock: any WorldClock { host.environment.world.clock }
    /// The measure that ranks; nil for accuracy.
    var measure: JobMeasure? { (task.rows as? JobTask).flatMap { JobMeasure.primary(for: $0.job.header) } }

    /// Reads the task and opens the models.
    init(_ request: CompareRequest, of lineUp: LineUp, host: ProgramHost) async throws {
        (self.request, self.host, backendSettings) = (request, host, lineUp.backendSettings)
        let environment = host.environment, path = request.task.name ?? RunRequest.defaultTask
        var improvement = try ImprovementRequest(file: path, model: request.model).resolvingStart(in: environment)
        let start = try improvement.start(in: environment)?.run?.manifest
        let noted: RunManifest? = start?.hasNotes == true ? start : nil
        if let noted, request.instruction != nil || request.precision == .fastest || !lineUp.modelSettings.isEmpty {
            throw BadInput(
                "run \(noted.runID) wrote notes, and is asked as it was tested; leave --instruction, --precision, adapter.* and "
                    + "conversation out")
        }
        improvement.seed = request.seed
        improvement.precision = request.precision
        var read = try await Self.openTask(of: request, hasPredictors: lineUp.predictors > 0, host: host)
        if lineUp.predictors > 0 { _ = try PredictorContestant.job(of: read) }
        read.overlongRule = .leftOut
        let stated: String = read.prepared?.instruction ?? request.instruction ?? ""
        let instruction = try noted?.recordedInstruction ?? stated
        self.instruction = instruction

        let share = (request.timeLimit ?? 0) / Double(lineUp.entries.count)
        let usual = TaskName.isFile(path) ? ImprovementRequest.defaultModel(seconds: share, cores: environment.cores.count) : nil
        modelName = improvement.from ?? request.model ?? usual ?? RunRequest.defaultModel
        if request.model == nil { environment.notify("The model is \(modelName).") }
        let download = Stopwatch(clock: environment.world.clock)
        let resolved = try await environment.resolve(modelName)
        let name = resolved.base
        place = name.place
        let taught = try await RunTeacher(request.teacher, environment: environment)
        exactModel = resolved.exactName
        downloadSeconds = download.seconds
        let backend = try RemoteSettings.resolved(
            lineUp.backendSettings, for: [name, taught?.model].compactMap(\.self), judge: request.task.judgePlace)

        if noted != nil {
            policy = try await MeasuredPolicy(resolved, settings: backend, host: host).policy
            model = nil
            runSettings = request.levels.isEmpty ? [:] : ["levels": request.levels.map(String.init).joined(separator: ",")]
        } else if name.place == .endpoint {
            try request.precision?.checkIsExact(forRemote: modelName)
            if let adapter = lineUp.modelSettings.first(where: { $0.hasPrefix("adapter.") }) {
                throw BadInput("--set \(adapter.shown) would have no effect: the model is at an endpoint")
            }
            if read.prepared == nil && !instruction.isEmpty {
                throw BadInput("--instruction reaches a model at an endpoint only with a file whose kind is recognised; leave it out")
            }
            let format = lineUp.modelSettings.first?.split(separator: "=").last.map { String($0).withoutOuterSpace }
            let options = ResolvedModel.Options(conversation: format ?? ConversationFormat.automatic)
            policy = try await MeasuredPolicy(resolved, options, settings: backend, host: host).policy
            (model, runSettings) = (nil, [:])
        } else {
            improvement.settings = lineUp.modelSettings + (name.place == .here ? [] : lineUp.backendSettings)
            let opened = try await StageModel(
                improvement.model ?? modelName, request: improvement, instruction: instruction, endsLines: read.prepared != nil, host: host)
            var settings = opened.settings(instruction: instruction).merging(opened.overrides) { $1 }
            settings.merge(["seed": "\(request.seed)", "gate.enabled": "false"]) { $1 }
            // All contestants train the same weights, whatever their own default.
            if lineUp.entries.contains(where: { $0.recipe is any TrainsAdapter.Type }) {
                settings.merge(["adapter.rank": "0"]) { given, _ in given }
            }
            if !request.levels.isEmpty { settings["levels"] = request.levels.map(String.init).joined(separator: ",") }
            (model, policy, runSettings) = (opened, opened.trained.policy, settings)
        }

        // Notes hold the instruction, which the rows of a bare endpoint must carry.
        let isBareEndpoint = name.place == .endpoint && noted == nil
        var task = try read.fitted(
            to: policy, isAtEndpoint: isBareEndpoint, maximumTokens: request.task.maximumTokens, notify: environment.notify)
        if let note = task.prepared?.job.summary(hasGate: false) ?? task.note { environment.notify(note) }
        try await host.prepare(judging: task, backend: backend)
        if let files = task.prepared?.files {
            if let note = try await task.job.trySolutions(files: files) { environment.notify("note: " + note) }
        } else if let kept = try await task.trySolutions(notify: environment.notify) {
            task = kept
        }
        if let unknown = request.levels.first(where: { level in !task.family.card.levels.contains { $0.number == level } }) {
            let known = task.family.card.levels.map { "\($0.number)" }.joined(separator: ", ")
            throw BadInput("--level is \(unknown); allowed: the levels of \(task.family.card.slug): \(known)")
        }
        if task.rows is JobTask { try task.settleOverlong(in: .sealed, for: policy, notify: environment.notify) }
        try task.checkPrompts(for: policy, levels: request.levels, in: task.unsettled(Split.allCases))
        self.task = task
        preferences = try Self.preferences(of: request, for: lineUp, job: task.prepared?.preferences)
        teacher = try await taught?.policy(
            for: task, levels: request.levels, instruction: instruction, endsLines: read.prepared != nil, settings: backend, host: host)
        testRows = try Self.testRows(of: task, for: request, hasPredictors: lineUp.predictors > 0, clock: environment.world.clock)
            .filter { task.overlong[$0.id] == nil }
        sharedPrefix = try await Self.sharedPrefix(of: Array(testRows.prefix(ComparisonBudget.fewestRows)), in: task.family, for: policy)
    }

    /// The tokens with which the prompts of some problems begin; those of episodes include an agent's system message and the tools.
    private static func sharedPrefix(of problems: [Problem], in family: any TaskFamily, for policy: any Policy) async throws
        -> [TokenID]
    {
        let prompts: [[TokenID]]
        if family.harness == nil {
            prompts = try problems.map { try policy.prompt(asking: $0.question) }
        } else {
            let states = try await InteractionState.closed(problems, atOnce: family.episodesAtOnce(on: problems)) {
                try await InteractionState(starting: $0, environment: family.environment(for: $0), policy: policy)
            }
            // An episode may end before it calls the model.
            prompts = states.map(\.prompt).filter { !$0.isEmpty }
        }
        return prompts.reduce(prompts.first ?? []) { Array($0.prefix($0.commonPrefixCount(with: $1))) }
    }

    /// Undoes all training.
    func restoreBase() async throws {
        if let model { try await model.trained.policy.restore(model.base) }
    }

    /// The greedy answers of the policy in its present state, or of another model.
    func greedyAnswers(to rows: [Problem], as name: String, by other: GreedyAnswers.Model? = nil, usage: PolicyUsage? = nil) async throws
        -> TestAnswers
    {
        let work = LongWork(
            "testing \(name.shown)", of: rows.count, "rows", isCountedBelow: (usage ?? PolicyUsage(of: family)).maximumTurns == 1)
        defer { work.end() }
        let episodes = try await GreedyAnswers(family: family, model: other ?? .policy(policy), usage: usage).episodes(on: rows)
        var limit = UnscorableLimit()
        try limit.count(episodes)
        try limit.finishEvaluation()
        let measured = measure?.statistics(ofEpisodes: episodes)
        let tokens = episodes.reduce(0) { $0 + $1.sampledTokens }
        return TestAnswers(episodes.map(\.verdict), tokens: tokens, statistics: measured)
    }

    /// The statistics of a solver's responses for the measure that ranks; nil if accuracy does.
    func statistics(of solutions: [Solution], to rows: [Problem]) -> [[Double]]? {
        guard let measure else { return nil }
        return zip(solutions, rows).map { solution, row in
            measure.statistics(ofApplied: solution.response, isTruncated: solution.completion.stopReason == .length, to: row)
        }
    }

    /// Limits the responses of a job to the length of its given answers, unless the user has stated a limit.
    mutating func limitToGivenAnswers() throws {
        guard let job = task.prepared else { return }
        task = try task.with(maximumTokens: try request.task.maximumTokens ?? job.tokenLimit(for: policy))
    }

    /// The task as other commands name it.
    func taskRequest(in files: ComparisonFolder) -> TaskRequest {
        guard let header = task.prepared?.job.header else { return request.task }
        var named = TaskRequest(
            files.jobFile.path, verifier: header.verifier, rubric: header.rubric?.path, maximumTokens: family.card.maximumResponseTokens)
        named.harness = request.task.harness
        return named
    }

    /// A command line with the options that find the models and their keys.
    func command(_ name: String, _ arguments: [String], hasTeacher: Bool = false) -> String {
        let environment = host.environment
        let places = [
            ("--models", environment.modelsFolder), ("--api-key-file", environment.keyFile),
            ("--judge-key-file", arguments.contains("--verifier") ? environment.judgeKeyFile : nil),
            ("--teacher-key-file", hasTeacher ? environment.teacherKeyFile : nil),
        ]
        return (["autodidact", name] + arguments.map(\.shellWord)).joined(separator: " ") + places.map(CommandPlaces.option).joined()
    }

    private static func openTask(of request: CompareRequest, hasPredictors: Bool, host: ProgramHost) async throws -> OpenedTask {
        var task = request.task
        task.test = request.test ?? task.test
        task.database = request.database ?? task.database
        task.kind = request.kind ?? task.kind
        var reading = try TaskReading(for: [try request.model.flatMap { try host.environment.result(named: $0) }])
        reading.instruction = request.instruction
        reading.reportsJob = false
        // A job that keeps its earlier hash loses its codec.
        reading.keepsHash = !hasPredictors
        return try await host.task(recognising: task, levels: request.levels, for: reading)
    }

    /// The user's file of preferences, else the pairs of a job.
    private static func preferences(of request: CompareRequest, for lineUp: LineUp, job: [UInt8]?) throws -> OpenedPreferences? {
        guard let recipe = lineUp.entries.first(where: \.takesPreferences)?.recipe else { return nil }
        if let path = request.preferences { return try OpenedPreferences(path, for: recipe) }
        let path = request.task.name ?? ""
        return try job.map { OpenedPreferences(try PreferenceFile($0, named: path), path: path) }
    }

    /// The sealed rows and, since no gate reads them, the held-out ones, unless there is a test file or a predictor chooses on them.
    private static func testRows(of task: OpenedTask, for request: CompareRequest, hasPredictors: Bool, clock: any WorldClock) throws
        -> [Problem]
    {
        let hasTestFile = task.prepared?.files.test != nil
        let most = max(ComparisonBudget.mostRows, request.rows ?? 0)
        let evaluator = Evaluator(
            family: task.family, levels: request.levels, settings: EvaluationSettings(problems: most, sealedProblems: most),
            meter: PhaseMeter(clock: clock))
        var rows: [Problem] = []
        for split in hasTestFile || hasPredictors ? [Split.sealed] : [.sealed, .heldOut] {
            if rows.count < most && task.count(split, levels: request.levels) != 0 { rows += try evaluator.problems(split) }
        }
        let (slug, needed) = (task.family.card.slug, request.rows ?? ComparisonBudget.fewestRows)
        guard rows.count >= needed else {
            let remedy = rows.count < ComparisonBudget.fewestRows ? "add rows, or name a file with --test" : "lower --rows"
            throw BadInput("task '\(slug)' has \(counted(rows.count, "test row")), and \(needed) are needed; \(remedy)")
        }
        return Array(rows.prefix(request.rows ?? most))
    }
}
