import Autodidact
import Systems
import TestSupport

/// A study whose arms measure given numbers, seed by seed.
struct GivenStudy: Study {
    let values: [(arm: String, values: [Double])]
    var criteria: [StudyCriterion]
    var pilot: StudyPilot?
    /// The clauses; nil for a plain claim.
    var claim: [StudyClause]?
    var units: [String: StudyUnit] = [:]
    var figure = "x"
    var problems = 0
    var budget = StudyArm.Budget.own(because: "given")
    var draw = 0

    var card: StudyCard {
        let quantity = StudyQuantity(figure, title: figure)
        guard let claim else {
            return StudyCard(slug: "given", title: "Given", arxiv: "0000.00000", claim: "", quantity: quantity, draw: draw, pilot: pilot)
        }
        return StudyCard(slug: "given", title: "Given", arxiv: "0000.00000", claim: claim, units: units, quantity: quantity, draw: draw)
    }

    func arms(_ scale: StudyScale) -> [StudyArm] {
        values.map { name, values in
            StudyArm(name, "", budget: budget, settings: [:]) { bench in
                var measurements = Measurements()
                measurements[figure] = values[Int(bench.seed) - 1]
                measurements.rest(onProblems: problems)
                return measurements
            }
        }
    }

    func record() async throws -> StudyRecord {
        try await StudyRunner(policy: ScriptedPolicy(), versions: [:], clock: ManualClock())
            .run(self, seeds: values[0].values.count, scale: .full, cells: nil, command: "")
    }
}
