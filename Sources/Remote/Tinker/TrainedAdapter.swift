public import Autodidact
public import Foundation
import LanguageModel
import Subprocess

/// The download of a run's trained adapter from a training service.
public enum TrainedAdapter {
    /// Writes the adapter of a state that a run has recorded into a folder, as PEFT reads it.
    ///
    /// The service loads the state into an adapter of its own, which is unloaded afterwards. No base model is needed here.
    /// - Parameters:
    ///   - key: Sent as `X-API-Key`, never unencrypted to another machine.
    ///   - folder: An existing, empty folder.
    ///   - keepsAdapters: As `TinkerOptions.keepsAdapters`.
    /// - Throws: `TinkerError`, or `CancellationError`.
    public static func fetch(
        _ snapshot: PolicySnapshot, from address: ServiceAddress, key: Secret?, to folder: URL, pacing: Pacing, keepsAdapters: Bool = false
    ) async throws {
        guard key == nil || !address.isCleartext else { throw TinkerError.keyInClear(url: address.url) }
        let transport = HTTPTransport(to: address.url, key: key)
        try await fetch(snapshot, from: address, over: transport, to: folder, pacing: pacing, keepsAdapters: keepsAdapters)
    }

    /// As `fetch`, over any transport, which is closed at the end.
    static func fetch(
        _ snapshot: PolicySnapshot, from address: ServiceAddress, over transport: any FileTransport, to folder: URL, pacing: Pacing,
        keepsAdapters: Bool = false
    ) async throws {
        let connection = TinkerConnection(to: address.url, over: transport, pacing: pacing)
        var opened: Session?
        let result: Result<Void, any Error>
        do {
            let state = try RemoteState(snapshot, url: address.url)
            let session = try await Session(at: address, over: connection, keepsAdapters: keepsAdapters)
            opened = session
            try await write(try await model(state, in: session), to: folder, by: connection, over: transport)
            result = .success(try AdapterFolder(folder: folder, url: address.url).complete())
        } catch { result = .failure(error) }
        // In a task of its own, so that the adapter is unloaded even if the caller is cancelled.
        let closing = Task { [opened] in if let opened { try await opened.close() } else { try await connection.close() } }
        do { try await closing.value } catch { pacing.tell("note: while closing the connection to \(address.url): \(error)") }
        try result.get()
    }

    /// A new adapter with the weights of a state.
    private static func model(_ state: RemoteState, in session: Session) async throws -> RemoteModel {
        guard state.isWhole, state.weights.baseModel == session.address.baseModel else {
            throw TinkerError.unusable(
                reason: "the run's weights belong to the base model '\(state.weights.baseModel)'; name the service that has that model")
        }
        return try await session.model(CreateModel.LoRA(rank: state.weights.rank, seed: 0), loading: state.place.path, optimizer: true)
    }

    /// Has the service write an adapter's files, and fetches them.
    private static func write(
        _ model: RemoteModel, to folder: URL, by connection: TinkerConnection, over transport: any FileTransport
    ) async throws {
        if let path = try await model.saveExternal(as: "export") {
            let place = try CheckpointPath(path, url: connection.url).request + "/external_weights_urls"
            let urls = try await connection.get(place, as: ExternalWeightsURLs.self).urls
            for (name, limit) in AdapterFolder.files {
                guard let url = urls[name] else {
                    throw TinkerError.unreadable(url: connection.place(place), field: "urls", reason: "\(name) is missing")
                }
                try await connection.download(url, to: folder.appendingPathComponent(name), limit: limit, over: transport)
            }
            return
        }
        let place = try CheckpointPath(try await model.saveForSampler(as: "export"), url: connection.url).request + "/archive"
        let archive = AdapterArchive(file: folder.appendingPathComponent("archive"), url: connection.url)
        let longest = AdapterFolder.files.reduce(0) { $0 + $1.limit }
        try await connection.download(try await connection.destination(of: place), to: archive.file, limit: longest, over: transport)
        try await archive.extract(AdapterFolder.files, to: folder)
        try FileManager.default.removeItem(at: archive.file)
    }
}

/// An adapter as some services hand it out: a tar file, compressed or not.
///
/// The system's `tar` reads it, one member at a time and to its output, so that no name in it can lead to a place on this machine.
struct AdapterArchive {
    let file: URL
    /// The service that it is from, for messages.
    let url: String
    private static let longestListing = 1 << 20

