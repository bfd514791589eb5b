public import Autodidact
import Foundation
public import LanguageModel
import Randomness
public import Tensors
import Texts

/// The embedded CPU engine as a policy: no server, starts in a second.
///
/// Computation runs on the actor and on as many more threads as `cores` says; calls are served one after another. Sampling, scoring and
/// gradients end early with `CancellationError` if their task is cancelled; an optimiser step is made whole or not at all. The sampler's
/// prefix cache spares the later turns of an episode from reading the earlier ones again; it is freed before gradients are computed.
///
/// ```swift
/// let model = try ModelDirectory(folder)
/// let format = try ConversationFormat(named: ConversationFormat.automatic, template: model.chatTemplate)  // its own chat template
/// let policy = EmbeddedPolicy(model, name: "mine", conversation: try ConversationEncoder(format, tokenizer: model.tokenizer))
/// let request = SamplingRequest(prompt: policy.prompt(for: "What is 17 + 25?"), count: 1, key: SeedTree(root: 1))
/// let answers = try await policy.sample([request], options: SamplingOptions(maximumTokens: 64))
/// print(policy.decode(answers[0][0].tokens))
/// ```
public actor EmbeddedPolicy: TrainablePolicy, EarlyExitPolicy, ConstrainedPolicy, ShortcutPolicy {
    /// How it was opened.
    public nonisolated let name: String
    /// The model: configuration, tokenizer, weights.
    public nonisolated let model: ModelDirectory
    /// How the model is asked.
    public nonisolated let conversation: ConversationEncoder
    /// The adapter that is trained while the model's weights stay frozen; nil if those are trained.
    public nonisolated let adapter: LowRankAdapter?
    package nonisolated let cores: Cores
    private let trainer: Trainer
    let sampler: Sampler
    private let form: SnapshotForm
    /// The mix whose weights learn in place of the adapter's factors.
    private let mix: LearnedMix?
    /// The frequency penalty of greedy responses; samples have none, and so stay on-policy.
    package private(set) var greedyPenalty: Float = 0
    /// The shortcuts that it takes now; nil if it takes none.
    private var shortcuts: PracticeShortcuts?
    /// The latest ones that it took, since their copy of the weights takes a while to make.
    private var keptShortcuts: PracticeShortcuts?

    /// A policy over a model that was opened or made, or over an adapter of it; without a conversation it is asked in plain text.
    ///
    /// Any number of policies with adapters may share a model; its weights must then not be changed by anyone.
    public init(
        _ model: ModelDirectory, name: String, conversation: ConversationEncoder? = nil, adapter: LowRankAdapter? = nil, cores: Cores = .all
    ) {
        self.init(
            model, name: name, conversation: conversation ?? ConversationEncoder(plain: model.tokenizer), adapter: adapter,
            form: SnapshotForm(model.transformer, adapter), cores: cores)
    }

    /// A policy with an adapter that `SnapshotForm.adapter(in:of:)` has checked against the model.
    package init(_ model: ModelDirectory, name: String, conversation: ConversationEncoder, checked adapter: LowRankAdapter?, cores: Cores) {
        self.init(
            model, name: name, conversation: conversation, adapter: adapter, form: SnapshotForm(model.transformer, checked: adapter),
            cores: cores)
    }

    /// A policy that learns one weight for each of some named adapters, at least one; the model and the adapters stay as they are.
    ///
    /// Its `adapter` is their weighted sum, and its snapshots can be read as those of that adapter.
    public init(
        _ model: ModelDirectory, name: String, conversation: ConversationEncoder? = nil, mixing adapters: [String: AdapterMix.Part],
        cores: Cores = .all
    ) {
        let mix = LearnedMix(adapters)
        self.init(
            model, name: name, conversation: conversation ?? ConversationEncoder(plain: model.tokenizer), adapter: mix.stack.adapter,
            mix: mix, form: SnapshotForm(model.transformer, mixing: mix), cores: cores)
    }

    /// A policy that learns a router; its `adapter` is only the mix for the last prompt, and must not be used elsewhere.
    package init(_ model: ModelDirectory, name: String, conversation: ConversationEncoder, routing router: RoutedAdapters, cores: Cores) {
        let mix = LearnedMix(routing: router)
        self.init(
            model, name: name, conversation: conversation, adapter: mix.stack.adapter, mix: mix,
            form: SnapshotForm(model.transformer, mixing: mix), cores: cores)
    }

    private init(
        _ model: ModelDirectory, name: String, conversation: ConversationEncoder, adapter: LowRankAdapter?, mix: LearnedMix? = nil,
        form: SnapshotForm, cores: Cores, shortcuts: PracticeShortcuts? = nil
    ) {
        self.mix = mix
        self.conversation = conversation
        self.name = name
        self.model = model
        self.adapter = adapter
        self.form = form
        self.cores = cores
        trainer = Trainer(model.transformer, adapter: adapter, cores: cores)
        sampler = Sampler(model.transformer, adapter: adapter, cores: cores)
        self.shortcuts = shortcuts
        trainer.computing = shortcuts?.sampler.transformer ?? model.transformer
    }

    package func takeShortcuts(of settings: TrainingSettings) {
        // Weights that learn have no frozen copy; a step refuses the settings for them.
        guard let adapter else { return }
        clearPrefixCaches()
        if settings.takesShortcuts && keptShortcuts?.settings != settings {
            keptShortcuts = PracticeShortcuts(settings, model: model.transformer, adapter: adapter, cores: cores)
        }
        shortcuts = settings.takesShortcuts ? keptShortcuts : nil
        trainer.computing = currentSampler.transformer
    }

    /// The sampler on the weights that the trainer computes with, so that the two agree bit for bit.
    private var currentSampler: Sampler { shortcuts?.sampler ?? sampler }

    private func clearPrefixCaches() {
        sampler.clearPrefixCache()
        shortcuts?.sampler.clearPrefixCache()
    }

    /// The bytes of activations that an optimiser step over so many tokens holds at once, if its objective is separable.
    public nonisolated func activationBytes(ofStepOver tokens: Int) -> Int { trainer.activationBytes(ofStepOver: tokens) }

    /// The bytes of a snapshot: the trained parameters, with two moments each.
    public nonisolated var snapshotBytes: Int { 3 * trainer.parameters.count * MemoryLayout<Float>.size }

    /// The present weight of each adapter if the policy learns a mix; else empty.
    public var mixWeights: [String: Float] { mix.map { Dictionary(uniqueKeysWithValues: zip($0.names, $0.weights)) } ?? [:] }

    /// The adapters with their router, if it has one; do not read it during an optimiser step.
    package nonisolated var router: RoutedAdapters? { mix?.router }

    /// Each adapter's weights for the prompts, in their order; empty without a router.
    package func routedWeights(for prompts: [[TokenID]]) -> [String: [Float]] {
        guard let router else { return [:] }
        let all: [[Float]] = prompts.map { router.weights(for: $0) }
        var byName: [String: [Float]] = [:]
        for (index, name) in router.names.enumerated() { byName[name] = all.map { $0[index] } }
        return byName
    }

    /// Works on all items at once; with a router, on one at a time, under the mix for its prompt.
    func routing<Item, Output>(_ items: [Item], by prompt: (Item) -> [TokenID], _ work: ([Item]) -> [Output]) -> [Output] {
        guard let mix, let router else { return work(items) }
        var outputs: [Output] = []
        for item in items where !Cancellation.isCancelled {
            mix.stack.set(router.weights(for: prompt(item)))
            outputs += work([item])
        }
        return outputs
    }

    /// Everything.
    public nonisolated var capabilities: Set<Capability> { Set(Capability.allCases) }

    /// The model's positions.
    public nonisolated var contextLength: Int { model.transformer.architecture.contextLength }

    /// The tokens of a text; special tokens written in it are ordinary text.
    public nonisolated func encode(_ text: String) -> [TokenID] { model.tokenizer.encode(text) }

    /// The user's turn that says the text, and the opening of the assistant's, in the model's conversation format.
    public nonisolated func prompt(for text: String) -> [TokenID] {
        conversation.prompt(for: text)
    }

    /// The tokens of a conversation, with the assistant's turn opened.
    public nonisolated func prompt(of asked: AskedConversation) throws -> [TokenID] { try conversation.prompt(of: asked) }

    /// The tokens of words and then calls of tools, in the model's own syntax.
    public nonisolated func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID] {
        try conversation.answer(words, calling: calls)
    }

    /// The text of an answer, with its calls in the tagged form.
    public nonisolated func decodeWithCalls(_ tokens: [TokenID]) -> String { conversation.decodeWithCalls(tokens) }

    /// The user's next turn after one of the assistant's, and the opening of the assistant's next, in the model's conversation format.
    public nonisolated func followUp(to text: String, isClosed: Bool) -> [TokenID] {
        conversation.followUp(to: text, isClosed: isClosed)
    }

    /// The text of tokens, without special tokens.
    public nonisolated func decode(_ tokens: [TokenID]) -> String { model.tokenizer.decode(tokens) }

    /// Continues each request's prompt; sample `i` draws from `key("sample", i)`.
    ///
    /// - Throws: `EmbeddedPolicyError`, `CancellationError`.
    public func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try await sample(requests, options: options, allowed: [], lastIsGreedy: false)
    }

    package func sample(
        _ requests: [SamplingRequest], options: SamplingOptions, allowed: [[TokenID]], lastIsGreedy: Bool
    ) async throws -> [[Completion]] {
        if greedyPenalty > 0 || mix?.hasRouter == true, allowed.isEmpty, lastIsGreedy || options.temperature == 0 {
            return try await samplePenalized(requests, options: options)
        }
        if mix?.hasRouter == true, allowed.isEmpty {
            return try await sampleInEngine(requests, options: options, constraints: nil, penalty: 0)
        }
        return try await sample(requests, options: options, allowed: allowed, lastIsGreedy: lastIsGreedy, with: currentSampler)
    }

    /// The same with any sampler of this model.
    func sample(
        _ requests: [SamplingRequest], options: SamplingOptions, allowed: [[TokenID]], lastIsGreedy: Bool, with sampler: Sampler
    ) async throws -> [[Completion]] {
        let (continuations, rule) = (try continuations(of: requests), DrawRule(options))
        let stopTest = Self.stopTest(options.stopStrings, tokenizer: model.tokenizer)
        let sampled: [[SampledSequence]] = try await Cancellation.heeding {
            routing(continuations, by: \.prompt) { part in
                sampler.sample(
                    part, rule: rule, maximumTokens: options.maximumTokens, stopTokens: stopTokens, stopTest: stopTest,
                    allowed: allowed, lastIsGreedy: lastIsGreedy)
            }
        }
        return sampled.map { $0.map(Completion.init) }
    }

    func penalizeGreedy(by penalty: Float) { greedyPenalty = penalty }

    /// The end of a turn in the model's conversation format, else its first end-of-text token.
    public nonisolated var endOfTurn: TokenID? { conversation.endOfTurn ?? model.generation.eosTokenIDs.first }

    /// The tokens that end a response: those of the model's files, and the end of a turn.
    package var stopTokens: Set<TokenID> {
        conversation.endOfTurn.map { model.endOfTextTokens.union([$0]) } ?? model.endOfTextTokens
    }

    /// The logprob of each target after its context.
    ///
    /// - Throws: `EmbeddedPolicyError`, `CancellationError`.
    public func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] {
        try await logprobs(of: sequences, guidance: 1)
    }

    /// The same under the mix of base and adapter with this weight (`GuidedPolicy`).
    func logprobs(of sequences: [ScoredSequence], guidance weight: Float) async throws -> [Logprobs<FullVocabulary>] {
        let scoring = try sequences.map { try scoringSequence($0.context, $0.targets) }
        let values: [[Float]] = try await Cancellation.heeding {
            routing(scoring, by: \.context) { trainer.logprobs($0, guidance: weight) }
        }
        return values.map { Logprobs($0) }
    }

    /// Adds the gradient of an objective over the whole batch.
    ///
    /// - Throws: `EmbeddedPolicyError`, or `CancellationError`, after which no gradients are held, those of earlier batches included.
    public func accumulateGradients(_ batch: TrainingBatch, objective: any Objective) async throws -> ObjectiveReport {
        let scoring = try batch.sequences.map { try scoringSequence($0.context, $0.targets) }
        if adapter == nil || mix != nil { try batch.settings.refuseAdapterSettings(because: "no factors of an adapter are trained") }
        if let adapter, !PracticeShortcuts.canScreen(model.transformer, under: adapter) {
            try batch.settings.refuseScreen(because: "the model's head is not frozen, or has an adapter")
        }
        trainer.frozenBlocks = Int(batch.settings.frozenShare * Double(layers))
        trainer.vocabularyTolerance = Float(batch.settings.vocabularyTolerance)
        // The step that follows makes their contents useless, and the activations need the memory.
        clearPrefixCaches()
        do {
            let value: ObjectiveValue = try await Cancellation.heeding {
                if let mix, let router { return accumulateRouted(scoring, of: batch, objective, into: mix, by: router) }
                let sharesPrefixes = batch.sharesPrefixes && trainer.canSharePrefixes(of: scoring)
                return objective.isSeparable || sharesPrefixes
                    ? accumulateApart(scoring, of: batch, objective, sharingPrefixes: sharesPrefixes)
                    : accumulate(scoring, of: batch, objective)
            }
            return ObjectiveReport(loss: value.loss, metrics: value.metrics, tokens: batch.tokens)
        } catch {
            trainer.clearGradients()
            mix?.clearGradient()
            throw error
        }
    }

    private func accumulate(_ scoring: [ScoringSequence], of batch: TrainingBatch, _ objective: any Objective) -> ObjectiveValue {
        var value = ObjectiveValue(loss: 0, slopes: [])
        trainer.accumulate(scoring) { logprobs in
            value = objective.evaluate(batch, policy: logprobs.map { Logprobs($0) })
            return value.slopes
        }
        return value
    }

    /// Each sequence has a mix of its own, and so a pass of its own.
    private func accumulateRouted(
        _ scoring: [ScoringSequence], of batch: TrainingBatch, _ objective: any Objective, into mix: LearnedMix, by router: RoutedAdapters
    ) -> ObjectiveValue {
        var known: [[Float]] = scoring.map { [Float](repeating: 0, count: $0.targets.count) }
        if !objective.isSeparable { known = routing(scoring, by: \.context) { trainer.logprobs($0, guidance: 1) } }
        var value = ObjectiveValue(loss: 0, slopes: [])
        for (index, sequence) in scoring.enumerated() where !Cancellation.isCancelled {
            mix.stack.set(router.weights(for: sequence.context))
            trainer.accumulate([sequence]) { logprobs in
                known[index] = logprobs[0]
                value = objective.evaluate(batch, policy: known.map { Logprobs($0) })
                return [value.slopes[index]]
            }
            mix.takeGradient(of: trainer, at: sequence.context)
        }
        return value
    }

    /// Memory for the whole batch's activations is not needed: a shard's slopes do not depend on other shards' logprobs.
    private func accumulateApart(
        _ scoring: [ScoringSequence], of batch: TrainingBatch, _ objective: any Objective, sharingPrefixes: Bool
    ) -> ObjectiveValue {
        let unknown = scoring.map { Logprobs<FullVocabulary>([Float](repeating: 0, count: $0.targets.count)) }
        let slopes: Trainer.SlopesOfSome = { places, known in
            var policy = unknown
            for (place, values) in zip(places, known) { policy[place] = Logprobs(values) }
            let slopes = objective.evaluate(batch, policy: policy).slopes
            return places.map { slopes[$0] }
        }
        let logprobs =
            sharingPrefixes
            ? trainer.accumulateSharingPrefixes(scoring, isSeparable: objective.isSeparable, evaluate: slopes)
            : trainer.accumulateApart(scoring, evaluate: slopes)
        guard !Cancellation.isCancelled else { return ObjectiveValue(loss: 0, slopes: []) }
        return objective.evaluate(batch, policy: logprobs.map { Logprobs($0) })
    }

    /// One optimiser step along the accumulated gradients.
    public func optimizerStep(_ parameters: OptimizerParameters) -> OptimizerReport {
        clearPrefixCaches()
        let settings = AdamW.Settings(
            learningRate: parameters.learningRate, beta1: parameters.beta1, beta2: parameters.beta2, epsilon: parameters.epsilon,
            weightDecay: parameters.weightDecay, maximumNorm: parameters.maximumGradientNorm)
        let outcome = mix?.step(settings, of: trainer) ?? trainer.step(settings, usingMuon: parameters.kind == .muon)
        return OptimizerReport(gradientNorm: outcome.gradientNorm, applied: outcome.applied)
    }

    /// Weights and optimiser state, both as safetensors in fp32; with an adapter, its weights alone.
    public func snapshot() -> PolicySnapshot {
        let work = LongWork("saving the model's state", of: 0)
        defer { work.end() }
        // The copies would otherwise add to the gigabytes that a large model's steps have left in their pools.
        if model.transformer.parameters.count >= WeightUse.uncached { trainer.pools.drain() }
        return PolicySnapshot(weights: [UInt8](form.weights), optimizer: [UInt8](OptimizerState(trainer, mix: mix).data))
    }

    /// The value of `snapshot().weightsHash`, without the memory of a snapshot.
    public var weightsHash: String { form.hash }

    /// A copy that no longer learns: of the weights, or of the adapter's, which shares the model.
    ///
    /// A copy of the weights themselves is exact, whatever the precision of the original.
    public func frozen() -> any Policy { duplicate() }

    /// A copy that learns on its own, with a fresh optimiser.
    public func copy() -> any TrainablePolicy { duplicate() }

    private func duplicate() -> EmbeddedPolicy {
        if let copy = mix.map(LearnedMix.init(copying:)) {
            let form = form.sharingBase(with: copy.stack.adapter, of: copy)
            return EmbeddedPolicy(
                model, name: name, conversation: conversation, adapter: copy.stack.adapter, mix: copy, form: form, cores: cores)
        }
        if let adapter {
            let copy = LowRankAdapter(copying: adapter)
            return EmbeddedPolicy(
                model, name: name, conversation: conversation, adapter: copy, form: form.sharingBase(with: copy), cores: cores,
                shortcuts: shortcuts?.with(copy))
        }
        let copy = Transformer(model.transformer.architecture)
        copy.take(from: model.transformer)
        let directory = ModelDirectory(
            configuration: model.configuration, generation: model.generation, tokenizer: model.tokenizer, transformer: copy,
            chatTemplate: model.chatTemplate)
        return EmbeddedPolicy(directory, name: name, conversation: conversation, cores: cores)
    }

    /// How many blocks the model has.
    public nonisolated var layers: Int { model.transformer.architecture.layers }

    /// The model with its first blocks alone, then the final norm and head: copies of the weights as they are, without an adapter.
    ///
    /// - Throws: `EmbeddedPolicyError.noSuchLayer`; `.adapterHasNoExits` if an adapter learns.
    public func exit(afterLayer layer: Int) throws(EmbeddedPolicyError) -> any Policy {
        guard adapter == nil else { throw .adapterHasNoExits }
        guard (1...layers).contains(layer) else { throw .noSuchLayer(layer, layers: layers) }
        var architecture = model.transformer.architecture
        architecture.layers = layer
        let cut = Transformer(architecture)
        cut.take(from: model.transformer)
        let directory = ModelDirectory(
            configuration: model.configuration, generation: model.generation, tokenizer: model.tokenizer, transformer: cut,
            chatTemplate: model.chatTemplate)
        return EmbeddedPolicy(directory, name: "\(name) after layer \(layer)", conversation: conversation, cores: cores)
    }

    /// Returns to a snapshot of this model, or of this adapter of it, bit for bit; accumulated gradients are cleared.
    public func restore(_ snapshot: PolicySnapshot) throws(EmbeddedPolicyError) {
        clearPrefixCaches()
        do {
            let weights = try SafetensorsFile(data: Data(snapshot.weights), name: "snapshot weights")
            let optimizer = try SafetensorsFile(data: Data(snapshot.optimizer), name: "snapshot optimizer")
            try form.restore(weights)
            try OptimizerState.restore(optimizer, into: trainer, mix: mix)
        } catch {
            throw .snapshot(error)
        }
        trainer.clearGradients()
    }

    func scoringSequence(_ context: [TokenID], _ targets: [TokenID]) throws(EmbeddedPolicyError) -> ScoringSequence {
        guard !context.isEmpty else { throw .promptLength(0, context: contextLength) }
        guard context.count + targets.count <= contextLength else {
            throw .sequenceLength(context.count + targets.count, context: contextLength)
        }
        return ScoringSequence(context: context, targets: targets)
    }

    /// Looks for stop strings in the text of the last tokens: as many as the longest stop string has bytes.
    static func stopTest(_ strings: [String], tokenizer: BPETokenizer) -> (@Sendable ([Int32]) -> Bool)? {
        guard let longest = strings.map(\.utf8.count).max() else { return nil }
        return { tokens in
            let tail = tokenizer.decode(tokens.suffix(longest))
            return strings.contains { tail.contains($0) }
        }
    }
}

