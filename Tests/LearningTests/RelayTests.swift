import Autodidact
import Composition
import Foundation
import Learning
import RunStore
import Serving
import Testing
import Texts

@Suite("A server in front of a model behind an API")
struct RelayTests {
    private static let chat = "POST /v1/chat/completions"

    @Test("chat, streams and responses have the upstream's answer and usage, and only the server's key goes upstream")
    func relays() async throws {
        try await Upstream.serving { upstream, model in
            try await upstream.serve(model) { server in
                #expect(server.model == "shop-model" && server.upstream == model)
                let whole = try await server.json(Self.chat, server.chat("parcel 7", system: "prefix K-", #", "user": "ann""#))
                #expect(whole.text.contains(#""K-7""#) && whole[["usage", "total_tokens"]] == .number("14"))
                #expect(whole[["usage", "prompt_tokens_details", "cached_tokens"]] == .number("4"))
                let sent = try #require(upstream.requests.last)
                #expect(["max_tokens", "seed", "user"].allSatisfy { sent[[$0]] == nil } && sent[["temperature"]] == .number("1"))
                let options = #", "stream": true, "stream_options": {"include_usage": true}, "max_tokens": 9, "reasoning_effort": "high""#
                let (before, stream) = (upstream.requests.count, try await server.exchange(Self.chat, server.chat("parcel 7", options)))
                #expect(["no idea", "total_tokens", "data: [DONE]"].allSatisfy(stream.contains), "\(stream)")
                #expect(upstream.requests.count == before + 1 && upstream.requests.last?[["reasoning_effort"]] == .string("high"))
                #expect(upstream.requests.last?[["max_tokens"]] == .number("9"))
                let response = try await server.json(
                    "POST /v1/responses", #"{"model": "shop-model", "instructions": "prefix Z-", "input": "3"}"#)
                #expect(response.text.contains(#""Z-3""#) && response[["usage", "input_tokens"]] == .number("11"))
                #expect(try await server.exchange("GET /metrics", "").contains("autodidact_served_prompt_tokens_total 33"))
                #expect(
                    try await server.exchange("POST /v1/completions", #"{"model": "shop-model", "prompt": "a"}"#).hasPrefix("HTTP/1.1 404"))
            }
            #expect(upstream.keys == ["Bearer " + Upstream.key])
        }
    }

    @Test("members that the server does not know pass unchanged in both directions, beside its notes")
    func unknownMembers() async throws {
        try await Upstream.serving { upstream, model in
            let notes = try upstream.file("notes.md", "## Instruction\nBe brief.\n")
            try await upstream.serve(model, { $0.notes = notes }) { server in
                upstream.reply(Upstream.completion(#""content": null, "refusal": "No.", "reasoning_content": "Hm.""#))
                let more = #", "store": true, "logprobs": true, "new_field": {"a": [1]}"#
                let answer = try await server.json(Self.chat, server.chat("parcel 7", more)).text
                #expect([#""refusal":"No.""#, #""reasoning_content":"Hm.""#, #""content":null"#].allSatisfy(answer.contains), "\(answer)")
                let sent = try #require(upstream.requests.last)
                #expect(sent[["new_field"]]?.text == #"{"a":[1]}"# && sent[["store"]] != nil && sent[["logprobs"]] != nil)
                #expect(sent[["messages"]]?.text.contains("Be brief.") == true)

                let image = #"[{"content":[{"image_url":{"url":"data:,"},"type":"image_url"}],"role":"user"}]"#
                _ = try await server.json(Self.chat, #"{"model": "shop-model", "messages": \#(image)}"#)
                #expect(upstream.requests.last?[["messages"]]?.text == image)
            }
        }
    }

    @Test("an API that has the route responses gets such requests as they are, with the notes")
    func responses() async throws {
        try await Upstream.serving { upstream, model in
            let notes = try upstream.file("notes.md", "## Instruction\nBe brief.\n")
            try await upstream.serve(model, { $0.notes = notes }) { server in
                upstream.reply(
                    (200, #"{"id": "resp_7", "status": "completed", "output": [{"type": "reasoning", "encrypted_content": "Ej"}]}"#))
                let first = try await server.json("POST /v1/responses", #"{"model": "shop-model", "instructions": "Help.", "input": "Hi"}"#)
                let input = try #require(upstream.requests.last?[["input"]]?.text)
                #expect(first.text.contains(#""encrypted_content":"Ej""#) && ["Help.", "Be brief.", "Hi"].allSatisfy(input.contains))
                let id = try #require(first[["id"]]?.text)
                _ = try await server.json(
                    "POST /v1/responses", #"{"model": "shop-model", "input": "Go on", "previous_response_id": \#(id)}"#)
                #expect(upstream.requests.last?[["previous_response_id"]] == .string("resp_7"))
            }
        }
    }

    @Test("tools and formats go upstream with their strictness, and calls come back")
    func tools() async throws {
        try await Upstream.serving { upstream, model in
            try await upstream.serve(model) { server in
                let call = #"{"id": "c", "type": "function", "function": {"name": "find", "arguments": "{\"id\": 7}"}}"#
                upstream.reply(Upstream.completion(#""content": null, "tool_calls": [\#(call)]"#, finish: "tool_calls"))
                let tool = #"{"type": "function", "function": {"name": "find", "strict": true, "parameters": {"type": "object"}}}"#
                let format = #"{"type": "json_schema", "json_schema": {"name": "response", "strict": true, "schema": {"type": "object"}}}"#
                let more = #", "tools": [\#(tool)], "tool_choice": "required", "response_format": \#(format)"#
                let answer = try await server.json(Self.chat, server.chat("parcel 7", more)).text
                #expect([#""tool_calls""#, #""find""#, #"{\"id\": 7}"#].allSatisfy(answer.contains) && !answer.contains("<tool_call>"))
                let sent = try #require(upstream.requests.last)
                #expect(try sent[["tools"]] == JSONNode.read("[\(tool)]") && sent[["response_format"]] == JSONNode.read(format))
                #expect(sent[["tool_choice"]] == .string("required"))
            }
        }
    }

    @Test("an upstream error says whose fault it is, never shows the key, and changes no later request")
    func errors() async throws {
        try await Upstream.serving { upstream, model in
            try await upstream.serve(model) { server in
                let cases = [
                    (401, "Incorrect API key \(Upstream.key)", 502, "upstream_authentication_failed"),
                    (429, "slow down", 429, "rate_limit"),
                    (402, "pay", 502, "upstream_quota_spent"), (500, "broken", 502, "upstream_failed"), (503, "busy", 503, "overloaded"),
                    (400, "bad schema for 'temperature' with \(Upstream.key)", 400, "bad schema"),
                ]
                for (status, said, expected, words) in cases {
                    upstream.reply((status, #"{"error": {"message": "\#(said)"}}"#))
                    let before = upstream.requests.count
                    let response = try await server.exchange(Self.chat, server.chat("7", #", "stream": true, "temperature": 0"#))
                    #expect(response.hasPrefix("HTTP/1.1 \(expected)") && response.contains(words), "\(response)")
                    // A refused request is repeated once without the added values.
                    let calls = status == 400 ? 2 : 1
                    #expect(!response.contains("0123456789") && upstream.requests.count == before + calls)
                }
                upstream.reply(Upstream.completion(#""content": null"#, finish: "content_filter"))
                #expect(try await server.exchange(Self.chat, server.chat("7")).contains("content_filter"))
                upstream.reply(nil)
                #expect(try await server.ask("7").text == "no idea" && upstream.requests.last?[["temperature"]] == .number("0"))
            }
            upstream.reply((401, #"{"error": {"message": "Incorrect API key \#(Upstream.key)"}}"#))
            let error = await #expect(throws: BadInput.self) { try await upstream.serve(model) { $0.model } }
            for text in [upstream.log, error?.description ?? ""] { #expect(text.contains("key [secret]") && !text.contains(Upstream.key)) }
        }
    }

    @Test("a solver's usage is that of all its calls, and the token budget ends them")
    func solver() async throws {
        try await Upstream.serving { upstream, model in
            let solver = SolverRequest("vote", settings: ["solver.attempts=3"])
            try await upstream.serve(model, { ($0.solver, $0.backendSettings) = (solver, ["backend.tokenBudget=400"]) }) { server in
                let (before, answer) = (
                    upstream.requests.count, try await server.json(Self.chat, server.chat("parcel 7", system: "prefix K-"))
                )
                let calls = upstream.requests.count - before
                #expect(calls > 1 && answer.text.contains(#""K-7""#) && answer[["usage", "total_tokens"]] == .number("\(14 * calls)"))
                var last = ""
                for _ in 0..<30 { last = try await server.exchange(Self.chat, server.chat("parcel 7")) }
                #expect(last.hasPrefix("HTTP/1.1 429") && last.contains("insufficient_quota") && upstream.requests.count < 35)
            }
        }
    }

    @Test("the last run's notes give the messages that the run has tested, and a file replaces them")
    func run() async throws {
        try await Upstream.serving { upstream, model in
            let rows = try upstream.file(
                "rows.jsonl", (0..<150).map { #"{"prompt": "parcel \#($0)", "answer": "K-\#($0)"}"# + "\n" }.joined())
            let settings = ["generations=1", "recipe.problems=16", "recipe.rounds=0"]
            let run = try await RunRequest(recipe: "notes", model: model, task: TaskRequest(rows, verifier: "exact"), settings: settings)
                .run(in: try upstream.store, environment: upstream.environment)
            let tested = try #require(upstream.requests.last?[["messages"]])
            guard case .array(let messages) = tested, case .string(let question)? = messages.last?[["content"]] else {
                throw WorkFailed("none")
            }
            try await upstream.serve("last") { server in
                let answer = try await server.json(Self.chat, server.chat(question))
                #expect(messages.count > 1 && upstream.requests.last?[["messages"]] == tested)
                #expect(upstream.requests.last?[["temperature"]] == .number("0") && server.model == run.manifest.runID)
                #expect(answer[["system_fingerprint"]] == .string("fp_" + run.summary.weightsHash.prefix(16)))
            }
            let notes = try upstream.file("notes.md", "## Instruction\nUse the prefix Q-.\n")
            #expect(try await upstream.serve("last", { $0.notes = notes }) { try await $0.ask("parcel 5").text } == "Q-5")
        }
    }

    @Test("a local model's prompt with notes is that of the conversation with these notes")
    func local() async throws {
        try await withTemporaryFolder { folder in
            let notes = folder.appendingPathComponent("notes.md")
            try Data(Notebook([Note(.rule, "Add.")]).text.utf8).write(to: notes)
            func prompt(notes: String?, system: String?) async throws -> JSONNode? {
                var request = ServeRequest(.model("seedling"), address: ListenAddress(host: "127.0.0.1", port: 0))
                (request.notes, request.limits) = (notes, ServeLimits(context: 128, sequences: 1))
                return try await request.run {
                    try await $0.json(Self.chat, $0.chat("1+2", system: system, #", "max_tokens": 1, "return_token_ids": true"#))
                }[["prompt_token_ids"]]
            }
            let noted = try #require(try await prompt(notes: notes.path, system: nil))
            #expect(try await prompt(notes: nil, system: #"Rules:\n- Add."#) == noted)
        }
    }

    @Test("options that cannot apply are refused before the server listens")
    func refused() async throws {
        try await Upstream.serving { upstream, model in
            func message(_ change: (inout ServeRequest) -> Void) async -> String {
                await #expect(throws: BadInput.self) { try await upstream.serve(model, change) { $0.model } }?.description ?? ""
            }
            var weights = LearningRequest()
            weights.method = .weights
            #expect(await message { $0.learning = weights }.contains("cannot be trained"))
            #expect(await message { $0.limits.context = 100 }.hasPrefix("--context is for local models"))
            #expect(await message { $0.embeddings = model.replacing("/v1#", with: "/other#") }.hasPrefix("one API key"))
            #expect(await message { $0.notes = upstream.folder.path + "/none.md" }.contains("none.md"))
            #expect(upstream.requests.isEmpty)
        }
    }
}
