import Texts

/// The self-improvement loop, which trains, evaluates and gates one generation after another between a baseline and a sealed test.
///
/// Each generation starts from the restored incumbent and draws from keys of its own, so a run that was stopped at any instant and
/// resumed reaches the same result, bit for bit, as one that was not.
///
/// ```swift
/// let loop = ImprovementLoop(
///     recipe: GRPO(settings: GRPO.Settings()), family: CountdownFamily(), policy: policy, settings: RunSettings(generations: 3),
///     ledger: try store.ledger("first"), clock: World.system.clock
/// ) { event in
///     if case .generationCommitted(let record) = event { print(record.number, record.decision.reason) }
/// }
/// let summary = try await loop.run(named: "first")  // after a stop: loop.resume()
/// print(summary.before.meanAtK().value, "→", summary.after.meanAtK().value, "p =", summary.comparison.pValue)
/// ```
public struct ImprovementLoop: Sendable {
    let recipe: any Recipe
    let family: any TaskFamily
    let policy: any TrainablePolicy
    let settings: RunSettings
    let protected: [ProtectedSkill]
    let preferences: [GivenPreference]
    let ledger: any RunLedger
    let clock: any WorldClock
    let events: @Sendable (LoopEvent) -> Void
    /// Shortens the generation to fit a time limit; it needs `evaluation.stopsEarly`, which writes the manifest last.
    package var timeBudget: TimeBudget?
    /// Called after each commit; returns the run's number of generations, which it must have recorded as the setting `generations`.
    package var pace: (@Sendable () throws -> Int)?
    /// Evaluations of earlier runs on the same task, for a run with `evaluation.stopsEarly`.
    package var evaluations = EvaluationCache()
    /// The model whose verified answers the recipe may ask for (`Workshop.teacherAnswers`); set the same one to resume a run.
    public var teacher: (any Policy)?
    /// The other players in their initial state (`Workshop.peers`); set the same ones to resume a run.
    public var peers: [any TrainablePolicy] = []
    /// The passages about which the recipe may write problems (`Workshop.material`); set the same ones to resume a run.
    public var material: [SourcePassage] = []

    /// Creates a loop without starting it.
    ///
    /// - Parameters:
    ///   - protected: The tasks that `settings.retention.tasks` names, in that order.
    ///   - preferences: The user's preferences, if the recipe learns from them; pass the same ones to resume a run.
    public init(
        recipe: any Recipe, family: any TaskFamily, policy: any TrainablePolicy, settings: RunSettings,
        protecting protected: [ProtectedSkill] = [], preferences: [GivenPreference] = [], ledger: any RunLedger, clock: any WorldClock,
        events: @escaping @Sendable (LoopEvent) -> Void = { _ in }
    ) {
        self.recipe = recipe
        self.family = family
        self.policy = policy
        self.settings = settings
        self.protected = protected
        self.preferences = preferences
        self.ledger = ledger
        self.clock = clock
        self.events = events
    }

    /// Runs from the policy's present state to the end; the policy is left at the final incumbent.
    ///
    /// - Throws: `LoopError`, `SettingsError` or `UnmetTaskNeed` before any work; `CancellationError` in it; `WorkshopError`,
    ///   `VerifierError` or `RolloutError` if a generation cannot be completed; or any error of the policy or ledger. Committed generations
    ///   are kept, and the run can be resumed.
    public func run(_ manifest: RunManifest) async throws -> RunSummary {
        let meter = PhaseMeter(clock: clock)
        try checkParts()
        // A resumed run ends as it began, even if an earlier version accepted it with fewer checks.
        try recipe.checkNeeds(of: family, levels: settings.levels)
        try recipe.checkSettings(on: family, levels: settings.levels)
        try check(manifest)
        let course = try RunExecution(loop: self, meter: meter)
        precondition(timeBudget == nil || settings.evaluation.stopsEarly, "a time budget needs evaluation.stopsEarly")
        var recorded = manifest.recordingGateRules()
        if policy.learnsNotes { recorded.versions[RunManifest.notesKey] = "\(Notebook.format)" }
        let standing = settings.evaluation.stopsEarly ? try await course.onlyGeneration(recorded) : try await course.begin(recorded)
        return try await finish(course, from: standing)
    }

