import Autodidact
import Composition
import Improvement
import Learning
import Reports
import RunStore
import Serving
import TestSupport
import Testing
import Texts

@Suite("A local model in front of an API")
struct FallbackTests {
    private static let chat = "POST /v1/chat/completions"
    private static let system = "Name the weather."

    /// Learns a log in which the API says cold to snow and warm to heat.
    ///
    /// - Parameters:
    ///   - more: Further members of each request.
    ///   - response: Returns the JSON of the response that gives a label.
    private static func improve(in upstream: Upstream, sure: Double?, _ more: String = "", response: (String) -> String = { "\"\($0)\"" })
        async throws
    {
        let lines = (0..<300).map { index -> String in
            let (text, label) = index % 2 == 0 ? ("snow", "cold") : ("heat", "warm")
            let question = "Mail: \(text) on day \(index * 67 % 1_009)"
            let messages =
                #"[{"role": "system", "content": "\#(system)"}, {"role": "user", "content": "\#(question)"}]"#
            return #"{"request": {"messages": \#(messages)\#(more)}, "response": \#(response(label))}"# + "\n"
        }
        var request = ImprovementRequest(file: try upstream.file("log.jsonl", lines.joined()), seconds: 600)
        request.by = .encoder
        request.embeddings = "words"
        request.sure = sure
        _ = try await request.run(in: try upstream.store, environment: RunEnvironment())
    }

    /// The author of the answer to a question, and its text.
    private static func ask(_ server: RunningServer, _ question: String, system: String = system, _ more: String = "") async throws
        -> String
    {
        let answer = try await server.json(chat, server.chat(question, system: system, more))
        guard case .string(let author)? = answer[["answered_by"]], case .array(let choices)? = answer[["choices"]],
            case .string(let text)? = choices.first?[["message", "content"]]
        else { return answer.text }
        return "\(author): \(text)"
    }

