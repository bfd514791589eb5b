import Autodidact
import Foundation
import Testing

@testable import Sandbox

@Suite("a user's environment", .timeLimit(.minutes(5)))
struct EnvironmentProgramTests {
    private static let repeatable = #"{"repeatable": true}"#

    /// Runs work with an environment that evaluates its row's `reset` and each action as Python, and checks that no process is left.
    ///
    /// - Returns: The number of processes that were started.
    @discardableResult
    private static func with(
        declaring description: String = "{}", atOnce: Int = 4, stepSeconds: Double = 120, _ work: (Game) async throws -> Void
    ) async throws -> Int {
        let host = try CommandHost(
            """
            import json, os, subprocess, sys, time
            def note(process):
                with open("log", "a") as log: log.write("%d\\n" % process)
            def add(word):
                words.append(word)
                return {"observation": " ".join(words)}
            note(os.getpid())
            closed = 0
            for line in sys.stdin:
                request = json.loads(line)
                if request["type"] == "describe": reply = '\(description)'
                elif request["type"] == "close": reply, closed = {}, closed + 1
                elif request["type"] == "reset":
                    words = []
                    reply = eval(request["row"]["reset"])
                else: reply = eval(request["action"])
                sys.stdout.write((reply if isinstance(reply, str) else json.dumps(reply)) + "\\n")
            """)
        var harness = Harness(environment: "\(PythonRunner.interpreter) -SB check.py")
        (harness.folder, harness.episodesAtOnce, harness.stepSeconds) = (host.folder.path, atOnce, stepSeconds)
        let program = try environmentProgram(harness)
        do {
            try await program.start()
            try await work(Game(program: program))
        } catch {
            await program.close()
            try FileManager.default.removeItem(at: host.folder)
            throw error
        }
        await program.close()
        #expect(await host.leftovers() == [])
        let count = host.processes.count
        try FileManager.default.removeItem(at: host.folder)
        return count
    }

    private struct Game: Verifier {
        let program: any HarnessProgram
        let version = "none"

        func verdict(on response: String, for problem: Problem) async -> Verdict { .unscorable(reason: "the rows have no verifier") }

        func start(_ reset: String = "add('go')", row: Int = 1) async -> (state: any Environment, first: Transition) {
            let line = #"{"id":\#(row),"reset":"\#(reset)"}"#
            var state = program.environment(for: CommandHost.problem(row), row: line, verifier: self)
            let first = await state.reset()
            return (state, first)
        }

        /// The answer to the last action of a new episode.
        func play(_ actions: String...) async -> Transition { await play(actions) }

        func play(_ actions: [String]) async -> Transition {
            var (state, last) = await start()
            for action in actions { last = await state.step(Action(action)) }
            await state.close()
            return last
        }
    }

    @Test("gives all samples of a row one seed, other rows another, and reuses its process")
    func seeds() async throws {
        let processes = try await Self.with { game in
            var seeds: [String?] = []
            for row in [1, 1, 2] {
                let (state, first) = await game.start("add(str(request['seed']))", row: row)
                await state.close()
                seeds.append(first.text)
            }
            #expect(seeds[0] == seeds[1] && seeds[0] != seeds[2] && seeds.allSatisfy { $0.flatMap { Int32($0) } ?? -1 >= 0 })
            #expect(!game.program.isRepeatable)
        }
        #expect(processes == 1)
    }

    @Test("shows other JSON as JSON, a system message first, and the model's text without its reasoning")
    func texts() async throws {
        try await Self.with { game in
            #expect(await game.play("{'observation': {'b': [1], 'a': 'é'}}").text == #"{"a":"é","b":[1]}"#)
            #expect(await game.play("<think>no Python</think>add('on')").text == "go on")
            #expect(await game.play("<think>add('on')").outcome == JudgedResponse.unfinished)
            guard case .call(let call, _) = await game.start("{'system': 'Be brief.', 'observation': 'go'}").first else {
                Issue.record("the episode does not begin with a conversation")
                return
            }
            #expect(call.conversation.turns == [ConversationTurn(.system, "Be brief."), ConversationTurn(.user, "go")])
        }
    }

