import Autodidact
import Foundation
import Learning
import TestSupport
import Testing
import Texts

/// The answer to a chat request.
struct ChatReply: Decodable {
    struct Choice: Decodable {
        struct Message: Decodable { let content: String }
        let message: Message
    }

    let id: String
    let choices: [Choice]

    var text: String { choices[0].message.content }
}

/// The requests of a client to a server under test.
extension RunningServer {
    /// The body of a chat request; `more` has further members, each after a comma.
    func chat(_ question: String, system: String? = nil, _ more: String = "") -> String {
        let opening = system.map { #"{"role": "system", "content": "\#($0)"}, "# } ?? ""
        return #"{"model": "\#(model)", "messages": [\#(opening){"role": "user", "content": "\#(question)"}]\#(more)}"#
    }

    func ask(_ question: String, system: String? = nil, user: String = "") async throws -> ChatReply {
        let body = chat(question, system: system, #", "temperature": 0, "max_tokens": 20, "user": "\#(user)""#)
        return try JSONDecoder().decode(ChatReply.self, from: try await send("POST /v1/chat/completions", body))
    }

    func correct(_ question: String, to correction: String, system: String? = nil, user: String = "") async throws {
        let id = try await ask(question, system: system, user: user).id
        _ = try await send("POST /v1/feedback", #"{"id": "\#(id)", "correction": "\#(correction)", "user": "\#(user)"}"#)
    }

    /// Returns the first report that meets a condition.
    func report(until isReached: (UseReport) -> Bool = { _ in true }) async throws -> UseReport {
        try await eventually {
            let report = try JSONDecoder().decode(UseReport.self, from: try await send("GET /v1/learning", ""))
            return isReached(report) ? report : nil
        }
    }

    /// Returns the body of a response that must be a success.
    func send(_ line: String, _ body: String) async throws -> Data {
        let response = try await exchange(line, body)
        try #require(response.hasPrefix("HTTP/1.1 200"), "\(response)")
        return Data(response.components(separatedBy: "\r\n\r\n").dropFirst().joined(separator: "\r\n\r\n").utf8)
    }

    /// The same as JSON.
    func json(_ line: String, _ body: String = "") async throws -> JSONNode {
        try JSONNode.read(String(decoding: try await send(line, body), as: UTF8.self), keepsNumbers: true)
    }

    /// Returns a whole response; the client sends a token of its own.
    func exchange(_ line: String, _ body: String) async throws -> String {
        let connection = try ClientConnection(port: try #require(URL(string: address)?.port))
        defer { connection.close() }
        try await connection.send(
            "\(line) HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: \(body.utf8.count)\r\n"
                + "Authorization: Bearer of-the-client\r\nConnection: close\r\n\r\n\(body)")
        return try await connection.answer()
    }
}
