public import Autodidact
import Foundation
import Randomness

extension TinkerPolicy {
    /// Continues each request's prompt with the current weights, which are pushed to the sampler first.
    ///
    /// A request's samples use consecutive seeds, the first of which is derived from its key. Stop strings are matched locally, so the
    /// service samples to the end of the text or to `maximumTokens`. At temperatures other than 1 or with truncation, `drawnLogprobs` is
    /// empty: services do not report them.
    /// - Throws: `TinkerError`; `.mismatch` if sampler and trainer disagree by more than the options allow.
    public func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        try check()
        for request in requests {
            let count = request.prompt.count
            guard count > 0, count < contextLength else {
                throw TinkerError.request("a prompt has \(count) tokens; the model takes 1 to \(contextLength - 1)")
            }
        }
        let served = try await serve()
        let asked = requests.filter { $0.count > 0 }
        let outcomes = try await model.sample(asked.map { wireRequest($0, options, path: served.path) })
        var sampled = SampledGroups(
            prompts: asked.map(\.prompt), groups: try zip(asked, outcomes).map { try drawn($1, for: $0, options) })
        let reader = SamplerCheck(isOwn: traits.reportsOwnDistribution || options.isPlain, served: served, limits: self.options.mismatch)
        let compared = reader.scored(of: sampled.count, atMost: self.options.comparedCompletions)
        sampled.keep(try await logprobs(of: sampled.sequences(compared)), of: compared)
        if !served.isCompared, reader.isOwn { try judge(sampled.draws) }
        let isTruncating = self.served?.isTruncating ?? false
        if isTruncating {
            // The rest too, now that logprobs are to be moved.
            let rest = compared.upperBound..<sampled.count
            sampled.keep(try await logprobs(of: sampled.sequences(rest)), of: rest)
        }
        let limit = isTruncating ? self.options.mismatch.truncation : nil
        var done = sampled.groups.map { draws in draws.map { $0.completion(options, isOwn: reader.isOwn, truncation: limit) } }[...]
        return requests.map { $0.count > 0 ? done.popFirst() ?? [] : [] }
    }

    /// Reports the first comparison since the sampler got its weights, and acts if it exceeds a limit.
    private func judge(_ draws: [Draw]) throws(TinkerError) {
        let compared = draws.filter { $0.trainer != nil }
        let reading = MismatchReading(sampler: compared.flatMap(\.reported), trainer: compared.flatMap { $0.trainer ?? [] })
        guard reading.tokens > 0 else { return }
        self.reading = self.reading.merged(with: reading)
        onReading(reading)
        if options.mismatch.arePassed(by: reading) {
            switch options.mismatch.action {
            case .show: break
            case .truncate: served?.isTruncating = true
            case .stop: throw .mismatch(url: url, reading: reading, limits: options.mismatch)
            }
        }
        served?.isCompared = true
    }

    private func wireRequest(_ request: SamplingRequest, _ options: SamplingOptions, path: String) -> Sample {
        Sample(
            numSamples: request.count, prompt: ModelInput(request.prompt),
            params: Sample.Params(
                maxTokens: min(options.maximumTokens, contextLength - request.prompt.count),
                // 30 bits: services take seeds of 31, and count them up for the samples of a request.
                // One that does not may return equal samples for a seed (thinking-machines-lab/tinker-feedback, issue 79).
                seed: traits.repeatsSamples ? Int(request.key("sample", 0).key >> 34) : nil, stop: text.stopTokens.sorted(),
                temperature: options.temperature, topK: options.topK == 0 ? -1 : options.topK, topP: options.topP),
            modelPath: path, promptLogprobs: false)
    }

    /// The samples of a request, checked and cut at stop strings.
    private func drawn(
        _ outcome: Sample.Outcome, for request: SamplingRequest, _ options: SamplingOptions
    ) throws(TinkerError) -> [Draw] {
        guard outcome.sequences.count == request.count else {
            throw .inconsistent(url: url, reason: "\(request.count) samples were requested, but \(outcome.sequences.count) were returned")
        }
        var draws: [Draw] = []
        for sequence in outcome.sequences {
            guard let logprobs = sequence.logprobs, logprobs.count == sequence.tokens.count else {
                throw .unreadable(url: url, field: "sequences.logprobs", reason: "there must be one for each token")
            }
            let known = logprobs.compactMap(\.self)
            guard known.count == logprobs.count, known.allSatisfy(\.isFinite) else {
                throw .notFinite(url: url, field: "sequences.logprobs")
            }
            let ended = sequence.tokens.last.map(text.stopTokens.contains) ?? false
            guard sequence.tokens.count <= options.maximumTokens, ended || sequence.stopReason == "length" else {
                throw .inconsistent(url: url, reason: "a sample is longer than requested, or stopped without a stop token")
            }
            let cut = StopStrings(options.stopStrings, text: text).end(in: sequence.tokens)
            let count = cut ?? sequence.tokens.count
            draws.append(
                Draw(
                    tokens: Array(sequence.tokens.prefix(count)), reported: Array(known.prefix(count)),
                    stopReason: cut != nil ? .stopString : ended ? .endOfText : .length))
        }
        return draws
    }
}

