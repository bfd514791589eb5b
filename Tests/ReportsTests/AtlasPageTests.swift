import Autodidact
import Foundation
import NumberSystems
import Systems
import Testing

@testable import Reports

@Suite("The Atlas")
struct AtlasPageTests {
    init() { SystemCatalogue.add(NumberCatalogue.systems) }

    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent()

    /// A record as a study writes it.
    private static let record = """
        {"slug": "nft", "title": "NFT | <b>", "arxiv": "2505.18116", "claim": "Wrong answers teach.", "criterion": "Reproduced if …",
        "verdict": "partly", "seeds": 3, "scale": "full", "notes": ["Two learning rates were tried."],
        "quantity": {"measurement": "mean@8", "title": "mean@8", "unit": "share"},
        "curves": [{"measurement": "mean@8", "title": "mean@8", "unit": "share"},
        {"measurement": "unknown", "title": "?", "unit": "number"}],
        "checks": [{"name": "gain", "text": "nft exceeds rft", "weight": "core", "holds": true,
        "figures": [{"name": "nft − rft", "estimate": 0.031, "low": 0.012, "high": 0.05}]},
        {"name": "cost", "text": "…", "weight": "required", "holds": false, "figures": [{"name": "nft", "estimate": 1200000}]}],
        "arms": [
        {"name": "base", "summary": "untrained", "estimate": 0.25, "low": 0.25, "high": 0.25, "problems": 400,
        "budget": "own: it does not train",
        "tokens": [{"sampled": 0, "scored": 0, "trained": 0, "evaluated": 100}], "measuredSeconds": [1], "settings": {"task": "countdown"},
        "measurements": {"mean@8": {"estimate": 0.25, "low": 0.25, "high": 0.25, "values": [0.25, 0.25, 0.25]}}, "series": {}},
        {"name": "nft", "summary": "learns | from both", "estimate": 0.41, "low": 0.38, "high": 0.44, "problems": 400, "budget": "equal",
        "tokens": [{"sampled": 1000000, "scored": 0, "trained": 2000000, "evaluated": 100}], "measuredSeconds": [61],
        "settings": {"task": "countdown"},
        "measurements": {"mean@8": {"estimate": 0.41, "low": 0.38, "high": 0.44, "values": [0.4, 0.41, 0.42]}},
        "series": {"mean@8": [{"steps": [0, 1, 2], "values": [0.25, 0.3, 0.4]}, {"steps": [0, 1, 2], "values": [0.25, 0.35, 0.42]}]}}],
        "model": {"name": "seedling", "weightsHash": "abcdef0123456789"}, "versions": {"autodidact": "0"},
        "command": "autodidact study nft"}
        """

    private func record() throws -> StudyRecord { try JSONDecoder().decode(StudyRecord.self, from: Data(Self.record.utf8)) }

    /// The files of an Atlas by path.
    private func files(
        users: UsersRecord? = nil, runs: [DefaultRun] = [], folder: String = "/r/Atlas", page: String = "/r/docs/ATLAS.md"
    ) throws -> [String: String] {
        let files = try AtlasFile.all(
            for: [try record()], users: users, runs: runs, folder: URL(fileURLWithPath: folder), page: URL(fileURLWithPath: page))
        return Dictionary(uniqueKeysWithValues: files.map { ($0.url.path, $0.text) })
    }

    /// The targets of a page's relative links and images, without anchors.
    private func targets(in text: String, at url: URL) -> [String] {
        text.matches(of: #/\]\(([^):#]+)(?:#[^)]*)?\)/#).map {
            url.deletingLastPathComponent().appendingPathComponent(String($0.1).removingPercentEncoding ?? "").standardized.path
        }
    }

