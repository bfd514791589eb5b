import Autodidact
import Embeddings
import Foundation
import HTTPTypes
import RunStore
import Synchronization
import TestSupport
import Testing
import Texts
import WebServer

@testable import Learning
@testable import Serving

/// A server that learns, without sockets and training: the real routes, journal and store, and a model that always says the same.
final class SupportBot {
    /// A response, read to its end.
    struct Reply {
        let status: Int
        let headers: HTTPFields
        let body: String

        /// The value at a path of names and indices; null if there is none.
        subscript(path: String...) -> JSONNode { at(path) }

        func at(_ path: [String]) -> JSONNode {
            path.reduce((try? JSONNode.read(body)) ?? .null) { node, name in
                if let place = Int(name), node.items.indices.contains(place) { node.items[place] } else { node[[name]] ?? .null }
            }
        }

        var text: String { self["choices", "0", "message", "content"].plain }
        var id: String { self["id"].plain }
        var isFromMemory: Bool { self["memory"] != .null }
    }

    static let modelsAnswer = "No idea."

    let folder: URL
    let clock = ManualClock()
    let engine = ScriptedEngine(contextLength: 4000, saying: modelsAnswer, calls: .tagged)
    var isPrivate = false
    var options = ServerOptions()
    var token: Secret?
    private var running: (journal: LiveJournal, responder: APIResponder<ScriptedEngine>)?

    init(in folder: URL) { self.folder = folder }

    /// Runs a test on a new store.
    static func with(isPrivate: Bool = false, byMeaning: Bool = false, _ body: (SupportBot) async throws -> Void) async throws {
        try await withTemporaryFolder { folder in
            let bot = SupportBot(in: folder)
            (bot.isPrivate, bot.options.encoder) = (isPrivate, byMeaning ? WordEncoder() : nil)
            try await bot.restart()
            try await body(bot)
        }
    }

