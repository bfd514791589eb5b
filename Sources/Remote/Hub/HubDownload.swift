import Autodidact
import Foundation
import LanguageModel
import Texts

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Brings a model from the hub into the cache: the JSON files that describe it, its chat template, and its weights in safetensors.
///
/// What is cut goes on where it stopped, now or at the next call, by whatever process: a file grows in `blobs/HASH.incomplete`, under the
/// lock that other tools take too, and gets its name once size and hash are the hub's.
public struct HubDownload: Sendable {
    /// How far it has come.
    public struct Progress: Sendable, Hashable {
        /// Bytes that are here, those of earlier calls included.
        public var present = 0
        /// Bytes that came in this call.
        public var received = 0
        /// All bytes of the model.
        public var total = 0

        /// Nothing yet, of nothing, unless given.
        public init(present: Int = 0, received: Int = 0, total: Int = 0) {
            (self.present, self.received, self.total) = (present, received, total)
        }
    }

    private static let textBytes = 64 << 20
    private static let megabyte = 1_000_000
    private let cache: HubCache
    private let settings: HubSettings
    private let pacing: Pacing
    private let tell: @Sendable (Progress) -> Void

    /// - Parameters:
    ///   - pacing: How long is waited before something is tried again; its `tell` gets a line where another process is waited for.
    ///   - tell: Gets the progress whenever something has come.
    public init(
        into cache: HubCache, settings: HubSettings, pacing: Pacing, tell: @escaping @Sendable (Progress) -> Void = { _ in }
    ) {
        (self.cache, self.settings, self.pacing, self.tell) = (cache, settings, pacing, tell)
    }

    /// The files of the newest commit of a name, which are in the cache from then on.
    ///
    /// - Parameter isRead: Whether a model that cannot be read here is refused before its weights are downloaded.
    /// - Throws: `HubError`, or `CancellationError`.
    public func fetch(_ name: HubModelName, isRead: Bool = true) async throws -> HubSnapshot {
        if settings.isOffline { throw HubError.offline(name, cache: cache.folder.path) }
        let hub = HubConnection(settings, pacing: pacing)
        defer { hub.close() }
        let (commit, names) = try await hub.files(of: name)
        let snapshot = HubSnapshot(repository: name.repository, commit: commit, in: cache)
        let part = Part(hub: hub, name: name, snapshot: snapshot)
        try check(names, of: name)
        if names.contains(SafetensorsCollection.indexName) {
            // It says which files the weights are.
            _ = try await bring(try await hub.head(of: SafetensorsCollection.indexName, in: name, at: commit), of: part) { _, _ in }
        }
        let weights = try HubSnapshot.weights(listedIn: snapshot.folder, among: names.contains)
        if let missing = weights.first(where: { !names.contains($0) }) { throw HubError.incomplete(name, missing: [missing]) }
        let heads = try await heads(of: names.filter(HubFile.isText) + weights, of: part)
        try checkSpace(for: heads, of: name)
        var progress = Progress(total: heads.reduce(0) { $0 + $1.size })
        let work = LongWork("downloading \(name)", of: max(1, progress.total / Self.megabyte), "MB")
        defer { work.end() }
        @Sendable func told(_ progress: Progress) {
            work.reach(progress.present / Self.megabyte)
            tell(progress)
        }
        var isChecked = !isRead
        // The texts come first, in the order of `heads`.
        for head in heads {
            if !isChecked && weights.contains(head.name) {
                let file = snapshot.folder.appendingPathComponent("config.json")
                do { _ = try ModelConfiguration.load(from: file) } catch {
                    throw HubError.unreadableModel(name, reason: "\(error)".replacing(file.path, with: file.lastPathComponent))
                }
                isChecked = true
            }
            let before = progress
            @Sendable func reached(_ present: Int, _ received: Int) -> Progress {
                Progress(present: before.present + present, received: before.received + received, total: before.total)
            }
            let received = try await bring(head, of: part) { told(reached($0, $1)) }
            progress = reached(head.size, received)
            told(progress)
        }
        for usual in HubSnapshot.usual where !names.contains(usual) { try writing(usual) { try snapshot.noteAbsence(of: usual) } }
        if !HubModelName.isCommit(name.reference) {
            let reference = cache.reference(name)
            try writing(reference.path) {
                try FileManager.default.createDirectory(at: reference.deletingLastPathComponent(), withIntermediateDirectories: true)
                try Data(commit.utf8).write(to: reference, options: .atomic)
            }
        }
        return snapshot
    }

