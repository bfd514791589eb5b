import Autodidact
import Foundation
import TestSupport
import Testing

@testable import Systems

@Suite("The tuning of a study's baselines")
struct BaselineTuningTests {
    /// A study whose baseline is best at the rate 0.5, and whose system would be best at the highest.
    private static func study(tuning baseline: String, rival: String = "plain") -> ComparisonStudy {
        study(.rate(baseline, among: [0.25, 0.5, 0.75], by: "mean@4"), rival: rival)
    }

    /// The same with any tuning; the arm 'other' is best at the lowest rate.
    private static func study(_ tuning: BaselineTuning, rival: String) -> ComparisonStudy {
        ComparisonStudy(
            ScriptedStudy().card.comparing("system", with: rival), tuning: tuning,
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
                arm("other", settings: ["other rate": "\(rate)"], result: 1 - rate),
            ]
        }
    }

    @Test("the baseline chooses it for all arms that have it, and the card says so")
    func adoption() async throws {
        let runner = StudyRunner(policy: ScriptedPolicy(), versions: [:], clock: ManualClock())
        let record = try await runner.run(Self.study(tuning: "plain"), seeds: 3, scale: .full, cells: nil, command: "")
        #expect(record.arms.map(\.estimate) == [0.125, 0.25, 0.5, 0.5])
        #expect(record.arms[0].settings.isEmpty && record.arms[2].valueInUse(of: "own rate") == "0.5")
        #expect(record.baselineTuning?.hasPrefix("'plain' takes the best of the learning rates 0.25, 0.5, 0.75") == true)
    }

    @Test("a lead over another baseline counts as untuned", arguments: ["plain", "frozen", "other"])
    func lead(rival: String) async throws {
        let runner = StudyRunner(policy: ScriptedPolicy(), versions: [:], clock: ManualClock())
        let record = try await runner.run(Self.study(tuning: "plain", rival: rival), seeds: 3, scale: .full, cells: nil, command: "")
        #expect(record.lead?.isBaselineUntuned == (rival != "plain"))
    }

    @Test("a second baseline has trials of its own, and the system still adopts the rate of the first")
    func secondBaseline() async throws {
        let runner = StudyRunner(policy: ScriptedPolicy(), versions: [:], clock: ManualClock())
        let study = Self.study(.rate("plain", "other", among: [0.25, 0.5, 0.75], by: "mean@4"), rival: "other")
        let record = try await runner.run(study, seeds: 3, scale: .full, cells: nil, command: "")
        #expect(record.arms.map(\.estimate) == [0.125, 0.25, 0.5, 0.75])
        #expect(record.lead?.estimate == -0.25 && record.lead?.isBaselineUntuned == false)
        #expect(record.baselineTuning?.contains("So does 'other', by its own trials.") == true)
    }

    /// A study whose baseline answers best at the rate 0.5, and votes best at the lowest.
    private static func votingStudy(_ tuning: BaselineTuning) -> ComparisonStudy {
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
        let cases: [(tuning: BaselineTuning, lead: Double, isUntuned: Bool)] = [
            (.rate("plain", among: rates), 0.25 - 0.5, true),
            (.rate("plain", among: rates, by: "vote"), 0.1875 - 0.75, false),
            (.rate("plain", among: rates, andFor: "vote"), 0.25 - 0.75, false),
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
        let study = ComparisonStudy(ScriptedStudy().card, tuning: .temperature("plain"), criteria: criteria) { _, temperature in
            [("plain", temperature / 2), ("system", 1 - temperature / 2)].map { name, result in
                StudyArm(name, "", settings: [name: "\(temperature)"]) { _ in
                    var measurements = Measurements()
                    measurements["mean@4"] = Double(result)
                    return measurements
                }
            }
        }
        let runner = StudyRunner(policy: ScriptedPolicy(), versions: [:], clock: ManualClock())
        let record = try await runner.run(study, seeds: 3, scale: .full, cells: nil, command: "")
        #expect(record.arms.map { $0.valueInUse(of: $0.name) } == ["1.3", "1.3"])
        #expect(record.baselineTuning?.hasPrefix("'plain' takes the best of the temperatures 0.7, 1.0, 1.3") == true)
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
