import Autodidact
import Composition
import Foundation
import Reports
import TaskLibrary
import Texts

/// Turns the episodes of the final test into scores, accuracy by label or field, confusions, errors and doubtful given answers.
struct ErrorAnalysis {
    let job: JobTask
    let files: JobFiles
    let measured: FinalTest.Measurement
    /// The name of the model that the improvement began with.
    let startName: String

    private static let mostListed = 20
    private var kind: JobKind { job.job.header.kind }
    /// The improved model's episodes that the verifier could judge.
    private var judged: [Episode] { measured.after.filter { $0.verdict.reward != nil } }

    /// The figures of the result; the caller adds the improvement's names, stages and times.
    func result(beside baselines: Baselines, isChanged: Bool) async -> ImprovementResult {
        let judged = judged, right = judged.map(\.verdict.isCorrect)
        let pairs = zip(measured.before, measured.after).filter { $0.verdict.reward != nil && $1.verdict.reward != nil }
        var result = ImprovementResult(
            after: .init(isChanged ? "improved model" : "unchanged model", right: right),
            before: .init(startName, right: pairs.map(\.0.verdict.isCorrect), improved: pairs.map(\.1.verdict.isCorrect)))
        for (name, respond) in baselines.responders {
            var verdicts: [Bool] = []
            for problem in judged.map(\.problem) {
                verdicts.append(await job.verifier.verdict(on: job.row(of: problem).map(respond) ?? "", for: problem).isCorrect)
            }
            result.baselines.append(.init(name, right: verdicts, improved: right))
        }
        (result.kind, result.measure, result.testRows) = (
            job.job.header.isUnverified == true ? "goals" : kind.rawValue, measure, job.job.answered(.sealed).count
        )
        (result.parts, result.confusions) = partsAndConfusions()
        result.errors = judged.filter { !$0.verdict.isCorrect }.prefix(Self.mostListed).compactMap {
            row(of: $0, remark: $0.verdict.feedback)
        }
        result.suspects = suspects() + baselines.suspects
        result.outcomes = judged.compactMap { episode in
            // The line of a rehearsed row is one of another file.
            job.row(of: episode.problem).flatMap { $0.file == nil ? .init(line: $0.line, isRight: episode.verdict.isCorrect) : nil }
        }
        result.calibrationError = measured.calibration.flatMap { calibration in
            Certainty(probabilities: judged.map { calibration.confidence(ofLogprob: $0.logprob) }, truths: right).calibrationError()
        }
        return result
    }

    /// The scores of a continued improvement on its old and new rows, and on old and new labels; groups without a row are left out.
    func groups(oldLabels: [String], as name: String) -> [ImprovementResult.Group] {
        var tests: [(name: String, holds: (Job.Row) -> Bool)] = [("old rows", { $0.isOld == true }), ("new rows", { $0.isOld != true })]
        let old = Set(oldLabels)
        if !old.isEmpty && !old.isSuperset(of: job.job.header.labels) {
            tests.append(("old labels", { old.contains($0.shownAnswer) }))
            tests.append(("new labels", { !old.contains($0.shownAnswer) }))
        }
        return tests.compactMap { group, holds in
            func isMember(_ episode: Episode) -> Bool { episode.verdict.reward != nil && job.row(of: episode.problem).map(holds) == true }
            let right = measured.after.filter(isMember).map(\.verdict.isCorrect)
            let pairs = zip(measured.before, measured.after).filter { isMember($0) && isMember($1) }
            if right.isEmpty { return nil }
            return ImprovementResult.Group(
                name: group, after: .init("\(group): \(name)", right: right),
                before: .init("\(group): \(startName)", right: pairs.map(\.0.verdict.isCorrect), improved: pairs.map(\.1.verdict.isCorrect))
            )
        }
    }

    private var measure: String {
        if job.job.header.harness != nil { return "one episode for each, decoded greedily" }
        return switch job.responseSpace {
        case .ranking: "right if the model finds the chosen response more likely, per token, than the rejected one"
        case .labels where !measured.isAtEndpoint: "greedy answers, held to the set of labels"
        case .labels, .open: "greedy answers, judged by verifier \(job.job.header.verifierName)"
        }
    }

