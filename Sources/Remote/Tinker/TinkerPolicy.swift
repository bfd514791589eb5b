public import Autodidact

/// A policy for a model at a training service of the Tinker API: sampled, scored and trained remotely, with the same recipes.
///
/// Objectives are evaluated here, on logprobs of a fresh forward pass, and their slopes are sent to the service when the step is made
/// (`SequenceSlopes`). Until then nothing has changed there, so either a step is made as a whole, or the policy's state is unknown
/// and it refuses everything but `restore`. One task at a time may use it.
public actor TinkerPolicy: TrainablePolicy {
    /// As the command line names it.
    public nonisolated let name: String
    /// Makes tokens of texts.
    public nonisolated let text: any RemoteText
    let options: TinkerOptions
    let traits: ServiceTraits
    let session: Session
    let fingerprint: Fingerprint
    /// Whether it was opened, and is not a copy.
    let isSessionOwner: Bool
    /// Called with the mismatch between sampler and trainer each time the sampler has got new weights.
    let onReading: @Sendable (MismatchReading) -> Void

    var model: RemoteModel
    /// The training history of the weights.
    var lineage: Lineage
    /// The lineage of the optimiser's moments: that of the weights, unless the optimiser was reset.
    var memory: Lineage
    /// Sequences with slopes for the next step.
    var accumulated: [SequenceSlopes] = []
    /// False once a slope of the next step is not finite.
    var isFinite = true
    /// Why the model's state is not known; nil while it is.
    var doubt: String?
    /// The weights that the sampler serves.
    var served: ServedWeights?
    /// Distinguishes the current weights from those that the sampler got last; kept when a state is restored.
    var stalenessCheck: StalenessCheck?
    /// The samples that verified the sampler's weights, if it has no prompt logprobs.
    var drawn: SamplerEvidence?
    /// States saved or loaded by this process.
    var saved: [RemoteState] = []
    /// How the service gives weights a fresh optimiser; nil until that is asked for.
    var resetMethod: ResetProbe.Method?
    /// When the optimiser's moments were cleared by a step; nil if they never were.
    var reset: OptimizerReset?
    var pushes = 0
    /// How far sampler and trainer disagreed since that was last asked.
    var reading = MismatchReading.none

    init(
        name: String, text: any RemoteText, options: TinkerOptions, traits: ServiceTraits, session: Session, model: RemoteModel,
        lineage: Lineage, fingerprint: Fingerprint, isSessionOwner: Bool, onReading: @escaping @Sendable (MismatchReading) -> Void
    ) {
        (self.name, self.text, self.options, self.traits) = (name, text, options, traits)
        (self.session, self.model, self.fingerprint) = (session, model, fingerprint)
        (self.lineage, memory) = (lineage, lineage)
        (self.isSessionOwner, self.onReading) = (isSessionOwner, onReading)
    }

    /// Everything.
    public nonisolated var capabilities: Set<Capability> { Set(Capability.allCases) }

    /// The fewer of the positions that the model's files say and the service allows.
    public nonisolated var contextLength: Int { min(text.contextLength, session.contextLength ?? .max) }

    /// The token that ends a turn.
    public nonisolated var endOfTurn: TokenID? { text.endOfTurn }

    /// The tokens of a text; special tokens written in it are ordinary text.
    public nonisolated func encode(_ text: String) throws -> [TokenID] { try self.text.encode(text) }

    /// The tokens of a request to answer a text.
    public nonisolated func prompt(for text: String) throws -> [TokenID] { try self.text.prompt(for: text) }

    /// The tokens of a conversation, with the assistant's turn opened.
    public nonisolated func prompt(of asked: AskedConversation) throws -> [TokenID] { try text.prompt(of: asked) }

    /// The tokens of words and then calls of tools, in the model's own syntax.
    public nonisolated func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID] {
        try text.encode(words, calling: calls)
    }

    /// The text of an answer, with its calls in the tagged form.
    public nonisolated func decodeWithCalls(_ tokens: [TokenID]) -> String { text.decodeWithCalls(tokens) }

    /// The tokens between a finished turn and the next.
    public nonisolated func followUp(to text: String, isClosed: Bool) throws -> [TokenID] {
        try self.text.followUp(to: text, isClosed: isClosed)
    }

    /// The text of tokens, without special tokens.
    public nonisolated func decode(_ tokens: [TokenID]) -> String { text.decode(tokens) }

    /// Unloads the model and, for the policy that was opened, ends the session.
    ///
    /// Saved checkpoints stay at the service.
    public func close() async throws {
        let ending: Session.Ending = Task.isCancelled ? .interrupted : doubt == nil ? .success : .errored
        doubt = "it was closed"
        // If this fails, the service unloads the model by itself once the heartbeats have ended.
        let failure: (any Error)?
        do {
            try await model.unload()
            failure = nil
        } catch { failure = error }
        if isSessionOwner { try await session.close(ending) }
        if let failure { throw failure }
    }

    /// How far sampler and trainer disagreed, each time the sampler had got new weights.
    public func takeReadings() async -> [String: Double] {
        defer { reading = .none }
        return reading.metrics
    }

    var url: String { session.address.url }

    /// Throws if the state of the model is not known.
    func check() throws(TinkerError) {
        if let doubt { throw .unusable(reason: doubt + "; restore a saved state, or resume the run") }
    }
}

