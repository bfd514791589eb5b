import Autodidact
import Embeddings
import Foundation
import Randomness
import Tensors
import TestSupport
import Testing

@testable import Predictors
@testable import TaskLibrary

@Suite("Training and storing predictors")
struct PredictorSearchTests {
    /// An encoder with random weights, 12 wide, with 48 positions.
    static let encoder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .appending(path: "ParityTests/Fixtures/encoders/wordpiece")

    /// Texts of four letters, of which one is x or y.
    static let texts: [String] = (0..<120).map { row in
        var generator = SeedTree(root: 1)("row", row).generator
        return (0..<4).map { $0 == row / 2 % 4 ? ["x", "y"][row % 2] : ["a", "e", "i", "m", "q", "u"][generator.index(below: 6)] }
            .joined(separator: " ")
    }

    static func examples(_ kind: Target.Kind) -> [Example] {
        texts.enumerated().map { row, text in
            let start = 2 * (row / 2 % 4)
            let span = Target.Span(start..<start + 1, type: kind == .passage ? 0 : row % 2)
            return Example(
                texts: kind == .entities ? [text] : ["where", text], target: kind == .label ? .label(row % 2) : .spans([span]), kind: kind)
        }
    }

    private func inFolder(_ work: (URL) async throws -> Void) async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        try await work(folder)
        try FileManager.default.removeItem(at: folder)
    }

    @Test(
        "fine-tuning lowers the loss, with equal bits on any number of cores and after saving",
        arguments: [
            (Target.Kind.label, TaskHead.Input.sentence, "wordpiece"), (.label, .similarity, "wordpiece"), (.entities, .words, "wordpiece"),
            (.passage, .passage, "wordpiece"), (.entities, .words, "mpnet"), (.label, .sentence, "modernbert"),
        ])
    func fineTuning(kind: Target.Kind, input: TaskHead.Input, encoder: String) async throws {
        let encoder = Self.encoder.deletingLastPathComponent().appending(path: encoder)
        let examples = Self.examples(kind)
        let space = OutputSpace(kind, names: ["x", "y"], training: examples)
        let features = EncoderFeatures(checkpoint: try EncoderCheckpoint(folder: encoder), input: input)
        func logits(of member: any Member) throws -> [[Float]] { try member.logits(of: examples, in: space, cores: Cores(1)).rows }
        let vectors = try features.values(of: examples.map(features.tokens), cores: Cores(1))
        let head = try LinearProbe([(examples, vectors)], width: features.width, space: space, cores: Cores(1)).head(
            isLate: { false }, validationLoss: { _ in 0 })
        let tuned = try [1, 2].map { count in
            let settings = FineTuning.Settings(rate: 0.01, batch: 16, mostSteps: 150)
            let tuning = FineTuning(features, head: head, space: space, settings: settings, cores: Cores(count))
            let steps = try tuning.run(on: examples, key: SeedTree(root: 1)) { 1 }
            #expect(steps == 150)
            return tuning.member
        }
        let after = try logits(of: tuned[0])
        #expect(try space.loss(of: after, for: examples) < 0.7 * space.loss(of: logits(of: EncoderWithHead(features, head)), for: examples))
        #expect(try logits(of: tuned[1]) == after)
        try await inFolder { parent in
            let folder = parent.appending(path: tuned[0].folderName)
            try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
            try tuned[0].save(to: folder, names: OutputSpace.outputNames(kind, names: ["x", "y"]))
            #expect(try logits(of: MemberFolder.read(folder, input: input, space: space)) == after)
        }
    }

    @Test("each word of a text beyond the context is read at its own token")
    func windows() throws {
        let checkpoint = try EncoderCheckpoint(folder: Self.encoder)
        let words = Word.all(in: Self.texts.joined(separator: " ")).map(\.text)
        let windows = checkpoint.windows(over: words, question: "where")
        let ids = windows.inputs.flatMap(\.ids)
        #expect(windows.inputs.allSatisfy { $0.ids.count <= 48 })
        #expect(windows.positions.map { ids[$0.lowerBound] } == words.map { checkpoint.input(for: [$0]).input.ids[1] })

        #expect(checkpoint.windows(over: ["a", "ahl"], question: nil).positions == [1...1, 2...4])

        let long = Example(texts: [words.joined(separator: " ")], target: .spans([Target.Span(900..<901, type: 0)]), kind: .entities)
        let features = EncoderFeatures(checkpoint: checkpoint, input: .words)
        let tokens = [features.tokens(of: long)]
        #expect(try features.values(of: tokens, cores: Cores(2)) == features.vectors(of: tokens[...], on: Tape(recording: false)).values)
        #expect(long.parts(for: .entities).map { OutputSpace.tags(of: $0).firstIndex(of: 1) } == [nil, 50])
    }

    @Test("a search tries the cheapest model first, and its stored winner answers as the trained one")
    func search() async throws {
        let rows = Self.texts.enumerated().map { index, text in
            // One wrong label keeps the search from ending at the first model.
            let label = index % 2 == 0 || index == 1 ? "ex" : "why"
            return Job.Row(line: index, prompt: text, reference: label, response: label, split: index < 20 ? .heldOut : .train)
        }
        let job = Job(header: Job.Header(name: "letters", kind: .labels, columns: JobColumns(), labels: ["ex", "why"]), rows: rows)
        try await inFolder { folder in
            var trials: [PredictorSearch.Trial] = []
            var best: Predictor?
            var search = PredictorSearch(
                job: job, codec: try #require(AnswerCodec(job)), seed: 1, cores: Cores(1), seconds: 1e6, clock: ManualClock()
            ) {
                trials.append($0)
                try $1?.save(to: folder)
                best = $1 ?? best
            }
            #expect(try search.run(encoders: [EncoderSource(name: "tiny", folder: Self.encoder)]) == [])
            #expect(
                trials.map(\.name).filter { !$0.hasPrefix("blend") } == [
                    "linear model on words", "frozen encoder tiny", "fine-tuned encoder tiny", "fine-tuned encoder tiny, trained longer",
                ])
            #expect(trials.compactMap(\.steps) == [60, 180])
            #expect(trials[0].value == 0.95)
            let answers = try await Predictor(folder: folder, cores: Cores(2)).predictions(for: ["a x e i", "u m y q"])
            #expect(answers.map(\.response) == ["ex", "why"])
            #expect(try await best?.predictions(for: ["u m y q"]) == [answers[1]])

            let card = folder.appending(path: Predictor.Card.fileName)
            try Data(String(contentsOf: card, encoding: .utf8).replacing(#""width" : 2"#, with: #""width" : 3"#).utf8).write(to: card)
            #expect(throws: Predictor.damage(of: card)) { try Predictor(folder: folder, cores: Cores(1)) }
        }
    }

    @Test("a linear model that had no time for all rows is fitted again if time is left, and only then")
    func fittedAgain() throws {
        let rows = (0..<2_120).map { index -> Job.Row in
            let label = index % 2 == 0 ? "ex" : "why"
            return Job.Row(
                line: index, prompt: "\(label) \(index)", reference: label, response: label, split: index < 20 ? .heldOut : .train)
        }
        let job = Job(header: Job.Header(name: "letters", kind: .labels, columns: JobColumns(), labels: ["ex", "why"]), rows: rows)
        var names: [String] = []
        var search = PredictorSearch(
            job: job, codec: try #require(AnswerCodec(job)), seed: 1, cores: Cores(1), seconds: 1, clock: ManualClock()
        ) { trial, _ in
            if !trial.name.hasPrefix("blend") { names.append(trial.name) }
        }
        try WordModel.compete(in: &search, deadline: 0)
        try WordModel.competeAgain(in: &search, deadline: 0)
        #expect(search.notes == ["the linear model on words learns from 2000 of 2100 rows"])
        for _ in 0..<2 { try WordModel.competeAgain(in: &search, deadline: 1) }
        #expect(search.notes.isEmpty)
        #expect(names == ["linear model on words", "linear model on words, with more rows"])
    }

    @Test(
        "a stored predictor marks a part of a word, and spans that it cannot mark are noted",
        arguments: [("서울", "에서 만나요", 1_100, 2), ("5", "kg of rice", 1_100, 2), ("서울", " 여행", 1_100, 1), ("5", "kg of rice", 60, 3)])
    func partsOfWords(entity: String, rest: String, count: Int, format: Int) async throws {
        let answer = #"[["\#(entity)", "a"]]"#
        var rows: [Job.Row] = (0..<count).map { (line: Int) -> Job.Row in
            Job.Row(line: line, prompt: entity + rest, reference: answer, response: answer, split: line < 10 ? .heldOut : .train)
        }
        rows.append(Job.Row(line: count, prompt: "Oslos port", reference: #"[["Oslo", "a"]]"#))
        let job = Job(header: Job.Header(name: "parts", kind: .entities, columns: JobColumns()), rows: rows)
        let codec = try #require(AnswerCodec(job))
        try await inFolder { folder in
            var search = PredictorSearch(job: job, codec: codec, seed: 1, cores: Cores(1), seconds: 1e6, clock: ManualClock()) { _, best in
                try best?.save(to: folder)
            }
            let notes = try search.run(encoders: [])
            #expect(notes == ["the predictors mark whole words, so they widen 1 training span with an end inside a word (line \(count))"])
            let answers = try await Predictor(folder: folder, cores: Cores(1)).predictions(for: [entity + rest])
            #expect(answers.map(\.response) == [answer])
            let card = try Data(contentsOf: folder.appending(path: Predictor.Card.fileName))
            #expect(try JSONDecoder().decode(Predictor.Card.self, from: card).format == format)
        }
    }
}
