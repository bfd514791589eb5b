import Autodidact
import Synchronization

/// A solver that answers after similar notes, and whose notebook grows with the judged answers to earlier questions.
///
/// Its solutions depend on the order of the questions, so a result is prequential (Dawid 1984): each question is answered before anything
/// is learned from it. Questions that the task does not know cannot be judged, and leave no notes.
final class GrowingRecall: Solver {
    /// A function that returns the notes which a judged response leaves.
    typealias Learning = @Sendable (_ problem: Problem, _ response: String, _ isRight: Bool) async -> [Note]

    private struct State {
        var notebook: Notebook
        /// The notebook without the notes of held-out and sealed problems.
        var lasting: Notebook
        /// The notes of each held-out or sealed problem, which it must not get if it is asked again.
        var evaluated: [Problem.ID: [Note]] = [:]
    }

    let name = "recall, prequential: each question is answered before its verified answer joins the notes"
    private let family: any TaskFamily
    private let known: [Problem.ID: Problem]
    private let together: Int
    private let learning: Learning
    private let save: @Sendable (Notebook) throws -> Void
    private let state: Mutex<State>

    /// A solver that begins with a notebook.
    ///
    /// - Parameters:
    ///   - problems: The problems that can be judged, besides those that `TaskFamily.problem(asking:)` finds.
    ///   - together: The most questions that are answered before they are judged.
    ///   - save: Gets `lasting` whenever it has grown.
    init(
        from notebook: Notebook, on family: any TaskFamily, knowing problems: [Problem], together: Int, learning: @escaping Learning,
        save: @escaping @Sendable (Notebook) throws -> Void = { _ in }
    ) {
        (self.family, self.together, self.learning, self.save) = (family, together, learning, save)
        known = Dictionary(problems.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
        state = Mutex(State(notebook: notebook, lasting: notebook))
    }

    /// The first notes and those of training problems.
    var lasting: Notebook { state.withLock { $0.lasting } }

    func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution] {
        var solutions: [Solution] = []
        for start in stride(from: 0, to: questions.count, by: together) {
            let asked = Array(questions[start...].prefix(together))
            let problems = asked.map { known[$0.id] ?? family.problem(asking: $0.prompt) }
            var (notebook, own) = state.withLock { state in
                (state.notebook, Set(problems.compactMap { $0.flatMap { state.evaluated[$0.id] } }.joined()))
            }
            if !own.isEmpty { notebook.removeAll(where: own.contains) }
            let solved = try await Recall(from: notebook).solutions(to: asked, with: means)
            try keep(try await notes(from: solved, to: problems))
            solutions += solved
        }
        return solutions
    }

    /// Judges all responses concurrently, so that a batching verifier receives them together.
    private func notes(from solutions: [Solution], to problems: [Problem?]) async throws -> [(problem: Problem, notes: [Note])] {
        let found = await withTaskGroup(of: (index: Int, problem: Problem, notes: [Note]).self) { [family, learning] tasks in
            for case (let index, let problem?) in problems.enumerated() where solutions[index].completion.missing == nil {
                let (response, isWhole) = (solutions[index].response, solutions[index].completion.stopReason != .length)
                tasks.addTask {
                    let verdict = await family.verifier.verdict(on: response, for: problem)
                    return (index, problem, verdict.reward == nil ? [] : await learning(problem, response, verdict.isCorrect && isWhole))
                }
            }
            return await tasks.reduce(into: []) { $0.append($1) }
        }
        try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
        try family.verifier.confirm()
        return found.sorted { $0.index < $1.index }.map { ($0.problem, $0.notes) }
    }

    private func keep(_ found: [(problem: Problem, notes: [Note])]) throws {
        try state.withLock { state in
            for (problem, notes) in found {
                for note in notes where note.tokens <= state.notebook.tokenLimit {
                    state.notebook.keep(note)
                    if problem.split == .train { state.lasting.keep(note) } else { state.evaluated[problem.id, default: []].append(note) }
                }
            }
            if found.contains(where: { $0.problem.split == .train && !$0.notes.isEmpty }) { try save(state.lasting) }
        }
    }
}
