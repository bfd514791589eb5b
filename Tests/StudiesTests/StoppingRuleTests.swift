import Autodidact
import Foundation
import Randomness
import TestSupport
import Testing

@testable import Systems

@Suite("Studies that add seeds in blocks")
struct StoppingRuleTests {
    private static let card = StudyCard(
        slug: "blocks", title: "Blocks", arxiv: "", claim: [.clause("It gains.", by: "gains")],
        units: ["effect": .difference, "other": .difference], quantity: StudyQuantity("effect", title: "effect"), seeds: 4
    ).addingSeeds(upTo: 24)
    private static let core = StudyCriterion.isPositive("gains", "a", on: "effect", weight: .core)

    /// A study whose figures lie 0.1 above and below their means in turn; `other` is tested with a weight.
    private static func study(effect: Double, other: Double = 0, weight: StudyCriterion.Weight = .reported) -> ComparisonStudy {
        ComparisonStudy(card, criteria: [core, .isPositive("other", "a", on: "other", weight: weight)]) { _ in
            ["a", "b"].map { name in
                StudyArm(name, "", settings: [:]) { bench in
                    let noise = bench.seed.isMultiple(of: 2) ? 0.1 : -0.1
                    var measurements = Measurements()
                    measurements["effect"] = effect + noise
                    measurements["other"] = other + noise
                    return measurements
                }
            }
        }
    }

    private static func run(_ study: ComparisonStudy, by rule: StoppingRule = card.stoppingRule, cells: CellFolder? = nil) async throws
        -> (record: StudyRecord, started: Int)
    {
        let started = Recorder<Bool>()
        let runner = StudyRunner(policy: ScriptedPolicy(), versions: [:], clock: ManualClock()) {
            if case .cellStarted = $0 { _ = started.record(true) }
        }
        return (try await runner.run(study, by: rule, scale: .full, cells: cells, command: ""), started.values.count)
    }

    @Test("seeds double up to the maximum, and stay as they are without one")
    func blocks() {
        #expect(Self.card.stoppingRule.seedCounts == [4, 8, 16, 24])
        #expect(StoppingRule(seeds: 5).seedCounts == [5])
    }

    // The 95 % and 99 % half-widths are 0.184 and 0.337 with 4 seeds, 0.089 and 0.132 with 8, and 0.043 and 0.059 with 24.
    @Test(
        "only 99 % intervals end a study early, and 95 % ones give its verdict",
        arguments: [
            (0.5, 4, .reproduced), (0.25, 8, .reproduced), (-0.25, 8, .notReproduced), (0.05, 24, .reproduced), (0, 24, .undecided),
        ]
            as [(Double, Int, StudyVerdict)])
    func stopping(effect: Double, seeds: Int, verdict: StudyVerdict) async throws {
        let (record, started) = try await Self.run(Self.study(effect: effect))
        #expect(record.seeds == seeds && record.verdict == verdict)
        #expect(record.maximumSeeds == 24 && started == 2 * seeds)
    }

    @Test(
        "a missing ability ends it, and an open check prolongs it only if the verdict depends on that",
        arguments: [(0, -0.5, .presupposed, 4), (0.5, 0, .presupposed, 24), (0.5, 0, .required, 24), (-0.5, 0, .required, 4)]
            as [(Double, Double, StudyCriterion.Weight, Int)])
    func weights(effect: Double, other: Double, weight: StudyCriterion.Weight, seeds: Int) async throws {
        #expect(try await Self.run(Self.study(effect: effect, other: other, weight: weight)).record.seeds == seeds)
    }

    @Test("it resumes within a block, and its record keeps the rule when it is judged anew")
    func resumption() async throws {
        let study = Self.study(effect: 0.25)
        let cells = CellFolder(URL(fileURLWithPath: "/cells/blocks"), disk: MemoryDisk())
        let fixed = try await Self.run(study, by: StoppingRule(seeds: 6), cells: cells).record
        let resumed = try await Self.run(study, cells: cells)
        let whole = try await Self.run(study).record
        #expect(fixed.seeds == 6 && fixed.maximumSeeds == nil)
        #expect(resumed.started == 4 && resumed.record == whole)
        #expect(try whole.judged(by: study) == whole)
    }

    @Test("without an effect, three early looks leave fewer than 4 % of the studies with a pass")
    func falsePasses() throws {
        var generator = SeedTree(root: 1).generator
        let rule = Self.card.stoppingRule
        var passes = 0
        for _ in 0..<5000 {
            let cells = (1...UInt64(rule.maximumSeeds)).map { seed in
                var measurements = Measurements()
                measurements["effect"] = generator.uniform() - generator.uniform()
                return StudyCell(fingerprint: "", arm: "a", seed: seed, measurements: measurements, tokens: StudyTokens(), seconds: 0)
            }
            func results(_ seeds: Int) -> StudyResults { StudyResults(Array(cells.prefix(seeds))) }
            let seeds = try rule.seedCounts.first { try StoppingRule.stops([Self.core], on: results($0), seeds: $0) }
            if try Self.core.check(results(seeds ?? rule.maximumSeeds)).holds { passes += 1 }
        }
        #expect(100..<200 ~= passes, "\(passes) of 5,000")
    }
}