    /// Resumes the run after the last committed generation.
    ///
    /// If the verifier has a new version, such as `number/3` after `number/2`, base and incumbent are measured anew, with a caveat.
    ///
    /// - Throws: The errors of `run`; `RunLedgerError.alreadyFinished` if nothing is left to do; or `LoopError` if the run began with a
    ///   different verifier, settings or gate rules.
    public func resume() async throws -> RunSummary {
        let meter = PhaseMeter(clock: clock)
        try checkParts()
        let point = try await ledger.resumePoint()
        try check(point.manifest)
        try point.manifest.checkGateRules()
        try checkRecord(of: point.manifest)
        meter.carry(point.spent)
        meter.charge(.write)
        let course = try RunExecution(loop: self, meter: meter)
        var standing = CommittedState(point)
        if let judged = standing.reevaluations.last?.newVerifier ?? point.manifest.versions[Self.verifier],
            judged != family.verifier.version
        {
            standing = try await course.reevaluate(standing, judgedBy: judged)
        }
        events(.resumed(committed: point.generations, baseline: standing.baseline, incumbent: standing.evaluation))
        return try await finish(course, from: standing)
    }

    private func finish(_ course: RunExecution, from start: CommittedState) async throws -> RunSummary {
        var standing = start
        var total = settings.generations
        while standing.generations < total {
            standing = try await course.generation(after: standing, of: total)
            if let pace { total = try pace() }
        }
        return try await course.seal(standing)
    }

    /// Rejects incompatible parts and settings before any work.
    func checkParts() throws {
        try checkNeeds()
        try recipe.checkSettings()
        try settings.validate()
        try settings.store.check(recipe.pool, generations: settings.generations)
        try checkProtected()
        try checkPreferences()
        if recipe.asksTeacher && teacher == nil { throw NoTeacher() }
        if recipe is any NoteRecipe && !policy.learnsNotes { throw NotesError.noNotebook(model: policy.name) }
    }

    /// Rejects preferences that the recipe would ignore, and a recipe that needs preferences but got none.
    private func checkPreferences() throws(LoopError) {
        let slug = type(of: recipe).card.slug
        guard let form = recipe.givenPreferences else {
            if !preferences.isEmpty { throw .unreadPreferences(recipe: slug) }
            return
        }
        if !preferences.contains(where: { $0.isPractised(as: form) }) { throw .noPreferences(recipe: slug, form: form) }
    }

    /// Rejects a policy that lacks a capability needed by the recipe or by rollback.
    private func checkNeeds() throws(LoopError) {
        let card = type(of: recipe).card
        let missing = card.needs.union([.snapshots]).subtracting(policy.capabilities)
        guard !missing.isEmpty else { return }
        throw .missingCapabilities(recipe: card.slug, policy: policy.name, missing: missing.sorted { $0.rawValue < $1.rawValue })
    }

    /// Rejects settings whose protected tasks were not supplied, and an audit that cannot run.
    private func checkProtected() throws {
        let (named, given) = (settings.retention.tasks, protected.map(\.name))
        guard named == given else {
            let key = "retention.tasks"
            throw SettingsError.outOfRange(
                key: key, value: named.joined(separator: ","),
                allowed: "the tasks that the loop was given: \(given.joined(separator: ","))")
        }
        try settings.audit.validate(for: family)
        if settings.audit.share > 0 && settings.audit.judge == .base && !policy.capabilities.contains(.logprobs) {
            throw SettingsError.outOfRange(
                key: "audit.judge", value: "base", allowed: "task; policy '\(policy.name)' offers no logprobs to judge by")
        }
    }

