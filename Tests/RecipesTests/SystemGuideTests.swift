import Foundation
import Testing

@testable import Systems

/// The laws that need the systems of numbers too are in `CommandTests/RecipesGuideTests`.
@Suite("The guide to the systems")
struct SystemGuideTests {
    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent()
    private static let goals = SystemGuide.situations.flatMap(\.goals)

    @Test("every system has a place in it")
    func complete() {
        let filed = Set(Self.goals.flatMap { $0.recommended + $0.others })
        let missing = SystemCatalogue.known.map(\.slug).filter { !filed.contains($0) }
        #expect(missing.isEmpty, "add \(missing) to a goal in SystemGuide+Situations.swift")
    }

    @Test("a goal recommends a few systems, names none twice, and has its page")
    func form() {
        #expect(Set(SystemGuide.situations.map(\.name)).count == SystemGuide.situations.count)
        for situation in SystemGuide.situations {
            #expect(Set(situation.goals.map(\.name)).count == situation.goals.count, "\(situation.name)")
            for goal in situation.goals {
                let slugs = goal.recommended + goal.others
                // Every system of these goals has lost, and no plain recipe serves them.
                let hasOnlyLosers = ["peers", "matching", "formula", "fairness"].contains(goal.name)
                #expect((goal.start == nil && goal.recommended.isEmpty) == hasOnlyLosers, "\(situation.name) \(goal.name)")
                #expect(goal.recommended.count <= 4 && Set(slugs).count == slugs.count, "\(situation.name) \(goal.name)")
                #expect(FileManager.default.fileExists(atPath: Self.root.appendingPathComponent(goal.page).path), "\(goal.page)")
            }
        }
    }

    @Test("the program's verdicts are those of the Atlas")
    func verdicts() throws {
        let lines = try Self.records().sorted { $0.slug < $1.slug }.map { (record: Record) in
            let finding: String = record.finding.map { ".\($0)" } ?? "nil"
            let lead: String = record.lead.map { "\"\($0.inWords)\"" } ?? "nil"
            return "        \"\(record.slug)\": Entry(.\(record.verdict), \(finding), \(lead)),"
        }
        try Self.expect(lines, in: "Sources/Systems/Guide/RecordedVerdicts.swift", at: { $0.hasPrefix("        \"") })
        #expect(lines.count > 100)
    }

