import ArgumentParser
import Autodidact
import Foundation
import Systems
import TaskLibrary
import Testing

@testable import AutodidactCLI
@testable import Composition

/// Preferences between right and wrong sums, as somebody may have them.
private enum PairsFile {
    static let rows = (0..<80).map { number -> String in
        let sum = 10 + number % 70 + number / 3
        return #"{"prompt": "arithmetic \#(10 + number % 70)+\#(number / 3)\n", "chosen": "\#(sum)", "rejected": "\#(sum + 1)"}"#
    }

    /// Writes the file; returns its path.
    @discardableResult
    static func write(in place: Workplace, named name: String = "pairs.jsonl", _ rows: [String] = Self.rows) throws -> String {
        let file = place.folder.appendingPathComponent(name)
        try Data((rows.joined(separator: "\n") + "\n").utf8).write(to: file)
        return file.path
    }
}

@Suite("Preferences of a user's, as options name them")
struct PreferenceOptionTests {
    /// The run that words of the command line ask for.
    private func composed(_ words: [String]) async throws -> ComposedRun {
        try await ProgramHost.with(.sandbox) { try RunOptions.parse(words).request.composed(programs: $0) }
    }

    @Test(
        "a recipe learns from the file that is named, unless its setting says otherwise",
        arguments: [("dpo", "pairs"), ("kto", "responses")])
    func named(recipe: String, setting: String) async throws {
        try await Workplace.with { place in
            let file = try PairsFile.write(in: place)
            let run = try await composed([recipe, "--preferences", file])
            #expect(run.recipe.givenPreferences != nil && run.preferences?.content.preferences.count == 80)
            #expect(run.lines.first { $0.key == "recipe.\(setting)" }?.value == "given")
            #expect(run.preferences?.file == GivenFile(path: file, contentHash: try #require(run.preferences?.content.contentHash)))
            let plain = try await composed([recipe])
            #expect(plain.recipe.givenPreferences == nil && plain.preferences == nil)
        }
    }

