import Autodidact
package import TaskLibrary
import Texts

/// A verifier's verdicts on the known solutions of a file, and on blank responses to rows without a solution.
package struct KnownSolutions: Sendable {
    /// The number of solutions that were tried.
    package private(set) var tried = 0
    /// How many of these are accepted.
    package private(set) var accepted = 0
    /// The first rejected solution, with the verifier's feedback.
    package private(set) var refused: (line: Int, feedback: String)?
    /// The first that could not be judged, and why.
    package private(set) var unjudged: (line: Int, reason: String)?
    /// The first row that accepts a blank response.
    package private(set) var acceptsNothing: Int?
    /// The lines of all that are not accepted.
    package private(set) var refusedLines: [Int] = []
    /// The rows whose solutions do not finish within the limits of the sandbox, if they are few; a run leaves them out.
    private(set) var unfinished: [(line: Int, id: Problem.ID, feedback: String)] = []
    /// The first row without a solution for which no response can be right, and why.
    package private(set) var acceptsNone: (line: Int, reason: String)?
    /// The number of rows without a solution that accept a response generated from their pattern or schema.
    package private(set) var examples = 0
    /// The first such response.
    package private(set) var example: (line: Int, response: String)?

    /// A response to try.
    private struct Trial {
        let line: Int
        let problem: Problem
        let response: String
        var isBlank = false
    }

    /// The verdicts that are requested at once: as many as a verifier runs processes.
    private static let together = 4
    /// The solutions for each one that may be left out because it does not finish.
    private static let rowsOfUnfinished = 50
    /// The most answers that a model is asked about, spread over the file, all at once.
    private static let askedOfJudge = 64
    /// The most answers that a user's own program is asked about.
    private static let askedOfCommand = 16

    /// Tries every solution of a task, or a sample if a model or program judges; stops early if the calling task is cancelled.
    package init(of task: JSONLTask) async {
        let known = Self.trials(of: task)
        let judge = task.rowVerifier.card.judge, isJudge = judge == .model
        // Rules judge a response in less time than a task takes to start.
        let each = judge == .rules && !task.rowVerifier.card.startsProcesses ? 256 : 1
        let (together, verifier) = (each * (isJudge ? Self.askedOfJudge : Self.together), task.verifier)
        let work = LongWork("trying the file's answers", of: known.count, "answers", isCountedBelow: false)
        defer { work.end() }
        for start in stride(from: 0, to: known.count, by: together) {
            if Task.isCancelled { return }
            let part = Array(known[start..<min(start + together, known.count)])
            let verdicts = await withTaskGroup(of: [Int: Verdict].self) { group in
                for first in stride(from: 0, to: part.count, by: each) {
                    group.addTask {
                        var found: [Int: Verdict] = [:]
                        for place in first..<min(first + each, part.count) where !Task.isCancelled {
                            found[place] = await verifier.verdict(on: part[place].response, for: part[place].problem)
                        }
                        return found
                    }
                }
                return await group.reduce(into: [Int: Verdict]()) { $0.merge($1) { first, _ in first } }
            }
            work.advance(by: part.count)
            for (place, row) in part.enumerated() {
                guard let verdict = verdicts[place] else { continue }
                let line = row.line
                // A run tolerates a judge that sometimes gives no verdict; one that never does fails on the blank response too.
                if verdict.reward == nil && (row.isBlank || !isJudge) {
                    if unjudged == nil { unjudged = (line, verdict.feedback) }
                    continue
                }
                if row.isBlank {
                    // A user's own program may accept blank responses.
                    if verdict.isCorrect && judge != .program && acceptsNothing == nil { acceptsNothing = line }
                    continue
                }
                tried += 1
                if verdict.isCorrect {
                    accepted += 1
                } else if task.rowVerifier is PythonTestsVerifier, Self.isUnfinished(verdict) {
                    unfinished.append((line: line, id: row.problem.id, feedback: verdict.feedback))
                } else {
                    if refused == nil { refused = (line, verdict.feedback) }
                    refusedLines.append(line)
                }
            }
        }
        // Many such rows more likely show a fault of the file or of the machine.
        if let first = unfinished.first, unfinished.count > max(1, tried / Self.rowsOfUnfinished) {
            if refused == nil { refused = (first.line, first.feedback) }
            refusedLines = (refusedLines + unfinished.map(\.line)).sorted()
            unfinished = []
        }
        await makeUp(for: task)
    }

    /// Whether a program ran out of time; the sandbox ends one that has used up its processor time.
    private static func isUnfinished(_ verdict: Verdict) -> Bool {
        ["the program takes longer", "the tests take longer", "the program ends in call", "the program ends while"].contains {
            verdict.feedback.hasPrefix($0)
        }
    }

    /// The note on the rows whose solutions do not finish; nil if there are none.
    ///
    /// - Parameter areKept: Whether the rows are a job's, which tolerates some wrong solutions.
    func note(of task: JSONLTask, areKept: Bool = false) -> String? {
        unfinished.first.map {
            "\(counted(unfinished.count, "row")) \(areKept ? "kept" : "left out") whose solution does not finish within the limits "
                + "of the sandbox (\(task.place(of: $0.line)): \($0.feedback.shown))"
        }
    }

    /// A note if a user's program rejects the answers of rows without a solution as responses, while other rows have one.
    static func noteOnReferences(of task: JSONLTask) async -> String? {
        // Without any solution, the answers have been tried in their place.
        guard task.rowVerifier.card.judge == .program, task.problems.contains(where: { task.solution(to: $0.problem) != nil }) else {
            return nil
        }
        let bare = task.problems.compactMap { line, problem -> Trial? in
            if problem.reference.isEmpty || task.solution(to: problem) != nil { return nil }
            return Trial(line: line, problem: problem, response: problem.reference)
        }
        let tried = spread(bare, most: askedOfCommand)
        var rejected: [Int] = []
        for trial in tried where !Task.isCancelled {
            let verdict = await task.verifier.verdict(on: trial.response, for: trial.problem)
            if verdict.reward != nil && !verdict.isCorrect { rejected.append(trial.line) }
        }
        return rejected.first.map {
            "the verifier rejects \(rejected.count) of \(counted(tried.count, "sampled answer")) as responses (\(task.place(of: $0))), "
                + "so they are only its references, and the model does not learn them"
        }
    }

    /// Generates and tries responses for rows that have no solution.
    private mutating func makeUp(for task: JSONLTask) async {
        // Many rows have one pattern or schema.
        var known: [String: (responses: AcceptedResponses, isConfirmed: Bool)] = [:]
        let open = task.problems.filter { task.solution(to: $0.problem) == nil }
        let work = LongWork("looking for responses that rows accept", of: open.count, "rows")
        defer { work.end() }
        for (line, problem) in open {
            if Task.isCancelled { return }
            work.advance(by: 1)
            if known[problem.reference] == nil {
                let accepted = task.rowVerifier.accepted(for: problem)
                let isConfirmed =
                    if case .example(let response) = accepted {
                        await task.verifier.verdict(on: response, for: problem).isCorrect
                    } else {
                        false
                    }
                known[problem.reference] = (accepted, isConfirmed)
            }
            switch known[problem.reference] {
            case nil, (.unknown, _)?: continue
            case (.none(let reason), _)?: if acceptsNone == nil { acceptsNone = (line, reason) }
            case (.example(let response), let isConfirmed)?:
                guard isConfirmed else { continue }
                examples += 1
                if example == nil { example = (line, response) }
            }
        }
    }

    /// Some of the trials, from all over the file.
    private static func spread(_ trials: [Trial], most: Int) -> [Trial] {
        stride(from: 0, to: trials.count, by: max(1, (trials.count + most - 1) / most)).map { trials[$0] }
    }

    /// The reason why a run on the task would be worthless; nil if there is none.
    package func refusal(of task: JSONLTask) -> String? {
        let (verifier, card) = (task.rowVerifier.name, task.rowVerifier.card)
        if let unjudged {
            return "\(task.place(of: unjudged.line)): verifier \(verifier) could not judge a response to the row: "
                + unjudged.reason.shown
        }
        if let line = acceptsNothing { return "\(task.place(of: line)): \(card.acceptsNothing)" }
        if let (line, reason) = acceptsNone {
            return "\(task.place(of: line)): no response can be right: \(reason); fix it, and state a response that is to be right in "
                + "field '\(card.solution)' to have it tried"
        }
        guard let refused else { return nil }
        if card.judge == .model {
            // Any judge errs now and then, and a trained one knows whole responses, not bare answers.
            if accepted * 2 >= tried || task.verifier is TrainedJudgeVerifier { return nil }
            return "\(task.place(of: refused.line)): verifier \(verifier) accepts only \(accepted) of "
                + "\(counted(tried, "answer")) that must be right (not that of this row: \(refused.feedback.shown)); state "
                + "in a rubric what makes a response correct, or name another judge"
        }
        let none = accepted == 0 ? "accepts none of \(counted(tried, "known answer")), so that nothing may be right" : nil
        if card.judge == .program {
            // A reward function usually takes these texts for references, and asks for a response of another form.
            if ProgramName(task.rowVerifier.name).isRewardFunction { return nil }
            // A user's program may demand more than the bare answer, so it is faulty only if it accepts nothing.
            let said = refused.feedback.isEmpty ? "" : " (of this row it says: \(refused.feedback.shown))"
            return none.map {
                "\(task.place(of: refused.line)): verifier \(verifier) \($0)\(said); fix it, or state responses that are right in "
                    + "the rows' field 'solution'"
            }
        }
        let (count, what) = (tried - accepted, card.solution)
        return "\(task.place(of: refused.line)): verifier \(verifier) refuses the \(what) of the row "
            + "(\(refused.feedback.shown)); correct it, or its reference"
            + (count > 1 ? " (and \(counted(count - 1, "other \(task.unit)")) with such a \(what))" : "")
            + (count > 1 ? none.map { "; it \($0)" } ?? "" : "")
    }

    private static func trials(of task: JSONLTask) -> [Trial] {
        let solved = task.problems.compactMap { line, problem in
            task.solution(to: problem).map { Trial(line: line, problem: problem, response: $0) }
        }
        func blank(_ row: (line: Int, problem: Problem)) -> Trial? {
            task.blank(for: row.problem).map { Trial(line: row.line, problem: row.problem, response: $0, isBlank: true) }
        }
        let judge = task.rowVerifier.card.judge
        if judge == .model {
            return spread(solved, most: askedOfJudge) + task.problems.prefix(1).compactMap(blank)
        }
        if judge == .program {
            let answered = task.problems.compactMap { line, problem in
                problem.reference.isEmpty ? nil : Trial(line: line, problem: problem, response: problem.reference)
            }
            return spread(solved.isEmpty ? answered : solved, most: askedOfCommand) + task.problems.prefix(1).compactMap(blank)
        }
        return solved + task.problems.lazy.filter { task.solution(to: $0.problem) == nil }.compactMap(blank)
    }
}
