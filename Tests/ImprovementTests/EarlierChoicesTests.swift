import Foundation
import RunStore
import TaskLibrary
import Testing

@testable import Autodidact
@testable import Composition

@Suite("Runs of earlier releases on files with numbered choices")
struct EarlierChoicesTests {
    private let scratch: Scratch
    private let notes = NoteLog()

    init() throws { scratch = try Scratch() }

    /// Rows whose columns count from `first`, and whose answers count from `firstAnswer`.
    private func file(columns: Int, from first: Int, firstAnswer: Int = 0) throws -> String {
        let rows = (0..<60).map { row -> String in
            let choices = (0..<columns).map { #""choice\#(first + $0)":"\#(["red", "green", "blue"][$0])""# }
            return #"{"question":"Lamp \#(row)?",\#(choices.joined(separator: ",")),"answer":\#(firstAnswer + row % 2)}"#
        }
        return try scratch.write("rows.jsonl", rows)
    }

    /// The problems with which a stored run resumes.
    private func problems(of path: String, versions: [String: String]) async throws -> [Problem] {
        let hash = ContentHash.hexadecimal(of: try OpenedTask.bytes(of: path))
        var manifest = RunManifest(
            runID: "r", recipe: "sft", task: "rows.jsonl", taskFile: TaskFile(path: path, contentHash: hash, verifier: "choice"),
            model: "m", seed: 1, settings: "{}", versions: versions, createdAt: 0)
        manifest.rows = .messages
        return try await ProgramHost.with(in: notes.environment()) { [manifest] host in
            try OpenedTask(of: manifest, in: nil, programs: host).rowTask?.table.problems.map(\.problem) ?? []
        }
    }

    @Test("such a run resumes without the column choice0, with a warning, and a new run with it")
    func columnZero() async throws {
        let path = try file(columns: 3, from: 0)
        let new = try await problems(of: path, versions: [Versions.choices: "2"])
        #expect(new[0].prompt.hasPrefix("Lamp 0?\nA. red\nB. green\nC. blue\n") && new.prefix(2).map(\.reference) == ["A", "B"])
        #expect(!notes.mention("misread"))
        let old = try await problems(of: path, versions: [:])
        #expect(old[0].prompt == "Lamp 0?\nA. green\nB. blue\nAnswer with the letter of the right choice.\n")
        #expect(old.prefix(2).map(\.reference) == ["A", "A"] && notes.mention("misread the numbered choices"))
        // Its model knows the rows in the splits that it had, whatever the whole prompts hash to.
        let known = KnownRows(old.map(\.question))
        #expect(new.map { known.split(of: $0.question) } == old.map(\.split) && new.map(\.split) != old.map(\.split))
    }

    @Test("such a run keeps its references, and gets the warning only if they are wrong", arguments: [(0, ["A", "A"]), (1, ["A", "B"])])
    func references(firstAnswer: Int, expected: [String]) async throws {
        let old = try await problems(of: try file(columns: 2, from: 1, firstAnswer: firstAnswer), versions: [:])
        #expect(old.prefix(2).map(\.reference) == expected && notes.mention("misread") == (firstAnswer == 0))
    }

    @Test("a new run records how it read the choices")
    func recorded() async throws {
        let store = try scratch.store()
        let settings = ["recipe.steps=1", "evaluation.samplesPerProblem=1", "retention.tasks=", "gate.enabled=false"]
        let task = TaskRequest(try file(columns: 3, from: 0), maximumTokens: 4)
        let run = try await RunRequest(recipe: "sft", task: task, settings: settings).run(in: store, environment: notes.environment())
        #expect(run.manifest.versions[Versions.choices] == "2")
        // Its digests show the reading even without that key.
        var manifest = run.manifest
        manifest.versions[Versions.choices] = nil
        let prompt = try await ProgramHost.with(in: notes.environment()) { [manifest] host in
            try OpenedTask(of: manifest, in: store, programs: host).rowTask?.table.problems.first?.problem.prompt
        }
        #expect(prompt?.contains("C. blue") == true && !notes.mention("misread"))
    }
}
