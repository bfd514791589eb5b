import Autodidact
import Composition
import Foundation
import Learning
import RunStore
import Serving
import Synchronization
import Tensors
import TestSupport
import Testing

@Suite("Serving and learning from a Swift program")
struct ServeRequestTests {
    private static func request(learning: LearningRequest? = nil) -> ServeRequest {
        ServeRequest(
            .model("seedling"), address: ListenAddress(host: "127.0.0.1", port: 0), limits: ServeLimits(context: 128, sequences: 2),
            learning: learning)
    }

    /// One lesson starts a run, whose weights are kept without a gate.
    private static func eager(epochs: Int) -> LearningRequest {
        LearningRequest(
            task: TaskRequest("arithmetic"), retain: ["choice:1"], lessonsPerRound: 1,
            settings: [
                "gate.enabled=false", "levels=1", "recipe.problems=40", "recipe.samplesPerProblem=2", "recipe.epochs=\(epochs)",
                "evaluation.problems=10", "evaluation.samplesPerProblem=1", "evaluation.sealedProblems=10", "recipe.protectedProblems=1",
                "retention.problems=6",
            ])
    }

    @Test("a model is served without a store, until the closure returns")
    func serves() async throws {
        let (server, reply) = try await Self.request().run { ($0, try await $0.ask("arithmetic 9*7+12\\n")) }
        #expect(server.model == "seedling" && server.context == 128 && server.sequences == 2)
        #expect(reply.choices[0].message.content.contains("9*7="), "\(reply)")
    }

    @Test("an error of the closure shuts the server down and reaches the caller")
    func failing() async throws {
        await #expect(throws: WorkFailed("mine")) { try await Self.request().run { _ -> Int in throw WorkFailed("mine") } }
    }

    @Test("a run in this process learns a correction, and its weights are served, also by the next server")
    func learns() async throws {
        try await withTemporaryFolder { folder in
            let (request, store) = (Self.request(learning: Self.eager(epochs: 1)), try RunStore(folder: folder))
            let (before, after) = try await request.run(in: store) { server in
                let before = try await server.report()
                try await server.correct("When do you close?", to: "We close at 6.")
                return (before, try await server.report { !$0.decisions.isEmpty })
            }
            #expect(after.decisions.map(\.outcome) == ["promoted"] && after.weights != before.weights, "\(after.decisions)")
            #expect(try store.runs().map(\.weightsHash) == [after.weights])
            #expect(try await request.run(in: store) { try await $0.report().weights } == after.weights)
        }
    }

    @Test("a server of the last run can be restarted after its own training has added a run")
    func last() async throws {
        try await withTemporaryFolder { folder in
            let store = try RunStore(folder: folder)
            let seen = Mutex<[String]>([])
            let settings = ["generations=1", "recipe.problems=8", "evaluation.problems=10", "evaluation.sealedProblems=10"]
            let first = try await RunRequest(recipe: "expert-iteration", task: TaskRequest("arithmetic"), settings: settings).run(
                in: store,
                observer: { manifest, generations in
                    seen.withLock { $0.append("\(manifest.runID) \(generations)") }
                    return { if case .generationCommitted = $0 { seen.withLock { $0.append("committed") } } }
                }
            ).manifest.runID
            #expect(seen.withLock { $0 } == ["\(first) 1", "committed"])
            var request = Self.request(learning: Self.eager(epochs: 1))
            request.source = .run("last")
            let learned = try await request.run(in: store) { server in
                try await server.correct("When do you close?", to: "We close at 6.")
                return try await server.report { !$0.decisions.isEmpty }
            }
            let again = try await request.run(in: store) { try await $0.report() }
            #expect(again.model == first && again.weights == learned.weights && learned.canRollBack)
            let other = ServeRequest(.run(try store.runID("last")), address: request.address, learning: request.learning)
            let error = await #expect(throws: BadInput.self) { try await other.run(in: store) { $0.context } }
            #expect(error?.description.contains("serve run \(first)") == true)
        }
    }

