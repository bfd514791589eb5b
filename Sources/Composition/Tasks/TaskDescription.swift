public import Autodidact
import Randomness
import TaskLibrary

/// A built-in task with a solved example of each level, as `autodidact tasks show` prints it.
public struct TaskDescription: Sendable, Encodable {
    /// The task's card.
    public let task: TaskCard
    /// The version of its verifier.
    public let verifier: String
    /// One example of each level.
    public let examples: [Example]

    /// A problem with its reference solution.
    public struct Example: Sendable, Encodable {
        /// Its level.
        public let level: Int
        /// The task's own measure of its difficulty.
        public let difficulty: Double
        /// Its prompt.
        public let prompt: String
        /// The reference solution.
        public let response: String
        /// Whether the verifier accepts the solution.
        public let isCorrect: Bool
        /// `correct`, or the verifier's feedback.
        public let verdict: String
    }

    /// Describes the built-in task with this slug.
    ///
    /// - Parameter isUnconfined: Whether the examples of a programming task are verified without a sandbox.
    /// - Throws: `UnknownTask`, `SandboxError`, or `BadInput` if `isUnconfined` has no effect.
    public init(of slug: String, isUnconfined: Bool = false, environment: RunEnvironment = RunEnvironment()) async throws {
        self = try await ProgramHost.with(isUnconfined ? .none : .sandbox, in: environment) { programs in
            let family = try programs.family(named: slug)
            try await programs.prepare()
            return await TaskDescription(family)
        }
    }

    private init(_ family: any ProceduralFamily) async {
        task = family.card
        verifier = family.verifier.version
        var examples: [Example] = []
        for level in family.card.levels.map(\.number) {
            var stream = ProblemStream(family, split: .train, levels: [level], key: SeedTree(root: 1)("example", level))
            for problem in stream.next(1) {
                let response = family.oracleResponse(for: problem)
                let verdict = await family.verifier.verdict(on: response, for: problem)
                examples.append(
                    Example(
                        level: level, difficulty: family.difficulty(of: problem), prompt: problem.prompt, response: response,
                        isCorrect: verdict.isCorrect,
                        verdict: verdict.isCorrect ? "correct" : verdict.feedback))
            }
        }
        self.examples = examples
    }
}

/// A problem of a built-in task, as a row of a task file.
public struct ProblemRow: Sendable, Encodable {
    /// The prompt.
    public let prompt: String
    /// A correct answer; there may be others.
    public let answer: String
    /// The level.
    public let level: Int

    /// The first training problems of a built-in task; they are the same at each call.
    ///
    /// - Parameter levels: The levels to mix evenly; empty for the task's default levels.
    /// - Throws: `UnknownTask`, or `BadInput` for an unknown level, a count out of range, or a task of several turns.
    public static func first(_ count: Int, of slug: String, levels: [Int] = []) async throws -> [ProblemRow] {
        try checkRanges([("problems", count, 1...CountLimits.items)])
        return try await ProgramHost.with { programs in
            let family = try programs.family(named: slug)
            try family.card.check(levels: levels)
            if family.card.maximumTurns > 1 {
                throw BadInput("--problems: the problems of '\(family.card.slug)' take several turns, and a row of a file holds one")
            }
            var stream = family.problems(.train, levels: levels, key: SeedTree(root: 1)("rows"))
            return stream.next(count).compactMap { ProblemRow($0, of: family) }
        }
    }

    /// The row of a problem; nil if its reference solution states no answer.
    private init?(_ problem: Problem, of family: any ProceduralFamily) {
        guard let answer = family.answer(in: family.oracleResponse(for: problem), to: problem.question) else { return nil }
        (prompt, self.answer, level) = (problem.prompt, answer, problem.level)
    }
}
