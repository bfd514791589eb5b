import Autodidact
import Embeddings
import Foundation
import Randomness
import Tensors
import TestSupport
import Testing

@testable import Predictors
@testable import TaskLibrary

@Suite("Students, and the choice of the quickest predictor")
struct DistillationTests {
    private static let key = SeedTree(root: 1)

    /// A search that has tried nothing, by default on rows that are so long that the tiny encoder is slower than a network.
    private static func search(heldOut: Int, letters: Int = 100, found: @escaping (PredictorSearch.Trial) -> Void = { _ in }) throws
        -> PredictorSearch
    {
        let rows = (0..<heldOut + 40).map { (row: Int) -> Job.Row in
            let (letter, label) = row % 2 == 0 ? ("x ", "ex") : ("y ", "why")
            let prompt = String(repeating: letter, count: letters) + ["a", "e", "i"][row % 3]
            return Job.Row(line: row, prompt: prompt, reference: label, response: label, split: row < heldOut ? .heldOut : .train)
        }
        let job = Job(header: Job.Header(name: "letters", kind: .labels, columns: JobColumns(), labels: ["ex", "why"]), rows: rows)
        let codec = try #require(AnswerCodec(job))
        return PredictorSearch(job: job, codec: codec, seed: 1, cores: Cores(1), seconds: 1e6, clock: ManualClock()) { trial, _ in
            found(trial)
        }
    }

    /// The frozen tiny encoder with a head that is fitted to some rows.
    private static func probed(on examples: [Example], in space: OutputSpace) throws -> (features: EncoderFeatures, head: TaskHead) {
        let checkpoint = try EncoderCheckpoint(folder: PredictorSearchTests.encoder)
        let features = EncoderFeatures(checkpoint: checkpoint, input: space.inputs(forPairs: false)[0])
        let vectors = try features.values(of: examples.map(features.tokens), cores: Cores(1))
        let probe = LinearProbe([(examples, vectors)], width: features.width, space: space, cores: Cores(1))
        return (features, try probe.head(isLate: { false }, validationLoss: { _ in 0 }))
    }

    private static func entry(_ features: EncoderFeatures, _ head: TaskHead, on examples: [Example], in space: OutputSpace) throws
        -> Leaderboard.Entry
    {
        let member = EncoderWithHead(features, head)
        let logits = try member.logits(of: examples, in: space, cores: Cores(1)).rows
        return Leaderboard.Entry(member, kind: "frozen encoder", base: "tiny as it is", logits: logits)
    }

    private static func teacher(for search: PredictorSearch) throws -> Predictor {
        let (features, head) = try probed(on: search.examples, in: search.space)
        return try search.board.candidate(of: [try entry(features, head, on: search.board.examples, in: search.space)]).predictor
    }

    /// A blend of two encoders, each of which alone gives all rows the same label.
    private static func blend(for search: PredictorSearch) throws -> Predictor {
        let (features, head) = try probed(on: search.examples, in: search.space)
        let logits = try entry(features, head, on: search.board.examples, in: search.space).logits
        let widest: Float = try #require(logits.map { abs($0[0] - $0[1]) }.max())
        let members = try [1.1 * widest, -1.1 * widest].map { (shift: Float) in
            let biased = TaskHead(weights: head.weights, biases: [head.biases[0] + shift, head.biases[1]])
            return try entry(features, biased, on: search.board.examples, in: search.space)
        }
        return try search.board.candidate(of: members).predictor
    }