extension TinkerPolicy {
    /// Connects to a service, measures its behaviour, and makes an adapter.
    ///
    /// - Parameters:
    ///   - key: Sent as `X-API-Key`, never unencrypted to another machine.
    ///   - text: Of the same model as the service's base model.
    ///   - onReading: Called with the mismatch between sampler and trainer.
    /// - Throws: `TinkerError`, or `CancellationError`.
    public static func open(
        _ address: ServiceAddress, key: Secret?, text: any RemoteText, options: TinkerOptions, pacing: Pacing,
        onReading: @escaping @Sendable (MismatchReading) -> Void = { _ in }
    ) async throws -> TinkerPolicy {
        guard key == nil || !address.isCleartext else { throw TinkerError.keyInClear(url: address.url) }
        let transport = HTTPTransport(to: address.url, key: key)
        return try await open(address, over: transport, text: text, options: options, pacing: pacing, onReading: onReading)
    }

    /// As `open`, over any transport, which is closed if this fails.
    static func open(
        _ address: ServiceAddress, over transport: any Transport, text: any RemoteText, options: TinkerOptions, pacing: Pacing,
        onReading: @escaping @Sendable (MismatchReading) -> Void = { _ in }
    ) async throws -> TinkerPolicy {
        let connection = TinkerConnection(to: address.url, over: transport, pacing: pacing)
        var opened: Session?
        do {
            let session = try await Session(at: address, over: connection, keepsAdapters: options.keepsAdapters)
            opened = session
            let fingerprint = try Fingerprint(of: text)
            let probe = ServiceProbe(
                session: session, adapter: options.adapter, tokens: fingerprint.tokens, measuresBuiltIns: options.usesBuiltInLosses)
            let traits = try await probe.traits()
            let model = try await session.model(options.adapter)
            let lineage = Lineage(baseModel: address.baseModel, adapter: options.adapter)
            return TinkerPolicy(
                name: address.description, text: text, options: options, traits: traits, session: session, model: model,
                lineage: lineage, fingerprint: fingerprint, isSessionOwner: true, onReading: onReading)
        } catch {
            // The first error is more informative than an error from closing the half-opened session.
            do { if let opened { try await opened.close(.errored) } else { try await connection.close() } } catch {}
            throw error
        }
    }
}

extension TinkerPolicy {
    /// How far slopes of a built-in loss may be from the objective's, as a share of the largest: rounding of the logprobs on the wire.
    private static let slopeTolerance: Float = 1e-3

