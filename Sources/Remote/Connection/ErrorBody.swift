import Foundation
import Texts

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
    /// Whether it names one of Gemini's quotas for a day, whose advised wait of a minute does not help.
    private(set) var isDailyQuota = false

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
        let said = try JSONNode(from: decoder)
        guard let text = said.words else {
            let reason = "it has no detail, error or message field"
            throw DecodingError.dataCorrupted(.init(codingPath: decoder.codingPath, debugDescription: reason))
        }
        self.text = text
        var (named, statuses) = ([String: [String]](), [Int]())
        said.forEach { name, value in
            if Self.fieldNames.contains(name), case .string(let field) = value { fields.append(field) }
            if name == "loc", case .array(let place) = value, case .string(let field)? = place.last { fields.append(field) }
            if name == "retryDelay", case .string(let delay) = value { wait = wait ?? RetryAfter.span(delay).map { .seconds($0) } }
            if name == "quotaId", case .string(let quota) = value, quota.contains("PerDay") { isDailyQuota = true }
            guard Self.codeNames.contains(name) || name == "statusCode" else { return }
            // 40301 is a kind of 403.
            let number = value.wholeNumber.map { $0 >= 40_000 ? $0 / 100 : $0 }
            if let number, 400...599 ~= number { statuses.append(number) }
            if case .string(let code) = value, Int(code) == nil { named[name, default: []].append(code) }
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
    private static let rateCodes: Set = ["rate_limit_exceeded", "rate_limit_error", "too_many_requests", "resource_exhausted"]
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
        if isOutOfCredit || codes.contains(where: { Self.rateCodes.contains($0.lowercased()) }) { return 429 }
        return exceedsContextLength || isContentFiltered || codes.contains("invalid_request_error") ? 400 : 502
    }

    /// Whether the model produced no output within its token limit, which some servers treat as an error.
    var isOutputLimitReached: Bool { says("could not finish the message", "model output limit was reached") }
}

// The search for error messages and codes.
extension JSONNode {
    /// A whole number, even if it is written as a text.
    fileprivate var wholeNumber: Int? {
        switch self {
        case .number(let digits): Double(digits).flatMap { Int(exactly: $0) }
        case .string(let text): Int(text)
        default: nil
        }
    }

    /// The human-readable message; nil if there is none.
    fileprivate var words: String? {
        switch self {
        case .string(let text):
            // An upstream server's error may be forwarded as a string of JSON.
            let passedOn = text.hasPrefix("{") ? (try? JSONDecoder().decode(JSONNode.self, from: Data(text.utf8)))?.words : nil
            return passedOn ?? (text.allSatisfy(\.isWhitespace) ? nil : text)
        case .array(let entries): return Self.joined(entries.map(\.words), by: "; ")
        case .object(let members):
            if let message = members["msg"]?.words {
                guard case .array(let place)? = members["loc"], !place.isEmpty else { return message }
                return place.compactMap(\.step).joined(separator: ".") + ": " + message
            }
            var provider: JSONNode?
            if case .object(let metadata)? = members["metadata"] { provider = metadata["raw"] }
            let parts = [members["error"], members["errors"], members["detail"], members["message"], provider]
            return Self.joined(parts.map { $0?.words }, by: ": ")
        case .number, .bool, .null: return nil
        }
    }

    private var step: String? {
        if case .string(let name) = self { return name }
        return wholeNumber.map { String($0) }
    }

    private static func joined(_ parts: [String?], by mark: String) -> String? {
        let known = parts.compactMap(\.self).reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }
        return known.isEmpty ? nil : known.joined(separator: mark)
    }

    /// Visits each member of each nested object, in the order of their names.
    fileprivate func forEach(_ show: (_ name: String, _ value: JSONNode) -> Void) {
        switch self {
        case .array(let entries): for entry in entries { entry.forEach(show) }
        case .object(let members):
            for (name, value) in members.sorted(by: { $0.key < $1.key }) {
                show(name, value)
                value.forEach(show)
            }
        default: break
        }
    }
}
