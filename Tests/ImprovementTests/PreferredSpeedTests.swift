import Autodidact
import Composition
import Foundation
import Learning
import Randomness
import Reports
import RunStore
import Serving
import TaskLibrary
import Tensors
import Testing
import Texts
import WebServer

@testable import Improvement
@testable import Predictors

@Suite("An improvement that prefers speed")
struct PreferredSpeedTests {
    private let scratch: Scratch

    private static let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()

    init() throws { scratch = try Scratch() }

    /// Rows with a few wrong labels, on which an encoder makes the same errors as the model on words, at a lower loss.
    private func request(_ preference: ImprovementPreference?, hasWrongLabels: Bool = true) throws -> ImprovementRequest {
        let rows = (0..<600).map { (row: Int) -> String in
            let letters = [2, 12, 72, 432].map { ["a", "e", "i", "m", "q", "u"][row / $0 % 6] }
            let label = (row % 2 == 0) != (hasWrongLabels && row % 23 == 0) ? "ex" : "why"
            return "\(letters[0]) \(letters[1]) \(["x", "y"][row % 2]) \(letters[2]) \(letters[3]),\(label)"
        }
        var request = ImprovementRequest(file: try scratch.write("rows.csv", ["text,label"] + rows), seconds: 600)
        request.by = .encoder
        request.embeddings = Self.tests.appending(path: "ParityTests/Fixtures/encoders/wordpiece").path
        request.prefer = preference
        return request
    }

