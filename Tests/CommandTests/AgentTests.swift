import Foundation
import Platform
import Testing

extension CommandLineTests {
    @Suite("an agent of the user's", .serialized)
    struct AgentTests {
        /// The beginning of every agent here; `post` returns the body of a response.
        private static let prelude = """
            import http.client, json, os, sys, time
            row = json.loads(sys.stdin.readline())
            def post(path, key=os.environ["OPENAI_API_KEY"], **body):
                server = http.client.HTTPConnection(os.environ["OPENAI_BASE_URL"].split("/")[2])
                headers = {"Authorization": "Bearer " + key, "Content-Type": "application/json"}
                server.request("POST", "/v1/" + path, json.dumps({"model": "gpt-4o", **body}), headers)
                return server.getresponse().read().decode()
            def chat(messages, **more):
                return json.loads(post("chat/completions", messages=messages, **more))["choices"][0]["message"]
            asked = [{"role": "user", "content": row["question"]}]

            """

        /// It continues its conversation once, and then begins another.
        private static let talker = """
            first = chat(asked, max_tokens=3)
            second = chat(asked + [first, {"role": "user", "content": "<b>again</b>"}], max_tokens=3)
            chat([{"role": "user", "content": "other"}], max_tokens=2)
            print("a line of its own")
            print(json.dumps({"score": sum(map(ord, first["content"] + second["content"])) % 2}))
            """

        private static let evaluation = [
            "eval", "--model", "seedling", "--task", "goals.jsonl", "--k", "1", "--agent", "python3 -S agent.py",
        ]

        private func with(_ agent: String, rows: Int = 120, episode: String = "", _ work: (Workplace) async throws -> Void) async throws {
            try await Workplace.with { place in
                let goals = (0..<rows).map { "{\"question\": \"\($0) + 1\", \"n\": \($0)\($0 % 10 == 0 ? episode : "")}\n" }
                try Data(goals.joined().utf8).write(to: place.folder.appendingPathComponent("goals.jsonl"))
                try Data((Self.prelude + agent).utf8).write(to: place.folder.appendingPathComponent("agent.py"))
                try await work(place)
            }
        }

        private func text(_ name: String, in place: Workplace) throws -> String {
            try String(contentsOf: place.folder.appendingPathComponent(name), encoding: .utf8)
        }

        @Test("a killed run resumes to the same weights; its report shows the turns, and its episodes are exported")
        func run() async throws {
            try await with(Self.talker) { place in
                let arguments =
                    ["run", "grpo", "--task", "goals.jsonl", "--agent", "python3 -S agent.py", "--no-gate", "--generations", "2", "--json"]
                    + ["--progress", "--set", "recipe.steps=1", "recipe.problemsPerStep=3", "recipe.samplesPerProblem=4"]
                    + ["evaluation.problems=3", "evaluation.sealedProblems=3", "evaluation.samplesPerProblem=1", "retention.tasks="]
                let whole = try await Program.run(arguments + ["--store", "whole"], in: place.folder)
                let result = try #require(try json(whole.output) as? [String: Any], "\(whole)")
                let report = try String(contentsOfFile: try #require(result["report"] as? String), encoding: .utf8)
                for part in ["&lt;b&gt;again", "in a new conversation", "put back in 6 of 12 later calls", "calls/joined"] {
                    #expect(report.contains(part), "\(part)")
                }
                let running = place.start(arguments)
                #expect(await running.reaches { $0.lowercased().contains("generation 2") })
                running.send(SIGKILL)
                _ = try await running.end()
                let script = try text("agent.py", in: place), file = place.folder.appendingPathComponent("agent.py")
                try Data((script + "\n# changed").utf8).write(to: file)
                #expect(try await place.run("run", "--resume", "last").failed(2, naming: "put the old program back"))
                try Data(script.utf8).write(to: file)
                let resumed = try await place.run("run", "--resume", "last", "--json")
                #expect(
                    (try json(resumed.output) as? [String: Any])?["weightsHash"] as? String == result["weightsHash"] as? String,
                    "\(resumed)")
                let exported = try await place.run("export", "last", "--episodes", "out.jsonl")
                #expect(try exported.code == 0 && text("out.jsonl", in: place).contains("other"), "\(exported)")
                #expect(try await place.run("runs", "verify").code == 0)
            }
        }

