import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import TaskLibrary
import Testing

@testable import Improvement

@Suite("The columns of a job")
struct JobColumnTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// Sixty rows in which `§` is the row's number, and `¶` is 0 or 1.
    private static func lines(_ header: String, _ row: String) -> [String] {
        let rows = (0..<60).map { row.replacing("§", with: "\($0)").replacing("¶", with: "\($0 % 2)") }
        return header.isEmpty ? rows : [header] + rows
    }

    @Test(
        "are found without options",
        arguments: [
            ["", "k¶,the lamp § flickers", "the lamp 7 flickers", "k1"],
            ["", "k¶;Well, lamp § flickers", "Well, lamp 7 flickers", "k1"],
            ["", "§\tlamp§\tk¶", "lamp7", "k1"],
            ["", "lamp § is on,lamp § is lit,k¶", "text1: lamp 7 is on\ntext2: lamp 7 is lit", "k1"],
            ["What did they write?,Who took the call?", "the lamp § flickers,k¶", "the lamp 7 flickers", "k1"],
            ["Sentence 1,Sentence 2,Score", "a§,b§,§.5", "sentence_1: a7\nsentence_2: b7", "7.5"],
            ["Context,Question,Answer", "The hall lamp has number §,q,§", "Context: The hall lamp has number 7\nquestion: q", "7"],
            ["Text;Loud;Warm", "m§;WAHR;FALSCH", "m7", #"{"Loud": 1, "Warm": 0}"#],
            ["Text,Loud,Warm", "m§,Yes,No", "m7", #"{"Loud": "Yes", "Warm": "No"}"#],
            ["", #"{"question_text":"m§","parts":["m"],"label":"k¶"}"#, "m7", "k1"],
            ["", #"{"text":"Q: m§\r\nA: k¶"}"#, "Q: m7", "k1"],
            ["", #"{"text":"m§\n\n### Response:\nk¶</s>"}"#, "m7", "k1"],
            ["text,batch,gold_label", "m§,b§,k¶", "m7", "k1"],
            ["shelf,brief,talk", "a,kind ¶,a long talk on lamp §", "a long talk on lamp 7", "kind 1"],
            [
                "body,question,answer", "A shelf holds § old lamps.,A shelf holds § old lamps. Odd?,k¶", "A shelf holds 7 old lamps. Odd?",
                "k1",
            ],
            ["", #"{"messages":[{"role":"User","content":"m§"},{"role":"Chatbot","content":"k¶"}]}"#, "m7", "k1"],
            [
                "", #"{"messages":[{"role":"user","content":"m§"},{"role":"assistant","content":[{"type":"text","value":"k¶"}]}]}"#, "m7",
                "k1",
            ],
        ] as [[String]])
    func found(file: [String]) async throws {
        let job = try await scratch.job("rows.txt", Self.lines(file[0], file[1])).job
        #expect(job.rows.count == 60)
        #expect(job.rows.first { $0.prompt == file[2] }?.response == file[3])
    }

    @Test(
        "of tokens or segments make a sentence",
        arguments: [
            "light\tO\nroom§\tB-place\n", #"{"tokens":["light","room§"],"ner_tags":["O","B-place"],"pos_tags":["V","N"]}"#,
            #"{"data":[{"text":"light "},{"text":"room§","entity":"place"}]}"#,
        ])
    func sentences(row: String) async throws {
        let job = try await scratch.job("rows.txt", Self.lines("", row)).job
        let response = try #require(job.rows.first { $0.prompt == "light room7" }?.response)
        #expect(job.rows.count == 60 && response.contains("place"))
    }

    @Test("of 0 and 1, or several that are named, make one answer")
    func severalAnswers() async throws {
        let flags = try await scratch.job("flags.csv", Self.lines("id,remark,loud,warm", "§,m§,¶,0")).job
        let set = try #require(flags.rows.first { $0.prompt == "m7" }?.response)
        #expect(try JSONDecoder().decode([String: Int].self, from: Data(set.utf8)) == ["loud": 1, "warm": 0])
        let named = try await scratch.job("rows.csv", Self.lines("text,room,lamp", "m§,r§,k¶")) { $0.fields.answer = "room,lamp" }.job
        let object = try #require(named.rows.first { $0.prompt == "m7" }?.response)
        #expect(try JSONDecoder().decode([String: String].self, from: Data(object.utf8)) == ["room": "r7", "lamp": "k1"])
    }

    @Test("are named in the first lines, with those left out and one row")
    func introduction() async throws {
        let prepared = try await scratch.job("rows.csv", Self.lines("context,question,answer,source", "c§,q§,k¶,s§"))
        let lines = prepared.introduction
        #expect(lines[0].contains("prompts in 'context' and 'question', answers in 'answer':"))
        #expect(lines[0].hasSuffix(" Columns left out: 'source'."))
        let row = try #require(prepared.job.answered(.train).first)
        let number = row.line - 2
        #expect(Array(lines.suffix(2)) == ["  prompt       c\(number)\\n\\nq\(number)", "  answer       k\(number % 2)"])
    }

    @Test("that tell contradicting rows apart are advised, and the advice keeps all rows")
    func decisive() async throws {
        let rows: [String] = (0..<60).flatMap { number -> [String] in ["m\(number),left,k\(number % 2)", "m\(number),right,k\(number % 3)"]
        }
        let lines = ["text,side,label"] + rows
        let advice = try await scratch.job("rows.csv", lines).introduction.last ?? ""
        #expect(try await job(lines, following: advice).rows.count == 120)
    }

    @Test(
        "that are unclear get one refusal, whose options are all that the file needs",
        arguments: [
            [
                "aside,brief,talk", "we shall ask number § again,kind ¶,a long and calm talk on lamp § in the hall",
                "aside: we shall ask number 7 again\ntalk: a long and calm talk on lamp 7 in the hall", "kind 1",
            ],
            ["text,comment,label,output", "m§,n§,k¶,c§", "text: m7\ncomment: n7", "k1"],
            ["text,buyer,Room Name", "m§,b,room ¶", "m7", "room 1"],
            ["", "lamp § is on\tLampe § ist an", "lamp 7 is on", "Lampe 7 ist an"],
        ] as [[String]])
    func advice(file: [String]) async throws {
        let lines = Self.lines(file[0], file[1])
        let message = await refusal { _ = try await scratch.job("rows.csv", lines) }
        let rows = try await job(lines, following: message).rows
        #expect(message.contains("could be in column"))
        #expect(rows.first { $0.prompt == file[2] }?.response == file[3])
    }

    @Test("that make enough different rows are advised if the prompt's own do not")
    func tooFewPrompts() async throws {
        let lines = Self.lines("id,text,Price in euros,label", "§,m¶,§,k¶")
        let message = await refusal { _ = try await scratch.job("rows.csv", lines) }
        #expect(message.hasSuffix("--prompt-field 'text,Price in euros'"))
        #expect(try await job(lines, following: message).rows.count == 60)
    }

    @Test("of categories beside a text are advised only if they help, by the result too, and the advice gains")
    func features() async throws {
        func lines(floor: (Int) -> Int) -> [String] {
            let rows = (0..<300).map { row in
                "lamp \(row * 7_919 % 1_009) is broken,\(["cellar", "attic"][floor(row)]),k\(row % 10 == 0 ? 2 : row % 2)"
            }
            return ["text,Floor,label"] + rows
        }
        #expect(try await scratch.job("noise.csv", lines { $0 / 150 }).columnAdvice == nil)
        var request = ImprovementRequest(file: try scratch.write("rows.csv", lines { $0 % 7 == 0 ? 0 : $0 % 2 }), seconds: 600)
        request.by = .encoder
        request.embeddings = "words"
        let environment = RunEnvironment(world: World(clock: TickingClock(), disk: SystemDisk()))
        let plain = try await request.run(in: try scratch.store(), environment: environment)
        let advice = try #require(plain.columnAdvice)
        #expect(plain.inputColumns == ["text"])
        #expect(advice.hasSuffix("add: --prompt-field Floor,text"))
        #expect(plain.text().contains(advice))
        request.fields.prompt = "Floor,text"
        let wider = try await request.run(in: try scratch.store(), environment: environment)
        #expect(wider.columnAdvice == nil)
        #expect(wider.after.accuracy.value > plain.after.accuracy.value)
    }

    @Test("of choices get a warning if every answer is the same", arguments: ["0", "¶"])
    func equalChoices(label: String) async throws {
        let lines = Self.lines("", #"{"question":"Which is §?","choices":["a§","b§"],"label":\#(label)}"#)
        let introduction = try await scratch.job("rows.jsonl", lines).introduction
        #expect(introduction.contains { $0.hasPrefix("warning: every answer is choice A") } == (label == "0"))
    }

    @Test("of chats that cannot be read are refused with the cause")
    func unknownRole() async {
        let lines = Self.lines("", #"{"messages":[{"role":"user","content":"m§"},{"role":"oracle","content":"k¶"}]}"#)
        let message = await refusal { _ = try await scratch.job("rows.jsonl", lines) }
        #expect(message.contains("row 1: field 'messages' holds the role 'oracle'"))
    }

    /// The job of a file with the options that end a message.
    private func job(_ lines: [String], following message: String) async throws -> Job {
        func value(of option: String) -> String? {
            let part = message.components(separatedBy: " --").last { $0.hasPrefix(option) }
            return part.map { String($0.dropFirst(option.count + 1)).replacing("'", with: "") }
        }
        let prepared = try await scratch.job("rows.csv", lines) { request in
            request.fields = RowFields(prompt: value(of: "prompt-field"), answer: value(of: "answer-field"))
        }
        return prepared.job
    }
}
