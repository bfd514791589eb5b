import Autodidact
import HTTPTypes
import Synchronization
import WebServer

/// A hub in the manner of Hugging Face's on a free port of loopback, which keeps large files at another.
package final class FakeHub: Sendable {
    /// A model with its files at one commit.
    package struct Model: Sendable {
        package var commit: String
        package var files: [String: [UInt8]]
        /// The error that the hub answers with, as `GatedRepo`; nil where it shows the model.
        package var refusal: (status: Int, code: String)?

        package init(commit: String, files: [String: [UInt8]], refusal: (status: Int, code: String)? = nil) {
            (self.commit, self.files, self.refusal) = (commit, files, refusal)
        }
    }

    /// What somebody has asked for.
    package struct Question: Sendable, Hashable {
        package let method: String
        package let path: String
        package let token: String?
        package let range: String?
        /// Whether it was asked of the place of large files.
        package let isElsewhere: Bool
    }

    private struct State {
        var models: [String: Model] = [:]
        var questions: [Question] = []
        var cuts: [String: [Int]] = [:]
        var stated: [String: [UInt8]] = [:]
        var stalls: Set<String> = []
        var formerNames: [String: String] = [:]
        var secondsLimited: @Sendable () -> Int = { 0 }
    }

    /// The start of the paths to which requests for small files are redirected.
    package static let smallFiles = "/api/resolve-cache/models/"
    private static let largeFrom = 1 << 16
    private static let pageSize = 1000
    /// The files of which only the first half was sent so far.
    package let stalled = Recorder<String>()
    private let state = Mutex(State())
    private let gitBlob: @Sendable ([UInt8]) -> String

    /// - Parameter gitBlob: What git calls a file with this content.
    package init(gitBlob: @escaping @Sendable ([UInt8]) -> String) { self.gitBlob = gitBlob }

    /// Shows a model under a name, in place of what it showed before.
    package func publish(_ model: Model, as repository: String) { state.withLock { $0.models[repository] = model } }

    /// Redirects requests for a repository's former name to its present one.
    package func redirect(_ former: String, to repository: String) { state.withLock { $0.formerNames[former] = repository } }

    /// Answers 429 as long as the closure says that the rate limit lasts some seconds more.
    package func limit(_ seconds: @escaping @Sendable () -> Int) { state.withLock { $0.secondsLimited = seconds } }

    /// Cuts the next answers with this file after so many bytes, one after the other.
    package func cut(_ file: String, after bytes: Int...) { state.withLock { $0.cuts[file] = bytes } }

    /// States size and hash of other content than that of the file.
    package func state(_ content: [UInt8], of file: String) { state.withLock { $0.stated[file] = content } }

    /// Sends the first half of a file, and no more until whoever asked has left; or all of it again.
    package func stall(_ file: String, _ stalls: Bool = true) { state.withLock { $0.stalls = stalls ? [file] : [] } }

    /// What was asked since the last call.
    package func questions() -> [Question] {
        state.withLock { state in
            defer { state.questions = [] }
            return state.questions
        }
    }

    /// Does some work while the hub can be reached at the address that the work is given.
    package func serving<Result: Sendable>(_ work: @escaping @Sendable (String) async throws -> Result) async throws -> Result {
        var store = HTTPServer { [self] in try await answer($0, store: nil) }
        store.patience = .zero
        return try await store.serving { [self] place in
            var hub = HTTPServer { [self] in try await answer($0, store: "http://127.0.0.1:\(place)") }
            hub.patience = .zero
            return try await hub.serving { try await work("http://127.0.0.1:\($0)") }.result
        }.result
    }

    /// - Parameter store: Where large files are; nil there.
    private func answer(_ request: Request, store: String?) async throws -> Response {
        let path = request.head.path ?? "", fields = request.head.headerFields
        let question = Question(
            method: request.head.method.rawValue, path: path, token: fields[.authorization], range: fields[.range],
            isElsewhere: store == nil)
        state.withLock { $0.questions.append(question) }
        let seconds = state.withLock { $0.secondsLimited }()
        if seconds > 0, store != nil {
            return Response(status: .init(code: 429), headers: Self.fields(["RateLimit": "\"api\";r=0;t=\(seconds)"]))
        }
        if let (former, present) = state.withLock({ $0.formerNames }).first(where: { path.contains("/\($0.key)/") }) {
            return Response(status: .temporaryRedirect, headers: Self.fields(["Location": path.replacing(former, with: present)]))
        }
        var parts = path.prefix { $0 != "?" }.split(separator: "/").map(String.init)
        if path.hasPrefix(Self.smallFiles), parts.count > 6 { parts = Array(parts[3..<5]) + ["resolve"] + Array(parts[5...]) }
        let isList = parts.starts(with: ["api", "models"])
        let owned = isList ? parts.dropFirst(2) : parts[...]
        guard owned.count > 3, let model = state.withLock({ $0.models[owned.prefix(2).joined(separator: "/")] }) else {
            return refusal(question.token == nil ? 401 : 404, "RepoNotFound")
        }
        // Anybody may list the files of a gated model.
        if let refused = model.refusal, !isList || refused.code != "GatedRepo" { return refusal(refused.status, refused.code) }
        let revision = owned[owned.startIndex + 3]
        guard ["main", "v1", model.commit].contains(revision) else { return refusal(404, "RevisionNotFound") }
        if isList, owned[owned.startIndex + 2] == "tree" {
            let start = path.split(separator: "cursor=").dropFirst().first.flatMap { Int($0) } ?? 0
            let page = model.files.keys.sorted().dropFirst(start).prefix(Self.pageSize).map { #"{"type":"file","path":"\#($0)"}"# }
            let next = "<\(path.prefix { $0 != "?" })?cursor=\(start + Self.pageSize)>; rel=\"next\""
            let headers = Self.fields(start + Self.pageSize < model.files.count ? ["Link": next] : [:])
            return Response(status: .ok, headers: headers, body: ResponseBody(Array("[\(page.joined(separator: ","))]".utf8)))
        }
        if isList {
            let files = model.files.keys.sorted().prefix(Self.pageSize).map { #"{"rfilename":"\#($0)"}"# }.joined(separator: ",")
            return Response(status: .ok, body: ResponseBody(Array(#"{"sha":"\#(model.commit)","siblings":[\#(files)]}"#.utf8)))
        }
        let name = owned.dropFirst(4).joined(separator: "/")
        guard let content = model.files[name] else { return refusal(404, "EntryNotFound") }
        return try await answer(with: content, of: name, commit: model.commit, to: question, store: store)
    }

    private func answer(
        with content: [UInt8], of name: String, commit: String, to question: Question, store: String?
    ) async throws -> Response {
        let stated = state.withLock { $0.stated[name] } ?? content
        let isLarge = content.count >= Self.largeFrom
        let hash = isLarge ? ContentHash.hexadecimal(of: stated) : gitBlob(stated)
        var headers = Self.fields(["ETag": "\"\(hash)\"", "X-Repo-Commit": commit])
        if isLarge, let store {
            let linked = ["ETag": "\"other\"", "X-Linked-Etag": "\"\(hash)\"", "X-Linked-Size": "\(stated.count)"]
            headers = Self.fields(linked.merging(["Location": store + question.path, "X-Repo-Commit": commit]) { $1 })
            return Response(status: .found, headers: headers)
        }
        if !isLarge, !question.path.hasPrefix(Self.smallFiles) {
            // As on huggingface.co: a relative address and the hash, but no size.
            let place = Self.smallFiles + question.path.dropFirst().replacing("/resolve/", with: "/", maxReplacements: 1)
            headers = Self.fields(["Location": "\(place)?etag=%22\(hash)%22", "X-Linked-ETag": "\"\(hash)\"", "X-Repo-Commit": commit])
            return Response(status: .temporaryRedirect, headers: headers, body: ResponseBody(Array("Temporary Redirect.".utf8)))
        }
        if question.method == "HEAD" { return Response(status: .ok, headers: headers, body: ResponseBody(stated)) }
        let start = question.range.flatMap { Int($0.dropFirst("bytes=".count).dropLast()) } ?? 0
        guard start == 0 || start < content.count else { return Response(status: .rangeNotSatisfiable) }
        if start > 0 { headers[.contentRange] = "bytes \(start)-\(content.count - 1)/\(content.count)" }
        let rest = Array(content[start...])
        let (cut, stalls) = state.withLock { state in
            (state.cuts[name]?.isEmpty == false ? state.cuts[name]?.removeFirst() : nil, state.stalls.contains(name))
        }
        return Response(
            status: start > 0 ? .partialContent : .ok, headers: headers,
            body: ResponseBody(length: rest.count) { [stalled] write in
                try await write(Array(rest.prefix(cut ?? (stalls ? rest.count / 2 : rest.count))))
                if cut != nil { throw Cut() }
                if stalls { stalled.record(name) }
                while stalls { try await Task.sleep(for: .seconds(3600)) }
            })
    }

    private func refusal(_ status: Int, _ code: String) -> Response {
        Response(status: .init(code: status), headers: Self.fields(["X-Error-Code": code]))
    }

    private static func fields(_ values: [String: String]) -> HTTPFields {
        HTTPFields(values.compactMap { name, value in HTTPField.Name(name).map { HTTPField(name: $0, value: value) } })
    }

    private struct Cut: Error {}
}
