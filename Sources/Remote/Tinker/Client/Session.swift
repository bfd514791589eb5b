import Synchronization
import Texts

/// A session at a service, in which models are created.
struct Session: Sendable {
    let connection: TinkerConnection
    let address: ServiceAddress
    let sessionID: String
    /// The base model's context length in tokens, if the service states it.
    let contextLength: Int?
    /// Whether adapters stay loaded after use.
    let keepsAdapters: Bool
    private let heartbeat: Heartbeat
    private let models = SessionModels()

    /// How a session ended, as the service records it.
    enum Ending: String {
        case success, errored, interrupted
    }

    /// Opens a session for a base model that the service has.
    ///
    /// - Throws: `TinkerError`; `.unsupported` if the service has other base models.
    init(at address: ServiceAddress, over connection: TinkerConnection, keepsAdapters: Bool = false) async throws {
        let model = try await ServiceOffer.model(of: address, over: connection)
        guard model.trainable != false, model.sampleable != false else {
            throw TinkerError.unsupported(
                url: address.url, what: "\(model.trainable == false ? "training" : "sampling from") \(address.baseModel)",
                remedy: "choose another base model")
        }
        try await connection.detectDialect()
        let opened = try await connection.ask(
            CreateSession(tags: ["autodidact"], userMetadata: [:], sdkVersion: TinkerConnection.sdkVersion))
        // The session is open despite the operator's message, and the SDK continues too.
        for message in [opened.warningMessage, opened.errorMessage].compactMap(\.self) where !message.isEmpty {
            connection.pacing.tell("note: \(address.url.shown) says: \(message.shown)")
        }
        (self.connection, self.address, sessionID, contextLength) = (connection, address, opened.sessionID, model.maxContextLength)
        self.keepsAdapters = keepsAdapters
        heartbeat = Heartbeat(of: opened.sessionID, over: connection)
        heartbeat.start()
    }

    /// Creates an adapter; released ones are unloaded first, unless they are to be kept.
    func model(_ adapter: CreateModel.LoRA) async throws -> RemoteModel {
        if connection.dialect == .transitional && !keepsAdapters { try await clearNextSlot(adapter) }
        return try await create(adapter)
    }

    private func create(_ adapter: CreateModel.LoRA) async throws -> RemoteModel {
        try check()
        try await unloadReleased()
        let request = CreateModel(
            sessionID: sessionID, modelSeqID: models.next(), baseModel: address.baseModel, loraConfig: adapter)
        return RemoteModel(id: try await connection.perform(request).modelID, session: self)
    }

    /// Makes an adapter that holds a saved state.
    func model(_ adapter: CreateModel.LoRA, loading path: String, optimizer: Bool) async throws -> RemoteModel {
        guard connection.dialect == .current else {
            // If a response is lost, the retry is no longer the model's first request, so a second model is tried.
            for _ in 0..<2 {
                let model = try await model(adapter)
                if try await model.load(path, optimizer: optimizer) { return model }
                try await model.unload()
            }
            throw TinkerError.unsupported(url: address.url, what: "loading of saved weights into a new model", remedy: "check its version")
        }
        try check()
        try await unloadReleased()
        let request = CreateModelFromWeights(sessionID: sessionID, modelSeqID: models.next(), path: path, optimizer: optimizer)
        return RemoteModel(id: try await connection.perform(request).modelID ?? request.modelID, session: self)
    }

    /// Clears the gradients that a killed client may have left in the first free slot, which SkyRL would add to the next adapter's.
    ///
    /// Clearing takes an optimiser step, so a scratch adapter does it. The next adapter may load a checkpoint: SkyRL refuses to load
    /// after a step, and a step after loading would change Adam's moments.
    private func clearNextSlot(_ adapter: CreateModel.LoRA) async throws {
        let scratch = try await create(adapter)
        try await scratch.clearGradients()
        try await scratch.unload()
    }

    /// The model of a policy whose first act is to load a state; none is created if loading creates its own.
    func modelBeforeLoading(_ adapter: CreateModel.LoRA) async throws -> RemoteModel {
        connection.dialect.loadsInPlace ? try await model(adapter) : RemoteModel(absentFrom: self)
    }

    /// The number of the session's next sampling session, from 0.
    func nextSamplerNumber() -> Int { models.nextSampler() }

    /// Unloads an adapter, if the service can do that before the session ends.
    func unload(_ id: String) async throws {
        guard !keepsAdapters, connection.negotiation.terms.withLock({ $0.unloadsModels }) else { return }
        do {
            _ = try await connection.perform(UnloadModel(modelID: id))
        } catch TinkerError.refused(_, let status, _) where connection.dialect == .current && Reply.unknownPath.contains(status) {
            // The current SDK no longer calls this path: models last as long as their session.
            connection.negotiation.terms.withLock { $0.unloadsModels = false }
        }
    }

    /// Records that an adapter is no longer in use.
    func release(_ id: String) { if !keepsAdapters { models.release(id) } }

    /// Throws if the session is lost.
    func check() throws(TinkerError) { try heartbeat.check() }

    /// Unloads released adapters, stops the heartbeats and closes the connections.
    func close(_ ending: Ending = .success) async throws {
        heartbeat.stop()
        let failure: (any Error)?
        do {
            try await unloadReleased()
            if connection.dialect == .current { try await finish(ending) }
            failure = nil
        } catch { failure = error }
        try await connection.close()
        if let failure { throw failure }
    }

    private func unloadReleased() async throws {
        for id in models.released() { try await unload(id) }
    }

    /// Ends the session at the service, which frees its models.
    private func finish(_ ending: Ending) async throws {
        let path = "sessions/\(sessionID)/finish"
        let body = try connection.encoded(["reason": ["type": ending.rawValue]])
        let reply = try await connection.reply(path, body: body, isIdempotent: true)
        // A session that has ended already needs nothing more, and without this path it ends when its heartbeats stop.
        guard (200...299).contains(reply.status) || reply.isUnknownPath else {
            throw TinkerError.refused(url: connection.place(path), status: reply.status, said: reply.refusal)
        }
    }
}

/// The models of a session: how many there were, and which are to be unloaded.
private final class SessionModels: Sendable {
    private let state = Mutex((count: 0, samplers: 0, released: [String]()))

    func next() -> Int {
        state.withLock { state in
            defer { state.count += 1 }
            return state.count
        }
    }

    func nextSampler() -> Int {
        state.withLock { state in
            defer { state.samplers += 1 }
            return state.samplers
        }
    }

    func release(_ id: String) { state.withLock { $0.released.append(id) } }

    func released() -> [String] {
        state.withLock { state in
            defer { state.released = [] }
            return state.released
        }
    }
}
