/// The settings that every run has, regardless of its recipe.
public struct RunSettings: Sendable, Hashable, Codable {
    /// The number of generations.
    public var generations: Int
    /// The root of all random draws.
    public var seed: UInt64
    /// The task's levels to mix evenly; empty means the task's default.
    public var levels: [Int]
    /// The token limit of a response for a task from a file, with 0 for the default; built-in tasks have their own limits.
    public var maximumTokens: Int
    /// Whether an adapter is trained instead of all weights.
    public var adapter: AdapterSettings
    /// How prompts are laid out: the name of a conversation format, or `auto` for the model's own.
    public var conversation: String
    /// The system message of every conversation; empty for the conversation format's default.
    public var instruction = ""

    /// The precision of products with the frozen weights under an adapter.
    public var precision = RunPrecision.exact

    /// How the embedded engine computes gradients.
    public var training = TrainingSettings()

    /// How policies are evaluated.
    public var evaluation: EvaluationSettings
    /// When a candidate replaces the incumbent.
    public var gate: GateSettings
    /// How much of the run is kept.
    public var store: StoreSettings
    /// Which tasks a candidate must not forget.
    public var retention: RetentionSettings
    /// The thresholds of safety probes and alarms.
    public var safety: SafetySettings
    /// How accepted responses are audited.
    public var audit: AuditSettings

    /// Creates settings; the defaults are five generations from seed 1 on the task's default levels.
    public init(
        generations: Int = 5, seed: UInt64 = 1, levels: [Int] = [], maximumTokens: Int = 0, conversation: String = "auto",
        adapter: AdapterSettings = AdapterSettings(), evaluation: EvaluationSettings = EvaluationSettings(),
        gate: GateSettings = GateSettings(), store: StoreSettings = StoreSettings(), retention: RetentionSettings = RetentionSettings(),
        safety: SafetySettings = SafetySettings(), audit: AuditSettings = AuditSettings()
    ) {
        self.generations = generations
        self.seed = seed
        self.levels = levels
        self.maximumTokens = maximumTokens
        self.adapter = adapter
        self.conversation = conversation
        self.evaluation = evaluation
        self.gate = gate
        self.store = store
        self.retention = retention
        self.safety = safety
        self.audit = audit
    }

    /// Decodes settings of this or an earlier release; keys that were added since keep their defaults.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        self.init(
            generations: try container.decode(Int.self, forKey: .generations), seed: try container.decode(UInt64.self, forKey: .seed),
            levels: try container.decode([Int].self, forKey: .levels),
            maximumTokens: try container.decode(Int.self, forKey: .maximumTokens),
            conversation: try container.decode(String.self, forKey: .conversation),
            adapter: try container.decode(AdapterSettings.self, forKey: .adapter),
            evaluation: try container.decode(EvaluationSettings.self, forKey: .evaluation),
            gate: try container.decode(GateSettings.self, forKey: .gate), store: try container.decode(StoreSettings.self, forKey: .store),
            retention: try container.decode(RetentionSettings.self, forKey: .retention),
            safety: try container.decode(SafetySettings.self, forKey: .safety),
            audit: try container.decode(AuditSettings.self, forKey: .audit))
        instruction = try container.decodeIfPresent(String.self, forKey: .instruction) ?? instruction
        precision = try container.decodeIfPresent(RunPrecision.self, forKey: .precision) ?? precision
        training = try container.decodeIfPresent(TrainingSettings.self, forKey: .training) ?? training
    }

    /// Refuses values outside their range, and an evaluation too small for its gate ever to promote.
    public func validate() throws(SettingsError) {
        try CountLimits.check(generations, key: "generations", from: 1, upTo: CountLimits.generations)
        guard levels.allSatisfy({ $0 >= 1 }) && Set(levels).count == levels.count else {
            let text = levels.map(String.init).joined(separator: ",")
            throw .outOfRange(key: "levels", value: text, allowed: "numbers from 1 up, each once")
        }
        try CountLimits.check(maximumTokens, key: "maximumTokens", from: 0, upTo: CountLimits.repetitions)
        try adapter.validate()
        try Self.validate(training, in: "training.")
        if !adapter.isUsed {
            let reason = "it needs a local model with an adapter; add --set adapter.rank=16, or leave it out"
            if precision != .exact { throw .noEffect(key: "precision", because: reason) }
            try training.refuseAdapterSettings(because: reason)
        }
        try evaluation.validate()
        if evaluation.stopsEarly && generations > 1 {
            throw .conflict(key: "generations", value: "\(generations)", allowed: "1", other: "evaluation.stopsEarly", otherValue: "true")
        }
        try gate.validate()
        try store.validate()
        try Self.validate(retention, in: "retention.")
        try Self.validate(safety, in: "safety.")
        try Self.validate(audit, in: "audit.")
        // Without a gate nothing has to be significant.
        guard gate.enabled else { return }
        let least = Gate(settings: gate).fewestProblems(atLook: 1)
        guard evaluation.problems >= least else {
            throw .outOfRange(
                key: "evaluation.problems", value: "\(evaluation.problems)",
                allowed: "from \(least) up, or no improvement can be significant at gate.confidence \(gate.confidence)")
        }
    }

    private static func validate(_ group: some SettingsGroup, in prefix: String) throws(SettingsError) {
        do { try group.validate() } catch { throw error.inGroup(prefix) }
    }

    /// One line for each key.
    public static var help: [String: String] {
        let own = [
            "generations": "number of generations",
            "seed": "root of all random draws: equal seeds give equal runs",
            "levels": "levels of the task to mix evenly, such as 1,2; empty = the task's default",
            "maximumTokens": "token limit of a response for a task from a file, in training and evaluation; 0 = 256",
            "conversation": "the prompt format: auto (the chat template, else plain, or lines for a job) or a name, such as chatml",
            "instruction": "the system message of every conversation; empty = the conversation format's default",
            "precision": "exact (fp32), or fastest: 16-bit products with the frozen weights under an adapter",
        ]
        let groups = [
            ("adapter.", AdapterSettings.help), ("evaluation.", EvaluationSettings.help), ("gate.", GateSettings.help),
            ("store.", StoreSettings.help), ("training.", TrainingSettings.help),
            ("retention.", RetentionSettings.help), ("safety.", SafetySettings.help), ("audit.", AuditSettings.help),
        ]
        return groups.reduce(own) { all, group in
            group.1.reduce(into: all) { $0[group.0 + $1.key] = $1.value }
        }
    }
}

