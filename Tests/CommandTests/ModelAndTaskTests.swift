import Foundation
import Testing

extension CommandLineTests {
    @Suite("one model, one task")
    struct ModelAndTaskTests {
        private static let few = "--set recipe.steps=2 evaluation.samplesPerProblem=1 retention.tasks= --maximum-tokens 4"

        /// The commands, each with places for a model and a task.
        private static let commands = [
            "eval": "eval --model MODEL --task TASK --k 1 --problems 2 --maximum-tokens 4",
            "check": "check TASK --model MODEL",
            "study": "study p-true --model MODEL --task TASK --problems 2 --k 2 --maximum-tokens 4",
            "run": "run sft --model MODEL --task TASK " + few,
            "plan": "plan sft --model MODEL --task TASK " + few,
            "compare": "compare sft direct --model MODEL --task TASK --tokens 2000 --maximum-tokens 4",
            "vote": "vote two.csv --by exact --model MODEL --samples 2 --maximum-tokens 4",
            "apply": "apply MODEL new.csv --output OUTPUT.csv",
            "serve": "serve MODEL --learn --task TASK --context 128 --sequences 2",
        ]

        /// The options that a command lacks, each with the reason.
        static let senseless: [(command: String, options: [String], reason: String)] = [
            ("improve", ["--solver"], "a solver changes no weights and no notes"),
            ("run", ["--solver"], "the recipe decides how responses are made"),
            ("plan", ["--solver"], "it plans a run"),
            ("check", ["--agent", "--notes", "--solver"], "it examines rows; eval measures ways of answering"),
            ("study", ["--notes", "--solver"], "an analysis makes its own prompts and samples; a run of notes can be its model"),
            ("vote", ["--test", "--database", "--verifier"], "it compares answers with each other, by the rule of --by"),
            ("vote", ["--agent", "--notes", "--solver"], "it counts single responses of a model, which can be a run of notes"),
            ("apply", ["--test", "--database", "--verifier"], "new rows have no answers to check"),
            ("apply", ["--agent"], "an agent answers its rows itself, through serve"),
            ("serve", ["--agent"], "an agent is a client of the server"),
        ]

        private func line(_ name: String, model: String = "seedling", task: String = "rows.csv") throws -> String {
            let command = try #require(Self.commands[name])
            return command.replacing("OUTPUT", with: model).replacing("MODEL", with: model).replacing("TASK", with: task)
        }

        private func withRows(_ work: (Workplace) async throws -> Void) async throws {
            try await Workplace.with { place in
                try write("rows.csv", rows(0..<100), in: place)
                try write("new.csv", rows(100..<140), in: place)
                try write("two.csv", rows(0..<2), in: place)
                try await work(place)
            }
        }

        private func write(_ name: String, _ lines: [String], in place: Workplace) throws {
            try Data(lines.joined(separator: "\n").utf8).write(to: place.folder.appendingPathComponent(name))
        }

        private func rows(_ numbers: Range<Int>) -> [String] {
            ["text,category"] + numbers.map { $0.isMultiple(of: 2) ? "\($0) + 1,s" : "\($0) * 1,p" }
        }

        @discardableResult
        private func succeed(_ command: String, in place: Workplace) async throws -> [String: Any] {
            let words = command.split(separator: " ").map(String.init)
            if words[0] == "serve" {
                try await LocalServer.with(Array(words.dropFirst()), in: place) { server in
                    let answer = try await server.answer("/v1/models")
                    #expect(answer.contains(" 200 "), "\(command)")
                    server.program.send(SIGTERM)
                    #expect(try await server.program.end().code == 0, "\(command)")
                }
                return [:]
            }
            let outcome = try await Program.run(words + ["--json"], in: place.folder)
            #expect(outcome.code == 0, "\(command): \(outcome.errors)")
            return outcome.code == 0 ? try JSONSerialization.jsonObject(with: Data(outcome.output.utf8)) as? [String: Any] ?? [:] : [:]
        }

        @Test("each command takes each name of a result, and each way to read a file")
        func table() async throws {
            try await withRows { place in
                let result = try await succeed("improve rows.csv --model seedling --verifier exact --time 1h", in: place)
                let id = try #require(result["id"] as? String)
                let run = try #require(result["runID"] as? String)
                try await succeed("export last --model better", in: place)
                let measured = try await succeed("eval --model last --compare better --test new.csv", in: place)
                #expect(measured["n"] as? Int == 40 && measured["won"] as? Int == 0 && measured["lost"] as? Int == 0)
                let shown = try await succeed("models show last", in: place)
                let base = try await succeed("models show seedling", in: place)
                #expect(shown["name"] as? String == run && shown["parameters"] as? Int == base["parameters"] as? Int)
                try await succeed("bench --model \(id) --work encode", in: place)
                try await succeed(try line("eval", task: "rows.csv --verifier judge:\(id)"), in: place)
                try await succeed(
                    "run teach --task rows.csv --teacher \(id) --no-gate "
                        + Self.few.replacing("recipe.steps=2", with: "recipe.problems=3"),
                    in: place)

                let cells = [(id, "rows.csv"), (run, "rows.csv --test new.csv --kind labels"), ("better", "rows.csv --verifier exact")]
                for name in Self.commands.keys.sorted() {
                    // A plan probes the machine for seconds, and opens model and task by the code of `run`.
                    for (model, task) in name == "plan" ? Array(cells.prefix(1)) : cells {
                        // A store learns for one model.
                        let store = name == "serve" && model == "better" ? " --store other" : ""
                        try await succeed(try line(name, model: model, task: task) + store, in: place)
                    }
                }
            }
        }