    /// What a file belongs to.
    private struct Part: Sendable {
        let hub: HubConnection
        let name: HubModelName
        let snapshot: HubSnapshot
    }

    /// Refuses a repository that no model can be made of.
    private func check(_ names: [String], of name: HubModelName) throws(HubError) {
        if names.contains("adapter_config.json") && !names.contains("config.json") {
            throw .unreadableModel(name, reason: "it is an adapter; give its folder to --adapter, beside the --model that it belongs to")
        }
        if !names.contains(SafetensorsCollection.indexName) && !names.contains(SafetensorsCollection.fileName) {
            let other = names.filter { file in
                [".bin", ".pt", ".pth", ".h5", ".msgpack", ".gguf", ".safetensors"].contains(where: file.hasSuffix)
            }
            throw .noSafetensors(name, weights: other)
        }
        let missing = ["config.json", "tokenizer.json"].filter { !names.contains($0) }
        guard missing.isEmpty else { throw .incomplete(name, missing: missing) }
    }

    /// Sizes and hashes, in the order of the names.
    private func heads(of names: [String], of part: Part) async throws -> [HubConnection.FileHead] {
        try await withThrowingTaskGroup(of: (Int, HubConnection.FileHead).self) { group in
            for (place, name) in names.enumerated() {
                group.addTask { (place, try await part.hub.head(of: name, in: part.name, at: part.snapshot.commit)) }
            }
            return try await group.reduce(into: []) { $0.append($1) }.sorted { $0.0 < $1.0 }.map(\.1)
        }
    }

    private func checkSpace(for heads: [HubConnection.FileHead], of name: HubModelName) throws {
        if let text = heads.first(where: { HubFile.isText($0.name) && $0.size > Self.textBytes }) {
            throw HubError.unreadableModel(name, reason: "\(text.name) has \(HubError.size(text.size)), more than is read")
        }
        let needed = heads.reduce(0) { sum, head in
            let blob = blob(head, of: name)
            return sum + (size(of: blob) == nil ? head.size - min(head.size, size(of: incomplete(blob)) ?? 0) : 0)
        }
        try writing(cache.folder.path) { try FileManager.default.createDirectory(at: cache.folder, withIntermediateDirectories: true) }
        let system = try? FileManager.default.attributesOfFileSystem(forPath: cache.folder.path)
        guard let free = system?[.systemFreeSize] as? Int, free < needed else { return }
        throw HubError.noSpace(name, needed: needed, free: free, cache: cache.folder.path)
    }

    /// Told how many bytes of a file are there, and how many of them came in this call.
    private typealias Tell = @Sendable (_ present: Int, _ received: Int) -> Void

    /// Sees that a file is there, under its name in the snapshot; returns how many bytes came.
    private func bring(_ head: HubConnection.FileHead, of part: Part, tell: @escaping Tell) async throws -> Int {
        let blob = blob(head, of: part.name)
        var received = 0
        if size(of: blob) == nil {
            let lock = try await lock(head, of: part.name)
            defer { try? lock.close() }  // Closing gives the lock back, and nothing was written.
            if size(of: blob) == nil { received = try await download(head, of: part, to: blob, tell: tell) }
        }
        let link = part.snapshot.folder.appendingPathComponent(head.name)
        try writing(link.path) {
            let files = FileManager.default
            try files.createDirectory(at: part.snapshot.folder, withIntermediateDirectories: true)
            // One that leads to nothing is in the way.
            if (try? files.destinationOfSymbolicLink(atPath: link.path)) != nil, size(of: link) == nil { try files.removeItem(at: link) }
            if size(of: link) == nil { try files.createSymbolicLink(atPath: link.path, withDestinationPath: "../../blobs/\(head.hash)") }
        }
        return received
    }

