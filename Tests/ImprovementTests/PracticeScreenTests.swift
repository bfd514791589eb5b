import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import TaskLibrary
import Testing

@testable import Improvement

@Suite("Jobs that need practice")
struct PracticeScreenTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private static func rows(_ columns: (Int) -> String) -> [String] {
        (10..<110).map { #"{"prompt": "arithmetic \#($0)+3+4\n"\#(columns($0 + 7))}"# }
    }

    /// The job of some rows, checked by a function that accepts the responses for which a Python condition on `text` holds.
    private func job(_ rows: [String], accepting condition: String? = nil) async throws -> PreparedJob {
        let function = try condition.map {
            try scratch.write("reward.py", ["def reward(completions, **_):", "    return [\($0) for text in completions]"])
        }
        return try await scratch.job("rows.jsonl", rows) { $0.verifier = function.map { "python:" + $0 } }
    }

    @Test("are those with only a check, or with bare results")
    func recognition() async throws {
        let bare = Self.rows { #", "answer": \#($0)"# }
        let needing = [
            try await job(bare), try await job(bare, accepting: "True"), try await job(Self.rows { _ in "" }, accepting: "True"),
        ]
        #expect(needing.map(\.job.needsPractice) == [true, true, true])
        let solved = Self.rows { #", "answer": \#($0), "solution": "First add three, and then add four more. #### \#($0)""# }
        let labelled = Self.rows { #", "answer": "\#($0 % 2 == 0 ? "even" : "odd")""# }
        let others = [try await job(solved), try await job(solved, accepting: "True"), try await job(labelled)]
        #expect(others.map(\.job.needsPractice) == [false, false, false])
    }

    @Test("answers that the check rejects as responses are only its references", arguments: ["answer", "solution"])
    func references(column: String) async throws {
        let prepared = try await job(Self.rows { #", "\#(column)": "\#($0)""# }, accepting: "'boxed' in text")
        #expect(prepared.job.rows.allSatisfy { $0.response == nil && $0.reference?.isEmpty == false } && prepared.job.needsPractice)
        #expect(prepared.notes.contains { $0.contains("rejects 8 of 8 sampled answers as responses") }, "\(prepared.notes)")
    }

    @Test("accepted solutions stay beside rejected answers, wherever they stand", arguments: [17..<37, 37..<117])
    func mixed(solved: Range<Int>) async throws {
        let rows = Self.rows { #", "answer": \#($0)"# + (solved.contains($0) ? #", "solution": "boxed \#($0)""# : "") }
        let responses = try await job(rows, accepting: "'boxed' in text").job.rows.compactMap(\.response)
        #expect(responses == solved.map { "boxed \($0)" })
    }

    @Test("no solution is held out or tested on if enough rows have only an answer", arguments: ["'boxed' in text", "True"])
    func scarceSolutions(condition: String) async throws {
        let rows = Self.rows { #", "answer": \#($0)"# + ($0 < 37 ? #", "solution": "boxed \#($0)""# : "") }
        let job = try await job(rows, accepting: condition).job
        #expect(job.answered(.train).compactMap(\.response) == (17..<37).map { "boxed \($0)" })
        #expect(job.answered(.heldOut).count == 20 && job.answered(.sealed).count == 20)
        #expect(job.summary().contains("answers in 'answer', solutions in 'solution'") && !job.summary().contains("does not see"))
    }

    @Test("a job for a user's program has format 6, and without its columns is the job of an earlier release")
    func format() async throws {
        let job = try await job(Self.rows { #", "answer": \#($0)"# }, accepting: "True").job
        let texts = try [job, job.withoutColumns].map { String(decoding: try $0.file(), as: UTF8.self) }
        #expect(try texts[0].hasPrefix(#"{"autodidactJob":6,"#) && Job(file: job.file(), named: "task.job") == job)
        #expect(texts[1].hasPrefix(#"{"autodidactJob":4,"#) && !texts[1].contains("keepsColumns") && !texts[1].contains(#""columns":""#))
    }

    @Test("a screen counts right responses, solved problems and tokens")
    func figures() {
        func episode(_ verdict: Verdict, tokens: Int) -> Episode {
            let values = Array(repeating: Float(-1), count: tokens)
            let said = Completion(
                tokens: Array(repeating: 1, count: tokens), logprobs: Logprobs(values), drawnLogprobs: Logprobs(values),
                stopReason: .endOfText)
            return Episode(
                problem: Problem(task: "", canonical: "", prompt: "", reference: "", level: 1), turns: [.policy(said)], response: "",
                stopReason: .endOfText, verdict: verdict, origin: EpisodeOrigin(weightsHash: "", key: 0, member: 0))
        }
        let wrong = episode(.wrong(""), tokens: 10)
        let screen = PracticeScreen(model: "m", [[episode(.correct, tokens: 30), wrong], [wrong, wrong]], seconds: 2)
        #expect(
            screen
                == PracticeScreen(
                    model: "m", problems: 2, solved: 0.25, reachable: 0.5, tokens: 15, rightTokens: 30, secondsPerResponse: 0.5))
        #expect(screen.warning == nil && PracticeScreen(model: "m", [[wrong]], seconds: 1).warning?.contains("any reward") == true)
        #expect(screen.reasons && !PracticeScreen(model: "m", [[episode(.correct, tokens: 3)]], seconds: 1).reasons)
    }

    @Test("the model that promises more in the time is chosen, and the usual one at a tie")
    func choice() {
        let quick = PracticeScreen(
            model: "small", problems: 48, solved: 0.1, reachable: 0.4, tokens: 9, rightTokens: 9, secondsPerResponse: 0.1)
        let slow = PracticeScreen(
            model: "large", problems: 48, solved: 0.2, reachable: 0.5, tokens: 90, rightTokens: 90, secondsPerResponse: 2)
        let choices = [300, 1_600, 32_000].map { ModelCandidate.choose(usual: quick, other: slow, seconds: $0) }
        #expect(choices.map(\.takesOther) == [true, false, true])
        #expect(choices[2].reason == "the model is large: in this time, practice promises 50.0 % for large, and 40.0 % for small")
        #expect(!ModelCandidate.choose(usual: quick, other: quick, seconds: 600).takesOther)
    }

    @Test("a second model is tried only if none is named, and the time allows")
    func trying() async throws {
        let job = try await job(Self.rows { #", "answer": \#($0)"# }).job
        let requests = [(600.0, nil), (599, nil), (600, "seedling")].map { ImprovementRequest(file: "", seconds: $0, model: $1) }
        #expect(requests.map { $0.triesReasoningModel(on: job, cores: 2) } == [true, false, false])
    }

    @Test("a model with only a check is screened and practises, and goes on after a stop")
    func improvement() async throws {
        let function = try scratch.write(
            "reward.py",
            ["def reward(completions, total, **_):", "    return [text.rstrip().endswith(f'{n}') for text, n in zip(completions, total)]"])
        let rows = (10..<110).map { #"{"prompt": "arithmetic \#($0)+3+4", "total": \#($0 + 7)}"# }
        var request = ImprovementRequest(file: try scratch.write("rows.jsonl", rows), seconds: 300, model: "seedling")
        request.verifier = "python:" + function
        request.maximumTokens = 24
        let store = try scratch.store()
        let world = World(clock: TickingClock(tick: .milliseconds(200)), disk: SystemDisk())
        let stopping = RunEnvironment(modelsFolder: Scratch.models, world: world) { note in
            if note.hasPrefix("Stage 1:") { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
        }
        let work = Task { [request] in try await request.run(in: store, environment: stopping) }
        await #expect(throws: CancellationError.self) { try await work.value }
        let record = try ImprovementFolder(named: "last", in: store).record()
        #expect(record.format == 7 && record.screen?.model == "seedling")
        let result = try await ImprovementRequest.resume(
            "last", in: store, environment: RunEnvironment(modelsFolder: Scratch.models, world: world))
        #expect(result.stages.first?.recipe == "practice" && result.after.n > 0, "\(result.text())")
    }
}
