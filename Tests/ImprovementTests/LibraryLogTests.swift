import Autodidact
import Composition
import Foundation
import Testing
import Texts

@testable import TaskLibrary

/// Tests on the logs that `Scripts/write-logs` writes.
///
/// The user's text ends with the name of its case, such as `responses stream tools`.
@Suite("Logs as the real libraries write them")
struct LibraryLogTests {
    private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appending(path: "Fixtures/logs")
    private static let schema =
        #"{"type": "object", "properties": {"team": {"type": "string", "enum": ["billing", "delivery"]}}, "required": ["team"], "#
        + #""additionalProperties": false}"#
    private static let tools =
        #"[{"type": "function", "function": {"name": "route", "description": "Sends the mail to a team.", "parameters": \#(schema)}}]"#

    private static func lines(_ name: String) throws -> [String] {
        try String(contentsOf: folder.appending(path: name + ".jsonl"), encoding: .utf8).split(separator: "\n").map(String.init)
    }

    private static func read(_ lines: [String]) throws -> (calls: [LoggedCall], flaws: [LoggedCall.Flaw]) {
        var records: [(line: Int, record: LogRecord)] = []
        for line in lines {
            guard case .object(let members) = try JSONNode.read(line, keepsNumbers: true) else { continue }
            records += LogRecord.all(in: members).map { (line: 0, record: $0) }
        }
        var calls: [LoggedCall] = []
        var flaws: [LoggedCall.Flaw] = []
        for (_, record) in LogRecord.joiningEvents(records) {
            do throws(LoggedCall.Flaw) { calls.append(try LoggedCall(record)) } catch { flaws.append(error) }
        }
        return (calls, flaws)
    }

    private static let counts = [
        "pairs": 18, "litellm": 19, "litellm-spend": 18, "langfuse": 12, "langfuse-langchain": 19, "openllmetry": 15,
        "opentelemetry-spans": 7, "opentelemetry-events": 7, "opentelemetry-default-events": 7,
    ]