    /// Downloads a file, going on with what is there of it; returns how many bytes came.
    private func download(_ head: HubConnection.FileHead, of part: Part, to blob: URL, tell: @escaping Tell) async throws -> Int {
        let place = "\(settings.endpoint)/\(part.name.repository)/\(head.name)"
        let growing = incomplete(blob), earlier = min(size(of: growing) ?? 0, head.size)
        var course = HubRetries(attempts: 5), isFresh = false
        while true {
            var present = size(of: growing) ?? 0
            if present > head.size { present = 0 }
            if present == 0 { isFresh = true }
            if present < head.size || present == 0 {
                let start = present
                do {
                    let reply = try await part.hub.fetch(head, of: part.name, at: part.snapshot.commit, to: growing, present: start) {
                        tell($0, max(0, $0 - earlier))
                    }
                    // Where the file ends before its stated end, there is nothing to go on with.
                    if reply.status == 416 { throw TransportFault.cut("the file ended before its end") }
                    let wait = try course.wait(after: reply, from: place, about: part.name, settings: settings, jitter: pacing.jitter())
                    if let wait {
                        try await pacing.pause(wait)
                        continue
                    }
                    guard size(of: growing) == head.size else { throw TransportFault.cut("the file ended before its end") }
                } catch let fault as TransportFault {
                    if (size(of: growing) ?? 0) > start { course.succeed() }
                    try await pacing.pause(try course.wait(after: fault, at: settings.endpoint, jitter: pacing.jitter()))
                    continue
                } catch TinkerError.unwritable(let file, let reason) {
                    throw HubError.unwritable(file: file, reason: reason)
                }
            }
            let found = try writing(growing.path) { try FileHash.hash(of: growing, like: head.hash) }
            if found == head.hash { break }
            try writing(growing.path) { try FileManager.default.removeItem(at: growing) }
            // What an earlier call has left may be what is wrong.
            if isFresh { throw HubError.altered(place: place, stated: head.hash, found: found) }
        }
        try writing(blob.path) { try FileManager.default.moveItem(at: growing, to: blob) }
        return head.size - earlier
    }

    /// The lock under which tools download a file, once nobody else has it.
    private func lock(_ head: HubConnection.FileHead, of name: HubModelName) async throws -> FileHandle {
        let place = cache.place(of: name.repository)
        let file = cache.folder.appendingPathComponent(".locks/\(place.lastPathComponent)/\(head.hash).lock")
        let handle = try writing(file.path) {
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try FileManager.default.createDirectory(at: place.appendingPathComponent("blobs"), withIntermediateDirectories: true)
            if size(of: file) == nil { try Data().write(to: file) }
            return try FileHandle(forUpdating: file)
        }
        var isTold = false
        while flock(handle.fileDescriptor, LOCK_EX | LOCK_NB) != 0 {
            // Where a file system has no locks, a hash tells what two at once have made.
            guard errno == EWOULDBLOCK || errno == EINTR else { break }
            if !isTold { pacing.tell("waiting for another process that downloads \(head.name) of \(name)") }
            isTold = true
            try await pacing.pause(.milliseconds(250))
        }
        return handle
    }

    private func blob(_ head: HubConnection.FileHead, of name: HubModelName) -> URL {
        cache.place(of: name.repository).appendingPathComponent("blobs").appendingPathComponent(head.hash)
    }

    private func incomplete(_ blob: URL) -> URL { blob.appendingPathExtension("incomplete") }

    /// The bytes of a file, whatever links lead to it; nil where there is none.
    private func size(of file: URL) -> Int? {
        (try? FileManager.default.attributesOfItem(atPath: file.resolvingSymlinksInPath().path))?[.size] as? Int
    }

    /// Does something with the cache's files; what the system says against it becomes ours.
    private func writing<Result>(_ file: String, _ work: () throws -> Result) throws -> Result {
        do { return try work() } catch let error where !(error is CancellationError || error is HubError) {
            throw HubError.unwritable(file: file, reason: error.localizedDescription)
        }
    }
}

/// Asks a hub, and whoever it sends to for large files.
///
/// The token goes to the hub's own host alone, and to another machine only over a connection that others cannot read.
struct HubConnection: Sendable {
    private static let mostRedirections = 10

