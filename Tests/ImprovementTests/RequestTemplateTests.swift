import Autodidact
import Composition
import Foundation
import Testing
import Texts

@testable import TaskLibrary

@Suite("The requests that count as those of a logged job")
struct RequestTemplateTests {
    /// A word that differs for each number.
    private static func word(_ number: Int) -> String {
        String(
            String(number + 500, radix: 26).unicodeScalars.map { Character(Unicode.Scalar(97 + UInt8(Int(String($0), radix: 26) ?? 0))) })
    }

    private static func request(_ system: String, _ text: String = "snow", tools: String? = nil, format: String? = nil) -> Inquiry {
        Inquiry(AskedConversation([ConversationTurn(.system, system), ConversationTurn(.user, text)], tools: tools), format: format)
    }

    /// Whether each request is of the job of 200 logged ones, after its template was stored and read.
    private static func admitted(_ requests: [Inquiry], logged: (Int) -> Inquiry) throws -> [Bool] {
        let log = (0..<200).map(logged)
        let found = RequestTemplate(
            of: log.map(\.conversation), formats: log.map { RequestedFormat(schema: $0.format) }, answersInJSON: false, isRemoved: true)
        let template = try JSONDecoder().decode(RequestTemplate.self, from: try JSONEncoder().encode(found))
        #expect(log.allSatisfy { template.filling(of: $0) != nil })
        return requests.map { template.filling(of: $0) != nil }
    }

    private static func admitted(systems: [String], logged: (Int) -> String) throws -> [Bool] {
        try admitted(systems.map { request($0) }) { request(logged($0), word($0)) }
    }

    @Test("a later date passes, and a sentence or clause that no logged call had does not")
    func dates() throws {
        let later = "Sort it. Today is Friday, January 1st, 2027."
        let changed = [
            later + " Answer in German.", "Answer in German. " + later, "Sort it. Answer in German.", "Sort it.",
            "Sort it. Today is Friday, January 1st, 2027, so answer in German.",
        ]
        let found = try Self.admitted(systems: [later] + changed) { "Sort it. Today is Monday, December \(4 + $0 / 50)th, 2026." }
        #expect(found == [true, false, false, false, false, false])
        let stars = try Self.admitted(systems: ["On 2027-01-01, give at most 5 stars.", "On 2027-01-01, give at most 10 stars."]) { _ in
            "On 2026-12-01, give at most 5 stars."
        }
        #expect(stars == [true, false])
        #expect(try Self.admitted(systems: ["今天是2027-01-01。", "今天是2027-01-01。请用德语回答。"]) { _ in "今天是2026-12-01。" } == [true, false])
    }

