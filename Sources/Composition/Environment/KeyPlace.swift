package import Autodidact
import Foundation
import Remote
import RunStore

/// The sources of a remote model's API key, in order: the file that an option names, our environment variable, the vendor's variable.
package struct KeyPlace: Sendable, Equatable {
    package let option: String
    package let variable: String
    /// The name in messages of a key that comes from the environment.
    private let name: String

    /// The key of the model that is trained or evaluated.
    package static let model = KeyPlace(option: "--api-key-file", variable: "AUTODIDACT_API_KEY", name: "the API key")
    /// The key of a model that judges.
    package static let judge = KeyPlace(option: "--judge-key-file", variable: "AUTODIDACT_JUDGE_KEY", name: "the judge's key")
    /// The key of the model that teaches.
    package static let teacher = KeyPlace(option: "--teacher-key-file", variable: "AUTODIDACT_TEACHER_KEY", name: "the teacher's key")

    /// The key from the file or from our variable, for any address; nil if neither is given.
    package func givenKey(
        in file: String?, environment: [String: String] = ProcessInfo.processInfo.environment
    ) throws(BadInput) -> Secret? {
        do throws(SecretError) {
            if let file { return try Secret(file: file) }
            return try Secret(variable: variable, in: environment)
        } catch {
            throw BadInput("\(file == nil ? name : option): \(error)")
        }
    }

    /// The key for a model at an address; nil if there is none.
    package func key(
        in file: String?, for url: String, environment: [String: String] = ProcessInfo.processInfo.environment
    ) throws(BadInput) -> Secret? {
        if let given = try givenKey(in: file, environment: environment) { return given }
        guard let maker = MakersKey.all.first(where: { $0.isFor(url, in: environment) }) else { return nil }
        do throws(SecretError) { return try Secret(variable: maker.variable, in: environment) } catch {
            throw BadInput("\(name): \(error)")
        }
    }
}

/// An API key in a vendor's standard environment variable; it is sent only to that vendor, and never unencrypted over a network.
package struct MakersKey: Sendable {
    package let variable: String
    /// Scheme, host and port of the vendor's service.
    private let home: String
    /// The variable that overrides the vendor's base URL; nil if there is none.
    private let addressVariable: String?

    package static let all = [
        MakersKey(variable: "OPENAI_API_KEY", home: "https://api.openai.com", addressVariable: "OPENAI_BASE_URL"),
        MakersKey(variable: "TINKER_API_KEY", home: "https://tinker.thinkingmachines.dev", addressVariable: nil),
    ]

    /// Whether the key is set, and meant for the origin of this URL.
    package func isFor(_ url: String, in environment: [String: String]) -> Bool {
        guard environment[variable]?.isEmpty == false, let place = Self.place(url) else { return false }
        let own = [home, addressVariable.flatMap { environment[$0] }].compactMap { $0.flatMap(Self.place) }
        let isThisMachine = ["localhost", "::1"].contains(place.host) || place.host.hasPrefix("127.")
        return own.contains(place) && (place.scheme == "https" || isThisMachine)
    }

    private struct Place: Hashable {
        let scheme: String
        let host: String
        let port: Int
    }

    /// The origin of a URL; another port or scheme may belong to another party.
    private static func place(_ url: String) -> Place? {
        guard let parts = URLComponents(string: url), let scheme = parts.scheme?.lowercased(), let host = parts.host?.lowercased() else {
            return nil
        }
        let name = host.trimmingCharacters(in: CharacterSet(charactersIn: "[]"))
        return Place(scheme: scheme, host: name, port: parts.port ?? (scheme == "https" ? 443 : 80))
    }
}

extension RunEnvironment {
    /// The file with the key of a model in this role; nil if none was named.
    func keyFile(of role: KeyPlace) -> String? { role == .judge ? judgeKeyFile : role == .teacher ? teacherKeyFile : keyFile }

    /// The key for models of one server; nil if there is none, or all models are local.
    ///
    /// - Throws: `BadInput` for a key that is invalid, has no use, or would be sent to two servers.
    package func key(for models: [ModelName]) throws(BadInput) -> Secret? {
        let places = Set(models.compactMap(\.url))
        guard !places.isEmpty else {
            if keyFile != nil { throw BadInput("--api-key-file would have no effect: the model is local") }
            return nil
        }
        if places.count > 1, try KeyPlace.model.givenKey(in: keyFile) != nil {
            throw BadInput("one API key would be sent to \(places.sorted().joined(separator: " and ")); measure their models one by one")
        }
        let keys = try models.compactMap(\.url).map { url throws(BadInput) in try KeyPlace.model.key(in: keyFile, for: url) }
        return keys.compactMap(\.self).first
    }

    /// Throws the errors of `key(for:)` before any model is opened.
    package func checkKeys(for models: [ModelName]) throws(BadInput) { _ = try key(for: models) }
}
