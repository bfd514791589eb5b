import Autodidact
import Foundation
import Platform
import Subprocess
import Testing

/// The program while it serves on a free port of loopback.
struct LocalServer: Sendable {
    /// A message of the model.
    struct Message: Sendable {
        let id: String
        let text: String
        /// What names the weights that wrote it.
        let fingerprint: String
    }

    let program: RunningProgram
    private let place: Workplace
    private let port: Int

    /// Starts `serve` and does something with it once it listens; it ends at the latest with that.
    static func with<Result>(
        _ words: [String], in place: Workplace, through shell: String? = nil, _ work: (LocalServer) async throws -> Result
    ) async throws -> Result {
        let program = RunningProgram(["serve", "--listen", "0"] + words, in: place.folder, through: shell)
        defer { program.send(SIGKILL) }
        let isUp = await program.reaches { $0.contains("serving '") && $0.hasSuffix("\n") }
        #expect(isUp)
        let errors = program.errorsSoFar
        let match = try #require(errors.firstMatch(of: /serving '.*' at http:\/\/127\.0\.0\.1:([0-9]+)\/v1/), "\(errors)")
        return try await work(LocalServer(program: program, place: place, port: try #require(Int(match.output.1))))
    }

    /// The whole answer to one request, with its head; empty where nobody listens.
    func answer(_ path: String, _ method: String? = nil, body: String? = nil, token: String? = nil) async throws -> String {
        let result = try await Subprocess.run(
            .path(.init(systemPath: "/bin/bash")),
            arguments: [
                "-c", "exec 3<>/dev/tcp/127.0.0.1/\(port) || exit 0; printf '%s' \"$1\" >&3; cat <&3", "bash",
                request(path, method, body: body, token: token),
            ], output: .string(limit: 1 << 20), error: .discarded)
        return result.standardOutput
    }

    private func request(_ path: String, _ method: String?, body: String?, token: String?) -> String {
        let authorization = token.map { "Authorization: Bearer \($0)\r\n" } ?? ""
        let content = body.map { "Content-Type: application/json\r\nContent-Length: \($0.utf8.count)\r\n" } ?? ""
        let head = "\(method ?? (body == nil ? "GET" : "POST")) \(path) HTTP/1.1\r\nHost: 127.0.0.1\r\n"
        return "\(head)\(authorization)\(content)Connection: close\r\n\r\n\(body ?? "")"
    }
}

/// What only a server that learns answers.
extension LocalServer {
    /// The most probable answer of `seedling` to a question.
    func ask(_ question: String) async throws -> Message {
        let asked: [String: Any] = [
            "model": "seedling", "messages": [["role": "user", "content": question]], "temperature": 0, "max_tokens": 40,
        ]
        let answer = try await answer("/v1/chat/completions", body: try text(of: asked))
        let fields = try #require(try fields(of: answer), "\(answer)")
        let choice = (fields["choices"] as? [[String: Any]])?.first?["message"] as? [String: Any]
        return Message(
            id: try #require(fields["id"] as? String), text: try #require(choice?["content"] as? String),
            fingerprint: try #require(fields["system_fingerprint"] as? String))
    }

    /// Says what an answer should have been; it is kept when this returns.
    func correct(_ message: Message, _ correction: String) async throws {
        let answer = try await answer("/v1/feedback", body: try text(of: ["id": message.id, "correction": correction]))
        #expect(answer.contains(" 200 "), "\(answer)")
    }

    /// How it stands.
    func report() async throws -> UseReport {
        let answer = try await answer("/v1/learning")
        let body = try #require(answer.components(separatedBy: "\r\n\r\n").last)
        return try JSONDecoder().decode(UseReport.self, from: Data(body.utf8))
    }

    /// Follows what it says of its learning, and returns the first report that fulfils a condition.
    func report(where isReached: @escaping @Sendable (UseReport) -> Bool) async throws -> UseReport {
        let events = request("/v1/learning/events", nil, body: nil, token: nil)
        let script = "exec 3<>/dev/tcp/127.0.0.1/\(port); printf '%s' \"$2\" >&3; exec cat <&3 >&2"
        let stream = RunningProgram([events], in: place.folder, through: script)
        defer { stream.send(SIGKILL) }
        _ = await stream.reaches { Self.reports(in: $0).contains(where: isReached) }
        let text = stream.errorsSoFar
        return try #require(Self.reports(in: text).first(where: isReached), "\(text) \(program.errorsSoFar)")
    }

    /// Waits until the run that learns in the first round has said something; it is under way already.
    func learning(says words: String) async throws {
        let stream = RunningProgram([], in: place.folder, through: "exec tail -n +1 -F .autodidact/lessons/log-1.txt >&2")
        defer { stream.send(SIGKILL) }
        let isSaid = await stream.reaches { $0.contains(words) }
        #expect(isSaid, "\(stream.errorsSoFar) \(program.errorsSoFar)")
    }

    /// The reports in events that have come whole; a line may end in CR LF, which Swift takes for one character.
    private static func reports(in events: String) -> [UseReport] {
        events.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).dropLast().compactMap { line in
            line.hasPrefix("data: ") ? try? JSONDecoder().decode(UseReport.self, from: Data(line.dropFirst(6).utf8)) : nil
        }
    }

    private func text(of fields: [String: Any]) throws -> String {
        String(decoding: try JSONSerialization.data(withJSONObject: fields), as: UTF8.self)
    }

    private func fields(of answer: String) throws -> [String: Any]? {
        try answer.components(separatedBy: "\r\n\r\n").last.flatMap { try json($0) as? [String: Any] }
    }
}
