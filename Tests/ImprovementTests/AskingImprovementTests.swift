import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import Synchronization
import Systems
import TaskLibrary
import Testing

@testable import Improvement

/// A person who knows the label of each row by its sign, and may take time or leave.
private final class Person: Annotator, WorldClock {
    private let asked = Mutex<[LabelQuery]>([])
    private let clock = TickingClock()
    private let patience: Int

    init(leavingAfter patience: Int = .max) { self.patience = patience }

    var queries: [LabelQuery] { asked.withLock { $0 } }

    static func label(of prompt: String) -> String { prompt.contains("+") ? "s" : prompt.contains("*") ? "p" : "d" }

    func reply(to query: LabelQuery) throws -> LabelReply {
        guard queries.count < patience else { throw CancellationError() }
        asked.withLock { $0.append(query) }
        return .label(Self.label(of: query.question.prompt))
    }

    /// Each answer takes an hour.
    func monotonic() -> Duration { clock.monotonic() + .seconds(3_600 * queries.count) }

    func secondsSince1970() -> Double { clock.secondsSince1970() }
}

@Suite("An improvement that asks for labels")
struct AskingImprovementTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func environment(_ person: Person) -> RunEnvironment {
        var environment = RunEnvironment(modelsFolder: Scratch.models, world: World(clock: person, disk: SystemDisk()))
        environment.annotator = person
        return environment
    }

    /// Forty sums and products with a label, and thirty rows without, of which a third are differences.
    private func request(ask: Int? = 6) throws -> ImprovementRequest {
        let rows = (0..<70).map { (row: Int) -> String in
            let text = "\(row) \(["+ 1", "* 2", "- 3"][row < 40 ? row % 2 : row % 3])"
            return "\(text),\(row < 40 ? Person.label(of: text) : "")"
        }
        var request = ImprovementRequest(file: try scratch.write("rows.csv", ["text,label"] + rows), seconds: 8, model: "seedling")
        (request.ask, request.embeddings) = (ask, "words")
        return request
    }

    @Test("continues after a stop without asking twice, outside its time, and its stage repeats without the person")
    func wholePath() async throws {
        let (request, store, first, second) = (try request(), try scratch.store(), Person(leavingAfter: 2), Person())
        await #expect(throws: CancellationError.self) { try await request.run(in: store, environment: environment(first)) }
        #expect(try scratch.text("rows.csv.answers.jsonl").split(separator: "\n").count == 2)
        let result = try await request.run(in: store, environment: environment(second)), queries = first.queries + second.queries
        #expect(queries.map(\.number) == Array(1...6) && Set(queries.map(\.question.prompt)).count == 6)
        #expect(queries.allSatisfy { $0.place?.split(separator: ":").last.flatMap { Int($0) } ?? 0 > 41 })
        #expect(queries[0].question.prompt.contains("-"), "the rows of the unknown label are the most doubtful")
        #expect(result.stages.first?.recipe == "aspl" && result.seconds.total < 60)
        let record = try ImprovementFolder(named: "last", in: store).record(), stage = try #require(record.stages.first)
        #expect(record.header.labels == ["d", "p", "s"] && record.instruction.contains("d, p, s"))
        let again = try await stage.request.run(in: try scratch.store("again"), environment: RunEnvironment(modelsFolder: Scratch.models))
        #expect(again.summary.weightsHash == (try store.run(stage.summary.runID).weightsHash))
    }

    @Test("answers label only rows that have none, in the spelling of the file")
    func merging() async throws {
        let request = try request()
        var prepared = try await ProgramHost.with(.sandbox, in: RunEnvironment()) { try await PreparedJob(request, host: $0) }
        let heldOut = prepared.job.answered(.heldOut)
        let answers = [("42 + 1", "S"), ("43 * 2", nil), (heldOut[0].prompt, "x")].map { KeptAnswer(prompt: $0, label: $1) }
        prepared.add(answers, from: "answers.jsonl")
        #expect(prepared.job.rows.filter { $0.line > 41 }.compactMap(\.response) == ["s"] && prepared.job.answered(.heldOut) == heldOut)
        #expect(prepared.job.header.labels == ["p", "s"] && prepared.notes.last?.hasPrefix("1 answer of answers.jsonl left out") == true)
    }

    @Test("options that cannot work are refused before any question")
    func refusals() async throws {
        let (person, store) = (Person(), try scratch.store())
        func message(_ change: (inout ImprovementRequest) throws -> Void) async -> String {
            await refusal {
                var request = try request()
                try change(&request)
                _ = try await request.run(in: store, environment: environment(person))
            }
        }
        #expect(await message { $0.kind = .shortAnswers }.contains("add --kind labels"))
        #expect(await message { $0.by = .notes }.contains("is for training"))
        #expect(await message { $0.answers = $0.file }.contains("never changed"))
        #expect(await message { ($0.ask, $0.answers) = (nil, scratch.path("none")) }.contains("no such file"))
        #expect(await message { $0.answers = try scratch.write("bad", ["", #"{"prompt": "a"}"#]) }.contains("bad:2: field 'label'"))
        #expect(await refusal { _ = try await request().run(in: store) }.contains("needs a person"))
        #expect(person.queries.isEmpty)
    }

    @Test("a file of answers that an editor has saved as UTF-16 without a last line break is read, extended and shortened")
    func editedFile() throws {
        let text =
            "\u{FEFF}{\"prompt\": \"é\", \"label\": \"a\"}\r\n{\"prompt\": \"b\", \"label\": \"\"}\r\n{\"label\": 2, \"prompt\": \"é\"}"
        try Data(text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }).write(to: URL(fileURLWithPath: scratch.path("answers")))
        let file = try LabelFile(extending: scratch.path("answers")), added = KeptAnswer(prompt: "\"x\"\n\u{1B}\u{2028}", label: "c")
        let kept = [KeptAnswer(prompt: "é", label: "2"), KeptAnswer(prompt: "b", label: nil)]
        try file.append(added)
        #expect(try file.answers() == kept + [added])
        try file.removeLast(added)
        #expect(try file.answers() == kept)
        #expect(throws: BadInput.self) { try file.removeLast(added) }
    }

    @Test("the classifier asks about each group of similar rows once, labels the others, and forgets an undone label")
    func classifier() async throws {
        let topics = ["my card is lost", "exchange rate today", "top up failed"], texts = (0..<30).map { "\(topics[$0 % 3]) \($0)" }
        var guesser = try await LabelEncoder(named: "words", environment: RunEnvironment()).classifier(of: texts)
        var asked: Set<Int> = []
        for _ in topics {
            let row = try #require(guesser.mostInformativeRow(excluding: asked))
            guesser.learn(topics[row % 3], of: row)
            asked.insert(row)
        }
        guesser.learn("mistake", of: 29)
        guesser.unlearn()
        #expect(texts.indices.allSatisfy { guesser.guesses(for: $0, atMost: 1).map(\.label) == [topics[$0 % 3]] })
        #expect(guesser.guesses(for: 0, atMost: 5).count == 3 && guesser.mostInformativeRow(excluding: Set(texts.indices)) == nil)
    }
}
