import Autodidact
import Backends
import Composition
import Foundation
import Improvement
import LanguageModel
import Reports
import RunStore
import Testing

@Suite("Runs with peers", .serialized)
struct PeerRunTests {
    private let scratch: Scratch
    private let store: RunStore
    private let environment = RunEnvironment(modelsFolder: Scratch.models)

    init() throws {
        scratch = try Scratch()
        store = try scratch.store()
    }

    private func request(_ recipe: String = "rlccf", peers: [String]? = ["sapling"], rank: Int = 2, generations: Int = 2) -> RunRequest {
        let own = recipe == "rlccf" ? ["recipe.samplesPerProblem=4"] : ["recipe.rounds=2", "recipe.critiqueTokens=4"]
        var request = RunRequest(
            recipe: recipe, task: TaskRequest("arithmetic"),
            settings: own + [
                "generations=\(generations)", "levels=1", "gate.enabled=false", "evaluation.problems=2", "evaluation.sealedProblems=0",
                "evaluation.samplesPerProblem=1", "recipe.steps=1", "recipe.problemsPerStep=4", "adapter.rank=\(rank)",
            ])
        request.peers = peers
        return request
    }

    /// Writes the first blocks of a built-in model as a model of its own, in place of an earlier one.
    private func smallModel(of name: String = "sapling", layers: Int = 4) throws -> String {
        let (whole, folder) = (try ModelDirectory(URL(fileURLWithPath: Scratch.models + "/" + name)), scratch.path("small"))
        let text = try String(contentsOfFile: Scratch.models + "/\(name)/config.json", encoding: .utf8)
        let changed = text.replacing(/"num_hidden_layers" *: *5/, with: "\"num_hidden_layers\": \(layers)")
        let configuration = try ModelConfiguration.load(from: URL(fileURLWithPath: try scratch.write("config.json", [changed])))
        let transformer = Transformer(Architecture(configuration))
        transformer.take(from: whole.transformer)
        if FileManager.default.fileExists(atPath: folder) { try FileManager.default.removeItem(atPath: folder) }
        try ModelDirectory(configuration: configuration, generation: whole.generation, tokenizer: whole.tokenizer, transformer: transformer)
            .save(to: URL(fileURLWithPath: folder))
        return folder
    }

    /// Stops a run after its first generation, or before it, and returns its id.
    private func stopped(_ request: RunRequest, afterBaseline: Bool = false) async throws -> String {
        let before = Set(try store.runs().map(\.id))
        let work = Task { [store, environment] in
            try await request.run(in: store, environment: environment) { event in
                if case .generationStarted(afterBaseline ? 1 : 2, _) = event { unsafe withUnsafeCurrentTask { unsafe $0?.cancel() } }
            }
        }
        await #expect(throws: CancellationError.self) { try await work.value }
        return try #require(try store.runs().map(\.id).first { !before.contains($0) })
    }

    /// The hashes of the incumbent and of each peer.
    private func weights(of runID: String) throws -> [String] {
        [try store.run(runID).weightsHash] + (try store.companions(of: runID).flatMap { [$0.weightsHash, $0.optimizerHash] })
    }

    @Test("a run as a peer keeps its own prompt, and needs its own adapter settings")
    func ownPrompt() async throws {
        var first = request(peers: nil, generations: 1)
        first.settings += ["conversation=lines", "instruction=Add."]
        let origin = try await first.run(in: store, environment: environment).manifest.runID
        let manifest = try await request(peers: [origin], generations: 1).run(in: store, environment: environment).manifest
        #expect(manifest.versions["peer-1 conversation"] == "lines" && manifest.versions["peer-1 instruction"] == "Add.")
        #expect(try manifest.recordedInstruction == "")
        let message = await refusal { _ = try await request(peers: [origin], rank: 4).run(in: store, environment: environment) }
        #expect(message.contains("other adapter settings") && message.contains("adapter.rank=2"), "\(message)")
    }

    @Test("a peer without a chat template gets a line break after a job's prompts, also when it is resumed")
    func lineBreak() async throws {
        let usual = try await request(generations: 1).run(in: store, environment: environment).manifest
        #expect(usual.versions["peer-1 conversation"] == "plain")

        var onRows = request()
        onRows.task = TaskRequest(try scratch.signs())
        onRows.settings.removeAll { $0.hasPrefix("levels=") }
        let manifest = try await onRows.run(in: store, environment: environment).manifest
        #expect(manifest.versions["peer-1 conversation"] == "lines")
        let id = try await stopped(onRows)
        _ = try await RunRequest.resume(id, in: store, environment: environment)
        #expect(try weights(of: id) == weights(of: manifest.runID))
    }