extension TinkerPolicy {
    /// The logprob of each target after its context.
    ///
    /// - Throws: `TinkerError`; `.notFinite` if one is not, `.request` for a sequence that does not fit.
    public func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] {
        try check()
        for sequence in sequences { try check(sequence) }
        return try await Self.logprobs(of: sequences, by: model, limits: options.limits).map { Logprobs($0) }
    }

    /// The logprobs of targets by a model's forward pass, in requests of bounded size.
    static func logprobs(of sequences: [ScoredSequence], by model: RemoteModel, limits: RequestLimits) async throws -> [[Float]] {
        let scored = sequences.indices.filter { !sequences[$0].targets.isEmpty }
        let cuts = limits.cut(
            scored.map { RequestLimits.size(of: sequences[$0].context + sequences[$0].targets, trained: 0) })
        let outcomes = try await model.forward(cuts.map { cut in scored[cut].map { Datum(scoring: sequences[$0]) } })
        var logprobs = [[Float]](repeating: [], count: sequences.count)
        for (cut, outcome) in zip(cuts, outcomes) {
            let places = scored[cut]
            let read = try outcome.logprobs(
                positions: places.map { sequences[$0].context.count + sequences[$0].targets.count - 1 }, url: model.session.address.url)
            for (place, values) in zip(places, read) { logprobs[place] = Array(values.suffix(sequences[place].targets.count)) }
        }
        return logprobs
    }

    func check(_ sequence: ScoredSequence) throws(TinkerError) {
        let count = sequence.context.count + sequence.targets.count
        guard !sequence.context.isEmpty else { throw .request("a sequence has no context; the first token cannot be scored") }
        guard count <= contextLength else {
            throw .request("a sequence has \(count) tokens, but the model has \(contextLength) positions; shorten the responses")
        }
    }
}

extension PassOutcome {
    /// The logprobs at all positions of each sequence, which must be as many as were asked about.
    func logprobs(positions: [Int], url: String) throws(TinkerError) -> [[Float]] {
        guard outputs.count == positions.count else {
            throw .inconsistent(url: url, reason: "a pass over \(positions.count) sequences returned \(outputs.count) results")
        }
        var all: [[Float]] = []
        for (place, (output, count)) in zip(outputs, positions).enumerated() {
            let values = output.logprobs.data
            guard values.count == count else {
                throw .inconsistent(url: url, reason: "a sequence of \(count) positions has \(values.count) logprobs")
            }
            let known = values.compactMap(\.self)
            guard known.count == count, known.allSatisfy(\.isFinite) else {
                throw .notFinite(url: url, field: "loss_fn_outputs.\(place).logprobs")
            }
            all.append(known)
        }
        return all
    }
}

