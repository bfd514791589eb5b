public import Autodidact
import LanguageModel
import Texts

/// An error in getting a model from the Hugging Face hub.
public enum HubError: Error, Sendable, Hashable {
    /// The hub has no such model, or does not show it to this user.
    case unknown(HubModelName, hub: String, hasToken: Bool)
    /// The model has no such branch, tag or commit.
    case unknownRevision(HubModelName, hub: String)
    /// The model is gated: its owner grants access on request.
    case gated(HubModelName, hub: String, hasToken: Bool)
    /// The hub rejects the user's token.
    case refusedToken(hub: String)
    /// The model is not cached, and the environment forbids downloads.
    case offline(HubModelName, cache: String)
    /// The cache holds only some of its files, and the environment forbids downloading the others.
    case partlyCached(HubModelName, missing: [String], cache: String)
    /// The hub's rate limit is used up; `seconds` is the time until it resets, if the hub says so.
    case rateLimited(hub: String, seconds: Int?, hasToken: Bool)
    /// The weights exist only in other formats.
    case noSafetensors(HubModelName, weights: [String])
    /// The repository lacks files that Autodidact needs.
    case incomplete(HubModelName, missing: [String])
    /// The tokenizer exists only as this file of an older format.
    case otherTokenizer(HubModelName, file: String)
    /// Autodidact does not support the model; nothing large was downloaded.
    case unreadableModel(HubModelName, reason: String)
    /// The disk is too small for it.
    case noSpace(HubModelName, needed: Int, free: Int, cache: String)
    /// The hub cannot be reached, or the connection was lost.
    case unreachable(hub: String, reason: String)
    /// The hub answers with an error.
    case refused(place: String, status: Int, said: String)
    /// A response or a file from the hub is malformed.
    case unreadable(place: String, reason: String)
    /// A cached file's hash differs from its name.
    case damaged(file: String, stated: String, found: String)
    /// A downloaded file's hash differs from the one that the hub states.
    case altered(place: String, stated: String, found: String)
    /// The cache cannot be written.
    case unwritable(file: String, reason: String)
    /// An environment variable has an invalid value.
    case setting(variable: String, reason: String)
    /// The token cannot be read.
    case token(SecretError)
}

extension HubError {
    /// Whether the cause is the user's command line, environment or account.
    public var isOfInput: Bool {
        switch self {
        case .unreachable, .refused, .rateLimited, .unreadable, .damaged, .altered, .unwritable, .noSpace: false
        default: true
        }
    }
}

extension HubError: CustomStringConvertible {
    /// A one-sentence message with the remedy.
    public var description: String {
        switch self {
        case .unknown(let name, let hub, let hasToken):
            "there is no folder '\(name)' here, and no model of that name at \(hub.shown); check the name, or "
                + (hasToken ? "whether the account of your token may see it" : "if it is a private one, " + Self.tokenRemedy(hub))
        case .unknownRevision(let name, let hub):
            "\(hub.shown)/\(name.repository) has no branch, tag or commit '\(name.reference)'; see \(hub.shown)/\(name.repository)/commits"
        case .gated(let name, let hub, let hasToken):
            "model '\(name)' is gated; accept its terms at \(hub.shown)/\(name.repository), and "
                + (hasToken ? "use a token of that account that may read it: HF_TOKEN" : Self.tokenRemedy(hub))
        case .refusedToken(let hub): "\(hub.shown) rejects your token; \(Self.tokenRemedy(hub)), or unset it for public models"
        case .offline(let name, let cache):
            "model '\(name)' is not in the cache '\(cache.shown)', and HF_HUB_OFFLINE forbids downloads; unset that, or set "
                + "HF_HUB_CACHE to the cache that has it"
        case .partlyCached(let name, let missing, let cache):
            "model '\(name)' is incomplete in the cache '\(cache.shown)': it lacks \(missing.prefix(3).joined(separator: ", "))"
                + "\(missing.count > 3 ? " and \(missing.count - 3) more" : ""), and HF_HUB_OFFLINE forbids downloads; unset that"
        case .rateLimited(let hub, let seconds, let hasToken):
            "\(hub.shown) answered 429: its rate limit is used up; try again \(seconds.map { "in \($0) s" } ?? "later")"
                + (hasToken ? "" : ", or \(Self.tokenRemedy(hub)) for a higher limit")
        case .noSafetensors(let name, let weights):
            "model '\(name)' has no model.safetensors, the only format of weights that is downloaded"
                + (weights.isEmpty ? "" : ", only \(weights.prefix(3).joined(separator: ", ").shown)")
                + "; use a repository that has it, or convert the model with save_pretrained of transformers"
        case .incomplete(let name, let missing):
            "model '\(name)' has no \(missing.joined(separator: " and no ")), which is required; use another repository of the model"
        case .otherTokenizer(let name, let file):
            "model '\(name)' has \(file) and no tokenizer.json; convert it with transformers, and use './converted': "
                + Conversion.download(name.repository, revision: name.reference, into: "converted")
        case .unreadableModel(let name, let reason): "model '\(name)' was not downloaded: \(reason.shown)"
        case .noSpace(let name, let needed, let free, let cache):
            "model '\(name)' needs \(Self.size(needed)), but \(Self.size(free)) are free for '\(cache.shown)'; make room, or set "
                + "HF_HUB_CACHE to a folder on another disk"
        case .unreachable(let hub, let reason):
            "the connection to \(hub.shown) failed: \(reason.shown); run the same command again to resume the download"
        case .refused(let place, let status, let said):
            "\(place.shown) answered \(status)\(said.isEmpty ? "" : ": " + said.shown)"
                + (status == 429 || status >= 500
                    ? "; try later"
                    : status == 403
                        ? "; check what the token in HF_TOKEN may read, and whether a proxy or HF_ENDPOINT allows the model" : "")
        case .unreadable(let place, let reason): "\(place.shown) is invalid: \(reason.shown); is HF_ENDPOINT right?"
        case .damaged(let file, let stated, let found):
            "'\(file.shown)' is damaged: its hash is \(found), not \(stated); remove it, and run the same command to download it again"
        case .altered(let place, let stated, let found):
            "\(place.shown) sent a file with the wrong hash: it is \(found), not \(stated); try later, or another HF_ENDPOINT"
        case .unwritable(let file, let reason):
            "'\(file.shown)' cannot be written: \(reason.shown); set HF_HUB_CACHE to a writable folder"
        case .setting(let variable, let reason): "\(variable) \(reason)"
        case .token(let error): "your token for the Hugging Face hub: \(error)"
        }
    }

    /// The cause without its remedy, for a note that the cached copy of a model is used.
    var cause: String {
        switch self {
        case .unreachable(_, let reason): "the hub cannot be reached: \(reason.shown)"
        case .refused(_, let status, let said): "the hub answered \(status)\(said.isEmpty ? "" : ": " + said.shown)"
        case .rateLimited: "the hub's rate limit is used up"
        case .gated: "the model is gated, and the hub refuses access"
        case .unknown, .unknownRevision: "the hub does not show this model or commit"
        case .refusedToken: "the hub refuses your token"
        case .offline, .partlyCached: "HF_HUB_OFFLINE forbids asking the hub"
        default: description
        }
    }

    private static func tokenRemedy(_ hub: String) -> String { "set HF_TOKEN to a token of yours (\(hub.shown)/settings/tokens)" }

    /// A size in words.
    static func size(_ bytes: Int) -> String {
        let (unit, name) = bytes >= 1_000_000_000 ? (1e9, "GB") : (1e6, "MB")
        return "\((Double(bytes) / unit).inWords) \(name)"
    }
}
