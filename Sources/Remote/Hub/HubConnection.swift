import Autodidact
import Foundation
import Synchronization
import Texts

/// Sends requests to a hub, and to the hosts to which it redirects large files.
///
/// The token goes to the hub's own host alone, and to another machine only over an encrypted connection.
final class HubConnection: Sendable {
    /// Name, hash and size of a file of a commit.
    struct FileHead: Sendable {
        let name: String
        /// SHA-256, or git's SHA-1 of the blob.
        let hash: String
        let size: Int
    }

    private static let mostRedirections = 20
    /// The hub may cut the list of files in a model's description if it is longer than this.
    private static let longestReliableListing = 1000
    private static let mostPages = 1000
    /// Shorter waits are not announced.
    private static let noticeableWait = Duration.seconds(2)

    let settings: HubSettings
    private let pacing: Pacing
    private let isRetrying: Bool
    private let client = WebClient(connections: 8)
    /// When the last announced wait ends, so that a rate limit which concurrent requests meet is announced once.
    private let announcedUntil = Mutex<Duration?>(nil)

    /// - Parameter retries: Whether a request that failed is repeated.
    init(_ settings: HubSettings, pacing: Pacing, retries: Bool) { (self.settings, self.pacing, isRetrying) = (settings, pacing, retries) }

    func close() { client.close() }

    /// The commit and the names of the files of a model.
    func files(of name: HubModelName) async throws -> (commit: String, names: [String]) {
        // A branch may have slashes in its name.
        let revision = name.reference.replacing("/", with: "%2F")
        let place = "\(settings.endpoint)/api/models/\(name.repository)/revision/\(revision)"
        let (commit, names) = try Self.listing(try await answer(to: place, about: name).body, from: place)
        guard names.isEmpty || names.count >= Self.longestReliableListing else { return (commit, names) }
        return (commit, Set(names).union(try await topLevelFiles(of: name, at: commit)).sorted())
    }

    /// Reads the commit and the file names from a model's description.
    static func listing(_ answer: Data, from place: String) throws(HubError) -> (commit: String, names: [String]) {
        struct Listing: Decodable {
            struct File: Decodable { let rfilename: String }
            let sha: String
            let siblings: [File]?
        }
        guard let listing = try? JSONDecoder().decode(Listing.self, from: answer), HubModelName.isCommit(listing.sha) else {
            throw .unreadable(place: place, reason: "it is not a list of a model's files")
        }
        return (listing.sha, listing.siblings?.map(\.rfilename) ?? [])
    }

    /// Size and hash of a file.
    func head(of file: String, in name: HubModelName, at commit: String) async throws -> FileHead {
        let place = address(of: file, in: name, at: commit)
        let reply = try await answer(to: place, about: name, isHead: true)
        let tag = reply.headers["x-linked-etag"] ?? reply.headers["etag"] ?? ""
        let hash = String((tag.hasPrefix("W/") ? tag.dropFirst(2) : tag[...]).filter { $0 != "\"" })
        let isHash = [40, 64].contains(hash.utf8.count) && HubFile.isHexadecimal(hash)
        // The length of a redirection or of a compressed body is not the file's.
        let isBodyPlain = reply.status == 200 && (reply.headers["content-encoding"] ?? "identity") == "identity"
        var size = (reply.headers["x-linked-size"] ?? (isBodyPlain ? reply.headers["content-length"] : nil)).flatMap { Int($0) }
        // Some proxies send small files without a length.
        if size == nil, isHash, !file.hasSuffix(".safetensors") { size = try await answer(to: place, about: name).body.count }
        guard let size, size >= 0, isHash else {
            throw HubError.unreadable(place: place, reason: "it does not state the file's size and hash")
        }
        return FileHead(name: file, hash: hash, size: size)
    }

    /// Writes a file's bytes from `present` on.
    ///
    /// Each call starts at the hub, because the signed address to which it redirects expires.
    /// - Throws: `TransportFault` if the connection fails; the bytes received so far are in the file.
    func fetch(
        _ file: FileHead, of name: HubModelName, at commit: String, to place: URL, present: Int, tell: @escaping @Sendable (Int) -> Void
    ) async throws -> Reply {
        let destination = WebClient.Destination(place: place, limit: file.size, present: present, tell: tell)
        return try await reply(from: address(of: file.name, in: name, at: commit), file: destination)
    }

    /// The retry budget of one request, which gives up after this many failed connections in a row.
    func retries(connections: Int) -> HubRetries {
        isRetrying ? HubRetries(connections: connections, errors: 6) : HubRetries(connections: 1, errors: 1)
    }

