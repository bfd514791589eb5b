import Autodidact
import Foundation
import TestSupport
import Testing

@testable import Systems

private func record(of study: any Study, scale: StudyScale = .full) async throws -> StudyRecord {
    try await StudyRunner(policy: ScriptedPolicy(), versions: [:], clock: ManualClock())
        .run(study, seeds: 3, scale: scale, cells: nil, command: "")
}

private func card(untested: [StudyClause] = [], baselines: StudyBaselines = .untuned, unit: StudyUnit = .share) -> StudyCard {
    StudyCard(
        slug: "given", title: "Given", arxiv: "0000.00000", claim: [.clause("It beats its ablation.", by: "gain")] + untested,
        baselines: baselines, units: ["x": unit], quantity: StudyQuantity("x", title: "x"))
}

private let gain = StudyCriterion.exceeds("gain", "system", over: "ablation", on: "x", weight: .core)

@Suite("The lead over the best plain baseline, and the finding")
struct StudyLeadTests {
    /// A study of arms with these means of `x`, whose figure `vote` is ten points higher.
    private func study(_ card: StudyCard, _ means: KeyValuePairs<String, Double>, also: [StudyCriterion] = []) -> ComparisonStudy {
        let arms: [StudyArm] = means.enumerated().map { place, arm in
            StudyArm(arm.key, "", budget: .own(because: "given"), settings: [:]) { bench in
                let noise: Double = 0.001 * Double(place + 1) * (Double(bench.seed) - 2)
                var measurements = Measurements()
                measurements["x"] = arm.value + noise
                measurements["vote"] = arm.value + noise + 0.1
                return measurements
            }
        }
        return ComparisonStudy(card, criteria: [gain] + also) { _ in arms }
    }

    @Test("a system whose claim holds loses if the best plain arm is clearly ahead")
    func loss() async throws {
        let compared = card().comparing("system", with: "weak", "plain")
        let study = study(compared, ["system": 0.35, "plain": 0.56, "weak": 0.1, "ablation": 0.24])
        let full = try await record(of: study)
        #expect(full.verdict == .reproduced && full.finding == .loses)
        #expect(full.lead?.inWords == "lost to 'plain' (untuned): −21.0 [−21.2, −20.8] points")
        let quick = try await record(of: study, scale: .quick)
        #expect(quick.lead == nil && quick.finding == nil)
    }

    @Test("a lag below the smallest effect is no clear loss")
    func smallLag() async throws {
        let found = try await record(of: study(card().comparing("system", with: "plain"), ["system": 0.5, "plain": 0.51, "ablation": 0.2]))
        #expect(try #require(found.lead).high < 0 && found.finding == nil)
    }

    @Test("the base, other uses of a baseline and the direction of the figure decide the best baseline")
    func bestBaseline() async throws {
        func lead(_ card: StudyCard) async throws -> StudyLead {
            let study = study(card, ["system": 0.5, "ablation": 0.3, "base": 0.45], also: [.learns("system", on: "x")])
            return try #require(try await record(of: study).lead)
        }
        let plain = try await lead(card().comparing("system", with: "ablation"))
        #expect(plain.baseline == "base" && plain.wins && !plain.isBaselineUntuned)
        let voted = try await lead(card().comparing("system", with: "ablation", orTheir: ["vote"]))
        #expect(voted.baseline == "base, vote" && voted.loses)
        let lower = try await lead(card().comparing("system", with: "ablation", lowerIsBetter: true))
        #expect(lower.baseline == "ablation" && abs(lower.estimate + 0.2) < 1e-9)
    }

    @Test("a claim holds in miniature only if nothing but scale is untested, against a fair baseline")
    func miniature() async throws {
        func finding(_ card: StudyCard) async throws -> StudyFinding? {
            let found = try await record(of: study(card, ["system": 0.5, "ablation": 0.3]))
            #expect(found.verdict == .partly)
            return found.finding
        }
        let scale = StudyClause.beyondMiniature("It holds on images.", because: "there are none")
        #expect(try await finding(card(untested: [scale])) == .holdsInMiniature)
        #expect(try await finding(card(untested: [scale, .untested("A part helps.", because: "it is missing")])) == nil)
        #expect(try await finding(card(untested: [scale], baselines: .handicapped("One rate."))) == nil)
    }