    @Test(
        "a lag is accepted only if it is within the noise, and the rows show that it is small",
        arguments: [
            (0.01, 0.008, 500, true), (0.02, 0.008, 500, false), (0.008, 0.002, 10_000, false), (0.05, 0.04, 100, false),
            (0.0, 0.0, 20, true), (0.01, 0.01, 40, false), (-0.025, 0.08, 40, true), (0.001, Double.nan, 500, false),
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
        let examples = try distillation.lessons { true }
        #expect(examples.count == 17 * 40 && examples.prefix(40).map(\.texts) == search.examples.map(\.texts))
        #expect(examples.contains { $0.wholeText.contains("x y") })
        #expect(try examples.compactMap(\.teacherLogits) == distillation.teacher.logits(of: examples))
        #expect(try distillation.lessons { false }.count == 40)
        let arithmetic = Parameters([], frozen: .int8, precision: .fastest).arithmetic
        #expect(distillation.teacher.roundedArithmetic == (arithmetic == .float32 ? nil : arithmetic))

        var generator = Self.key.generator
        let joined = (0..<100).map { _ in Distillation.joined("é 中文", "c d", by: &generator) }
        #expect(Set(joined) == ["é c d", "é d", "é 中 c d", "é 中 d", "é 中文 c d", "é 中文 d"])
        #expect(Distillation.joined(" ", "c d", by: &generator) == " ")
    }

    @Test("a student that answers as well replaces its teacher, and is stored in a format of its own")
    func student() async throws {
        var trials: [String] = []
        let search = try Self.search(heldOut: 40) { trials.append($0.name) }
        let (chosen, best, _, note) = try search.quickest(beside: try Self.teacher(for: search)) { 1 }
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

    @Test("an encoder that has learned from a blend replaces it, and is stored as any encoder")
    func encoderStudent() async throws {
        var trials: [String] = []
        // On such short rows the network on words is slower than the blend.
        let search = try Self.search(heldOut: 40, letters: 5) { trials.append($0.name) }
        let (chosen, best, closest, note) = try search.quickest(beside: try Self.blend(for: search)) { 1 }
        #expect(closest == nil)
        #expect(trials == ["distilled network on words", "distilled encoder tiny as it is"] && note == nil)
        #expect(chosen.predictor.name == "distilled encoder" && chosen.value == 1 && 2 * chosen.multiplications == best.multiplications)
        #expect(chosen.predictor.card.format == 4 && chosen.predictor.pythonClasses.map(\.name) == ["SentenceTransformer"])

        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try chosen.predictor.save(to: folder)
        let answers = try await Predictor(folder: folder, cores: Cores(1)).predictions(for: ["x x x x x a", "y y y y y e"])
        #expect(answers.map(\.response) == ["ex", "why"])
        try FileManager.default.removeItem(at: folder)
    }

    @Test("no encoder is distilled if the network on words is accepted")
    func networkSuffices() throws {
        var trials: [String] = []
        let search = try Self.search(heldOut: 40) { trials.append($0.name) }
        let chosen = try search.quickest(beside: try Self.blend(for: search)) { 1 }.chosen
        #expect(trials == ["distilled network on words"] && !chosen.predictor.hasEncoder)
    }

    @Test(
        "an encoder learns a teacher's answers for each word, also on rows without an answer", arguments: [Target.Kind.entities, .passage])
    func words(kind: Target.Kind) throws {
        var rows = PredictorSearchTests.examples(kind)
        let space = OutputSpace(kind, names: ["x", "y"], training: rows)
        let (features, head) = try Self.probed(on: rows, in: space)
        let entry = try Self.entry(features, head, on: rows, in: space)
        // Distillation never reads the codec.
        let codec = try Self.teacher(for: try Self.search(heldOut: 2, letters: 1)).codec
        let card = Predictor.Card(name: "teacher", codec: codec, output: space, members: [entry.card])
        rows[0].target = nil
        let distillation = Distillation(teacher: Predictor(card, members: [entry.member], cores: Cores(1)), rows: rows, key: Self.key)
        let lessons = try distillation.lessons { true }
        #expect(lessons.count == (kind == .entities ? 5 : 1) * rows.count && lessons.allSatisfy { !$0.words.isEmpty })

        func distance(of member: any Member) throws -> Float {
            let logits = try member.logits(of: lessons, in: space, cores: Cores(1)).rows
            return zip(logits, lessons).flatMap { space.slopes(of: $0, for: $1) }.reduce(0) { $0 + $1 * $1 }
        }
        let start = try Self.entry(features, TaskHead(weights: head.weights.map { -$0 }, biases: head.biases), on: rows, in: space)
        let student = try #require(try distillation.encoder(from: start, on: lessons, cores: Cores(1), secondsLeft: { 1 }))
        #expect(try distance(of: student.member) < distance(of: start.member))
        #expect(try distillation.encoder(from: start, on: lessons, cores: Cores(1), secondsLeft: { 0 }) == nil)
    }

    @Test("the slopes towards a teacher are the difference of the softened answers")
    func slopes() {
        let odds = Distillation.temperature * log(Float(3))
        let cases: [(kind: Target.Kind, teacher: [Float], slopes: [Float])] = [
            (.label, [odds, 0], [-0.25, 0.25]), (.labelSet, [odds, 0], [-0.25, 0]), (.score, [Distillation.temperature], [-1]),
            (.entities, [0, odds, 0], [2 / 15, -4 / 15, 2 / 15]),
            (.passage, [0, 9, 9, odds, odds, 9, 9, 0], [0.25, 0, 0, -0.25, -0.25, 0, 0, 0.25]),
        ]
        for (kind, teacher, expected) in cases {
            var row = Example(texts: ["a"], target: nil, kind: kind)
            let space = OutputSpace(kind, names: kind == .entities ? ["x"] : ["x", "y"], training: [row])
            row.teacherLogits = teacher
            let found = space.slopes(of: teacher.map { _ in 0 }, for: row, smoothing: 0.1)
            #expect(found.count == expected.count && zip(found, expected).allSatisfy { abs($0 - $1) < 1e-5 }, "\(kind): \(found)")
        }
    }

    @Test(
        "without time for a student the teacher stays, with a note and the closest quicker model if it has one", arguments: [false, true])
    func teacherStays(isBlend: Bool) throws {
        let search = try Self.search(heldOut: 40)
        let teacher = try isBlend ? Self.blend(for: search) : Self.teacher(for: search)
        let (chosen, _, closest, note) = try search.quickest(beside: teacher) { 0 }
        #expect(chosen.predictor.identity == teacher.identity)
        #expect(closest?.value == (isBlend ? 0.5 : nil))
        #expect(note == "the time is too short to distil a quicker model; give it more --time")
    }

    @Test("a quicker model must save a tenth", arguments: [(90, 100, true), (91, 100, false), (100, 100, false), (0, 0, false)])
    func saving(multiplications: Int, best: Int, isEnough: Bool) {
        #expect(SpeedRule.savesEnough(multiplications, beside: best) == isEnough)
    }
}
