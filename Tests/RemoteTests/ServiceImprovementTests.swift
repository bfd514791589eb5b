import Autodidact
import Composition
import Foundation
import Remote
import Reports
import RunStore
import TaskLibrary
import TestSupport
import Testing

@testable import Improvement

@Suite("Improvements and runs at a training service")
struct ServiceImprovementTests {
    private static let seedling = URL(fileURLWithPath: #filePath).appendingPathComponent("../../../Models/seedling").standardized

    /// Writes the built-in model's tokenizer with these characters as its vocabulary; it drops all others.
    static func writeTokenizer(to folder: URL, characters: [Character] = BigramTable.characters) throws {
        func object(_ name: String) throws -> [String: Any] {
            try #require(try JSONSerialization.jsonObject(with: Data(contentsOf: seedling.appendingPathComponent(name))) as? [String: Any])
        }
        var (tokenizer, config) = (try object("tokenizer.json"), try object("config.json"))
        var model = try #require(tokenizer["model"] as? [String: Any]), added = try #require(tokenizer["added_tokens"] as? [[String: Any]])
        let known = characters.map { String($0) } + ["<|endoftext|>"]
        model["vocab"] = Dictionary(uniqueKeysWithValues: zip(known, 0...))
        model["merges"] = [String]()
        added[0]["id"] = Int(BigramTable.end)
        tokenizer.merge(["model": model, "added_tokens": added]) { $1 }
        config.merge(["eos_token_id": Int(BigramTable.end), "pad_token_id": Int(BigramTable.end)]) { $1 }
        for (name, content) in ["tokenizer.json": tokenizer, "config.json": config] {
            try JSONSerialization.data(withJSONObject: content).write(to: folder.appendingPathComponent(name))
        }
    }

    @Test(
        "trains its stages there, goes on after a stop, and answers a file from there",
        arguments: [(JobKind.labels, FakeTraits.plain), (.shortAnswers, .plain), (.shortAnswers, .transitional)])
    func stages(kind: JobKind, traits: FakeTraits) async throws {
        try await FakeAdapter.withFolder { folder in
            try Self.writeTokenizer(to: folder)
            let (file, output) = (folder.appendingPathComponent("rows.csv"), folder.appendingPathComponent("answered.csv"))
            let rows = (0..<160).map { "\($0)\(["B,c", "C,d", "D,b"][$0 % 3])\n" }
            try Data(("text,answer\n" + rows.joined()).utf8).write(to: file)

            var traits = traits
            traits.looks = 0
            traits.clipsGradients = true
            let (service, store) = (FakeService(traits), try RunStore(folder: folder.appendingPathComponent("store")))
            let result = try await FakeTinkerServer(service: service, faults: FaultPlan()).serving { url in
                // The limit is never reached: the stage ends after its planned steps.
                var request = ImprovementRequest(file: file.path, seconds: 86_400, model: "tinker+\(url)/\(FakeService.baseModel)")
                request.kind = kind
                request.settings = ["backend.tokenizer=\(folder.path)", "recipe.learningRate=0.1"]
                // The note comes from within the task, which cancels itself.
                let stopping = RunEnvironment { if $0.hasPrefix("Stage 1 was") { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } } }
                let stopped = Task { [request] in try await request.run(in: store, environment: stopping) }
                await #expect(throws: CancellationError.self) { try await stopped.value }
                let result = try await ImprovementRequest.resume("last", in: store, environment: RunEnvironment())
                _ = try await ApplyRequest(run: "last", file: file.path, output: output.path).run(in: store)

                try Data(("text,answer\n" + rows.map { $0.replacing("B,c", with: "B,d") }.joined()).utf8).write(to: file)
                request.model = nil
                request.from = result.id
                request.settings = ["recipe.learningRate=0.1"]
                let corrected = try await request.run(in: store)
                #expect(
                    corrected.after.accuracy.value == 1 && corrected.groups?.map(\.before.accuracy.value) == [1, 0], "\(corrected.text())")
                return result
            }
            #expect(result.stages.map(\.recipe) == ["sft"] && result.isProved == true, "\(result.text())")
            #expect(result.after.accuracy.value == 1 && result.before.accuracy.value < 0.6)
            let answered = try String(contentsOf: output, encoding: .utf8).split(whereSeparator: \.isNewline).dropFirst()
            #expect(answered.count == 160 && answered.map { $0.split(separator: ",") }.allSatisfy { $0[1] == $0[2] })
        }
    }

    @Test("a model without a chat template is evaluated with a line break after a job's prompts", arguments: [true, false])
    func lineBreak(isJob: Bool) async throws {
        try await FakeAdapter.withFolder { folder in
            // A byte-level tokenizer spells a line break as Ċ.
            try Self.writeTokenizer(to: folder, characters: BigramTable.characters.dropLast() + ["Ċ"])
            let asked = try await FakeTinkerServer(service: FakeService(), faults: FaultPlan()).serving { url in
                let environment = RunEnvironment()
                let model = try await environment.resolve("tinker+\(url)/\(FakeService.baseModel)")
                return try await ProgramHost.with(in: environment) { host in
                    var options = ResolvedModel.Options()
                    options.jobInstruction = isJob ? "" : nil
                    var settings = BackendSettings()
                    settings.tokenizer = folder.path
                    let policy = try await MeasuredPolicy(model, options, settings: settings, host: host).policy
                    return policy.decode(try policy.prompt(for: "12B"))
                }
            }
            #expect(asked == (isJob ? "12B\n" : "12B"))
        }
    }

    @Test("the plan for a service rests on the user's batch")
    func statedBatch() async throws {
        let policy = try await FakeWorld().policy()
        #expect(TrainingDefaults(for: policy, hasAdapter: false).batch == 32)
        #expect(TrainingDefaults(for: policy, hasAdapter: false, statedBatch: 4).batch == 4)
    }

    @Test("the plan for a service counts whole sequences, and that for a local model the shared prefix once")
    func wholeSequences() async throws {
        let rows = [ScoredSequence(context: [1, 2, 3, 4], targets: [6]), ScoredSequence(context: [1, 2, 3, 5], targets: [7])]
        let service = try await RowCosts(timing: FakeWorld().policy(), on: rows, limit: 1, space: .open, clock: ManualClock())
        let local = try await RowCosts(timing: ScriptedPolicy(), on: rows, limit: 1, space: .open, clock: ManualClock())
        #expect(service.tokens == 5 && service.sharedTokens == 0)
        #expect(local.tokens == 2 && local.sharedTokens == 3)
    }

    @Test(
        "recipes for agents train there in an outside environment",
        arguments: [
            ("spear", "steps=2 problemsPerStep=8"), ("remix", "steps=2 problemsPerStep=8 mixedSteps=2"), ("agentgym", "problems=16"),
            ("gui-reflection", "problems=16"), ("ui-genie", "problems=8"), ("webevolver", "problems=16"), ("agent-r", "problems=8"),
        ])
    func agents(recipe: String, sizes: String) async throws {
        try await FakeAdapter.withFolder { folder in
            try Self.writeTokenizer(to: folder)
            let (file, game) = (folder.appendingPathComponent("goals.jsonl"), folder.appendingPathComponent("game.py"))
            try Data((0..<100).map { "{\"seed\": \($0)}\n" }.joined().utf8).write(to: file)
            // About half of the episodes are won, by the second action.
            let script = """
                import json, sys
                for request in map(json.loads, sys.stdin):
                    if request["type"] == "describe": reply = {"repeatable": True}
                    elif request["type"] == "reset": turn, reply = 0, {"observation": str(request["row"]["seed"])}
                    elif turn == 0: turn, reply = 1, {"observation": "B"}
                    else: reply = {"correct": sum(map(ord, request["action"])) % 2 == 0}
                    print(json.dumps(reply))
                """
            try Data(script.utf8).write(to: game)
            var (traits, task) = (FakeTraits.plain, TaskRequest(file.path, maximumTokens: 2))
            (traits.looks, task.harness) = (0, Harness(environment: "python3 -S \(game.path)"))
            let settings =
                sizes.split(separator: " ").map { "recipe." + $0 } + ["backend.tokenizer=\(folder.path)", "generations=1"]
                + ["evaluation.problems=8", "evaluation.sealedProblems=0", "evaluation.samplesPerProblem=1", "gate.enabled=false"]
            let store = try RunStore(folder: folder.appendingPathComponent("store"))
            let run = try await FakeTinkerServer(service: FakeService(traits), faults: FaultPlan()).serving { [task] url in
                try await RunRequest(recipe: recipe, model: "tinker+\(url)/\(FakeService.baseModel)", task: task, settings: settings).run(
                    in: store)
            }
            let generations = try store.generations(of: run.manifest.runID)
            #expect(run.summary.before.weightsHash != run.summary.after.weightsHash, "\(generations)")
        }
    }
}