    let settings: HubSettings
    private let pacing: Pacing
    private let client = WebClient(connections: 8)

    init(_ settings: HubSettings, pacing: Pacing) { (self.settings, self.pacing) = (settings, pacing) }

    func close() { client.close() }

    /// What the hub says of a file of a commit.
    struct FileHead: Sendable {
        let name: String
        /// SHA-256, or what git calls it.
        let hash: String
        let size: Int
    }

    /// The commit and the names of the files of a model.
    func files(of name: HubModelName) async throws -> (commit: String, names: [String]) {
        // A branch may have slashes in its name.
        let revision = name.reference.replacing("/", with: "%2F")
        let place = "\(settings.endpoint)/api/models/\(name.repository)/revision/\(revision)"
        let reply = try await answer(to: place, about: name)
        return try Self.listing(reply.body, from: place)
    }

    /// What a hub says of the files of a model.
    static func listing(_ answer: Data, from place: String) throws(HubError) -> (commit: String, names: [String]) {
        struct Listing: Decodable {
            struct File: Decodable { let rfilename: String }
            let sha: String
            let siblings: [File]
        }
        guard let listing = try? JSONDecoder().decode(Listing.self, from: answer), HubModelName.isCommit(listing.sha) else {
            throw .unreadable(place: place, reason: "it is no list of a model's files")
        }
        return (listing.sha, listing.siblings.map(\.rfilename))
    }

    /// Size and hash of a file.
    func head(of file: String, in name: HubModelName, at commit: String) async throws -> FileHead {
        let place = address(of: file, in: name, at: commit)
        let reply = try await answer(to: place, about: name, isHead: true)
        // A large file lies elsewhere, and the hub says what it is; of others it is the answer itself that is described.
        let tag = reply.headers["x-linked-etag"] ?? reply.headers["etag"] ?? ""
        let hash = String((tag.hasPrefix("W/") ? tag.dropFirst(2) : tag[...]).filter { $0 != "\"" })
        let length = reply.headers["x-linked-size"] ?? (reply.status == 200 ? reply.headers["content-length"] : nil)
        guard let size = length.flatMap({ Int($0) }), size >= 0, [40, 64].contains(hash.utf8.count), HubFile.isHexadecimal(hash) else {
            throw HubError.unreadable(place: place, reason: "it does not say size and hash of the file")
        }
        return FileHead(name: file, hash: hash, size: size)
    }

    /// Writes a file's bytes from `present` on.
    ///
    /// - Throws: `TransportFault` where the connection fails: what has come is in the file.
    func fetch(
        _ file: FileHead, of name: HubModelName, at commit: String, to place: URL, present: Int, tell: @escaping @Sendable (Int) -> Void
    ) async throws -> Reply {
        let destination = WebClient.Destination(place: place, limit: file.size, present: present, tell: tell)
        return try await reply(from: address(of: file.name, in: name, at: commit), file: destination)
    }

    private func address(of file: String, in name: HubModelName, at commit: String) -> String {
        "\(settings.endpoint)/\(name.repository)/resolve/\(commit)/\(file)"
    }

    /// A whole answer, asked for again where that may help.
    private func answer(to place: String, about name: HubModelName, isHead: Bool = false) async throws -> Reply {
        var course = HubRetries(attempts: 3)
        while true {
            do {
                let reply = try await reply(from: place, isHead: isHead)
                if let wait = try course.wait(after: reply, from: place, about: name, settings: settings, jitter: pacing.jitter()) {
                    try await pacing.pause(wait)
                    continue
                }
                return reply
            } catch let fault as TransportFault {
                try await pacing.pause(try course.wait(after: fault, at: settings.endpoint, jitter: pacing.jitter()))
            }
        }
    }

