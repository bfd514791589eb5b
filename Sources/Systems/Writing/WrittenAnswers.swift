import Autodidact
import Randomness
import TaskLibrary

/// A written problem with its label, and the responses from which the label was found.
struct AnsweredProblem: Sendable {
    let problem: WrittenProblem
    let attempts: [Attempt]
    /// Whether each attempt agrees with the label.
    let agrees: [Bool]

    /// The share of the attempts that agree with the label.
    var agreement: Double { Double(agrees.count { $0 }) / Double(max(1, agrees.count)) }
}

/// The labelling of written problems, and the judging of responses by their labels.
struct WrittenAnswers: Sendable {
    private let family: any TaskFamily
    private let rows: (any ReferenceWriter)?
    /// The given references if written problems inherit a database or a rubric from them; otherwise empty.
    private let seedReferences: [Problem.ID: String]

    /// Whether a program can tell right responses to a written problem without an answer.
    let hasProgram: Bool
    /// The workshop whose limit on unscorable verdicts applies.
    private var workshop: Workshop?

    init(for family: any TaskFamily) {
        let rows = family.innermost as? any ReferenceWriter
        self.family = family
        self.rows = rows
        if let rows, rows.rowVerifier is SQLVerifier || rows.rowVerifier is JudgeRowVerifier {
            seedReferences = rows.referencesByID()
        } else {
            seedReferences = [:]
        }
        let readsPrompts =
            family.isGenerated && family.searchedProblems(levels: []).prefix(1).contains { family.problem(asking: $0.prompt) != nil }
        hasProgram = rows?.judgesWithoutAnswer ?? (family.questionCheck != nil || readsPrompts)
    }

    /// The same for a workshop's task; failures of its verifier count towards the run's limit.
    init(in workshop: Workshop) {
        self.init(for: workshop.family)
        self.workshop = workshop
    }

    /// The verdict on a response by the label of its problem; unscorable without a label.
    func verdict(on response: String, for written: WrittenProblem) async -> Verdict {
        guard let label = written.label else { return .unscorable(reason: "written problem \(written.id) has no answer") }
        if label.reference == nil, label.source == .program { return await programVerdict(on: response, for: written) }
        let seedReference = seedReferences[written.seed]
        if let reference = label.reference ?? rows?.reference(from: label.solution, to: written, seedReference: seedReference)?.text {
            let verdict = await family.verifier.verdict(on: response, for: Problem(written.question, reference: reference))
            // If a solution cannot be judged by itself, as a query that does not run, the fault is its own.
            return response == label.solution ? verdict : await counted(verdict)
        }
        return family.answer(in: response, to: written.question) == label.answer ? .correct : .wrong("the answer differs from the label")
    }

    /// The problem with a given solution as its label; nil if that states no answer, or none of the task's labels.
    ///
    /// Nil too if the solution fails its own verdict, as a query that finds nothing does.
    func labelled(_ written: WrittenProblem, with solution: String, from source: WrittenProblem.Source) async -> WrittenProblem? {
        guard let answer = family.answer(in: solution, to: written.question) else { return nil }
        if rows?.rowVerifier is LabelVerifier, case let labels = family.choices(in: written.question), !labels.isEmpty,
            !labels.contains(where: { family.answer(in: $0, to: written.question) == answer })
        {
            return nil
        }
        var problem = written
        problem.label = WrittenProblem.Label(solution: solution, answer: answer, source: source)
        problem.label?.fields = rows?.reference(from: solution, to: written, seedReference: seedReferences[written.seed])?.fields ?? [:]
        return await verdict(on: solution, for: problem).isCorrect ? problem : nil
    }

