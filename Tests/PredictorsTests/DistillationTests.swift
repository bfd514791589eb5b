import Autodidact
import Embeddings
import Foundation
import Randomness
import Tensors
import TestSupport
import Testing

@testable import Predictors
@testable import TaskLibrary

@Suite("The network on words, and the choice of the quickest predictor")
struct DistillationTests {
    private static let key = SeedTree(root: 1)

    /// A search that has tried nothing, on rows that are so long that the tiny encoder is slower than a network.
    private static func search(heldOut: Int, found: @escaping (PredictorSearch.Trial) -> Void = { _ in }) throws -> PredictorSearch {
        let rows = (0..<heldOut + 40).map { (row: Int) -> Job.Row in
            let (letter, label) = row % 2 == 0 ? ("x ", "ex") : ("y ", "why")
            let prompt = String(repeating: letter, count: 100) + ["a", "e", "i"][row % 3]
            return Job.Row(line: row, prompt: prompt, reference: label, response: label, split: row < heldOut ? .heldOut : .train)
        }
        let job = Job(header: Job.Header(name: "letters", kind: .labels, columns: JobColumns(), labels: ["ex", "why"]), rows: rows)
        let codec = try #require(AnswerCodec(job))
        return PredictorSearch(job: job, codec: codec, seed: 1, cores: Cores(1), seconds: 1e6, clock: ManualClock()) { trial, _ in
            found(trial)
        }
    }

    /// The frozen tiny encoder with a head that is fitted to the rows of a search.
    private static func teacher(for search: PredictorSearch) throws -> Predictor {
        let features = EncoderFeatures(checkpoint: try EncoderCheckpoint(folder: PredictorSearchTests.encoder), input: .sentence)
        let vectors = try features.values(of: search.examples.map(features.tokens), cores: Cores(1))
        let probe = LinearProbe([(search.examples, vectors)], width: features.width, space: search.space, cores: Cores(1))
        let member = Member.encoder(features, try probe.head(isLate: { false }, validationLoss: { _ in 0 }))
        let logits = try member.logits(of: search.board.examples, in: search.space, cores: Cores(1)).rows
        return try search.board.candidate(of: [Leaderboard.Entry(member, kind: "frozen encoder", base: "tiny", logits: logits)]).predictor
    }

    @Test(
        "a lag is accepted only if it is within the noise, and the rows show that it is small",
        arguments: [
            (0.01, 0.008, 500, true), (0.02, 0.008, 500, false), (0.008, 0.002, 10_000, false), (0.05, 0.04, 100, false),
            (0.0, 0.0, 20, false), (0.0, 0.0, 40, true), (-0.05, 0.03, 100, true), (0.0, Double.nan, 500, false),
        ])
    func rule(lag: Double, standardError: Double, rows: Int, isAccepted: Bool) {
        #expect(SpeedRule.accepts(lag: lag, standardError: standardError, rows: rows) == isAccepted)
    }

    @Test("a network learns what no linear model can, and gives a row the same bits in any batch and from its arrays")
    func network() throws {
        let examples = ["a or m", "e or q", "a or q", "e or m"].map { Example(texts: [$0], target: nil, kind: .score) }
        let targets: [Float] = [1, 1, -1, -1]
        var network = WordNetwork(reading: examples, outputs: 1, key: Self.key)
        let steps = try network.train(on: examples, gain: 2, key: Self.key, secondsLeft: { 1 }, slopes: { [$0[0] - targets[$1]] })
        let logits = network.logits(of: examples)
        #expect(steps == 300)
        #expect(zip(logits, targets).allSatisfy { abs($0 - 2 * $1) < 0.5 }, "\(logits)")
        #expect(examples.flatMap { network.logits(of: [$0]) } == logits)
        #expect(WordNetwork(arrays: network.arrays, outputs: 1)?.logits(of: examples) == logits)

        #expect(WordNetwork(arrays: network.arrays, outputs: 2) == nil)
        for (name, values) in network.arrays {
            for damaged in [nil, [], Array(values.dropLast()), [.nan] + values.dropFirst()] as [[Float]?] {
                var arrays = network.arrays
                arrays[name] = damaged
                #expect(WordNetwork(arrays: arrays, outputs: 1) == nil, "\(name)")
            }
        }
    }

    @Test("the teacher answers each row and its variations, or only the first block if no time is left")
    func lessons() throws {
        let search = try Self.search(heldOut: 10)
        let teacher = try Self.teacher(for: search)
        let distillation = Distillation(teacher: teacher, rows: search.examples, key: Self.key)
        let (examples, logits) = try distillation.lessons { true }
        #expect(examples.count == 17 * 40 && examples.prefix(40).map(\.texts) == search.examples.map(\.texts))
        #expect(examples.contains { $0.wholeText.contains("x y") })
        #expect(try logits == teacher.logits(of: examples))
        #expect(try distillation.lessons { false }.examples.count == 40)

        var generator = Self.key.generator
        let joined = (0..<100).map { _ in Distillation.joined("é 中文", "c d", by: &generator) }
        #expect(Set(joined) == ["é c d", "é d", "é 中 c d", "é 中 d", "é 中文 c d", "é 中文 d"])
        #expect(Distillation.joined(" ", "c d", by: &generator) == " ")
    }

    @Test("a student that answers as well replaces its teacher, and is stored in a format of its own")
    func student() async throws {
        var trials: [String] = []
        let search = try Self.search(heldOut: 40) { trials.append($0.name) }
        let (chosen, best, note) = try search.quickest(beside: try Self.teacher(for: search)) { 1 }
        #expect(trials == ["distilled network on words"] && chosen.predictor.name == trials.first && note == nil)
        #expect(chosen.value == 1 && best.value == 1 && chosen.multiplications < best.multiplications)
        #expect(chosen.predictor.card.format == 6 && best.predictor.card.format == 4)

        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try chosen.predictor.save(to: folder)
        let prompts = ["x x a", "y y e", ""]
        let answers = try await Predictor(folder: folder, cores: Cores(2)).predictions(for: prompts)
        #expect(answers.prefix(2).map(\.response) == ["ex", "why"])
        #expect(try await chosen.predictor.predictions(for: prompts) == answers)
        try FileManager.default.removeItem(at: folder)
    }

    @Test("the teacher stays if the held-out rows are too few, or with a note if no time is left", arguments: [(10, 1.0), (40, 0.0)])
    func teacherStays(heldOut: Int, seconds: Double) throws {
        let search = try Self.search(heldOut: heldOut)
        let teacher = try Self.teacher(for: search)
        let (chosen, _, note) = try search.quickest(beside: teacher) { seconds }
        #expect(chosen.predictor.identity == teacher.identity)
        #expect(note == (seconds > 0 ? nil : "the time is too short to distil a quicker model; give it more --time"))
    }
}
