import Autodidact
import Composition
import Foundation
import Remote
import Serving

/// A model behind an API that a server relays to.
struct ServedEndpoint: Sendable {
    let address: OpenAIAddress
    /// The conversation format: `auto` for chat, or `plain`.
    let conversation: String
    let settings: BackendSettings
    let key: Secret?

    /// An open connection to the endpoint.
    struct Connection: Sendable {
        let policy: OpenAIPolicy
        let relay: EndpointRelay
    }

    /// Reads the settings and the key.
    ///
    /// - Throws: `BadInput` for an option of local models, or if the key would also go to the endpoint of `--embeddings`.
    init(_ address: OpenAIAddress, conversation: String, for request: ServeRequest, environment: RunEnvironment) throws {
        let local = [
            ("--precision", request.precision != nil), ("--weights", request.uses8BitWeights), ("--context", request.limits.context != nil),
            ("--sequences", request.limits.sequences != nil),
        ]
        if let option = local.first(where: \.1)?.0 { throw BadInput("\(option) is for local models, and '\(address)' is at an endpoint") }
        (self.address, self.conversation) = (address, conversation)
        settings = try RemoteSettings.resolved(request.backendSettings, for: [.endpoint(address)])
        key = try environment.key(for: [.endpoint(address)])
        if let name = request.embeddings, ModelName.isRemote(name), let url = try ModelName(name, on: try environment.shelf()).url,
            url != address.url, try KeyPlace.model.givenKey(in: environment.keyFile) != nil
        {
            throw BadInput(
                "one API key would be sent to \(address.url) and \(url); take --embeddings from the same API, or a local encoder")
        }
    }

    /// The text without the key.
    func hidingKey(in text: String) -> String { key?.hidden(in: text) ?? text }

    /// An environment whose messages lack the key.
    func hidingKey(in environment: RunEnvironment) -> RunEnvironment {
        var hiding = environment
        hiding.notify = { [notify = environment.notify] in notify(hidingKey(in: $0)) }
        return hiding
    }

    /// Probes the endpoint, and keeps the relay to it open until `work` ends.
    ///
    /// - Parameter waiting: The requests that may wait for a connection.
    /// - Throws: `BadInput` if the endpoint cannot be used; the errors of `work`.
    func connected<Result>(in host: ProgramHost, waiting: Int, _ work: (Connection) async throws -> Result) async throws -> Result {
        let connection = try await open(in: host, waiting: waiting)
        let result: Swift.Result<Result, any Error>
        do { result = .success(try await work(connection)) } catch { result = .failure(error) }
        await close(connection.relay, in: host)
        return try result.get()
    }

    /// Probes the endpoint, and returns a connection whose relay the caller closes.
    ///
    /// - Parameter patienceSeconds: The time for which the probe is repeated, unless the user has set one; nil for the default.
    func open(in host: ProgramHost, waiting: Int, patienceSeconds: Int? = nil) async throws -> Connection {
        let policy: OpenAIPolicy
        let notify = host.environment.notify
        var probing = settings
        if let patienceSeconds, settings.patienceSeconds == BackendSettings().patienceSeconds { probing.patienceSeconds = patienceSeconds }
        do {
            policy = try await host.endpoint(address, key: key, conversation: conversation, settings: probing)
        } catch let error where hidingKey(in: errorMessage(for: error)) != errorMessage(for: error) {
            throw BadInput(hidingKey(in: errorMessage(for: error)))
        }
        for loss in policy.losses { notify("note: \(address.url) \(loss)") }
        var pacing = settings.pacing(at: .endpoint, tell: notify)
        // A client that waits is better served by an error than by the minutes of retries that suit a run.
        if settings.patienceSeconds == BackendSettings().patienceSeconds { (pacing.patience, pacing.firstContact) = (.zero, .zero) }
        return Connection(policy: policy, relay: EndpointRelay(to: policy, key: key, pacing: pacing, waiting: waiting))
    }

    func close(_ relay: EndpointRelay, in host: ProgramHost) async {
        do { try await relay.close() } catch { host.environment.notify("note: while closing the connection to \(address.url): \(error)") }
    }
}

extension RelayedCalls: UpstreamCalls {}

extension RelayFailure: UpstreamError {}
