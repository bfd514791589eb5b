import Autodidact
import Composition
import Remote
import Synchronization

/// The relay to a fallback, which may be down when the server starts; the local model then answers what it is sure of meanwhile.
final class FallbackConnection: Sendable {
    private let endpoint: ServedEndpoint
    private let host: ProgramHost
    private let waiting: Int
    private let relay = Mutex<EndpointRelay?>(nil)

    /// The seconds for which a probe is repeated before the fallback counts as down, and the pause before the next.
    private static let patienceSeconds = 2
    private static let pause = Duration.seconds(3)

    /// - Parameter waiting: The requests that may wait for a connection.
    init(to endpoint: ServedEndpoint, in host: ProgramHost, waiting: Int) {
        self.endpoint = endpoint
        self.host = host
        self.waiting = waiting
    }

    /// The calls for one request.
    ///
    /// - Throws: `RelayFailure` until the fallback has answered a probe.
    func calls() throws -> RelayedCalls {
        guard let relay = relay.withLock({ $0 }) else { throw RelayFailure.unreachable }
        return RelayedCalls(through: relay)
    }

    /// Keeps the relay open until `work` ends.
    ///
    /// - Parameter survivesOutage: Whether to start although the fallback is down; without a local model that would only hide a typo.
    /// - Throws: The error of an endpoint that cannot be used; the errors of `work`.
    func during<Result>(survivesOutage: Bool, _ work: () async throws -> Result) async throws -> Result {
        var retrying: Task<Void, Never>?
        do { try await connect(isBrief: survivesOutage) } catch let error as OpenAIError where survivesOutage && error.isOutage {
            host.environment.notify("warning: only sure requests are answered until the fallback is up: \(error)")
            retrying = Task { await self.retry() }
        }
        let result: Swift.Result<Result, any Error>
        do { result = .success(try await work()) } catch { result = .failure(error) }
        retrying?.cancel()
        await retrying?.value
        if let relay = relay.withLock({ $0 }) { await endpoint.close(relay, in: host) }
        return try result.get()
    }

    private func connect(isBrief: Bool) async throws {
        let connection = try await endpoint.open(in: host, waiting: waiting, patienceSeconds: isBrief ? Self.patienceSeconds : nil)
        relay.withLock { $0 = connection.relay }
    }

    private func retry() async {
        while true {
            do {
                try await Task.sleep(for: Self.pause)
                try await connect(isBrief: true)
                return host.environment.notify("note: the fallback is up, and answers the other requests")
            } catch {
                if Task.isCancelled { return }
                if (error as? OpenAIError)?.isOutage == true { continue }
                return host.environment.notify("warning: the fallback cannot be used until a restart: \(errorMessage(for: error))")
            }
        }
    }
}
