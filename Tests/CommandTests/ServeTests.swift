import Foundation
import Testing

extension CommandLineTests {
    /// A model behind a socket, as `Scripts/clients/serve` meets it with clients of others.
    @Suite("serve")
    struct ServeTests {
        private static let models = ["--models", Program.root.appendingPathComponent("Models").path]
        private static let server = ["--context", "64", "--sequences", "4"] + models

        @Test("a model is served until it is asked to end, with the same answer for the same seed")
        func whole() async throws {
            try await Workplace.with { place in
                try await LocalServer.with(Self.server + ["--model", "seedling", "--json"], in: place) { server in
                    #expect(try await server.answer("/v1/models").contains("\"id\":\"seedling\""))
                    let body = #"{"model": "seedling", "prompt": "2 + 2", "max_tokens": 8, "seed": 3, "logprobs": 1, "echo": true}"#
                    let answers = [
                        try await server.answer("/v1/completions", body: body),
                        try await server.answer("/v1/completions", body: body),
                    ].map { $0.components(separatedBy: "\"choices\"").last?.components(separatedBy: "\"created\"").first }
                    #expect(answers[0] == answers[1] && answers[0]?.contains("2 + 2") == true, "\(answers)")
                    let chat =
                        #"{"model": "seedling", "messages": [{"role": "user", "content": "2 + 2"}], "max_tokens": 4, "stream": true}"#
                    let stream = try await server.answer("/v1/chat/completions", body: chat)
                    #expect(stream.contains("text/event-stream") && stream.contains("data: [DONE]"), "\(stream)")
                    let refused = try await server.answer("/v1/completions", body: body.replacing("seed\"", with: "sed\""))
                    #expect(refused.contains(" 400 ") && refused.contains("unknown_parameter"), "\(refused)")
                    server.program.send(SIGTERM)
                    let outcome = try await server.program.end()
                    #expect(outcome.code == 0 && !outcome.wasKilled, "\(outcome)")
                    let shown = try #require(try json(outcome.output) as? [String: Any])
                    #expect(shown["context"] as? Int == 64 && shown["sequences"] as? Int == 4 && shown["model"] as? String == "seedling")
                }
            }
        }

        @Test("the incumbent of a run is served under the run's id")
        func incumbent() async throws {
            try await Workplace.with { place in
                let run = try await Program.run(TinyRun.arguments(generations: 1) + Self.models, in: place.folder)
                #expect(run.code == 0, "\(run)")
                let result = try #require(try json(run.output) as? [String: Any])
                let id = try #require(result["runID"] as? String)
                try await LocalServer.with(Self.server, in: place) { server in
                    let isBase = result["promotions"] as? Int == 0
                    #expect(
                        server.program.errorsSoFar.contains("no generation of run \(id) is promoted") == isBase,
                        "\(server.program.errorsSoFar)")
                    #expect(try await server.answer("/v1/models/\(id)").contains("\"id\":\"\(id)\""))
                    let body = "{\"model\": \"\(id)\", \"messages\": [{\"role\": \"user\", \"content\": \"hi\"}], \"max_tokens\": 2}"
                    let answer = try await server.answer("/v1/chat/completions", body: body)
                    #expect(answer.contains(" 200 ") && answer.contains("\"system_fingerprint\":\"fp_"), "\(answer)")
                    server.program.send(SIGINT)
                    #expect(try await server.program.end().code == 0)
                }
            }
        }

        @Test("a token from a file is asked for, and shown nowhere")
        func token() async throws {
            try await Workplace.with { place in
                let file = place.folder.appendingPathComponent("token")
                try Data("Planted-5d1e.token\n".utf8).write(to: file)
                try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: file.path)
                try await LocalServer.with(Self.server + ["--model", "seedling", "--token-file", "token"], in: place) { server in
                    #expect(try await server.answer("/v1/models").contains(" 401 "))
                    #expect(try await server.answer("/v1/models", token: "Planted-5d1e.token").contains(" 200 "))
                    server.program.send(SIGTERM)
                    let outcome = try await server.program.end()
                    #expect(outcome.code == 0 && !(outcome.output + outcome.errors).contains("Planted"))
                }
            }
        }

        @Test(
            "what cannot be served is refused before anything listens",
            arguments: [
                (["--model", "seedling", "--listen", "0.0.0.0:0"], "AUTODIDACT_API_TOKEN"), (["--model", "nothing"], "nothing"),
                (["--model", "seedling", "--context", "5000"], "1024 positions"), (["--model", "seedling", "--listen", "x"], "port"),
                (["last", "--model", "seedling"], "name one"), (["--adapter", "x"], "--model"), ([], "run"),
                (["--model", "seedling", "--conversation", "x"], "plain"), (["--model", "seedling", "--token-file", "absent"], "absent"),
                (["--model", "seedling", "--drain=-1"], "0"), (["--model", "seedling", "--sequences", "0"], "1"),
                (["--model", "seedling", "--host", "127.0.0.1"], "--listen 127.0.0.1:8000"),
            ] as [([String], String)])
        func refused(arguments: [String], word: String) async throws {
            try await Workplace.with { place in
                let outcome = try await Program.run(["serve"] + arguments + Self.models, in: place.folder)
                #expect(outcome.failed(2, naming: word), "\(outcome)")
            }
        }
    }
}
