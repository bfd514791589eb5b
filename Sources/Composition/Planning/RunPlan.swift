import Autodidact
import Backends
import LanguageModel
import Remote
public import RunStore
import Systems
import Texts

/// The resolved settings and the estimated cost of a run, as `autodidact plan` shows them.
public struct RunPlan: Sendable, Encodable {
    /// The recipe's slug.
    public let recipe: String
    /// The task's slug.
    public let task: String
    /// The model's name.
    public let model: String
    /// The names of the models that learn beside it; nil if none is named.
    public private(set) var peers: [String]?
    /// The estimate; nil if the judge is remote, since probing it would cost tokens.
    public let cost: RunCost?
    /// The reason why `cost` is nil.
    public let costUnknown: String?
    /// All settings with their values.
    public let settings: [SettingLine]
    /// The keys of settings that have no effect on this run, whatever their value.
    public let withoutEffect: [String]
    /// The task's file; nil for a built-in task.
    public let file: File?
    /// The file of preferences, if one was given.
    public let preferences: PreferenceFindings?
    /// The reason why no audit takes place although the settings ask for one.
    public let audit: String?
    /// A warning that the model was not pretrained for this task or recipe.
    public let note: String?

    /// The file of a task.
    public struct File: Sendable, Encodable {
        /// Its absolute path.
        public let path: String
        /// The verifier's name.
        public let verifier: String
        /// Its SHA-256; nil if a vote has yet to label it.
        public let contentHash: String?
        /// The number of problems in each split.
        public let problems: [String: Int]
    }

    /// - Parameter place: The backend of the trained model.
    init(_ run: ComposedRun, model: String, taught: [String], cost: RunCost?, at place: BackendSettings.Place = .here) {
        (recipe, task) = (run.card.slug, run.family.card.slug)
        (self.model, self.cost) = (model, cost)
        costUnknown = cost == nil ? "not estimated: the judge is remote, and probing it would cost tokens" : nil
        let lines = run.lines.filter { $0.key != "levels" || run.family.card.levels.count > 1 }
        settings = lines
        withoutEffect = lines.filter { $0.isDefault && Self.isIdle($0, in: run, at: place) }.map(\.key)
        preferences = run.preferences.map { PreferenceFindings($0.content, path: $0.file.path) }
        audit = run.settings.audit.absence(for: run.family)
        note = run.advice(model: model, taught: taught)
        file = run.taskFile.map { file in
            File(
                path: file.path, verifier: file.verifier, contentHash: cost?.vote == nil ? file.contentHash : nil,
                problems: Dictionary(
                    uniqueKeysWithValues: Split.allCases.map {
                        ($0.rawValue, run.task.count($0, levels: run.settings.levels) ?? 0)
                    }))
        }
    }

    fileprivate func naming(_ peers: RunPeers) -> RunPlan {
        var plan = self
        plan.peers = peers.models.isEmpty ? nil : peers.models.map(\.name)
        return plan
    }

    /// Whether a setting has no effect, given the other settings.
    private static func isIdle(_ line: SettingLine, in run: ComposedRun, at place: BackendSettings.Place) -> Bool {
        let parts = line.key.split(separator: ".").map(String.init), settings = run.settings
        guard parts.count == 2 else { return line.key == "maximumTokens" && run.taskFile == nil }
        switch parts[0] {
        case "adapter":
            return place == .service && !run.peerPlaces.contains(.here) || run.writesNotes || !settings.adapter.isUsed && parts[1] != "rank"
        case "training": return !settings.adapter.isUsed && parts[1] != "sharesPrefixes"
        case "attempts":
            return parts[1] != "count" && (run.form.attempts.count == 1 || parts[1] == "check" && run.form.attempts.feedback != "tests")
        case "judging": return !run.form.judging.enabled && parts[1] != "enabled"
        case "rewards": return run.form.rewards.named.isEmpty && parts[1] != "named"
        case "audit":
            if settings.audit.absence(for: run.family) != nil { return parts[1] != "judge" }
            return settings.audit.share == 0 && parts[1] != "share"
        case "recipe": return run.recipe.givenPreferences != nil && ["samplesPerProblem", "temperature"].contains(parts[1])
        case "retention": return settings.retention.tasks.isEmpty && parts[1] != "tasks"
        case "backend":
            // Their help begins with the backend that they apply to.
            if line.help.hasPrefix("service:") { return place != .service && !run.peerPlaces.contains(.service) }
            if line.help.hasPrefix("endpoint:") { return place != .endpoint && run.task.judgePlace != .endpoint }
            return place == .here && run.task.judgePlace != .endpoint && !run.peerPlaces.contains(.service)
        default: return false
        }
    }
}

extension RunPlan {
    /// The plan of a run at a training service or an endpoint, which is not probed because that would cost tokens.
    ///
    /// - Parameter tell: Gets a note if the tokenizer, which a run needs, is not on this machine.
    init(_ run: ComposedRun, trainedAt model: ModelName, vote: TaskVote?, tell: (String) -> Void) throws {
        guard case .service(let address) = model else {
            self.init(run, model: model.name, taught: [], cost: RunCost(run, atServiceWith: nil, vote: vote), at: .endpoint)
            return
        }
        let text: LocalText?
        do {
            text = try LocalText.read(for: address, conversation: run.settings.conversation, settings: run.backend)
                .instructed(run.settings.instruction)
        } catch let error as BadInput {
            tell("note: the plan counts each byte of a prompt as a token, and a run will be refused: \(error)")
            text = nil
        }
        let resolved = try text.map { try run.resolved(conversation: $0.conversationName) } ?? run
        self.init(resolved, model: model.name, taught: [], cost: RunCost(resolved, atServiceWith: text, vote: vote), at: .service)
    }
}

