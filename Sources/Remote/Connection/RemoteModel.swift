public import Autodidact
import Synchronization
import Texts

/// An adapter at a service, and the numbers of the requests about it.
///
/// Requests that depend on each other are made one after the other by whoever holds the model; numbers are given in that order.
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
    func forwardBackward(_ chunks: [[Datum]], loss: LossName, isKnownAgain: Bool) async throws -> [PassOutcome] {
        try session.check()
        let requests = chunks.map { chunk in
            numbered { ForwardBackward(modelID: id, input: PassInput(data: chunk, lossName: loss), seqID: $0) }
        }
        return try await connection.performAll(requests, isKnownAgain: isKnownAgain)
    }

    /// Applies the gradients.
    ///
    /// Only when the results of all passes are there: SkyRL-tx takes a queued step before passes that were queued before it.
    func step(_ adam: OptimStep.Adam, isKnownAgain: Bool) async throws -> OptimStep.Outcome {
        try session.check()
        let request = numbered { OptimStep(modelID: id, adam: adam, seqID: $0) }
        return try await connection.perform(request, isKnownAgain: isKnownAgain)
    }

    /// Whether the service knows a numbered request again: the same step, of length 0, made twice.
    func knowsRequestsAgain(_ adam: OptimStep.Adam) async throws -> Bool {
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

    /// Takes the adapter off the service, unless adapters are to stay there.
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

    /// Saves weights and optimiser under a name that nobody has taken; returns the path.
    func save(as name: String) async throws -> String {
        try session.check()
        let request = numbered { SaveWeights(modelID: id, name: name, seqID: $0) }
        do {
            return try await connection.perform(request).path
        } catch let error as TinkerError {
            guard case .refused(_, 409, _) = error else { throw error }
            // The answer to an earlier attempt was lost, and the attempt was not.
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

    /// Saves weights for the sampler under a name that nobody has taken; returns their path.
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

    /// Saves weights in the form that others read, under a name that nobody has taken; returns their path, or nil where the service knows
    /// no such form.
    func saveExternal(as name: String) async throws -> String? {
        try session.check()
        let request = numbered { SaveWeightsExternal(modelID: id, name: name, seqID: $0) }
        do {
            return try await connection.perform(request).path
        } catch let error as TinkerError {
            switch error {
            case .refused(_, 404, _), .refused(_, 405, _): return nil
            // The answer to an earlier attempt was lost, and the attempt was not.
            case .refused(_, 409, _): return "tinker://\(id)/external_weights/\(name)"
            default: throw error
            }
        }
    }

    /// Loads a saved state; false where the service allows that for new models alone.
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

/// Where a training service is and which of its base models is meant.
public struct ServiceAddress: Sendable, Hashable, CustomStringConvertible {
    /// Scheme, host, port and path, without a slash at the end.
    public let url: String
    /// The name by which the service knows the base model.
    public let baseModel: String

    /// A service at an address of the web.
    public init(url: String, baseModel: String) {
        (self.url, self.baseModel) = (url, baseModel)
    }

    /// What the name of a model begins with that is trained by a service.
    public static let prefix = "tinker+"

    /// Reads `tinker+http://HOST:PORT/BASE_MODEL`, or `tinker+https://HOST/PATH#BASE_MODEL` where the service has a path of its own.
    ///
    /// A base model that is a path begins with a second slash: `tinker+http://127.0.0.1:8000//models/tiny`.
    public init(_ name: String) throws(ServiceAddressError) {
        guard name.hasPrefix(Self.prefix) else { throw .noService(name) }
        let text = name.dropFirst(Self.prefix.count)
        guard let scheme = WebPlace.schemes.first(where: text.hasPrefix) else { throw .noService(name) }
        let rest = text.dropFirst(scheme.count)
        let mark = rest.firstIndex(of: "#")
        guard let end = mark ?? rest.firstIndex(of: "/") else { throw .noModel(name) }
        let model = rest[rest.index(after: end)...]
        guard !model.isEmpty else { throw .noModel(name) }
        guard let url = WebPlace.url(scheme: scheme, place: rest[..<end]) else { throw .noHost(name) }
        self.init(url: url, baseModel: String(model))
    }

    /// Whether what is sent can be read on its way: plain HTTP to another machine.
    var isInClear: Bool { WebPlace.isInClear(url) }

    /// As it was written.
    public var description: String {
        let hasPath = url.dropFirst("https://".count).contains("/")
        return Self.prefix + url + (hasPath ? "#" : "/") + baseModel
    }
}

/// Why a name is not that of a model at a service.
public enum ServiceAddressError: Error, Hashable, Sendable, CustomStringConvertible {
    /// It does not begin as such names do.
    case noService(String)
    /// No machine or port is named, or the address holds what an address cannot.
    case noHost(String)
    /// No base model is named.
    case noModel(String)

    /// One sentence for people.
    public var description: String {
        let form = "write tinker+http://HOST:PORT/BASE_MODEL, or tinker+https://HOST/PATH#BASE_MODEL for a service with a path"
        return switch self {
        case .noService(let name): "'\(name.shown)' does not begin with tinker+http:// or tinker+https://; \(form)"
        case .noHost(let name):
            "'\(name.shown)' names no machine or no port up to 65535, or has a user or question in it; \(form), "
                + "and the key in a file"
        case .noModel(let name): "'\(name.shown)' names no base model after the address; \(form)"
        }
    }
}

/// What a training service says of one of its base models.
public struct ServiceOffer: Sendable, Hashable {
    /// Tokens that it takes; nil where the service does not say.
    public let contextLength: Int?

    /// Asks a service for a base model; nothing is opened there.
    ///
    /// - Throws: `TinkerError`; `.unsupported` where the service has other base models.
    public init(of address: ServiceAddress, key: Secret?, pacing: Pacing) async throws {
        guard key == nil || !address.isInClear else { throw TinkerError.keyInClear(url: address.url) }
        try await self.init(of: address, over: HTTPTransport(to: address.url, key: key), pacing: pacing)
    }

    /// As `init(of:key:pacing:)`, over any transport, which is closed.
    init(of address: ServiceAddress, over transport: any Transport, pacing: Pacing) async throws {
        let connection = TinkerConnection(to: address.url, over: transport, pacing: pacing)
        let model: ServerCapabilities.Model
        do {
            model = try await Self.model(of: address, over: connection)
        } catch {
            // The first error says more than one of closing.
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

/// Which request each of the last promises of a connection was given for: two requests with one promise would get one result.
///
/// Results can be taken for each other while both are waited for. A call waits for all of its requests at once, some thousands at most, so
/// that the results of promises older than the last `most` have been taken.
final class GivenPromises: Sendable {
    /// How many are remembered.
    static let most = 16_384

    private struct Recent {
        /// Hashes of requests by promise.
        var owners: [String: Int] = [:]
        /// The promises, the oldest at `next` once there are as many as are remembered.
        var ids: [String] = []
        var next = 0

        /// Lets go of the oldest promise where there is no room for another.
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

    /// Takes note of a promise; false where another request has it.
    ///
    /// The same request may get the same promise again.
    func take<Request: PromisedCall>(_ id: String, for request: Request) -> Bool {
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
