import Autodidact
import TestSupport
import Testing

@testable import Systems

@Suite("The learning rate of a study")
struct RateTuningTests {
    /// A study whose baseline is best at the rate 0.5, and whose system would be best at the highest.
    private static func study(tuning baseline: String) -> ComparisonStudy {
        ComparisonStudy(
            ScriptedStudy().card, tuning: RateTuning(baseline, among: [0.25, 0.5, 0.75], by: "mean@4"),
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
        #expect(record.arms[0].settings.isEmpty)
        #expect(record.baselineTuning?.hasPrefix("'plain' takes the best of the learning rates 0.25, 0.5, 0.75") == true)
    }

    @Test("a baseline that is missing, or that ignores the rate, is refused", arguments: ["plane", "frozen"])
    func refusal(baseline: String) {
        #expect(throws: StudyError.self) { try Self.study(tuning: baseline).arms(.full) }
    }
}
