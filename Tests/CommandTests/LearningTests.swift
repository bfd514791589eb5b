import Autodidact
import Foundation
import RunStore
import Testing

extension CommandLineTests {
    /// What docs/guides/learning.md promises, held against the program itself.
    ///
    /// Nothing waits for a time: the tests follow what the server and its run say.
    @Suite("serve --learn")
    struct LearningTests {
        private static let server = ["seedling", "--context", "128", "--sequences", "4", "--learn"] + RunTests.models
        /// A run learns from the first lesson, and is taken over whatever it came to.
        ///
        /// With one epoch that is within a second or two, with 100 late enough to be met half-way.
        private static func eagerly(epochs: Int) -> [String] {
            ["--task", "arithmetic", "--learn-after", "1", "--learn-set", "gate.enabled=false", "levels=1"] + [
                "recipe.problems=40", "recipe.samplesPerProblem=2", "recipe.epochs=\(epochs)", "evaluation.problems=10",
                "evaluation.samplesPerProblem=1", "evaluation.sealedProblems=10", "recipe.protectedProblems=1", "retention.problems=6",
            ]
        }
        /// No task knows it, so that nothing is learned of it before somebody says what is right.
        private static let (question, correction) = ("When do you close?", "We close at 6.")

        /// Serves where runs that learn do not yield to others: beside all other tests they would hardly get their turn.
        private static func serving<Result>(
            _ words: [String], in place: Workplace, _ work: (LocalServer) async throws -> Result
        ) async throws -> Result {
            let tools = place.folder.appendingPathComponent("tools"), nice = tools.appendingPathComponent("nice")
            if !FileManager.default.fileExists(atPath: nice.path) {
                try FileManager.default.createDirectory(at: tools, withIntermediateDirectories: true)
                try Data("#!/bin/sh\nshift 2\nexec \"$@\"\n".utf8).write(to: nice)
                try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: nice.path)
            }
            return try await LocalServer.with(words, in: place, through: "export PATH=\"$PWD/tools:$PATH\"; exec \"$@\"", work)
        }

        @Test(
            "what the runs that learn would refuse is refused at the start",
            arguments: [
                ("--retain nothing", "no task named 'nothing'"), ("--task keydoor", "one turn"), ("--learn-set foo=1", "foo"),
                ("--learn-set recipe.epochs=0", "recipe.epochs"), ("--learn-set seed=5", "seed"), ("--learn-from 10", "--learn-from is 10"),
                ("--learn-after 0", "from 1 up"), ("--learn-from 0", "from 1 up"),
            ])
        func refused(words: String, reason: String) async throws {
            try await Workplace.with { place in
                let words = ["serve", "--listen", "0"] + Self.server + words.split(separator: " ").map(String.init)
                let outcome = try await Program.run(words, in: place.folder)
                #expect(outcome.failed(2, naming: reason), "\(outcome)")
            }
        }