extension TinkerPolicy {
    /// Mean |Δ| below which sampler and trainer agree as well as any two computations do, nats.
    private static let noise = 1e-4
    /// Mean |Δ| beyond which a sampler serves another model and not the same weights in a coarser format, nats.
    ///
    /// `MismatchLimits` judges smaller differences, by the first completions.
    private static let strangeness = 1.0

    /// Pushes the current weights to the sampler, and verifies that it serves them.
    ///
    /// A path is never sampled from again once the model has changed: SkyRL loads the sampled weights into the slot in which the
    /// model is trained.
    func serve() async throws -> ServedWeights {
        if let served, served.lineage == lineage { return served }
        pushes += 1
        served = nil
        let path = try await model.push(as: "p\(pushes)-\(lineage.short)")
        try await prove(path)
        let new = ServedWeights(lineage: lineage, path: path)
        served = new
        return new
    }

    /// Compares sampler and trainer on the same tokens: those that distinguish the new weights from the ones served before, or the
    /// fingerprint's.
    ///
    /// If steps or a restored state moved them since then by more than the two computations differ, a sampler that is much nearer to the
    /// old logprobs serves the old weights.
    private func prove(_ path: String) async throws {
        guard traits.readsPrompts else { return try await proveBySamples(path) }
        let sequence = stalenessCheck?.sequence ?? fingerprint.sequence
        let new = try await Self.logprobs(of: [sequence], by: model, limits: options.limits)[0]
        let sampled = try await promptLogprobs(of: sequence, path: path)
        let toNew = MismatchReading(sampler: sampled, trainer: new).meanAbsolute
        let toOld = stalenessCheck.map { MismatchReading(sampler: sampled, trainer: $0.logprobs).meanAbsolute }
        let isOld = toNew > Self.noise && toOld.map { $0 < toNew / 2 } ?? false
        guard !isOld, toNew <= allowed else { throw TinkerError.staleSampler(url: url, difference: toNew) }
        stalenessCheck = StalenessCheck(sequence, logprobs: new)
    }

    /// The largest mean |Δ| of a sampler that serves the right weights, nats.
    private var allowed: Double { max(options.mismatch.meanAbsolute, Self.strangeness) }

    private func promptLogprobs(of sequence: ScoredSequence, path: String) async throws -> [Float] {
        let tokens = sequence.context + sequence.targets
        let request = Sample(
            numSamples: 1, prompt: ModelInput(tokens),
            params: .init(maxTokens: 1, seed: 1, stop: [], temperature: 1, topK: -1, topP: 1), modelPath: path, promptLogprobs: true)
        guard let known = try await model.sample([request]).first?.logprobs(ofPrompt: tokens.count) else {
            throw TinkerError.unreadable(url: url, field: "prompt_logprobs", reason: "there must be one for each token after the first")
        }
        return Array(known.suffix(sequence.targets.count))
    }

    /// A sampler without prompt logprobs is judged by its samples: the same request each time, so that draws can be compared with
    /// those of earlier weights.
    private func proveBySamples(_ path: String) async throws {
        let context = fingerprint.tokens
        let request = Sample(
            numSamples: 4, prompt: ModelInput(context),
            params: .init(
                maxTokens: min(32, contextLength - context.count), seed: 1, stop: text.stopTokens.sorted(), temperature: 1, topK: -1,
                topP: 1), modelPath: path, promptLogprobs: false)
        let sequences = try await model.sample([request]).first?.sequences ?? []
        let scored = sequences.map { ScoredSequence(context: context, targets: $0.tokens) }
        let trainer = try await Self.logprobs(of: scored, by: model, limits: options.limits)
        let sampler = sequences.map { ($0.logprobs ?? []).compactMap(\.self) }
        guard zip(sampler, trainer).allSatisfy({ $0.count == $1.count }) else {
            throw TinkerError.unreadable(url: url, field: "sequences.logprobs", reason: "there must be one for each token")
        }
        let reading = MismatchReading(sampler: sampler.flatMap(\.self), trainer: trainer.flatMap(\.self))
        guard reading.meanAbsolute <= allowed else { throw TinkerError.staleSampler(url: url, difference: reading.meanAbsolute) }
        let draws = SamplerEvidence(tokens: sequences.map(\.tokens), sampler: sampler.flatMap(\.self), trainer: trainer.flatMap(\.self))
        switch drawn.map({ draws.compared(with: $0) }) ?? .new {
        case .new: drawn = draws
        case .undecided: break
        case .stale(let difference): throw TinkerError.staleSampler(url: url, difference: difference)
        }
    }
}