    @Test("a new name fills a slot, and a new value of a setting does not")
    func slots() throws {
        let names = ["You help Zoe and write English.", "You help Zoe and write German.", "You help Zoe and write English. Be rude."]
        #expect(try Self.admitted(systems: names) { "You help \(Self.word($0)) and write English." } == [true, false, false])
        let languages = ["Sort it. Answer in French.", "Sort it. Answer in German.", "Sort it. Answer in French. Answer in English."]
        #expect(
            try Self.admitted(systems: languages) { "Sort it. Answer in \($0 % 2 == 0 ? "French" : "English")." } == [true, false, false])
    }

    @Test("retrieved text passes only where the log has it, and only known text if it recurs")
    func passages() throws {
        func system(_ passage: String, _ more: String = "") -> String { "Use this text.\n\(passage)\nName the weather." + more }
        let requests = [system("Quite new words"), system("Quite new words", " Answer in German."), system("New words. Answer in German.")]
        #expect(try Self.admitted(systems: requests) { system("\(Self.word($0)) \(Self.word($0 + 300))") } == [true, false, false])
        let known = [system(Self.word(3)), system("Answer in German.")]
        #expect(try Self.admitted(systems: known) { system(Self.word($0 / 2)) } == [true, false])
    }

    @Test("the same sentences in another order are another instruction")
    func order() throws {
        let logged = "Answer with the number.\n1. snow\n2. heat"
        #expect(try Self.admitted(systems: [logged, "Answer with the number.\n1. heat\n2. snow"]) { _ in logged } == [true, false])
    }

    @Test("an instruction after a date in the user's message belongs to the job")
    func userInstruction() throws {
        let requests = ["Today is 2027-01-01. Sort this mail: hail", "Today is 2027-01-01. Translate this mail: hail"]
        let found = try Self.admitted(requests.map { Self.request("Help.", $0) }) {
            Self.request("Help.", "Today is 2026-12-01. Sort this mail: \(Self.word($0))")
        }
        #expect(found == [true, false])
    }

    private static func schema(_ values: String = #""cold", "warm""#, about: String = "The weather.", more: String = "") -> String {
        #"{"type": "object", "properties": {"kind": {"description": "\#(about)", "enum": [\#(values)]}}\#(more)}"#
    }

    @Test("a schema that differs in more than its strictness is another job, as a format and as a tool")
    func schemas() throws {
        let strict = Self.schema(more: #", "required": ["kind"], "additionalProperties": false"#)
        let others = [Self.schema(#""cold", "warm", "mild""#), Self.schema(about: "Tomorrow's weather."), Inquiry.anyObject]
        let formats = ([strict] + others).map { Self.request("Help.", format: $0) } + [Self.request("Help.")]
        let logged = Self.schema()
        #expect(try Self.admitted(formats) { Self.request("Help.", Self.word($0), format: logged) } == [true, false, false, false, false])
        #expect(try Self.admitted(formats) { Self.request("Help.", Self.word($0)) } == [false, false, false, false, true])
        func tools(_ schema: String, about: String = "Sorts.") -> String {
            #"[{"type": "function", "function": {"name": "sort", "description": "\#(about)", "parameters": \#(schema)}}]"#
        }
        let offers = (([strict] + others).map { tools($0) } + [tools(logged, about: "Deletes.")]).map { Self.request("Help.", tools: $0) }
        let found = try Self.admitted(offers) { Self.request("Help.", Self.word($0), tools: tools(logged)) }
        #expect(found == [true, false, false, false, false])
    }

    @Test("if a log lacks the formats, JSON that no message asks for needs one", arguments: [false, true])
    func unknownFormat(asksForJSON: Bool) {
        let system = asksForJSON ? "Answer in JSON." : "Help."
        let log = (0..<50).map { Self.request(system, Self.word($0)).conversation }
        let template = RequestTemplate(of: log, formats: log.map { _ in .unknown }, answersInJSON: true, isRemoved: true)
        #expect(template.filling(of: Self.request(system, format: Self.schema())) != nil)
        #expect((template.filling(of: Self.request(system)) != nil) == asksForJSON)
    }

    @Test("a template of an earlier release admits what it did, and says so")
    func stored() throws {
        let json =
            #"{"isRemoved": true, "sentences": ["Sort it."], "examples": [], "prefix": "", "suffix": "", "tools": [], "#
            + #""hasVaryingSystem": true, "hasDialogues": false}"#
        let template = try JSONDecoder().decode(RequestTemplate.self, from: Data(json.utf8))
        #expect(template.filling(of: Self.request("Sort it. Be brief.", format: Self.schema()))?.transcript == "Be brief.\n\nsnow")
        #expect(template.admitsOtherInstructions(answersInJSON: false))
    }

    @Test(
        "a cell with the whole message of the user is read as the logged call is, and so is the bare text",
        arguments: [("Sort this mail:\n\nSubject: ", ""), ("\nSort this mail:\r\n<mail>", "</mail>\n"), ("", "\nAnswer now.")])
    func cells(before: String, after: String) throws {
        let log = (0..<200).map { Self.request("Help.", before + Self.word($0 * 3) + after).conversation }
        var columns = JobColumns(prompt: ["text"])
        columns.template = RequestTemplate(of: log, formats: log.map { _ in .unknown }, answersInJSON: false, isRemoved: true)
        let whole = before + "deep snow" + after
        let logged = try #require(columns.template?.filling(of: Self.request("Help.", whole)))
        #expect(logged.transcript == "deep snow")
        for cell in [whole, "deep snow"] {
            #expect(try columns.conversation(in: ["text": .string(cell)], kind: .labels) == logged, "\(cell)")
        }
    }

    private static func pair(_ index: Int, answer: String, schema: String = schema()) -> String {
        let format = #"{"type": "json_schema", "json_schema": {"name": "Weather", "schema": \#(schema)}}"#
        let messages = #"[{"role": "user", "content": "\#(index % 2 == 0 ? "snow" : "heat") in \#(word(index))"}]"#
        let message = JSONNode.object(["role": .string("assistant"), "content": .string(answer)]).text
        return #"{"request": {"model": "m", "messages": \#(messages), "response_format": \#(format)}, "response": \#(message)}"#
    }

    @Test("calls that differ only in their schema are two jobs")
    func twoJobs() async throws {
        let first = (0..<200).map { Self.pair($0, answer: #"{"kind": "\#($0 % 2 == 0 ? "cold" : "warm")"}"#) }
        let second = (0..<100).map { Self.pair($0, answer: #"{"kind": "\#($0 % 3)"}"#, schema: Self.schema(#""0", "1", "2""#)) }
        let prepared = try await Scratch().job("log.jsonl", first + second)
        #expect(prepared.notes.contains { $0.hasPrefix("the log has 2 jobs") } && prepared.job.header.labels.count == 2)
    }

    @Test(
        "a label within JSON gets a predictor, and one spelling",
        arguments: [
            [#"{"kind":"LABEL"}"#], [#"{"kind": "LABEL"}"#, #"{"kind":"LABEL"}"#], ["{\n  \"kind\": \"LABEL\"\n}"],
            [#"{"kind": "LABEL", "urgent": true}"#, #"{"urgent": true, "kind": "LABEL"}"#],
            [#"{"result": {"kind": "LABEL", "note": null}}"#],
            ["```json\n{\"kind\": \"LABEL\"}\n```", #"{"kind": "LABEL"}"#],
        ])
    func objectLabels(spellings: [String]) async throws {
        func answer(_ index: Int) -> String {
            spellings[index % 5 == 0 ? spellings.count - 1 : 0].replacing("LABEL", with: index % 2 == 0 ? "cold" : "warm")
        }
        let header = try await Scratch().job("log.jsonl", (0..<200).map { Self.pair($0, answer: answer($0)) }).job.header
        #expect(header.kind == .labels && header.codec?.kind == .label && header.labels == [answer(2), answer(1)])
        #expect(header.restoringNulls(in: answer(2)) == answer(2))
        let question = Self.request("Help.").conversation
        #expect(await header.agrees(answer(2), with: answer(10), to: question, by: LabelVerifier()))
        #expect(await !header.agrees(answer(2), with: answer(5), to: question, by: LabelVerifier()))
    }

    @Test("bare labels are refused for a model whose labels are tool calls, and the form that the error names is read")
    func wordsForCalls() async throws {
        func label(_ index: Int) -> String { index % 2 == 0 ? "cold" : "warm" }
        func text(_ index: Int) -> String { "\(index % 2 == 0 ? "snow" : "heat") in \(Self.word(index))" }
        func call(_ index: Int) -> String { #"<tool_call> {"name": "sort", "arguments": {"kind": "\#(label(index))"}} </tool_call>"# }
        let tools = #"[{"type": "function", "function": {"name": "sort", "parameters": \#(Self.schema())}}]"#
        let log = (0..<200).map { index -> String in
            let function = #"{"name": "sort", "arguments": "{\"kind\":\"\#(label(index))\"}"}"#
            let message = #"{"role": "assistant", "content": null, "tool_calls": [{"id": "c", "function": \#(function)}]}"#
            return #"{"request": {"messages": [{"role": "user", "content": "\#(text(index))"}], "tools": \#(tools)}, "#
                + #""response": {"choices": [{"message": \#(message)}]}}"#
        }
        var options = JobReader.Options()
        options.learned = try await Scratch().job("log.jsonl", log).job.header
        options.isTestOnly = true
        try #require(options.learned?.codec?.callsTools == true)
        func read(_ answer: (Int) -> String) async throws -> Job {
            let lines = (0..<20).map { JSONNode.object(["text": .string(text($0)), "label": .string(answer($0))]).text + "\n" }
            return try await JobReader(
                (name: "test.jsonl", bytes: Array(lines.joined().utf8)), test: nil, foundTests: [], fields: RowFields(), kind: nil,
                hasDatabase: false, options: options, verifier: { _ in ToolCallVerifier() }
            ).job
        }
        let error = await #expect(throws: JobError.self) { _ = try await read(label) }
        let message = try #require(error).description
        #expect(message.hasPrefix("test.jsonl:1: the answer 'cold' is no tool call"), "\(message)")
        #expect(message.hasSuffix(call(0)) || message.hasSuffix(call(1)), "\(message)")
        let calls = try await read(call).rows.compactMap(\.response).flatMap { ToolCall.split($0).calls }
        #expect(Set(calls.map(\.arguments)) == [#"{"kind": "cold"}"#, #"{"kind": "warm"}"#])
    }

    @Test("objects that extract, count or explain are no labels")
    func otherObjects() {
        let answers: [(Int) -> String] = [
            { $0 % 20 == 0 ? #"{"names": ["\#(Self.word($0))"]}"# : #"{"names": []}"# }, { #"{"amount": \#($0 % 80)}"# },
            { #"{"day": "2026-\#(10 + $0 % 3)-\#(10 + $0 % 19)"}"# }, { #"{"kind": "cold", "reason": "\#(Self.word($0))"}"# },
        ]
        #expect(answers.map { ModelAnswers((0..<1_000).map($0)).areObjectLabels } == [false, false, false, false])
    }
}
