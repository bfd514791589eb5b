import Foundation
import Testing

extension CommandLineTests {
    /// Every command that a message names, typed in a folder with what it is about: the test fails where one is missing here.
    @Suite("commands that messages name")
    struct TypedCommandTests {
        private static let models = ["--models", Program.root.appendingPathComponent("Models").path]
        /// What stands in the commands for the run of the folder.
        private static let run = "RUN"
        private static let sums = ["--task", "sums.jsonl", "--verifier", "number"]
        private static let vote = ["vote", "p.jsonl", "--by", "number", "--samples", "4", "--maximum-tokens", "20"]

        private static let compare = ["compare", "direct", "vote", "--task", "arithmetic", "--tokens", "3000", "--rows", "12"]

        /// It ends after its planned steps, in seconds.
        private static let improve = ["improve", "signs.csv", "--model", "seedling", "--time", "20m"]

        /// How a command is typed.
        private enum Typing {
            /// As it stands, or with what a reader fills in; `plan` for `run` where that would take minutes.
            case words([String])
            /// A server, which is told to end once it serves.
            case server([String])
            /// Too long for a test: that it is understood is tested by `AdvisedCommandTests`.
            case parsed
        }

        /// By their texts in the messages, in an order in which each finds what it needs.
        private static let typings: [(advised: String, typing: Typing)] = [
            ("autodidact run --resume 1", .words(["run", "--resume", run])),
            ("autodidact --help", .words(["--help"])), ("autodidact check --help", .words(["check", "--help"])),
            ("autodidact vote --help", .words(["vote", "--help"])), ("autodidact doctor", .words(["doctor"])),
            ("autodidact models", .words(["models"])), ("autodidact recipes", .words(["recipes"])),
            ("autodidact recipes show NAME", .words(["recipes", "show", "grpo"])),
            ("autodidact recipes --all", .words(["recipes", "--all"])),
            ("autodidact recipes --have answers --want accuracy", .words(["recipes", "--have", "answers", "--want", "accuracy"])),
            ("autodidact recipes show 1", .words(["recipes", "show", "prdp"])),
            ("autodidact fit 1 --describe", .words(["fit", "uer", "--describe"])),
            ("autodidact fit NAME --describe", .words(["fit", "a2pr", "--describe"])),
            ("autodidact apply DIR FILE --output OUT", .parsed),
            ("autodidact tasks", .words(["tasks"])),
            ("autodidact runs", .words(["runs"])), ("autodidact plan", .words(["plan"])), ("autodidact run", .words(["plan"])),
            ("autodidact eval", .words(["eval", "--model", "seedling", "--problems", "5", "--k", "1"])),
            ("autodidact check", .words(["check", "sums.jsonl", "--verifier", "number"])),
            ("autodidact check 1", .words(["check", "sums.jsonl", "--verifier", "number"])),
            ("autodidact export 1 ", .words(["export", run, "--model", "first"])),
            ("autodidact export 1 --model DIR", .words(["export", run, "--model", "DIR"])),
            // `NamedAdapterTests` runs it with adapters of its own.
            ("autodidact run 1 --adapter NAME=DIR", .parsed),
            ("autodidact run 1 --task 1", .words(["plan", "grpo"] + sums)),
            ("autodidact run 1 --task 1 --generations 1 --seed 1", .words(["plan", "raft", "--generations", "2", "--seed", "1"] + sums)),
            ("autodidact run NAME --task TASK", .words(["plan", "raft", "--task", "arithmetic"])),
            ("autodidact run 1", .words(["plan", "grpo"])), ("autodidact solvers", .words(["solvers"])),
            ("autodidact compare A B --task 1", .words(compare)), ("autodidact compare sft grpo --task rows.csv", .parsed),
            ("autodidact export RUN --adapter DIR", .parsed),
            ("autodidact run grpo --task 1 --verifier 1", .words(["plan", "grpo"] + sums)),
            ("autodidact serve --conversation …", .server(["serve", "--model", "./DIR", "--conversation", "plain"])),
            ("autodidact serve --model DIR", .server(["serve", "--model", "./DIR"])),
            ("autodidact serve seedling --learn --task arithmetic", .server(["serve", "seedling", "--learn", "--task", "arithmetic"])),
            ("autodidact vote", .words(vote)), ("autodidact vote 1 --by 1", .words(vote)),
            ("autodidact vote FILE --by 1 --output voted.jsonl", .words(vote + ["--output", "voted.jsonl"])),
            ("autodidact report 1", .words(["report", run])), ("autodidact rollback", .words(["rollback", run])),
            ("autodidact rollback 1 --to 1", .words(["rollback", run, "--to", "0"])),
            ("autodidact study 1", .words(["study", "rlg", "--quick"])), ("autodidact study --atlas", .words(["study", "--atlas"])),
            ("autodidact serve 1 --learn", .server(["serve", "seedling", "--learn", "--store", "learning"])),
            ("autodidact serve 1", .server(["serve", run])),
            ("autodidact study swe-search", .parsed),
            ("autodidact study realcritic", .words(["study", "realcritic", "--quick"])),
            (
                "autodidact eval --judging --model DIR --responder MODEL",
                .words(["eval", "--judging", "--model", "./DIR", "--responder", "seedling", "--problems", "5"])
            ),
            (
                "autodidact run sft --task 1 --verifier judge:MODEL",
                .words(["plan", "sft", "--task", "sums.jsonl", "--verifier", "judge:seedling"])
            ),
            (
                "autodidact run kto --preferences 1 --task TASK",
                .words(["plan", "kto", "--preferences", "marked.jsonl", "--task", "arithmetic"])
            ),
            ("autodidact improve", .words(improve)), ("autodidact improve FILE --time 20m", .parsed),
            ("autodidact improve tickets.csv --time 20m", .parsed), ("autodidact improve 1 --model 1 --time 20m", .words(improve)),
            ("autodidact improve --resume 1", .words(["improve", "--resume", "last"])),
            ("autodidact apply", .words(["apply", "last", "signs.csv", "--output", "first.csv"])),
            ("autodidact apply 1 FILE --output OUT", .words(["apply", "last", "signs.csv", "--output", "second.csv"])),
            (
                "autodidact eval --model NEW --compare OLD --test FILE",
                .words(["eval", "--model", "last", "--compare", "seedling", "--test", "signs.csv"])
            ),
            ("autodidact improve 1 --by predictor", .words(["improve", "signs.csv", "--by", "predictor", "--embeddings", "words"])),
            (
                "autodidact improve FILE --by predictor",
                .words(["improve", "signs.csv", "--by", "predictor", "--embeddings", "words"])
            ),
            ("autodidact runs delete 1", .words(["runs", "delete", run])), ("autodidact pretrain --steps 1 --seed 1", .parsed),
        ]

