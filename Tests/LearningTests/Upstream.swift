import Autodidact
import Composition
import Foundation
import Learning
import RunStore
import Serving
import Synchronization
import TestSupport
import Texts

/// An API whose model answers `parcel 7` with `7` after the prefix of its first example or of an instruction, and else knows nothing.
final class Upstream: Sendable {
    static let key = "sk-upstream/0123456789"
    /// The instruction that the model writes if it is asked to improve a prompt.
    static let written = "Use the prefix K- as Zebedee taught."

    let folder: URL
    private let state = Mutex<(requests: [(body: JSONNode, key: String?)], notes: [String], reply: (Int, String)?)>(([], [], nil))

    /// The questions about parcels that the model has answered, and the number at which its rate limit begins.
    private let parcels = Mutex<(answered: [String], most: Int?)>(([], nil))

    private let isReversed = Atomic(false)

    private init(in folder: URL) { self.folder = folder }

    var requests: [JSONNode] { state.withLock { $0.requests.map(\.body) } }
    var answered: [String] { parcels.withLock { $0.answered } }
    var keys: Set<String?> { state.withLock { Set($0.requests.map(\.key)) } }
    /// The lines that servers have written for their owner.
    var log: String { state.withLock { $0.notes.joined(separator: "\n") } }
    var storeFolder: URL { folder.appendingPathComponent("store") }
    var store: RunStore { get throws { try RunStore(folder: storeFolder) } }

    var environment: RunEnvironment {
        RunEnvironment(keyFile: folder.appendingPathComponent("key").path) { [self] note in state.withLock { $0.notes.append(note) } }
    }

    /// Runs `work` with the API and the name of its model.
    static func serving(_ work: @escaping @Sendable (Upstream, _ model: String) async throws -> Void) async throws {
        try await withTemporaryFolder { folder in
            let upstream = Upstream(in: folder), file = try upstream.file("key", key)
            try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: file)
            try await FakeChat(manners: upstream.answer).serving { try await work(upstream, "openai+\($0)#shop-model") }
        }
    }

    /// Answers all further requests in this way; nil lets the model answer again.
    func reply(_ reply: (status: Int, body: String)?) { state.withLock { $0.reply = reply } }

    /// Refuses questions about parcels with 429 once so many are answered; nil for no limit.
    func limit(after count: Int?) { parcels.withLock { $0.most = count } }

    /// Writes a file beside the store, and returns its path.
    func file(_ name: String, _ text: String) throws -> String {
        try Data(text.utf8).write(to: folder.appendingPathComponent(name))
        return folder.appendingPathComponent(name).path
    }

    /// Serves a model or a run on a free port.
    func serve<Result: Sendable>(
        _ name: String, in environment: RunEnvironment? = nil, _ change: (inout ServeRequest) -> Void = { _ in },
        while work: @escaping @Sendable (RunningServer) async throws -> Result
    ) async throws -> Result {
        var request = ServeRequest(.runOrModel(name), address: ListenAddress(host: "127.0.0.1", port: 0))
        change(&request)
        return try await request.run(in: try store, environment: environment ?? self.environment, while: work)
    }

    /// A response with one message, whose members are given.
    static func completion(_ message: String, finish: String = "stop") -> (status: Int, body: String) {
        let choice = #"{"index": 0, "message": {"role": "assistant", \#(message)}, "finish_reason": "\#(finish)"}"#
        let usage = #"{"prompt_tokens": 11, "completion_tokens": 3, "prompt_tokens_details": {"cached_tokens": 4}}"#
        return (200, #"{"choices": [\#(choice)], "usage": \#(usage)}"#)
    }

    /// From now on answers that snow is warm, and heat cold.
    func reverseWeather() { isReversed.store(true, ordering: .relaxed) }

    private func weather(in mail: String) -> String { mail.contains("snow") == isReversed.load(ordering: .relaxed) ? "warm" : "cold" }

    @Sendable private func answer(_ fields: [String: Any], key: String?) -> (status: Int, body: String)? {
        guard let data = try? JSONSerialization.data(withJSONObject: fields),
            let body = try? JSONNode.read(String(decoding: data, as: UTF8.self), keepsNumbers: true)
        else { return (400, "the body is not JSON") }
        let reply = state.withLock { state in
            state.requests.append((body, key))
            return state.reply
        }
        if let reply { return reply }
        if fields["n"] != nil { return (400, #"{"error": {"message": "'n' is not supported", "param": "n"}}"#) }
        let messages = (fields["messages"] as? [[String: Any]] ?? []).map {
            (role: $0["role"] as? String, text: $0["content"] as? String ?? "")
        }
        let limit = (fields["max_tokens"] ?? fields["max_completion_tokens"]) as? Int ?? .max
        if messages.last?.text.hasSuffix("(think long)") == true, limit < 1_500 {
            return Self.completion(#""content": "<think>Well""#, finish: "length")
        }
        if let mail = messages.last?.text, mail.hasPrefix("Mail: "), fields["response_format"] != nil {
            // Providers do not keep to one spacing.
            let space = mail.hasSuffix("7") ? " " : ""
            return Self.completion(#""content": "{\"weather\":\#(space)\"\#(weather(in: mail))\"}""#)
        }
        if let mail = messages.last?.text, mail.hasPrefix("Mail: ") { return Self.completion(#""content": "\#(weather(in: mail))""#) }
        if messages.first?.text.hasPrefix("You improve") == true { return Self.completion(#""content": "\#(Self.written)""#) }
        let isAdmitted = parcels.withLock { parcels in
            guard messages.last?.text.hasPrefix("parcel") == true else { return true }
            guard parcels.answered.count < parcels.most ?? .max else { return false }
            parcels.answered.append(body.text)
            return true
        }
        guard isAdmitted else { return (429, #"{"error": {"message": "slow down"}}"#) }
        let example = messages.first { $0.role == "assistant" }.map { String($0.text.prefix(2)) }
        let prefix = example ?? messages.first?.text.firstMatch(of: /prefix (.-)/).map { String($0.1) }
        return Self.completion(#""content": "\#(prefix.map { $0 + (messages.last?.text.filter(\.isNumber) ?? "") } ?? "no idea")""#)
    }
}