    @Test("an open presupposition does not hide a failed core check")
    func failedCore() async throws {
        let open = StudyCriterion.isBelow(0.5, "can spell", "ablation", on: "x", weight: .presupposed)
        let found = try await record(of: study(card(), ["system": 0.02, "ablation": 0.5], also: [open]))
        #expect(found.verdict == .undecided && found.finding == .failsInPart)
    }

    @Test("a comparison with a missing arm is refused before any work")
    func missingArm() throws {
        let study = study(card().comparing("system", with: "plian"), ["system": 0.5, "ablation": 0.3])
        let error = #expect(throws: StudyError.self) { try study.validate(study.arms(.full)) }
        #expect(error?.description.contains("'plian'") == true)
    }

    @Test("every recipe's study names its plain baselines")
    func catalogue() {
        let uncompared = SystemCatalogue.all.filter { $0.recipe != nil && $0.study != nil && $0.study?.card.comparison == nil }
        #expect(uncompared.map(\.slug) == ["anyprefer"], "its study trains no policy")
    }
}

@Suite("Scores by problem")
struct ProblemScoresTests {
    /// The base solves the first 150 of 300 problems, and the system 12 more.
    private func study(baseProblems prefix: String) -> ComparisonStudy {
        @Sendable func arm(_ name: String, solved: Int, prefix: String = "p") -> StudyArm {
            StudyArm(name, "", budget: .own(because: "given"), settings: [:]) { bench in
                let count: Int = name == "base" ? solved : solved + Int(bench.seed) - 2
                var measurements = Measurements()
                measurements.set("x", toMeanOf: (0..<300).map { ("\(prefix)\($0)", $0 < count ? 1 : 0) })
                measurements.rest(onProblems: 300)
                return measurements
            }
        }
        return ComparisonStudy(card(), criteria: [gain, .learns("system", on: "x")]) { _ in
            [arm("base", solved: 150, prefix: prefix), arm("ablation", solved: 140), arm("system", solved: 162)]
        }
    }

    @Test("a gain over the base is paired on the same problems, and not on others")
    func pairing() async throws {
        let paired = try await record(of: study(baseProblems: "p")).checks[1]
        let unpaired = try await record(of: study(baseProblems: "q")).checks[1]
        #expect(paired.holds && unpaired.isOpen == true)
        // 1.96 √(11.076 + 1) / 300 over problems, and 4.303 / √3 / 300 over seeds.
        let half: Double = hypot(0.022704, 0.008281)
        #expect(abs(try #require(paired.figures[0].low) - (0.04 - half)) < 1e-5)
    }

    @Test("a stored record is judged as before, and damaged scores are refused")
    func storage() async throws {
        let study = study(baseProblems: "p")
        let first = try await record(of: study)
        let text = String(decoding: try JSONEncoder().encode(first), as: UTF8.self)
        #expect(try JSONDecoder().decode(StudyRecord.self, from: Data(text.utf8)).judged(by: study) == first)
        let damaged = Data(text.replacing(" 667 ", with: " nan ").utf8)
        #expect(throws: DecodingError.self) { try JSONDecoder().decode(StudyRecord.self, from: damaged) }
    }

    @Test("a figure that is set anew loses its scores")
    func overwritten() {
        var measurements = Measurements()
        measurements.set("x", toMeanOf: [("b", 1), ("a", 0), ("a", 1)])
        #expect(measurements.byProblem?["x"]?.thousandths == "500 1000")
        measurements["x"] = 0.1
        #expect(measurements.byProblem?["x"] == nil)
    }

    @Test("a perfect share passes on few problems only if each seed has new ones", arguments: [false, true])
    func perfectShare(areNew: Bool) async throws {
        let perfect = StudyCriterion.isPositive("gain", "system", on: "x", above: 0.8, weight: .core)
        let study = GivenStudy(
            values: [("system", [1, 1, 1, 1]), ("other", [0, 0, 0, 0])], criteria: [perfect], claim: [.clause("It can.", by: "gain")],
            units: ["x": areNew ? .shareOfNewProblems : .share], problems: 14)
        #expect(try await study.record().checks[0].holds == areNew)
    }
}
