import Autodidact
import Composition
import Remote
import Reports
import TaskLibrary
import Texts

/// A language model that is open for an improvement's job, with the measurements on which the plan rests.
struct ModelCandidate {
    let name: String
    let model: StageModel
    /// The job without the rows that exceed the model's context.
    let prepared: PreparedJob
    let task: OpenedTask
    /// The most tokens of a response.
    let tokenLimit: Int
    /// Nil unless the job needs practice.
    let screen: PracticeScreen?
    let planner: StagePlanner

    /// The model that is tried beside the usual one on a job that needs practice.
    ///
    /// It is licensed under Apache 2.0 and needs no account.
    static let reasoningModel = "ibm-granite/granite-4.0-350m"
    /// The least product of seconds and cores for which it is tried.
    fileprivate static let leastCoreSeconds = 1_200.0
    /// The token limit of a model that finds its own way to the answers.
    private static let practiceTokens = 512

    /// Opens a model, and measures it on the job.
    ///
    /// - Parameter start: Returns the task for the rows that fit the model, with its programs started.
    init(
        _ name: String, for job: PreparedJob, request: ImprovementRequest, host: ProgramHost,
        start: (PreparedJob, _ tokenLimit: Int, BackendSettings) async throws -> OpenedTask
    ) async throws {
        let clock = host.environment.world.clock
        let model = try await StageModel(name, request: request, instruction: job.instruction, endsLines: true, host: host)
        let policy = model.trained.policy
        var prepared = job
        var limit = try prepared.fit(to: policy, maximumTokens: request.maximumTokens)
        var task = try await start(prepared, limit, model.backend)
        var screen: PracticeScreen?
        var practised: PracticeScreen?
        if request.screens(prepared.job) {
            let room = request.maximumTokens ?? max(limit, min(Self.practiceTokens, policy.contextLength / 2))
            let roomy = try task.with(maximumTokens: room)
            let found = try await PracticeScreen(of: policy, named: name, on: roomy.family, limit: request.seconds, clock: clock)
            host.environment.notify("\(name) \(found.text).")
            // A model that does not reason loses nothing by learning bare results.
            let hasNoAnswers = prepared.job.rows.allSatisfy { $0.response == nil } || prepared.job.answered(.train).isEmpty
            if found.reasons || hasNoAnswers { (task, limit, practised) = (roomy, room, found) }
            screen = found
        }
        let costs = try await RowCosts(measuring: policy, on: task, limit: limit, screen: practised, clock: clock)
        var planner = StagePlanner(prepared.job, defaults: model.defaults, costs: costs, screen: practised, limit: request.seconds)
        planner.choosesByValidation = true
        (self.name, self.model, self.prepared, self.task) = (name, model, prepared, task)
        (self.screen, self.planner, tokenLimit) = (screen, planner, limit)
    }

    /// This model, or the reasoning model if that promises more in the time, with the reason for the choice.
    ///
    /// - Parameter job: The job as it was read.
    func orBetter(for job: PreparedJob, request: ImprovementRequest, host: ProgramHost, pausing watch: inout Stopwatch) async throws
        -> (choice: ModelCandidate, reason: String?)
    {
        let environment = host.environment
        let before = watch.seconds
        var unavailable: HubError?
        do { try await environment.shelf().fetch([Self.reasoningModel], environment: environment) } catch let error as HubError {
            unavailable = error
        }
        watch = Stopwatch(clock: environment.world.clock, from: before)
        if let unavailable { return (self, "the model is \(name), since \(Self.reasoningModel) cannot be had: \(unavailable)") }
        let other: ModelCandidate
        do {
            other = try await ModelCandidate(Self.reasoningModel, for: job, request: request, host: host) { prepared, limit, _ in
                try prepared.task(host: host).with(maximumTokens: limit)
            }
        } catch let error where !(error is CancellationError) {
            return (self, "the model is \(name), since \(Self.reasoningModel) cannot take this job: \(error)")
        }
        guard other.planner.leastLimit(spent: watch.seconds) <= request.seconds else {
            return (self, "the model is \(name), since the time is too short for \(other.name) on this machine")
        }
        guard planner.isScreened || other.planner.isScreened, let screen, let rival = other.screen else {
            return (self, "the model is \(name), since neither model reasons its way to these results, and the usual one will learn them")
        }
        let (takesOther, reason) = Self.choose(usual: screen, other: rival, seconds: request.seconds)
        return (takesOther ? other : self, reason)
    }

    /// Whether the other model promises more than the usual one, with the reason for the choice.
    static func choose(usual: PracticeScreen, other: PracticeScreen, seconds: Double) -> (takesOther: Bool, reason: String) {
        let takesOther = other.promise(within: seconds) > usual.promise(within: seconds)
        let figures = [other, usual].map { "\(Figures.percent($0.promise(within: seconds))) for \($0.model)" }.joined(separator: ", and ")
        return (takesOther, "the model is \(takesOther ? other.model : usual.model): in this time, practice promises \(figures)")
    }
}

extension ImprovementRequest {
    /// Whether the reasoning model is tried beside the usual one.
    func triesReasoningModel(on job: Job, cores: Int) -> Bool {
        model == nil && screens(job) && seconds * Double(cores) >= ModelCandidate.leastCoreSeconds
    }

    /// Whether a model is first screened on this job.
    fileprivate func screens(_ job: Job) -> Bool {
        means == .weights && seconds >= PracticeScreen.leastSeconds && job.needsPractice && contestedCodec(of: job) == nil
    }
}
