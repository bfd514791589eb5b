package import Autodidact
import Texts

/// A source of repairs for responses that fail a check, which knows no reference answer.
package struct ResponseRepairs: Sendable {
    /// A function that returns whole responses, the most promising first, and throws `HarnessError` if it fails on this response.
    package typealias Proposal = @Sendable (_ response: String, _ question: Question, _ fault: String) async throws -> [String]

    /// Its name in traces.
    let name: String
    let propose: Proposal

    /// A source with its name.
    package init(_ name: String, propose: @escaping Proposal) { (self.name, self.propose) = (name, propose) }
}

/// A solver that tries repairs on a failed response before it asks the model again (arXiv:2309.15806, §3).
///
/// A repair costs no tokens, and is the answer only if it passes the check.
struct RepairSearch: Solver {
    /// A check by a program.
    let check: ResponseCheck<FromQuestion>
    let repairs: ResponseRepairs
    /// The most repairs that are checked for a response.
    var mostRepairs = 16
    /// The number of attempts in a row that see the last response and its fault, before one starts afresh.
    var corrections = 5
    /// Gets a warning for each call in which the source of repairs failed.
    var warn: @Sendable (String) -> Void = { _ in }

    var name: String { "repairs checked by \(check.name)" }

    /// The outcome of repairing one response.
    private struct Trial: Sendable {
        var steps: [SolvingStep] = []
        var passed: (response: String, score: Double)?
        var failure: String?
    }

    /// The first response or repair that passes, or else the best response by the check; the confidence is the check's.
    func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution] {
        var drafts = try means.begin(questions)
        var orders = drafts.indices.map { DraftOrder(place: $0) }
        // The trials of each question, by the number of their response.
        var (trials, corrected) = (questions.map { _ in [Int: Trial]() }, questions.map { _ in 0 })
        while !orders.isEmpty {
            try await means.write(orders, to: &drafts)
            try await means.check(orders, by: check, in: &drafts)
            let open = orders.map(\.place).filter { !drafts[$0].isSettled }
            try await withThrowingTaskGroup(of: (place: Int, trial: Trial?).self) { tasks in
                for place in open {
                    tasks.addTask { [all = drafts[place].all] in (place, try await trial(ofLastIn: all, to: questions[place])) }
                }
                for try await (place, trial) in tasks { trials[place][drafts[place].all.count] = trial }
            }
            orders = try open.filter { trials[$0][drafts[$0].all.count]?.passed == nil }.compactMap { place in
                let last = drafts[place].all.count - 1
                if corrected[place] < corrections, let fault = drafts[place].all[last].finding?.fault,
                    let again = try means.again(
                        at: place, showing: [last], in: drafts, remark: { _ in FeedbackPrompts.correction(of: fault) })
                {
                    corrected[place] += 1
                    return again
                }
                corrected[place] = 0
                let afresh = DraftOrder(place: place)
                return means.allows(afresh, in: drafts) ? afresh : nil
            }
        }
        report(trials.flatMap { $0.sorted { $0.key < $1.key }.map(\.value) })
        return try questions.indices.map { try solution(to: questions[$0], from: drafts[$0], trials[$0], for: means.policy) }
    }

    /// Checks the repairs of the last response in order, up to the first that passes; nil if there is nothing to repair.
    private func trial(ofLastIn drafts: [Drafts.Draft], to question: Question) async throws -> Trial? {
        guard let draft = drafts.last, let fault = draft.finding?.fault, let said = JudgedResponse(draft.response)?.text else { return nil }
        var (trial, seen) = (Trial(), Set([said]))
        func note(_ judge: String, _ chance: Double, _ fault: String) {
            trial.steps.append(.checked(draft: drafts.count, by: judge, chance: chance, fault: fault))
        }
        let proposed: [String]
        do { proposed = try await repairs.propose(said, question, fault) } catch let error as HarnessError {
            note("\(check.name), unrepaired", draft.finding?.chance ?? 0, error.description)
            trial.failure = error.description
            return trial
        }
        for (index, repair) in proposed.filter({ seen.insert($0).inserted }).prefix(mostRepairs).enumerated() {
            let verdict = await check.verdict(on: repair, to: question)
            try Task.checkCancellation()
            guard let verdict, let score = verdict.reward else {
                trial.failure = "a repair could not be checked: \(verdict?.feedback ?? "the check is no program")"
                note("\(check.name), unrepaired", draft.finding?.chance ?? 0, trial.failure ?? "")
                continue
            }
            note("\(check.name), after repair \(index + 1)", score, verdict.isCorrect ? "" : verdict.feedback)
            guard verdict.isCorrect else { continue }
            trial.steps.append(.recalled(source: "repair \(index + 1) by \(repairs.name)"))
            trial.passed = (repair, score)
            break
        }
        return trial
    }

    private func report(_ trials: [Trial]) {
        let failures = trials.compactMap(\.failure)
        guard let first = failures.first else { return }
        warn("warning: repairing failed for \(failures.count) of \(counted(trials.count, "response")); the first time, \(first)")
    }

    private func solution(to question: Question, from drafts: Drafts, _ trials: [Int: Trial], for policy: any Policy) throws -> Solution {
        let own = drafts.bestSolution, last = drafts.all.count
        let trace = own.trace.flatMap { step in
            if case .checked(let draft, _, _, _) = step { [step] + (trials[draft]?.steps ?? []) } else { [step] }
        }
        guard let passed = trials[last]?.passed else {
            return Solution(
                response: own.response, completion: own.completion, confidence: own.confidence, tokens: own.tokens, trace: trace)
        }
        return try Solution(
            composing: passed.response, to: question, for: policy, confidence: passed.score, tokens: own.tokens,
            trace: trace.dropLast() + [last == 1 ? .kept(draft: 1) : .changed(from: 1, to: last)])
    }
}