    /// One answer, after all redirections; for HEAD, the first that states hash and size, or the last before another host.
    private func reply(from place: String, isHead: Bool = false, file: WebClient.Destination? = nil) async throws -> Reply {
        var url = place
        for _ in 0..<Self.mostRedirections {
            var request = WebClient.Request(url: url, headers: ["User-Agent: autodidact", "Accept-Encoding: identity"])
            (request.isHead, request.idle, request.file) = (isHead, settings.patience, file)
            if let token = settings.token, isOwn(url), !WebPlace.isInClear(url) {
                request.headers.append("Authorization: Bearer \(token.revealed)")
            }
            let reply = try await client.answer(to: request)
            guard [301, 302, 303, 307, 308].contains(reply.status), let next = reply.location.flatMap({ Self.place($0, from: url) }) else {
                return reply
            }
            // The hub redirects a small file within itself and states only its hash; the size is in the reply at the new address.
            let describesFile = reply.headers["x-linked-etag"] != nil && reply.headers["x-linked-size"] != nil
            if isHead && (describesFile || !isOwn(next)) { return reply }
            url = next
        }
        throw HubError.unreadable(place: place, reason: "it leads from one place to the next without an end")
    }

    /// Whether an address is one of the hub itself.
    private func isOwn(_ url: String) -> Bool { Self.origin(of: url) != nil && Self.origin(of: url) == Self.origin(of: settings.endpoint) }

    private static func origin(of url: String) -> String? {
        guard let parts = URLComponents(string: url), let scheme = parts.scheme?.lowercased(), let host = parts.host else { return nil }
        return "\(scheme)://\(host.lowercased()):\(parts.port ?? (scheme == "https" ? 443 : 80))"
    }

    /// Where a redirection leads; a whole address is taken as it stands, since it may be signed.
    private static func place(_ location: String, from url: String) -> String? {
        if WebPlace.schemes.contains(where: location.lowercased().hasPrefix) { return location }
        return URL(string: location, relativeTo: URL(string: url))?.absoluteString
    }
}

/// How often a request is made again that came to nothing: a pure value.
struct HubRetries {
    /// How many in a row may come to nothing.
    let attempts: Int
    private var failures = 0
    private var backoff = Backoff()

    init(attempts: Int) { self.attempts = attempts }

    /// Forgets failures: something has come.
    mutating func succeed() { self = HubRetries(attempts: attempts) }

    /// The wait before the next attempt.
    ///
    /// - Throws: `HubError.unreachable` where it has been tried often enough.
    mutating func wait(after fault: TransportFault, at hub: String, jitter: Double) throws -> Duration {
        failures += 1
        let reason =
            switch fault {
            case .impossible(let reason), .notSent(let reason), .cut(let reason): reason
            case .timedOut(let limit): "nothing came within \(limit.inWords)"
            case .tooLong(let bytes): "the answer has more than \(bytes) bytes"
            }
        var isLasting = false
        if case .impossible = fault { isLasting = true }
        guard failures < attempts, !isLasting else { throw HubError.unreachable(hub: hub, reason: reason) }
        return backoff.next(asked: nil, jitter: jitter)
    }

    /// The wait before the next attempt; nil where the answer is one to take.
    ///
    /// - Throws: `HubError` for a refusal.
    mutating func wait(
        after reply: Reply, from place: String, about name: HubModelName, settings: HubSettings, jitter: Double
    ) throws -> Duration? {
        let said = reply.headers["x-error-message"] ?? ""
        let hub = settings.endpoint, hasToken = settings.token != nil
        switch (reply.status, reply.headers["x-error-code"]) {
        case (200..<400, _): return nil
        case (_, "GatedRepo"): throw HubError.gated(name, hub: hub, hasToken: hasToken)
        case (_, "RevisionNotFound"): throw HubError.unknownRevision(name, hub: hub)
        // Whoever may not see a model is not told whether there is one.
        case (401, _) where hasToken && reply.headers["x-error-code"] != "RepoNotFound": throw HubError.refusedToken(hub: hub)
        case (401, _), (404, _): throw HubError.unknown(name, hub: hub, hasToken: hasToken)
        case (408, _), (425, _), (429, _), (500..., _):
            failures += 1
            guard failures < attempts else { throw HubError.refused(place: place, status: reply.status, said: said) }
            return backoff.next(asked: reply.retryAfter, jitter: jitter)
        default: throw HubError.refused(place: place, status: reply.status, said: said)
        }
    }
}
