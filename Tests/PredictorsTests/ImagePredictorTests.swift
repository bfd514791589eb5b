import Autodidact
import Embeddings
import Foundation
import Images
import Randomness
import Synchronization
import Tensors
import TestSupport
import Testing

@testable import Predictors
@testable import TaskLibrary

@Suite("Predictors for images")
struct ImagePredictorTests {
    /// Drawn images in the catalogue, which count how often their bytes are read.
    private final class Drawings: ImageSource, Equatable {
        private let files = Mutex<[ImageID: [UInt8]]>([:])
        let reads = Mutex<[ImageID: Int]>([:])
        /// Other tests draw other images.
        private let key: SeedTree

        init(_ name: String) { key = SeedTree(root: 1)(named: name) }

        /// Draws noise whose upper half is redder or bluer, and returns its mark.
        func mark(_ number: Int, isRed: Bool) throws -> String {
            var generator = key("image", number).generator
            let pixels: [UInt8] = (0..<3 * 20 * 20).map { place in
                UInt8(generator.index(below: 128) + (place < 600 && place % 3 == (isRed ? 0 : 2) ? 128 : 0))
            }
            return mark(of: try RGBImage(width: 20, height: 20, pixels: pixels).png())
        }

        func mark(of file: [UInt8]) -> String {
            let id = ImageID(of: file)
            files.withLock { $0[id] = file }
            ImageCatalog.shared.add(self, for: id)
            return id.mark
        }

        func bytes(of id: ImageID) throws(ImageSourceError) -> [UInt8] {
            reads.withLock { $0[id, default: 0] += 1 }
            guard let file = files.withLock({ $0[id] }) else { throw .unknown(id) }
            return file
        }

        static func == (left: Drawings, right: Drawings) -> Bool { left === right }
    }

    private static func source(_ family: String) -> EncoderSource {
        EncoderSource(name: family, folder: PredictorSearchTests.encoder.appending(path: "../../towers/\(family)").standardized)
    }

    private static func job(_ kind: JobKind, labels: [String] = [], rows: [(prompt: String, answer: String?)]) -> Job {
        let numbered = rows.enumerated().map { line, row in
            Job.Row(line: line, prompt: row.prompt, reference: row.answer, response: row.answer, split: line < 20 ? .heldOut : .train)
        }
        return Job(header: Job.Header(name: "drawings", kind: kind, columns: JobColumns(), labels: labels), rows: numbered)
    }