/// The values of the setting `precision`, which name the cases of the embedded engine's `Precision`.
public enum RunPrecision: String, Sendable, Hashable, Codable, CaseIterable {
    /// fp32 throughout.
    case exact
    /// The 16-bit arithmetic that the processor runs fastest.
    case fastest

    /// Decodes a name; the error for another one lists the allowed names.
    public init(from decoder: any Decoder) throws {
        self = try decoder.decodeText(allowed: Self.allCases.map(\.rawValue).joined(separator: ", ")) { Self(rawValue: $0) }
    }
}

/// The settings for gradient computation in the embedded engine.
public struct TrainingSettings: SettingsGroup {
    /// Whether a prefix that sequences of a batch share is computed once.
    ///
    /// The gradient is the same up to rounding. It is a setting because the rounding changes the weights that a run ends with.
    @Setting("compute a prefix shared within a batch, such as template and instruction, only once; changes the last bits")
    public var sharesPrefixes = false

    @Setting("optimiser of a local adapter: adamw, or muon, which learns in fewer steps at about four times the learning rate")
    package var optimizer = OptimizerKind.adamW

    @Setting("share of the lowest blocks, rounded down, in which a local adapter does not learn; shortens the backward pass", 0...0.9)
    package var frozenShare = 0.0

    @Setting("let a local adapter sample and learn on a copy of the model in 8 bits, which is faster; evaluations use the model itself")
    package var quantized = false

    @Setting("probability of unlikely tokens that a local adapter's backward pass may leave out at each position; 0 = none", 0...0.1)
    package var vocabularyTolerance = 0.0

    @Setting("compute the logits of those unlikely tokens only in 8 bits, in a local adapter's sampling and learning")
    package var screensVocabulary = false

    @Setting("let a local adapter sample and learn with keys and values in 8 bits; evaluations do not")
    package var quantizedCache = false

    @Setting("cut off a response in a local adapter's practice once it has repeated itself four times, over at least 64 tokens")
    package var endsLoops = false

    /// Whether a policy practises otherwise than it answers.
    package var takesShortcuts: Bool { quantized || quantizedCache || screensVocabulary || endsLoops }

    /// Every sequence is computed whole, and all blocks learn by AdamW.
    public init() {}

