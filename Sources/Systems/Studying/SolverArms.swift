import Autodidact
import TaskLibrary

// The measurement of solvers in studies, and the arms that several of those studies share.

extension StudyBench {
    /// A way of answering on sealed problems, beside plain samples at equal tokens: the same problems for every arm and seed, with other
    /// draws for each seed.
    ///
    /// - Parameter samples: The budget of a question, in responses of the greatest length.
    func measure(
        _ solver: any Solver, samples: Int, on family: any TaskFamily, levels: [Int], problems count: Int, temperature: Float = 1
    ) async throws -> SolverMeasurement {
        try await measure(solver, samples: samples, on: try problems(count, of: family, levels: levels), of: family, at: temperature)
    }

    /// The same on given problems.
    func measure(
        _ solver: any Solver, samples: Int, on problems: [Problem], of family: any TaskFamily, at temperature: Float
    ) async throws -> SolverMeasurement {
        let settings = EvaluationSettings(temperature: temperature)
        let evaluator = Evaluator(
            family: family, levels: [], settings: settings, draw: draw, meter: meter, events: { [events] in events(.loop($0)) })
        let measurement = try await evaluator.measure(solver, samples: samples, by: policy, on: problems, stream: "seed \(seed)")
        self.count(evaluated: Int((measurement.solver.tokens + measurement.vote.tokens) * Double(problems.count)))
        return measurement
    }
}

extension StudyArm {
    /// A model that was taught to answer countdown again, and then answers in a way that may ask the rules of the game.
    ///
    /// - Parameters:
    ///   - samples: The budget of a question, in responses of the greatest length.
    ///   - figures: The study's own measurements, in addition to the common ones.
    static func retrying(
        _ name: String, _ summary: String, taught teaching: Teacher.Settings, samples: Int, problems count: Int, temperature: Float,
        by solver: @escaping @Sendable (_ rules: ResponseCheck<FromQuestion>) -> any Solver,
        figures: @escaping @Sendable (SolverMeasurement) -> Measurements
    ) throws -> StudyArm {
        try teaching.validate()
        let answering = ["problems": "\(count)", "budget": "\(samples)", "answering temperature": "\(temperature)"]
        let settings = text(of: teaching, in: Teacher.self).merging(answering) { $1 }
        return StudyArm(name, summary, settings: settings) { bench in
            let (family, levels) = (CountdownFamily(), [1, 2])
            try await bench.train(Teacher(settings: teaching), on: family, levels: levels, generations: 1)
            guard let rules = family.questionCheck else { preconditionFailure("countdown shows its rules") }
            let found = try await bench.measure(
                solver(rules), samples: samples, on: family, levels: levels, problems: count, temperature: temperature)
            var measurements = figures(found)
            measurements["solved in 500 tokens"] = found.share { $0.tokens <= 500 }
            measurements["solved"] = found.solver.meanShare
            measurements.rest(onProblems: count)
            return measurements
        }
    }
}

extension StudyArm {
    /// The temperatures among which a track's baselines are tuned.
    static let temperatures: [Float] = [0.5, 0.7, 0.9, 1.1]

    /// The statement on a card whose arms are `atVoteTemperature`.
    static let voteTuning = "The vote was tried at four temperatures from 0.5 to 1.1 on other problems, and all arms sample at its best."

    /// An arm at the temperature at which a majority of eight is most often right on a task.
    static func atVoteTemperature(
        _ scale: StudyScale, on family: any TaskFamily, levels: [Int], _ arm: @escaping @Sendable (StudyScale, Float) -> StudyArm
    ) throws -> StudyArm {
        try tuned(scale, by: "vote") { scale in
            temperatures.map { temperature in
                let count = scale.pick(200, quick: 4)
                let settings = ["vote": "\(temperature)", "task": family.card.slug, "levels": "\(levels)", "problems": "\(count)"]
                return StudyArm("vote", "", settings: settings) { bench in
                    let options = bench.sampling(family, temperature: temperature)
                    let groups = try await bench.answers(to: count, of: family, levels: levels, samples: 8, options: options)
                    var measurements = Measurements()
                    measurements["vote"] = groups.map { CheckedVote($0, in: family).isRight() ? 1.0 : 0 }.mean
                    return measurements
                }
            }
        } among: { scale in
            temperatures.map { arm(scale, $0) }
        }
    }
}

extension Solution {
    /// How many responses were written.
    var attempts: Int { trace.count { if case .drafted = $0 { true } else { false } } }
}

extension SolverMeasurement {
    /// The share of problems that were solved in a way that can be seen in the solution; a search ends with the first that is right.
    func share(_ isCounted: (Solution) -> Bool) -> Double {
        Double(zip(solutions, solver.share_P).count { $1 == 1 && isCounted($0) }) / Double(max(1, solutions.count))
    }
}
