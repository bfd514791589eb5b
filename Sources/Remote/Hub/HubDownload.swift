import Autodidact
import Foundation
import LanguageModel
import Texts

/// A download of a model from the hub into the cache: its configuration, tokenizer files, chat templates and weights in safetensors.
///
/// An interrupted download resumes, now or at the next call, in any process: a file grows in `blobs/HASH.incomplete`, under the lock that
/// other tools take too, and is renamed once its size and hash match the hub's.
public struct HubDownload: Sendable {
    /// The progress of a download.
    public struct Progress: Sendable, Hashable {
        /// Bytes on disk, those of earlier calls included.
        public var present = 0
        /// Bytes that came in this call.
        public var received = 0
        /// All bytes of the model.
        public var total = 0

        /// All counts default to zero.
        public init(present: Int = 0, received: Int = 0, total: Int = 0) {
            (self.present, self.received, self.total) = (present, received, total)
        }
    }

    private static let textBytes = 64 << 20
    private static let megabyte = 1_000_000
    /// How long a silent hub may delay a model that is in the cache; huggingface_hub waits as long.
    private static let patienceWithCache = Duration.seconds(10)
    private let cache: HubCache
    private let settings: HubSettings
    private let pacing: Pacing
    private let tell: @Sendable (Progress) -> Void

