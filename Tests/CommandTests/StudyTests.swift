import ArgumentParser
import Backends
import Foundation
import LanguageModel
import NumberSystems
import Systems
import Testing

@testable import AutodidactCLI
@testable import Composition

/// The words of `run` or `plan`, taken as these commands take them, up to where work begins.
enum ComposedWords {
    /// - Throws: What the commands would refuse: a recipe, task, setting or model that is not there or does not fit.
    static func check(_ words: [String]) async throws {
        let options = try RunOptions.parse(words)
        try await ProgramHost.with(options.programs.confinement) { programs in
            let run = try options.request.composed(programs: programs)
            try run.check(EmbeddedPolicy(try ModelDirectory(Program.root.appendingPathComponent("Models/seedling")), name: "seedling"))
        }
    }
}

extension CommandLineTests {
    @Suite("study")
    struct StudyTests {
        static let models = JSONTests.models

        /// All studies of the program.
        private static let slugs: [String] = {
            SystemCatalogue.add(NumberCatalogue.systems)
            return StudyCatalogue.known.map(\.card.slug)
        }()

        /// The studies that `AUTODIDACT_STUDIES` names, which Scripts/test sets; all of them where it is not set.
        static let chosen: [String] = {
            let all = slugs
            guard let named = ProcessInfo.processInfo.environment["AUTODIDACT_STUDIES"]?.split(separator: " ") else { return all }
            return all.filter { slug in named.contains { $0 == slug } }
        }()

        @Test("the listed analyses are those of the catalogue")
        func analysisNames() {
            let slugs: [String] = SystemCatalogue.all.filter { $0.analysis != nil }.map(\.slug)
            #expect(AnalysisRequest.names == slugs)
        }

        /// The 30-second form of every study: that its parts work, not what its method does.
        @Test("every study runs in its quick form", arguments: chosen)
        func quick(slug: String) async throws {
            try await Workplace.with { place in
                let outcome = try await Program.run(["study", slug, "--quick", "--json"] + Self.models, in: place.folder)
                #expect(outcome.code == 0, "\(outcome.errors)")
                #expect(!outcome.errors.contains("mean@"), "\(outcome.errors)")
                let record = try JSONDecoder().decode(StudyRecord.self, from: Data(outcome.output.utf8))
                #expect(record.slug == slug && record.scale == .quick && record.seeds == 2)
                let object = try #require(try json(outcome.output) as? [String: Any])
                #expect(StudyVerdict(rawValue: object["verdict"] as? String ?? "") == record.verdict)
                #expect((object["criterion"] as? String)?.hasPrefix("Reproduced if all of these hold: ") == true)
                let arms = try #require(object["arms"] as? [[String: Any]])
                #expect(arms.count > 1)
                for arm in arms {
                    #expect(arm["name"] is String && arm["estimate"] is Double && arm["low"] is Double && arm["high"] is Double)
                }
                // A study of judges only scores texts. Tokens are not counted without a language model, nor for `ti-prego`.
                let usesModel = record.arms.contains { $0.tokens.allSatisfy { $0.sampled + $0.evaluated + $0.scored > 0 } }
                #expect(usesModel || record.model.weightsHash.isEmpty || slug == "ti-prego")
                #expect(!FileManager.default.fileExists(atPath: place.folder.appendingPathComponent("Atlas").path))
            }
        }

        @Test("keeps record, page and plots where it is told, goes on after a kill, and makes the page again")
        func output() async throws {
            let slug = try #require(StudyCatalogue.all.first?.card.slug)
            try await Workplace.with { place in
                let arguments = ["study", slug, "--quick", "--output", "out"] + Self.models
                let first = place.start(arguments)
                #expect(await first.reaches { $0.contains("1/") && $0.contains("tokens") })
                first.send(SIGKILL)
                #expect(try await first.end().wasKilled)
                let outcome = try await Program.run(arguments, in: place.folder)
                #expect(outcome.code == 0 && outcome.errors.contains("kept from before"), "\(outcome)")
                let folder = place.folder.appendingPathComponent("out")
                #expect(!FileManager.default.fileExists(atPath: folder.appendingPathComponent(".cells/\(slug)").path))
                let record = try JSONDecoder().decode(
                    StudyRecord.self, from: Data(contentsOf: folder.appendingPathComponent("\(slug).json")))
                #expect(record.command == "autodidact study \(slug) --quick")
                let page = folder.appendingPathComponent("ATLAS.md")
                let written = try String(contentsOf: page, encoding: .utf8)
                #expect(written.contains("quick form") && written.contains("(\(slug).md)"))
                let card = try String(contentsOf: folder.appendingPathComponent("\(slug).md"), encoding: .utf8)
                #expect(card.contains("quick form") && card.contains("(ATLAS.md)") && card.contains("(atlas/\(slug).svg)"))
                try FileManager.default.removeItem(at: page)
                let again = try await place.run("study", "--atlas", "--output", "out")
                #expect(again.code == 0)
                #expect(try String(contentsOf: page, encoding: .utf8) == written)
            }
        }