    @Test("the page lists each verdict with a link to its card, and leaves the results to the card")
    func page() throws {
        let files = try files()
        #expect(files.keys.sorted() == ["/r/Atlas/nft.md", "/r/docs/ATLAS.md", "/r/docs/atlas/nft-mean-8.svg", "/r/docs/atlas/nft.svg"])
        let (page, card) = (try #require(files["/r/docs/ATLAS.md"]), try #require(files["/r/Atlas/nft.md"]))
        #expect(page.contains("| [NFT \\| <b>](../Atlas/nft.md) | **partly** by earlier rules | – | 1 min 2 s |"), "\(page)")
        #expect(page.contains("Of 1 systems: 1 partly.") && !page.contains("Other measurements"))
        for verdict in StudyVerdict.allCases { #expect(page.contains("| \(verdict.rawValue) | ")) }
        for words in [
            "41.0 % [38.0, 44.0] | 400 | 1.00 M | 2.00 M | 1 min 1 s |", "**holds** gain (core): nft − rft 0.031 [0.012, 0.05]",
            "**fails** cost (required): nft 1.20 M", "Two learning rates were tried.", "autodidact study nft", "learns \\| from both",
            "Reproduced if …", "as it does not train", "(../docs/atlas/nft.svg)", "(../docs/atlas/nft-mean-8.svg)",
        ] {
            #expect(card.contains(words) && !page.contains(words), "\(words)")
        }
        #expect(!card.contains("unknown"))
    }

    @Test(
        "every generated file is linked, wherever the folder and the page are",
        arguments: [("/r/Atlas", "/r/docs/ATLAS.md"), ("/out", "/out/ATLAS.md"), ("/a/my (new) cards", "/b/c d/page.md")])
    func links(folder: String, page: String) throws {
        let users = try JSONDecoder().decode(UsersRecord.self, from: Data(Self.users.utf8))
        let runs = try JSONDecoder().decode([DefaultRun].self, from: Data(Self.runs.utf8))
        let files = try files(users: users, runs: runs, folder: folder, page: page)
        let linked = Set(files.flatMap { targets(in: $0.value, at: URL(fileURLWithPath: $0.key)) })
        #expect(files.count == 7 && Set(files.keys).subtracting(linked).isEmpty, "\(linked)")
    }

    @Test("plots are well-formed, say what they show, and name every arm")
    func plots() throws {
        let plots = AtlasPage.plots(try record())
        #expect(plots.map(\.name) == ["nft.svg", "nft-mean-8.svg"])
        for plot in plots {
            let parsed = ParsedPage(plot.svg)
            #expect(parsed.problem == nil && parsed.text.contains("nft") && parsed.elements["title"].map { $0 > 0 } == true)
        }
        #expect(plots[0].svg.contains("base") && plots[0].svg.contains("41.0 %"))
        // The curve is the mean over seeds; both seeds are there, thin.
        #expect(plots[1].svg.contains("nft from 25.0 % to 41.0 %."))
        #expect(ParsedPage(plots[1].svg).attributes["class"]?.count { $0.contains("thin") } == 2)
    }

    /// A record as `Scripts/users needs --json` writes it.
    static let users = """
        {"model": "seedling", "requests": 1000, "seed": 1, "people": {"hostile": 3, "honest": 14}, "feedback": 0.3, "falseFeedback": 0.25,
        "taskProblems": 300, "taskSamples": 2, "arms": [
        {"name": "frozen", "summary": "answers | as at first", "first": {"value": 0, "low": 0, "high": 0.01},
        "second": {"value": 0.1, "low": 0.08, "high": 0.12}, "course": {"steps": [250, 500, 750, 1000], "values": [0, 0, 0.1, 0.1]},
        "promptTokens": 9.4, "promoted": 0, "refused": 0, "reasons": [], "tasks": []},
        {"name": "weights", "summary": "trains", "first": {"value": 0.5, "low": 0.4, "high": 0.6},
        "second": {"value": 0.6, "low": 0.5, "high": 0.7}, "course": {"steps": [250, 500, 750, 1000], "values": [0.1, 0.5, 0.2, 0.6]},
        "promptTokens": 9.4, "promoted": 2, "refused": 1, "reasons": ["better"], "tasks": [{"task": "choice",
        "before": {"value": 0.5, "low": 0.4, "high": 0.6}, "after": {"value": 0.3, "low": 0.2, "high": 0.4}, "p": 0.001,
        "greedyBefore": {"value": 0.7, "low": 0.6, "high": 0.8}, "greedyAfter": {"value": 0.65, "low": 0.6, "high": 0.7},
        "greedyP": 0.1}]}]}
        """

    @Test("shows how simulated users fared: each arm, its course, and what was unlearned")
    func inUse() throws {
        let users = try JSONDecoder().decode(UsersRecord.self, from: Data(Self.users.utf8))
        let page = try #require(try files(users: users)["/r/Atlas/use/users.md"])
        for words in [
            "# Simulated users", "25 % of that is false (14 honest, 3 hostile)", "| frozen | answers \\| as at first | 0.0 % [0.0, 1.0] |",
            "| choice | 50.0 % / 70.0 % | **30.0 %** / 65.0 % |", "(../../docs/atlas/users.svg)", "--requests 1000 --seed 1",
        ] {
            #expect(page.contains(words), "\(words): \(page)")
        }
        let plot = try #require(AtlasPage.plot(users))
        #expect(ParsedPage(plot.svg).problem == nil)
        #expect(plot.svg.contains("frozen from 0.0 % to 10.0 %; weights from 10.0 % to 60.0 %.") && plot.svg.contains("class=\"zero\""))
    }

    /// What `Scripts/default-runs` keeps: a run that gained, and one of which the gate kept nothing.
    static let runs = """
        [{"recipe": "nft", "task": "countdown", "seed": 1, "k": 8, "n": 400, "before": {"meanAtK": 0.25, "passAtK": 0.5, "greedy": 0.3},
        "after": {"meanAtK": 0.41, "passAtK": 0.6, "greedy": 0.45}, "difference": {"estimate": 0.16, "low": 0.14, "high": 0.18},
        "won": 80, "lost": 20, "promotions": 4, "rollbacks": 1, "refusals": [],
        "seconds": {"total": 95, "sample": 30, "verify": 1, "train": 40, "evaluate": 20, "write": 1}},
        {"recipe": "score", "task": "arithmetic", "seed": 1, "k": 8, "n": 400, "before": {"meanAtK": 0.1, "passAtK": 0.5, "greedy": 0.3},
        "after": {"meanAtK": 0.1, "passAtK": 0.5, "greedy": 0.3}, "difference": {"estimate": 0, "low": 0, "high": 0},
        "won": 0, "lost": 0, "promotions": 0, "rollbacks": 1, "refusals": [{"generation": 1, "check": {"stage": "target",
        "name": "target", "isPassed": false, "finding": "worse: +0.7 points, one-sided p = 0.1 at level 0.03; greedy 23 won, 45 lost"}}],
        "seconds": {"total": 5, "sample": 1, "verify": 1, "train": 1, "evaluate": 1, "write": 1}}]
        """

    @Test("shows what recipes give with their defaults, and why the gate kept nothing")
    func defaults() throws {
        let runs = try JSONDecoder().decode([DefaultRun].self, from: Data(Self.runs.utf8))
        let page = try #require(try files(runs: runs)["/r/Atlas/use/runs.md"])
        let card = try AtlasCard.markdown(try record(), page: "ATLAS.md", runs: runs)
        #expect(page.contains("| `nft` | countdown | 4 of 5 | 25.0 % → 41.0 %, +16.0 [14.0, 18.0] | 80 / 20 | 1 min 35 s |  |"), "\(page)")
        #expect(page.contains("| `score` | arithmetic | 0 of 1 |  |  | 5 s | worse: +0.7 points; greedy 23 won, 45 lost |"))
        #expect(card.contains("the gate kept 4 of 5 generations; mean@8 25.0 % → 41.0 %"))
        #expect(card.contains("`autodidact run nft --task countdown --generations 5 --seed 1`") && !card.contains("score"))
    }

    @Test("a card has its own result on a real model, and calls a loss a loss")
    func realModel() throws {
        let text = """
            {"system": "SLUG", "variant": "SLUG:floor=1", "model": "M", "data": "rows", "cost": "9 tokens", "split": "test", "n": 270,
            "seeds": 3, "accuracy": 60, "baseline": {"name": "`grpo`", "accuracy": 58, "lead": 2, "low": -1, "high": 5},
            "plain": {"name": "`hard-em`", "accuracy": 70, "lead": -10, "low": -15, "high": -5}}
            """
        let figures = try ["nft", "spear"].map {
            try JSONDecoder().decode(RealModelFigure.self, from: Data(text.replacing("SLUG", with: $0).utf8))
        }
        let card = try AtlasCard.markdown(try record(), page: "ATLAS.md", runs: [], figures: figures)
        #expect(card.contains("With M, `nft:floor=1` reached 60.0 % on rows.") && !card.contains("spear"))
        #expect(card.contains("is within the noise of its baseline, `grpo`: +2.0 points [−1.0, 5.0] against 58.0 %."))
        #expect(card.contains("**loses to** the best plain method, `hard-em`: −10.0 points [−15.0, −5.0] against 70.0 %."))
    }

    @Test("a card shows its own commands as they were run, with their findings")
    func ownCommand() throws {
        let text = """
            {"system": "nft", "commands": ["autodidact run nft", "autodidact export last"], "setup": "The rows are few.",
            "findings": ["It learned 9 tokens.", "It leads."]}
            """
        let result = try JSONDecoder().decode(CommandResult.self, from: Data(text.utf8))
        let card = try AtlasCard.markdown(try record(), page: "ATLAS.md", runs: [], figures: [result])
        #expect(card.contains("```sh\nautodidact run nft\nautodidact export last\n```\n\nThe rows are few."))
        #expect(card.contains("\n\n- It learned 9 tokens.\n- It leads.\n\n## Result in miniature"))
    }

    @Test("page, card and terminal show the finding and the lead beside the verdict")
    func lead() throws {
        let fields = """
            "finding": "loses", "lead": {"arm": "nft", "baseline": "rft", "measurement": "mean@8", "unit": "share", "estimate": -0.21,
            "low": -0.25, "high": -0.17, "smallestEffect": 0.02, "isBaselineUntuned": true, "isQuantity": true}, "clauses": [], "seeds": 3,
            """
        let record = try JSONDecoder().decode(StudyRecord.self, from: Data(Self.record.replacing(#""seeds": 3,"#, with: fields).utf8))
        #expect(AtlasPage.markdown([record]).contains("| **partly, loses** | −21.0 [−25.0, −17.0]\\* |"))
        for text in [studyText(record, color: .none), try AtlasCard.markdown(record, page: "ATLAS.md")] {
            #expect(text.contains("'nft' lost to 'rft' (untuned): −21.0 [−25.0, −17.0] points") && text.contains("loses"))
        }
    }

    @Test("a study on a terminal says its verdict first")
    func text() throws {
        let text = studyText(try record(), color: .none)
        #expect(text.split(separator: "\n").dropFirst().first == "partly")
        #expect(text.contains("accuracy") && !text.contains("mean@"))
        for words in ["41.0 %", "[38.0, 44.0]", "holds   gain (core): nft exceeds rft", "fails   cost"] { #expect(text.contains(words)) }
    }

    @Test("of the quick form nothing is judged: no intervals, and nothing holds or fails")
    func quick() throws {
        let quick = Self.record.replacing(#""scale": "full""#, with: #""scale": "quick""#)
        let record = try JSONDecoder().decode(StudyRecord.self, from: Data(quick.utf8))
        let plot = ArmsPlot(record).picture.source
        let page = AtlasPage.markdown([record]), card = try AtlasCard.markdown(record, page: "ATLAS.md")
        for text in [studyText(record, color: .none), page, card, plot] {
            #expect(text.contains("41.0 %") == (text != page))
            for words in [
                "38.0", "44.0", "0.012", "**holds**", "  holds ", "**fails**", "  fails ", "**partly**", "95 % over", "95 % interval over",
            ] {
                #expect(!text.contains(words), "\(words): \(text)")
            }
        }
        #expect(page.contains("Of 0 systems") && page.contains("**quick form**") && card.contains("**quick form**"))
    }

    @Test("a card says how to run the system, what came out and where, and what was set")
    func card() throws {
        let card = try AtlasCard.markdown(try record(), page: "../docs/ATLAS.md")
        for words in [
            "# NFT | <b>", "arXiv:2505.18116", "Wrong answers teach.", "autodidact run nft --task countdown", "autodidact study nft",
            "--task my.jsonl --verifier number --model DIR", "**partly** · 3 seeds", "41.0 % [38.0, 44.0] | 400 |",
            "**holds** gain (core): nft − rft 0.031 [0.012, 0.05]", "(../docs/ATLAS.md)", "## Metrics",
            "Source: [NFT.swift](../Sources/Systems/SelfTraining/NFT.swift)", "## Departures from the paper",
            "| `recipe.samplesPerProblem` | 8 | – |",
        ] {
            #expect(card.contains(words), "\(words)")
        }
    }

    @Test("a card of an environment's recipe asks for an environment")
    func environment() throws {
        let text = Self.record.replacing("\"slug\": \"nft\"", with: "\"slug\": \"agent-r\"")
        let record = try JSONDecoder().decode(StudyRecord.self, from: Data(text.utf8))
        let card = try AtlasCard.markdown(record, page: "ATLAS.md")
        #expect(card.contains("--env ./env.py") && !card.contains("OwnTask") && card.contains("(atlas/agent-r.svg)"))
    }

    @Test("every card has its system's commands for own rows, with their needs, or the reason why there is none")
    func ownRows() throws {
        for system in SystemCatalogue.known where system.study != nil {
            let text = Self.record.replacing("\"slug\": \"nft\"", with: "\"slug\": \"\(system.slug)\"")
            let card = try AtlasCard.markdown(try JSONDecoder().decode(StudyRecord.self, from: Data(text.utf8)), page: "ATLAS.md")
            let use = system.ownUse, expected = use.commands.map { "\n\($0.line)\n" } + use.needs.map(\.inWords) + use.remarks
            #expect(!expected.isEmpty && expected.allSatisfy { card.contains($0) }, "\(system.slug)")
        }
    }

    @Test("a record of a system that is not in the catalogue has no card")
    func unknown() throws {
        let text = Self.record.replacing("\"slug\": \"nft\"", with: "\"slug\": \"nftt\"")
        let record = try JSONDecoder().decode(StudyRecord.self, from: Data(text.utf8))
        #expect(throws: (any Error).self) { try AtlasCard.markdown(record, page: "ATLAS.md") }
    }

    @Test("a card states each clause's outcome, the planned bar, the baselines' tuning and the smallest effect")
    func rules() throws {
        func card(_ fields: String) throws -> String {
            let text = Self.record.replacing(#""seeds": 3,"#, with: #""seeds": 3, \#(fields)"#)
                .replacing(#""holds": false,"#, with: #""holds": false, "isOpen": true, "smallestEffect": 0.02,"#)
            return try AtlasCard.markdown(try JSONDecoder().decode(StudyRecord.self, from: Data(text.utf8)), page: "ATLAS.md")
        }
        let judged = try card(
            """
            "clauses": [{"text": "A.", "criteria": ["gain", "cost"]}, {"text": "B.", "criteria": [], "untestedBecause": "no arm"}],
            "planned": ["Five points."], "departures": ["Two pass."], "baselineHandicap": "One rate.", "firstVerdict": "reproduced",
            """)
        for words in [
            "| A. | open | gain; cost |", "| B. | untested | no arm |", "**Planned bar.** Five points.", "that bar.** Two pass.",
            "The baselines were not tuned. One rate.", "**open** cost (required): nft 1.20 M; smallest effect 0.02", "gave *reproduced*",
        ] {
            #expect(judged.contains(words), "\(words)")
        }
        #expect(try card("").contains("Judged by earlier rules") && !judged.contains("earlier rules"))
        let tuned = try card(#""baselineTuning": "Three rates were tried.","#)
        #expect(tuned.contains("**Baselines.** Three rates were tried.") && !tuned.contains("not tuned"))
        #expect(try !card(#""hasBaselines": false,"#).contains("**Baselines.**"))
    }

    /// A record's JSON with numbers to nine decimals, since the last bits of an interval depend on the machine's libm.
    private static func rounded(_ record: StudyRecord) throws -> [String] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return try encoder.encode(record).split { ":,}".utf8.contains($0) }.map { bytes in
            let text = String(decoding: bytes, as: UTF8.self)
            return Double(text).map { "\(($0 * 1e9).rounded() + 0)" } ?? text
        }
    }

    @Test("the records in the repository are judged by today's rules, and the page and the cards are theirs")
    func current() throws {
        let folder = Self.root.appendingPathComponent("Atlas")
        let names = try FileManager.default.contentsOfDirectory(atPath: folder.path).filter { $0.hasSuffix(".json") }.sorted()
        let records = try names.map {
            try JSONDecoder().decode(StudyRecord.self, from: Data(contentsOf: folder.appendingPathComponent($0)))
        }
        func found<Record: Decodable>(_ type: Record.Type, in name: String) throws -> Record? {
            let file = folder.appendingPathComponent(name)
            return FileManager.default.fileExists(atPath: file.path) ? try JSONDecoder().decode(type, from: Data(contentsOf: file)) : nil
        }
        let (users, runs) = (
            try found(UsersRecord.self, in: AtlasPage.usersFile), try found([DefaultRun].self, in: AtlasPage.runsFile) ?? []
        )
        #expect(names == records.map { "\($0.slug).json" })
        #expect(records.allSatisfy { $0.scale == .full && $0.seeds >= 3 })
        for record in records {
            let judged = try record.judgedAnew()
            let isCurrent = try judged == record || Self.rounded(judged) == Self.rounded(record)
            #expect(isCurrent, "\(record.slug): run autodidact study --atlas")
            let failsPerfectly = record.checks.contains { $0.weight != .reported && $0.isOpen == true && $0.figures.first?.estimate == 1 }
            #expect(!failsPerfectly, "\(record.slug) has too few problems for a perfect result to pass")
            let isCopied = record.arms.contains { $0.low == $0.high && $0.estimate != 0 }
            #expect(record.hasEarlierVerdict || !isCopied, "\(record.slug)")
        }
        let page = Self.root.appendingPathComponent("docs/reference/atlas.md")
        let trials: [any CardResult] = try found([RealModelFigure].self, in: RealModelFigure.file) ?? []
        let commands: [any CardResult] = try found([CommandResult].self, in: CommandResult.file) ?? []
        let files = try AtlasFile.all(for: records, users: users, runs: runs, figures: trials + commands, folder: folder, page: page)
        for file in files {
            let isCurrent = try String(contentsOf: file.url, encoding: .utf8) == file.text
            #expect(isCurrent, "\(file.url.lastPathComponent): run autodidact study --atlas")
            for target in targets(in: file.text, at: file.url) {
                #expect(FileManager.default.fileExists(atPath: target), "\(file.url.lastPathComponent) links to \(target)")
            }
        }
        let folders = ["Atlas", "Atlas/use", "docs/reference/" + AtlasPage.plotFolder]
        let present = try folders.map(Self.root.appendingPathComponent).flatMap { folder in
            try FileManager.default.contentsOfDirectory(atPath: folder.path).map { folder.appendingPathComponent($0).path }
        }
        let orphans = Set(present.filter { $0.hasSuffix(".md") || $0.hasSuffix(".svg") }).subtracting(files.map(\.url.path))
        #expect(orphans == [folder.appendingPathComponent("README.md").path])
        #expect(try #require(files.last).text.split(whereSeparator: \.isWhitespace).count < 3000)
    }
}
