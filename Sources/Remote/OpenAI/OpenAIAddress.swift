import Foundation
import Texts

/// The address of an OpenAI-compatible endpoint and the name of one of its models.
public struct OpenAIAddress: Sendable, Hashable, CustomStringConvertible {
    /// Scheme, host, port and path, without a slash at the end: it usually ends in `/v1`.
    public let url: String
    /// The name by which the endpoint knows the model.
    public let model: String

    /// A model at a URL.
    public init(url: String, model: String) {
        (self.url, self.model) = (url, model)
    }

    /// The prefix of the names of models that an endpoint serves.
    public static let prefix = "openai+"

    /// Reads `openai+#MODEL` as a model at `OPENAI_BASE_URL`, else at OpenAI itself; and any name that `init(_:)` reads.
    public init(_ name: String, environment: [String: String]) throws(OpenAIAddressError) {
        let short = Self.prefix + "#"
        guard name.hasPrefix(short) else {
            try self.init(name)
            return
        }
        let base = environment["OPENAI_BASE_URL"].flatMap { $0.isEmpty ? nil : $0 } ?? "https://api.openai.com/v1"
        do {
            try self.init(Self.prefix + base + name.dropFirst(short.count - 1))
        } catch .noEndpoint, .noHost {
            throw .noBase(base)
        }
    }

    /// Reads `openai+http://HOST:PORT/v1#MODEL`, or the same with https; the model may be any text.
    public init(_ name: String) throws(OpenAIAddressError) {
        guard name.hasPrefix(Self.prefix) else { throw .noEndpoint(name) }
        let text = name.dropFirst(Self.prefix.count)
        guard let scheme = WebAddress.schemes.first(where: text.hasPrefix) else { throw .noEndpoint(name) }
        let rest = text.dropFirst(scheme.count)
        guard let mark = rest.firstIndex(of: "#"), rest.index(after: mark) < rest.endIndex else { throw .noModel(name) }
        guard let url = WebAddress.url(scheme: scheme, place: rest[..<mark]) else { throw .noHost(name) }
        self.init(url: url, model: String(rest[rest.index(after: mark)...]))
    }

    /// Whether requests are sent in cleartext: plain HTTP to another machine.
    var isCleartext: Bool { WebAddress.isCleartext(url) }

    /// As it was written.
    public var description: String { "\(Self.prefix)\(url)#\(model)" }
}

/// An error in the name of a model at an OpenAI-compatible endpoint.
public enum OpenAIAddressError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The name lacks the `openai+http://` or `openai+https://` prefix.
    case noEndpoint(String)
    /// The host or port is missing or invalid, or the address contains user information or a query.
    case noHost(String)
    /// No model is named.
    case noModel(String)
    /// `OPENAI_BASE_URL` is not a valid URL.
    case noBase(String)

    /// A one-sentence message.
    public var description: String {
        let form = "write openai+http://HOST:PORT/v1#MODEL"
        return switch self {
        case .noEndpoint(let name): "'\(name.shown)' does not begin with openai+http:// or openai+https://; \(form)"
        case .noHost(let name) where name.contains("/openai/deployments/"):
            "'\(name.shown)' is one of Azure's older addresses; only the newer form is supported: write "
                + "openai+https://NAME.openai.azure.com/openai/v1#DEPLOYMENT"
        case .noHost(let name):
            "'\(name.shown)' has no host, has an invalid port (at most 65535), or contains a user name or a query; \(form), "
                + "and put the key in a file"
        case .noModel(let name): "'\(name.shown)' names no model after a #; \(form)"
        case .noBase(let base): "OPENAI_BASE_URL is '\(base.shown)', which is not a valid URL; set it to https://HOST/v1, or \(form)"
        }
    }
}
