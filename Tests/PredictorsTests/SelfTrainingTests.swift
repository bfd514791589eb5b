import Autodidact
import Embeddings
import Foundation
import Randomness
import Tensors
import TestSupport
import Testing

@testable import Predictors
@testable import TaskLibrary

@Suite("Self-training of predictors")
struct SelfTrainingTests {
    private static let labels = ["ex", "why"]

    /// A job whose given rows show only x and y, while in the rows without an answer k comes with x, and z with y.
    private func job(unanswered: Int) -> Job {
        var rows: [Job.Row] = PredictorSearchTests.texts.enumerated().map { index, text in
            // One wrong label keeps the search from ending at the first model.
            let label = Self.labels[index == 1 ? 0 : index % 2]
            return Job.Row(line: index, prompt: text, reference: label, response: label, split: index < 20 ? .heldOut : .train)
        }
        rows += (0..<unanswered).map { Job.Row(line: 120 + $0, prompt: PredictorSearchTests.texts[$0 % 120] + [" k", " z"][$0 % 2]) }
        return Job(header: Job.Header(name: "letters", kind: .labels, columns: JobColumns(), labels: Self.labels), rows: rows)
    }

    private func search(_ job: Job, cores: Int = 1) throws -> (trials: [PredictorSearch.Trial], best: Predictor, notes: [String]) {
        var trials: [PredictorSearch.Trial] = []
        var best: Predictor?
        let codec = try #require(AnswerCodec(job))
        var search = PredictorSearch(job: job, codec: codec, seed: 1, cores: Cores(cores), seconds: 1e6, clock: ManualClock()) {
            trials.append($0)
            best = $1 ?? best
        }
        let notes = try search.run(encoders: [EncoderSource(name: "tiny", folder: PredictorSearchTests.encoder)])
        return (trials, try #require(best), notes)
    }

    @Test("it learns words that only rows without an answer have, equally on any number of cores")
    func newWords() async throws {
        let found = try search(job(unanswered: 240))
        let rounds: [Int] = found.trials.compactMap(\.round)
        #expect(rounds.count >= 3 && rounds == Array(rounds.indices) && found.notes == [])
        #expect(found.best.isSelfTrained && found.best.name == "self-trained blend of 2 models")
        let answers = try await found.best.predictions(for: ["a e i k", "a e i z", "u m q k", "u m q z"])
        #expect(answers.map(\.response) == Self.labels + Self.labels)
        #expect(try search(job(unanswered: 240), cores: 2).best.identity == found.best.identity)
    }

    @Test("a few rows without an answer change nothing, and a note says why")
    func smallPool() throws {
        let found = try search(job(unanswered: 20))
        #expect(!found.best.isSelfTrained && found.trials.allSatisfy { $0.round == nil })
        #expect(found.notes.count == 1 && found.notes.allSatisfy { $0.contains("the 20 rows without an answer") && $0.hasSuffix("25") })
        #expect(try search(job(unanswered: 0)).best.identity == found.best.identity)
    }

    @Test("a slow fine-tuning gives way to many rows without a label", arguments: [(400, 0.01, true), (400, 0.001, false), (99, 1, false)])
    func slowEncoder(unanswered: Int, pace: Double, givesWay: Bool) throws {
        let job = job(unanswered: unanswered)
        let codec = try #require(AnswerCodec(job))
        let search = PredictorSearch(job: job, codec: codec, seed: 1, cores: Cores(1), seconds: 100, clock: ManualClock()) { _, _ in }
        let features = EncoderFeatures(checkpoint: try EncoderCheckpoint(folder: PredictorSearchTests.encoder), input: .sentence)
        #expect(search.delaysSelfTraining(features, pace: pace) == givesWay)
    }

    @Test("a round is kept within the noise of the highest result, so small losses cannot add up")
    func choice() throws {
        let job = job(unanswered: 0)
        let space = OutputSpace(.label, names: Self.labels, training: [])
        var board = Leaderboard(job: job, codec: try #require(AnswerCodec(job)), space: space, cores: Cores(1))
        let member = WordModel(training: board.examples, in: space)
        let candidates: [Leaderboard.Candidate] = try [2, 6, 7, 1].map { (errors: Int) -> Leaderboard.Candidate in
            let logits: [[Float]] = board.examples.enumerated().map { ($1.target == .label(0)) == ($0 >= errors) ? [2, 0] : [0, 2] }
            return try board.candidate(of: [Leaderboard.Entry(member, kind: "model", logits: logits)])
        }
        _ = board.offer(candidates[0])
        let decisions: [Bool] = candidates.dropFirst().map { board.offer(successor: $0) }
        #expect(decisions == [true, false, true])
    }

    @Test("neighbours correct a row, and a held-out row changes no other")
    func propagation() {
        // Two clusters of twenty rows, and one held-out row in the first.
        let vectors: [Float] = (0..<41).flatMap { (row: Int) -> [Float] in [row % 2 == 0 ? 1 : -1, Float(row) / 400] }
        let graph = LabelPropagation(views: [vectors], rows: 41, senders: 40, cores: Cores(2))
        var guesses: [[Float]] = (0..<41).map { $0 % 2 == 0 ? [0.8, 0.2] : [0.2, 0.8] }
        guesses[10] = [0.1, 0.9]
        let smoothed = graph.smoothed(guesses, fixed: 2, reach: 0.9)
        #expect(smoothed[10][0] > 0.6 && smoothed[11][1] > 0.79 && smoothed[0] == guesses[0])
        guesses[40] = [0, 1]
        let again = graph.smoothed(guesses, fixed: 2, reach: 0.9)
        #expect(again[..<40] == smoothed[..<40] && again[40][0] > 0.6)
    }

    @Test("noise exchanges entities within their type, and their spans follow")
    func noise() throws {
        func example(_ text: String, _ spans: [Target.Span]) -> Example { Example(texts: [text], target: .spans(spans), kind: .entities) }
        let rows = [
            example("fly to São Paulo (today) now", [Target.Span(7..<16, type: 0), Target.Span(18..<23, type: 1)]),
            example("Ulm at noon", [Target.Span(0..<3, type: 0), Target.Span(7..<11, type: 1)]),
        ]
        let noise = InputNoise(of: rows)
        var seen: Set<String> = []
        var lengths: Set<Int> = []
        for draw in 0..<100 {
            let varied = noise.varied(rows[0], key: SeedTree(root: 1)("draw", draw))
            guard case .spans(let spans) = varied.target else { throw JobError("the variation has no entities") }
            let scalars = Array(varied.texts[0].unicodeScalars)
            #expect(spans.map(\.type) == [0, 1] && varied.widenedSpans == 0)
            seen.formUnion(spans.map { "\($0.type) \(String(String.UnicodeScalarView(scalars[$0.range])))" })
            lengths.insert(OutputSpace.tags(of: varied).count { $0 == 0 })
        }
        #expect(seen == ["0 São Paulo", "0 Ulm", "1 today", "1 noon"])
        #expect(lengths.count > 1 && lengths.max() == 5)
    }

    @Test("with few rows, transitions keep an entity's type to its end", arguments: [(50, 1), (1_000, 2)])
    func transitions(rows: Int, entities: Int) {
        let given = [0, 1].map { Example(texts: ["to New York"], target: .spans([Target.Span(3..<11, type: $0)]), kind: .entities) }
        let space = OutputSpace(.entities, names: ["city", "state"], training: (0..<rows).map { given[$0 % 2] })
        // The tags are O, B-city, I-city, B-state and I-state; the last word leans towards a state of its own.
        let logits: [Float] = [5, 0, 0, 0, 0] + [0, 5, 0, 0, 0] + [0, 0, 4, 5, 0]
        let whole = [Target.Span(3..<11, type: 0)]
        let split = [Target.Span(3..<6, type: 0), Target.Span(7..<11, type: 1)]
        #expect(space.target(of: logits, for: given[0]) == .spans(entities == 1 ? whole : split))
    }
}
