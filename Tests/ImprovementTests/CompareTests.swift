import Autodidact
import Composition
import Foundation
import Reports
import RunStore
import Synchronization
import Systems
import TaskLibrary
import TestSupport
import Testing

@testable import Improvement

@Suite("A comparison with the built-in model")
struct CompareTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private func environment(notify: @escaping @Sendable (String) -> Void = { _ in }) -> RunEnvironment {
        RunEnvironment(modelsFolder: Scratch.models, world: World(clock: TickingClock(), disk: SystemDisk()), notify: notify)
    }

    /// A request on rows whose sign tells the label.
    private func signs(_ contestants: String..., tokens: Int? = 6_000) throws -> CompareRequest {
        var request = CompareRequest(contestants, task: TaskRequest(try scratch.signs("<b>.csv")), model: "seedling")
        request.tokens = tokens
        return request
    }

    private func run(_ request: CompareRequest) async throws -> CompareResult {
        try await request.run(in: try scratch.store(), environment: environment())
    }

    private func expectEqualTokens(_ result: CompareResult) {
        let tokens = result.standings.filter { $0.kind != .base }.map { Double($0.tokens) / Double(result.tokens) }
        #expect(tokens.allSatisfy { (0.9...1.1).contains($0) } && tokens.max() ?? 0 <= 1.1 * (tokens.min() ?? 0), "\(result.text())")
    }

    @Test("finds a planted winner, and a stopped comparison continues to the same result")
    func winner() async throws {
        let request = try signs("sft:learningRate=1e-9", "sft:learningRate=1e-3"), result = try await run(request)
        #expect(result.winner == "sft:learningRate=1e-3" && result.n == 80 && result.pairs.count == 3, "\(result.text())")
        expectEqualTokens(result)
        let plot = try String(contentsOfFile: result.plot, encoding: .utf8)
        #expect(plot.contains("&lt;b&gt;.csv") && !plot.contains("<b>"))

        let store = try scratch.store(), notes = Mutex<[String]>([])
        let stopping = environment {
            if $0.hasPrefix("sft:learningRate=1e-9 is right") { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
        }
        await #expect(throws: CancellationError.self) { try await Task { try await request.run(in: store, environment: stopping) }.value }
        let resumed = try await request.run(in: store, environment: environment { note in notes.withLock { $0.append(note) } })
        #expect(resumed.pairs == result.pairs && resumed.standings.map(\.tokens) == result.standings.map(\.tokens))
        #expect(notes.withLock { $0.contains { $0.contains("1 of 2 have finished") } && !$0.contains { $0.contains("1e-9") } })
    }

    @Test("leaves a model room for its steps if the rows have only results")
    func roomForSteps() async throws {
        let base = try #require(try await run(try sums()).standings.first { $0.kind == .base })
        #expect(base.accuracy.value > 0.3)
    }

    @Test("resumes an older record without that room, which its finished contestants did not have")
    func olderRecord() async throws {
        let request = try sums()
        let store = try scratch.store()
        let stopping = environment { if $0.hasPrefix("sft is right") { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } } }
        await #expect(throws: CancellationError.self) { try await Task { try await request.run(in: store, environment: stopping) }.value }
        let comparisons = store.folder.appendingPathComponent("comparisons")
        let folder = try #require(try FileManager.default.contentsOfDirectory(at: comparisons, includingPropertiesForKeys: nil).first)
        let file = folder.appendingPathComponent("unfinished.json")
        var record = try JSONDecoder().decode(ComparisonRecord.self, from: Data(contentsOf: file))
        record.leavesRoom = nil
        try JSONEncoder().encode(record).write(to: file)
        let vote = try #require(try await request.run(in: store, environment: environment()).standings.first { $0.name == "vote" })
        #expect(vote.accuracy.value < 0.1)
    }

    /// A request on sums that the model solves in two steps.
    private func sums() throws -> CompareRequest {
        let rows = (0..<200).map { "arithmetic \(10 + $0 % 20)+\(30 + $0 / 20)+21,\(61 + $0 % 20 + $0 / 20)" }
        let task = TaskRequest(try scratch.write("sums.csv", ["prompt,answer"] + rows))
        var request = CompareRequest(["sft", "vote"], task: task, model: "seedling")
        request.tokens = 12_000
        return request
    }

    @Test("says that it starts anew if its rows changed after an interruption, and gives each note once")
    func outdated() async throws {
        var draft = try signs("direct", "sft", tokens: 3_000)
        let tested = ["text,label"] + (500..<520).map { "\($0) + 1,sum" }
        draft.task.verifier = "exact"
        draft.test = try scratch.write("test.csv", tested)
        let request = draft
        let store = try scratch.store()
        let stopping = environment {
            if $0.hasPrefix("direct is right") { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
        }
        await #expect(throws: CancellationError.self) { try await Task { try await request.run(in: store, environment: stopping) }.value }
        // A test row that is also a training row gives a note.
        try scratch.write("test.csv", tested + ["0 + 1,sum", "521 * 1,times"])
        let all = Mutex<[String]>([])
        _ = try await request.run(in: store, environment: environment { note in all.withLock { $0.append(note) } })
        let notes = all.withLock { $0.filter { $0.hasPrefix("note: ") } }
        #expect(notes.contains { $0.contains("starts anew") }, "\(notes)")
        #expect(notes.count > 1 && Set(notes).count == notes.count, "\(notes)")
    }

    @Test("recipes compete in a user's environment")
    func played() async throws {
        let program = """
            import json, sys
            replies = {"describe": {}, "reset": {"observation": "1+1"}}
            for line in sys.stdin:
                request = json.loads(line)
                if request["type"] == "reset": replies["reset"]["observation"] = "%d+1" % request["row"]["seed"]
                print(json.dumps(replies.get(request["type"], {"correct": request.get("action", "") != ""})))
            """
        let game = try scratch.write("game.py", [program])
        var task = TaskRequest(try scratch.write("goals.jsonl", (0..<150).map { "{\"seed\": \($0)}" }), maximumTokens: 2)
        task.harness = Harness(environment: "python3 -S \(game)")
        task.harness?.episodesAtOnce = 2
        var request = CompareRequest(["grpo", "online-rft"], task: task, model: "seedling")
        request.tokens = 3_000
        request.rows = 12
        let result = try await run(request)
        #expect(result.failures.isEmpty && result.n == 12 && result.command.contains("--env"), "\(result.text())")
    }

    @Test("aspl competes with the classifier that its settings name")
    func classifier() async throws {
        let result = try await run(try signs("aspl:embeddings=words,labels=20,generations=1", "sft"))
        #expect(result.failures.isEmpty && result.standings.count == 3, "\(result.text())")
    }

    @Test("the words with which all episodes begin are not counted")
    func sharedOpening() async throws {
        let opening = "1+2+3+4+5+6+7+8+9+"
        let program = """
            import json, sys
            for line in sys.stdin:
                request = json.loads(line)
                seed = request.get("row", {}).get("seed", 0)
                print(json.dumps({"observation": "\(opening)%d" % seed} if request["type"] == "reset" else {}), flush=True)
            """
        var task = TaskRequest(try scratch.write("goals.jsonl", (0..<150).map { "{\"seed\": \($0)}" }), maximumTokens: 2)
        task.harness = Harness(environment: "python3 -S \(try scratch.write("game.py", [program]))")
        let request = CompareRequest(["grpo", "online-rft"], task: task, model: "seedling")
        let shared = try await ProgramHost.with(.sandbox, in: environment()) { host in
            try await Arena(request, of: try LineUp(request), host: host).sharedPrefix.count
        }
        #expect(shared >= opening.count)
    }

    @Test("recipes of notes compete within the tokens")
    func notes() async throws {
        let file = try scratch.write("desks.csv", ["text,label"] + DeskEndpoint.rows.map { "\($0.text),\($0.desk)" })
        let result = try await DeskEndpoint(.init(readsRules: false)).serving { model in
            var request = CompareRequest(["notes:examples=0", "notes"], task: TaskRequest(file), model: model)
            request.tokens = 60_000
            return try await run(request)
        }
        #expect(
            result.winner == "notes" && result.failures.isEmpty && result.standings.allSatisfy { $0.tokens <= 61_000 }, "\(result.text())")
    }

    @Test("a run of notes is the base with its notes, and no recipe trains its weights")
    func notedBase() async throws {
        let file = try scratch.write("desks.csv", ["text,label"] + DeskEndpoint.rows.map { "\($0.text),\($0.desk)" })
        let result = try await DeskEndpoint().serving { model -> CompareResult in
            let noted = try await ImprovementRequest(file: file, seconds: 86_400, model: model).run(in: try scratch.store())
            var request = CompareRequest(["direct", "sft"], task: TaskRequest(file), model: noted.id)
            request.tokens = 1_000_000
            request.rows = 12
            let message = await refusal { _ = try await run(request) }
            #expect(message.contains("compare solvers and recipes of notes"))
            request.contestants = ["direct", "notes:generations=1"]
            return try await run(request)
        }
        #expect(result.standings.map(\.accuracy.value) == [1, 1, 1], "\(result.text())")
    }

    @Test("texts are ranked by chrF, for recipes and solvers")
    func texts() async throws {
        let file = try scratch.write("texts.csv", ["text,reply"] + (0..<100).map { "\($0) + 1,aaaa aaaa \($0)" })
        var request = CompareRequest(["direct", "sft:learningRate=1e-3"], task: TaskRequest(file, maximumTokens: 16), model: "seedling")
        request.kind = .text
        request.tokens = 6_000
        request.rows = 16
        let result = try await run(request)
        #expect(result.standings.map { $0.measure?.key } == ["chrF", "chrF", "chrF"])
        #expect(result.winner == "sft:learningRate=1e-3" && result.svg.contains("chrF in points"), "\(result.text())")
    }

    @Test("names no winner among equals, and goes on without a contestant that fails")
    func equals() async throws {
        let request = try signs("sft:learningRate=1e-3", "teach", "sft:learningRate=1.1e-3")
        // The teacher answers the first contact, and refuses the rows.
        let teacher = FakeChat { fields, _ in
            "\(fields["messages"] ?? "")".contains("times") ? (401, #"{"error": {"message": "no"}}"#) : nil
        }
        let result = try await teacher.serving { address in
            var taught = request
            taught.teacher = "openai+\(address)#m"
            return try await run(taught)
        }
        #expect(result.winner == nil && result.leaders.count == 2 && result.headline.contains("cannot be told apart"), "\(result.text())")
        #expect(result.failures.map(\.name) == ["teach"] && result.text().contains("failed, and is left out"))
    }

    @Test("gives equal tokens to recipes of different shapes and to a solver")
    func equalTokens() async throws {
        var request = CompareRequest(["sft", "grpo", "expert-iteration", "dpo", "teach", "vote"], task: TaskRequest("arithmetic"))
        (request.tokens, request.rows, request.teacher) = (30_000, 24, "seedling")
        let result = try await run(request)
        #expect(result.failures.isEmpty && result.caveats.contains { $0.contains("pays again") }, "\(result.text())")
        expectEqualTokens(result)
    }

    @Test("a small last generation that begins at the base does not replace a larger one")
    func restart() async throws {
        let contestant = "agentgym:problems=0,learningRate=1e-3"
        let result = try await run(try signs(contestant + ",generations=1", contestant + ",generations=1,start=continue"))
        let steps = result.standings.compactMap(\.optimizerSteps).sorted()
        #expect(steps.count == 2 && 2 * steps[0] > steps[1] && result.leaders.count == 2, "\(result.text())")
    }

    @Test("refuses too little time with a time that does, and the counts of a timed comparison repeat it")
    func time() async throws {
        var request = try signs("sft", "vote", tokens: nil)
        request.seconds = 0.1
        let message = await refusal { _ = try await run(request) }
        let advised = try #require(message.firstMatch(of: /--time (\w+)/), "\(message)")
        request.seconds = ImprovementRequest.seconds(in: String(advised.1))
        #expect(!FileManager.default.fileExists(atPath: scratch.path("store/comparisons")))
        let timed = try await run(request)
        (request.seconds, request.tokens, request.rows) = (nil, timed.tokens, timed.n)
        #expect(timed.command.contains("--tokens \(timed.tokens) --rows \(timed.n)") && !timed.command.contains("--time"))
        #expect(try await run(request).standings.map(\.verdicts) == timed.standings.map(\.verdicts))
    }

    @Test(
        "is refused before the work",
        arguments: [
            (["sft"], [], "at least two"), (["sft", "grp"], [], "did you mean 'grpo'"), (["vot", "sft"], [], "did you mean 'vote'"),
            (["sft", "countdown"], [], "--task countdown"), (["vote", "weighted-vote"], [], "the same contestant"),
            (["sft:steps=5", "sft"], ["recipe.steps=5"], "the same contestant"), (["sft:step=5", "grpo"], [], "recipe.steps"),
            (["sft:", "grpo"], [], "key=value"), (["sft", "grpo"], ["learningRate=1"], "did you mean 'recipe.learningRate'"),
            (["sft", "grpo"], ["gate.enabled=true"], "no contestant has"), (["sft", "teach:source=teacher"], [], "--teacher MODEL"),
            (["sft", "rerank"], [], "--critic"), (["sft", "self-debug"], [], "show their tests"), (["sft", "agent-r"], [], "environment"),
            (["sft", "grpo"], [], "give at least"), (["last", "A"], [], "eval --model NEW --compare OLD"),
            (["aspl:answers=/answers.jsonl", "sft"], [], "own answers stand in"),
        ] as [([String], [String], String)])
    func refusals(contestants: [String], settings: [String], remedy: String) async throws {
        var request = try signs(tokens: 10)
        (request.contestants, request.settings) = (contestants, settings)
        let message = await refusal { _ = try await run(request) }
        #expect(message.contains(remedy) && !FileManager.default.fileExists(atPath: scratch.path("store/comparisons")), "\(message)")
    }

    @Test("refuses options without effect, and more rows than there are")
    func options() async throws {
        let changes: [(String, (inout CompareRequest) -> Void)] = [
            ("--critic would", { $0.critic = "seedling" }), ("--teacher would", { $0.teacher = "seedling" }),
            ("--preferences would", { $0.preferences = "pairs.jsonl" }), ("give one of them", { $0.seconds = 60 }),
            ("--env plays episodes", { $0.task.harness = Harness(environment: "true") }),
            ("has 80 test rows", { $0.rows = 81 }),
            ("--kind would have no effect", { ($0.task, $0.kind) = (TaskRequest("arithmetic"), .labels) }),
        ]
        for (remedy, change) in changes {
            var request = try signs("sft", "vote")
            change(&request)
            let message = await refusal { _ = try await run(request) }
            #expect(message.contains(remedy), "\(message)")
        }
    }
}