    /// Runs a search on a clock that stands still, and returns its trials and its best predictor.
    private static func search(_ job: Job, with encoders: [EncoderSource]) throws -> (trials: [String], best: Predictor) {
        var trials: [String] = []
        var best: Predictor?
        var search = PredictorSearch(
            job: job, codec: try #require(AnswerCodec(job)), seed: 1, cores: Cores(1), seconds: 1e6, clock: ManualClock()
        ) {
            trials.append($0.name)
            best = $1 ?? best
        }
        #expect(try search.run(encoders: encoders) == [])
        return (trials, try #require(best))
    }

    private static func reopened(_ predictor: Predictor) throws -> Predictor {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        try predictor.save(to: folder)
        let stored = try Predictor(folder: folder, cores: Cores(2))
        try FileManager.default.removeItem(at: folder)
        return stored
    }

    @Test("a search reads each image once, tries no model on words, and its stored predictor answers new images with equal bits")
    func labels() async throws {
        let drawings = Drawings("labels")
        // One wrong label keeps the search from ending at the first model.
        let rows = try (0..<60).map { (try drawings.mark($0, isRed: $0 % 2 == 0), $0 % 2 == 0 || $0 == 1 ? "red" : "blue") }
        let text = EncoderSource(name: "text", folder: PredictorSearchTests.encoder)
        let (trials, best) = try Self.search(Self.job(.labels, labels: ["blue", "red"], rows: rows), with: [Self.source("dinov2"), text])
        #expect(
            trials.filter { !$0.hasPrefix("blend") } == [
                "frozen encoder dinov2", "fine-tuned encoder dinov2", "fine-tuned encoder dinov2, trained longer",
            ])
        #expect(drawings.reads.withLock { Array($0.values) } == Array(repeating: 1, count: 60))

        let prompts = try (100..<106).map { try drawings.mark($0, isRed: $0 < 103) }
        let stored = try Self.reopened(best)
        let answers = try await stored.predictions(for: prompts)
        #expect(stored.card.format == 7)
        #expect(answers.map(\.response) == ["red", "red", "red", "blue", "blue", "blue"])
        #expect(try await best.predictions(for: [prompts[4]]) == [answers[4]])
        #expect(try await stored.in8Bits().predictions(for: prompts).map(\.response) == answers.map(\.response))
        #expect(throws: Predictor.imagesInONNX) {
            try stored.writeONNX(reading: JobColumns(), inputColumns: [], to: FileManager.default.temporaryDirectory)
        }
    }

    @Test("a blend reads the image and the text beside it, each of which tells half of the label")
    func textBeside() async throws {
        let drawings = Drawings("text")
        func row(_ number: Int) throws -> (prompt: String, answer: String?) {
            let (isRed, isSmall) = (number % 2 == 0, number % 4 < 2)
            let prompt = try drawings.mark(number, isRed: isRed) + (isSmall ? "a little one" : "the big thing")
            return (prompt, (isSmall ? "small-" : "large-") + (isRed ? "red" : "blue"))
        }
        let job = Self.job(.labels, labels: ["large-blue", "large-red", "small-blue", "small-red"], rows: try (0..<80).map(row))
        let best = try Self.reopened(try Self.search(job, with: [Self.source("siglip")]).best)
        let new = try (100..<108).map(row)
        #expect(best.memberNames.first == "linear model on words")
        #expect(try await best.predictions(for: new.map(\.prompt)).map(\.response) == new.map(\.answer))
    }

    @Test("scores and sets of labels are learned", arguments: [(JobKind.scores, "4.5", "1.5"), (.labelSets, "red, warm", "blue")])
    func otherKinds(kind: JobKind, red: String, blue: String) async throws {
        let drawings = Drawings(kind.rawValue)
        let rows = try (0..<60).map { (try drawings.mark($0, isRed: $0 % 2 == 0), $0 % 2 == 0 ? red : blue) }
        let job = Self.job(kind, labels: kind == .scores ? [] : ["blue", "red", "warm"], rows: rows)
        let best = try Self.search(job, with: [Self.source("dinov2")]).best
        let answers = try await best.predictions(for: [try drawings.mark(100, isRed: true), try drawings.mark(101, isRed: false)])
        guard kind == .scores else { return #expect(answers.map(\.response) == [red, blue]) }
        #expect(answers.compactMap { Double($0.response) }.map { $0 > 3 } == [true, false])
    }

    @Test("images without a label are learned from, and are read once")
    func selfTraining() throws {
        let drawings = Drawings("pool")
        let rows: [(prompt: String, answer: String?)] = try (0..<140).map { number in
            (try drawings.mark(number, isRed: number % 2 == 0), number >= 30 ? nil : number % 2 == 0 || number == 1 ? "red" : "blue")
        }
        let (trials, best) = try Self.search(Self.job(.labels, labels: ["blue", "red"], rows: rows), with: [Self.source("dinov2")])
        #expect(trials.contains { $0.hasPrefix("round 2") })
        #expect(best.isSelfTrained)
        #expect(drawings.reads.withLock { Array($0.values) } == Array(repeating: 1, count: 140))
    }

    @Test(
        "fine-tuning lowers the loss, with equal bits on any number of cores and with a full scratch file", arguments: ["dinov2", "siglip"])
    func fineTuning(family: String) throws {
        let drawings = Drawings("tuning " + family)
        // The labels are arbitrary, so that a frozen encoder cannot fit them; one row has two images, and one has none.
        var prompts = try (0..<30).map { try drawings.mark($0, isRed: true) }
        prompts += [prompts[0] + prompts[2], "no image"]
        let examples = prompts.enumerated().map { Example(texts: [$1], target: .label($0 % 2), kind: .label) }
        let space = OutputSpace(.label, names: ["x", "y"], training: examples)
        let model = try Self.source(family).visionTransformer()
        func logits(of member: any Member) throws -> [[Float]] { try member.logits(of: examples, in: space, cores: Cores(1)).rows }
        let frozen = ImageFeatures(model)
        let vectors = try frozen.embeddings(of: examples, cores: Cores(1))
        let head = try LinearProbe([(examples, vectors)], width: frozen.width, space: space, cores: Cores(1)).head(
            isLate: { false }, validationLoss: { _ in 0 })
        let tuned = try [(cores: 1, bytes: 1 << 30), (cores: 2, bytes: 20_000)].map { limits in
            let features = ImageFeatures(model, states: try StateFile(in: FileManager.default.temporaryDirectory, mostBytes: limits.bytes))
            let settings = FineTuning.Settings(rate: 0.02, batch: 16, mostSteps: 80)
            let tuning = FineTuning(features, head: head, space: space, settings: settings, cores: Cores(limits.cores))
            _ = try tuning.run(on: examples, key: SeedTree(root: 1)) { 1 }
            return try logits(of: tuning.member)
        }
        #expect(try space.loss(of: tuned[0], for: examples) < 0.8 * space.loss(of: logits(of: frozen.member(under: head)), for: examples))
        #expect(tuned[1] == tuned[0])
    }

    @Test("a prompt's embedding is that of its image, which is encoded once; a damaged or missing image is an error")
    func embeddings() async throws {
        let drawings = Drawings("embeddings")
        let encoder = try ImagePromptEncoder(Self.source("siglip"), cores: Cores(2))
        let (first, second) = (try drawings.mark(0, isRed: true), try drawings.mark(1, isRed: false))
        let embeddings = try await encoder.embeddings(of: [first + "what is this?", second, first])
        #expect(embeddings[0] == embeddings[2])
        #expect(embeddings[0] != embeddings[1])
        #expect(try await encoder.embeddings(of: [second]) == [embeddings[1]])
        #expect(drawings.reads.withLock { Array($0.values) } == [1, 1])
        await #expect(throws: JobError.self) { try await encoder.embeddings(of: [drawings.mark(of: Array("no picture".utf8))]) }
        await #expect(throws: JobError.self) { try await encoder.embeddings(of: ["only a text"]) }
        let lost = ImageID(of: "lost".utf8)
        await #expect(throws: ImageSourceError.unknown(lost)) { try await encoder.embeddings(of: [lost.mark]) }
    }

    @Test("a predictor of texts refuses an image, and stores nothing about images")
    func textsOnly() async throws {
        let rows = PredictorSearchTests.texts.enumerated().map { ($1, $0 % 2 == 0 ? "ex" : "why") }
        let best = try Self.search(Self.job(.labels, labels: ["ex", "why"], rows: rows), with: [Self.source("dinov2")]).best
        #expect(best.card.format == 4)
        #expect(!String(decoding: try JSONEncoder().encode(best.card), as: UTF8.self).contains("mages"))
        let prompt = try Drawings("refused").mark(0, isRed: true)
        await #expect(throws: ConversationRefusal.self) { try await best.predictions(for: [prompt]) }
    }
}
