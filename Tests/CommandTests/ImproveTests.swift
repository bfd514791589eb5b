import Foundation
import Testing

extension CommandLineTests {
    @Suite("improve and apply")
    struct ImproveTests {
        @Test("a killed improvement resumes; its printed commands repeat it; all commands take it; it can be handed on and deleted")
        func wholePath() async throws {
            try await Workplace.with { place in
                let rows = ["text,label"] + (0..<100).map { "\($0) \($0 % 2 == 0 ? "+ 1,sum" : "* 1,product")" }
                try Data(rows.joined(separator: "\n").utf8).write(to: place.folder.appendingPathComponent("rows.csv"))
                // The limit is far more than the stage needs, so its counts do not depend on this machine's speed.
                let running = place.start(["improve", "rows.csv", "--model", "seedling", "--time", "5h", "--instruction", "a=b, it's"])
                #expect(await running.reaches { $0.contains("Stage 1:") })
                running.send(SIGKILL)
                #expect(try await running.end().errors.contains("taken for labels"))

                let resumed = try await place.run("improve", "--resume", "last", "--json")
                let result = try #require(try json(resumed.output) as? [String: Any], "\(resumed)")
                let commands = try #require(result["stages"] as? [[String: Any]]).compactMap { $0["command"] as? String }
                let script = commands.map { "\"$1\"" + $0.dropFirst("autodidact".count) + " --store again --json > repeated.json" }
                let repeated = try await place.run(through: script.joined(separator: " && ") + " && cat repeated.json")
                #expect(
                    (try json(repeated.output) as? [String: Any])?["weightsHash"] as? String == result["weightsHash"] as? String,
                    "\(repeated)")

                let applied = try await place.run("apply", "last", "rows.csv", "--output", "out.jsonl")
                #expect(applied.code == 0 && applied.output.hasPrefix("100 rows written"), "\(applied)")
                #expect(try await place.run("export", "last", "--model", "out").code == 0)
                let card = try String(contentsOf: place.folder.appendingPathComponent("out/README.md"), encoding: .utf8)
                #expect(card.contains("| linear model on words |"), "\(card)")
                #expect(try await place.run("runs", "verify").code == 0)

                let id = try #require(result["id"] as? String)
                try await Self.checkIsOneThing(id, in: place)
                try await Self.checkTravels(id, in: place)
            }
        }

        /// `runs`, `report` and `serve` know the improvement by its id and as `last`.
        private static func checkIsOneThing(_ id: String, in place: Workplace) async throws {
            #expect(try await place.run("runs").output.split(separator: "\n")[1].hasPrefix(id))
            let entries = try #require(try json(try await place.run("runs", "--json").output) as? [[String: Any]])
            #expect(!entries.isEmpty && entries.allSatisfy { $0["improvement"] as? String == id && $0["runID"] != nil })
            for name in [id, "last"] {
                let shown = try await place.run("runs", "show", name)
                #expect(shown.output.contains("linear model on words") && shown.output.contains("autodidact serve \(id)"), "\(shown)")
                let fields = try #require(try json(try await place.run("runs", "show", name, "--json").output) as? [String: Any])
                #expect(fields["improvement"] as? String == id && fields["lineage"] != nil && fields["improvementResult"] != nil)
                let paths = try #require(try json(try await place.run("report", name, "--json").output) as? [String: String])
                #expect(paths["improvement"] == id && paths["report"]?.hasSuffix("\(id)/report.html") == true && paths["runID"] != nil)
            }
            let server = place.start(["serve", id, "--listen", "0"])
            #expect(await server.reaches { $0.contains("http://") })
            server.send(SIGTERM)
            _ = try await server.end()
        }

        /// An archive answers as the store did after the original is deleted, and deleting leaves no row behind.
        private static func checkTravels(_ id: String, in place: Workplace) async throws {
            let archived = try await place.run("runs", "archive", id, "copy.tar")
            #expect(archived.output.hasPrefix("archived improvement \(id)"), "\(archived)")
            #expect(try await place.run(through: "grep -rqF '42 + 1' .autodidact").code == 0)
            #expect(try await place.run("runs", "delete", id).output.hasPrefix("deleted improvement \(id)"))
            #expect(try await place.run(through: "grep -rlF '42 + 1' .autodidact").code == 1)
            #expect(try await place.run("runs").output.hasPrefix("no runs yet"))

            #expect(try await place.run(through: "tar -xf copy.tar").code == 0)
            let applied = try await place.run("apply", "last", "rows.csv", "--output", "again.jsonl", "--store", id)
            #expect(applied.code == 0, "\(applied)")
            #expect(try await place.run(through: "cmp out.jsonl again.jsonl").code == 0)
        }

        @Test(
            "wrong usage is refused with a remedy",
            arguments: [
                (["improve"], "name a file"), (["improve", "rows.csv", "--time", "20"], "20m"), (["improve", "rows.csv"], "no such file"),
                (["improve", "rows.csv", "--resume", "last"], "leave the other"),
                (["improve", "rows.csv", "--set", "gate.enabled=false"], "decides this"),
                (["improve", "rows.csv", "--set", "recipe.learningRat=1"], "learningRate"),
            ])
        func usage(arguments: [String], remedy: String) async throws {
            let outcome = try await Workplace.with { try await Program.run(arguments, in: $0.folder) }
            #expect(outcome.failed(2, naming: remedy), "\(outcome)")
        }
    }
}
