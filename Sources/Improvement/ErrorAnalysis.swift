import Autodidact
import Composition
import Reports
import TaskLibrary

/// Turns the episodes of the final test into scores, accuracy by label or field, confusions, errors and doubtful given answers.
struct ErrorAnalysis {
    let job: JobTask
    let files: JobFiles
    let measured: FinalTest.Measurement
    /// The name of the model that the improvement began with.
    let startName: String
    private let scoring: JobScoring
    /// The improved model's answers.
    private let answers: [JobScoring.Answer]
    /// The answers of the start that got a verdict, each with that of the improved model.
    private let pairs: [(before: JobScoring.Answer, after: JobScoring.Answer)]

    init(job: JobTask, files: JobFiles, measured: FinalTest.Measurement, startName: String) {
        let scoring = JobScoring(job.job.header)
        let answers = measured.after.map { scoring.answer(in: $0) }
        self.job = job
        self.files = files
        self.measured = measured
        self.startName = startName
        self.scoring = scoring
        self.answers = answers
        pairs = zip(measured.before, answers).filter { $0.0.verdict.reward != nil }.map { (before: scoring.answer(in: $0.0), after: $0.1) }
    }

    private static let mostListed = 20
    private var winner: Finalist { measured.winner }
    private var kind: JobKind { job.job.header.kind }
    /// The improved model's episodes; those without a verdict count as wrong.
    private var judged: [Episode] { measured.after }
    /// Whether the probability of a response says anything about its being right.
    private var hasConfidence: Bool { !kind.traits.isGraded && (winner.isLanguageModel || job.job.header.codec?.kind != .score) }

    /// The figures of the result; the caller adds the improvement's names, stages and times.
    func result(beside baselines: Baselines, isChanged: Bool) async -> ImprovementResult {
        let judged = judged, right = judged.map(\.verdict.isCorrect)
        var result = ImprovementResult(
            after: scoring.score(isChanged ? "improved model" : "unchanged model", of: answers),
            before: scoring.score(startName, of: pairs.map(\.before), improved: pairs.map(\.after)))
        for (name, respond) in baselines.responders {
            let own = await scoring.answers(by: respond, to: judged.map(\.problem), of: job)
            // A second model of the winner's own kind would differ from it only by chance.
            result.baselines.append(scoring.score(name, of: name == winner.name ? answers : own, improved: answers))
        }
        if measured.before.isEmpty && !result.baselines.isEmpty { result.before = result.baselines.removeFirst() }
        result.primaryMeasure = scoring.primary?.key
        result.settleClaim(rivals: baselines.trivial)
        (result.kind, result.measure, result.testRows) = (
            job.job.header.isUnverified == true ? "goals" : kind.rawValue, measure, job.job.answered(.sealed).count
        )
        (result.parts, result.confusions) = partsAndConfusions()
        var wrong = judged.filter { !$0.verdict.isCorrect }
        if scoring.primary != nil { wrong.sort { ($0.verdict.reward ?? 0) < ($1.verdict.reward ?? 0) } }
        result.errors = wrong.prefix(Self.mostListed).compactMap {
            row(of: $0, remark: $0.verdict.feedback)
        }
        result.suspects = suspects() + baselines.suspects
        result.outcomes = judged.compactMap { episode in
            // The line of a rehearsed row is one of another file.
            job.row(of: episode.problem).flatMap { $0.file == nil ? .init(line: $0.line, isRight: episode.verdict.isCorrect) : nil }
        }
        result.calibrationError = measured.calibration.flatMap { $0.error(on: judged) }
        if !winner.isLanguageModel && hasConfidence {
            result.calibrationError = Certainty(probabilities: judged.map(probability), truths: right).calibrationError()
        }
        return result
    }

