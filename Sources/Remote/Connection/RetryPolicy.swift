/// Decides after each attempt whether a request is retried: a pure value, so that it is tested without time.
///
/// A request that is not idempotent is retried only if the service cannot have processed it: it was not reached, or it returned 429 or 425.
/// A server that has never accepted a connection is given up sooner: a wrong address is more likely than an outage. An overloaded server is
/// not given up while it answers any request.
struct RetryPolicy: Sendable {
    /// The next action.
    enum Step: Sendable, Hashable {
        /// Accept the reply: a success, or a permanent error.
        case take
        /// Retry the request.
        case again(after: Duration)
        /// The service may have processed the request, which must not be retried.
        case uncertain
        /// It has been tried long enough.
        case giveUp
    }

    /// Whether the request is idempotent.
    let isIdempotent: Bool
    /// How long to retry without a success.
    private(set) var patience: Duration
    private let wholePatience: Duration
    private var began: Duration
    private var backoff = Backoff()

    /// - Parameters:
    ///   - firstContact: How long to retry while connections are refused; nil if one has been accepted before.
    ///   - now: When patience begins to run.
    init(isIdempotent: Bool, patience: Duration, firstContact: Duration? = nil, now: Duration) {
        (self.isIdempotent, wholePatience, began) = (isIdempotent, patience, now)
        self.patience = min(firstContact ?? patience, patience)
    }

    /// The action after an attempt that ended at `now`; `jitter` is as in `Backoff`.
    ///
    /// - Parameter answered: When the server last answered any request with a success.
    mutating func step(after attempt: Attempt, now: Duration, jitter: Double = 0, answered: Duration? = nil) -> Step {
        if attempt.isReachable { patience = wholePatience }
        switch attempt {
        case .reply(let status, let retryAfter):
            if attempt.isOverloaded, let answered, answered > began {
                // Other requests have succeeded since, so waiting helps: the patience and the backoff restart.
                (began, backoff) = (answered, Backoff())
            }
            switch status {
            case 425, 429: return again(retryAfter, now, jitter)
            case 408, 500...599: return isIdempotent ? again(retryAfter, now, jitter) : .uncertain
            default: return .take
            }
        case .fault(let fault):
            switch fault {
            case .impossible: return .giveUp
            case .notSent: return again(nil, now, jitter)
            case .cut, .timedOut: return isIdempotent ? again(nil, now, jitter) : .uncertain
            case .tooLong: return isIdempotent ? .giveUp : .uncertain
            }
        }
    }

    private mutating func again(_ asked: Duration?, _ now: Duration, _ jitter: Double) -> Step {
        let wait = backoff.next(asked: asked, jitter: jitter)
        return now + wait - began <= patience ? .again(after: wait) : .giveUp
    }
}

/// Exponential backoff between failed attempts: half a second, doubled up to half a minute.
struct Backoff: Sendable {
    private static let shortest = Duration.milliseconds(500)
    private static let longest = Duration.seconds(30)

    private var failures = 0

    /// The wait after one more failure.
    ///
    /// - Parameters:
    ///   - asked: The wait that the server asks for, which takes precedence and is never shortened.
    ///   - jitter: From 0 up to 1, drawn by the caller, so that clients that failed together do not come back together.
    mutating func next(asked: Duration?, jitter: Double) -> Duration {
        defer { failures += 1 }
        if let asked, asked > .zero { return asked + Self.shortest * jitter }
        return min(Self.shortest * (1 << min(failures, 10)), Self.longest) * (1 - jitter / 2)
    }
}