    @Test("forgetting reaches the run that trained on the words, which keeps its weights, and the files are their owner's alone")
    func forgets() async throws {
        try await withTemporaryFolder { folder in
            let settings = [
                "gate.enabled=false", "recipe.given=16", "recipe.epochs=1", "recipe.problems=8", "recipe.samplesPerProblem=2",
                "evaluation.problems=12", "evaluation.samplesPerProblem=1", "evaluation.sealedProblems=6", "recipe.protectedProblems=1",
                "retention.problems=6",
            ]
            let (request, store) = (
                Self.request(learning: LearningRequest(retain: ["choice:1"], settings: settings)), try RunStore(folder: folder)
            )
            try await request.run(in: store) { server in
                // The last row is too long for the model, and must not make the run fail.
                let rows = (0..<300).map { "zebra \($0)?,\($0)\n" }.joined() + String(repeating: "long ", count: 2000) + ",no\n"
                _ = try await server.send("POST /v1/memory/import", "question,answer\n" + rows)
                let learned = try await server.report { !$0.decisions.isEmpty }
                #expect(learned.decisions.map(\.outcome) == ["promoted"] && learned.access?.count == 3, "\(learned.decisions)")
                #expect(try SupportBot.files(in: folder, containing: "zebra").contains { $0.hasPrefix("runs.sqlite") })
                _ = try await server.send("DELETE /v1/memory/7", "")
                #expect(try SupportBot.files(in: folder, containing: "zebra 6?") == [])
                #expect(try SupportBot.files(in: folder, containing: "zebra").allSatisfy { $0.hasPrefix("use.sqlite") })
                #expect(try store.runs().map(\.weightsHash) == [learned.weights])
                for name in try FileManager.default.contentsOfDirectory(atPath: folder.path) + ["."] where name != "erased" {
                    let mode = try FileManager.default.attributesOfItem(atPath: folder.path + "/" + name)[.posixPermissions] as? Int
                    #expect(mode.map { $0 & 0o077 } == 0, "\(name)")
                }
            }
        }
    }

    @Test("a port out of range is an error, not a crash", arguments: [-1, 70_000])
    func port(_ port: Int) async throws {
        let request = ServeRequest(.model("seedling"), address: ListenAddress(host: "127.0.0.1", port: port))
        let error = await #expect(throws: ListeningError.self) { try await request.run { $0.context } }
        #expect(error?.description.contains("from 0 to 65535") == true)
    }

    @Test("a run in this process that the shutdown interrupts is finished by the next server")
    func resumes() async throws {
        try await withTemporaryFolder { folder in
            let (request, store) = (Self.request(learning: Self.eager(epochs: 30)), try RunStore(folder: folder))
            let run = try await request.run(in: store) { server in
                try await server.correct("When do you close?", to: "We close at 6.")
                return try await eventually { try store.runs().first?.id }
            }
            let report = try await request.run(in: store) { try await $0.report { !$0.decisions.isEmpty } }
            #expect(report.decisions.map(\.run) == [run] && report.decisions.map(\.outcome) == ["promoted"], "\(report.decisions)")
        }
    }

    @Test("bad values are refused with the name of their option, before the server listens")
    func refused() async throws {
        func message(_ change: (inout ServeRequest) -> Void) async -> String {
            var changed = Self.request()
            change(&changed)
            let request = changed
            let error = await #expect(throws: BadInput.self) { try await request.run { $0.context } }
            return error?.description ?? ""
        }
        #expect(await message { $0.limits.connections = 0 }.hasPrefix("--connections is 0"))
        #expect(await message { $0.limits.context = 5000 }.contains("1024 positions"))
        #expect(await message { $0.source = .run("last") }.contains("run store"))
        #expect(await message { $0.learning = LearningRequest() }.contains("run store"))
        #expect(await message { $0.learning = LearningRequest(lessonsPerRound: 0) }.hasPrefix("--learn-after is 0"))
        #expect(await message { $0.learning = LearningRequest(task: TaskRequest(verifier: "exact")) }.contains("without --task"))
        #expect(await message { ($0.learning, $0.precision) = (LearningRequest(), .fastest) }.contains("--learn serves the exact weights"))
        #expect(await message { $0.learning = LearningRequest(settings: ["precision=fastest"]) }.contains("--learn-set precision"))
        let token = try Secret("same", from: .environment("TOKEN"))
        #expect(await message { $0.ownerToken = token }.contains("without --learn"))
        #expect(await message { ($0.learning, $0.token, $0.ownerToken) = (LearningRequest(), token, token) }.contains("equals"))
        #expect(await message { $0.allowedOrigins = ["https://shop.example/chat"] }.hasPrefix("--allow-origin"))
        for path in ["/none", "/usr"] {
            #expect(await message { $0.learning = LearningRequest(runner: .childProcess(URL(fileURLWithPath: path))) }.contains(path))
        }
    }
}