    /// Waits and returns true if the request is to be repeated; returns false for a success.
    ///
    /// - Throws: `HubError` for a refusal, or `CancellationError`.
    func waited(after reply: Reply, from place: String, about name: HubModelName, retries: inout HubRetries) async throws -> Bool {
        guard let wait = try retries.wait(after: reply, from: place, about: name, settings: settings, jitter: pacing.jitter()) else {
            return false
        }
        let now = pacing.clock.monotonic()
        let isNews = announcedUntil.withLock { until in
            guard wait >= Self.noticeableWait, now >= until ?? now else { return false }
            until = now + wait
            return true
        }
        if isNews {
            let remedy = settings.token == nil ? "; a token in HF_TOKEN has a higher limit" : ""
            let cause = reply.status == 429 ? "its rate limit is used up" + remedy : "it answered \(reply.status)"
            pacing.tell("waiting \(wait.rounded.inWords) for \(settings.endpoint.shown): \(cause)")
        }
        try await pacing.pause(wait)
        return true
    }

    /// The files in the repository's top folder, from the listing that comes in pages.
    private func topLevelFiles(of name: HubModelName, at commit: String) async throws -> [String] {
        struct Entry: Decodable {
            let type: String
            let path: String
        }
        var (place, names) = ("\(settings.endpoint)/api/models/\(name.repository)/tree/\(commit)", [String]())
        for _ in 0..<Self.mostPages {
            let reply = try await answer(to: place, about: name)
            guard let entries = try? JSONDecoder().decode([Entry].self, from: reply.body) else {
                throw HubError.unreadable(place: place, reason: "it is not a list of a model's files")
            }
            names += entries.filter { $0.type == "file" }.map(\.path)
            guard let link = reply.headers["link"]?.firstMatch(of: /<([^>]+)>\s*;\s*rel="?next/) else { return names }
            // A mirror passes on the address of the hub behind it, so only the cursor is taken.
            place = "\(place.prefix { $0 != "?" })\(link.1.drop { $0 != "?" })"
        }
        throw HubError.unreadable(place: place, reason: "the list of files has more than \(Self.mostPages) pages")
    }

    private func address(of file: String, in name: HubModelName, at commit: String) -> String {
        "\(settings.endpoint)/\(name.repository)/resolve/\(commit)/\(file)"
    }

    /// A successful reply, with retries.
    private func answer(to place: String, about name: HubModelName, isHead: Bool = false) async throws -> Reply {
        var course = retries(connections: 3)
        while true {
            do {
                let reply = try await reply(from: place, isHead: isHead)
                guard try await waited(after: reply, from: place, about: name, retries: &course) else { return reply }
            } catch let fault as TransportFault {
                try await pacing.pause(try course.wait(after: fault, at: settings.endpoint, jitter: pacing.jitter()))
            }
        }
    }

    /// One reply, after all redirections; for HEAD, the first that states hash and size.
    ///
    /// The hub redirects a renamed repository to its new name, a small file within itself (with its hash but no size), and a large file
    /// to a CDN (with both). A mirror may redirect anything to the hub.
    private func reply(from place: String, isHead: Bool = false, file: WebClient.Destination? = nil) async throws -> Reply {
        var url = place
        var linkedHash: String?
        for _ in 0..<Self.mostRedirections {
            var request = WebClient.Request(url: url, headers: ["User-Agent: autodidact", "Accept-Encoding: identity"])
            (request.isHead, request.idle, request.file) = (isHead, settings.patience, file)
            if let token = settings.token, isOwn(url), !WebAddress.isCleartext(url) {
                request.headers.append("Authorization: Bearer \(token.revealed)")
            }
            var reply = try await client.answer(to: request)
            // The ETag of a CDN is not the file's hash.
            linkedHash = linkedHash ?? reply.headers["x-linked-etag"]
            reply.headers["x-linked-etag"] = linkedHash
            // A CDN's refusal says nothing about the model or the token. The query is its signature, which stays out of messages.
            if !isOwn(url), [401, 403, 404].contains(reply.status), reply.headers["x-error-code"] == nil {
                throw HubError.refused(place: String(url.prefix { $0 != "?" }), status: reply.status, said: reply.hubMessage)
            }
            guard [301, 302, 303, 307, 308].contains(reply.status) else { return reply }
            if isHead, linkedHash != nil, reply.headers["x-linked-size"] != nil { return reply }
            guard let next = reply.location.flatMap({ Self.place($0, from: url) }) else {
                throw HubError.unreadable(place: place, reason: "it redirects without naming an address")
            }
            url = next
        }
        throw HubError.unreadable(place: place, reason: "it redirects more than \(Self.mostRedirections) times")
    }

    /// Whether an address is one of the hub itself.
    private func isOwn(_ url: String) -> Bool { Self.origin(of: url) != nil && Self.origin(of: url) == Self.origin(of: settings.endpoint) }

    private static func origin(of url: String) -> String? {
        guard let parts = URLComponents(string: url), let scheme = parts.scheme?.lowercased(), let host = parts.host else { return nil }
        return "\(scheme)://\(host.lowercased()):\(parts.port ?? (scheme == "https" ? 443 : 80))"
    }

    /// The target of a redirection; an absolute address is used unchanged, since it may be signed.
    private static func place(_ location: String, from url: String) -> String? {
        if WebAddress.schemes.contains(where: location.lowercased().hasPrefix) { return location }
        return URL(string: location, relativeTo: URL(string: url))?.absoluteString
    }
}