    @Test("the program's leads on real models are those of the Atlas")
    func leads() throws {
        let figures = try Self.figures("candidates") + Self.figures("commands").filter { $0.plain != nil }
        let bySystem = Dictionary(figures.map { ($0.system, $0) }) { tuned, _ in tuned }
        let lines = try bySystem.values.sorted { $0.system < $1.system }.map { (figure: Figure) in
            let plain = try #require(figure.plain)
            let rows = try #require(figure.n)
            let seeds = try #require(figure.seeds)
            let lead = "over: \"\(plain.name.replacing("`", with: ""))\", \(plain.lead), (\(plain.low))...(\(plain.high))"
            return "        \"\(figure.system)\": RealModelLead(\(lead), n: \(rows), seeds: \(seeds)),"
        }
        try Self.expect(lines, in: "Sources/Systems/Guide/RecordedLeads.swift", at: { $0.hasPrefix("        \"") })
    }

    @Test("the systems that won on a real model come first with their figure, and none that lost is recommended")
    func evidence() throws {
        for advice in try SystemGuide.advice() {
            let all = advice.recommended + advice.others
            let winners = all.count { $0.realModel?.wins == true }
            #expect(advice.recommended.prefix(winners).count { $0.realModel?.wins == true } == winners, "\(advice.have) \(advice.want)")
            #expect(advice.recommended.filter { $0.realModel?.loses == true }.map(\.slug) == [])
            #expect(advice.recommended.filter { $0.finding == .loses && $0.realModel?.wins != true }.map(\.slug) == [])
        }
        let lead = try #require(RecordedLeads.bySlug["aspl"]).inWords
        let labels = SystemGuide.text(of: try SystemGuide.advice(want: "labels"))
        #expect(SystemGuide.overview.contains("aspl " + lead) && labels.contains(lead) && labels.contains("recipe.embeddings="))
        #expect(SystemCatalogue.system(named: "aspl")?.standingInWords.contains(lead) == true)
        let loss = RealModelLead(over: "sft", -2.4, (-4.2)...(-0.4), n: 500, seeds: 1)
        #expect(loss.inWords == "lost to sft: −2.4 points [−4.2, −0.4], 500 rows, 1 seed")
    }

    @Test("a system whose card's command lost is not recommended, unless it won a tuned comparison")
    func lostCommands() throws {
        let losers = Set(try Self.figures("commands").filter { $0.standing == "loses to" }.map(\.system))
        let recommended = Self.goals.flatMap(\.recommended).filter { RecordedLeads.bySlug[$0]?.wins != true }
        #expect(losers.intersection(recommended) == [])
    }

    @Test("an interval in a note is that of a card's command")
    func notedFigures() throws {
        let figures = try Self.figures("commands")
        let noted = Self.goals.flatMap { goal in
            (goal.note ?? "").matches(of: /\+[\d.]+( points)? \[.*?\]/).map { (goal: goal, figure: String($0.output.0)) }
        }
        #expect(noted.count == 4)
        for (goal, figure) in noted {
            let findings = figures.filter { (goal.recommended + goal.others).contains($0.system) }.flatMap { $0.findings ?? [] }
            #expect(findings.contains { $0.contains(figure) }, "\(goal.name): \(figure)")
        }
    }

    @Test("advice has the first command, and the systems with their verdicts and commands")
    func advice() throws {
        let advice = try SystemGuide.advice(have: "verifier", want: "accuracy")
        let only = try #require(advice.count == 1 ? advice.first : nil)
        #expect(only.command?.hasPrefix("autodidact improve ") == true)
        #expect(
            only.recommended.map(\.slug) == ["expert-iteration", "grpo"] && only.recommended.map(\.standing) == ["baseline", "baseline"])
        let verdict = try Self.records().first { $0.slug == "nft" }?.verdict
        #expect(only.others.first { $0.slug == "nft" }?.standing == verdict?.rawValue)
        let (text, whole) = (SystemGuide.text(of: advice), SystemGuide.text(of: advice, showsOthers: true))
        #expect(text.contains("autodidact run grpo --task") && text.contains("no promise about your data"))
        #expect(!text.contains("sppo") && text.contains("more with --all") && whole.contains("sppo"))
    }

    @Test("a loss in a study stands beside the verdict, with its figure")
    func loss() throws {
        let system = try #require(SystemCatalogue.known.first { $0.finding == .loses })
        let lead = try #require(RecordedVerdicts.bySlug[system.slug]?.lead)
        let text = SystemGuide.text(of: try SystemGuide.advice(), showsOthers: true)
        #expect(lead.hasPrefix("lost to ") && system.standingInWords.contains(lead) && text.contains(lead))
        #expect(text.contains(system.standing + ", loses") && text.contains(StudyFinding.loses.meaning))
    }

    @Test("a goal without a recommendation lists its systems with their commands and losses")
    func withoutRecommendation() throws {
        let text = SystemGuide.text(of: try SystemGuide.advice(have: "preferences"))
        #expect(text.contains("none of these is recommended") && !text.contains("more with --all"))
        #expect(text.contains("--preferences marked.jsonl") && text.contains("on a real model it lost to online-rft"))
    }

    @Test("a goal alone is looked up in every situation")
    func goalAlone() throws {
        #expect(Set(try SystemGuide.advice(want: "accuracy").map(\.have)).isSuperset(of: ["answers", "prompts", "api-model"]))
    }

    @Test("systems that the process does not know are left out, and so are goals without any")
    func unknownSystems() throws {
        let advice = try SystemGuide.advice(have: "stream", want: nil, among: SystemCatalogue.all)
        #expect(advice.first?.others.map(\.slug) == ["reloop2"] && !advice.contains { $0.want == "forecast" })
        #expect(
            SystemGuide.text(of: try SystemGuide.advice(have: nil, want: "forecast", among: SystemCatalogue.all)).contains(
                "none of the systems"))
    }

    @Test(
        "an unknown name gets the nearest one, and the list",
        arguments: [
            ("answer", nil, "--have does not take 'answer'; did you mean 'answers'? It takes answers, verifier, "),
            ("", nil, "--have does not take ''; it takes answers, "), ("agent", "tool", "did you mean 'tools'?"),
            ("agent", "judge", "--want does not take 'judge' with --have agent; it takes recovery, success, tools"),
            (nil, "acuracy", "did you mean 'accuracy'?"),
        ] as [(String?, String?, String)])
    func unknownName(have: String?, want: String?, words: String) {
        let error = #expect(throws: SystemGuide.UnknownName.self) { try SystemGuide.advice(have: have, want: want) }
        #expect(error?.description.contains(words) == true, "\(String(describing: error))")
    }

    @Test("the overview fits one screen, and begins with improve")
    func overview() {
        let lines = SystemGuide.overview.split(separator: "\n", omittingEmptySubsequences: false)
        #expect(lines.count <= 24 && lines.allSatisfy { $0.count <= 110 } && lines.first?.contains("autodidact improve") == true)
    }

    /// An entry of a record of real data.
    private struct Figure: Decodable {
        struct Rival: Decodable {
            let name: String
            let lead: Double
            let low: Double
            let high: Double
        }

        let system: String
        let n: Int?
        let seeds: Int?
        let plain: Rival?
        let standing: String?
        let findings: [String]?
    }

    private static func figures(_ name: String) throws -> [Figure] {
        try JSONDecoder().decode([Figure].self, from: Data(contentsOf: root.appendingPathComponent("Atlas/use/\(name).json")))
    }

    private struct Record: Decodable {
        let slug: String
        let verdict: StudyVerdict
        let finding: StudyFinding?
        let lead: StudyLead?
    }

    private static func records() throws -> [Record] {
        try FileManager.default.contentsOfDirectory(at: root.appendingPathComponent("Atlas"), includingPropertiesForKeys: nil)
            .filter { $0.pathExtension == "json" }.map { try JSONDecoder().decode(Record.self, from: Data(contentsOf: $0)) }
    }

    /// Expects these lines in a file, at the first block of lines that match; RECORD=1 writes them there.
    private static func expect(_ expected: [String], in path: String, at matches: (String) -> Bool) throws {
        let file = root.appendingPathComponent(path)
        var lines = try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\n")
        let first = lines.firstIndex(where: matches)
        let start = try #require(first, "\(path) has lost its table")
        let found = Array(lines[start...].prefix(while: matches))
        guard found != expected else { return }
        if ProcessInfo.processInfo.environment["RECORD"] == "1" {
            lines.replaceSubrange(start..<start + found.count, with: expected)
            return try Data(lines.joined(separator: "\n").utf8).write(to: file)
        }
        let changes = expected.difference(from: found).map { change in
            switch change {
            case .remove(_, let line, _): "- " + line
            case .insert(_, let line, _): "+ " + line
            }
        }
        Issue.record("\(path) is out of date; run this suite with RECORD=1, or change these lines:\n\(changes.joined(separator: "\n"))")
    }
}