    /// Evaluates the objective and makes a step along its gradient and the gradients accumulated before.
    ///
    /// If the service computes the objective itself, one pass does for both, and its slopes at the logprobs that come back are compared
    /// with the objective's before the step is made.
    /// - Throws: `TinkerError`, as `optimizerStep`.
    public func learn(
        from batch: TrainingBatch, objective: any Objective, parameters: OptimizerParameters
    ) async throws -> (objective: ObjectiveReport, optimizer: OptimizerReport) {
        try check()
        try check(objective)
        guard accumulated.isEmpty, isFinite, options.usesBuiltInLosses, let surrogate = objective.surrogate(of: batch),
            let load = GradientRequest(surrogate, of: batch, traits: traits, limits: options.limits)
        else {
            let report = try await accumulateGradients(batch, objective: objective)
            return (report, try await optimizerStep(parameters))
        }
        for sequence in batch.sequences { try check(ScoredSequence(sequence)) }
        let adam = try adam(parameters)
        var value = ObjectiveValue(loss: 0, slopes: [])
        let outcome = try await step(along: load, adam) { computed in
            var known = computed[...]
            let policy = batch.sequences.map { Logprobs<FullVocabulary>($0.targets.isEmpty ? [] : known.popFirst() ?? []) }
            value = objective.evaluate(batch, policy: policy)
            try Self.compare(surrogate.slopes(of: batch, policy: policy), with: value.slopes, url: self.url)
        }
        return (ObjectiveReport(loss: value.loss, metrics: value.metrics, tokens: batch.tokens), outcome)
    }

    private static func compare(_ carried: [[Float]], with own: [[Float]], url: String) throws(TinkerError) {
        let pairs = zip(carried, own).flatMap { zip($0, $1) }
        let largest = pairs.reduce(0) { max($0, abs($1.1)) }
        guard pairs.allSatisfy({ abs($0 - $1) <= slopeTolerance * largest }) else {
            throw .inconsistent(
                url: url, reason: "at the returned logprobs, the service's loss differs from the objective or is not finite")
        }
    }
}

extension TinkerPolicy {
    /// Mean |Δ| of a fingerprint beyond which a state is not the one that was saved, nats.
    private static let fingerprintTolerance = 0.05

    /// Has the service load a saved state, and proves by its fingerprint that it did.
    ///
    /// The weights of one state go with their own optimiser or with a fresh one, and with no other.
    /// - Throws: `TinkerError`.
    public func restore(_ snapshot: PolicySnapshot) async throws {
        let state = try RemoteState(snapshot, url: url)
        guard state.weights == weights(state.weights.lineage) else {
            throw TinkerError.unusable(
                reason: "the saved state is of '\(state.weights.baseModel)' with rank \(state.weights.rank), not of "
                    + "'\(session.address.baseModel)' with rank \(options.rank)")
        }
        if doubt == nil, isCurrent(state) {
            (accumulated, isFinite) = ([], true)
            return
        }
        try await load(state)
    }

    /// Loads a state; if that is impossible, nothing changes.
    func load(_ state: RemoteState) async throws {
        if state.isWhole {
            try await replace { try await self.loadWhole(state.place.path) }
            reset = state.place.reset
            try await settle(weights: state.weights, memory: state.place.memory, fingerprint: state.place.fingerprint)
            if !saved.contains(state) { saved.append(state) }
            return
        }
        guard state.place.memory == noMemory else {
            throw TinkerError.unsupported(
                url: url, what: "the weights of one state with the optimiser of another",
                remedy: "use a schedule that keeps the optimiser with the weights, or resets it")
        }
        guard let known = saved.first(where: { $0.weights == state.weights && $0.isWhole }) else {
            throw TinkerError.unusable(reason: "the checkpoint of the saved weights is unknown; restore their full state first")
        }
        switch try await measuredResetMethod() {
        case .loading:
            try await replace { try await self.loadAlone(known.place.path) }
            reset = nil
        case .clearing:
            try await replace {
                try await self.loadWhole(known.place.path)
                try await OptimizerReset.clearMoments(of: self.model, tokens: self.fingerprint.tokens)
            }
            reset = OptimizerReset(step: known.weights.lineage.steps, count: (known.place.reset?.count ?? 0) + 1)
        case .unsupported:
            throw TinkerError.unsupported(
                url: url, what: "loading trained weights without their optimiser state",
                remedy: "keep the optimiser, copy the model that the run began with, or use a newer service")
        }
        try await settle(weights: known.weights, memory: noMemory, fingerprint: known.place.fingerprint)
    }

    /// Measured when it is first asked for.
    func measuredResetMethod() async throws -> ResetProbe.Method {
        if let resetMethod { return resetMethod }
        let method = try await ResetProbe(session: session, adapter: options.adapter, tokens: fingerprint.tokens).method()
        resetMethod = method
        return method
    }

