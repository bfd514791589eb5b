import Foundation
import TestSupport
import Testing

@testable import Remote

extension CommandLineTests {
    /// The base model, as a hub on this machine shows it.
    @Suite("a model of the hub")
    struct HubTests {
        private static let first = String(repeating: "1", count: 40), second = String(repeating: "2", count: 40)

        /// The files of the base model, with a change of `config.json` that tells two commits apart.
        private static func files(context: Int) throws -> [String: [UInt8]] {
            let folder = Program.root.appendingPathComponent("Models/seedling").resolvingSymlinksInPath()
            var files: [String: [UInt8]] = [:]
            for name in try FileManager.default.contentsOfDirectory(atPath: folder.path) {
                files[name] = [UInt8](try Data(contentsOf: folder.appendingPathComponent(name)))
            }
            var fields = try #require(try json(String(decoding: files["config.json"] ?? [], as: UTF8.self)) as? [String: Any])
            fields["max_position_embeddings"] = context
            files["config.json"] = [UInt8](try JSONSerialization.data(withJSONObject: fields, options: .sortedKeys))
            return files
        }

        private func with<Result: Sendable>(
            _ work: @escaping @Sendable (FakeHub, Workplace, _ online: String) async throws -> Result
        ) async throws -> Result {
            let hub = FakeHub(gitBlob: FileHash.gitBlob)
            hub.publish(FakeHub.Model(commit: Self.first, files: try Self.files(context: 1024)), as: "tiny/seedling")
            return try await Workplace.with { place in
                try await hub.serving { endpoint in
                    try await work(hub, place, #"export HF_ENDPOINT=\#(endpoint) HF_HUB_OFFLINE=0; exec "$@""#)
                }
            }
        }

        @Test("is downloaded by whatever command names it, and needs no hub from then on")
        func named() async throws {
            try await with { hub, place, online in
                let missing = try await place.run("models", "show", "tiny/seedling")
                #expect(missing.failed(2, naming: "'tiny/seedling' is not in the cache", "HF_HUB_OFFLINE"), "\(missing)")
                let shown = try await place.run("models", "show", "tiny/seedling", "--json", through: online)
                let model = try #require(try json(shown.output) as? [String: Any], "\(shown)")
                #expect(model["name"] as? String == "tiny/seedling" && model["commit"] as? String == Self.first && shown.errors.isEmpty)
                _ = hub.questions()
                let measured = try await place.run("eval", "--model", "tiny/seedling", "--problems", "5", "--k", "1", through: online)
                #expect(measured.code == 0 && hub.questions().isEmpty, "\(measured)")
                let offline = try await place.run("eval", "--model", "tiny/seedling@main", "--problems", "5", "--k", "1")
                #expect(offline.code == 0, "\(offline)")
                let listed = try #require(try json(try await place.run("models", "--json").output) as? [[String: String]])
                #expect(listed.contains { $0["name"] == "tiny/seedling" && $0["folder"]?.hasSuffix("snapshots/\(Self.first)") == true })
                // A folder of that path goes before it.
                let folder = place.folder.appendingPathComponent("tiny/seedling")
                try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
                #expect(try await place.run("models", "show", "tiny/seedling").failed(2, naming: "has no config.json"))
            }
        }

        @Test("is recorded by a run with commit and hashes, and taken as recorded when the run goes on")
        func run() async throws {
            try await with { hub, place, online in
                let arguments = TinyRun.arguments("--model", "tiny/seedling", generations: 1)
                let program = RunningProgram(arguments, in: place.folder, through: online)
                #expect(await program.reaches { $0.contains("base on") })
                program.send(SIGINT)
                #expect(try await program.end().code == 130)
                hub.publish(FakeHub.Model(commit: Self.second, files: try Self.files(context: 512)), as: "tiny/seedling")
                let fetched = try await place.run("models", "fetch", "tiny/seedling", "--json", through: online)
                #expect((try json(fetched.output) as? [String: String])?["commit"] == Self.second, "\(fetched)")
                let weights = try FileHash.sha256(of: Program.root.appendingPathComponent("Models/seedling/model.safetensors"))
                let run = try #require(try await RunTests.runs(place).first)
                let source = try #require(run["modelSource"] as? [String: Any])
                #expect(run["model"] as? String == "tiny/seedling" && source["commit"] as? String == Self.first)
                #expect(source["weights"] as? [String: String] == ["model.safetensors": weights])
                let shown = try await place.run("runs", "show", "last")
                #expect(shown.output.contains("tiny/seedling@\(Self.first)"), "\(shown)")
                let other = try await place.run("run", "--resume", "last", "--model", "tiny/seedling@main")
                #expect(other.failed(2, naming: "was created with model 'tiny/seedling'"), "\(other)")
                let resumed = try await place.run("run", "--resume", "last", "--model", "tiny/seedling", "--json")
                let result = try #require(try json(resumed.output) as? [String: Any], "\(resumed)")
                #expect((result["modelSource"] as? [String: Any])?["commit"] as? String == Self.first)
                let export = try await place.run("export", "last", "--model", "out", "--episodes", "episodes.jsonl")
                #expect(export.code == 0, "\(export)")
                let written = try String(contentsOf: place.folder.appendingPathComponent("out/config.json"), encoding: .utf8)
                #expect(written.contains("1024"))
                let card = try String(contentsOf: place.folder.appendingPathComponent("out/README.md"), encoding: .utf8)
                #expect(card.contains(#"base_model: "tiny/seedling""#))
            }
        }

        @Test("can be stopped while it comes, and goes on at the next call")
        func stopped() async throws {
            try await with { hub, place, online in
                hub.stall("model.safetensors")
                let program = RunningProgram(["models", "fetch", "tiny/seedling"], in: place.folder, through: online)
                await hub.stalled.reaches { _ in true }
                program.send(SIGINT)
                // Without a signal it would wait for the hub for half a minute, and then ask again.
                let stopped = try await program.end()
                #expect(stopped.code == 130 && stopped.errors.contains("resumes from there"), "\(stopped)")
                hub.stall("model.safetensors", false)
                #expect(try await place.run("models", "fetch", "tiny/seedling", through: online).code == 0)
                #expect(try await place.run("models", "show", "tiny/seedling").code == 0)
            }
        }
    }
}
