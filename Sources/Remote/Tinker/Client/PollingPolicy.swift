/// Decides the next action after each poll of a queued request: a pure value.
///
/// 408 and a wait that ran out mean that the request still waits or runs. 410 and 404 mean that its result is lost. 400 is how SkyRL
/// reports a request that failed. Any other failure is retried, since polling changes nothing.
struct PollingPolicy: Sendable {
    /// The next action.
    enum Step: Sendable, Hashable {
        /// Read the reply.
        case take
        /// Poll again.
        case again(after: Duration)
        /// The result is lost.
        case forgotten
        /// The result has taken too long.
        case timedOut
        /// The service has been out of reach for long enough.
        case giveUp
    }

    private static let shortestWait = Duration.milliseconds(100)
    private static let longestWait = Duration.seconds(1)

    private let pacing: (patience: Duration, longest: Duration)
    private let began: Duration
    private var lastSeen: Duration
    private var looks = 0
    private var backoff = Backoff()

    init(patience: Duration, longest: Duration, now: Duration) {
        pacing = (patience, longest)
        (began, lastSeen) = (now, now)
    }

    /// The action after a poll that ended at `now`; `jitter` is as in `Backoff`.
    mutating func step(after attempt: Attempt, now: Duration, jitter: Double = 0) -> Step {
        switch attempt {
        case .reply(200...299, _), .reply(400, _), .reply(401...403, _), .reply(422, _): return .take
        case .reply(404, _), .reply(410, _): return .forgotten
        case .reply(408, _): return waiting(now)
        case .fault(.timedOut): return waiting(now, isSeen: false)
        case .reply(_, let retryAfter): return failed(retryAfter, now, jitter)
        case .fault(.tooLong): return .giveUp
        case .fault: return failed(nil, now, jitter)
        }
    }

    /// The action after a reply that says that the request is still pending.
    ///
    /// - Parameter isSeen: Whether the service has answered at all.
    mutating func waiting(_ now: Duration, isSeen: Bool = true) -> Step {
        if isSeen { (lastSeen, backoff) = (now, Backoff()) }
        var wait = Self.shortestWait
        for _ in 0..<min(looks, 8) { wait = min(wait * 3 / 2, Self.longestWait) }
        looks += 1
        return now + wait - began <= pacing.longest ? .again(after: wait) : .timedOut
    }

    private mutating func failed(_ asked: Duration?, _ now: Duration, _ jitter: Double) -> Step {
        let wait = backoff.next(asked: asked, jitter: jitter)
        return now + wait - lastSeen <= pacing.patience ? .again(after: wait) : .giveUp
    }
}