    /// The folder of an improvement that was stopped once it had chosen the linear model on words, which makes no error.
    private func stoppedAfterChoice(in store: RunStore, sure: Double? = nil) async throws -> ImprovementFolder {
        var request = try request(.speed, hasWrongLabels: false)
        (request.embeddings, request.sure) = ("words", sure)
        let stopping = RunEnvironment(world: World(clock: TickingClock(), disk: SystemDisk())) { note in
            if note.hasPrefix("No quicker model") { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
        }
        let work = Task { [request] in try await request.run(in: store, environment: stopping) }
        await #expect(throws: CancellationError.self) { try await work.value }
        return try ImprovementFolder(named: "last", in: store)
    }

    @Test("a network on words is resumed, certified, applied, served and exported")
    func network() async throws {
        let store = try scratch.store()
        let folder = try await stoppedAfterChoice(in: store, sure: 0.8)
        // The student takes its teacher's place by hand, since no model is quicker than a linear one.
        let teacher = try Predictor(folder: folder.predictorFolder, cores: Cores(1))
        let job = try Job(file: Array(try Data(contentsOf: folder.jobFile)), named: "rows")
        let search = PredictorSearch(job: job, codec: teacher.codec, seed: 1, cores: Cores(1), seconds: 1, clock: TickingClock()) { _, _ in
        }
        let distillation = Distillation(teacher: teacher, rows: search.examples, key: SeedTree(root: 1))
        let member = try distillation.network(on: try distillation.lessons { true }) { 1 }.member
        let logits = try member.logits(of: search.board.examples, in: search.space, cores: Cores(1)).rows
        let name = "distilled network on words"
        try search.board.candidate(of: [Leaderboard.Entry(member, kind: name, logits: logits)]).predictor.save(to: folder.predictorFolder)

        let result = try await ImprovementRequest.resume("last", in: store, environment: NoteLog().environment())
        #expect(result.winner == name && result.after.accuracy.value == 1, "\(result.text())")
        var export = ExportRequest(run: result.id)
        export.model = scratch.path("export")
        #expect(try await export.run(in: store).winner == name)

        let rows = ["a", "e", "i", "m", "q", "u"].flatMap { ["\($0) e x i a", "\($0) e y i a"] }
        let file = try scratch.write("new.csv", ["text"] + rows)
        for (model, output) in [(result.id, "stored.jsonl"), (scratch.path("export"), "exported.jsonl")] {
            _ = try await ApplyRequest(run: model, file: file, output: scratch.path(output)).run(in: store)
            let answers = try scratch.text(output).split(whereSeparator: \.isNewline).map { try JSONNode.read(String($0)) }
            let expected: [JSONNode?] = rows.map { .string($0.contains("x") ? "ex" : "why") }
            #expect(answers.map { $0[["response"]] } == expected)
            #expect(answers.contains { $0[["sure"]] == .bool(true) })
            let serving = ServeRequest(.runOrModel(model), address: ListenAddress(host: "127.0.0.1", port: 0))
            let reply = try await serving.run(in: store) { try await AppliedRoundTripTests.reply(of: $0, to: rows[1]) }
            #expect(reply[["content"]] == .string("why"))
        }
        #expect(try scratch.text("stored.jsonl") == scratch.text("exported.jsonl"))
    }

    @Test(
        "the quick predictor yields to a rival only if that leads the best predictor too, and is beyond the noise",
        arguments: ["language model", "earlier result"], [1.0, 0.5])
    func rival(name: String, bestValue: Double) async throws {
        let store = try scratch.store()
        let folder = try await stoppedAfterChoice(in: store)
        let right = try Predictor(folder: folder.predictorFolder, cores: Cores(1))
        var members = right.card.members
        members[0].weight = -1
        let card = Predictor.Card(name: "quick model", codec: right.codec, output: right.card.output, members: members)
        let wrong = Predictor(card, members: right.members, cores: Cores(1))
        try wrong.save(to: folder.predictorFolder)
        let notes = NoteLog()
        try await ProgramHost.with(.sandbox, in: notes.environment()) { host in
            let open = try OpenImprovement(resuming: folder, record: try folder.record(), in: store, host: host)
            func rated(_ value: Double) -> ImprovementResult.RatedPredictor {
                .init(name: wrong.name, value: value, text: "", multiplications: 1)
            }
            open.record.contest?.speed = .init(tradeoff: .init(chosen: rated(0), best: rated(bestValue), n: 1), replaced: nil)
            open.record.contest?.savedValue = 0
            let contest = PredictorContender(open)
            let rival = contest.answers(of: right)
            let stays = bestValue == 1
            if name == "language model" {
                let challenger = Finalist(rival, weightsHash: "rival")
                #expect(try await Contest(continuing: open).replaces(contest.finalist(wrong), of: contest, by: challenger) == !stays)
            } else {
                _ = try await contest.enter(earlier: right)
            }
            #expect(try contest.best()?.name == (stays ? wrong.name : name == "earlier result" ? right.name : nil))
            #expect(notes.mention(stays ? "which is close enough" : "too far behind, so the \(name) answers"))

            // One error in 200 rows is within the noise, and ten are not.
            open.record.contest?.speed = .init(tradeoff: .init(chosen: rated(1), best: rated(1), n: 1), replaced: nil)
            let problems = try rival.problems(.heldOut, atMost: 1)
            let hit = try #require(try await rival.episodes(on: problems).first)
            let miss = try #require(try await contest.answers(of: wrong).episodes(on: problems).first)
            for errors in [1, 10] {
                let own = (0..<200).map { $0 < errors ? miss : hit }
                #expect(contest.keepsQuickest(with: own, against: name, with: Array(repeating: hit, count: 200)) == (errors == 1))
            }
        }
    }

    @Test("takes the quickest predictor within the noise, also after a stop", arguments: ["Tried fine-tuned", "For speed"])
    func quickest(stop: String) async throws {
        let store = try scratch.store()
        let request = try request(.speed)
        let stopping = RunEnvironment(world: World(clock: TickingClock(), disk: SystemDisk())) { note in
            if note.hasPrefix(stop) { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
        }
        let work = Task { try await request.run(in: store, environment: stopping) }
        await #expect(throws: CancellationError.self) { try await work.value }

        let notes = NoteLog()
        let result = try await ImprovementRequest.resume("last", in: store, environment: notes.environment())
        let tradeoff = try #require(result.tradeoff)
        #expect(notes.mention("For speed") == (stop != "For speed"))
        #expect(result.winner == "linear model on words" && tradeoff.chosen.name == result.winner, "\(result.text())")
        #expect(tradeoff.chosen.value == tradeoff.best.value && tradeoff.chosen.multiplications < tradeoff.best.multiplications)
        #expect(result.text().contains("For speed, the linear model on words replaces the \(tradeoff.best.name)"))
        #expect(try store.winner(named: "last")?.predictor(cores: Cores(1)).hasEncoder == false)
    }

    @Test("names the closest quicker model and a remedy, or says that there was none")
    func verdicts() {
        let best = ImprovementResult.RatedPredictor(name: "blend", value: 0.88, text: "88.0 %", multiplications: 900)
        let quick = ImprovementResult.RatedPredictor(name: "network", value: 0.85, text: "85.0 %", multiplications: 30)
        let refused = ImprovementResult.Tradeoff(chosen: best, best: best, closest: quick, n: 181).verdict
        #expect(refused.contains("The closest, the network, has 85.0 % instead of 88.0 % on 181 held-out rows"))
        #expect(refused.contains("More rows may"))
        #expect(ImprovementResult.Tradeoff(chosen: best, best: best, n: 181).verdict.hasPrefix("No quicker model was found"))
    }

    @Test("for accuracy keeps the best predictor")
    func accuracy() async throws {
        let store = try scratch.store()
        let result = try await request(.accuracy).run(in: store, environment: NoteLog().environment())
        #expect(result.tradeoff == nil)
        #expect(try store.winner(named: "last")?.predictor(cores: Cores(1)).hasEncoder == true)
    }

    @Test("says that it has no effect if only a language model is improved")
    func languageModel() async throws {
        var request = ImprovementRequest(file: try scratch.signs(), seconds: 600, model: "seedling")
        request.prefer = .speed
        let store = try scratch.store()
        let stopping = RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk())) { note in
            if note.hasPrefix("Stage 1:") { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
        }
        let work = Task { [request] in try await request.run(in: store, environment: stopping) }
        await #expect(throws: CancellationError.self) { try await work.value }
        let notes = try ImprovementFolder(named: "last", in: store).record().notes
        #expect(notes.count { $0.hasPrefix("--prefer speed has no effect") } == 1)
    }

    /// The fixture is never edited; NumPy wrote it, and computed these probabilities.
    @Test("a stored network on words gives its probabilities")
    func golden() async throws {
        let predictor = try Predictor(folder: Self.tests.appending(path: "ImprovementTests/Fixtures/word-network"), cores: Cores(1))
        let found = try await predictor.predictions(for: ["a x e", "u y", "q"]).compactMap(\.probabilities?.first)
        #expect(found.count == 3 && zip(found, [0.2690, 0.4708, 0.4139]).allSatisfy { abs($0 - $1) < 1e-3 }, "\(found)")
    }
}