extension TinkerPolicy {
    /// Has the service save weights and optimiser, and returns their checkpoint and fingerprint.
    ///
    /// A state that this process has saved before is not saved twice.
    public func snapshot() async throws -> PolicySnapshot { try await state().snapshot }

    /// The state as it is, saved.
    func state() async throws -> RemoteState {
        try check()
        if let known = saved.first(where: { isCurrent($0) }) { return known }
        let path = try await model.save(as: "s\(saved.count + 1)-\(lineage.short)")
        let place = RemoteState.Checkpoint(
            path: path, weights: lineage, memory: memory, fingerprint: try await fingerprintNow(), reset: reset)
        let state = RemoteState(weights: weights(lineage), place: place)
        saved.append(state)
        return state
    }

    /// Whether the model is in a state.
    func isCurrent(_ state: RemoteState) -> Bool {
        state.weights == weights(lineage) && state.isWhole && state.place.memory == memory
    }

    /// The identity of this model's weights with a lineage.
    func weights(_ lineage: Lineage) -> RemoteState.Weights {
        RemoteState.Weights(baseModel: session.address.baseModel, rank: options.rank, lineage: lineage)
    }

    /// The logprobs that identify the current weights.
    func fingerprintNow() async throws -> [Float] {
        try await Self.logprobs(of: [fingerprint.sequence], by: model, limits: options.limits)[0]
    }

    /// The lineage of a fresh optimiser.
    var noMemory: Lineage { Lineage(baseModel: session.address.baseModel, adapter: options.adapter) }

    /// A copy of the policy as it is now: another adapter at the same service, which is never trained.
    public func frozen() async throws -> any Policy { try await duplicate(of: try await state()) }

    /// A copy of the policy as it is now that learns on its own, from a fresh optimiser.
    ///
    /// - Throws: `TinkerError.unsupported` if the optimiser has moments that the service can neither leave out nor clear.
    public func copy() async throws -> any TrainablePolicy {
        let state = try await state()
        if memory == noMemory { return try await duplicate(of: state) }
        _ = try await measuredResetMethod()  // here, so that not every copy measures it
        let place = RemoteState.Checkpoint(path: "", weights: noMemory, memory: noMemory, fingerprint: [])
        return try await duplicate(of: RemoteState(weights: state.weights, place: place))
    }

    private func duplicate(of state: RemoteState) async throws -> TinkerPolicy {
        let copy = TinkerPolicy(
            name: name, text: text, options: options, traits: traits, session: session,
            model: try await session.modelBeforeLoading(options.adapter), lineage: noMemory, fingerprint: fingerprint,
            isSessionOwner: false, onReading: onReading)
        try await copy.take(state, from: self)
        return copy
    }

    /// Loads a state that another policy has saved.
    private func take(_ state: RemoteState, from other: TinkerPolicy) async throws {
        (saved, resetMethod) = await (other.saved, other.resetMethod)
        try await load(state)
    }
}

/// A sample as it was received, with the trainer's logprobs.
struct Draw: Sendable, Hashable {
    let tokens: [TokenID]
    /// The sampler's logprobs, nats.
    let reported: [Float]
    let stopReason: StopReason
    /// The trainer's logprobs, nats; nil if they were not requested.
    var trainer: [Float]?