    @Test("a peer of another shape and tokenizer is resumed bit for bit, and exported on its own base", arguments: [0, 2])
    func resumedAndExported(rank: Int) async throws {
        let folder = try smallModel(), request = request("comas", peers: [folder], rank: rank)
        let (manifest, summary) = try await request.run(in: store, environment: environment), id = try await stopped(request)
        let halfway = try weights(of: id)
        _ = try await RunRequest.resume(id, in: store, with: request, environment: environment)
        #expect(try weights(of: id) == weights(of: manifest.runID) && halfway.count == 3 && zip(halfway, weights(of: id)).allSatisfy(!=))

        var export = ExportRequest(run: id)
        (export.role, export.model, export.adapter) = ("peer-1", scratch.path("model"), rank == 0 ? nil : scratch.path("adapter"))
        _ = try await export.run(in: store, environment: environment)
        let exported = try await ModelRequest(scratch.path("model")).open(), base = try await ModelRequest(folder).open()
        let (text, hash) = ("countdown 3 7 12 25 -> 45\nCheck each line up to the first wrong one.", await exported.weightsHash)
        #expect(await base.weightsHash != hash)
        #expect(exported.layers == 4 && exported.encode(text) == base.encode(text))
        #expect(try await ModelRequest("seedling").open(environment: environment).encode(text) != base.encode(text))
        let card = try scratch.text("model/README.md")
        #expect(card.contains("base_model: \"small\"") && card.contains("beside `seedling`") && card.contains("Not measured"))
        if rank > 0 {
            let adapted = try await ModelRequest(folder, adapter: scratch.path("adapter")).open(weights: .frozen)
            #expect(try adapted.adapter != nil && scratch.text("adapter/adapter_config.json").contains("small"))
        }

        let lines = runSummaryText(summary: summary, records: [], manifest: manifest, reportPath: nil, color: .none)
        let page = try String(contentsOfFile: try store.writeReport(of: id), encoding: .utf8)
        #expect(lines.contains("peer-1") && lines.contains(folder) && page.contains("--peer " + folder))
    }

    @Test("a resumed run refuses other peers, and a peer whose weights have changed")
    func changed() async throws {
        let id = try await stopped(request(peers: [try smallModel()]), afterBaseline: true)
        let other = await refusal { _ = try await RunRequest.resume(id, in: store, with: request(), environment: environment) }
        #expect(other.contains("was created with the peers"))
        _ = try smallModel(of: "seedling")
        let changed = await refusal { _ = try await RunRequest.resume(id, in: store, environment: environment) }
        #expect(changed.contains("the peer '\(scratch.path("small"))' does not have the weights"))
    }

    @Test("a rollback takes the peer back, and a new run continues it as long as its parent has it")
    func lineage() async throws {
        let parent = try await request().run(in: store, environment: environment).manifest.runID
        let first = try #require(try store.generations(of: parent)[0].companions?.first)
        #expect(try store.companions(of: parent).map(\.generation) == [2])
        _ = try store.rollBack(parent, to: 1, reason: "", at: 0)
        #expect(try store.companions(of: parent) == [first])

        var child = request(peers: nil, generations: 1)
        child.parentRun = parent
        let whole = try await child.run(in: store, environment: environment).manifest
        #expect(whole.peers == ["sapling"] && whole.versions["peer-1 inherited"] == first.weightsHash)
        let (resumed, orphan) = (try await stopped(child, afterBaseline: true), try await stopped(child, afterBaseline: true))
        _ = try await RunRequest.resume(resumed, in: store, environment: environment)
        #expect(try weights(of: resumed) == weights(of: whole.runID))
        try store.deleteRun(parent)
        #expect(await refusal { _ = try await RunRequest.resume(orphan, in: store, environment: environment) }.contains("no longer has it"))
    }

    @Test("a run as a peer begins with its own weights, also after an interruption")
    func runAsPeer() async throws {
        let settings = [
            "generations=1", "levels=1", "gate.enabled=false", "evaluation.problems=2", "evaluation.sealedProblems=0",
            "evaluation.samplesPerProblem=1", "recipe.steps=2", "adapter.rank=2",
        ]
        _ = try await RunRequest(recipe: "sft", task: TaskRequest("arithmetic"), settings: settings).run(
            in: store, environment: environment)
        let origin = try store.run("last")
        let whole = try await request(peers: ["last"], generations: 1).run(in: store, environment: environment).manifest
        #expect(whole.peers == ["seedling"] && whole.versions["peer-1 run weights"] == origin.weightsHash)
        let untrained = try await request(peers: ["seedling"], generations: 1).run(in: store, environment: environment).manifest
        #expect(try weights(of: untrained.runID) != weights(of: whole.runID))

        let named = request(peers: [origin.id], generations: 1)
        let id = try await stopped(named, afterBaseline: true)
        _ = try await RunRequest.resume(id, in: store, with: named, environment: environment)
        #expect(try weights(of: id) == weights(of: whole.runID))
        let unlike = request(peers: [origin.id], rank: 4)
        #expect(await refusal { _ = try await unlike.run(in: store, environment: environment) }.contains(" adapter.rank=2 "))
    }

    @Test("a run and its plan refuse unfit peers before any work")
    func refusals() async throws {
        var (counted, unused) = (request(), request())
        counted.settings.append("recipe.peers=3")
        unused.settings.append("backend.rank=4")
        var alone = RunRequest(recipe: "grpo")
        alone.peers = ["sapling"]
        let cases = [
            (request(peers: ["saplin"]), "--peer: there is no model 'saplin'; did you mean 'sapling'?"),
            (request(peers: ["openai+http://127.0.0.1:1/v1#m"]), "is at an endpoint, where it cannot learn"),
            (request(peers: [scratch.folder.path]), "--peer " + scratch.folder.path), (counted, "--peer names 1 model"),
            (unused, "backend.rank"), (alone, "has no other players"),
        ]
        for (request, message) in cases {
            #expect(await refusal { _ = try await request.run(in: store, environment: environment) }.contains(message))
            #expect(await refusal { _ = try await request.plan(environment: environment) }.contains(message))
        }
        #expect(try store.runs().isEmpty)
    }

    @Test("a plan counts the work of every peer")
    func plan() async throws {
        var environment = environment
        environment.world = World(clock: TickingClock(tick: .seconds(2)), disk: SystemDisk())
        let plan = try await request(peers: ["sapling", "seedling"]).plan(environment: environment), cost = try #require(plan.cost)
        #expect(plan.peers == ["sapling", "seedling"] && cost.continuations == 2 * cost.samples && cost.criticSteps == 4)
    }
}
