import Autodidact
import Composition
import Foundation
import RunStore
import TestSupport
import Testing

extension CommandLineTests {
    @Suite("plans, skills and libraries for a model behind an API")
    struct PlansAndSkillsTests {
        private static let rows = (0..<400).map {
            #"{"prompt": "Name the floor of office \#($0) in tower \#($0 % 3).", "answer": "f\#($0 % 3)"}"#
        }

        private static let game = """
            import json, sys
            for line in sys.stdin:
                request, reply = json.loads(line), {"episodes_at_once": 2}
                if request["type"] == "reset":
                    is_inside, turns = False, 0
                    reply = {"observation": "A gate blocks the way.", "system": "Game %d." % request["row"]["id"]}
                elif request["type"] == "step":
                    turns += 1
                    is_won = is_inside and request["action"] == "dig"
                    is_inside = is_inside or request["action"] == "push"
                    reply = {"observation": "Sand is everywhere." if is_inside else "A gate blocks the way."}
                    if is_won or turns == 3:
                        reply = {"correct": is_won}
                print(json.dumps(reply))
            """

        /// An endpoint that replies to the contents of a request's messages.
        private static func chat(_ reply: @escaping @Sendable ([String]) -> String) -> FakeChat {
            FakeChat { fields, _ in
                let messages = (fields["messages"] as? [[String: Any]] ?? []).compactMap { $0["content"] as? String }
                let message = #"{"role":"assistant","content":\#(reply(messages).debugDescription)}"#
                let usage = #""usage":{"prompt_tokens":5,"completion_tokens":2}"#
                return (200, #"{"choices":[{"index":0,"message":\#(message),"finish_reason":"stop"}],\#(usage)}"#)
            }
        }

        private static func run(_ line: String, _ more: String..., in place: Workplace) async throws -> Program.Outcome {
            try await Program.run(line.split(separator: " ").map(String.init) + more, in: place.folder)
        }

        private static func notebook(in place: Workplace) throws -> Notebook {
            try RunStore(folder: place.folder.appendingPathComponent("runs")).notebook(of: "last")
        }

        @Test("auto-evolve keeps a plan only if the gate finds that it helps", arguments: [true, false])
        func plan(helps: Bool) async throws {
            let chat = Self.chat { messages in
                if messages.last?.contains("questions of one task") == true { return "1. Read the tower." }
                return helps && messages.first?.contains("Read the tower") == true ? "f\(messages.last?.dropLast().suffix(1) ?? "")" : "f0"
            }
            try await chat.serving { address in
                try await Workplace.with { place in
                    try SumsFile.write(in: place, named: "rows.jsonl", Self.rows)
                    let line =
                        "run auto-evolve --model openai+\(address)#m --task rows.jsonl --verifier answer --generations 1 --store runs"
                    let outcome = try await Self.run(line, in: place)
                    try #require(outcome.code == 0, "\(outcome)")
                    #expect(try Self.notebook(in: place).notes(of: .plan).count == (helps ? 1 : 0))
                }
            }
        }

        @Test("cradle learns a program's game from its rare successes, and each turn gets its skill")
        func skills() async throws {
            let chat = Self.chat { messages in
                if messages.last?.contains("Reflect on the episode") == true { return "skill 1-2: find the treasure" }
                let system = messages.first ?? "", skill = "- \(messages.last ?? ""): (find the treasure) "
                if let place = system.firstRange(of: skill) { return String(system[place.upperBound...].prefix(while: \.isLetter)) }
                return system.contains("7.") || system.contains("3.") ? (messages.count == 2 ? "push" : "dig") : "wait"
            }
            try await chat.serving { address in
                try await Workplace.with { place in
                    try SumsFile.write(in: place, named: "goals.jsonl", (0..<200).map { #"{"id": \#($0)}"# })
                    try SumsFile.write(in: place, named: "game.py", [Self.game])
                    let line = "run cradle --model openai+\(address)#m --task goals.jsonl --generations 1 --store runs --env"
                    let outcome = try await Self.run(line, "python3 game.py", in: place)
                    try #require(outcome.code == 0, "\(outcome)")
                    let skills = try Self.notebook(in: place).notes(of: .skill).map(\.text)
                    #expect(skills == ["(find the treasure) push; dig", "(find the treasure) dig"])
                }
            }
        }

        @Test("a library is saved without held-out rows, can be edited, and grows prequentially", arguments: ["chemagent", "ltm-omne"])
        func library(solver: String) async throws {
            let asked = Recorder<[String]>()
            let chat = Self.chat { messages in
                _ = asked.record(messages)
                return "f\(messages.last?.dropLast().suffix(1) ?? "")"
            }
            try await chat.serving { address in
                try await Workplace.with { place in
                    try SumsFile.write(in: place, named: "rows.jsonl", Self.rows)
                    let file = place.folder.appendingPathComponent("notes.md")
                    let eval = "eval --model openai+\(address)#m --task rows.jsonl --verifier answer --problems 6 --solver \(solver) --set "
                    let growing = "solver.prequential=true solver.together=1 solver.likeness=0.01 solver.saveNotes=notes.md "
                    let first = try await Self.run(eval + growing + "solver.problems=2", in: place)
                    try #require(first.code == 0 && first.output.contains("prequential"), "\(first)")
                    let saved = try String(contentsOf: file, encoding: .utf8)
                    #expect(try Notebook(text: saved, file: "").notes.count == 2)
                    // Four examples are more than the training rows gave, and no question has itself as one.
                    #expect(
                        asked.values.contains { $0.count == 9 } && asked.values.allSatisfy { $0.count(where: $0.suffix(1).contains) == 1 })
                    #expect(try await Self.run(eval + growing + "solver.problems=2", in: place).failed(2, naming: "solver.saveNotes"))

                    let heldOut = try #require(asked.values.joined().last { $0.contains("office") })
                    try (saved + "\n## Rule\nMind the gap.\n").write(to: file, atomically: true, encoding: .utf8)
                    let second = try await Self.run(eval + growing + "solver.notes=notes.md", in: place)
                    #expect(second.code == 0 && asked.values.contains { $0.first?.contains("Mind the gap.") == true }, "\(second)")
                    #expect(try Notebook(text: String(contentsOf: file, encoding: .utf8), file: "").summary == "1 rule, 2 examples")

                    try (saved + "\n## Example\n> \(heldOut)\nf1\n").write(to: file, atomically: true, encoding: .utf8)
                    #expect(try await Self.run(eval + "solver.notes=notes.md", in: place).failed(2, naming: "notes.md", "held out"))
                }
            }
        }
    }
}
