/// The rate limit of each user's feedback, over a sliding minute; only feedback that is kept counts.
struct FeedbackLimit {
    /// The limit, far above anything that a person does by hand.
    static let perMinute = 600
    private static let window = 60.0

    /// The times of each user's feedback within the window, the oldest first.
    private var times: [String: ArraySlice<Double>] = [:]
    private var sweptAt = -Double.infinity

    /// Counts feedback, unless the user has reached the limit.
    ///
    /// - Returns: Nil if it was counted, and otherwise the seconds after which it would be.
    mutating func admit(_ user: String, at now: Double) -> Int? {
        if now - sweptAt > Self.window {
            (times, sweptAt) = (times.filter { $0.value.last ?? -.infinity > now - Self.window }, now)
        }
        var recent = (times.removeValue(forKey: user) ?? []).drop { $0 <= now - Self.window }
        defer { times[user] = recent }
        if let first = recent.first, recent.count >= Self.perMinute { return max(1, Int((first + Self.window - now).rounded(.up))) }
        recent.append(now)
        return nil
    }

    /// Takes back the count of feedback that was refused for another reason.
    mutating func refund(_ user: String, at time: Double) {
        if let place = times[user]?.lastIndex(of: time) { times[user]?.remove(at: place) }
    }
}