    @Test("sure requests are answered locally, all others by the API, and everything once the audits disagree")
    func cascade() async throws {
        try await Upstream.serving { upstream, model in
            try await Self.improve(in: upstream, sure: 0.9)
            try await upstream.serve("last", { $0.fallback = model }) { server in
                #expect(server.model == "shop-model" && server.sure == 0.9)
                upstream.reply(Upstream.completion(#""content": "Cold.""#))
                var answers: [String] = []
                for _ in 0..<40 { answers.append(try await Self.ask(server, "Mail: snow on day")) }
                #expect(answers.count { $0 == "local: cold" } >= 25 && Set(answers).isSubset(of: ["local: cold", "fallback: Cold."]))
                #expect(try await Self.ask(server, "Mail: please cancel my order") == "fallback: Cold.")
                #expect(try await Self.ask(server, "Mail: snow on day", system: "Translate it.") == "fallback: Cold.")
                #expect(try await Self.ask(server, "Mail: snow on day", #", "logit_bias": {"5": 1}"#) == "fallback: Cold.")
                #expect(upstream.requests.last?.text.contains("Mail: snow on day") == true)
                let metrics = try await server.exchange("GET /metrics", "")
                for line in [#"{route="other_job"} 2"#, #"{route="unsure"} 1"#, #"{agreed="false"} 0"#, "promise_holds 1"] {
                    #expect(metrics.contains(line), "\(metrics)")
                }
                let report = try await server.json("GET /v1/learning")
                #expect(report[["model"]] == .string("shop-model") && report[["fallback", "requests"]] == .number("43"))
                #expect(try await server.exchange("GET /", "").contains("fallback-view"))
                #expect(try await server.exchange("GET /v1/memory", "").contains("\"error\""))

                upstream.reply(Upstream.completion(#""content": "warm""#))
                for _ in 0..<3_000 where !upstream.log.contains("less often than promised") {
                    _ = try await Self.ask(server, "Mail: snow on day")
                }
                for _ in 0..<10 { #expect(try await Self.ask(server, "Mail: snow on day") == "fallback: warm") }
                #expect(try await server.exchange("GET /metrics", "").contains("promise_holds 0"))
            }
        }
    }

    /// The whole text of the first response that the local model gives.
    private static func local(_ server: RunningServer, _ more: String) async throws -> String {
        for _ in 0..<20 {
            let response = try await server.exchange(chat, server.chat("Mail: snow on day", system: system, more))
            if response.contains(#""answered_by":"local""#) { return response }
        }
        return "no local answer"
    }

    @Test("labels that end at the token limit keep their finish reason, are audited, and need that limit")
    func cutLabels() async throws {
        try await Upstream.serving { upstream, model in
            let limit = #", "max_tokens": 1"#
            let cut: @Sendable (String) -> (status: Int, body: String) = { Upstream.completion(#""content": "\#($0)""#, finish: "length") }
            try await Self.improve(in: upstream, sure: 0.9, limit) { cut($0).body }
            try await upstream.serve("last", { $0.fallback = model }) { server in
                upstream.reply(cut("cold"))
                for more in [limit, limit + #", "stream": true"#] {
                    let response = try await Self.local(server, more)
                    #expect(response.contains(#""content":"cold""#) && response.contains(#""finish_reason":"length""#), "\(response)")
                }
                for more in ["", #", "max_tokens": 5"#] {
                    #expect(try await Self.ask(server, "Mail: snow on day", more) == "fallback: cold")
                }
                upstream.reply(cut("warm"))
                for _ in 0..<3_000 where !upstream.log.contains("less often than promised") {
                    _ = try await Self.ask(server, "Mail: snow on day", limit)
                }
                #expect(try await server.exchange("GET /metrics", "").contains("promise_holds 0"))
            }
            try await ServeRequest(.run("last"), address: ListenAddress(host: "127.0.0.1", port: 0)).run(in: try upstream.store) { server in
                let response = try await server.exchange(Self.chat, server.chat("Mail: snow on day", system: Self.system, limit))
                #expect(response.contains(#""finish_reason":"length""#), "\(response)")
            }
        }
    }

    @Test("a label within a forced tool call is served as that call, with and without a fallback")
    func callLabels() async throws {
        try await Upstream.serving { upstream, model in
            let schema = #"{"type": "object", "properties": {"kind": {"type": "string", "enum": ["cold", "warm"]}}, "required": ["kind"]}"#
            let tools =
                #", "tools": [{"type": "function", "function": {"name": "sort", "parameters": \#(schema)}}], "#
                + #""tool_choice": {"type": "function", "function": {"name": "sort"}}"#
            let call: @Sendable (String) -> (status: Int, body: String) = { label in
                let function = #"{"name": "sort", "arguments": "{\"kind\":\"\#(label)\"}"}"#
                return Upstream.completion(#""content": null, "tool_calls": [{"id": "c", "type": "function", "function": \#(function)}]"#)
            }
            let expected = #""function":{"arguments":"{\"kind\": \"cold\"}","name":"sort"}"#
            try await Self.improve(in: upstream, sure: 0.9, tools) { call($0).body }
            try await upstream.serve("last", { $0.fallback = model }) { server in
                upstream.reply(call("cold"))
                for more in [tools, tools + #", "stream": true"#] {
                    let response = try await Self.local(server, more)
                    #expect(response.contains(expected) && response.contains(#""finish_reason":"tool_calls""#), "\(response)")
                }
                #expect(try await Self.local(server, tools.replacing("warm", with: "mild")) == "no local answer")
            }
            try await ServeRequest(.run("last"), address: ListenAddress(host: "127.0.0.1", port: 0)).run(in: try upstream.store) { server in
                let response = try await server.exchange(Self.chat, server.chat("Mail: snow on day", system: Self.system, tools))
                #expect(response.contains(expected), "\(response)")
                let other = server.chat("Mail: snow on day", system: Self.system, tools.replacing("sort", with: "delete"))
                #expect(try await server.exchange(Self.chat, other).contains("send the tools of the log"))
            }
        }
    }

    @Test("no sure request fails while the API does, also if it is down at the start")
    func outage() async throws {
        try await Upstream.serving { upstream, model in
            try await Self.improve(in: upstream, sure: 0.9)
            upstream.reply((503, #"{"error": {"message": "The engine is overloaded"}}"#))
            try await upstream.serve("last", { $0.fallback = model }) { server in
                #expect(try await Self.ask(server, "Mail: snow on day") == "local: cold")
                let unsure = "Mail: please cancel my order"
                #expect(try await server.exchange(Self.chat, server.chat(unsure, system: Self.system)).contains("upstream_unreachable"))
                upstream.reply(nil)
                _ = try await eventually { upstream.log.contains("the fallback is up, and") ? true : nil }
                #expect(try await Self.ask(server, unsure) == "fallback: warm")
                let failures = [
                    (500, "{}"), (429, "{}"), (401, "{}"), (200, "<html>"), (200, #"{"error": {"message": "x", "code": 502}}"#),
                ]
                for (index, failure) in failures.enumerated() {
                    upstream.reply(failure)
                    let asked = upstream.requests.count
                    let body = server.chat("Mail: snow on day", system: Self.system, index % 2 == 0 ? "" : #", "stream": true"#)
                    while upstream.requests.count == asked {
                        let response = try await server.exchange(Self.chat, body)
                        try #require(response.hasPrefix("HTTP/1.1 200") && response.contains("cold"), "\(response)")
                    }
                }
                #expect(try await server.exchange("GET /metrics", "").contains(#"{route="audit"} 0"#))
            }
        }
    }

    @Test("without a fallback, the model answers requests that still have the log's template")
    func template() async throws {
        try await Upstream.serving { upstream, _ in
            try await Self.improve(in: upstream, sure: nil)
            let request = ServeRequest(.run("last"), address: ListenAddress(host: "127.0.0.1", port: 0))
            try await request.run(in: try upstream.store) { server in
                let full = try await server.json(Self.chat, server.chat("Mail: heat on day 9", system: Self.system))
                #expect(try await server.json(Self.chat, server.chat("heat on day 9"))[["choices"]] == full[["choices"]])
            }
        }
    }

    @Test("a result without a certified threshold is refused before the API is asked")
    func refused() async throws {
        try await Upstream.serving { upstream, model in
            func message(_ change: (inout ServeRequest) -> Void) async -> String {
                await #expect(throws: BadInput.self) { try await upstream.serve("last", change) { $0.model } }?.description ?? ""
            }
            try await Self.improve(in: upstream, sure: nil)
            #expect(await message { $0.fallback = model }.contains("--sure"))
            #expect(await message { $0.fallback = "seedling" }.contains("openai+URL#MODEL"))
            #expect(await message { ($0.fallback, $0.uses8BitWeights) = (model, true) }.contains("--weights would change"))
            #expect(await message { ($0.fallback, $0.uses8BitEncoders) = (model, true) }.contains("--weights would change"))
            #expect(upstream.requests.isEmpty)
        }
    }
}
