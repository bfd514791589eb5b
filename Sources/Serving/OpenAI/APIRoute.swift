import Foundation
import HTTPTypes
import Texts

/// The route of an API request.
enum APIRoute: Hashable {
    /// A fixed JSON response.
    ///
    /// - Route `GET /v1/models`, `GET /v1/models/NAME`: The served model, then its named adapters and the sentence encoder. The model's
    ///   name is the run's id, the last part of its own name, or `--name`. A model of the hub also answers to its whole name.
    /// - Route `GET /health`: Reports that the server is up.
    case known(JSONNode)
    /// - Route `GET /metrics`: Counts of requests and tokens, for Prometheus.
    case metrics
    /// - Route `POST /v1/completions`: Continues texts or token ids.
    /// - Route `POST /v1/chat/completions`: The next message of a conversation, in the run's or the model's chat format (`--conversation`).
    /// - Route `POST /v1/responses`: The same in the form of OpenAI's Responses API.
    case answers(CompletionRequest.Endpoint)
    /// - Route `POST /v1/embeddings`: The embeddings of texts, with `--embeddings MODEL`.
    case embeddings

    /// - Parameters:
    ///   - adapters: The names of the model's adapters.
    ///   - encoder: The name of the sentence encoder; nil if there is none.
    /// - Throws: `Refused` if the path is unknown, or does not allow the method.
    init(
        _ head: HTTPRequest, model: ServedModelName, adapters: [ServedModelName] = [], encoder: ServedModelName? = nil, learns: Bool = false
    ) throws(Refused) {
        let (path, served) = (Self.path(of: head), [model] + adapters + [encoder].compactMap(\.self))
        switch path {
        case "/health": self = .known(.object(["status": .string("ok")]))
        case "/metrics": self = .metrics
        case "/v1/models": self = .known(.object(["object": .string("list"), "data": .array(served.map(\.json))]))
        case "/v1/completions": self = .answers(.completions)
        case "/v1/chat/completions": self = .answers(.chat)
        case "/v1/responses": self = .answers(.responses)
        case "/v1/embeddings":
            guard encoder != nil else { throw Refused(.noEncoder) }
            self = .embeddings
        default:
            guard path.hasPrefix(Self.models) else {
                let all = (learns ? Self.learning : "") + Self.all
                throw Refused(.invalid("unknown path '\(path.shown)'; the paths are \(all)", code: "unknown_url", status: .notFound))
            }
            let name = String(path.dropFirst(Self.models.count))
            guard let asked = name.removingPercentEncoding, let model = served.first(where: { $0.isMeant(by: asked) }) else {
                throw Refused(.noModel(name))
            }
            self = .known(model.json)
        }
        let isWork = if case .answers = self { true } else { self == .embeddings }
        let methods: [HTTPRequest.Method] = isWork ? [.post] : [.get, .head]
        guard methods.contains(head.method) else {
            var error = APIError.invalid(
                "\(path) needs the method \(methods[0].rawValue)", code: "method_not_allowed", status: .methodNotAllowed)
            error.allowed = methods.map(\.rawValue).joined(separator: ", ")
            throw Refused(error)
        }
    }

    /// The path without a trailing slash.
    private static func path(of head: HTTPRequest) -> String {
        let path = String(head.barePath)
        return path.hasSuffix("/") && path != models ? String(path.dropLast()) : path
    }

    /// The path as a metric label; nil if it is unknown.
    static func counted(_ head: HTTPRequest) -> String? {
        let path = path(of: head)
        if path.hasPrefix(models) { return "/v1/models" }
        return ["/health", "/metrics", "/v1/models", "/v1/completions", "/v1/chat/completions", "/v1/responses", "/v1/embeddings"].first {
            $0 == path
        }
    }

    private static let models = "/v1/models/"
    private static let learning = "/v1/feedback, /v1/learning, /v1/memory, /v1/questions, /v1/disputes, /v1/changes, /v1/users/NAME, "
    private static let all = "/v1/models, /v1/completions, /v1/chat/completions, /v1/responses, /v1/embeddings, /health and /metrics"
}

extension APIError {
    static let noEncoder = invalid(
        "this server has no sentence encoder; start it with --embeddings MODEL", code: "unknown_url", status: .notFound)

    /// The error for a model that is not served here.
    static func noModel(_ name: String) -> Self {
        .invalid(
            "the model '\(name.shown)' is not served here; see /v1/models", parameter: "model", code: "model_not_found", status: .notFound)
    }
}
