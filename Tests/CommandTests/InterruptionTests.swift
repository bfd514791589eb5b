import Foundation
import Testing

extension CommandLineTests {
    @Suite("signals")
    struct InterruptionTests {
        /// A verifier that takes its time, as a program or a model that is waited for.
        private static let silent = """
            #!/bin/sh
            echo asked >&2
            while read -r line; do sleep 1000; done
            """

        @Test("leave the time of the generation that they cut short in the list of runs")
        func time() async throws {
            try await Workplace.with { place in
                let settings = ["--set", "recipe.problems=20000"] + TinyRun.settings.filter { $0.hasPrefix("evaluation") }
                let program = place.start(["run", "expert-iteration"] + RunTests.models + settings)
                // It says so for the first time after two seconds, and again after more.
                #expect(await program.reaches { $0.ranges(of: "sampling: ").count > 1 })
                program.send(SIGKILL)
                #expect(try await program.end().wasKilled)
                let run = try #require(try await RunTests.runs(place).first)
                let (all, part) = (run["seconds"] as? Double ?? 0, run["uncommittedSeconds"] as? Double ?? 0)
                #expect(run["generations"] as? Int == 0 && part > 0 && part < all, "\(run)")
                let shown = try await place.run("runs", "show", "last")
                #expect(shown.output.contains("since the last commit, on the interrupted generation"), "\(shown)")
            }
        }

        @Test(
            "end a command that waits for a program",
            arguments: [(["eval", "--model", "seedling"], SIGINT), (["plan"], SIGTERM), (["run"], SIGTERM)])
        func waiting(command: [String], signal: Int32) async throws {
            try await Workplace.with { place in
                try SumsFile.write(in: place)
                let verifier = place.folder.appendingPathComponent("silent")
                try Data(Self.silent.utf8).write(to: verifier)
                try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: verifier.path)
                let program = place.start(command + ["--task", "sums.jsonl", "--verifier", "./silent"] + RunTests.models)
                #expect(await program.reaches { $0.contains("waiting for the verifier's first verdict") })
                program.send(signal)
                let outcome = try await program.end()
                #expect(outcome.code == 130 && !outcome.wasKilled && outcome.output.isEmpty, "\(outcome)")
                #expect(outcome.errors.contains("error: interrupted"), "\(outcome)")
            }
        }
    }
}
