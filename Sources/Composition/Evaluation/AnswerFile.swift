import Autodidact
package import Foundation
import Remote
import RunStore
import Synchronization
import Texts

/// A cache of the endpoint answers of unfinished work, which were paid for and need not be requested again.
///
/// The file is in the user's cache folder. It is created with the first answer, and deleted when the work has a result.
package struct AnswerFile: Sendable {
    /// The cached answers, to which new ones are added.
    let answers: KeptAnswers
    /// The number of answers of an earlier attempt that is not being resumed; they stay in the file until there is a result.
    private(set) var unused = 0
    private let writer: Writer

    /// A cache that gets its file later, from `open(at:)`.
    init(warn: @escaping @Sendable (String) -> Void = { _ in }) {
        let writer = Writer(warn: warn)
        (self.writer, answers) = (writer, KeptAnswers([], write: writer.write))
    }

    /// The file for these models and this task; the answers of an earlier attempt are loaded if `isResumed`.
    ///
    /// - Throws: Foundation's error if the cache cannot be used.
    init(of models: [String], on task: String, isResumed: Bool, caches: URL? = nil) throws {
        self.init()
        let count = try open(at: try Self.url(of: models, on: task, caches: caches), isResumed: isResumed)
        unused = isResumed ? 0 : count
    }

    /// The place of the file for these models and this task in the user's cache.
    package static func url(of models: [String], on task: String, caches: URL? = nil) throws -> URL {
        let caches = try caches ?? FileManager.default.url(for: .cachesDirectory, in: .userDomainMask, appropriateFor: nil, create: false)
        let name = ContentHash.hexadecimal(of: (models + [task]).joined(separator: "\n")).prefix(16)
        return caches.appendingPathComponent("autodidact/answers/\(name).jsonl")
    }

    /// The file of a run, which another attempt with the same models, task and settings finds again.
    static func url(of manifest: RunManifest) throws -> URL {
        // Earlier releases named their files without these settings.
        let added: [(text: String, replacement: String)] = [
            (#""frozenShare":0,"optimizer":"adamw","#, ""), (#""quantized":false,"#, ""), (#","vocabularyTolerance":0}"#, "}"),
            (#""miniBatches":1,"#, ""), (#""endsLoops":false,"#, ""), (#""quantizedCache":false,"#, ""),
            (#""screensVocabulary":false,"#, ""),
        ]
        let settings = added.reduce(manifest.settings) { $0.replacing($1.text, with: $1.replacement) }
        let work = [manifest.recipe, manifest.taskFile?.contentHash ?? manifest.task, settings].joined(separator: "\n")
        return try url(of: [manifest.model, manifest.teacher ?? ""], on: work)
    }

    /// Whether it has a file.
    var isOpen: Bool { writer.url != nil }

    /// Writes all further answers to a file, and returns the number of those that it holds already.
    @discardableResult
    package func open(at url: URL, isResumed: Bool = true) throws -> Int {
        let isThere = FileManager.default.fileExists(atPath: url.path)
        // A kill may have cut the last line within a character.
        let lines = isThere ? String(decoding: try Data(contentsOf: url), as: UTF8.self).split(separator: "\n") : []
        if isResumed { answers.add(lines) }
        writer.url = url
        return lines.count
    }

    /// Deletes the file, once the work has a result.
    package func remove() throws { try writer.remove() }

    /// The cache for the endpoints among these models; nil if there is none.
    ///
    /// - Parameter work: Names the work and its problems, so that only the same work resumes from the file.
    /// - Throws: `BadInput` if `isResumed` would have no effect, or the errors of `init`.
    static func open(for work: String, by models: [ModelName], isResumed: Bool, notify: (String) -> Void) throws -> AnswerFile? {
        let endpoints = models.filter { $0.place == .endpoint }.map(\.name)
        if endpoints.isEmpty && isResumed { throw BadInput("--resume would have no effect: no model here is at an endpoint") }
        // A model that is compared with itself must answer twice.
        guard !endpoints.isEmpty, Set(endpoints).count == endpoints.count else { return nil }
        let file = try AnswerFile(of: endpoints, on: work, isResumed: isResumed)
        if file.unused > 0 {
            notify(
                "note: \(counted(file.unused, "answer")) of the endpoint, kept from an interrupted attempt, would be requested again; "
                    + "the same command with --resume reuses them")
        }
        return file
    }

    /// Performs the work and deletes the file; if the work fails, keeps the file and reports how to resume.
    static func keeping<Result>(_ file: AnswerFile?, notify: (String) -> Void, _ work: () async throws -> Result) async throws -> Result {
        let result: Result
        do {
            result = try await work()
        } catch {
            if let note = file?.note(after: error) { notify(note) }
            throw error
        }
        try file?.writer.remove()
        return result
    }

    /// A note on how to resume after an error; nil if no answer was cached, or the token budget ran out as planned.
    private func note(after error: any Error) -> String? {
        guard answers.count > 0, !EvaluationBudget.isSpent(error) else { return nil }
        let kept = counted(answers.count, "answer") + " of the endpoint"
        return writer.failure.map { "warning: \(kept) could not be kept: \($0)" }
            ?? "note: kept \(kept); the same command with --resume continues from there"
    }

    private final class Writer: Sendable {
        private struct State {
            var url: URL?
            var file: AppendedFile?
            var failure: String?
        }

        private let warn: @Sendable (String) -> Void
        private let state = Mutex(State())

        init(warn: @escaping @Sendable (String) -> Void) { self.warn = warn }

        var url: URL? {
            get { state.withLock { $0.url } }
            set { state.withLock { $0.url = newValue } }
        }

        /// The error that stopped the writing; nil if all writes succeeded.
        var failure: String? { state.withLock { $0.failure } }

        @Sendable func write(_ line: String) {
            state.withLock { state in
                guard state.failure == nil, let url = state.url else { return }
                do {
                    if state.file == nil {
                        // A model's answers are private to the user.
                        try FileManager.default.createDirectory(
                            at: url.deletingLastPathComponent(), withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
                        state.file = try AppendedFile(url.path)
                    }
                    // The last line of a killed process may lack its line break.
                    try state.file?.append(Data(("\n" + line).utf8))
                } catch {
                    state.failure = "\(error)"
                    warn("warning: paid answers cannot be kept for a resumption: \(error)")
                }
            }
        }

        func remove() throws {
            if let url, FileManager.default.fileExists(atPath: url.path) { try FileManager.default.removeItem(at: url) }
        }
    }
}