        @Test("improve learns from recorded episodes, and shows whole episodes")
        func improve() async throws {
            let agent = "print(json.dumps({'correct': chat(asked)['content'].strip() == 'done'}))"
            try await with(agent, rows: 60, episode: #", "episode": ["done"]"#) { place in
                let outcome = try await place.run(
                    "improve", "goals.jsonl", "--agent", "python3 -S agent.py", "--model", "seedling", "--time", "5h", "--maximum-tokens",
                    "8",
                    "--json")
                let result = try #require(try json(outcome.output) as? [String: Any], "\(outcome)")
                #expect(
                    outcome.errors.contains("6 of them with a recorded episode") && outcome.errors.contains("Stage 1 was kept"),
                    "\(outcome)")
                #expect(try String(contentsOfFile: try #require(result["report"] as? String), encoding: .utf8).contains("to the model"))
                #expect(try await place.run("apply", "last", "goals.jsonl", "--output", "out.jsonl").failed(2, naming: "autodidact serve"))
                // A job file never chooses the command that runs.
                let job = URL(fileURLWithPath: try #require(result["report"] as? String)).deletingLastPathComponent().path + "/task.job"
                #expect(try await place.run("plan", "grpo", "--task", job).failed(2, naming: "made with --agent"))
                let planned = try await place.run("plan", "grpo", "--task", job, "--agent", "python3 -S agent.py")
                #expect(planned.code == 0 && "\(result["stages"] ?? "")".contains("--agent"), "\(planned)")
                try await LocalServer.with(["last", "--name", "m"], in: place) { server in
                    let body = #"{"model": "m", "input": "7 + 1"}"#
                    let answer = try await server.answer("/v1/responses", body: body)
                    #expect(answer.contains(#""temperature":0"#), "\(answer)")
                }
                // An improvement that was killed before its test is not finished with another agent.
                let record = URL(fileURLWithPath: job).deletingLastPathComponent().appendingPathComponent("record.json")
                var unfinished = try #require(try JSONSerialization.jsonObject(with: Data(contentsOf: record)) as? [String: Any])
                unfinished["result"] = nil
                try JSONSerialization.data(withJSONObject: unfinished).write(to: record)
                try Data((try text("agent.py", in: place) + "\n# changed").utf8).write(to: place.folder.appendingPathComponent("agent.py"))
                #expect(try await place.run("improve", "--resume", "last").failed(2, naming: "put the old ones back"))
            }
        }

        @Test("streams, responses with a previous one, formats and several choices work, and only with the episode's key")
        func interface() async throws {
            let agent = """
                assert "invalid_api_key" in post("chat/completions", key="sk-other", messages=asked)
                stream = post("chat/completions", messages=asked, stream=True, n=2, max_tokens=3)
                events = [line[6:] for line in stream.split("\\n") if line]
                assert events[-1] == "[DONE]" and {json.loads(event)["choices"][0]["index"] for event in events[:-1]} == {0, 1}
                first = json.loads(post("responses", input="a", max_output_tokens=3, reasoning={"effort": "high"}))
                second = json.loads(post("responses", input="b", max_output_tokens=3, previous_response_id=first["id"]))
                assert second["usage"]["input_tokens"] > first["usage"]["total_tokens"]
                form = {"type": "json_schema", "json_schema": {"name": "a", "schema": {"enum": ["17"]}}}
                formatted = chat(asked, response_format=form)
                chat(asked + [formatted, {"role": "user", "content": "why"}], max_tokens=1)
                print(json.dumps({"correct": json.loads(formatted["content"]) == "17"}))
                """
            try await with(agent) { place in
                let outcome = try await Program.run(Self.evaluation + ["--problems", "2", "--json"], in: place.folder)
                let result = try #require(try json(outcome.output) as? [String: Any], "\(outcome)")
                #expect((result["meanAtK"] as? [String: Any])?["value"] as? Double == 1, "\(outcome)")
                #expect(outcome.errors.contains("4 episodes made 24 model calls; sampled tokens were put back in 8 of 20"), "\(outcome)")
            }
        }

        private func copyHelper(to place: Workplace) throws {
            let helper = Program.root.appendingPathComponent("Examples/Agents/start_once.py")
            try FileManager.default.copyItem(at: helper, to: place.folder.appendingPathComponent("start_once.py"))
        }

        /// Makes the agent of a workplace start once, and count its starts in a file.
        private func startOnce(in place: Workplace) throws {
            try copyHelper(to: place)
            let start = """
                print("x", end="", file=open("starts", "a"), flush=True)
                print("a library's banner", end="")
                import atexit, os
                if os.environ["AUTODIDACT_EPISODES"] == "one": atexit.register(print, "a line after the request")
                from start_once import start_once
                start_once()

                """
            try Data((start + (try text("agent.py", in: place))).utf8).write(to: place.folder.appendingPathComponent("agent.py"))
        }

