import Autodidact
import Randomness
import TaskLibrary
import Texts

/// A writer that gets an answer and writes a problem for it (back-translation, arXiv:2308.06259).
///
/// The answers are the given ones; queries are varied first. A clumsy problem then still has a well-formed answer.
struct BackwardWriter: Sendable {
    /// The most given queries that may become parts of others.
    private static let mostParts = 256

    let writer: ProblemWriter
    private let variation: QueryVariation?

    /// A writer that has learned the given problems from their answers, unless it is a teacher or takes no lessons.
    init(_ settings: WritingSettings, from given: ProblemStream, in workshop: Workshop) async throws {
        let family = workshop.family
        var parts = given
        variation = QueryVariation(of: parts.next(Self.mostParts).distinct, in: family)
        writer = try await ProblemWriter(settings, in: workshop) { _, writer in
            var solved = given
            return try solved.next(settings.lessons).map { problem in
                try Self.request(for: family.knownTurns(for: problem).joined(), seed: problem)
                    .lesson(replying: problem.question.lastMessage, for: writer)
            }
        }
    }

    /// A labelled problem for the answer of each seed, unless its draft is dropped or its answer fails, as a query that finds nothing.
    ///
    /// - Parameter candidates: The drafts for each answer, of which one is kept.
    func problems(like seeds: [Problem], candidates: Int, key: SeedTree) async throws -> [WrittenProblem] {
        let (workshop, answers) = (writer.workshop, writer.answers)
        var solutions: [String] = []
        for (index, seed) in seeds.enumerated() {
            let given = workshop.family.knownTurns(for: seed).joined()
            solutions.append(await variation?.varied(given, of: seed, key: key("vary", index)) ?? given)
        }
        // A model that has had no lessons needs examples of the form.
        let isTaught = writer.trainable != nil, shown = isTaught ? [] : seeds.suffix(writer.settings.examples)
        let examples = shown.map {
            "Answer: \(workshop.family.knownTurns(for: $0).joined())\nProblem: \($0.question.lastMessage.withoutOuterSpace)\n\n"
        }
        let requests = zip(solutions, seeds).map { Self.request(for: $0, seed: $1, after: examples.joined()) }
        let drafts = try await writer.drafts(of: requests, count: candidates, key: key).map { $0.compactMap(\.problem) }
        var problems: [WrittenProblem] = []
        for case (let solution, let draft?) in zip(solutions, try await likeliest(of: drafts, toGive: solutions)) {
            let labelled = await answers.labelled(draft, with: solution, from: .writer)
            await workshop.count("written/unanswered", labelled == nil ? 1 : 0)
            if let labelled { problems.append(labelled) }
        }
        try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
        return problems
    }

    /// Of each group of drafts, the one after which the policy finds the group's solution likeliest; nil for an empty group.
    private func likeliest(of drafts_P: [[WrittenProblem]], toGive solutions: [String]) async throws -> [WrittenProblem?] {
        let groups_P = zip(drafts_P, solutions).map { drafts, solution in drafts.map { (question: $0.question, response: solution) } }
        let logprobs_P = try await writer.workshop.logprobs(ofResponses: groups_P)
        return zip(drafts_P, logprobs_P).map { drafts, logprobs in zip(drafts, logprobs).max { $0.1 < $1.1 }?.0 ?? drafts.first }
    }

    private static func request(for solution: String, seed: Problem, after examples: String = "") -> WritingRequest {
        WritingRequest(prompt: "\(examples)Answer: \(solution)\nWrite a problem that has this answer.\n", seed: seed)
    }
}