    @Test("that they are asked otherwise than the task is told before the run")
    func unlike() async throws {
        try await Workplace.with { place in
            let file = try PairsFile.write(in: place)
            let foreign = try await composed(["dpo", "--preferences", file]).fileNote ?? ""
            #expect(foreign.contains("task 'countdown'") && foreign.contains("80 of 80") && foreign.contains("by --task"), "\(foreign)")
            #expect(try await composed(["dpo", "--preferences", file, "--task", "arithmetic"]).fileNote == nil)

            let rows = (0..<200).map { #"{"prompt": "arithmetic \#($0)+1\n", "answer": \#($0 + 1)}"# }
            let task = ["--task", try PairsFile.write(in: place, named: "sums.jsonl", rows), "--verifier", "number"]
            #expect(try await composed(["dpo", "--preferences", file] + task).fileNote == nil)
            let open = try PairsFile.write(in: place, named: "open.jsonl", PairsFile.rows.map { $0.replacing(#"\n""#, with: "\"") })
            let note = try await composed(["dpo", "--preferences", open] + task).fileNote ?? ""
            #expect(note.contains("80 of 80 in ") && note.contains("open.jsonl do not") && note.contains(#"\n in JSON"#), "\(note)")
        }
    }

    @Test("the card of a recipe says whose preferences it learns from")
    func cards() {
        #expect(RecipeEntry(SPPO.self).preferred == "makes its own pairs" && RecipeEntry(GRPO.self).preferred == nil)
        #expect(RecipeEntry(DPO.self).preferred?.contains("run dpo --preferences FILE") == true)
    }

    @Test("what would not be read, or is not there, is refused in one sentence that names the remedy")
    func refused() async throws {
        try await Workplace.with { place in
            let file = try PairsFile.write(in: place)
            let singles = try PairsFile.write(
                in: place, named: "singles.jsonl", (0..<30).map { #"{"prompt": "\#($0)", "completion": "a"}"# })
            let cases: [(words: [String], says: [String])] = [
                (["sppo", "--preferences", file], ["'sppo' makes its own pairs", "dpo, kto"]),
                // Whether the file is there does not matter to a recipe that would not read it.
                (["grpo", "--preferences", "nowhere.jsonl"], ["'grpo' learns from no preferences", "dpo, kto"]),
                (["dpo", "--preferences", "nowhere.jsonl"], ["file of preferences 'nowhere.jsonl'", "no such file"]),
                (["dpo", "--set", "recipe.pairs=given"], ["recipe.pairs=given needs preferences", "--preferences"]),
                (["dpo", "--preferences", file, "--set", "recipe.pairs=sampled"], ["--preferences would have no effect", "recipe.pairs"]),
                (
                    ["dpo", "--preferences", file, "--set", "recipe.samplesPerProblem=4"],
                    ["recipe.samplesPerProblem", "nothing is sampled"]
                ),
                (["dpo", "--preferences", singles], ["'chosen' and 'rejected'", "kto"]),
            ]
            for (words, says) in cases {
                let error = await #expect(throws: (any Error).self) { try await composed(words) }
                let text = error.map { "\($0)" } ?? ""
                #expect(says.allSatisfy { text.contains($0) } && !text.contains("\n"), "\(words): \(text)")
            }
        }
    }

    @Test("a run goes on with the same file alone, wherever it is now")
    func resumed() async throws {
        try await Workplace.with { place in
            let file = try PairsFile.write(in: place)
            let given = try #require(try await composed(["dpo", "--preferences", file]).preferences)
            func manifest(_ preferences: GivenFile?) -> RunManifest {
                RunManifest(
                    runID: "r1", recipe: "dpo", task: "countdown", preferences: preferences, model: "m", seed: 1, settings: "{}",
                    versions: [:],
                    createdAt: 0)
            }
            let before = manifest(given.file)
            #expect(try OpenedPreferences(of: before, movedTo: nil)?.content.preferences == given.content.preferences)
            let moved = try PairsFile.write(in: place, named: "moved.jsonl")
            #expect(try OpenedPreferences(of: before, movedTo: moved)?.content.contentHash == given.file.contentHash)
            #expect(try OpenedPreferences(of: manifest(nil), movedTo: nil) == nil)

            func refusal(_ manifest: RunManifest, movedTo path: String? = nil) -> String {
                do { return "\(String(describing: try OpenedPreferences(of: manifest, movedTo: path)))" } catch { return "error: \(error)" }
            }
            try PairsFile.write(in: place, PairsFile.rows.dropLast())
            let changed = refusal(before)
            #expect(changed.hasPrefix("error: ") && changed.contains("has changed since run r1 was created"), "\(changed)")
            #expect(changed.contains("--preferences, or start a new run"))
            #expect(refusal(before, movedTo: file).contains("has another content"))
            try FileManager.default.removeItem(atPath: file)
            #expect(refusal(before).contains("no such file"))
            #expect(refusal(manifest(nil), movedTo: moved).contains("was created without preferences"))
        }
    }
}

extension CommandLineTests {
    @Suite("preferences of a user's")
    struct PreferenceTests {
        private static let models = ["--models", Program.root.appendingPathComponent("Models").path]
        private static let settings = [
            "--set", "recipe.problems=16", "recipe.sequencesPerStep=16", "recipe.epochs=1", "evaluation.problems=30",
            "evaluation.samplesPerProblem=2", "evaluation.sealedProblems=10",
        ]

        @Test("are learned from by a run, whose report names their file", arguments: ["dpo", "kto"])
        func run(recipe: String) async throws {
            try await Workplace.with { place in
                try PairsFile.write(in: place)
                let words = ["run", recipe, "--preferences", "pairs.jsonl", "--generations", "1", "--json"] + Self.models + Self.settings
                let outcome = try await Program.run(words, in: place.folder)
                let result = try #require(try json(outcome.output) as? [String: Any], "\(outcome)")
                #expect(result["recipe"] as? String == recipe && result["tokensSampled"] as? Int == 0)
                #expect((result["tokensTrained"] as? Int).map { $0 > 0 } == true)
                let page = try String(contentsOfFile: try #require(result["report"] as? String), encoding: .utf8)
                #expect(page.contains("--preferences") && page.contains("pairs.jsonl") && page.contains("preferences/held_out_accuracy"))
            }
        }

        @Test("are planned and checked; a file with faults is listed row by row and refused")
        func plannedAndChecked() async throws {
            try await Workplace.with { place in
                try PairsFile.write(in: place)
                let planned = try await Program.run(
                    ["plan", "dpo", "--preferences", "pairs.jsonl", "--json"] + Self.models, in: place.folder)
                let plan = try #require(try json(planned.output) as? [String: Any], "\(planned)")
                #expect((plan["preferences"] as? [String: Any])?["pairs"] as? Int == 80)
                #expect((plan["cost"] as? [String: Any])?["samples"] as? Int == 0)
                let checked = try await place.run("check", "--preferences", "pairs.jsonl")
                #expect(checked.code == 0 && checked.output.contains("80 pairs") && checked.errors.isEmpty, "\(checked)")

                try PairsFile.write(in: place, named: "bad.jsonl", PairsFile.rows + ["{}", #"{"prompt": "p", "chosen": "a"}"#])
                let bad = try await place.run("check", "--preferences", "bad.jsonl")
                #expect(bad.code == 2 && bad.errors.contains("error: bad.jsonl: 2 lines have faults"), "\(bad)")
                #expect(bad.output.contains("bad.jsonl:81: ") && bad.output.contains("bad.jsonl:82: "), "\(bad)")
                #expect(try await place.run("run", "dpo", "--preferences", "bad.jsonl").failed(2, naming: "bad.jsonl:81", "'chosen'"))
                let mistaken = try await place.run("check", "pairs.jsonl", "--verifier", "number")
                #expect(mistaken.code == 2 && mistaken.output.contains("give the file to --preferences"), "\(mistaken)")
                #expect(
                    try await place.run("check", "pairs.jsonl", "--preferences", "pairs.jsonl").failed(2, naming: "one after the other"))
                #expect(try await place.run("check").failed(2, naming: "<task>", "--preferences"))
                #expect(
                    try await place.run("check", "--preferences", "pairs.jsonl", "--verifier", "number").failed(2, naming: "--verifier"))
            }
        }
    }
}