        /// Apart from `typed`, which is a long test and does not run with every commit.
        @Test("are all listed")
        func listed() {
            let known = Set(Self.typings.map(\.advised))
            for advised in AdvisedCommandTests.inMessages { #expect(known.contains(advised.text), "type it here: \(advised)") }
        }

        @Test("do what they say")
        func typed() async throws {
            try await Workplace.with { place in
                try SumsFile.write(in: place)
                try SumsFile.write(
                    in: place, named: "p.jsonl", SumsFile.rows.prefix(20).map { $0.replacing(/, "answer": [-0-9]+/, with: "") })
                try SumsFile.write(
                    in: place, named: "signs.csv", ["text,label"] + (0..<40).flatMap { ["\($0) + 1,sum", "\($0) * 1,product"] })
                try SumsFile.write(
                    in: place, named: "marked.jsonl",
                    (0..<80).map { #"{"prompt": "\#($0)+1", "completion": "2", "label": \#($0 % 2 == 0)}"# })
                let records = place.folder.appendingPathComponent("Atlas")
                try FileManager.default.createDirectory(at: records, withIntermediateDirectories: true)
                let record = Program.root.appendingPathComponent("Atlas/rlg.json")
                try FileManager.default.copyItem(at: record, to: records.appendingPathComponent("rlg.json"))

                let program = place.start(TinyRun.arguments("--no-gate", generations: 3) + Self.models)
                #expect(await program.reaches { $0.contains("generation 2 of 3") })
                program.send(SIGINT)
                #expect(try await program.end().code == 130)
                let runs = try #require(try json(try await place.run("runs", "--json").output) as? [[String: Any]])
                let id = try #require(runs.first?["runID"] as? String)

                for (advised, typing) in Self.typings {
                    switch typing {
                    case .words(let words):
                        let takesModels =
                            ["plan", "run", "eval", "export", "vote", "models", "improve", "apply"].contains(words[0])
                            && !words.contains("--help")
                        let typed = words.map { $0 == Self.run ? id : $0 } + (takesModels ? Self.models : [])
                        let outcome = try await Program.run(typed, in: place.folder)
                        #expect(outcome.code == 0, "\(advised): \(outcome)")
                    case .server(let words):
                        let server = place.start(words.map { $0 == Self.run ? id : $0 } + ["--listen", "0"] + Self.models)
                        #expect(await server.reaches { $0.contains("serving '") && $0.hasSuffix("\n") }, "\(advised)")
                        server.send(SIGTERM)
                        #expect(try await server.end().code == 0, "\(advised)")
                    case .parsed: continue
                    }
                }
            }
        }
    }
}
