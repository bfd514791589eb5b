public import Autodidact
import Texts

/// The address of a training service and the name of one of its base models.
public struct ServiceAddress: Sendable, Hashable, CustomStringConvertible {
    /// Scheme, host, port and path, without a slash at the end.
    public let url: String
    /// The name by which the service knows the base model.
    public let baseModel: String

    /// A service at a URL.
    public init(url: String, baseModel: String) {
        (self.url, self.baseModel) = (url, baseModel)
    }

    /// The prefix of the names of models that a service trains.
    public static let prefix = "tinker+"

    /// Reads `tinker+http://HOST:PORT/BASE_MODEL`, or `tinker+https://HOST/PATH#BASE_MODEL` if the service has a path of its own.
    ///
    /// A base model that is a path begins with a second slash: `tinker+http://127.0.0.1:8000//models/tiny`.
    public init(_ name: String) throws(ServiceAddressError) {
        guard name.hasPrefix(Self.prefix) else { throw .noService(name) }
        let text = name.dropFirst(Self.prefix.count)
        guard let scheme = WebAddress.schemes.first(where: text.hasPrefix) else { throw .noService(name) }
        let rest = text.dropFirst(scheme.count)
        let mark = rest.firstIndex(of: "#")
        guard let end = mark ?? rest.firstIndex(of: "/") else { throw .noModel(name) }
        let model = rest[rest.index(after: end)...]
        guard !model.isEmpty else { throw .noModel(name) }
        guard let url = WebAddress.url(scheme: scheme, place: rest[..<end]) else { throw .noHost(name) }
        self.init(url: url, baseModel: String(model))
    }

    /// Whether requests are sent in cleartext: plain HTTP to another machine.
    var isCleartext: Bool { WebAddress.isCleartext(url) }

    /// As it was written.
    public var description: String {
        let hasPath = url.dropFirst("https://".count).contains("/")
        return Self.prefix + url + (hasPath ? "#" : "/") + baseModel
    }
}

/// An error in the name of a model at a training service.
public enum ServiceAddressError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The name lacks the `tinker+http://` or `tinker+https://` prefix.
    case noService(String)
    /// The host or port is missing or invalid, or the address contains user information or a query.
    case noHost(String)
    /// No base model is named.
    case noModel(String)

    /// A one-sentence message.
    public var description: String {
        let form = "write tinker+http://HOST:PORT/BASE_MODEL, or tinker+https://HOST/PATH#BASE_MODEL for a service with a path"
        return switch self {
        case .noService(let name): "'\(name.shown)' does not begin with tinker+http:// or tinker+https://; \(form)"
        case .noHost(let name):
            "'\(name.shown)' has no host, has an invalid port (at most 65535), or contains a user name or a query; \(form), "
                + "and put the key in a file"
        case .noModel(let name): "'\(name.shown)' names no base model after the address; \(form)"
        }
    }
}

/// A training service's description of one of its base models.
public struct ServiceOffer: Sendable, Hashable {
    /// The context length in tokens; nil if the service does not state it.
    public let contextLength: Int?

    /// Asks a service for a base model; nothing is opened there.
    ///
    /// - Throws: `TinkerError`; `.unsupported` if the service has other base models.
    public init(of address: ServiceAddress, key: Secret?, pacing: Pacing) async throws {
        guard key == nil || !address.isCleartext else { throw TinkerError.keyInClear(url: address.url) }
        try await self.init(of: address, over: HTTPTransport(to: address.url, key: key), pacing: pacing)
    }

    /// As `init(of:key:pacing:)`, over any transport, which is closed.
    init(of address: ServiceAddress, over transport: any Transport, pacing: Pacing) async throws {
        let connection = TinkerConnection(to: address.url, over: transport, pacing: pacing)
        let model: ServerCapabilities.Model
        do {
            model = try await Self.model(of: address, over: connection)
        } catch {
            // The first error is more informative than an error from closing.
            do { try await connection.close() } catch {}
            throw error
        }
        try await connection.close()
        contextLength = model.maxContextLength
    }

    /// Authenticates the connection and returns the base model as the service describes it.
    static func model(of address: ServiceAddress, over connection: TinkerConnection) async throws -> ServerCapabilities.Model {
        try await connection.authenticate()
        let offered = try await connection.get(ServerCapabilities.path, as: ServerCapabilities.self).supportedModels
        guard let model = offered.first(where: { $0.modelName == address.baseModel }) else {
            let names = offered.compactMap(\.modelName).prefix(8).joined(separator: ", ")
            throw TinkerError.unsupported(
                url: address.url, what: "the base model \(address.baseModel)", remedy: "it has \(names.isEmpty ? "none" : names)")
        }
        return model
    }
}
