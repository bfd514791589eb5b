import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import TaskLibrary
import TestSupport
import Testing

@testable import Improvement

@Suite("The model that an improvement has made, as a program uses it")
struct ImprovedModelTests {
    private struct Ticket: Encodable {
        let text: String
        let label: String
    }

    private let scratch: Scratch
    private let environment = Self.environment { _ in }
    private let tickets: [Ticket] = (0..<240).map { row in
        let word = ["late", "paid", "torn"][row % 3]
        return Ticket(text: "\(word) \(row)", label: "\(word.prefix(1))x")
    }

    /// The section of a model card for the tickets.
    private static let jobSection =
        "## Job\n\n- Input columns: `text`\n- Answer columns: `label`\n- Labels (3): `lx`, `px`, `tx`\n- Measure: accuracy\n"

    init() throws { scratch = try Scratch() }

    private static func environment(notify: @escaping @Sendable (String) -> Void) -> RunEnvironment {
        RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk()), notify: notify)
    }

    /// An environment that cancels the training at a message.
    private static func stopping(at stop: String) -> RunEnvironment {
        environment { if $0.hasPrefix(stop) { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } } }
    }

    private static func onWords(_ request: inout ImprovementRequest) {
        request.by = .predictor
        request.embeddings = "words"
    }

    private func url(_ name: String) -> URL { URL(fileURLWithPath: scratch.path(name)) }

    /// The response and the confidence that `apply` writes for each text.
    private func applied(_ model: String, to texts: [String], in store: RunStore) async throws -> [String] {
        let output = scratch.path(UUID().uuidString + ".csv")
        let request = ApplyRequest(run: model, file: try scratch.write("new.csv", ["text"] + texts), output: output)
        _ = try await request.run(in: store, environment: environment)
        let lines = try String(contentsOfFile: output, encoding: .utf8).split(whereSeparator: \.isNewline).dropFirst()
        return lines.map { $0.split(separator: ",", omittingEmptySubsequences: false)[1...2].joined(separator: " ") }
    }

    private func cells(_ answers: [ModelAnswer?]) -> [String] {
        answers.map { "\($0?.response ?? "") \(RowOutput.fourDecimals($0?.confidence) ?? "")" }
    }

    @Test("rows in memory give a tested model, whose export answers alike and can be exported again")
    func fourLines() async throws {
        let model = try await ImprovedModel.train(on: tickets, seconds: 600, environment: environment, configure: Self.onWords)
        let answer = try await model.answer("torn again")
        try await model.export(to: url("shipped"))
        let shipped = try await ImprovedModel(contentsOf: url("shipped"))

        #expect(answer.response == "tx")
        #expect(model.result?.isProved == true)
        #expect(shipped.result == nil)
        #expect(shipped.labels == ["lx", "px", "tx"])
        #expect(shipped.inputColumns == ["text"])
        #expect(answer.probabilities?.last == answer.probabilities?.max())
        #expect(try await shipped.answer("torn again") == answer)
        #expect(try await shipped.answer(row: ["Text": "  torn again "]) == answer)
        #expect(try await shipped.answer(AskedConversation([ConversationTurn(.user, "torn again")])) == answer)
        try await shipped.export(to: url("copy"))
        #expect(try await ImprovedModel(contentsOf: url("copy")).answer("torn again") == answer)
        let again = await #expect(throws: ModelError.self) { try await model.export(to: url("shipped")) }
        #expect(again?.property == "folder")
    }

    @MainActor
    @Test("the main actor can train and ask with values that are not Sendable")
    func mainActor() async throws {
        final class Row: Encodable { var text = "torn again" }
        let row = Row()
        let model = try await ImprovedModel.train(on: tickets, seconds: 600, environment: environment) { request in
            Self.onWords(&request)
            request.fields.prompt = "text"
            row.text = "paid twice"
        }
        #expect("\(try await model.answer(row: row))" == "px")
    }

    @Test("an evaluation notes the rows that helped to choose the model")
    func chosenRows() async throws {
        let store = try scratch.store()
        _ = try await ImprovedModel.train(on: tickets, seconds: 600, in: store, environment: environment, configure: Self.onWords)
        var request = EvalRequest(model: "last")
        request.task.test = try scratch.write("all.csv", ["text,label"] + tickets.map { "\($0.text),\($0.label)" })
        let notes = NoteLog()
        _ = try await request.run(environment: notes.environment().with(store))
        #expect(notes.mention("40 rows of the test helped to choose the model"))
    }

    @Test("a model answers as apply does, from the store and from its export", arguments: [false, true])
    func asApplied(isLanguageModel: Bool) async throws {
        let store = try scratch.store()
        let model = try await ImprovedModel.train(on: tickets.prefix(90), seconds: 40, in: store, environment: environment) {
            if isLanguageModel { $0.model = "seedling" } else { Self.onWords(&$0) }
        }
        let texts = ["late 7000", "paid twice", "late 7000", "torn"]
        #expect((model.name == "language model") == isLanguageModel)
        #expect(cells(try await model.answers(to: texts)) == (try await applied("last", to: texts, in: store)))
        let stored = try await ImprovedModel(named: "last", in: store, environment: environment)
        #expect(try await stored.answers(to: texts) == (try await model.answers(to: texts)))
        try await model.export(to: url("shipped"))
        let shipped = try await ImprovedModel(contentsOf: url("shipped"))
        #expect(cells(try await shipped.answers(to: texts)) == (try await applied(scratch.path("shipped"), to: texts, in: store)))
    }

    @Test("only familiar questions of the model's own job are sure")
    func sure() async throws {
        let model = try await ImprovedModel.train(on: tickets, seconds: 600, environment: environment) {
            Self.onWords(&$0)
            $0.sure = 0.6
        }
        try await model.export(to: url("shipped"))
        let otherJob = AskedConversation([ConversationTurn(.system, "Translate this."), ConversationTurn(.user, "late 7")])
        for opened in [model, try await ImprovedModel(contentsOf: url("shipped"))] {
            #expect(opened.certifiedAccuracy == 0.6)
            #expect(try await opened.answers(to: tickets.map(\.text)).contains { $0?.isSure == true })
            #expect(try await !opened.answer("What is the capital of France?").isSure)
            #expect(try await !opened.answer(otherJob).isSure)
        }
    }

    @Test("the events of a training end with it, and name no temporary file")
    func events() async throws {
        let training = try ImprovedModel.Training(on: tickets, seconds: 600, environment: environment, configure: Self.onWords)
        var ids: [String] = []
        var trials: [ImprovementResult.Trial] = []
        var messages: [String] = []
        for await event in training {
            switch event {
            case .began(let id): ids.append(id)
            case .trial(let trial): trials.append(trial)
            case .message(let text): messages.append(text)
            case .stage: Issue.record("no language model was trained")
            }
        }
        let result = try #require(try await training.model.result)
        #expect(ids == [result.id])
        #expect(trials == result.trials)
        #expect(!messages.isEmpty)
        #expect(!messages.contains { $0.contains("/rows.jsonl") })
    }

    @Test("a cancelled training gives the best predictor so far, untested, and can be resumed")
    func cancelled() async throws {
        let store = try scratch.store()
        let model = try await ImprovedModel.train(
            on: tickets, seconds: 600, in: store, environment: Self.stopping(at: "Tried"), configure: Self.onWords)
        #expect(model.result == nil)
        #expect(try await model.answer("paid twice").response == "px")
        try await model.export(to: url("shipped"))
        #expect(try await ImprovedModel(contentsOf: url("shipped")).answer("paid twice").response == "px")
        #expect(try scratch.text("shipped/README.md").contains(Self.jobSection))
        #expect(try await ImprovementRequest.resume("last", in: store, environment: environment).isProved == true)
    }

    @Test("a training that is cancelled after a stage gives that stage's language model")
    func cancelledAfterStage() async throws {
        let stopping = Self.stopping(at: "Stage 1 was kept")
        let model = try await ImprovedModel.train(on: tickets.prefix(90), seconds: 40, environment: stopping) { $0.model = "seedling" }
        #expect(model.result == nil)
        #expect(model.labels.contains(try await model.answer("late 7").response))
        try await model.export(to: url("shipped"))
        #expect(try scratch.text("shipped/README.md").contains(Self.jobSection))
    }

    @Test("a training that is cancelled before any model has learned throws")
    func cancelledEarly() async throws {
        await #expect(throws: CancellationError.self) {
            try await ImprovedModel.train(on: tickets, environment: Self.stopping(at: "Trying predictors"), configure: Self.onWords)
        }
    }

    @Test("errors of a training have a code, and name properties and indices in place of flags and lines")
    func trainingErrors() async throws {
        func error(_ rows: [some Encodable], seconds: Double = 600, _ change: (inout ImprovementRequest) -> Void = { _ in }) async throws
            -> ModelError
        {
            let thrown = await #expect(throws: ModelError.self) {
                try await ImprovedModel.train(on: rows, seconds: seconds, environment: environment) {
                    Self.onWords(&$0)
                    change(&$0)
                }
            }
            let error = try #require(thrown)
            #expect(!error.description.contains("--"), "\(error)")
            #expect(!error.description.contains("rows.jsonl"), "\(error)")
            return error
        }
        let found = [
            try await error(tickets, seconds: 0), try await error(tickets) { $0.sure = 2 },
            try await error(tickets) { $0.instruction = "Sort them." }, try await error(tickets) { $0.fields = RowFields(answer: "topic") },
            try await error(tickets) { $0.teacher = "seedling" }, try await error(tickets) { $0.model = "openai+http://127.0.0.1:1/v1#m" },
            try await error(["a text"]),
        ]
        #expect(
            found.map(\.code) == [
                .invalidArgument, .invalidArgument, .invalidArgument, .invalidRows, .invalidArgument, .invalidArgument, .invalidRows,
            ], "\(found)")
        #expect(found.map(\.property) == ["seconds", "sure", "instruction", "fields.answer", "teacher", "model", "rows"], "\(found)")
        #expect(found.last?.row == 0)
        #expect(try await error([Ticket]()).code == .invalidRows)
        #expect(try await error(Array(tickets.prefix(3))).code == .invalidRows)
    }

    @Test("a question or a folder that cannot be used is refused with its code")
    func answeringErrors() async throws {
        let pairs = tickets.map { ["premise": $0.text, "hypothesis": "it is \($0.text.count)", "label": $0.label] }
        let model = try await ImprovedModel.train(on: pairs, seconds: 600, environment: environment, configure: Self.onWords)
        #expect(try await model.answer(row: ["premise": "paid twice", "hypothesis": ""]).response == "px")
        #expect(try await model.answers(toRows: [["premise": "", "hypothesis": " "]]) == [nil])
        let found = [
            await #expect(throws: ModelError.self) { try await model.answer("paid twice") },
            await #expect(throws: ModelError.self) { try await model.answers(toRows: [pairs[0], ["premise": "a", "hypotesis": "b"]]) },
            await #expect(throws: ModelError.self) { try await model.answer(row: ["premise": "", "hypothesis": ""]) },
            await #expect(throws: ModelError.self) { try await model.answer(AskedConversation([])) },
            await #expect(throws: ModelError.self) { try await ImprovedModel(contentsOf: url("absent")) },
        ]
        #expect(found.map { $0?.code } == [.invalidArgument, .invalidRows, .unanswerable, .unanswerable, .invalidModel])
        #expect(found[1]?.row == 1)
    }

    @Test("a question alone is refused by a model whose rows had a context too")
    func impliedColumns() async throws {
        let rows = tickets.map { ["context": $0.text, "question": "Which kind?", "answer": $0.label] }
        let model = try await ImprovedModel.train(on: rows, seconds: 600, environment: environment, configure: Self.onWords)
        #expect(Set(model.inputColumns) == ["context", "question"])
        #expect(try await model.answer(row: ["context": "paid twice", "question": "Which kind?"]).response == "px")
        await #expect(throws: ModelError.self) { try await model.answer("Which kind?") }
        await #expect(throws: ModelError.self) { try await model.answer(row: ["contxt": "paid twice", "question": "Which kind?"]) }
    }

    @Test("the language model of an improvement that a predictor has won is opened with a note")
    func loser() async throws {
        let store = try scratch.store()
        let model = try await ImprovedModel.train(on: tickets.prefix(48), seconds: 60, in: store, environment: environment) {
            $0.model = "seedling"
            $0.embeddings = "words"
            $0.admitsPredictors = true
        }
        #expect(model.name == "linear model on words")
        let notes = NoteLog()
        _ = try await ModelRequest.open(run: "last", in: store, environment: notes.environment())
        #expect(notes.mention("which did not win"))
    }
}
