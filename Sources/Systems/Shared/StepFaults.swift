import Autodidact
import Randomness
import TaskLibrary

/// The way in which the first wrong step of a solution is found.
public enum FaultLocator: String, Sendable, Hashable, Codable, CaseIterable {
    /// By the task's rules if it has rules for single steps, as arithmetic and countdown do; otherwise by continuations.
    case auto
    /// The first step after which no continuation by the policy ends right (arXiv:2406.14532).
    case continuations
    /// By the run's teacher, whose correction must pass the verifier.
    case teacher
}

extension SharedSetting where Value == Int {
    /// The samples by which a step is judged.
    static var stepContinuations: Self {
        Self("continuations by which a step is judged if neither the task's rules nor a teacher judge it", 1...CountLimits.samples)
    }
}

/// A source of solutions with a known first wrong step: natural errors that it locates, and errors that it plants.
struct StepFaults: Sendable {
    let workshop: Workshop
    var locator = FaultLocator.auto
    /// How often the policy continues a step to judge it.
    var continuations = 4

    /// The figures that it records on judging steps.
    static let metrics = [
        MetricCard(
            "faults/exact", "share", "steps that the task's rules judged; the others rest on continuations or the teacher",
            healthy: "1 on arithmetic and countdown, 0 on files"),
        MetricCard(
            "faults/confirmed", "share", "changed steps that proved wrong; the others are dropped", healthy: "above 0.1",
            remedy: "more `recipe.continuations`, or easier problems"),
    ]

    /// The figures that `located` and `planted` record.
    static let yieldMetrics = [
        MetricCard(
            "faults/located", "share", "wrong responses whose first wrong step was found; near 0 there is nothing to correct",
            healthy: "above 0.3", remedy: "`--teacher`, more `recipe.samplesPerProblem`, or easier problems"),
        MetricCard(
            "faults/planted", "share", "right solutions in which a planted error made the answer wrong", healthy: "above 0.5",
            remedy: "solutions with one calculation a line, or `--teacher`"),
    ]

    /// The budget for locating the errors of this many solutions.
    static func budget(locating solutions: Int, steps: Int, by locator: FaultLocator, continuations: Int) -> GenerationBudget {
        GenerationBudget(continuations: solutions * (locator == .teacher ? TeacherDiagnosis.rounds : max(1, steps - 1) * continuations))
    }

    /// The budget for confirming this many changed steps.
    static func budget(confirming steps: Int, continuations: Int) -> GenerationBudget {
        GenerationBudget(continuations: 2 * steps * continuations)
    }

    /// A right solution to each problem that has one: a verified response, or else the task's worked solution.
    ///
    /// Worked solutions are counted as `labels/given`; a bare answer is none.
    func rightSolutions(in groups_P: [[Episode]]) async -> [SteppedSolution] {
        let own_P = groups_P.map(ownSolution)
        let given_P = zip(groups_P, own_P).map { group, own in
            own == nil ? group.first.flatMap { knownSolution(to: $0.problem) }.flatMap { $0.steps.count > 1 ? $0 : nil } : nil
        }
        await workshop.record("labels/given", Double(given_P.count { $0 != nil }))
        return zip(own_P, given_P).compactMap { $0 ?? $1 }
    }

    /// The first wrong steps of up to `perProblem` distinct wrong responses to each problem; responses without a finding are omitted.
    ///
    /// Continuations say nothing about a problem without a right response, since every step would seem wrong. In countdown a fault may
    /// have no repair.
    /// - Throws: `SettingsError` if the teacher is missing, or any error of sampling or verifying.
    func located(in groups_P: [[Episode]], perProblem: Int) async throws -> [StepFault] {
        let cases = groups_P.flatMap { group in
            let wrong = group.filter { $0.verdict.reward != nil && !$0.verdict.isCorrect && $0.isComplete }
            let right = ownSolution(in: group)
            return selectDistinct(from: wrong, count: perProblem, key: workshop.seed("wrong")).map { (SteppedSolution($0), right) }
        }
        return try await located(in: cases).compactMap(\.self)
    }

