import Autodidact
import Foundation
import TestSupport
import Testing

@testable import Systems

@Suite("The learning rate of a study")
struct RateTuningTests {
    /// A study whose baseline is best at the rate 0.5, and whose system would be best at the highest.
    private static func study(tuning baseline: String, rival: String = "plain") -> ComparisonStudy {
        ComparisonStudy(
            ScriptedStudy().card.comparing("system", with: rival),
            tuning: RateTuning(baseline, among: [0.25, 0.5, 0.75], by: "mean@4"),
            criteria: [.exceeds("differs", "system", over: "plain", on: "mean@4", weight: .core)]
        ) { _, rate in
            func arm(_ name: String, settings: [String: String], result: Float) -> StudyArm {
                StudyArm(name, "", settings: settings) { _ in
                    var measurements = Measurements()
                    measurements["mean@4"] = Double(result)
                    return measurements
                }
            }
            return [
                arm("frozen", settings: [:], result: 0.125), arm("plain", settings: ["rate": "\(rate)"], result: rate * (1 - rate)),
                arm("system", settings: ["own rate": "\(rate)"], result: rate),
            ]
        }
    }

    @Test("the baseline chooses it for all arms that have it, and the card says so")
    func adoption() async throws {
        let runner = StudyRunner(policy: ScriptedPolicy(), versions: [:], clock: ManualClock())
        let record = try await runner.run(Self.study(tuning: "plain"), seeds: 3, scale: .full, cells: nil, command: "")
        #expect(record.arms.map(\.estimate) == [0.125, 0.25, 0.5])
        #expect(record.arms[0].settings.isEmpty && record.arms[2].valueInUse(of: "own rate") == "0.5")
        #expect(record.baselineTuning?.hasPrefix("'plain' takes the best of the learning rates 0.25, 0.5, 0.75") == true)
    }

    @Test("a lead over another baseline counts as untuned", arguments: ["plain", "frozen"])
    func lead(rival: String) async throws {
        let runner = StudyRunner(policy: ScriptedPolicy(), versions: [:], clock: ManualClock())
        let record = try await runner.run(Self.study(tuning: "plain", rival: rival), seeds: 3, scale: .full, cells: nil, command: "")
        #expect(record.lead?.isBaselineUntuned == (rival == "frozen"))
    }

    /// A study whose baseline answers best at the rate 0.5, and votes best at the lowest.
    private static func votingStudy(_ tuning: RateTuning) -> ComparisonStudy {
        ComparisonStudy(
            ScriptedStudy().card.comparing("system", with: "plain", orTheir: ["vote"]), tuning: tuning,
            criteria: [.exceeds("differs", "system", over: "plain", on: "mean@4", weight: .core)]
        ) { _, rate in
            ["plain", "system"].map { name in
                StudyArm(name, "", settings: [name: "\(rate)"]) { _ in
                    var measurements = Measurements()
                    measurements["mean@4"] = Double(rate * (1 - rate))
                    measurements["vote"] = Double(1 - rate)
                    return measurements
                }
            }
        }
    }

    @Test("another way to use the baseline counts as tuned only if a rate was chosen for it")
    func alternative() async throws {
        let runner = StudyRunner(policy: ScriptedPolicy(), versions: [:], clock: ManualClock())
        let rates: [Float] = [0.25, 0.5, 0.75]
        let cases: [(tuning: RateTuning, lead: Double, isUntuned: Bool)] = [
            (RateTuning("plain", among: rates), 0.25 - 0.5, true),
            (RateTuning("plain", among: rates, by: "vote"), 0.1875 - 0.75, false),
            (RateTuning("plain", among: rates, andFor: "vote"), 0.25 - 0.75, false),
        ]
        for expected in cases {
            let record = try await runner.run(Self.votingStudy(expected.tuning), seeds: 3, scale: .full, cells: nil, command: "")
            let lead = try #require(record.lead)
            #expect(lead.baseline == "plain, vote" && lead.estimate == expected.lead && lead.isBaselineUntuned == expected.isUntuned)
        }
    }

    @Test("all arms answer at the temperature at which the first does best")
    func temperature() async throws {
        let criteria = [StudyCriterion.isPositive("is measured", "plain", on: "mean@4", weight: .core)]
        let study = ComparisonStudy(ScriptedStudy().card, criteria: criteria) { scale in
            try StudyArm.atResamplingTemperature(scale, by: "mean@4") { _, temperature in
                [("plain", temperature / 2), ("system", 1 - temperature / 2)].map { name, result in
                    StudyArm(name, "", settings: [name: "\(temperature)"]) { _ in
                        var measurements = Measurements()
                        measurements["mean@4"] = Double(result)
                        return measurements
                    }
                }
            }
        }
        let runner = StudyRunner(policy: ScriptedPolicy(), versions: [:], clock: ManualClock())
        let record = try await runner.run(study, seeds: 3, scale: .full, cells: nil, command: "")
        #expect(record.arms.map { $0.valueInUse(of: $0.name) } == ["1.3", "1.3"])
    }

    @Test("an arm takes the value of a setting with the best figure, in either direction", arguments: [(false, "0.75"), (true, "0.25")])
    func direction(lowerIsBetter: Bool, chosen: String) async throws {
        let criteria = [StudyCriterion.isPositive("is measured", "plain", on: "mean@4", weight: .core)]
        let study = ComparisonStudy(ScriptedStudy().card, criteria: criteria) { scale in
            let arm = try StudyArm.tuned(scale, by: "mean@4", lowerIsBetter: lowerIsBetter, over: [0.5, 0.25, 0.75]) { _, value in
                StudyArm("plain", "", settings: ["value": "\(value)"]) { _ in
                    var measurements = Measurements()
                    measurements["mean@4"] = value
                    return measurements
                }
            }
            return [arm, StudyArm("fixed", "", settings: [:], run: arm.run)]
        }
        let runner = StudyRunner(policy: ScriptedPolicy(), versions: [:], clock: ManualClock())
        let record = try await runner.run(study, seeds: 3, scale: .full, cells: nil, command: "")
        #expect(record.arms[0].valueInUse(of: "value") == chosen)
    }

    @Test("a card keeps its tuned baseline and its most seeds in JSON")
    func encoding() throws {
        let card = Self.study(tuning: "plain").card.addingSeeds(upTo: 12)
        #expect(try JSONDecoder().decode(StudyCard.self, from: JSONEncoder().encode(card)) == card)
    }

    @Test("a baseline that is missing, or that ignores the rate, is refused", arguments: ["plane", "frozen"])
    func refusal(baseline: String) {
        #expect(throws: StudyError.self) { try Self.study(tuning: baseline).arms(.full) }
    }
}