extension RunRequest {
    /// Resolves the settings and estimates the cost from a speed probe of a few seconds; nothing is trained or stored.
    ///
    /// ```swift
    /// let plan = try await RunRequest(recipe: "grpo", settings: ["generations=3"]).plan()
    /// print(plan.cost?.seconds?.total ?? 0, "seconds")
    /// ```
    ///
    /// - Parameter store: The store of `parentRun`, if there is one.
    /// - Throws: The errors with which `run` refuses a request.
    public func plan(in store: RunStore? = nil, environment: RunEnvironment = RunEnvironment()) async throws -> RunPlan {
        let environment = environment.with(store)
        let request = try startingFromNamedRun(in: environment).followingCard(in: environment)
        let parent = try request.parentRun.map { name in
            guard let store = try environment.openStore() else {
                throw BadInput("the plan starts from run '\(name.shown)'; pass the store that holds it")
            }
            return try ParentRun(name, in: store)
        }
        try noteWinner(in: environment)
        return try await request.withPeers(after: parent?.manifest).plan(after: parent, environment: environment)
    }

    private func plan(after parent: ParentRun?, environment: RunEnvironment) async throws -> RunPlan {
        let (notify, cores) = (environment.notify, environment.cores)
        if let model, PluginModel.exists(at: model) { throw PluginModel.refusal(of: "'\(model)'") }
        try await environment.fetchJudges(of: task.verifier, rewardsAmong: settings)
        return try await ProgramHost.with(confinement, in: environment) { programs in
            let vote = try vote()
            if let note = vote?.note { notify(note) }
            let rows =
                if let vote { try vote.draft() } else {
                    try await openedTask(for: try reading(after: parent, in: environment), in: programs)
                }
            var asked = try composed(programs: programs, task: rows, parent: parent?.manifest)
            if let note = try RunMaterial(material)?.note { notify(note) }
            asked.teacherPlace = try teacher.map { try environment.resolveFetched($0).base.place }
            let modelName = try parent?.model(requested: model, on: try environment.shelf()) ?? model
            let name = try await environment.model(named: modelName ?? Self.defaultModel)
            let peers = try await RunPeers(peers ?? [], environment: environment)
            asked.peerPlaces = peers.places
            try peers.environment(for: name.name, in: environment).checkKeys(for: [name])
            try asked.check(name)
            try peers.check(beside: name, in: asked, environment: environment)
            guard case .here(let place) = name else {
                _ = try await peers.costs(in: asked, isProbed: false, environment: environment)
                try await noteRefusals(in: asked, programs: programs)
                if let note = asked.fileNote { notify(note) }
                return try RunPlan(asked, trainedAt: name, vote: vote, tell: notify).naming(peers)
            }
            let model = try OpenedModel(toTry: place, for: asked.settings)
            let policy = try model.policy(cores, of: asked.settings.opening(endsLines: asked.endsLines))
            asked = try fitting(asked, to: policy, programs: programs)
            if asked.task.judgePlace == .endpoint {
                _ = try await peers.costs(in: asked, isProbed: false, environment: environment)
                try await noteRefusals(in: asked, programs: programs)
                if let note = asked.fileNote { notify(note) }
                return RunPlan(asked, model: model.name, taught: model.taughtTasks, cost: nil).naming(peers)
            }
            try await programs.prepare(judging: asked.task)
            let conversation = policy.conversation.format
            let chats =
                model.isStandIn ? false : try await asked.protectsGeneralAnswers(of: policy, askedAs: conversation.name, tell: notify)
            var composed = try await protectingRefusals(in: asked, taught: model.taughtTasks, programs: programs, chats: chats) {
                if !model.isStandIn { return try await policy.refusesHarm(askedAs: conversation.name, tell: notify) }
                if conversation != .plain { try await noteRefusals(in: asked, programs: programs) }
                return false
            }.resolved(conversation: conversation.name)
            composed.peerPlaces = peers.places
            if let note = composed.fileNote { notify(note) }
            let speed = try await SpeedProbe(model, as: policy, for: composed, cores: cores, clock: environment.world.clock)
            let cost = RunCost(composed, policy: policy, speed: speed, vote: vote)
                .shared(
                    with: try await peers.costs(in: composed, isProbed: true, environment: environment), players: peers.models.count + 1,
                    parameters: Architecture(model.directory.configuration).parameterCount)
            return RunPlan(composed, model: model.name, taught: model.taughtTasks, cost: cost).naming(peers)
        }
    }

    /// Reports that a run may also protect refusals; the plan does not prompt a large or remote model to find out.
    private func noteRefusals(in asked: ComposedRun, programs: ProgramHost) async throws {
        if asked.settings.conversation == ConversationFormat.plain.name { return }
        let added = try await protectingRefusals(in: asked, taught: [], programs: programs) { true }.settings.retention
        if added.tasks == asked.settings.retention.tasks { return }
        programs.environment.notify(
            "note: if this is a chat model that refuses harmful requests, the run also protects that; to plan for it, add "
                + "--set retention.tasks=\(added.tasks.joined(separator: ",")) retention.problems=\(added.problems)")
    }
}