@Suite("The sizes, budgets and statistics of a comparison")
struct ComparisonArithmeticTests {
    private static let defaults = TrainingDefaults(settings: [:], rate: 1e-3, batch: 8)

    @Test(
        "every recipe has a small size, and sizes that follow the work that is wanted",
        arguments: RecipeCatalogue.all.filter { $0.card.needs.contains(.training) }.map { $0.card.slug })
    func sizes(slug: String) throws {
        let sizing = RecipeSizing(try RecipeCatalogue.recipe(named: slug), given: [:], defaults: Self.defaults, isAdapted: true)
        let smallest = sizing.smallestSize, least = try sizing.recipe(at: smallest).sequences(ofGeneration: 1)
        #expect(try least <= 0.1 * sizing.recipe(at: 1).sequences(ofGeneration: 1))
        // The first generation of some recipes learns only given answers, whose number is limited.
        let wanted = try 20 * sizing.recipe(at: smallest).sequences(ofGeneration: 2)
        let size = sizing.size(forSequences: wanted, generation: 2, from: smallest)
        #expect(try (0.9...1.1).contains(sizing.recipe(at: size).sequences(ofGeneration: 2) / wanted))
        #expect(sizing.settings(at: size).filter { $0.key.hasSuffix("earningRate") }.allSatisfy { Double($0.value) ?? 1 <= 1e-3 })
    }

