// Answers that are only the references of a user's program.

import Autodidact
import Randomness
import TaskLibrary

extension PreparedJob {
    /// The responses that a program, which may be slow, is asked about: at first, if it accepts some, and if it rejects some too.
    private static let triedResponses = (first: 8, sample: 32, most: 2_000)

    /// Keeps the answers that the user's program rejects as responses from being learned: they are only its references.
    ///
    /// - Throws: `CancellationError`.
    package mutating func unlearnReferences(host: ProgramHost) async throws {
        guard let name = job.header.verifier, job.header.hasVerifierProgram, job.header.harness == nil,
            job.header.kind.traits.hasPlainAnswers
        else { return }
        // A column `solution` holds responses for an executable, but TRL's functions take their reference from it.
        let isFunction = ProgramName(name).isRewardFunction
        let hasReferences = isFunction || (job.header.columns.answer ?? job.header.columns.impliedAnswer) != "solution"
        let verifier = try task(host: host).family.verifier
        // Bare answers and solutions are judged apart, since a file may have rows of both sorts.
        for areAnswers in [true, false] {
            let rows = job.rows
            let group = rows.indices.filter { rows[$0].response != nil && rows[$0].isAnswerAlone == areAnswers }
            // The trial of the verifier, which follows, reports a program that gives no verdict.
            guard let verdicts = try await acceptance(of: group, by: verifier, host: host) else { return }
            let rejected = group.filter { verdicts[$0] == false }
            guard let first = rejected.first else { continue }
            let areMost = 2 * rejected.count > verdicts.count
            // An executable that rejects most solutions is an error, which that trial reports too.
            if areMost && !isFunction && !(areAnswers && hasReferences) { continue }
            let sort = (verdicts.count < group.count ? "sampled " : "") + (areAnswers ? "answers" : "solutions")
            withdrawResponses(
                at: areMost ? group.filter { verdicts[$0] != true } : rejected, keepsLabels: !(areMost && areAnswers),
                note:
                    "the verifier rejects \(rejected.count) of \(verdicts.count) \(sort) as responses "
                    + "(\(files.place(of: rows[first]))), so the model does not learn them, and practises their rows; to teach "
                    + "responses, write ones that it accepts into a column 'solution'")
        }
        practiseBareAnswers()
    }

    /// Keeps the answers of rows without a solution from being learned, since they would teach the model to skip the others' steps.
    private mutating func practiseBareAnswers() {
        let rows = job.rows
        let bare = rows.indices.filter { rows[$0].response != nil && rows[$0].isAnswerAlone }
        guard job.header.hasCheckedSolutions, job.header.labels.isEmpty,
            let note = Job.practiceNote(unsolved: bare.count, besides: rows.count(where: \.hasSolution), column: "solution")
        else { return }
        withdrawResponses(at: bare, keepsLabels: true, note: note)
    }

    /// Whether the program accepts the responses of some rows, by their indices; nil if it gives no verdict on one.
    ///
    /// A sample stands for all rows if its verdicts agree.
    private func acceptance(of group: [Int], by verifier: any Verifier, host: ProgramHost) async throws -> [Int: Bool]? {
        var found: [Int: Bool] = [:]
        let limits = Self.triedResponses
        for count in [limits.first, limits.sample, limits.most] {
            for index in group.drawn(count, key: SeedTree(root: 0)("tried answers")) where found[index] == nil {
                try Task.checkCancellation()
                let (response, problem) = (job.rows[index].shownAnswer, job.problem(of: job.rows[index]))
                let verdict =
                    found.isEmpty
                    ? await FirstVerdict.awaited(tell: host.environment.notify) { await verifier.verdict(on: response, for: problem) }
                    : await verifier.verdict(on: response, for: problem)
                guard verdict.reward != nil else { return nil }
                found[index] = verdict.isCorrect
            }
            if !found.values.contains(true) || count == limits.sample && !found.values.contains(false) { break }
        }
        return found
    }
}
