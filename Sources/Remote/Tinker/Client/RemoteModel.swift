import Synchronization

/// An adapter at a service, with the sequence numbers of its requests.
///
/// The model's owner sends dependent requests one after the other; sequence numbers follow that order.
final class RemoteModel: Sendable {
    let id: String
    let session: Session
    private let lastNumber = Mutex(0)
    private let isUnloaded = Mutex(false)
    /// How many requests each sampling session has had.
    private let samples = Mutex([String: Int]())

    init(id: String, session: Session) {
        (self.id, self.session) = (id, session)
    }

    /// A model that does not exist at the service; its holder replaces it by loading a state.
    convenience init(absentFrom session: Session) {
        self.init(id: "", session: session)
        isUnloaded.withLock { $0 = true }
    }

    deinit { if !isUnloaded.withLock({ $0 }) { session.release(id) } }

    private var connection: TinkerConnection { session.connection }

    /// A request with the next number; numbers begin at 1.
    private func numbered<Request>(_ request: (Int) -> Request) -> Request {
        request(
            lastNumber.withLock { last in
                last += 1
                return last
            })
    }

    /// Logprobs of the targets at every position of each datum; requests are queued together.
    func forward(_ chunks: [[Datum]]) async throws -> [PassOutcome] {
        try session.check()
        let requests = chunks.map { chunk in
            numbered { Forward(modelID: id, input: PassInput(data: chunk, lossName: .crossEntropy), seqID: $0) }
        }
        return try await connection.performAll(requests) { [self] lost in numbered { Forward(modelID: id, input: lost.input, seqID: $0) } }
    }

    /// Adds the gradients of all chunks, each chunk queued before the result of the one before is there.
    func forwardBackward(_ chunks: [[Datum]], loss: LossName, isDeduplicated: Bool) async throws -> [PassOutcome] {
        try session.check()
        let requests = chunks.map { chunk in
            numbered { ForwardBackward(modelID: id, input: PassInput(data: chunk, lossName: loss), seqID: $0) }
        }
        return try await connection.performAll(requests, isDeduplicated: isDeduplicated)
    }

    /// Applies the gradients.
    ///
    /// Only when the results of all passes are there: SkyRL-tx takes a queued step before passes that were queued before it.
    func step(_ adam: OptimStep.Adam, isDeduplicated: Bool) async throws -> OptimStep.Outcome {
        try session.check()
        let request = numbered { OptimStep(modelID: id, adam: adam, seqID: $0) }
        return try await connection.perform(request, isDeduplicated: isDeduplicated)
    }

    /// Drops the gradients by a step of length 0, which changes the optimiser's moments.
    func clearGradients() async throws {
        let adam = OptimStep.Adam(learningRate: 0, beta1: 0.9, beta2: 0.95, eps: 1e-8, weightDecay: 0, gradClipNorm: 0)
        do { _ = try await step(adam, isDeduplicated: true) } catch let error as TinkerError {
            // A model that has no gradients may refuse it.
            guard error.isAboutRequest else { throw error }
        }
    }

    /// Whether the service deduplicates requests by `seq_id`, tested by sending the same step of length 0 twice.
    func deduplicatesRequests(_ adam: OptimStep.Adam) async throws -> Bool {
        let request = numbered { OptimStep(modelID: id, adam: adam, seqID: $0) }
        let first = try await connection.queue(request)
        _ = try await connection.outcome(of: request, promised: first)
        // A service may refuse the used number. One that ignores it has no gradients left to apply, which it may call a failure.
        do {
            let second = try await connection.queue(request)
            _ = try await connection.outcome(of: request, promised: second)
            return first.requestID == second.requestID
        } catch let error as TinkerError {
            if case .refused(_, 409, _) = error { return false }
            guard error.isAboutRequest else { throw error }
            return false
        }
    }

    /// Unloads the adapter, unless adapters are to be kept.
    func unload() async throws {
        if !isUnloaded.withLock({ $0 }) { try await session.unload(id) }
        isUnloaded.withLock { $0 = true }
    }

    /// Continues prompts by weights that were saved for the sampler.
    func sample(_ requests: [Sample]) async throws -> [Sample.Outcome] {
        try session.check()
        guard connection.dialect == .current else { return try await connection.performAll(requests) }
        return try await connection.performAll(requests.map(inSamplingSession)) { [self] in inSamplingSession($0) }
    }

    /// The request with the next number of its sampling session, from 0.
    private func inSamplingSession(_ request: Sample) -> Sample {
        guard let sampler = request.samplingSessionID ?? request.modelPath else { return request }
        var request = request
        (request.modelPath, request.samplingSessionID) = (nil, sampler)
        request.seqID = samples.withLock { counts in
            defer { counts[sampler, default: 0] += 1 }
            return counts[sampler, default: 0]
        }
        return request
    }

    /// Saves weights and optimiser under an unused name; returns the path.
    func save(as name: String) async throws -> String {
        try session.check()
        let request = numbered { SaveWeights(modelID: id, name: name, seqID: $0) }
        do {
            return try await connection.perform(request).path
        } catch let error as TinkerError {
            guard case .refused(_, 409, _) = error else { throw error }
            // An earlier attempt succeeded, but its response was lost.
            let path = "tinker://\(id)/weights/\(name)"
            _ = try await connection.ask(WeightsInfo(tinkerPath: path))
            return path
        }
    }

    /// Hands the weights to the sampler; returns the `modelPath` for requests to `sample`.
    ///
    /// A current service opens a sampling session and keeps no checkpoint, so the result is that session's id and the name is unused.
    func push(as name: String) async throws -> String {
        guard connection.dialect == .current else { return try await saveForSampler(as: name) }
        try session.check()
        let request = numbered { OpenSampler(modelID: id, samplerSeqID: session.nextSamplerNumber(), seqID: $0) }
        return try await connection.perform(request).samplingSessionID
    }

    /// Saves weights for the sampler under an unused name; returns their path.
    func saveForSampler(as name: String) async throws -> String {
        try session.check()
        let request = numbered { SaveWeightsForSampler(modelID: id, name: name, seqID: $0) }
        let path = "tinker://\(id)/sampler_weights/\(name)"
        do {
            return try await connection.perform(request).path ?? path
        } catch let error as TinkerError {
            guard case .refused(_, 409, _) = error else { throw error }
            return path
        }
    }

    /// Saves weights in the export format under an unused name; returns their path, or nil if the service has no such format.
    func saveExternal(as name: String) async throws -> String? {
        try session.check()
        let request = numbered { SaveWeightsExternal(modelID: id, name: name, seqID: $0) }
        do {
            return try await connection.perform(request).path
        } catch let error as TinkerError {
            switch error {
            case .refused(_, 404, _), .refused(_, 405, _): return nil
            // An earlier attempt succeeded, but its response was lost.
            case .refused(_, 409, _): return "tinker://\(id)/external_weights/\(name)"
            default: throw error
            }
        }
    }

    /// Loads a saved state; false if the service allows that only for new models.
    func load(_ path: String, optimizer: Bool) async throws -> Bool {
        try session.check()
        let request = numbered { LoadWeights(modelID: id, path: path, optimizer: optimizer, seqID: $0) }
        do {
            _ = try await connection.perform(request)
            return true
        } catch let error as TinkerError {
            guard case .refused(_, 400, let said) = error, said.contains("not permitted") else { throw error }
            return false
        }
    }
}
