import Foundation

/// The outcome of one attempt at a request.
enum Attempt: Sendable, Hashable {
    case reply(status: Int, retryAfter: Duration?)
    case fault(TransportFault)

    /// Whether the server accepted the connection.
    var isReachable: Bool {
        switch self {
        case .fault(.impossible), .fault(.notSent): false
        default: true
        }
    }

    /// Whether the server reports overload or a rate limit.
    var isOverloaded: Bool {
        switch self {
        case .reply(let status, _): [425, 429, 503, 529].contains(status)
        case .fault: false
        }
    }

    /// Whether a poll of a queued request failed; a poll that timed out only means that there is no result yet.
    var isOutage: Bool {
        switch self {
        case .reply(let status, _): status == 425 || status >= 429
        case .fault(.timedOut): false
        case .fault: true
        }
    }
}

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

/// Decides the next action after each poll of a queued request: a pure value.
///
/// 408 and a wait that ran out mean that the request still waits or runs. 410 and 404 mean that its result is lost. 400 is how SkyRL-tx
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

/// The body of an error response, in any of the usual forms.
///
/// OpenAI's `error` is an object, which Gemini puts into a list; FastAPI says `detail`, with an entry for each field that is wrong, and
/// Mistral has that within `message`; others have a text under one of these names. Gateways forward the upstream server's error.
struct ErrorBody: Decodable, Sendable {
    /// The human-readable message.
    let text: String
    /// Names of the cause, such as `insufficient_quota`, the most precise first.
    private(set) var codes: [String] = []
    /// The fields of the request that it names as the fault.
    private(set) var fields: [String] = []
    /// The status in the body, as in an error that was sent with a success status.
    private(set) var status: Int?
    /// The wait that the message asks for, if the headers do not state it.
    private(set) var wait: Duration?

    /// OpenAI's name of the cause; nil if there is none.
    var code: String? { codes.first }

    private static let codeNames = ["code", "reason", "type", "error_type", "status"]
    private static let fieldNames: Set = ["param", "parameter", "field"]

    /// An error that was sent as plain text.
    init(text: String) {
        self.text = text
        wait = RetryAfter.wait(inWords: text)
    }

    init(from decoder: any Decoder) throws {
        let said = try ErrorJSON(from: decoder)
        guard let text = said.words else {
            let reason = "it has no detail, error or message field"
            throw DecodingError.dataCorrupted(.init(codingPath: decoder.codingPath, debugDescription: reason))
        }
        self.text = text
        var (named, statuses) = ([String: [String]](), [Int]())
        said.forEach { name, value in
            if Self.fieldNames.contains(name), case .text(let field) = value { fields.append(field) }
            if name == "loc", case .list(let place) = value, case .text(let field)? = place.last { fields.append(field) }
            if name == "retryDelay", case .text(let delay) = value { wait = wait ?? RetryAfter.span(delay).map { .seconds($0) } }
            guard Self.codeNames.contains(name) || name == "statusCode" else { return }
            // 40301 is a kind of 403.
            let number = value.number.map { $0 >= 40_000 ? $0 / 100 : $0 }
            if let number, 400...599 ~= number { statuses.append(number) }
            if case .text(let code) = value, Int(code) == nil { named[name, default: []].append(code) }
        }
        codes = Self.codeNames.flatMap { named[$0] ?? [] }
        status = statuses.first
        wait = wait ?? RetryAfter.wait(inWords: text)
    }
}

extension ErrorBody {
    private static let creditCodes: Set = [
        "insufficient_quota", "billing_hard_limit_reached", "billing_not_active", "insufficient_balance", "insufficient_credits",
    ]
    private static let keyCodes: Set = ["invalid_api_key", "api_key_invalid", "invalid_authentication_error", "authentication_error"]

    private func says(_ phrases: String...) -> Bool {
        let text = text.lowercased()
        return phrases.contains { text.contains($0) }
    }

    /// Whether the account is out of credit, which waiting does not fix.
    var isOutOfCredit: Bool {
        codes.contains { Self.creditCodes.contains($0.lowercased()) }
            || says("credit balance is too low", "insufficient credit", "insufficient balance", "billing hard limit")
    }

