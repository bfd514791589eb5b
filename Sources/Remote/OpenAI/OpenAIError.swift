import Autodidact
import Texts

/// An error from an OpenAI-compatible endpoint; each message names the URL, the fault and the remedy.
public enum OpenAIError: Error, Hashable, Sendable {
    /// The endpoint cannot be reached.
    case unreachable(url: String, reason: String)
    /// No answer came in time.
    case timedOut(url: String, after: Duration)
    /// The endpoint returned an error status.
    case refused(url: String, status: Int, said: String)
    /// The endpoint requires a key, and either got none or rejected it.
    case unauthorized(url: String, hadKey: Bool, said: String)
    /// The account is out of credit.
    case noCredit(url: String, status: Int, said: String)
    /// A content filter rejected a prompt.
    case filtered(url: String, status: Int, said: String)
    /// The response does not follow the API; `field` is the path of the faulty field.
    case unreadable(url: String, field: String, reason: String)
    /// The response does not match the request.
    case inconsistent(url: String, reason: String)
    /// The endpoint lacks a feature.
    case unsupported(url: String, what: String, remedy: String)
    /// An API key would be sent over an unencrypted connection.
    case keyInClear(url: String)
    /// The user's token budget is spent.
    case budgetSpent(url: String, used: Int, budget: Int)
    /// A request that no endpoint can serve.
    case request(String)
}

extension OpenAIError {
    /// Whether the endpoint is down or overloaded, so that the same request may succeed later.
    package var isOutage: Bool {
        switch self {
        case .unreachable, .timedOut: true
        case .refused(_, let status, _): status >= 500 || status == 408 || status == 429
        default: false
        }
    }
}

extension OpenAIError: CustomStringConvertible {
    /// A one-sentence message with the remedy.
    public var description: String {
        switch self {
        case .unreachable(let url, let reason):
            "\(url.shown) cannot be reached: \(reason.shown); check that the server runs and the address is right"
        case .timedOut(let url, let duration):
            "\(url.shown) did not respond within \(duration.inWords); check its log, or allow more time for a request"
        case .refused(let url, let status, let said): "\(url.shown) answered \(status): \(Self.clause(said))\(Self.remedy(status, said))"
        case .unauthorized(let url, true, let said):
            "\(url.shown) refused the API key that was sent: \(Self.clause(said)); give the right one"
        case .unauthorized(let url, false, let said): "\(url.shown) requires an API key, but none was sent: \(Self.clause(said)); give one"
        case .noCredit(let url, let status, let said):
            "\(url.shown) answered \(status): \(Self.clause(said)); the account has no credit left"
        case .filtered(let url, let status, let said):
            "\(url.shown) answered \(status): \(Self.clause(said)); its content filter rejected the prompt"
        case .unreadable(let url, let field, let reason):
            "\(url.shown) sent an invalid response at '\(field.shown)': \(reason.shown); is it an OpenAI-compatible endpoint?"
        case .inconsistent(let url, let reason): "\(url.shown) sent an inconsistent response: \(reason.shown); its log may say more"
        case .unsupported(let url, let what, let remedy): "\(url.shown) does not support \(what.shown); \(remedy)"
        case .keyInClear(let url):
            "the API key would be sent to \(url.shown) unencrypted; use https, or a tunnel that ends on this machine"
        case .budgetSpent(let url, let used, let budget):
            "\(url.shown) has counted \(used) tokens, and the budget is \(budget); no more requests are sent, so raise "
                + "backend.tokenBudget to continue"
        case .request(let reason): reason
        }
    }

    /// The server's message without its final full stop.
    private static func clause(_ said: String) -> String { (said.hasSuffix(".") ? String(said.dropLast()) : said).shown }

    /// Most servers name the rejected field themselves.
    private static func refusalRemedy(_ said: String) -> String {
        if said.contains("context") && said.contains("length") { return "; shorten the prompt, or allow fewer response tokens" }
        return said.count > 20 ? "" : "; the request may be too long for the model, or contain an unsupported field"
    }

    private static func remedy(_ status: Int, _ said: String) -> String {
        switch status {
        case 403: "; check the API key's permissions"
        case 404: "; check the address, which usually ends in /v1, and the name of the model"
        case 400, 413, 422: refusalRemedy(said.lowercased())
        case 429: "; the account's limit is reached or the server is busy, so try later"
        case 500...: "; see its log"
        default: ""
        }
    }
}
