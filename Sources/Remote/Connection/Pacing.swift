public import Autodidact

/// A connection's clock, timeouts and retry timing.
public struct Pacing: Sendable {
    /// Measures time since an arbitrary start.
    public let clock: any WorldClock
    /// Sleeps; throws `CancellationError` if the task is cancelled.
    public let pause: @Sendable (Duration) async throws -> Void
    /// How long a service may be out of reach before the run stops.
    public var patience = Duration.seconds(300)
    /// How long to retry a server that has never accepted a connection.
    public var firstContact = Duration.seconds(10)
    /// Draws from 0 up to 1, by which waits between attempts differ; no result depends on it.
    public var jitter: @Sendable () -> Double = { 0 }
    /// Reports, in one line, that a server is being waited for or has recovered.
    public var tell: @Sendable (String) -> Void = { _ in }
    /// How long one request may take to be accepted, and one wait for a result may last.
    public var attempt = Duration.seconds(60)
    /// How long the result of one request may take.
    public var longestResult = Duration.seconds(7200)
    /// The interval of a session's heartbeats; services expect one every ten seconds.
    public var heartbeat: Duration? = .seconds(10)

    /// The pace of a clock; waiting is `pause`.
    public init(clock: any WorldClock, pause: @escaping @Sendable (Duration) async throws -> Void) {
        (self.clock, self.pause) = (clock, pause)
    }

    /// The pace of a clock that runs by itself.
    public init(clock: any WorldClock) {
        self.init(clock: clock) { try await Task.sleep(for: $0) }
        jitter = { Double.random(in: 0..<1) }
    }
}

extension Duration {
    /// In seconds, with as many decimals as needed.
    var inWords: String { "\((self / .seconds(1)).inWords) s" }

    /// To whole seconds.
    var rounded: Duration { .seconds((self / .seconds(1)).rounded()) }
}

extension Double {
    /// With up to three significant digits.
    var inWords: String {
        guard isFinite, self != 0 else { return "\(self)" }
        var scale = 1.0
        var size = magnitude
        while size < 100 {
            size *= 10
            scale *= 10
        }
        let rounded = (self * scale).rounded() / scale
        return rounded == rounded.rounded() && rounded.magnitude < 1e15 ? "\(Int64(rounded))" : "\(rounded)"
    }
}