    /// The sample as a `Completion`.
    ///
    /// - Parameters:
    ///   - isOwn: Whether the sampler reported the logprobs of the full vocabulary at temperature 1; else the trainer's are taken.
    ///   - truncation: The largest ratio trainer ÷ sampler that is left unchanged; nil leaves all.
    func completion(_ options: SamplingOptions, isOwn: Bool, truncation: Float?) -> Completion {
        var logprobs = isOwn ? reported : trainer ?? reported
        if let truncation, isOwn, let trainer {
            let allowed = log(truncation)
            logprobs = zip(reported, trainer).map { max($0, $1 - allowed) }
        }
        let drawn = options.isPlain ? logprobs : options.temperature == 0 ? tokens.map { _ in 0 } : isOwn ? [] : reported
        return Completion(tokens: tokens, logprobs: Logprobs(logprobs), drawnLogprobs: Logprobs(drawn), stopReason: stopReason)
    }
}

/// Which completions of a call the trainer is asked about.
struct SamplerCheck: Sendable, Hashable {
    /// Whether the sampler reports logprobs of the model's own distribution.
    let isOwn: Bool
    private let isCompared: Bool
    private let isTruncating: Bool

    init(isOwn: Bool, served: ServedWeights, limits: MismatchLimits) {
        (self.isOwn, isCompared, isTruncating) = (isOwn, served.isCompared, served.isTruncating)
    }

    /// All if the sampler's logprobs are of another kind or have to be adjusted; some if the weights are new; otherwise none.
    func scored(of count: Int, atMost most: Int) -> Range<Int> {
        if !isOwn || isTruncating { return 0..<count }
        return 0..<(isCompared ? 0 : min(count, most))
    }
}

extension SamplingOptions {
    /// Whether draws are from the model's own distribution.
    var isPlain: Bool { temperature == 1 && topK == 0 && topP == 1 }
}

/// Texts that end a completion, found in tokens.
struct StopStrings {
    private let strings: [String]
    private let longest: Int
    private let text: any RemoteText

    init(_ strings: [String], text: any RemoteText) {
        (self.strings, self.text) = (strings, text)
        longest = strings.map(\.utf8.count).max() ?? 0
    }

    /// How many tokens there are up to and with the first that completes a stop string; nil if none does.
    func end(in tokens: [TokenID]) -> Int? {
        guard !strings.isEmpty else { return nil }
        for count in tokens.indices.map({ $0 + 1 }) {
            // As many tokens as the longest string has bytes: each token is one at least.
            let tail = text.decode(Array(tokens[..<count].suffix(longest)))
            if strings.contains(where: { tail.contains($0) }) { return count }
        }
        return nil
    }
}

/// The samples of a call, by request and member, with the trainer's logprobs for some of them.
struct SampledGroups: Sendable {
    private let prompts: [[TokenID]]
    private(set) var groups: [[Draw]]
    /// Request and member of each sample, in order.
    private let places: [(group: Int, member: Int)]

    init(prompts: [[TokenID]], groups: [[Draw]]) {
        (self.prompts, self.groups) = (prompts, groups)
        places = groups.enumerated().flatMap { group, draws in draws.indices.map { (group, $0) } }
    }

    /// How many samples there are.
    var count: Int { places.count }

    /// All of them in order.
    var draws: [Draw] { groups.flatMap(\.self) }

    /// Some of them, to be scored.
    func sequences(_ range: Range<Int>) -> [ScoredSequence] {
        places[range].map { ScoredSequence(context: prompts[$0.group], targets: groups[$0.group][$0.member].tokens) }
    }

    /// Stores the trainer's logprobs for some of them.
    mutating func keep(_ logprobs: [Logprobs<FullVocabulary>], of range: Range<Int>) {
        for (place, values) in zip(places[range], logprobs) { groups[place.group][place.member].trainer = values.values }
    }
}
