import Foundation

/// Parsers for the ways in which servers say how long to wait before a retry.
enum RetryAfter {
    private static let longest = 86_400.0

    /// The wait that the `Retry-After` header asks for (RFC 9110, 10.2.3); nil if it is absent or malformed.
    ///
    /// - Parameters:
    ///   - field: Seconds, or a date.
    ///   - now: The server's own `Date`, which a date is compared with: its clock may differ from ours.
    static func wait(_ field: String?, at now: String?) -> Duration? {
        guard let field else { return nil }
        return duration(Double(field) ?? seconds(until: field, from: now))
    }

    /// The wait that a response's headers ask for: `Retry-After`, its variant in milliseconds, or the reset of an exhausted rate limit.
    ///
    /// - Parameter head: The fields by their names in lower case.
    static func wait(in head: [String: String]) -> Duration? {
        if let milliseconds = head["retry-after-ms"].flatMap(Double.init), let wait = duration(milliseconds / 1000) { return wait }
        if let wait = wait(head["retry-after"], at: head["date"]) { return wait }
        let resets = ["x-ratelimit", "ratelimit"].flatMap { family in
            ["-requests", "-tokens", ""].compactMap { kind -> Double? in
                guard head["\(family)-remaining\(kind)"].flatMap(Double.init).map({ $0 <= 0 }) == true else { return nil }
                return head["\(family)-reset\(kind)"].flatMap { reset(at: $0, now: head["date"]) }
            }
        }
        return duration((resets + resetsOfExhaustedLimits(in: head["ratelimit"] ?? "")).max())
    }

    /// The seconds until each limit with no requests left resets, from a field such as Hugging Face's `RateLimit: "api";r=0;t=55`.
    private static func resetsOfExhaustedLimits(in field: String) -> [Double] {
        field.split(separator: ",").compactMap { limit in
            let parameters = limit.filter { !$0.isWhitespace }.split(separator: ";")
            func number(_ name: String) -> Double? { parameters.first { $0.hasPrefix(name) }.flatMap { Double($0.dropFirst(name.count)) } }
            return number("r=") == 0 ? number("t=") : nil
        }
    }

    /// The wait that an error message asks for: `Please try again in 1m2.5s`, `retry after 20 seconds`.
    static func wait(inWords text: String) -> Duration? {
        for phrase in ["try again in ", "retry in ", "retry after ", "try again after "] {
            guard let start = text.range(of: phrase, options: .caseInsensitive)?.upperBound else { continue }
            let words = text[start...].split(separator: " ", maxSplits: 2)
            guard let first = words.first else { continue }
            if let seconds = span(first.trimmingCharacters(in: .punctuationCharacters)) { return duration(seconds) }
            if let amount = Double(first), words.count > 1 {
                let unit = words[1].lowercased()
                return duration(unit.hasPrefix("min") ? amount * 60 : unit.hasPrefix("sec") ? amount : nil)
            }
        }
        return nil
    }

    /// The seconds of a span such as `6m0s`, `20ms` or `1h2m3.5s`; nil if it is malformed.
    static func span(_ text: String) -> Double? {
        let units = ["h": 3600, "m": 60, "s": 1, "ms": 0.001]
        var (rest, sum) = (text[...], 0.0)
        while !rest.isEmpty {
            let number = rest.prefix { $0.isNumber || $0 == "." }
            let unit = rest.dropFirst(number.count).prefix { $0.isLetter }
            guard let amount = Double(number), let scale = units[String(unit)] else { return nil }
            sum += amount * scale
            rest = rest.dropFirst(number.count + unit.count)
        }
        return text.isEmpty ? nil : sum
    }

    /// The seconds until a limit resets, given as a span, as seconds, or as a time since 1970 in seconds or milliseconds.
    private static func reset(at field: String, now: String?) -> Double? {
        guard let number = Double(field) else { return span(field) }
        guard number > 1e8 else { return number }
        let then = number > 1e11 ? number / 1000 : number
        return now.flatMap(date).map { max(0, then - $0.timeIntervalSince1970) }
    }

    private static func duration(_ seconds: Double?) -> Duration? {
        guard let seconds, seconds.isFinite, seconds >= 0 else { return nil }
        return .seconds(min(seconds, longest))
    }

    private static func seconds(until then: String, from now: String?) -> Double? {
        guard let then = date(then), let now = now.flatMap(date) else { return nil }
        return then.timeIntervalSince(now)
    }

    /// A date as servers write it: `Sun, 06 Nov 1994 08:49:37 GMT`.
    private static func date(_ text: String) -> Date? {
        // The formatter crashes on combining marks.
        guard text.utf8.allSatisfy({ 0x20..<0x7F ~= $0 }) else { return nil }
        let formatter = DateFormatter()
        formatter.locale = Locale(identifier: "en_US_POSIX")
        formatter.timeZone = TimeZone(secondsFromGMT: 0)
        formatter.dateFormat = "EEE, dd MMM yyyy HH:mm:ss 'GMT'"
        return formatter.date(from: text)
    }
}