    /// The first wrong step of each wrong solution; nil if none is found.
    ///
    /// - Parameter cases: Each wrong solution with a right one by the policy, if it has written one.
    /// - Throws: `SettingsError` if the teacher is missing, or any error of sampling or verifying.
    func located(in cases: [(wrong: SteppedSolution, right: SteppedSolution?)]) async throws -> [StepFault?] {
        let rules_N = cases.map { rules(for: $0.wrong.problem) }
        var faults: [StepFault?]
        if locator == .teacher {
            let known = cases.map { ($0.wrong, $0.right ?? knownSolution(to: $0.wrong.problem)) }
            faults = try await TeacherDiagnosis.faults(in: known, workshop: workshop)
        } else {
            faults = try await pits(in: zip(cases, rules_N).map { ($0.wrong, $1 == nil ? $0.right : nil) })
            let exact = cases.indices.compactMap { index in rules_N[index]?.fault(in: cases[index].wrong).map { (index, $0) } }
            for (index, fault) in zip(exact.map(\.0), try await repaired(exact.map(\.1))) { faults[index] = fault }
        }
        for (fault, rules) in zip(faults, rules_N) {
            await workshop.record("faults/located", fault == nil ? 0 : 1)
            await workshop.record("faults/exact", rules == nil ? 0 : 1)
        }
        return faults
    }

    /// Whether each step that replaces one of a right solution is wrong; nil if that cannot be told.
    ///
    /// Without rules a step is wrong if no continuation from it ends right, although one from the step that it replaces does.
    /// - Throws: Any error of sampling or verifying.
    func areWrong(_ changes: [StepFault]) async throws -> [Bool?] {
        var said: [Bool?] = changes.map { change in
            change.step == change.repair.first ? false : rules(for: change.problem).map { $0.fault(in: change.solution) != nil }
        }
        for change in changes { await workshop.record("faults/exact", rules(for: change.problem) == nil ? 0 : 1) }
        let open = changes.indices.filter { said[$0] == nil }
        let after = try await ways(from: open.map { changes[$0].solution.prefix(changes[$0].place + 1) }) {
            changes[open[$0]].repair.count == 1
        }
        for (index, way) in zip(open, after) where way.steps != nil { said[index] = false }
        let lost = zip(open, after).filter { $1 == .lost }.map(\.0)
        let usual = try await ways(from: lost.map { changes[$0].repaired.prefix(changes[$0].place + 1) }) {
            changes[lost[$0]].repair.count == 1
        }
        for (index, way) in zip(lost, usual) where way.steps != nil { said[index] = true }
        for isWrong in said { await workshop.record("faults/confirmed", isWrong == true ? 1 : 0) }
        return said
    }

    /// The changed steps that prove wrong.
    ///
    /// - Throws: Any error of sampling or verifying.
    func confirmed(_ changes: [StepFault]) async throws -> [StepFault] {
        zip(changes, try await areWrong(changes)).filter { $1 == true }.map(\.0)
    }

    /// One planted error in each right solution that has a place for one, if the verifier then rejects the solution.
    ///
    /// - Parameter kinds: The kinds that are drawn from, each as often as it is listed. If the solution has no place for any of them,
    ///   a word is replaced.
    /// - Throws: Any error of verifying.
    func planted(in solutions: [SteppedSolution], kinds: [FaultKind] = FaultKind.numeric, key: SeedTree) async throws -> [StepFault] {
        let faults = solutions.enumerated().compactMap { index, solution -> StepFault? in
            var generator = key("solution", index).generator
            var untried = kinds
            while !untried.isEmpty {
                let kind = untried[generator.index(below: untried.count)]
                if let fault = solution.planting(kind, using: &generator) { return fault }
                untried.removeAll { $0 == kind }
            }
            return solution.planting(.other, using: &generator)
        }
        let verdicts = try await workshop.verdicts(on: faults.map { ($0.problem, $0.solution.text) })
        let wrong = zip(faults, verdicts).filter { fault, verdict in
            // In countdown another operation is a legal step, so the first wrong step is a later one.
            verdict.reward != nil && !verdict.isCorrect
                && rules(for: fault.problem).map { $0.fault(in: fault.solution)?.place == fault.place } != false
        }
        if !solutions.isEmpty { await workshop.record("faults/planted", Double(wrong.count) / Double(solutions.count)) }
        return wrong.map(\.0)
    }