    var journal: LiveJournal { get throws { try #require(running).journal } }

    /// Starts on the store as it is, with the present options.
    func restart() async throws {
        try await running?.journal.flush()
        running = nil
        var (store, meanings): (UseStore, MeaningSearch?) = (try UseStore(folder: folder), nil)
        try store.train(onlyOnOwnersEntries: isPrivate)
        if let encoder = options.encoder {
            let changes = MeaningSearch.Changes()
            store.observer = changes.note
            meanings = try await MeaningSearch(encoder, writer: JournalWriter(store), changes: changes, isPrivate: isPrivate)
        }
        let journal = LiveJournal(
            MemorySearch(JournalWriter(store), isPrivate: isPrivate, meanings: meanings), model: "m", recalls: true, clock: clock,
            answers: { response, _ in response }, judge: { _, _ in nil })
        var limits = ServerLimits()
        limits.bodyBytes = 1 << 20
        let responder = APIResponder(
            engine, model: ServedModelName("m", fingerprint: nil, created: 0), bearer: Bearer(token: token, ownerToken: options.ownerToken),
            limits: limits, clock: clock, journal: journal, options: options)
        running = (journal, responder)
    }

    /// Sends a request, and returns the response before its body is written; every request takes a hundredth of a second.
    func begin(_ method: HTTPRequest.Method, _ path: String, _ body: [UInt8], _ fields: [String: String] = [:]) async throws -> Response {
        clock.advance(by: .milliseconds(10))
        var head = HTTPRequest(method: method, scheme: "http", authority: fields["Host"] ?? "localhost", path: path)
        head.headerFields[.contentType] = "application/json"
        for (name, value) in fields where name != "Host" { head.headerFields[try #require(HTTPField.Name(name))] = value }
        return try await #require(running).responder.respond(to: Request(head: head, body: RequestBody(body)))
    }

    @discardableResult
    func send(_ method: HTTPRequest.Method, _ path: String, _ body: String = "", _ fields: [String: String] = [:]) async throws -> Reply {
        let response = try await begin(method, path, Array(body.utf8), fields), written = Mutex<[UInt8]>([])
        try await response.body.write { piece in written.withLock { $0 += piece } }
        return Reply(
            status: response.status.code, headers: response.headers, body: String(decoding: written.withLock { $0 }, as: UTF8.self))
    }

    /// The body of a chat request whose turns alternate and end with the user's; `more` are further members, each after a comma.
    static func chat(_ turns: [String], system: String? = nil, user: String? = nil, more: String = "") -> String {
        let said = turns.enumerated().map { ((turns.count - $0) % 2 == 1 ? "user" : "assistant", $1) }
        let messages = ((system.map { [("system", $0)] } ?? []) + said).map {
            JSONNode.object(["role": .string($0), "content": .string($1)])
        }
        return
            #"{"model": "m", "messages": \#(JSONNode.array(messages).text), "user": \#(user.map(JSONNode.string)?.text ?? "null")\#(more)}"#
    }

    @discardableResult
    func ask(_ turns: String..., system: String? = nil, user: String? = nil, more: String = "") async throws -> Reply {
        try await ask(body: Self.chat(turns, system: system, user: user, more: more))
    }

    func ask(body: String) async throws -> Reply {
        let reply = try await send(.post, "/v1/chat/completions", body)
        try #require(reply.status == 200, "\(reply.body)")
        return reply
    }

    /// Sends feedback of one kind, such as `correction`.
    @discardableResult
    func say(_ kind: String, _ value: String, on id: String, user: String? = nil) async throws -> Reply {
        try await post("/v1/feedback", ["id": id, kind: value, "user": user])
    }

    /// Asks, and corrects the answer.
    func teach(_ turns: String..., answer: String, system: String? = nil, user: String? = nil, more: String = "") async throws {
        let asked = try await ask(body: Self.chat(turns, system: system, user: user, more: more))
        let reply = try await say("correction", answer, on: asked.id, user: user)
        try #require(reply.status == 200, "\(reply.body)")
    }

    @discardableResult
    func post(_ path: String, _ members: [String: String?] = [:]) async throws -> Reply {
        try await send(.post, path, JSONNode.object(members.compactMapValues { $0.map(JSONNode.string) }).text)
    }

    /// The items of a list that the owner reads.
    func list(_ path: String) async throws -> [JSONNode] { try await send(.get, path).at([]).items }

    var entries: [MemoryEntry] { get throws { try journal.store.entries(last: 10_000, before: nil) } }

    func entry(saying answer: String) throws -> MemoryEntry { try #require(try entries.first { $0.answer == answer }) }

    /// The text of the prompt that the model got last.
    var prompt: String { engine.text(of: engine.last?.prompts[0] ?? []) }

    /// The names of the files below a folder that contain a text, in any case.
    static func files(in folder: URL, containing text: String) throws -> [String] {
        try FileManager.default.subpathsOfDirectory(atPath: folder.path).filter { name in
            guard let bytes = FileManager.default.contents(atPath: folder.appendingPathComponent(name).path) else { return false }
            return [text.lowercased(), text.uppercased()].contains { bytes.range(of: Data($0.utf8)) != nil }
        }
    }
}

/// An encoder whose texts are alike if they share their words, apart from a few fillers.
struct WordEncoder: SentenceEncoder {
    let name = "tests/words", identity = "words"

    func embeddings(of texts: [String]) async throws -> [SentenceEmbedding] {
        texts.map { text in
            var vector = [Float](repeating: 0, count: 256)
            if let place = SimilarityScale.referenceSentences.firstIndex(of: text) {
                // A question and its paraphrase are near, and the other question on their topic is half as near.
                (vector[place / 3], vector[32 + place]) = (1, place % 3 == 2 ? 1.5 : 0.3)
            } else {
                for word in Wording.words(of: text) { vector[Int(ContentHash.digest(of: word.utf8)[0])] += word == "please" ? 0.3 : 1 }
            }
            let length = max(1e-6, vector.reduce(0) { $0 + $1 * $1 }.squareRoot())
            return SentenceEmbedding(vector.map { $0 / length })
        }
    }
}

extension JSONNode {
    /// The elements of a list; none for any other value.
    var items: [JSONNode] { if case .array(let nodes) = self { nodes } else { [] } }

    /// The content of a string, and the JSON text of any other value.
    var plain: String { if case .string(let content) = self { content } else { text } }

    /// The same of a member.
    func field(_ name: String) -> String { (self[[name]] ?? .null).plain }
}