        // Whole improvements take long, so the cells of `improve` for results, queries, notes and agents are left to their own suites.

        @Test("each command that checks answers takes a database")
        func database() async throws {
            try await Workplace.with { place in
                let script = "import sqlite3; sqlite3.connect('t.sqlite').executescript('CREATE TABLE t(a); INSERT INTO t VALUES (1)')"
                try write("make.py", [script], in: place)
                #expect(try await Program.run([], in: place.folder, through: "exec python3 make.py").code == 0)
                try write("sql.csv", ["question,query"] + (0..<100).map { "add \($0),SELECT a + \($0) FROM t" }, in: place)
                for name in ["check", "eval", "study", "run", "compare", "serve"] {
                    let command = try line(name, task: "sql.csv --database t.sqlite")
                    // The schema makes the prompts longer.
                    try await succeed(command.replacing("--tokens 2000", with: "--tokens 8000"), in: place)
                }
            }
        }

        @Test("each command that answers takes a run of notes, and most a file of notes or a solver")
        func notesAndSolvers() async throws {
            try await withRows { place in
                try write("notes.md", ["## Instruction", "Be brief."], in: place)
                try await succeed(
                    "run notes --task rows.csv --notes notes.md --maximum-tokens 4 --set generations=1 recipe.problems=4 recipe.rounds=0",
                    in: place)
                for name in ["check", "eval", "study", "vote", "apply", "serve"] {
                    try await succeed(try line(name, model: "last"), in: place)
                }
                for (index, option) in ["--notes notes.md", "--solver vote --set solver.attempts=2"].enumerated() {
                    try await succeed("eval --model last --task rows.csv --problems 2 --maximum-tokens 4 \(option)", in: place)
                    try await succeed("apply last two.csv --output out\(index).csv \(option)", in: place)
                    try await succeed("serve last --context 128 --sequences 2 \(option)", in: place)
                }
            }
        }

        @Test("each command that plays episodes takes an agent, also with a run as its model")
        func agents() async throws {
            try await Workplace.with { place in
                let agent = """
                    #!/usr/bin/env -S python3 -S
                    import http.client, json, os
                    row = json.loads(input())
                    server = http.client.HTTPConnection(os.environ["OPENAI_BASE_URL"].split("/")[2])
                    headers = {"Authorization": "Bearer " + os.environ["OPENAI_API_KEY"], "Content-Type": "application/json"}
                    body = {"model": "m", "messages": [{"role": "user", "content": row["question"]}], "max_tokens": 2}
                    server.request("POST", "/v1/chat/completions", json.dumps(body), headers)
                    server.getresponse().read()
                    print(json.dumps({"score": row["n"] % 2}))
                    """
                try write("agent.py", [agent], in: place)
                try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: place.folder.path + "/agent.py")
                try write("goals.jsonl", (0..<120).map { #"{"question": "\#($0) + 1", "n": \#($0)}"# }, in: place)
                let task = "goals.jsonl --agent ./agent.py"
                let sizes = "recipe.problemsPerStep=2 recipe.samplesPerProblem=2 evaluation.problems=2 evaluation.sealedProblems=0"
                try await succeed("run grpo --task \(task) --no-gate --generations 1 \(Self.few) --set \(sizes)", in: place)
                try await succeed(try line("eval", model: "last", task: task), in: place)
                try await succeed("study ti-prego --model last --task \(task) --problems 6 --k 1", in: place)
            }
        }

        @Test("the rows of a recognised file judge a server's feedback")
        func feedback() async throws {
            try await withRows { place in
                try await LocalServer.with(["seedling", "--learn", "--task", "rows.csv"], in: place) { server in
                    let id = try await server.ask("2 + 1").id
                    let reply = try await server.answer("/v1/feedback", body: #"{"id": "\#(id)", "correction": "p"}"#)
                    #expect(reply.replacing(" ", with: "").contains(#""confirmed":false"#), "\(reply)")
                }
            }
        }

        @Test("an option that makes no sense for a command is refused", arguments: senseless.indices)
        func refused(index: Int) async throws {
            let (name, options, reason) = Self.senseless[index]
            let command = name == "improve" ? "improve rows.csv" : try line(name)
            try await Workplace.with { place in
                for option in options {
                    let outcome = try await Program.run(command.split(separator: " ").map(String.init) + [option], in: place.folder)
                    #expect(outcome.failed(2, naming: "unknown option '\(option)'"), "\(reason): \(outcome)")
                }
            }
        }
    }
}
