/// Decides whether and when a failed request to a hub is repeated: a pure value.
struct HubRetries {
    /// Twice the window of the hub's rate limits; a longer wait becomes an error that names it.
    private static let longestWait = Duration.seconds(600)

    private let connections: Int
    private let errors: Int
    private var failures = 0
    private var backoff = Backoff()

    /// - Parameters:
    ///   - connections: The attempts in a row after which a failed connection is final.
    ///   - errors: The same for a status that may pass, such as 429 or 503.
    init(connections: Int, errors: Int) { (self.connections, self.errors) = (connections, errors) }

    /// Forgets earlier failures, after data has arrived.
    mutating func succeed() { self = HubRetries(connections: connections, errors: errors) }

    /// The wait before the next attempt.
    ///
    /// - Throws: `HubError.unreachable` after the last attempt.
    mutating func wait(after fault: TransportFault, at hub: String, jitter: Double) throws -> Duration {
        failures += 1
        let reason =
            switch fault {
            case .impossible(let reason), .notSent(let reason), .cut(let reason): reason
            case .timedOut(let limit): "no data arrived within \(limit.inWords)"
            case .tooLong(let bytes): "the response is longer than \(bytes) bytes"
            }
        var isLasting = false
        if case .impossible = fault { isLasting = true }
        guard failures < connections, !isLasting else { throw HubError.unreachable(hub: hub, reason: reason) }
        return backoff.next(asked: nil, jitter: jitter)
    }

    /// The wait before the next attempt; nil for a success.
    ///
    /// - Throws: `HubError` for a refusal, or after the last attempt.
    mutating func wait(
        after reply: Reply, from place: String, about name: HubModelName, settings: HubSettings, jitter: Double
    ) throws -> Duration? {
        if (200..<400).contains(reply.status) { return nil }
        let hub = settings.endpoint, hasToken = settings.token != nil
        let refusal = HubError.refused(place: place, status: reply.status, said: reply.hubMessage)
        switch (reply.status, reply.headers["x-error-code"]) {
        case (_, "GatedRepo"): throw HubError.gated(name, hub: hub, hasToken: hasToken)
        case (_, "RevisionNotFound"): throw HubError.unknownRevision(name, hub: hub)
        // The model exists, so the hub's own words say most. An account's download allowance does not return within minutes.
        case (_, "EntryNotFound"), (_, "EgressLimitReached"): throw refusal
        case (401, let code) where hasToken && code != "RepoNotFound": throw HubError.refusedToken(hub: hub)
        // Without a token the hub answers 401 for private models and for unknown ones alike.
        case (401, _), (404, _): throw HubError.unknown(name, hub: hub, hasToken: hasToken)
        case (408, _), (425, _), (429, _), (500..., _):
            failures += 1
            guard failures < errors, reply.retryAfter ?? .zero <= Self.longestWait else {
                guard reply.status == 429 else { throw refusal }
                throw HubError.rateLimited(hub: hub, seconds: reply.retryAfter.map { Int($0 / .seconds(1)) }, hasToken: hasToken)
            }
            // The hub counts in whole seconds, so a limit may last one more.
            return backoff.next(asked: reply.retryAfter.map { $0 + .seconds(1) }, jitter: jitter)
        default: throw refusal
        }
    }
}

extension Reply {
    /// The hub's explanation of an error, from the header or else from the body; empty if there is none.
    var hubMessage: String { headers["x-error-message"] ?? refused?.text ?? "" }
}