        @Test("an agent that starts once has the same results, and is told not to upload traces")
        func oneStart() async throws {
            try await with("assert os.environ['OPENAI_AGENTS_DISABLE_TRACING'] == '1'\n" + Self.talker) { place in
                let arguments = Self.evaluation + ["--problems", "5", "--json"]
                let each = try await Program.run(arguments, in: place.folder)
                try startOnce(in: place)
                let once = try await Program.run(arguments, in: place.folder)
                let expected = try #require(try json(each.output) as? [String: Any], "\(each)")
                let found = try #require(try json(once.output) as? [String: Any], "\(once)")
                for field in ["meanAtK", "greedy", "notes"] {
                    let value = try #require(expected[field])
                    #expect(NSArray(array: [value]).isEqual(to: [found[field] ?? ""]), "\(each) \(once)")
                }
                // The first start only asks for many episodes.
                #expect(try text("starts", in: place) == "xx")
            }
        }

        @Test(
            "if it starts once, a crash or a time-out costs one episode, and a lost or hanging process is replaced",
            arguments: [("sys.exit(3)", "xx"), ("time.sleep(1000)", "xxx"), ("os.kill(os.getppid(), 9); time.sleep(1000)", "xxx")])
        func oneStartFailure(ending: String, starts: String) async throws {
            let agent = """
                chat(asked, max_tokens=1)
                try: os.mkdir("once")
                except FileExistsError: print('{"correct": true}'); sys.exit()
                open("failed", "w").write(str(os.getpid()))
                \(ending)
                """
            try await with(agent) { place in
                try startOnce(in: place)
                let options = ["--problems", "2", "--episodes-at-once", "1", "--step-timeout", "8s"]
                let outcome = try await Program.run(Self.evaluation + options, in: place.folder)
                #expect(outcome.code == 0 && outcome.output.contains("1 unscorable") && outcome.output.contains("100.0"), "\(outcome)")
                #expect(try text("starts", in: place) == starts)
                #expect(kill(try #require(Int32(try text("failed", in: place))), 0) != 0)
            }
        }

        @Test("a function serves all episodes in one process, and its exception is reported", arguments: ["def", "async def"])
        func served(keyword: String) async throws {
            try await with("") { place in
                try copyHelper(to: place)
                let agent = """
                    from start_once import serve_episodes
                    \(keyword) play(goal, key):
                        print("a log without an end", end="", flush=True)
                        assert sys.stdin.read() == ""
                        if os.path.exists("broken"): {}["mine"]
                        if os.path.exists("shared"): key = os.environ["OPENAI_API_KEY"]
                        reply = post("chat/completions", key, messages=[{"role": "user", "content": goal["question"]}], max_tokens=1)
                        return {"correct": "choices" in reply}
                    serve_episodes(play)
                    """
                let client = Self.prelude.split(separator: "\n").filter { !$0.contains("row") }.joined(separator: "\n")
                try Data((client + "\n" + agent).utf8).write(to: place.folder.appendingPathComponent("agent.py"))
                let arguments = Self.evaluation + ["--problems", "3"]
                let outcome = try await Program.run(arguments, in: place.folder)
                #expect(outcome.code == 0 && outcome.output.contains("0 unscorable") && outcome.output.contains("100.0"), "\(outcome)")
                #expect(!outcome.errors.contains("each episode's own key"), "\(outcome)")
                try Data().write(to: place.folder.appendingPathComponent("shared"))
                let shared = try await Program.run(arguments, in: place.folder)
                #expect(shared.errors.ranges(of: "send each episode's own key").count == 1, "\(shared)")
                try Data().write(to: place.folder.appendingPathComponent("broken"))
                let broken = try await Program.run(arguments, in: place.folder)
                #expect(broken.failed(2, naming: "goals.jsonl:", "KeyError: 'mine'") && !broken.errors.contains("^^"), "\(broken)")
            }
        }

        @Test("an agent that reads its goal before it starts once is told so")
        func earlyGoal() async throws {
            try await with("from start_once import start_once\nstart_once()") { place in
                try copyHelper(to: place)
                let outcome = try await Program.run(Self.evaluation + ["--problems", "3"], in: place.folder)
                #expect(outcome.failed(2, naming: "read it after start_once()"), "\(outcome)")
            }
        }

        @Test("episodes that hold a lock during their calls take turns")
        func lock() async throws {
            let agent =
                "import fcntl\nfcntl.flock(held := open('lock', 'w'), fcntl.LOCK_EX)\n"
                + "chat(asked, max_tokens=1)\nprint('{\"correct\": true}')"
            try await with(agent) { place in
                let outcome = try await Program.run(Self.evaluation + ["--problems", "3"], in: place.folder)
                #expect(outcome.code == 0 && outcome.output.contains("0 unscorable") && outcome.output.contains("100.0"), "\(outcome)")
            }
        }