    private func row(of episode: Episode, remark: String) -> ImprovementResult.Row? {
        job.row(of: episode.problem).map {
            .init(place: files.place(of: $0), prompt: $0.prompt, given: $0.shownAnswer, answered: episode.response, remark: remark)
        }
    }

    /// Rows that the model has not trained on, and answers differently with a probability of nine in ten or more.
    private func suspects() -> [ImprovementResult.Row] {
        guard kind != .preferences, job.job.header.harness == nil, !measured.isAtEndpoint else { return [] }
        let sure = (judged + measured.heldOut).filter { $0.verdict.reward != nil && !$0.verdict.isCorrect && exp($0.logprob) >= 0.9 }
        return sure.sorted { $0.logprob > $1.logprob }.prefix(Self.mostListed / 2).compactMap {
            row(of: $0, remark: "the model has not trained on this row, and gives the other answer \(Figures.percent(exp($0.logprob)))")
        }
    }

    private func partsAndConfusions() -> ([ImprovementResult.Part], [ImprovementResult.Confusion]) {
        var (parts, confusions) = ([String: (n: Int, right: Int)](), [[String]: Int]())
        func count(_ part: String?, isRight: Bool, confusion: @autoclosure () -> [String]) {
            if let part { parts[part] = ((parts[part]?.n ?? 0) + 1, (parts[part]?.right ?? 0) + (isRight ? 1 : 0)) }
            if !isRight { confusions[confusion(), default: 0] += 1 }
        }
        for episode in judged where kind != .preferences {
            let (reference, isRight) = (episode.problem.reference, episode.verdict.isCorrect)
            if job.job.header.harness != nil {
                // The verdict of the rows' verifier follows a quotation of the agent's output.
                let reason = episode.verdict.feedback.replacing(#/^output ending '.*?': /#, with: "")
                let feedback = reason.split(separator: ":").first.map(String.init) ?? "a wrong outcome"
                count(nil, isRight: isRight, confusion: ["the goal", feedback])
            } else if kind == .objects, case .object(let expected)? = JSONValueVerifier.value(in: reference) {
                guard case .object(let answered)? = JSONValueVerifier.value(in: episode.response) else {
                    count(nil, isRight: false, confusion: ["an object", "no valid JSON object"])
                    for field in expected.keys { parts[field] = ((parts[field]?.n ?? 0) + 1, parts[field]?.right ?? 0) }
                    continue
                }
                for field in Set(expected.keys).union(answered.keys) {
                    let error =
                        answered[field] == nil ? "field is missing" : expected[field] == nil ? "field should be absent" : "another value"
                    count(field, isRight: expected[field] == answered[field], confusion: [field, error])
                }
            } else if [.queries, .programs].contains(kind) {
                let feedback = episode.verdict.feedback.split(separator: ":").prefix(2).joined(separator: ":")
                count(nil, isRight: isRight, confusion: [kind == .queries ? "the right rows" : "passed tests", feedback])
            } else {
                let answer = kind == .labels ? episode.response : job.answer(in: episode.response, to: episode.problem.question)
                count(
                    [.labels, .choices].contains(kind) ? reference : nil, isRight: isRight, confusion: [reference, answer ?? "no answer"])
            }
        }
        let ranked = parts.map { ImprovementResult.Part(name: $0, n: $1.n, right: $1.right) }
            .sorted { (Double($0.right) / Double($0.n), $0.name) < (Double($1.right) / Double($1.n), $1.name) }
        let commonest = confusions.map { ImprovementResult.Confusion(expected: $0[0], answered: $0[1], count: $1) }
            .sorted { ($1.count, $0.expected, $0.answered) < ($0.count, $1.expected, $1.answered) }
        return (ranked, Array(commonest.prefix(Self.mostListed / 2)))
    }
}