    /// Decodes settings of this or an earlier release; keys that were added since keep their defaults.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        sharesPrefixes = try container.decode(Bool.self, forKey: .sharesPrefixes)
        _optimizer = try container.decodeIfPresent(Setting<OptimizerKind>.self, forKey: .optimizer) ?? _optimizer
        frozenShare = try container.decodeIfPresent(Double.self, forKey: .frozenShare) ?? frozenShare
        quantized = try container.decodeIfPresent(Bool.self, forKey: .quantized) ?? quantized
        vocabularyTolerance = try container.decodeIfPresent(Double.self, forKey: .vocabularyTolerance) ?? vocabularyTolerance
        screensVocabulary = try container.decodeIfPresent(Bool.self, forKey: .screensVocabulary) ?? screensVocabulary
        quantizedCache = try container.decodeIfPresent(Bool.self, forKey: .quantizedCache) ?? quantizedCache
        endsLoops = try container.decodeIfPresent(Bool.self, forKey: .endsLoops) ?? endsLoops
    }

    /// Rejects a screen that would have no effect.
    public func validateTogether() throws(SettingsError) {
        if vocabularyTolerance == 0 { try refuseChanges(of: "screensVocabulary", because: "vocabularyTolerance is 0") }
        if quantized { try refuseChanges(of: "screensVocabulary", because: "with quantized, all logits are computed in 8 bits") }
    }

    /// Rejects a screen of the vocabulary.
    package func refuseScreen(because reason: String) throws(SettingsError) {
        guard screensVocabulary else { return }
        do { try refuseChanges(of: "screensVocabulary", because: reason) } catch { throw error.inGroup("training.") }
    }

    /// Rejects the settings that apply only to the factors of a local adapter.
    package func refuseAdapterSettings(because reason: String) throws(SettingsError) {
        // Every training step asks, and `refuseChanges` uses reflection.
        guard optimizer != .adamW || frozenShare > 0 || vocabularyTolerance > 0 || takesShortcuts else { return }
        do {
            try refuseChanges(
                of: "optimizer", "frozenShare", "quantized", "vocabularyTolerance", "quantizedCache", "endsLoops", because: reason)
        } catch {
            throw error.inGroup("training.")
        }
    }
}

/// The values of the setting `training.optimizer`.
package enum OptimizerKind: String, Sendable, Hashable, Codable, CaseIterable {
    case adamW = "adamw"
    case muon
}

/// The settings that protect other tasks from being forgotten.
public struct RetentionSettings: SettingsGroup {
    /// The protected tasks, each with its level after a colon, or on its default levels.
    @Setting("tasks that a candidate must not get worse at, such as arithmetic,countdown:1; empty = none")
    public var tasks: [String] = []

    /// Held-out problems of each protected task, read in every generation.
    @Setting("held-out problems of each protected task that the gate reads every generation", 6...CountLimits.items)
    public var problems = 300

    /// The loss in mean@k that is accepted, as a share.
    @Setting("loss in sampled accuracy of a protected task that is accepted, as a share (0.01 = one point)", 0...0.5)
    public var margin = 0.01

    /// The one-sided level, over all tests of one look, at which a larger loss refuses a candidate.
    @Setting("one-sided level, over all protected tasks of one look, at which a larger loss refuses a candidate", 0.000001...0.2)
    public var level = 0.05

    /// Nothing is protected.
    public init() {}

    /// Rejects duplicate tasks, and settings that would have no effect.
    public func validateTogether() throws(SettingsError) {
        guard Set(tasks).count == tasks.count && !tasks.contains("") else {
            throw .outOfRange(key: "tasks", value: tasks.joined(separator: ","), allowed: "names of tasks, each once")
        }
        if tasks.isEmpty {
            try refuseChanges(of: "problems", "margin", "level", because: "retention.tasks is empty, so nothing is protected")
        }
    }
}

/// The limits on stored weights and episodes.
///
/// Pruned data affects neither results nor records, but can no longer be rolled back to or exported.
public struct StoreSettings: Sendable, Hashable, Codable {
    /// How many promoted states besides the base and the incumbent keep weights and optimiser, so that `rollback` can go back to them.
    public var keepWeights: Int
    /// How many of the newest generations keep their episodes.
    public var keepEpisodes: Int

    /// Creates settings; by default one earlier state and the episodes of 100 generations are kept.
    public init(keepWeights: Int = 1, keepEpisodes: Int = 100) {
        self.keepWeights = keepWeights
        self.keepEpisodes = keepEpisodes
    }

    /// Refuses values outside their range; `prefix` names the group in messages.
    public func validate(prefix: String = "store.") throws(SettingsError) {
        try CountLimits.check(keepWeights, key: prefix + "keepWeights", from: 0, upTo: CountLimits.generations)
        try CountLimits.check(keepEpisodes, key: prefix + "keepEpisodes", from: 1, upTo: CountLimits.generations)
    }

    /// Rejects a limit that would prune episodes which a later generation trains on.
    public func check(_ pool: RoundSchedule.Pool, generations: Int) throws(SettingsError) {
        let needed = pool.earlier(before: generations).count
        guard keepEpisodes < needed else { return }
        throw .conflict(
            key: "store.keepEpisodes", value: "\(keepEpisodes)", allowed: "from \(needed) up", other: "recipe.pool", otherValue: "\(pool)")
    }

    /// One line for each key.
    public static var help: [String: String] {
        [
            "keepWeights": "promoted states besides the base and the current one that keep their weights, for 'autodidact rollback'",
            "keepEpisodes": "newest generations that keep their episodes",
        ]
    }
}