    @Test("sums rewards on the declared scale, and lets a verdict replace them")
    func rewards() async throws {
        func pay(_ reward: Double, done: Bool = false) -> String { "dict(observation='', reward=\(reward), done=bool(\(done ? 1 : 0)))" }
        try await Self.with { game in
            #expect(await game.play(Array(repeating: pay(0.1), count: 9) + [pay(0.1, done: true)]).outcome == .correct)
            #expect(await game.play(pay(0.25), pay(0.25, done: true)).outcome == .wrong(score: 0.5, feedback: ""))
            #expect(await game.play("dict(reward=True, done=True)").outcome == .correct)
            #expect(await game.play(pay(1), "dict(correct=False, feedback='no')").outcome == .wrong("no"))
            #expect(await game.play(pay(1), pay(1, done: true)).fault.contains("sum to 2.0, outside 0.0...1.0; declare 'reward_range'"))
            #expect(await game.play(pay(0)).turnVerdict == nil)
            #expect(await game.play(pay(0.25)).turnVerdict == .correct(score: 0.25, feedback: ""))
            #expect(await game.play(pay(-1)).turnVerdict == .wrong(""))
            #expect(await game.play("dict(observation='again', correct=False, done=False)").turnVerdict == .wrong(""))
        }
        try await Self.with(declaring: #"{"reward_range": [-2, 2], "reward_threshold": 1}"#) { game in
            #expect(await game.play(pay(-1), pay(2, done: true)).outcome == .correct(score: 0.75, feedback: ""))
            #expect(await game.play(pay(0, done: true)).outcome == .wrong(score: 0.5, feedback: ""))
        }
    }

