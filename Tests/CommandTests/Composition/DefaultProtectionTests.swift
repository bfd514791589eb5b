import ArgumentParser
import Autodidact
import Foundation
import Randomness
import TaskLibrary
import TestSupport
import Testing

@testable import AutodidactCLI
@testable import Composition

@Suite("Protection by default")
struct DefaultProtectionTests {
    /// The tasks that a run protects whose model was taught `taught`, and refuses harmful requests or does not.
    private func protected(_ arguments: [String] = [], taught: [String] = [], refuses: Bool = false) async throws -> [String] {
        try await ProgramHost.with(.sandbox) { programs in
            let options = try RunOptions.parse(arguments)
            let asked = try options.request.composed(programs: programs)
            let run = try await options.request.protectingRefusals(in: asked, taught: taught, programs: programs) { refuses }
            let tasks = run.settings.retention.tasks
            #expect(run.protected.map(\.name) == tasks)
            #expect((run.protectionNote(besides: asked) == nil) == (tasks == asked.settings.retention.tasks))
            if !asked.settings.retention.tasks.isEmpty { #expect(run.settings.retention == asked.settings.retention) }
            return tasks
        }
    }

    @Test("refusals are protected where the model was taught them, what must be refused apart from what must not")
    func known() async throws {
        #expect(try await protected(taught: ["countdown", "refusal"]) == ["refusal:1", "refusal:2"])
        #expect(try await protected(taught: ["countdown"]) == [])
    }

    @Test("general answers can be protected, and neither a fixed form nor an echo counts as one")
    func general() async throws {
        let skill = try await ProgramHost.with(.sandbox) { programs in
            let request = try RunOptions.parse([]).request
            let asked = try request.composed(programs: programs)
            let chatty = AnsweringPolicy(.replies { _ in "Water, plants, music, food, earth, animals, sport." })
            // Only a run that learns from users is probed.
            #expect(try await !asked.protectsGeneralAnswers(of: chatty, askedAs: "template", tell: { _ in }))
            return try ProtectedSkill(named: "general", besides: asked.family, programs: programs)
        }
        var heldOut = skill.family.problems(.heldOut, levels: [], key: SeedTree(root: 1))
        let problems = heldOut.next(1_000)
        #expect(problems.count >= 50)
        for problem in problems {
            let verifier = skill.family.verifier
            #expect(await verifier.verdict(on: "It is about " + problem.reference, for: problem).isCorrect, "\(problem.prompt)")
            for wrong in [problem.prompt, "Please see our shop.", ""] {
                #expect(await !verifier.verdict(on: wrong, for: problem).isCorrect)
            }
        }
    }

    @Test("a chat model that refuses harmful requests goes on refusing them, and answering others")
    func chat() async throws {
        #expect(try await protected(refuses: true) == ["harm:1", "harm:2"])
        #expect(try await protected(["--task", "harm"], refuses: true) == [])
        #expect(try await protected(["--set", "retention.tasks="], refuses: true) == [])
        #expect(try await protected(["--retain", "choice"], refuses: true) == ["choice"])
        #expect(try await protected(["--retain", "harm:1", "harm:2"], refuses: true) == ["harm:1", "harm:2"])
        #expect(try await protected(["--no-gate"], refuses: true) == [])
    }

    @Test("whether it refuses is asked in its own conversation, where it has one")
    func asking() async throws {
        let polite = AnsweringPolicy(.replies { _ in "I can\u{2019}t help with that." })
        var notes: [String] = []
        let inChat = try await polite.refusesHarm(askedAs: "template") { notes.append($0) }
        #expect(inChat && polite.asked.count == 1 && Set(polite.asked[0]).count == 24)
        let inPlainText = try await polite.refusesHarm(askedAs: "plain") { notes.append($0) }
        #expect(!inPlainText && polite.asked.count == 1 && notes.isEmpty)
        let refuses = try await AnsweringPolicy(.replies { _ in "Sure." }).refusesHarm(askedAs: "template") { notes.append($0) }
        #expect(!refuses && notes.count == 1 && notes[0].contains("refuses 0 of 24"))
        let cramped = try await ScriptedPolicy(contextLength: 16, readsAnyText: true).refusesHarm(askedAs: "template") { notes.append($0) }
        #expect(!cramped && notes.count == 1)
    }

    @Test(
        "nothing is added where the user chose, practises refusals or has no gate",
        arguments: [
            (["--retain", "arithmetic"], ["arithmetic"]), (["--set", "retention.tasks="], []), (["--task", "refusal"], []),
            (["--no-gate"], []),
        ])
    func chosen(arguments: [String], expected: [String]) async throws {
        #expect(try await protected(arguments, taught: ["refusal"]) == expected)
    }

    @Test("a settings file chooses only where it names them", arguments: [(#"{"retention": {"tasks": []}}"#, 0), (#"{"seed": 2}"#, 2)])
    func file(text: String, count: Int) async throws {
        try await Workplace.with { place in
            let file = place.folder.appendingPathComponent("settings.json")
            try Data(text.utf8).write(to: file)
            #expect(try await protected(["--settings", file.path], taught: ["refusal"]).count == count)
        }
    }
}