    /// Refuses a manifest that was written for other parts than these.
    private func check(_ manifest: RunManifest) throws(LoopError) {
        let fields = [
            ("recipe", manifest.recipe, type(of: recipe).card.slug),
            ("task", manifest.task, family.card.slug),
            ("seed", "\(manifest.seed)", "\(settings.seed)"),
            ("gate", manifest.isGated ? "enabled" : "disabled", settings.gate.enabled ? "enabled" : "disabled"),
        ]
        for (field, stated, given) in fields where stated != given {
            throw .manifestMismatch(field: field, manifest: stated, given: given)
        }
    }
}

/// Writing a run's manifest, and checking it on resume.
extension ImprovementLoop {
    /// Runs from the policy's present state to the end, under a manifest that the loop writes itself.
    ///
    /// - Parameter runID: The run's name, by which the ledger was opened.
    /// - Throws: As `run(_:)`.
    public func run(named runID: String) async throws -> RunSummary {
        // Validate first, because out-of-range settings may not be encodable.
        try checkParts()
        return try await run(manifest(named: runID))
    }

    /// The manifest of a run of these parts: the model by its policy's name, the settings of run and recipe, the verifier's version.
    public func manifest(named runID: String) -> RunManifest {
        RunManifest(
            runID: runID, recipe: type(of: recipe).card.slug, task: family.card.slug, model: policy.name, seed: settings.seed,
            settings: recipe.recorded(with: settings).text, versions: [Self.verifier: family.verifier.version],
            createdAt: clock.secondsSince1970(), isGated: settings.gate.enabled)
    }

    private static let verifier = "verifier"

    /// Whether two versions, such as `number/2` and `number/3`, differ in their numbers alone.
    package static func areVersionsOfOneVerifier(_ first: String, _ second: String) -> Bool {
        func name(_ version: String) -> String { version.replacing(/\/[0-9]+\b/, with: "/") }
        return name(first) == name(second)
    }

    /// Refuses to resume if the verifier or a setting differs from those that the run began with.
    ///
    /// Settings that the manifest lacks, as in runs of earlier versions, are not checked.
    func checkRecord(of manifest: RunManifest) throws(LoopError) {
        let version = family.verifier.version
        if let recorded = manifest.versions[Self.verifier], !Self.areVersionsOfOneVerifier(recorded, version) {
            throw .manifestMismatch(field: Self.verifier, manifest: recorded, given: version)
        }
        // A caller's own manifest may hold any text as its settings, not only JSON.
        guard let recorded = try? JSONNode.read(manifest.settings) else { return }
        for (key, value) in recipe.recorded(with: settings).leaves() {
            guard let before = recorded[key.split(separator: ".").map(String.init)], before != value else { continue }
            throw .manifestMismatch(field: key, manifest: before.text, given: value.text)
        }
    }
}

extension Recipe {
    /// The settings that the recipe was created with; nil if it does not store them.
    private var ownSettings: Settings? {
        for child in Mirror(reflecting: self).children {
            if let settings = child.value as? Settings { return settings }
        }
        return nil
    }

    /// Rejects settings that are out of range or incompatible.
    func checkSettings() throws(SettingsError) {
        guard let settings = ownSettings else { return }
        do { try settings.validate() } catch { throw error.inGroup("recipe.") }
    }

    /// The settings of a run, those of its recipe under `recipe`, as a manifest states them.
    fileprivate func recorded(with run: RunSettings) -> JSONNode {
        do {
            return try SettingsCoding.node(of: RecordedSettings(run: run, recipe: ownSettings))
        } catch {
            preconditionFailure("the settings of \(Self.self) cannot be encoded: \(error)")
        }
    }
}

/// The settings of a run and of its recipe as one tree.
private struct RecordedSettings<Own: RecipeSettings>: Encodable {
    let run: RunSettings
    /// Nil if the recipe does not store its settings.
    let recipe: Own?

    private enum CodingKeys: CodingKey { case recipe }

    func encode(to encoder: any Encoder) throws {
        try run.encode(to: encoder)
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encodeIfPresent(recipe, forKey: .recipe)
    }
}
