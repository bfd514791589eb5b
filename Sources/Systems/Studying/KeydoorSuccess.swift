import Autodidact
import TaskLibrary

/// The figure `success` of studies on level 2 of keydoor: the share of sealed problems that one sample solves.
enum KeydoorSuccess {
    /// The arm of the untrained model.
    static func base(problems count: Int) -> StudyArm {
        .untrained(settings: ["task": "keydoor", "levels": "2", "problems": "\(count)"]) { bench in
            var measurements = Measurements()
            try await measure(on: try bench.problems(count, of: KeydoorFamily(), levels: [2]), by: bench, into: &measurements)
            return measurements
        }
    }

    /// Adds the figure of the bench's policy, with its outcomes by problem.
    static func measure(on problems: [Problem], by bench: StudyBench, into measurements: inout Measurements) async throws {
        let family = KeydoorFamily()
        let options = bench.sampling(family, temperature: 1)
        let groups_P = try await bench.attempts(on: problems, of: family, samplesPerProblem: 1, options: options)
        measurements.set("success", toAccuracyOf: groups_P.joined())
        measurements.rest(onProblems: problems.count)
    }
}
