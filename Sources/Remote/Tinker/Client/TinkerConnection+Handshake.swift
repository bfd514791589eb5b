import Autodidact
import Foundation
import Synchronization

/// The forms of the Tinker API that a service is addressed in.
enum Dialect: Sendable, Hashable {
    /// The forms of the SDK 0.43: passes and samples as protobuf, sampling sessions, and `load_weights` that creates its model.
    case current
    /// The forms of SkyRL 0.5.0: passes and samples as protobuf, but `load_weights` as the first request of an existing model.
    case transitional
    /// The forms of SkyRL-tx 0.3.0: JSON only, a path of its own for forward passes, and `load_weights` into an existing model.
    case legacy

    /// Whether passes, and the results of passes and samples, are sent as protobuf.
    var usesProtobuf: Bool { self != .legacy }

    /// Whether weights can be loaded into a model that has already been used; otherwise each load needs a new model.
    var loadsInPlace: Bool { self == .legacy }
}

/// The terms that a connection has negotiated with its service.
final class Negotiation: Sendable {
    struct Terms {
        var dialect = Dialect.legacy
        /// The short-lived token that replaces the API key, if the service asks for one.
        var token: Secret?
        /// False once the service has shown that it lacks `unload_model`.
        var unloadsModels = true
        /// When a paused request was last reported to the user.
        var pauseReportedAt: Duration?
    }

    let terms = Mutex(Terms())
}

extension TinkerConnection {
    /// The version of the SDK whose forms this client sends.
    static let sdkVersion = "0.43.0"

    /// The forms that requests are sent in; `legacy` until `detectDialect` has run.
    var dialect: Dialect { negotiation.terms.withLock { $0.dialect } }

    /// Exchanges the API key for a short-lived token, if the service's configuration asks for that.
    func authenticate() async throws {
        struct Configuration: Decodable { let pjwt_auth_enabled: Bool? }
        let path = "client/config"
        let reply = try await reply(path, body: try encoded(["sdk_version": Self.sdkVersion]), isIdempotent: true)
        guard !reply.isUnknownPath, try read(Configuration.self, from: reply, of: path).pjwt_auth_enabled == true else { return }
        try await renewToken()
    }

    /// Gets a new short-lived token with the API key.
    func renewToken() async throws {
        struct Answer: Decodable { let jwt: String }
        let path = "auth/token"
        let reply = try await answer(from: place(path), isIdempotent: true) {
            try await transport.attempt(path, body: Data("{}".utf8), within: pacing.attempt)
        }
        let text = try read(Answer.self, from: reply, of: path).jwt
        // The error of `Secret` would name a file or a variable, and this token has neither.
        guard let token = try? Secret(text, from: .environment("jwt")) else {
            throw TinkerError.unreadable(url: place(path), field: "jwt", reason: "it cannot be sent in a header")
        }
        negotiation.terms.withLock { $0.token = token }
    }

    /// Finds out which forms the service reads, with requests that change nothing.
    func detectDialect() async throws {
        let found = try await serviceDialect()
        negotiation.terms.withLock { $0.dialect = found }
    }

    private func serviceDialect() async throws -> Dialect {
        let version = try encoded(["sdk_version": Self.sdkVersion])
        if try await reply("client/dynamic_config", body: version, isIdempotent: true).status == 200 { return .current }
        // A service that has a path refuses an empty request as invalid, and names the missing fields.
        let empty = Data("{}".utf8)
        guard try await reply(Forward.path, body: empty, isIdempotent: true).isUnknownPath else { return .legacy }
        let refusal = try await reply(LoadWeights.path, body: empty, isIdempotent: true)
        return String(decoding: refusal.body, as: UTF8.self).contains(#""model_id""#) ? .transitional : .current
    }
}

extension Reply {
    /// Whether the status is one by which servers refuse a path that they do not have.
    var isUnknownPath: Bool { Self.unknownPath.contains(status) }

    /// Not found, method not allowed, and gone.
    static let unknownPath = [404, 405, 410]
}