extension StopReason {
    init(_ end: ContinuationEnd) {
        self =
            switch end {
            case .stopToken: .endOfText
            case .stopTest: .stopString
            case .length: .length
            }
    }
}

/// An error for a request that the embedded engine cannot serve.
public enum EmbeddedPolicyError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A prompt is empty or leaves no room for a token.
    case promptLength(Int, context: Int)
    /// A sequence does not fit into the model's positions.
    case sequenceLength(Int, context: Int)
    /// The model has fewer blocks, or the layer is not one.
    case noSuchLayer(Int, layers: Int)
    /// Inner layers of a model with an adapter are not read.
    case adapterHasNoExits
    /// A snapshot is damaged or belongs to another model.
    case snapshot(SafetensorsError)

    /// A one-sentence message.
    public var description: String {
        switch self {
        case .promptLength(let length, let context):
            "a prompt has \(length) tokens; the model takes 1 to \(context - 1)"
        case .sequenceLength(let length, let context):
            "a sequence has \(length) tokens, but the model has \(context) positions; shorten the responses"
        case .noSuchLayer(let layer, let layers): "the model has layers 1 to \(layers), not \(layer)"
        case .adapterHasNoExits: "early exits of a model with an adapter are not supported; set adapter.rank to 0, or merge the adapter"
        case .snapshot(let error): "the snapshot does not fit this model: \(error)"
        }
    }
}