    @Test("a generation that cannot grow leaves the other counts at their defaults")
    func saturated() {
        let sizing = RecipeSizing(CREAM.self, given: [:], defaults: Self.defaults, isAdapted: true)
        #expect(sizing.size(forSequences: 1e6, generation: 1, from: sizing.smallestSize) == 1)
    }

    @Test("the user's settings stay at every size")
    func given() {
        let given = ["recipe.steps": "7", "recipe.learningRate": "0.5"]
        let settings = RecipeSizing(GRPO.self, given: given, defaults: Self.defaults, isAdapted: true).settings(at: 3)
        #expect(settings == given.merging(["recipe.problemsPerStep": "4"]) { $1 })
    }

    @Test("rows and tokens fill the time", arguments: [300.0, 3_600])
    func budget(seconds: Double) {
        let demands = [
            ComparisonBudget.Demand(tokens: 2_000, secondsPerToken: 0.002, responsesPerRow: 1),
            ComparisonBudget.Demand(tokens: 0, tokensPerRow: 60, secondsPerToken: 0.003, usualSecondsPerRow: 0.7),
            ComparisonBudget.Demand(tokens: 0, tokensPerRow: 30, isScalable: false, secondsPerToken: 0.01, usualSecondsPerRow: 0.3),
        ]
        let budget = ComparisonBudget(demands: demands, secondsPerResponse: 0.3), rows = budget.rows(within: seconds, among: 12...1_000)
        let tokens = budget.tokens(within: seconds, rows: rows)
        let total = demands.reduce(0.3 * Double(rows)) { $0 + budget.seconds(of: $1, tokens: tokens, rows: rows) }
        #expect((0.99 * seconds...seconds).contains(total) && tokens > budget.leastTokens(rows: rows) && rows > 12)
    }

