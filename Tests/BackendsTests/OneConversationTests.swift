import Autodidact
import Backends
import Foundation
import LanguageModel
import Randomness
import Remote
import TaskLibrary
import Tensors
import Testing

@testable import Serving

/// The law of one conversation: whichever way a conversation comes in, and whichever family writes it, the model gets the same tokens.
@Suite("One conversation")
struct OneConversationTests {
    /// A request of OpenAI's interface, and rows of task files that state the same conversation with an answer.
    struct Case: CustomTestStringConvertible {
        let testDescription: String
        let request: String
        let rows: [String]
        /// Texts that the model must get.
        let seen: [String]
    }

    private static let function = #"{"name":"track","description":"é","parameters":{"type":"object","properties":{"z":{},"a":{}}}}"#
    private static let history = #"{"role":"user","content":"Q1"},{"role":"assistant","content":"A1"},{"role":"user","content":"Q2"}"#
    private static let calling =
        #"{"role":"user","content":"Q1"},{"role":"assistant","content":null,"tool_calls":[{"type":"function","function":{"name":"track","#

    static let cases = [
        Case(
            testDescription: "system", request: #""messages":[{"role":"system","content":"Rule"},{"role":"user","content":"Q1"}]"#,
            rows: [
                #"{"messages":[{"role":"developer","content":"Rule"},{"role":"user","content":[{"type":"text","text":"Q1"}]}],"#
                    + #""answer":"y"}"#,
                #"{"system":"Rule","instruction":"Q1","input":"","output":"y"}"#, #"{"system":"Rule","question":"Q1","answer":"y"}"#,
                #"{"system":"Rule","conversations":[{"from":"human","value":"Q1"},{"from":"gpt","value":"y"}]}"#,
                #"{"prompt":"<s>[INST] <<SYS>>\nRule\n<</SYS>>\n\nQ1 [/INST]","completion":" y</s>"}"#,
                #"{"text":"<|system|>\nRule</s>\n<|user|>\nQ1</s>\n<|assistant|>\ny</s>\n"}"#,
                #"{"prompt":"<|begin_of_text|><|start_header_id|>system<|end_header_id|>\n\nCutting Knowledge Date: December 2023\nToday "#
                    + #"Date: 1 Jan 2025\n\nRule<|eot_id|><|start_header_id|>user<|end_header_id|>\n\nQ1<|eot_id|><|start_header_id|>"#
                    + #"assistant<|end_header_id|>\n\n","completion":"y<|eot_id|>"}"#,
            ], seen: ["Rule", "Q1"]),
        Case(
            testDescription: "history", request: #""messages":[\#(history)]"#,
            rows: [
                #"{"messages":[\#(history),{"role":"assistant","content":"y"}]}"#,
                #"{"prompt":[\#(history)],"completion":[{"role":"assistant","content":"y"}]}"#,
                #"{"instruction":"Q2","output":"y","history":[["Q1","A1"]]}"#,
                #"{"prompt":"<|im_start|>user\nQ1<|im_end|>\n<|im_start|>assistant\nA1<|im_end|>\n<|im_start|>user\nQ2<|im_end|>\n"#
                    + #"<|im_start|>assistant\n","completion":"y<|im_end|>\n"}"#,
                #"{"text":"<bos><start_of_turn>user\nQ1<end_of_turn>\n<start_of_turn>model\nA1<end_of_turn>\n<start_of_turn>user\nQ2"#
                    + #"<end_of_turn>\n<start_of_turn>model\ny<end_of_turn>\n"}"#,
            ], seen: ["Q1", "A1", "Q2"]),
        Case(
            testDescription: "tools",
            request: #""tools":[{"type":"function","function":\#(function)}],"messages":[\#(calling)"arguments":"{\"z\":17,\"a\":2}"}}]},"#
                + #"{"role":"tool","content":"R1"}]"#,
            rows: [
                #"{"tools":[{"type":"function","function":\#(function)}],"messages":[\#(calling)"arguments":{"z":17,"a":2}}}]},"#
                    + #"{"role":"tool","content":"R1"},{"role":"assistant","content":"y"}]}"#,
                #"{"tools":[\#(function)],"conversations":[{"from":"human","value":"Q1"},{"from":"function_call","value":"#
                    + #""{\"name\":\"track\",\"arguments\":{\"z\":17,\"a\":2}}"},{"from":"observation","value":"R1"},"#
                    + #"{"from":"gpt","value":"y"}]}"#,
            ], seen: [#""z": {}, "a": {}"#, "Q1", #"{"z": 17, "a": 2}"#, "R1"]),
    ]

    private static func template(_ turn: String, before: String = "") -> String {
        before + "{% for m in messages %}<|im_start|>{{ m.role }}\n{{ m.content }}\(turn)<|im_end|>\n{% endfor %}<|im_start|>assistant\n"
    }

    private static func calling(_ call: String) -> String {
        template("{% for c in m.tool_calls or [] %}{% set f = c.function %}{{ \(call) }}{% endfor %}", before: "{{ tools|tojson }}")
    }

    /// Every format by name but `plain`, which takes no tools; templates without tools, without a system role, and in each syntax of calls.
    static let formats: [(name: String, template: String?)] =
        ConversationFormat.all.dropFirst().map { ($0.name, nil) }
        + [
            template(""), template("", before: "{% if messages[0].role == 'system' %}{{ raise_exception('no') }}{% endif %}"),
            calling(#"'<tool_call>\n{"name": "' + f.name + '", "arguments": ' + f.arguments|tojson + '}\n</tool_call>'"#),
            calling(#"'[TOOL_CALLS] [{"name": "' + f.name + '", "arguments": ' + f.arguments|tojson + '}]'"#),
            calling(#"'{"name": "' + f.name + '", "parameters": ' + f.arguments|tojson + '}'"#),
        ].map { ("auto", $0) }

    private static func model(_ template: String?) throws -> ModelDirectory {
        let marks = ["endoftext", "im_start", "im_end", "begin_of_text", "start_header_id", "end_header_id", "eot_id"].map { "<|\($0)|>" }
        let (tiny, tokenizer) = (
            try TinyModel.make(), try BPETrainer(vocabularySize: 264, specialTokens: marks + ["[TOOL_CALLS]"]).train(on: [])
        )
        return ModelDirectory(
            configuration: tiny.configuration, generation: tiny.generation, tokenizer: tokenizer, transformer: tiny.transformer,
            chatTemplate: template.map { ChatTemplate(text: $0, file: "t") })
    }

    private static func encoder(_ name: String, of model: ModelDirectory) throws -> ConversationEncoder {
        try ConversationEncoder(ConversationFormat(named: name, template: model.chatTemplate), tokenizer: model.tokenizer)
    }

    private static func task(_ row: String) throws -> JSONLTask {
        try JSONLTask(Array(row.utf8), file: "rows.jsonl", verifier: AnswerVerifier(.exact))
    }

    @Test("training, a service, the server and an export give the same tokens, and stop alike", arguments: formats, cases)
    func sameTokens(format: (name: String, template: String?), of example: Case) throws {
        let model = try Self.model(format.template),
            folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        defer { try? FileManager.default.removeItem(at: folder) }
        try model.save(to: folder)
        let asked = try CompletionRequest(body: Array(#"{"model":"m",\#(example.request)}"#.utf8), for: .chat)
        guard case .conversation(let request)? = asked.prompts.first else { throw CancellationError() }
        for instruction in ["", "Rule\n\nMore."] {
            let encoder = try Self.encoder(format.name, of: model).instructed(instruction)
            let engine = EmbeddedEngine(model, conversation: encoder, limits: .init(context: 64, rows: 1, waiting: 1), cores: Cores(1))
            let adapter = LowRankAdapter(
                model.transformer.architecture, AdapterConfiguration(rank: 2, alpha: 2, targets: AdapterTarget.blockLayers))
            let exported = try Self.model(try encoder.standaloneTemplate(withTools: true).text)
            let policies = [
                EmbeddedPolicy(model, name: "run", conversation: encoder),
                EmbeddedPolicy(model, name: "lora", conversation: encoder, adapter: adapter),
                EmbeddedPolicy(exported, name: "export", conversation: try Self.encoder("auto", of: exported)),
            ]
            let (served, service) = (
                try engine.prompt(of: request), try LocalText(folder, conversation: format.name).instructed(instruction)
            )
            #expect(example.seen.allSatisfy(engine.text(of: served).contains), "\(engine.text(of: served))")
            #expect(policies.allSatisfy { $0.endOfTurn == engine.endOfTurn } && service.endOfTurn == engine.endOfTurn)
            for row in example.rows {
                let task = try Self.task(row), problem = task.problems[0].problem
                #expect(task.knownTurns(for: problem) == ["y"], "\(row)")
                for policy in policies { #expect(try policy.prompt(asking: problem.question) == served, "\(policy.name): \(row)") }
                #expect(try service.prompt(of: try #require(problem.conversation)) == served, "\(row)")
            }
        }
    }

    @Test("a given call is learned in the model's syntax, is rewarded, and is a call for the server's clients", arguments: formats)
    func calls(format: (name: String, template: String?)) async throws {
        let model = try Self.model(format.template), encoder = try Self.encoder(format.name, of: model)
        let policy = EmbeddedPolicy(model, name: "run", conversation: encoder)
        let task = try Self.task(#"{"tools":[\#(Self.function)],"messages":[\#(Self.calling)"arguments":{"z":17,"a":2}}}]}]}"#)
        let problem = task.problems[0].problem, tokens = try policy.turn(saying: task.knownTurns(for: problem)[0], to: problem.question)
        #expect(await task.verifier.verdict(on: policy.response(in: tokens, to: problem.question), for: problem).isCorrect)
        let asked = try CompletionRequest(body: Array(#"{"model":"m",\#(Self.cases[2].request)}"#.utf8), for: .chat)
        var reader = ToolCallParser(try #require(asked.tools), form: try #require(encoder.toolCallForm))
        let pieces = reader.append(model.tokenizer.decode(tokens.dropLast(), skipSpecial: false)) + reader.finish()
        #expect(pieces == [.call(name: "track", arguments: #"{"z": 17, "a": 2}"#)])
    }
}