    /// Runs an operation that replaces the model.
    ///
    /// Gradients that a failed step may have left at the service are cleared first by a step of length 0, whose effect on the optimiser the
    /// loaded state overwrites.
    private func replace(_ body: () async throws -> Void) async throws {
        let wasInDoubt = doubt != nil
        doubt = "a saved state was being loaded"
        (accumulated, isFinite, served) = ([], true, nil)
        // Later dialects load into a new model. Their services may also wait for every request number, and be stuck at a lost one.
        if wasInDoubt, session.connection.dialect.loadsInPlace { try await model.clearGradients() }
        try await body()
    }

    private func loadWhole(_ path: String) async throws {
        if session.connection.dialect.loadsInPlace, try await model.load(path, optimizer: true) { return }
        try await loadIntoNew(path, optimizer: true)
    }

    /// Always into a new model: the API does not specify whether an existing model keeps its optimiser state.
    private func loadAlone(_ path: String) async throws { try await loadIntoNew(path, optimizer: false) }

    private func loadIntoNew(_ path: String, optimizer: Bool) async throws {
        try await model.unload()
        model = try await session.model(options.adapter, loading: path, optimizer: optimizer)
    }

    /// Verifies that the model is in the expected state, or throws.
    private func settle(weights: RemoteState.Weights, memory: Lineage, fingerprint: [Float]) async throws {
        let now = try await fingerprintNow()
        guard now.count == fingerprint.count else {
            throw TinkerError.unusable(reason: "the saved state has a different fingerprint; it was made with different model files")
        }
        let difference = MismatchReading(sampler: fingerprint, trainer: now)
        guard difference.meanAbsolute <= Self.fingerprintTolerance else {
            throw TinkerError.inconsistent(url: url, reason: "a loaded state is not the one that was saved (\(difference))")
        }
        (lineage, self.memory, doubt) = (weights.lineage, memory, nil)
    }
}

extension TinkerPolicy {
    /// How far logprobs of a training pass may be from those of the forward pass before it, mean |Δ| in nats.
    ///
    /// Weights, tokens and machine are equal, so a difference beyond low-precision rounding means another sequence's result, or other
    /// weights.
    private static let passTolerance = 0.05

    /// Evaluates the objective on fresh logprobs and keeps its slopes for the next step.
    ///
    /// - Throws: `TinkerError`.
    public func accumulateGradients(_ batch: TrainingBatch, objective: any Objective) async throws -> ObjectiveReport {
        try check(objective)
        let sequences = batch.sequences.map { ScoredSequence($0) }
        let logprobs = try await logprobs(of: sequences)
        let value = objective.evaluate(batch, policy: logprobs)
        for ((sequence, slopes), logprobs) in zip(zip(sequences, value.slopes), logprobs) where !sequence.targets.isEmpty {
            accumulated.append(SequenceSlopes(sequence, slopes: slopes, logprobs: logprobs.values))
            if !slopes.allSatisfy(\.isFinite) { isFinite = false }
        }
        return ObjectiveReport(loss: value.loss, metrics: value.metrics, tokens: batch.tokens)
    }

    /// Sends all slopes and makes one step of Adam along them; clears them whatever the outcome.
    ///
    /// A slope that is not finite is noticed here, and the step is not made. The gradient's norm is the one that the service reports, and
    /// NaN if it reports none.
    /// - Throws: `TinkerError`; `.unsupported` before anything is sent if a parameter would have no effect, `.uncertain` or
    ///   `.inconsistent` if the service may hold half a step, after which only `restore` is possible.
    public func optimizerStep(_ parameters: OptimizerParameters) async throws -> OptimizerReport {
        try check()
        let (sequences, isFinite) = (accumulated, isFinite)
        (accumulated, self.isFinite) = ([], true)
        let adam = try adam(parameters)
        guard isFinite else { return OptimizerReport(gradientNorm: .nan, applied: false) }
        guard !sequences.isEmpty else { throw TinkerError.request("a step needs gradients, and none were accumulated since the last") }
        let load = GradientRequest(sequences, limits: options.limits)
        return try await step(along: load, adam) { computed in try self.check(computed, of: load) }
    }