    @Test("every call has the messages, tools, format and answer that the application saw", arguments: counts.keys.sorted())
    func calls(library: String) throws {
        let (calls, flaws) = try Self.read(try Self.lines(library))
        let omitted: [String: [LoggedCall.Flaw]] = ["litellm": [.redacted], "litellm-spend": [.shortened, .redacted]]
        #expect(calls.count == Self.counts[library] && flaws == omitted[library, default: []])
        for call in calls {
            let turns = call.conversation.turns
            try #require(turns.count >= 2, "\(turns)")
            let name = turns[1].text
            let place: Comment = "\(name.prefix(50))"
            #expect(turns[0].text == "You route mail. Name the team." && name.hasPrefix("My parcel is late: "), place)
            let hasResult = name.hasSuffix("result")
            let speakers: [ConversationTurn.Speaker] = hasResult ? [.system, .user, .assistant, .tool] : [.system, .user]
            try #require(turns.map(\.speaker) == speakers, place)
            func written(_ calls: [ToolCall]) -> [String] { calls.map { $0.name + $0.arguments } }
            let expected = [#"route{"team": "delivery"}"#]
            if hasResult { #expect(written(turns[2].calls) == expected && turns[3].text == "sent", place) }
            if name.hasSuffix("tools") {
                let split = ToolCall.split(call.reply)
                #expect(split.words.isEmpty && written(split.calls) == expected, place)
            } else if name.hasSuffix("choices") {
                // Langfuse's handler for LangChain logs only the last choice.
                #expect(call.reply == (library == "langfuse-langchain" ? "billing" : "delivery"), place)
            } else {
                #expect(call.reply == (name.hasSuffix("schema") ? #"{"team":"delivery"}"# : "delivery"), place)
            }
            // OpenTelemetry's own instrumentation logs no definitions.
            let hasTools = (hasResult || name.hasSuffix("tools")) && !library.hasPrefix("opentelemetry")
            #expect(SchemaDigest.of(tools: call.conversation.tools) == SchemaDigest.of(tools: hasTools ? Self.tools : nil), place)
            let sent = RequestedFormat(schema: name.hasSuffix("schema") ? Self.schema : nil)
            let isStated =
                library == "pairs" || library.hasPrefix("litellm")
                || name.hasSuffix("chat schema") && ["langfuse", "openllmetry"].contains(library)
            #expect(call.format == (isStated ? sent : .unknown), place)
        }
    }

    @Test("spans without content name the variable that adds it, and yield to their events")
    func spansAlone() async throws {
        let spans = try Self.lines("opentelemetry-default-spans")
        #expect(await refusal { _ = try await Scratch().job("spans.jsonl", spans) }.contains("CAPTURE_MESSAGE_CONTENT"))
        let both = try Self.read(spans + (try Self.lines("opentelemetry-default-events")))
        #expect(both.calls.count == 7 && both.flaws.isEmpty)
    }

    @Test("spans without content are recognised by OpenLLMetry's type of request", arguments: [false, true])
    func requestTypeWithoutContent(isFlat: Bool) async throws {
        let scratch = try Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let type = isFlat ? #""attributes.llm.request.type": "chat""# : #""attributes": {"llm.request.type": "chat"}"#
        let path = try scratch.write("spans.jsonl", (1...60).map { #"{"name": "openai.chat", "span_id": "a\#($0)", \#(type)}"# })
        let message = await refusal { _ = try await CheckRequest(task: TaskRequest(path)).run() }
        #expect(message.contains("TRACELOOP_TRACE_CONTENT=true") && !message.contains("--answer-field"), "\(message)")
    }

    @Test("check names each library's switch for content, and offers no verifier for a log")
    func checkedWithoutContent() async throws {
        let scratch = try Scratch()
        let path = try scratch.write("spans.jsonl", try Self.lines("opentelemetry-default-spans"))
        let message = await refusal { _ = try await CheckRequest(task: TaskRequest(path)).run() }
        #expect(message.contains("for OpenLLMetry, set TRACELOOP_TRACE_CONTENT=true") && !message.contains("--verifier"), "\(message)")
        withExtendedLifetime(scratch) {}
    }

    @Test("a log whose every call is shortened is refused with the library's setting")
    func allShortened() async throws {
        let long = try Self.lines("litellm-spend").filter { $0.contains("chat long") }
        #expect(await refusal { _ = try await Scratch().job("spend.jsonl", long) }.contains("MAX_STRING_LENGTH_PROMPT_IN_DB"))
    }

    private static func observation(_ input: String, _ output: String) -> String {
        JSONNode.object(["type": .string("GENERATION"), "traceId": .string("t"), "input": .string(input), "output": .string(output)]).text
    }

    @Test("a shortened or masked text is no example")
    func changedTexts() throws {
        func asked(_ text: String) -> String { #"[{"role": "user", "content": "\#(text)"}]"# }
        let span: [String: JSONNode] = [
            "gen_ai.input.messages": .string(#"[{"role": "user", "parts": [{"type": "text", "content": "Hi"}]}]"#),
            "gen_ai.output.messages": .string(#"[{"role": "assistant", "parts": [{"type": "te"#),
        ]
        let shortened = [
            JSONNode.object(["attributes": .object(span)]).text, Self.observation(#"[{"role": "user", "content": "My par"#, "delivery"),
            Self.observation(asked("Hi"), #"{"role": "assistant", "content": "deli"#),
            Self.observation("<truncated due to size exceeding limit>", "delivery"),
            Self.observation(asked("Hi"), "Well...truncated by litellm, this logger does not support large content"),
        ]
        #expect(try Self.read(shortened).flaws == [LoggedCall.Flaw](repeating: .shortened, count: 5))
        let masked = [
            Self.observation("<fully masked due to failed mask function>", "delivery"), Self.observation(asked("[REDACTED]"), "delivery"),
            Self.observation(asked("Hi"), "REDACTED"), Self.observation(asked("My key is REDACTED_BY_LITELM"), "account"),
            Self.observation(#"[{"role": "system", "content": "<redacted>"}, {"role": "user", "content": "Hi"}]"#, "delivery"),
        ]
        #expect(try Self.read(masked).flaws == [LoggedCall.Flaw](repeating: .redacted, count: 5))
        #expect(try Self.read([Self.observation(asked("Hi"), #"{"role": "admin"}"#)]).calls.map(\.reply) == [#"{"role": "admin"}"#])
    }

    @Test("a mask within some requests drops them, and one that all have stays", arguments: [4, 1])
    func partlyMasked(period: Int) async throws {
        let lines = (0..<200).map { index in
            let text = "\(index % 3 == 0 ? "snow" : "heat") on day \(index)" + (index % period == 0 ? " for [REDACTED EMAIL] now" : "")
            return Self.observation(#"[{"role": "user", "content": "\#(text)"}]"#, index % 3 == 0 ? "cold" : "warm")
        }
        let prepared = try await Scratch().job("log.jsonl", lines)
        #expect(prepared.job.rows.count == (period == 1 ? 200 : 150))
        #expect(prepared.notes.contains { $0.contains(period == 1 ? "have a mask" : "50 without their content") })
    }
}
