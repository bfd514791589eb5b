import Autodidact
import Systems

/// The numbers of held-out and sealed problems that fit a time limit, and the generations that they leave room for.
struct EvaluationSizes: Sendable {
    /// The seconds in which the base answers a problem of an evaluation.
    let secondsPerProblem: Double
    let generations: Int
    let settings: [String: String]

    /// The shares of the limit for all gates, for the final test, and for sampling the responses that a judge learns from.
    private static let gateShare = 0.12
    private static let testShare = 0.2
    private static let respondingShare = 0.25
    /// The share of the limit for all evaluations.
    static let share = gateShare + testShare
    /// The problems that are read even if the shares allow fewer.
    static let fewestProblems = 16
    /// With fewer held-out problems the gate's choice is mostly noise, so a run rather has fewer generations.
    private static let usefulProblems = 32.0

    init(of run: ComposedRun, secondsPerProblem: Double, limit: Double, keepsGenerations: Bool) {
        func count(_ affordable: Double, most: Int) -> Int { max(Self.fewestProblems, Int(min(affordable, Double(most)))) }
        let problems = limit / secondsPerProblem
        let gated = Self.gateShare * problems / Double(1 + run.settings.retention.tasks.count)
        self.secondsPerProblem = secondsPerProblem
        let affordable = max(1, Int(min(Double(run.settings.generations), gated / Self.usefulProblems - 1)))
        generations = keepsGenerations ? run.settings.generations : affordable
        var heldOut = count(gated / Double(generations + 1), most: 300)
        var sealed = count(Self.testShare * problems / 2, most: 1_000)
        var settings: [String: String] = [:]
        if let source = run.task.pendingJudging?.source, source.needsResponder {
            // Problems of all splits get responses first, and each gives a right and a wrong case at best.
            let answered = Self.respondingShare * problems / Double(source.settings.samples)
            settings["judging.problems"] = "\(count(answered / 2, most: source.settings.problems))"
            heldOut = count(answered / 6, most: heldOut)
            sealed = count(answered / 3, most: sealed)
        }
        settings["evaluation.problems"] = "\(heldOut)"
        settings["evaluation.sealedProblems"] = "\(sealed)"
        if !run.settings.retention.tasks.isEmpty { settings["retention.problems"] = "\(heldOut)" }
        self.settings = settings
    }

    /// The seconds of one evaluation on the held-out problems of a run that has these settings.
    func gateSeconds(of run: ComposedRun) -> Double {
        let retention = run.settings.retention
        return secondsPerProblem * Double(run.evaluated(.heldOut) + retention.tasks.count * retention.problems)
    }

    /// The seconds of the final test, of the base and the result.
    func testSeconds(of run: ComposedRun) -> Double { 2 * secondsPerProblem * Double(run.evaluated(.sealed)) }
}

extension ComposedRun {
    /// The number of problems of a split that an evaluation reads.
    func evaluated(_ split: Split) -> Int {
        let wanted = split == .sealed ? settings.evaluation.sealedProblems : settings.evaluation.problems
        // A judge is evaluated on its cases, once it has them.
        if let cases = task.pendingJudging?.cases(split), cases > 0 { return min(wanted, cases) }
        return min(wanted, task.count(split, levels: settings.levels) ?? .max)
    }
}
