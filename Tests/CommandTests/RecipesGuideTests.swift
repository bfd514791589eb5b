import ArgumentParser
import Foundation
import Systems
import Testing

@testable import AutodidactCLI

extension CommandLineTests {
    @Suite("recipes leads to every system")
    struct RecipesGuideTests {
        private struct Line: Decodable {
            let slug: String
            let family: String
            let form: String
            let hasStudy: Bool
            let verdict: String?
        }

        private struct Advice: Decodable {
            struct System: Decodable {
                let slug: String
                let command: String?
            }

            let command: String?
            let recommended: [System]
            let others: [System]
        }

        private static func text(_ arguments: [String]) async throws -> String {
            let outcome = try await Workplace.with { try await Program.run(["recipes"] + arguments, in: $0.folder) }
            #expect(outcome.code == 0 && outcome.errors.isEmpty, "\(outcome)")
            return outcome.output
        }

        private static func list<Entry: Decodable>(_ arguments: String...) async throws -> [Entry] {
            try JSONDecoder().decode([Entry].self, from: Data(try await text(arguments + ["--json"]).utf8))
        }

        @Test("alone in a terminal it prints only the guide")
        func terminal() async throws {
            let inTerminal = "exec python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' \"$@\""
            let guide = try await Workplace.with { try await $0.run("recipes", through: inTerminal) }.output
            #expect(guide.contains("autodidact improve") && guide.contains("few-rows") && !guide.contains("sppo"))
        }

        @Test("alone in a pipe it begins with the table of all systems, and ends with the guide")
        func pipe() async throws {
            let text = try await Self.text([])
            let table = text.split(separator: "\n", omittingEmptySubsequences: false).prefix { !$0.isEmpty }
            let systems: [Line] = try await Self.list("--all")
            #expect(table.map { String($0.prefix { $0 != " " }) } == ["system"] + systems.map(\.slug))
            #expect(text.contains("autodidact improve") && text.contains("few-rows"))
        }

        @Test("--all and list print every system with its verdict")
        func forms() async throws {
            let (all, list) = (try await Self.text(["--all"]), try await Self.text(["list"]))
            #expect(all == list && all.contains("no promise about your data"))
            let rows = all.split(separator: "\n")
            let systems: [Line] = try await Self.list("--all")
            for system in systems {
                let row = try #require(rows.first { $0.hasPrefix(system.slug + " ") }, "\(system.slug)")
                #expect(system.hasStudy == (system.verdict != nil), "\(system.slug)")
                if let verdict = system.verdict { #expect(row.contains(verdict)) }
            }
        }

        @Test("the guide names exactly the program's systems, and its commands are understood")
        func complete() async throws {
            let systems: [Line] = try await Self.list("--all")
            let filed = SystemGuide.situations.flatMap(\.goals).flatMap { $0.recommended + $0.others }
            #expect(Set(filed).symmetricDifference(systems.map(\.slug)).isEmpty)
            for situation in SystemGuide.situations {
                let advice: [Advice] = try await Self.list("--have", situation.name)
                let text = try await Self.text(["--have", situation.name, "--all"])
                #expect(advice.count == situation.goals.count, "\(situation.name)")
                for system in advice.flatMap({ $0.recommended + $0.others }) { #expect(text.contains("\n  \(system.slug) ")) }
                for command in advice.flatMap({ [$0.command] + $0.recommended.map(\.command) }).compactMap(\.self) {
                    // Quoted text is one argument.
                    let words = command.matches(of: #/'[^']*'|"[^"]*"|\S+/#).dropFirst().map { String($0.output) }
                    #expect(throws: Never.self, "\(command)") {
                        try CommandLineWords(words).check()
                        _ = try AutodidactCommand.parseAsRoot(words)
                    }
                }
            }
        }

        @Test("plain --json holds only recipes for language models, with or without list")
        func scripts() async throws {
            let recipes: [Line] = try await Self.list()
            #expect(recipes.allSatisfy { $0.form == "recipe" && $0.slug != "sail" } && recipes.contains { $0.slug == "grpo" })
            let (plain, list) = (try await Self.text(["--json"]), try await Self.text(["list", "--json"]))
            #expect(plain == list)
        }

        @Test("show prints the verdict, and for a system of numbers first its limits")
        func show() async throws {
            let systems: [Line] = try await Self.list("--all")
            for system in systems where system.family == "Numbers" || ["nft", "p-true"].contains(system.slug) {
                let text = try await Self.text(["show", system.slug])
                #expect(text.contains("\nverdict\n\(system.verdict ?? "not run"): "), "\(system.slug)")
                #expect(text.hasPrefix("Not shown: ") == (system.family == "Numbers"), "\(system.slug)")
            }
        }

        @Test(
            "an unknown name gets the nearest one",
            arguments: [("--have promts", "'prompts'"), ("--have agent --want tool", "'tools'"), ("show p-tru", "'p-true'")])
        func unknown(arguments: String, meant: String) async throws {
            let words = ["recipes"] + arguments.split(separator: " ").map(String.init)
            let outcome = try await Workplace.with { try await Program.run(words, in: $0.folder) }
            #expect(outcome.failed(2, naming: "did you mean \(meant)?"), "\(outcome)")
        }
    }
}