    /// The problem with the label that most of the attempts agree with; nil if there is none, or a vote is tied or too weak.
    ///
    /// The task's verifier decides whether two responses agree, so queries agree if they return the same rows.
    func answered(_ written: WrittenProblem, by attempts: [Attempt], as settings: WritingSettings) async -> AnsweredProblem? {
        let isByProgram = settings.answering == .program || settings.answering == .auto && hasProgram
        let responses = attempts.map { $0.stopReason == .length ? nil : $0.response }
        var candidates: [AnsweredProblem] = [], tried: Set<String> = []
        for case (let index, let solution?) in responses.enumerated() where !candidates.contains(where: { $0.agrees[index] }) {
            guard tried.insert(solution).inserted,
                let problem = await labelled(written, with: solution, from: isByProgram ? .program : .majority)
            else { continue }
            var verdicts: [String: Bool] = [solution: true]
            for case let response? in responses where verdicts[response] == nil {
                verdicts[response] = await verdict(on: response, for: problem).isCorrect
            }
            candidates.append(
                AnsweredProblem(problem: problem, attempts: attempts, agrees: responses.map { $0.flatMap { verdicts[$0] } ?? false }))
            if isByProgram { return candidates[0] }
        }
        guard let best = candidates.max(by: { $0.agreement < $1.agreement }), best.agreement >= settings.leastAgreement,
            best.agrees.count(where: \.self) >= min(2, attempts.count),
            candidates.count(where: { $0.agreement == best.agreement }) == 1
        else { return nil }
        var problem = best.problem
        problem.label?.agreement = best.agreement
        return AnsweredProblem(problem: problem, attempts: attempts, agrees: best.agrees)
    }

    private func programVerdict(on response: String, for written: WrittenProblem) async -> Verdict {
        let question = written.question
        if rows?.rowVerifier is JudgeRowVerifier {
            let rubric = seedReferences[written.seed].flatMap { JudgeReference($0)?.rubric }
            return await counted(
                family.verifier.verdict(on: response, for: Problem(question, reference: JudgeReference(rubric: rubric).text)))
        }
        if let verdict = await family.questionCheck?.verdict(on: response, to: question) { return verdict }
        return await counted(family.verifier.verdict(on: response, for: read(question) ?? Problem(unanswered: question)))
    }

    private func counted(_ verdict: Verdict) async -> Verdict {
        await workshop?.note(verdict)
        return verdict
    }

    /// The problem that a task which generates its problems reads in a question.
    private func read(_ question: Question) -> Problem? { family.isGenerated ? family.problem(asking: question.prompt) : nil }
}

extension ProblemWriter {
    /// The problems that get a label from sampled responses; the others are counted as `written/unanswered`.
    ///
    /// - Parameters:
    ///   - passages: The text that the solver reads before a problem, by the problem's id; the policy later learns without it.
    ///   - solver: The model that responds; if nil, the teacher if it writes, else the policy.
    func answered(
        _ problems: [WrittenProblem], reading passages: [Problem.ID: String] = [:], samples: Int, temperature: Float,
        by solver: (any Policy)? = nil
    ) async throws -> [AnsweredProblem] {
        let questions = problems.map { problem in
            passages[problem.id].map { passage in
                Problem(unanswered: problem.question).changingLastMessage { "Text:\n\(passage)\n\n\($0)" }.question
            }
                ?? problem.question
        }
        let groups = try await workshop.attempts(
            as: "solver", by: solver ?? (settings.writer == .teacher ? policy : nil), at: questions,
            samplesPerQuestion: samples, options: workshop.sampling(temperature: temperature))
        let found = try await WrittenAnswers.judging(Array(zip(problems, groups))) { [answers, settings] in
            await answers.answered($0.0, by: $0.1, as: settings)
        }.compactMap(\.self)
        await workshop.count("written/unanswered", problems.count - found.count)
        return found
    }
}

extension WrittenProblem {
    /// The problem with its solution in a policy's own tokens; nil without a label.
    func lesson(for policy: any Policy) throws -> TrainingExample? {
        try label.map { try TrainingExample(answering: question, with: $0.solution, for: policy) }
    }

    /// The problem as the seed of a rewrite; it has the id of its given ancestor, whose row's database all descendants share.
    func asSeed(in split: Split) -> Problem {
        Problem(
            id: seed, task: question.task, prompt: question.prompt, conversation: question.conversation, reference: "",
            level: question.level, split: split)
    }
}