    @Test("makes an episode unscorable for each fault, names it, and plays the next one")
    func faults() async throws {
        let faults = [
            ("1 / 0", "ZeroDivisionError"), ("'loading'", "logs to standard error"), ("dict(obs='x')", "its field 'obs' means nothing"),
            ("dict(done=True)", "without a result"), ("dict(reward=0)", "no 'observation'"), ("dict(score=2)", "from 0 to 1"),
            ("dict(reward='1', done=True)", "a finite number"), ("dict(reward=1, correct=True)", "both"),
            ("dict(unscorable='no database')", "reports: no database"), (#"'{"correct": true}\n{}'"#, "wrote '{}' without a request"),
        ]
        try await Self.with(atOnce: 1) { game in
            for (action, words) in faults {
                let fault = await game.play(action).fault
                #expect(fault.hasPrefix("the environment '") && fault.contains(words), "\(action): \(fault)")
            }
            #expect(await game.start("dict(observation='')").first.fault.contains("missing or empty"))
            #expect(await game.play("dict(correct=True)").outcome == .correct)
        }
    }

    @Test("replaces a process that gives no reply")
    func timeOut() async throws {
        let processes = try await Self.with(atOnce: 1, stepSeconds: 0.05) { game in
            #expect(await game.play("time.sleep(600)").fault.contains("does it flush"))
            #expect(await game.start().first.text == "go")
        }
        #expect(processes == 2)
    }

    @Test("replaces a process that ends between episodes, and leaves no child of an open episode behind")
    func ends() async throws {
        let processes = try await Self.with(atOnce: 1) { game in
            #expect(await game.play(#"print('{"correct": true}') or os._exit(0)"#).outcome == .correct)
            let spawn = "note(subprocess.Popen(['sleep', '600'], stdout=subprocess.DEVNULL).pid) or add('go')"
            #expect(await game.start(spawn).first.text == "go")
        }
        #expect(processes == 3)
    }

    @Test("continues any number of copied and closed states by replay, in no more processes than it has declared")
    func replays() async throws {
        let processes = try await Self.with(declaring: #"{"repeatable": true, "episodes_at_once": 2}"#) { game in
            var root = await game.start().state
            #expect(game.program.isRepeatable && root.episodesAtOnce == 2)
            _ = await root.step(Action("add('on')"))
            let children = await withTaskGroup(of: (Int, any Environment).self) { [root] tasks in
                for number in 0..<20 {
                    tasks.addTask {
                        var child = root
                        _ = await child.step(Action("add('\(number)')"))
                        if number.isMultiple(of: 3) { await child.close() }
                        return (number, child)
                    }
                }
                return await tasks.reduce(into: []) { $0.append($1) }
            }
            for case (let number, var child) in children { #expect(await child.step(Action("add('end')")).text == "go on \(number) end") }
        }
        #expect(processes <= 2)
    }

    @Test("refuses a false declaration of repeatability, at a reset or in a replay")
    func diverges() async throws {
        try await Self.with(declaring: Self.repeatable) { game in
            #expect(await game.start("add(os.urandom(16).hex())").first.fault.contains("two resets"))
            var state = await game.start().state
            _ = await state.step(Action("add(os.urandom(16).hex())"))
            await state.close()
            #expect(await state.step(Action("add('on')")).fault.contains("another reply to step 1"))
            #expect(await game.start("add('another')").first.fault.contains("two resets"))
        }
    }

    @Test("that is not repeatable refuses a copy, and continues the original")
    func refusesCopies() async throws {
        try await Self.with { game in
            var state = await game.start().state, copy = state
            _ = await state.step(Action("add('on')"))
            #expect(await copy.step(Action("add('off')")).fault.contains("cannot continue"))
            await copy.close()
            #expect(await state.step(Action("add('and on')")).text == "go on and on")
        }
    }

    @Test("that is not repeatable does not wait forever for an episode that is held")
    func full() async throws {
        try await Self.with(declaring: #"{"episodes_at_once": 1}"#, stepSeconds: 0.05) { game in
            let held = await game.start().state
            #expect(await game.start().first.fault.contains("limit of open episodes (1)"))
            await held.close()
            #expect(await game.start().first.text == "go")
        }
    }

    @Test("gets one close request for each episode if it asks for them")
    func closes() async throws {
        try await Self.with(declaring: #"{"wants_close": true}"#) { game in
            _ = await game.play("add('abandoned')")
            _ = await game.play("dict(correct=True)")
            #expect(await game.start("add(str(closed))").first.text == "2")
        }
    }

    @Test(
        "does not start with a faulty description",
        arguments: [
            (#"{"episodes_at_once": 0}"#, "a whole number from 1"), (#"{"reward_range": [1, 1]}"#, "[lowest, highest]"),
            (#"{"reward_threshold": 2}"#, "at most 1.0"), (#"{"unscorable": "no licence"}"#, "cannot start: no licence"),
        ])
    func refuses(description: String, words: String) async throws {
        let error = await #expect(throws: HarnessError.self) { try await Self.with(declaring: description) { _ in } }
        #expect(error?.description.contains(words) == true, "\(String(describing: error))")
    }

    @Test("at an address is played by the bridge, which gets the options after it")
    func addresses() throws {
        let command = try #require(OpenEnvBridge.command(for: "ws://127.0.0.1:8000/ws?a=1&b=2 --hide 'a b'"))
        #expect(command.hasPrefix("python3 -c ") && command.hasSuffix(" 'ws://127.0.0.1:8000/ws?a=1&b=2' --hide 'a b'"))
        #expect(OpenEnvBridge.command(for: "python3 game.py http://127.0.0.1:8000") == nil)
    }
}

extension Transition {
    fileprivate var text: String? { if case .observation(let text, _) = self { text } else { nil } }
    fileprivate var turnVerdict: Verdict? { if case .observation(_, let verdict) = self { verdict } else { outcome } }
    fileprivate var fault: String { if case .outcome(.unscorable(let reason)) = self { reason } else { "no fault: \(self)" } }
}