    /// Whether the key is missing or wrong; not every server has a status for that.
    var isInvalidKey: Bool {
        codes.contains { Self.keyCodes.contains($0.lowercased()) }
            || says("api key not valid", "invalid api key", "incorrect api key", "api key expired", "missing api key")
    }

    /// Whether a content filter rejected the request.
    var isContentFiltered: Bool {
        codes.contains { ["content_filter", "content_policy_violation", "invalid_prompt"].contains($0.lowercased()) }
            || says("content management policy", "content policy", "moderation", "flagged", "safety system")
    }

    /// Whether the input exceeds the model's context length.
    var exceedsContextLength: Bool {
        codes.contains { ["context_length_exceeded", "exceed_context_size_error", "string_above_max_length"].contains($0.lowercased()) }
            || says("context length", "context size", "context window", "prompt is too long", "too many tokens", "input is too long")
    }

    /// Whether there is no such model.
    private var isUnknownModel: Bool {
        codes.contains { ["model_not_found", "not_found_error", "not_found"].contains($0.lowercased()) } || says("model does not exist")
    }

    /// The status that the message implies if it states none: a retry helps with a busy server, not with a wrong key.
    var impliedStatus: Int {
        if isInvalidKey { return 401 }
        if isUnknownModel { return 404 }
        if isOutOfCredit { return 429 }
        return exceedsContextLength || isContentFiltered || codes.contains("invalid_request_error") ? 400 : 502
    }

    /// Whether the model produced no output within its token limit, which some servers treat as an error.
    var isOutputLimitReached: Bool { says("could not finish the message", "model output limit was reached") }
}

/// Any JSON value, searched for error messages and codes.
private indirect enum ErrorJSON: Decodable {
    case text(String)
    case amount(Double)
    case list([ErrorJSON])
    case object([String: ErrorJSON])
    case nothing

    init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        if let text = try? container.decode(String.self) {
            self = .text(text)
        } else if let amount = try? container.decode(Double.self) {
            self = .amount(amount)
        } else if let object = try? container.decode([String: ErrorJSON].self) {
            self = .object(object)
        } else if let list = try? container.decode([ErrorJSON].self) {
            self = .list(list)
        } else {
            self = .nothing
        }
    }

    /// A whole number, even if it is written as a text.
    var number: Int? {
        switch self {
        case .amount(let amount): Int(exactly: amount)
        case .text(let text): Int(text)
        default: nil
        }
    }

    /// The human-readable message; nil if there is none.
    var words: String? {
        switch self {
        case .text(let text):
            // An upstream server's error may be forwarded as a string of JSON.
            let passedOn = text.hasPrefix("{") ? (try? JSONDecoder().decode(ErrorJSON.self, from: Data(text.utf8)))?.words : nil
            return passedOn ?? (text.allSatisfy(\.isWhitespace) ? nil : text)
        case .list(let entries): return Self.joined(entries.map(\.words), by: "; ")
        case .object(let members):
            if let message = members["msg"]?.words {
                guard case .list(let place)? = members["loc"], !place.isEmpty else { return message }
                return place.compactMap(\.step).joined(separator: ".") + ": " + message
            }
            var provider: ErrorJSON?
            if case .object(let metadata)? = members["metadata"] { provider = metadata["raw"] }
            let parts = [members["error"], members["errors"], members["detail"], members["message"], provider]
            return Self.joined(parts.map { $0?.words }, by: ": ")
        case .amount, .nothing: return nil
        }
    }

    private var step: String? {
        switch self {
        case .text(let name): name
        case .amount(let index): Int(exactly: index).map(String.init)
        default: nil
        }
    }

    private static func joined(_ parts: [String?], by mark: String) -> String? {
        let known = parts.compactMap(\.self).reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }
        return known.isEmpty ? nil : known.joined(separator: mark)
    }

    /// Visits each member of each nested object, in the order of their names.
    func forEach(_ show: (_ name: String, _ value: ErrorJSON) -> Void) {
        switch self {
        case .list(let entries): for entry in entries { entry.forEach(show) }
        case .object(let members):
            for (name, value) in members.sorted(by: { $0.key < $1.key }) {
                show(name, value)
                value.forEach(show)
            }
        default: break
        }
    }
}
