import Autodidact
import Foundation
import Texts

/// The settings for requests to the hub, from the environment variables that all Hugging Face tools read.
public struct HubSettings: Sendable {
    /// Its address, or a mirror's, without a slash at its end.
    let endpoint: String
    /// Whether requests are forbidden.
    public let isOffline: Bool
    /// The access token; nil if the user has not logged in.
    let token: Secret?
    /// The idle timeout.
    var patience: Duration

    private static let usual = "https://huggingface.co"
    private static let usualPatience = 30

    init(endpoint: String, isOffline: Bool = false, token: Secret? = nil, patience: Duration = .seconds(usualPatience)) {
        (self.endpoint, self.isOffline, self.token, self.patience) = (endpoint, isOffline, token, patience)
    }

    /// Reads `HF_ENDPOINT`, `HF_HUB_OFFLINE`, `HF_HUB_DOWNLOAD_TIMEOUT`, and the token of `HF_TOKEN`, else that of the file in which `hf
    /// auth login` keeps it.
    ///
    /// `HF_HUB_DISABLE_IMPLICIT_TOKEN` turns the token off.
    ///
    /// - Throws: `HubError.setting` or `.token`.
    public init(environment: [String: String]) throws(HubError) {
        func value(_ variable: String) -> String? { environment[variable].flatMap { $0.isEmpty ? nil : $0 } }
        let address = value("HF_ENDPOINT") ?? Self.usual
        guard let scheme = WebAddress.schemes.first(where: address.hasPrefix),
            let endpoint = WebAddress.url(scheme: scheme, place: address.dropFirst(scheme.count))
        else {
            throw .setting(variable: "HF_ENDPOINT", reason: "is '\(address.shown)', which is not a URL; write it as \(Self.usual)")
        }
        func isOn(_ variables: String...) -> Bool {
            ["1", "ON", "YES", "TRUE"].contains(variables.compactMap(value).first?.uppercased())
        }
        let token = isOn("HF_HUB_DISABLE_IMPLICIT_TOKEN") ? nil : try Self.token(in: environment)
        let timeout = value("HF_HUB_DOWNLOAD_TIMEOUT") ?? String(Self.usualPatience)
        guard let seconds = Double(timeout), seconds.isFinite else {
            throw .setting(variable: "HF_HUB_DOWNLOAD_TIMEOUT", reason: "is '\(timeout.shown)'; write a number of seconds")
        }
        self.init(
            endpoint: endpoint, isOffline: isOn("HF_HUB_OFFLINE", "TRANSFORMERS_OFFLINE"), token: token,
            patience: .seconds(min(max(seconds, 1), 86_400)))
    }

    private static func token(in environment: [String: String]) throws(HubError) -> Secret? {
        do throws(SecretError) {
            for variable in ["HF_TOKEN", "HUGGING_FACE_HUB_TOKEN"] where environment[variable]?.isEmpty == false {
                return try Secret(variable: variable, in: environment)
            }
            let file = HubCache.path(of: "HF_TOKEN_PATH", in: environment) ?? HubCache.home(in: environment).appendingPathComponent("token")
            // Users who have not logged in have no such file, and on a shared HF_HOME it may belong to another user.
            guard let bytes = try? Data(contentsOf: file) else { return nil }
            return try Secret(bytes: bytes, from: .file(file.path))
        } catch {
            if case .empty(.file) = error { return nil }
            throw .token(error)
        }
    }
}