        @Test("a corrected answer is given from then on, until somebody forgets it")
        func corrected() async throws {
            try await Workplace.with { place in
                try await Self.serving(Self.server + ["--task", "arithmetic"], in: place) { server in
                    let known = [("arithmetic 9*7+12", "9*7=63\n63+12=75"), (Self.question, Self.correction)]
                    for (question, correction) in known {
                        let first = try await server.ask(question)
                        try await server.correct(first, correction)
                        #expect(try await server.ask(question).text == correction)
                        // People spell a sentence in more than one way.
                        if question == Self.question { #expect(try await server.ask("when do you close").text == correction) }
                        let asked = #"{"model": "seedling", "messages": [{"role": "user", "content": "\#(question)"}], "#
                        let traced = asked + #""reasoning_effort": "low", "return_trace": true}"#
                        let told = try await server.answer("/v1/chat/completions", "POST", body: traced)
                        #expect(told.contains("took the answer from entry"), "\(told)")
                        let entry = try #require(try await server.report().memory.first { $0.question == question })
                        let forgotten = try await server.answer("/v1/memory/\(entry.id)", "DELETE", body: "{}")
                        #expect(forgotten.contains("\"deleted\":true"), "\(forgotten)")
                        #expect(try await server.ask(question).text == first.text)
                    }
                }
            }
        }

        @Test("a server that is killed at any time goes on with the same command, and each round ends once")
        func killed() async throws {
            try await Workplace.with { place in
                // A model that runs find only where the server was told to look.
                let models = place.folder.appendingPathComponent("models")
                try FileManager.default.createDirectory(at: models, withIntermediateDirectories: true)
                try FileManager.default.moveItem(at: try place.copiedModel(), to: models.appendingPathComponent("mine"))
                let server = ["mine", "--name", "seedling", "--models", models.path, "--learn"] + Self.eagerly(epochs: 100)
                func killed(when work: (LocalServer) async throws -> Void) async throws {
                    try await Self.serving(server, in: place) { server in
                        try await work(server)
                        server.program.send(SIGKILL)
                        #expect(try await server.program.end().wasKilled)
                    }
                }
                try await killed { try await $0.correct(try await $0.ask(Self.question), Self.correction) }
                try await killed { server in
                    let report = try await server.report()
                    #expect(report.answers == 1 && report.feedback == 1 && report.memory.map(\.answer) == [Self.correction])
                    #expect(try await server.report { $0.activity.hasPrefix("learns") || !$0.decisions.isEmpty }.decisions.isEmpty)
                    try await server.learning(says: "generation 1")
                }
                try await killed { server in
                    // The run of the server before ends by itself, and this one goes on with it until its server can only be killed.
                    let report = try await server.report { $0.activity == "learns from 1 lesson" || !$0.decisions.isEmpty }
                    guard report.decisions.isEmpty else { return }
                    server.program.send(SIGSTOP)
                    try await server.learning(says: "finished: ")
                }
                var served = ""
                try await killed { server in
                    let report = try await server.report { !$0.decisions.isEmpty }
                    #expect(report.decisions.map(\.outcome) == ["promoted"] && report.canRollBack, "\(report)")
                    served = report.weights
                }
                let run = try #require(try await RunTests.runs(place).first)
                #expect(
                    try await RunTests.runs(place).count == 1 && run["generations"] as? Int == 1 && run["state"] as? String == "finished")
                try await Self.serving(server, in: place) { server in
                    let report = try await server.report()
                    #expect(report.decisions.map(\.run) == [run["runID"] as? String] && report.weights == served)
                    #expect(try await server.ask("hello").fingerprint == "fp_" + served.prefix(16))
                }
            }
        }

        @Test("a rollback serves the weights before, bit for bit, within a second, and no request is refused")
        func rollback() async throws {
            try await Workplace.with { place in
                try await Self.serving(Self.server + Self.eagerly(epochs: 1) + ["--no-memory"], in: place) { server in
                    let (base, before) = (try await server.report().weights, try await server.ask("hello"))
                    try await server.correct(try await server.ask(Self.question), Self.correction)
                    let learned = try await server.report { $0.canRollBack }
                    #expect(learned.weights != base)
                    let answers = try await withThrowingTaskGroup(of: LocalServer.Message.self) { group in
                        for number in 0..<12 { group.addTask { try await server.ask("hello \(number)") } }
                        let answer = try await server.answer("/v1/learning/rollback", body: "{}")
                        #expect(answer.contains(" 200 ") && answer.contains(base), "\(answer)")
                        return try await group.reduce(into: []) { $0.append($1) }
                    }
                    let names = ["fp_" + base.prefix(16), "fp_" + learned.weights.prefix(16)]
                    #expect(answers.count == 12 && answers.allSatisfy { names.contains($0.fingerprint) }, "\(answers)")
                    let after = try await server.ask("hello")
                    #expect(after.text == before.text && after.fingerprint == before.fingerprint)
                    #expect(try await server.report().weights == base)
                    let said = try #require(server.program.errorsSoFar.firstMatch(of: /rolled back to ([0-9a-f]+) in ([0-9]+) ms/))
                    #expect(base.hasPrefix(said.output.1) && Int(said.output.2).map { $0 < 1000 } == true, "\(said.output.0)")
                }
            }
        }

        @Test("SIGTERM ends the server and the run that learns, which can go on; until then no other server learns there")
        func ended() async throws {
            try await Workplace.with { place in
                try await Self.serving(Self.server + Self.eagerly(epochs: 100), in: place) { server in
                    let other = try await Program.run(["serve", "--listen", "0"] + Self.server, in: place.folder)
                    #expect(other.failed(2, naming: "learns", "--store"), "\(other)")
                    try await server.correct(try await server.ask(Self.question), Self.correction)
                    #expect(try await server.report { $0.activity.hasPrefix("learns") || !$0.decisions.isEmpty }.decisions.isEmpty)
                    try await server.learning(says: "generation 1")
                    server.program.send(SIGTERM)
                    let outcome = try await server.program.end()
                    #expect(outcome.code == 0 && !outcome.wasKilled, "\(outcome)")
                    // Whoever still wrote it would hold its lock.
                    #expect(try await RunTests.runs(place).map { $0["state"] as? String } == ["interrupted"])
                }
            }
        }
    }
}
