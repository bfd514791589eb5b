import Autodidact
import Foundation
import Systems
import TestSupport
import Testing

@testable import Composition

extension CommandLineTests {
    @Suite("solvers with a user's programs and examples")
    struct OwnSolverInputTests {
        private static let models = ["--models", Program.root.appendingPathComponent("Models").path]
        private static let rated = "--task rated.csv --verifier label --prompt-field draft --answer-field rating"
        private static let drafts = (0..<120).map {
            ("\($0.isMultiple(of: 2) ? "please send" : "send") parcel \($0)", $0.isMultiple(of: 2))
        }

        /// A program that answers each `request` by a statement.
        private static func program(_ statement: String) -> String {
            "#!/usr/bin/env python3\nimport json, sys\nfor line in sys.stdin:\n    request = json.loads(line)\n    \(statement)\n"
        }

        private static let files = [
            "rated.csv": "draft,rating,suggestion,rewrite\n"
                + drafts.map { $1 ? "\($0),strong,,\n" : "\($0),weak,Ask politely.,kindly \($0)\n" }.joined(),
            "rows.jsonl": (0..<120).map { #"{"prompt": "Spell number \#($0).", "answer": "four"}"# + "\n" }.joined(),
            "new.csv": "prompt\nsend a letter\n",
            "check.py": program(
                #"assert request["answer"] is None; "#
                    + #"print(json.dumps({"correct": request["response"] == "four", "feedback": "use letters"}), flush=True)"#),
            "fix.py": program(#"assert "answer" not in request; print(json.dumps({"id": request["id"], "repairs": ["five", "four"]}))"#),
            "crash.py": program(#"assert not request["response"], "no such tool"; print('{"repairs": []}')"#),
            "chatty.py": program(#"print('{"repair": "four"}', flush=True)"#),
        ]

        private static func inPlace(_ work: (Workplace) async throws -> Void) async throws {
            try await Workplace.with { place in
                for (name, text) in files {
                    let file = place.folder.appendingPathComponent(name)
                    try Data(text.utf8).write(to: file)
                    try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: file.path)
                }
                try await work(place)
            }
        }

        private static func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) + models }

        private static func run(_ line: String, in place: Workplace) async throws -> Program.Outcome {
            try await Program.run(words(line), in: place.folder)
        }

        private static func accuracy(_ outcome: Program.Outcome) throws -> Double? {
            try #require(outcome.code == 0, "\(outcome)")
            return ((try json(outcome.output) as? [String: Any])?["accuracy"] as? [String: Any])?["value"] as? Double
        }

        private static func chat(_ text: String) -> String {
            #"{"model": "seedling", "messages": [{"role": "user", "content": "\#(text)"}], "max_tokens": 6, "return_trace": true}"#
        }

        @Test("repairs mend the responses of a model behind an API, and a crash is reported and does not pass")
        func repairsAtEndpoint() async throws {
            try await FakeChat { _, _ in nil }.serving { address in
                try await Self.inPlace { place in
                    let line = "eval --model openai+\(address)#m --task rows.jsonl --verifier exact --problems 3 --json --check ./check.py"
                    #expect(try Self.accuracy(try await Self.run(line + " --solver lyra --repairs ./fix.py", in: place)) == 1)
                    let crashed = try await Self.run(line + " --solver repair --repairs ./crash.py --set solver.attempts=1", in: place)
                    #expect(try Self.accuracy(crashed) == 0)
                    #expect(crashed.errors.contains("warning: repairing failed") && crashed.errors.contains("no such tool"), "\(crashed)")
                }
            }
        }

        @Test("a model behind an API is measured on rated rows, none of which is its own example")
        func coachAtEndpoint() async throws {
            let repeated = Recorder<String>()
            let chat = FakeChat { fields, _ in
                let texts = (fields["messages"] as? [[String: Any]] ?? []).compactMap { $0["content"] as? String }
                guard let draft = texts.last, texts[0].hasPrefix("Rate each draft") else { return nil }
                if texts.dropLast().contains(where: { $0.split(separator: "\n").last == draft[...] }) { _ = repeated.record(draft) }
                let message = #"{"role":"assistant","content":"It is \#(draft.hasPrefix("please") ? "strong" : "weak")."}"#
                return (200, #"{"choices":[{"index":0,"message":\#(message),"finish_reason":"stop"}]}"#)
            }
            try await chat.serving { address in
                try await Self.inPlace { place in
                    let line = "eval --model openai+\(address)#m \(Self.rated) --problems 2 --json --solver imbue --examples rated.csv"
                    let outcome = try await Self.run(line + " --set solver.cases=1", in: place)
                    #expect(try Self.accuracy(outcome) == 1 && outcome.errors.contains("that the task holds out"), "\(outcome)")
                }
            }
            #expect(repeated.values.isEmpty)
        }

        @Test(
            "a server answers by them without a task",
            arguments: [
                ("--solver repair --check ./check.py --repairs ./fix.py", #""content":"four""#),
                ("--solver coach --examples rated.csv", #""content":"Rating: "#),
            ])
        func served(options: String, expected: String) async throws {
            try await Self.inPlace { place in
                try await LocalServer.with(Self.words("--model seedling " + options), in: place) { server in
                    let answer = try await server.answer("/v1/chat/completions", body: Self.chat("send a letter"))
                    #expect(answer.contains(expected) && answer.contains("confidence"), "\(answer)")
                }
            }
        }

        @Test("a run answers new rows by them")
        func applied() async throws {
            try await Self.inPlace { place in
                let training =
                    "run sft \(Self.rated) --maximum-tokens 8 --generations 1 --no-gate --set recipe.problems=8 evaluation.problems=2 "
                    + "evaluation.samplesPerProblem=1 evaluation.sealedProblems=0"
                let trained = try await Self.run(training, in: place)
                try #require(trained.code == 0, "\(trained)")
                let ways = [
                    ("repair --check ./check.py --repairs ./fix.py", "four"),
                    ("coach --examples rated.csv --set solver.reply=advice solver.adviceTokens=4", "Rating: "),
                ]
                for (number, (options, expected)) in ways.enumerated() {
                    let outcome = try await Self.run("apply last new.csv --output \(number).csv --solver \(options)", in: place)
                    try #require(outcome.code == 0, "\(outcome)")
                    #expect(
                        try String(contentsOf: place.folder.appendingPathComponent("\(number).csv"), encoding: .utf8).contains(expected))
                }
            }
        }

        @Test(
            "missing, unused and broken inputs are refused before the work",
            arguments: [
                ("--solver repair", "with --repairs"), ("--solver coach", "with --examples"), ("--solver lira", "did you mean 'lyra'"),
                ("--solver repair --repairs ./fix.py --task arithmetic", "with --check"), ("--repairs ./fix.py", "without --solver"),
                ("--solver vote --examples rated.csv", "it is for solver coach"), ("--solver vote --check ./check.py", "runs no tests"),
                ("--solver repair --repairs ./none.py", "there is no repair program"),
                ("--solver repair --repairs ./chatty.py", "its field 'repair' means nothing"),
                ("--solver critic-search --check ./chatty.py", "--check: no verdict"),
                ("--solver coach --examples rated.csv --set solver.best=5", "one of strong, weak"),
            ])
        func refused(words: String, message: String) async throws {
            try await Self.inPlace { place in
                let outcome = try await Self.run("eval --model seedling \(words)", in: place)
                #expect(outcome.failed(2, naming: message), "\(outcome)")
            }
        }

        @Test("rated rows are the same in any format, encoding and spelling")
        func formats() throws {
            let table = "Text;Label;Feedback\r\nGrüße;4.0;\r\nHe;1;Greet.\r\n"
            let contents: [[UInt8]] = [
                Array(#"[{"draft": "Grüße", "rating": 4}, {"draft": "He", "rating": "1", "suggestion": "Greet."}]"#.utf8),
                Array(("\u{FEFF}" + table).utf8), [0xFF, 0xFE] + table.utf16.flatMap { unit -> [UInt8] in [UInt8(unit), 0] },
            ]
            for bytes in contents {
                let drafts = try RatedDraftFile(bytes, named: "rows").drafts
                #expect(drafts == [RatedDraft("Grüße", rating: "4"), RatedDraft("He", rating: "1", suggestion: "Greet.")])
            }
        }

        @Test(
            "a fault in rated rows names its place",
            arguments: [
                ("draft,rating\na,good\nb,\n", "rows:3: field 'rating' is missing"), ("draft,mark\na,good\n", "the row has draft, mark"),
                ("draft,rating\na,good\na,bad\n", "rows:3: the draft is that of line 2"),
                ("draft,rating\na,Good\nb,good\n", "1 different rating;"),
                (#"{"draft": "a", "rating": [1]}"#, "rows:1: field 'rating' holds"),
            ])
        func faults(text: String, message: String) throws {
            let error = try #require(throws: (any Error).self) { try RatedDraftFile(Array(text.utf8), named: "rows") }
            #expect("\(error)".contains(message), "\(error)")
        }
    }
}