        @Test("test episodes that crash count as wrong")
        func crashedTest() async throws {
            let agent =
                "reply = chat(asked)['content'].strip()\nif row['n'] >= 1006: sys.exit(1)\nprint(json.dumps({'correct': reply == 'done'}))"
            try await with(agent, rows: 60, episode: #", "episode": ["done"]"#) { place in
                let tested = (1000..<1012).map { "{\"question\": \"\($0 - 930) + 1\", \"n\": \($0)}\n" }
                try Data(tested.joined().utf8).write(to: place.folder.appendingPathComponent("test.jsonl"))
                let outcome = try await place.run(
                    "improve", "goals.jsonl", "--test", "test.jsonl", "--agent", "python3 -S agent.py", "--model", "seedling", "--time",
                    "5h",
                    "--maximum-tokens", "8")
                #expect(outcome.errors.contains("6 of 12 test rows got no verdict") && outcome.output.contains("50.0"), "\(outcome)")
                let continued = try await place.run("improve", "goals.jsonl", "--from", "last", "--time", "5h", "--maximum-tokens", "8")
                #expect(continued.code == 0 && continued.output.contains("old rows: earlier result"), "\(continued)")
            }
        }

        @Test("without a verdict the row's verifier judges the output")
        func verifier() async throws {
            try await with("chat(asked, max_tokens=1)\nprint('It is', row['n'])") { place in
                let few = Self.evaluation + ["--problems", "3", "--json"]
                let judged = try await Program.run(few + ["--verifier", "number", "--answer-field", "n"], in: place.folder)
                #expect(((try json(judged.output) as? [String: Any])?["meanAtK"] as? [String: Any])?["value"] as? Double == 1, "\(judged)")
                let unjudged = try await Program.run(few, in: place.folder)
                #expect(unjudged.code != 0 && unjudged.errors.contains("is not a verdict, and the rows have no verifier"), "\(unjudged)")
            }
        }

        @Test(
            "a crash and a time-out are unscorable, and no process outlives them", .enabled(if: OperatingSystem.current == .linux),
            arguments: ["sys.exit(3)", "time.sleep(1000)"])
        func failure(ending: String) async throws {
            let agent = """
                chat(asked, max_tokens=1)
                try: os.mkdir("once")
                except FileExistsError: print('{"correct": true}'); sys.exit()
                child = os.fork()
                if child == 0: os.setsid(); time.sleep(1000)
                open("child", "w").write(str(child)); print('{"correct": false}', flush=True)
                \(ending)
                """
            try await with(agent) { place in
                let outcome = try await Program.run(Self.evaluation + ["--problems", "2", "--step-timeout", "8s"], in: place.folder)
                #expect(outcome.code == 0 && outcome.output.contains("1 unscorable") && outcome.output.contains("100.0"), "\(outcome)")
                #expect(kill(try #require(Int32(try text("child", in: place))), 0) != 0)
            }
        }

        @Test(
            "an agent that cannot work is refused before the work, with the row and a remedy",
            arguments: [
                ("raise KeyError('mine')", "", "KeyError: 'mine'"), ("print('{\"correct\": true}')", "", "OPENAI_BASE_URL"),
                ("chat(asked, logprobs=True)", "", "'logprobs' is not available"),
                ("print('{\"correct\": 1}')", "", "must be true or false"), ("print({'correct': True})", "", "is not a verdict: "),
                ("print('{\"correct\": true}'); print('done')", "", "'done' after its verdict"),
                ("chat(asked); print('{\"correct\": false}')", #", "episode": ["x"]"#, "recorded episode ends wrong"),
            ])
        func broken(agent: String, episode: String, remedy: String) async throws {
            try await with(agent, episode: episode) { place in
                let outcome = try await Program.run(Self.evaluation, in: place.folder)
                #expect(outcome.failed(2, naming: "goals.jsonl:", remedy), "\(outcome)")
            }
        }

        @Test(
            "wrong usage is refused with a remedy",
            arguments: [
                (["--agent", "./agent.py"], "--task FILE"), (["--task", "goals.jsonl", "--agent", "./agent.py"], "chmod +x"),
                (["--task", "goals.jsonl", "--agent", "agent.py"], "'./agent.py'"), (["--max-turns", "3"], "no effect without"),
                (["--task", "goals.jsonl", "--agent", "a", "--tools", "python"], "give one"),
            ])
        func usage(arguments: [String], remedy: String) async throws {
            try await with("") { place in
                let outcome = try await Program.run(["run"] + arguments, in: place.folder)
                #expect(outcome.failed(2, naming: remedy), "\(outcome)")
            }
        }
    }
}