    /// - Parameters:
    ///   - pacing: The timing of retries; its `tell` gets notes, such as on a long wait.
    ///   - tell: Gets the progress whenever data has arrived.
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
        try await fetch(name, selecting: .languageModel(isRead: isRead))
    }

    /// Downloads the weights of the newest commit of a name, and the selected small files.
    ///
    /// - Throws: `HubError`, or `CancellationError`.
    package func fetch(_ name: HubModelName, selecting selection: HubSelection) async throws -> HubSnapshot {
        try await fetch(name, selection, over: HubConnection(settings, pacing: pacing, retries: true))
    }

    /// Downloads the small files that a cached model may lack, such as its chat template.
    ///
    /// Another tool may have downloaded only some files. The model is usable without the hub, so each request is made once, and any
    /// failure becomes a note that names the files in doubt.
    ///
    /// - Throws: `CancellationError`.
    public func complete(_ snapshot: HubSnapshot) async throws {
        guard !snapshot.isSettled, let name = HubModelName(snapshot.name) else { return }
        var brief = settings
        brief.patience = min(settings.patience, Self.patienceWithCache)
        do {
            _ = try await fetch(name, .languageModel(isRead: false), over: HubConnection(brief, pacing: pacing, retries: false))
        } catch let error as HubError {
            let (files, areListed) = snapshot.uncachedFiles
            guard !files.isEmpty else { return }
            let affectsPrompts = files.contains { $0 == HubSnapshot.template || $0 == "tokenizer_config.json" }
            pacing.tell(
                "note: using the cached copy of '\(snapshot.repository)', because \(error.cause); "
                    + "it \(areListed ? "lacks" : "may lack") \(files.joined(separator: ", "))"
                    + (affectsPrompts ? ", so prompts may not use the model's chat template" : ""))
        }
    }

    private func fetch(_ name: HubModelName, _ selection: HubSelection, over hub: HubConnection) async throws -> HubSnapshot {
        defer { hub.close() }
        if settings.isOffline {
            let unknown = cache.snapshot(of: name)?.unknownFiles(among: selection.usual) ?? []
            let missing = cache.missingFiles(of: name, needing: selection.needed) + unknown, folder = cache.folder.path
            throw missing.isEmpty ? HubError.offline(name, cache: folder) : .partlyCached(name, missing: missing, cache: folder)
        }
        let (commit, names) = try await hub.files(of: name)
        let snapshot = HubSnapshot(repository: name.repository, commit: commit, in: cache)
        let part = Part(hub: hub, name: name, snapshot: snapshot)
        try check(names, of: name, needing: selection.needed)
        if names.contains(SafetensorsCollection.indexName), !snapshot.has(SafetensorsCollection.indexName) {
            // The index names the weight files.
            let index = try await hub.head(of: SafetensorsCollection.indexName, in: name, at: commit)
            try checkSize(of: index, of: name)
            _ = try await bring(index, of: part) { _, _ in }
        }
        let weights = try HubSnapshot.weights(listedIn: snapshot.folder, among: names.contains)
        if let missing = weights.first(where: { !names.contains($0) }) { throw HubError.incomplete(name, missing: [missing]) }
        // The files of a commit never change, so cached ones need no request.
        let heads = try await heads(of: (names.filter(selection.includes) + weights).filter { !snapshot.has($0) }, of: part)
        for head in heads where selection.includes(head.name) { try checkSize(of: head, of: name) }
        try checkSpace(for: heads, of: name)
        var progress = Progress(total: heads.reduce(0) { $0 + $1.size })
        let work = LongWork("downloading \(name)", of: max(1, progress.total / Self.megabyte), "MB")
        defer { work.end() }
        @Sendable func told(_ progress: Progress) {
            work.reach(progress.present / Self.megabyte)
            tell(progress)
        }
        var isChecked = false
        // The texts come first, in the order of `heads`.
        for head in heads {
            if !isChecked && weights.contains(head.name) {
                do { try selection.check(snapshot.folder) } catch {
                    let folder = snapshot.folder.path
                    throw HubError.unreadableModel(
                        name, reason: "\(error)".replacing(folder + "/", with: "").replacing(folder + ": ", with: ""))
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
        for usual in selection.usual where !names.contains(usual) { try writing(usual) { try snapshot.noteAbsence(of: usual) } }
        // A read-only cache that is up to date needs no writing.
        if cache.commit(of: name) != commit, !HubModelName.isCommit(name.reference) {
            let reference = cache.reference(name)
            try writing(reference.path) {
                try FileManager.default.createDirectory(at: reference.deletingLastPathComponent(), withIntermediateDirectories: true)
                try Data(commit.utf8).write(to: reference, options: .atomic)
            }
        }
        return snapshot
    }

    /// The model and commit that a file belongs to.
    private struct Part: Sendable {
        let hub: HubConnection
        let name: HubModelName
        let snapshot: HubSnapshot
    }

    /// Refuses a repository that no model can be made of.
    private func check(_ names: [String], of name: HubModelName, needing files: [String]) throws(HubError) {
        if names.contains("adapter_config.json") && !names.contains("config.json") {
            throw .unreadableModel(name, reason: "it is an adapter; pass its folder to --adapter, and its base model to --model")
        }
        if !names.contains(SafetensorsCollection.indexName) && !names.contains(SafetensorsCollection.fileName) {
            let other = names.filter { file in
                [".bin", ".pt", ".pth", ".h5", ".msgpack", ".gguf", ".safetensors"].contains(where: file.hasSuffix)
            }
            throw .noSafetensors(name, weights: other)
        }
        let missing = files.filter { !names.contains($0) }
        if missing == ["tokenizer.json"], let file = Conversion.tokenizerFiles.first(where: names.contains) {
            throw .otherTokenizer(name, file: file)
        }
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

    private func checkSize(of head: HubConnection.FileHead, of name: HubModelName) throws(HubError) {
        guard head.size > Self.textBytes else { return }
        throw .unreadableModel(name, reason: "\(head.name) has \(HubError.size(head.size)), which exceeds the size limit")
    }

    private func checkSpace(for heads: [HubConnection.FileHead], of name: HubModelName) throws {
        let needed = heads.reduce(0) { sum, head in
            let blob = blob(head, of: name)
            return sum + (size(of: blob) == nil ? head.size - min(head.size, size(of: incomplete(blob)) ?? 0) : 0)
        }
        try writing(cache.folder.path) { try FileManager.default.createDirectory(at: cache.folder, withIntermediateDirectories: true) }
        let system = try? FileManager.default.attributesOfFileSystem(forPath: cache.folder.path)
        guard let free = system?[.systemFreeSize] as? Int, free < needed else { return }
        throw HubError.noSpace(name, needed: needed, free: free, cache: cache.folder.path)
    }

    /// Called with a file's bytes on disk, and how many of them arrived in this call.
    private typealias Tell = @Sendable (_ present: Int, _ received: Int) -> Void

    /// Ensures that a file is cached and linked in the snapshot; returns the number of bytes downloaded.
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
            try files.createDirectory(at: link.deletingLastPathComponent(), withIntermediateDirectories: true)
            try removeIfDangling(link)
            let target = String(repeating: "../", count: 2 + head.name.count { $0 == "/" }) + "blobs/\(head.hash)"
            do { try files.createSymbolicLink(atPath: link.path, withDestinationPath: target) } catch {
                // Another process may have made the link since.
                guard size(of: link) != nil else { throw error }
            }
        }
        return received
    }

    /// Downloads a file, resuming a partial download; returns the number of bytes downloaded.
    private func download(_ head: HubConnection.FileHead, of part: Part, to blob: URL, tell: @escaping Tell) async throws -> Int {
        let place = "\(settings.endpoint)/\(part.name.repository)/\(head.name)"
        let growing = incomplete(blob), earlier = min(size(of: growing) ?? 0, head.size)
        var course = part.hub.retries(connections: 5), isFresh = false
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
                    // If the file is shorter than its stated size, there is nothing to resume.
                    if reply.status == 416 { throw TransportFault.cut("the file is shorter than its stated size") }
                    if try await part.hub.waited(after: reply, from: place, about: part.name, retries: &course) { continue }
                    guard size(of: growing) == head.size else { throw TransportFault.cut("the file is shorter than its stated size") }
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
            // The part from an earlier call may be the corrupt one.
            if isFresh { throw HubError.altered(place: place, stated: head.hash, found: found) }
        }
        try writing(blob.path) {
            // huggingface_hub links blobs to a store that all models share, from which they may have been deleted.
            try removeIfDangling(blob)
            try FileManager.default.moveItem(at: growing, to: blob)
        }
        return head.size - earlier
    }

    /// Takes the lock under which tools download a file, waiting while another process holds it.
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
            // On a file system without locks, the hash check detects damage from concurrent downloads.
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

    /// The size of a file, following links; nil if it does not exist.
    private func size(of file: URL) -> Int? {
        guard FileManager.default.fileExists(atPath: file.path) else { return nil }
        return (try? FileManager.default.attributesOfItem(atPath: file.resolvingSymlinksInPath().path))?[.size] as? Int
    }

    private func removeIfDangling(_ link: URL) throws {
        // Reading the destination fails for anything but a link.
        guard size(of: link) == nil, (try? FileManager.default.destinationOfSymbolicLink(atPath: link.path)) != nil else { return }
        try FileManager.default.removeItem(at: link)
    }

    /// Runs an operation on the cache's files, and converts system errors to `HubError`.
    private func writing<Result>(_ file: String, _ work: () throws -> Result) throws -> Result {
        do { return try work() } catch let error where !(error is CancellationError || error is HubError) {
            throw HubError.unwritable(file: file, reason: error.localizedDescription)
        }
    }
}