    /// Sends the gradients, checks the logprobs at which the service computed them, [N][T], and makes the step.
    ///
    /// Any failure leaves the policy's state unknown.
    func step(
        along load: GradientRequest, _ adam: OptimStep.Adam, check: ([[Float]]) throws -> Void
    ) async throws -> OptimizerReport {
        guard let divisor = traits.divisor(of: load.loss) else {
            throw TinkerError.unsupported(url: url, what: "the loss \(load.loss.rawValue)", remedy: "set backend.builtInLosses=false")
        }
        let chunks = load.chunks(dividedBy: divisor)
        doubt = "a step was interrupted"
        do {
            let outcomes = try await model.forwardBackward(chunks, loss: load.loss, isDeduplicated: traits.deduplicatesRequests)
            let positions = try zip(chunks, outcomes).flatMap { try $1.logprobs(positions: $0.map(\.positions), url: url) }
            let computed = zip(load.sequences, positions).map { Array($1.suffix($0.targets.count)) }
            try check(computed)
            let sent = reset?.corrected(adam, atStep: lineage.steps + 1) ?? adam
            let outcome = try await model.step(sent, isDeduplicated: traits.deduplicatesRequests)
            // Only the first step after a push was computed by the weights that the sampler has.
            if stalenessCheck == nil || served?.lineage == lineage {
                stalenessCheck = StalenessCheck(of: load, computed: computed, room: contextLength) ?? stalenessCheck
            }
            lineage = lineage.after(load, adam, memory: memory)
            memory = lineage
            doubt = nil
            return OptimizerReport(gradientNorm: outcome.gradientNorm, applied: true)
        } catch {
            doubt = "a step failed: \(error)"
            throw error
        }
    }

    /// The service must have computed the gradients at the logprobs that they were meant for.
    private func check(_ computed: [[Float]], of load: GradientRequest) throws(TinkerError) {
        let reading = MismatchReading(sampler: load.sequences.flatMap(\.logprobs), trainer: computed.flatMap(\.self))
        guard reading.meanAbsolute <= Self.passTolerance else {
            throw .inconsistent(
                url: url, reason: "the training pass's logprobs differ from those of the forward pass before it (\(reading))")
        }
    }

    /// Refuses to learn with these parameters if they ask for clipping and the service would leave it out.
    ///
    /// - Throws: `TinkerError.unsupported`, unless the options let steps be made without.
    public nonisolated func checkClipping(_ parameters: OptimizerParameters) throws(TinkerError) {
        guard parameters.maximumGradientNorm.isFinite, !traits.clipsGradients, options.clipping == .required else { return }
        throw .unsupported(
            url: session.address.url, what: "gradient clipping, which every step asks for at norm \(parameters.maximumGradientNorm)",
            remedy: "train without it: --set backend.clipping=if-supported")
    }

    /// Refuses an objective in which truncated importance weights would have no effect; critics learn from labels, regardless of
    /// truncation.
    func check(_ objective: any Objective) throws(TinkerError) {
        guard isSessionOwner, options.mismatch.action == .truncate, !objective.requirements.contains(.behaviorLogprobs) else { return }
        throw .request("importance weights are to be truncated, but the objective uses none: --set backend.mismatch=show or stop")
    }

    /// The service's form of the parameters; rejects those that would have no effect.
    func adam(_ parameters: OptimizerParameters) throws(TinkerError) -> OptimStep.Adam {
        try checkClipping(parameters)
        // It cannot be probed: a service may shrink all of its adapters with it, including frozen copies and those of other users.
        guard parameters.weightDecay == 0 else { throw .unsupported(url: url, what: "weight decay of one adapter", remedy: "set it to 0") }
        return OptimStep.Adam(
            learningRate: parameters.learningRate, beta1: parameters.beta1, beta2: parameters.beta2, eps: parameters.epsilon,
            weightDecay: parameters.weightDecay,
            gradClipNorm: parameters.maximumGradientNorm.isFinite && traits.clipsGradients ? parameters.maximumGradientNorm : 0)
    }
}

extension OptimStep.Outcome {
    /// The norm of the gradient before clipping, if the service reports it under one of the usual names.
    fileprivate var gradientNorm: Double {
        let named = (metrics ?? [:]).filter { $0.key.contains("grad_norm") }.min { $0.key < $1.key }
        return named?.value ?? .nan
    }
}