    /// The gain from self-teaching; nil if no stage of it ran, and the rows give no occasion for it.
    func selfTeaching(in stages: [ImprovementResult.Stage]) -> ImprovementResult.SelfTeaching? {
        let hasRun = stages.contains(where: \.isSelfTeaching)
        let unanswered = job.job.rows.count { $0.split == .train && $0.response == nil }
        guard hasRun || unanswered >= Job.fewestIncomplete && !stages.contains(where: \.writesNotes) else { return nil }
        let earlier = measured.givenAlone.map { scoring.answer(in: $0) }
        let score =
            earlier.isEmpty ? nil : scoring.score("given answers alone", of: earlier, improved: Array(answers.prefix(earlier.count)))
        return ImprovementResult.SelfTeaching(givenAlone: score)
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
            let members = answers.filter { job.row(of: $0.problem).map(holds) == true }
            let paired = pairs.filter { job.row(of: $0.after.problem).map(holds) == true }
            if members.isEmpty { return nil }
            return ImprovementResult.Group(
                name: group, after: scoring.score("\(group): \(name)", of: members),
                before: scoring.score("\(group): \(startName)", of: paired.map(\.before), improved: paired.map(\.after)))
        }
    }

    private var measure: String {
        if job.job.header.harness != nil { return "one episode for each, decoded greedily" }
        if !winner.isLanguageModel { return "answers of the \(winner.name), judged by verifier \(job.job.header.verifierName)" }
        return switch job.responseSpace {
        case .ranking: "right if the model finds the chosen response more likely, per token, than the rejected one"
        case .labels where !winner.isAtEndpoint: "greedy answers, held to the set of labels"
        case .labels, .open: "greedy answers, judged by verifier \(job.job.header.verifierName)"
        }
    }

    private func row(of episode: Episode, remark: String) -> ImprovementResult.Row? {
        job.row(of: episode.problem).map {
            .init(place: files.place(of: $0), prompt: $0.prompt, given: $0.shownAnswer, answered: episode.response, remark: remark)
        }
    }

    /// The model's own probability of its answer in an episode; 0 if it gave none.
    private func probability(of episode: Episode) -> Double { measured.answers[episode.problem.id]?.probability ?? 0 }

    /// Rows that the model has not trained on, and answers differently with a probability of nine in ten or more.
    private func suspects() -> [ImprovementResult.Row] {
        guard kind != .preferences, hasConfidence, job.job.header.harness == nil, !winner.isAtEndpoint else { return [] }
        let sure = (judged + measured.heldOut).filter { $0.verdict.reward != nil && !$0.verdict.isCorrect && probability(of: $0) >= 0.9 }
        return sure.sorted { probability(of: $0) > probability(of: $1) }.prefix(Self.mostListed / 2).compactMap {
            row(of: $0, remark: "the model has not trained on this row, and gives the other answer \(Figures.percent(probability(of: $0)))")
        }
    }

    private func partsAndConfusions() -> ([ImprovementResult.Part], [ImprovementResult.Confusion]) {
        var (parts, confusions) = ([String: (n: Int, right: Int)](), [[String]: Int]())
        for part in judged.flatMap(job.parts) {
            if let name = part.name { parts[name] = ((parts[name]?.n ?? 0) + 1, (parts[name]?.right ?? 0) + (part.isRight ? 1 : 0)) }
            if !part.isRight, let confusion = part.confusion { confusions[confusion, default: 0] += 1 }
        }
        func order(_ part: ImprovementResult.Part) -> (Double, String) { (Double(part.right) / Double(part.n), part.name) }
        let ranked = parts.map { ImprovementResult.Part(name: $0, n: $1.n, right: $1.right) }.sorted { order($0) < order($1) }
        let commonest = confusions.map { ImprovementResult.Confusion(expected: $0[0], answered: $0[1], count: $1) }
            .sorted { ($1.count, $0.expected, $0.answered) < ($0.count, $1.expected, $1.answered) }
        return (ranked, Array(commonest.prefix(Self.mostListed / 2)))
    }
}