    /// A continuation as it was sampled, the solution that stands after it, and the verdict on that.
    typealias Ending = (completion: Completion, solution: SteppedSolution, verdict: Verdict)

    /// The policy's continuations of each beginning after its last line break; none if the beginning fills the context.
    ///
    /// - Throws: Any error of sampling or verifying.
    func continued(_ beginnings: [SteppedSolution], samples: Int) async throws -> [[Ending]] {
        let policy = workshop.policy, texts = beginnings.map { $0.text(before: $0.steps.count) }
        let written = try texts.map(policy.encode)
        let requests = try beginnings.indices.map { index in
            let problem = beginnings[index].problem
            return SamplingRequest(
                prompt: try policy.prompt(asking: problem.question) + written[index], count: samples,
                key: workshop.seed("steps")(named: problem.id)(named: texts[index]))
        }
        let completions_N = try await sampled(requests, options: workshop.sampling(temperature: 1))
        let responses_N = beginnings.indices.map { index in
            let problem = beginnings[index].problem
            return completions_N[index].map {
                (problem: problem, text: policy.response(in: written[index] + $0.tokens, to: problem.question))
            }
        }
        let verdicts_N = try await responses_N.mapTogether { try await workshop.verdicts(on: $0) }
        return beginnings.indices.map { index in
            zip(completions_N[index], zip(responses_N[index], verdicts_N[index])).map {
                ($0, SteppedSolution($1.0.text, to: $1.0.problem), $1.1)
            }
        }
    }

    /// The completions of each request by a policy, the learner by default; none if its prompt fills the context, which is counted.
    ///
    /// - Throws: Any error of sampling.
    func sampled(_ requests: [SamplingRequest], options: SamplingOptions, by other: (any Policy)? = nil) async throws -> [[Completion]] {
        let room = (other ?? workshop.policy).contextLength, fitting = requests.filter { $0.prompt.count < room }
        if fitting.count < requests.count { await workshop.countTooLong(requests.count - fitting.count, as: .feedback) }
        var drawn = (fitting.isEmpty ? [] : try await workshop.continuations(of: fitting, options: options, by: other))[...]
        return requests.map { $0.prompt.count < room ? drawn.removeFirst().filter { $0.missing == nil } : [] }
    }

    /// The outcome of continuing the first steps of a solution.
    private enum Way: Hashable {
        /// No continuation could be judged.
        case unknown
        /// No continuation ended right.
        case lost
        /// The further steps of one that did.
        case right([String])

        var steps: [String]? { if case .right(let steps) = self { steps } else { nil } }
    }

    private func rules(for problem: Problem) -> StepRules? { locator == .auto ? StepRules(for: problem) : nil }

    private func ownSolution(in group: [Episode]) -> SteppedSolution? {
        selectCorrect(from: [group], perProblem: 1, seed: workshop.seed("right")).first.map(SteppedSolution.init)
    }

    private func knownSolution(to problem: Problem) -> SteppedSolution? {
        workshop.family.knownTurns(for: problem).first.map { SteppedSolution($0, to: problem) }
    }