    private func result(rights: [Int], missing: Int = 0) throws -> CompareResult {
        let outcomes = rights.enumerated().map { place, right in
            let verdicts = (0..<100).map { row -> Verdict in
                if place == 1 && row >= 100 - missing { return .unscorable(reason: "") }
                return row < right ? .correct(score: 1, feedback: "") : .wrong(score: 0, feedback: "")
            }
            return ContestantOutcome(name: "c\(place)", kind: place == 0 ? .base : .recipe, answers: TestAnswers(verdicts))
        }
        return try CompareResult(base: outcomes[0], contestants: Array(outcomes.dropFirst()), failures: [], tokens: 1)
    }

    @Test("a lead that is significant alone makes no winner among many")
    func correction() throws {
        #expect(try result(rights: [10, 50, 56]).winner == "c2")
        let crowd = try result(rights: [50, 50, 56, 50])
        #expect(crowd.pairs[0].pValue < 0.05 && crowd.pairs[0].adjustedPValue == 6 * crowd.pairs[0].pValue)
        #expect(crowd.winner == nil && crowd.leaders.count == 4 && crowd.detectableDifference > 0.06)
    }

    @Test("the primary measure overrules accuracy, unless the base was stored without it", arguments: [true, false])
    func primaryMeasure(hasStatistics: Bool) throws {
        let right = [Verdict](repeating: .correct(score: 1, feedback: ""), count: 20)
        let wrong = [Verdict](repeating: .wrong(score: 0, feedback: ""), count: 20)
        let low = [[Double]](repeating: [0.25], count: 20)
        let high = [[Double]](repeating: [0.75], count: 20)
        let base = ContestantOutcome(name: "base", kind: .base, answers: TestAnswers(right, statistics: hasStatistics ? low : nil))
        let near = ContestantOutcome(name: "near", kind: .recipe, answers: TestAnswers(wrong, statistics: high))
        let first: RankingMeasure = { rows, rival in
            let value: Double = rows[0][0]
            let lead: Estimate? = rival.map { Estimate(value - $0[0][0], low: 0.4, high: 0.6) }
            return MeasuredValue(key: "f1", name: "F1", text: "", value: Estimate(value, low: 0, high: 1), difference: lead, pValue: 0.01)
        }
        let ranked = try CompareResult(base: base, contestants: [near], failures: [], tokens: 1, measure: first)
        let lead: Double = hasStatistics ? 0.5 : 1
        #expect(ranked.leaders == [hasStatistics ? "near" : "base"])
        #expect(ranked.pairs[0].difference.value == lead)
    }

    @Test("the base never wins, and a row without a verdict is left out for all")
    func base() throws {
        let result = try result(rights: [50, 10, 20], missing: 2)
        #expect(result.winner == nil && result.headline.contains("base model beats") && result.n == 98 && result.unjudged == 2)
    }
}