    /// Writes files into a folder, wherever they lie in the archive.
    ///
    /// - Parameter files: Their names, each with its maximum size in bytes.
    /// - Throws: `TinkerError`, including when one of them is missing.
    func extract(_ files: [(name: String, limit: Int)], to folder: URL) async throws {
        let listing = folder.appendingPathComponent("listing")
        try await tar(["-tf", file.path], to: IncomingFile(listing, limit: Self.longestListing))
        let members = String(decoding: try Data(contentsOf: listing), as: UTF8.self).split(separator: "\n").map(String.init)
        try FileManager.default.removeItem(at: listing)
        for (name, limit) in files {
            guard let member = members.first(where: { $0 == name || $0.hasSuffix("/" + name) }) else {
                throw unreadable("\(name) is missing")
            }
            try await tar(["-xOf", file.path, "--", member], to: IncomingFile(folder.appendingPathComponent(name), limit: limit))
        }
    }

    private func tar(_ arguments: [String], to output: IncomingFile) async throws {
        let status: TerminationStatus, said: String
        do {
            let result = try await run(
                .name("tar"), arguments: Arguments(arguments), input: .none, output: .sequence, error: .string(limit: Self.longestListing)
            ) { execution in
                for try await piece in execution.standardOutput { try output.append(Data(buffer: piece)) }
            }
            (status, said) = (result.terminationStatus, result.standardError)
        } catch let error as SubprocessError where error.code == .executableNotFound {
            throw TinkerError.unwritable(file: file.path, reason: "tar is needed to unpack it, but was not found; install tar")
        }
        try output.close()
        guard status.isSuccess else { throw unreadable("tar failed: \(said)") }
    }

    private func unreadable(_ reason: String) -> TinkerError { .unreadable(url: url, field: "the adapter's archive", reason: reason) }
}

/// An adapter's folder as a service has filled it, made into one that PEFT reads as it was meant.
struct AdapterFolder {
    /// The files of an adapter, each with its maximum size in bytes.
    static let files = [
        (name: LowRankAdapter.configurationFileName, limit: 1 << 20), (name: LowRankAdapter.fileName, limit: 64 << 30),
    ]
    private static let field = "target_modules"

    let folder: URL
    /// The service that it is from, for messages.
    let url: String

    /// Reads both files, and adds the target modules if the configuration lacks them: SkyRL leaves them out, and
    /// PEFT would take only some.
    ///
    /// - Throws: `TinkerError.unreadable` if the files are not an adapter.
    func complete() throws {
        let layers = try layers()
        let file = folder.appendingPathComponent(LowRankAdapter.configurationFileName)
        guard var fields = try? JSONSerialization.jsonObject(with: Data(contentsOf: file)) as? [String: Any] else {
            throw unreadable(file, "it is not a JSON object")
        }
        guard fields[Self.field] == nil || fields[Self.field] is NSNull else { return }
        fields[Self.field] = layers
        let options: JSONSerialization.WritingOptions = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        do { try JSONSerialization.data(withJSONObject: fields, options: options).write(to: file, options: .atomic) } catch {
            throw TinkerError.unwritable(file: file.path, reason: error.localizedDescription)
        }
    }

    /// The names of the layers that have factors.
    private func layers() throws -> [String] {
        let file = folder.appendingPathComponent(LowRankAdapter.fileName)
        let names: [String]
        do { names = try SafetensorsFile(file).tensorNames } catch { throw unreadable(file, "\(error)") }
        let layers = Set(names.compactMap { $0.firstMatch(of: /([^.]+)\.lora_[AB]\./).map { String($0.1) } })
        guard !layers.isEmpty else { throw unreadable(file, "it contains no LoRA weights") }
        return layers.sorted()
    }

    private func unreadable(_ file: URL, _ reason: String) -> TinkerError {
        .unreadable(url: url, field: file.lastPathComponent, reason: reason)
    }
}

/// The path of a checkpoint at a service: `tinker://MODEL/NAME`, or with the checkpoint's kind in between.
struct CheckpointPath: Sendable, Hashable {
    private let model: Substring
    private let checkpoint: Substring

    /// - Throws: `TinkerError.unreadable` if the path is malformed, or would lead elsewhere as part of a URL.
    init(_ path: String, url: String) throws(TinkerError) {
        guard let match = path.wholeMatch(of: /tinker:\/\/([A-Za-z0-9_:-]+)\/([A-Za-z0-9_.\/-]+)/), !path.contains("..") else {
            throw .unreadable(url: url, field: "path", reason: "'\(path)' is not a valid checkpoint path")
        }
        (model, checkpoint) = (match.1, match.2)
    }

    /// Its path in API requests.
    var request: String { "training_runs/\(model)/checkpoints/\(checkpoint)" }
}