        @Test("stops at a signal with code 130, and keeps what is finished")
        func interrupted() async throws {
            let slug = try #require(StudyCatalogue.all.first?.card.slug)
            try await Workplace.with { place in
                let program = place.start(["study", slug, "--output", "out"] + Self.models)
                #expect(await program.reaches { $0.contains("\(slug) 2/") })
                program.send(SIGINT)
                let outcome = try await program.end()
                #expect(outcome.code == 130 && outcome.output.isEmpty && outcome.errors.contains("resumes after the finished parts"))
                // Other studies share the baselines.
                let cells = try FileManager.default.subpathsOfDirectory(atPath: place.folder.appendingPathComponent("out/.cells").path)
                #expect(cells.filter { $0.hasSuffix(".json") }.count == 1)
            }
        }

        @Test("without a name lists the studies with their criteria")
        func list() async throws {
            try await Workplace.with { place in
                let studies = try #require(try json(try await place.run("study", "--json").output) as? [[String: Any]])
                #expect(studies.compactMap { $0["slug"] as? String } == Self.slugs)
                #expect(studies.allSatisfy { ($0["criterion"] as? String)?.isEmpty == false })
                let listing = try await place.run("study").output
                #expect(listing.contains("claim: "))
                #expect(!listing.contains("mean@") && !listing.contains("pass@"))
            }
        }

        /// The studies that have run.
        private static let recorded = slugs.filter {
            FileManager.default.fileExists(atPath: Program.root.appendingPathComponent("Atlas/\($0).json").path)
        }

        @Test("the commands on the cards are read as they stand", arguments: recorded)
        func commands(slug: String) async throws {
            #expect(Self.recorded.count >= 8)
            let card = try String(contentsOf: Program.root.appendingPathComponent("Atlas/\(slug).md"), encoding: .utf8)
            let commands = card.split(separator: "\n").filter { $0.hasPrefix("autodidact run ") }
            // What is no recipe has only its study.
            let fewest = SystemCatalogue.system(named: slug)?.recipe == nil ? 0 : 1
            #expect(commands.count >= fewest && card.contains("\nautodidact study \(slug)"))
            // `OwnRowsTests` runs the commands for one's own rows, each on a file of its kind.
            let own = try #require(SystemCatalogue.system(named: slug)).ownUse.commands.map(\.line)
            #expect(own.allSatisfy(card.contains))
            // Those that ran on real data name files that are not here, so they are only parsed.
            let measured = card.components(separatedBy: "\n## ").filter { $0.hasPrefix("This card's command on real data") }
                .flatMap { $0.split(separator: "\n") }
            for command in commands where !own.contains(String(command)) {
                let words = command.prefix { $0 != "#" }.split(separator: " ").dropFirst(2).map(String.init)
                if measured.contains(command) {
                    #expect(throws: Never.self, "\(command)") { _ = try RunCommand.parse(words) }
                } else {
                    await #expect(throws: Never.self, "\(command)") { try await ComposedWords.check(words) }
                }
            }
        }

        @Test("a record that is none is refused by file and field")
        func damaged() async throws {
            try await Workplace.with { place in
                let folder = place.folder.appendingPathComponent("out")
                try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
                try Data(#"{"slug": "x"}"#.utf8).write(to: folder.appendingPathComponent("x.json"))
                #expect(try await place.run("study", "--atlas", "--output", "out").failed(2, naming: "out/x.json", "title"))
            }
        }
    }
}