    /// Continues each solution step by step until no continuation ends right; nil without a right solution.
    private func pits(in cases: [(wrong: SteppedSolution, right: SteppedSolution?)]) async throws -> [StepFault?] {
        var faults = [StepFault?](repeating: nil, count: cases.count)
        var open = cases.indices.compactMap { index in cases[index].right.map { (index: index, repair: $0.steps) } }
        open.removeAll { cases[$0.index].wrong.steps.isEmpty }
        var place = 0
        while !open.isEmpty {
            // The last step leaves nothing to continue, and the solution is known to be wrong.
            let going = open.filter { cases[$0.index].wrong.steps.count > place + 1 }.map(\.index)
            let found = Dictionary(uniqueKeysWithValues: zip(going, try await ways(from: going.map { cases[$0].wrong.prefix(place + 1) })))
            for (index, repair) in open where found[index, default: .lost] == .lost && repair.first != cases[index].wrong.steps[place] {
                faults[index] = StepFault(cases[index].wrong, place: place, repair: repair)
            }
            open = open.compactMap { index, repair in
                let isOnTrack = found[index] != nil && repair.first == cases[index].wrong.steps[place]
                return (found[index]?.steps ?? (isOnTrack ? Array(repair.dropFirst()) : nil)).map { (index, $0) }
            }
            place += 1
        }
        return faults
    }

    /// The same faults, with a right continuation as the repair of those that have none.
    private func repaired(_ faults: [StepFault]) async throws -> [StepFault] {
        var found = try await ways(from: faults.filter(\.repair.isEmpty).map { $0.solution.prefix($0.place) })[...]
        return faults.map { $0.repair.isEmpty ? StepFault($0.solution, place: $0.place, repair: found.popFirst()?.steps ?? []) : $0 }
    }

    /// Continues the beginnings, except for those at whose index `isWhole` holds, which are only verified.
    private func ways(from beginnings: [SteppedSolution], isWhole: (Int) -> Bool = { _ in false }) async throws -> [Way] {
        let (whole, open) = (beginnings.indices.filter(isWhole), beginnings.indices.filter { !isWhole($0) })
        var ways = [Way](repeating: .unknown, count: beginnings.count)
        for (index, verdict) in zip(whole, try await workshop.verdicts(on: whole.map { (beginnings[$0].problem, beginnings[$0].text) })) {
            ways[index] = verdict.isCorrect ? .right([]) : verdict.reward == nil ? .unknown : .lost
        }
        for (index, endings) in zip(open, try await continued(open.map { beginnings[$0] }, samples: continuations)) {
            let steps = beginnings[index].steps
            // A continuation that takes back a step does not show that the step is right.
            if let right = endings.first(where: { $0.verdict.isCorrect && $0.solution.steps.starts(with: steps) }) {
                ways[index] = .right(Array(right.solution.steps[steps.count...]))
            } else if endings.contains(where: { $0.verdict.reward != nil }) {
                ways[index] = .lost
            }
        }
        return ways
    }
}

extension FaultKind {
    /// The kinds that are planted in a calculation.
    static let numeric: [FaultKind] = [.calculation, .operand, .operation, .omission]
}

/// The exact check of single steps in the built-in tasks that have one.
struct StepRules {
    private let right: SteppedSolution
    private let isCountdown: Bool

    private static let arithmetic = ArithmeticFamily()
    private static let countdown = CountdownFamily()

    /// The rules for a problem; nil if its task has none.
    init?(for problem: Problem) {
        isCountdown = problem.task == Self.countdown.card.slug
        guard isCountdown || problem.task == Self.arithmetic.card.slug else { return nil }
        let oracle = isCountdown ? Self.countdown.oracleResponse(for: problem) : Self.arithmetic.oracleResponse(for: problem)
        if oracle.isEmpty { return nil }
        right = SteppedSolution(oracle, to: problem)
    }

    /// The first step that breaks the rules; nil if the steps are right as far as they go.
    func fault(in solution: SteppedSolution) -> StepFault? {
        var valid = zip(solution.steps, right.steps).prefix { $0 == $1 }.count
        let repair = Array(right.steps[valid...]), shared = valid
        if isCountdown {
            let states = Self.countdown.states(in: solution.text, to: right.problem)
            let missesTarget =
                states.count == right.steps.count && states.last != Self.countdown.states(in: right.text, to: right.problem).last
            valid = states.count - (missesTarget ? 1 : 0)
        }
        return valid < solution.steps.count ? StepFault(solution, place: valid, repair: valid == shared ? repair : []) : nil
    }
}
