package import Autodidact

/// The values of `--time`.
package enum TimeLimit {
    private static let mostSeconds = 30 * 86_400.0

    /// Refuses a time limit that is out of range.
    package static func check(_ seconds: Double) throws(BadInput) {
        guard seconds > 0 && seconds <= mostSeconds else {
            throw BadInput("--time must be above zero and at most 30 days, such as --time 20m")
        }
    }

    /// A value above the least seconds, since the next measurement may come out a little slower.
    package static func advised(least: Double) -> String {
        least < 75 ? "\(Int((1.3 * least / 5).rounded(.up)) * 5)s" : "\(Int((1.3 * least / 60).rounded(.up)))m"
    }

    /// The value for a number of seconds.
    package static func argument(_ seconds: Double) -> String { "\(Int(min(seconds, 1e9).rounded(.up)))s" }
}

/// The seconds that have passed since its start.
package struct Stopwatch: Sendable {
    private let clock: any WorldClock
    private let start: Duration

    /// - Parameter seconds: The time that was spent before, such as before a resumption.
    package init(clock: any WorldClock, from seconds: Double = 0) {
        self.clock = clock
        start = clock.monotonic() - .seconds(seconds)
    }

    package var seconds: Double { (clock.monotonic() - start) / .seconds(1) }
}
