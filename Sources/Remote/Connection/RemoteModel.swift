public import Autodidact
import Synchronization
import Texts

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
        guard connection.dialect == .legacy else { return false }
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

/// The address of a training service and the name of one of its base models.
public struct ServiceAddress: Sendable, Hashable, CustomStringConvertible {
    /// Scheme, host, port and path, without a slash at the end.
    public let url: String
    /// The name by which the service knows the base model.
    public let baseModel: String

    /// A service at a URL.
    public init(url: String, baseModel: String) {
        (self.url, self.baseModel) = (url, baseModel)
    }

    /// The prefix of the names of models that a service trains.
    public static let prefix = "tinker+"

    /// Reads `tinker+http://HOST:PORT/BASE_MODEL`, or `tinker+https://HOST/PATH#BASE_MODEL` if the service has a path of its own.
    ///
    /// A base model that is a path begins with a second slash: `tinker+http://127.0.0.1:8000//models/tiny`.
    public init(_ name: String) throws(ServiceAddressError) {
        guard name.hasPrefix(Self.prefix) else { throw .noService(name) }
        let text = name.dropFirst(Self.prefix.count)
        guard let scheme = WebAddress.schemes.first(where: text.hasPrefix) else { throw .noService(name) }
        let rest = text.dropFirst(scheme.count)
        let mark = rest.firstIndex(of: "#")
        guard let end = mark ?? rest.firstIndex(of: "/") else { throw .noModel(name) }
        let model = rest[rest.index(after: end)...]
        guard !model.isEmpty else { throw .noModel(name) }
        guard let url = WebAddress.url(scheme: scheme, place: rest[..<end]) else { throw .noHost(name) }
        self.init(url: url, baseModel: String(model))
    }

    /// Whether requests are sent in cleartext: plain HTTP to another machine.
    var isCleartext: Bool { WebAddress.isCleartext(url) }

    /// As it was written.
    public var description: String {
        let hasPath = url.dropFirst("https://".count).contains("/")
        return Self.prefix + url + (hasPath ? "#" : "/") + baseModel
    }
}

/// An error in the name of a model at a training service.
public enum ServiceAddressError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The name lacks the `tinker+http://` or `tinker+https://` prefix.
    case noService(String)
    /// The host or port is missing or invalid, or the address contains user information or a query.
    case noHost(String)
    /// No base model is named.
    case noModel(String)

    /// A one-sentence message.
    public var description: String {
        let form = "write tinker+http://HOST:PORT/BASE_MODEL, or tinker+https://HOST/PATH#BASE_MODEL for a service with a path"
        return switch self {
        case .noService(let name): "'\(name.shown)' does not begin with tinker+http:// or tinker+https://; \(form)"
        case .noHost(let name):
            "'\(name.shown)' has no host, has an invalid port (at most 65535), or contains a user name or a query; \(form), "
                + "and put the key in a file"
        case .noModel(let name): "'\(name.shown)' names no base model after the address; \(form)"
        }
    }
}

/// A training service's description of one of its base models.
public struct ServiceOffer: Sendable, Hashable {
    /// The context length in tokens; nil if the service does not state it.
    public let contextLength: Int?

    /// Asks a service for a base model; nothing is opened there.
    ///
    /// - Throws: `TinkerError`; `.unsupported` if the service has other base models.
    public init(of address: ServiceAddress, key: Secret?, pacing: Pacing) async throws {
        guard key == nil || !address.isCleartext else { throw TinkerError.keyInClear(url: address.url) }
        try await self.init(of: address, over: HTTPTransport(to: address.url, key: key), pacing: pacing)
    }

    /// As `init(of:key:pacing:)`, over any transport, which is closed.
    init(of address: ServiceAddress, over transport: any Transport, pacing: Pacing) async throws {
        let connection = TinkerConnection(to: address.url, over: transport, pacing: pacing)
        let model: ServerCapabilities.Model
        do {
            model = try await Self.model(of: address, over: connection)
        } catch {
            // The first error is more informative than an error from closing.
            do { try await connection.close() } catch {}
            throw error
        }
        try await connection.close()
        contextLength = model.maxContextLength
    }

    /// Authenticates the connection and returns the base model as the service describes it.
    static func model(of address: ServiceAddress, over connection: TinkerConnection) async throws -> ServerCapabilities.Model {
        try await connection.authenticate()
        let offered = try await connection.get(ServerCapabilities.path, as: ServerCapabilities.self).supportedModels
        guard let model = offered.first(where: { $0.modelName == address.baseModel }) else {
            let names = offered.compactMap(\.modelName).prefix(8).joined(separator: ", ")
            throw TinkerError.unsupported(
                url: address.url, what: "the base model \(address.baseModel)", remedy: "it has \(names.isEmpty ? "none" : names)")
        }
        return model
    }
}

/// The request to which each recent future of a connection was issued: two requests with one future would get the same result.
///
/// Results can be confused only while both are pending. A call waits for all of its requests at once, a few thousand at most, so the
/// results of futures older than the last `most` have been retrieved.
final class IssuedFutures: Sendable {
    /// How many are remembered.
    static let most = 16_384

    private struct Recent {
        /// Hashes of requests by future.
        var owners: [String: Int] = [:]
        /// A ring buffer of futures; once it is full, the oldest is at `next`.
        var ids: [String] = []
        var next = 0

        /// Adds a future, evicting the oldest if the buffer is full.
        mutating func add(_ id: String, of owner: Int) {
            if ids.count < most {
                ids.append(id)
            } else {
                owners[ids[next]] = nil
                ids[next] = id
                next = (next + 1) % most
            }
            owners[id] = owner
        }
    }

    private let recent = Mutex(Recent())

    /// Records a future; returns false if it was issued to another request.
    ///
    /// The same request may get the same future again.
    func take<Request: QueuedCall>(_ id: String, for request: Request) -> Bool {
        var hasher = Hasher()
        hasher.combine(Request.path)
        hasher.combine(request)
        let owner = hasher.finalize()
        return recent.withLock { recent in
            guard let known = recent.owners[id] else {
                recent.add(id, of: owner)
                return true
            }
            recent.owners[id] = owner
            return known == owner
        }
    }
}
