public import Randomness
import Texts

/// A recipe that changes the notes of a `NotedPolicy` and no weights, so that it also improves a model behind an API.
public protocol NoteRecipe: Recipe {}

/// An error in the work with notes.
public enum NotesError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A recipe tried to train a model with notes.
    case notTrainable(model: String)
    /// A recipe that writes notes got a policy that has no notebook.
    case noNotebook(model: String)
    /// A recipe tried to keep a note that holds an evaluation problem.
    case heldOutLeak(problem: String)
    /// A recipe tried to keep notes that do not fit into their limit.
    case tooLong(tokens: Int, limit: Int)

    /// The error message.
    public var description: String {
        switch self {
        case .notTrainable(let model): "model '\(model.shown)' has notes in place of trainable weights; take a recipe that writes notes"
        case .noNotebook(let model): "the recipe writes notes, and policy '\(model.shown)' has none; wrap it in a NotedPolicy"
        case .heldOutLeak(let problem): "a note holds evaluation problem \(problem); keep only notes that Workshop.admits"
        case .tooLong(let tokens, let limit): "the notes add about \(tokens) tokens to a prompt, and their limit is \(limit); shorten them"
        }
    }
}

extension Workshop {
    /// The policy with its notebook.
    public nonisolated var noted: NotedPolicy {
        get throws(NotesError) {
            guard let noted = learner.asNoted else { throw .noNotebook(model: learner.name) }
            return noted
        }
    }

    /// Whether a note is free of the prompts of held-out and sealed problems.
    public func admits(_ note: Note) -> Bool { leak(in: note) == nil }

    /// Makes a notebook the generation's candidate, and records the metrics `notes/count` and `notes/tokens`.
    ///
    /// - Throws: `NotesError` if a new note holds an evaluation problem, or the notes exceed their limit.
    public func write(_ notebook: Notebook) throws(NotesError) {
        let policy = try noted, earlier = Set(policy.notebook.notes)
        for note in notebook.notes where !earlier.contains(note) {
            if let problem = leak(in: note) { throw .heldOutLeak(problem: problem) }
        }
        let longest = notebook.notes.reduce(notebook.standingTokens) { max($0, $1.tokens) }
        guard longest <= notebook.tokenLimit else { throw .tooLong(tokens: longest, limit: notebook.tokenLimit) }
        policy.notebook = notebook
        record("notes/count", Double(notebook.notes.count { $0.kind != .system }))
        record("notes/tokens", Double(notebook.standingTokens))
    }

    /// One greedy episode on each training problem with the given notes, but without those whose topic is that problem.
    ///
    /// They count in the budget as continuations. A prompt that the model refuses, as it may if notes make it too long, counts as wrong.
    /// - Throws: `NotesError`, `BudgetSpent`, or the errors of `rollouts(on:samplesPerProblem:options:)`.
    public func attempts(with notebook: Notebook, on problems: [Problem]) async throws -> [Episode] {
        for problem in problems { try heldOut.check(problem.question) }
        let origins = problems.map { RolloutOrigin(weightsHash: "", key: seed("trial")(named: $0.id)) }
        let groups = try await play(
            "trying notes", by: noted.with(notebook, hidesOwn: true), usage: PolicyUsage(of: family), decoding: Decoding(of: family),
            on: problems, origins: origins, count: 1, options: sampling(temperature: 0))
        try family.verifier.confirm()
        tally.addContinuations(of: groups)
        let episodes = groups.joined().map { $0.verdict.reasonOfMissing == nil ? $0 : $0.judged(.wrong($0.verdict.feedback)) }
        try tally.count(episodes.map(\.verdict))
        tellSampling()
        return episodes
    }

    /// The reply of the teacher, or else of the model without notes, to each conversation; nil if a reply is missing or empty.
    ///
    /// A reply that was cut off loses its unfinished last line. If reasoning took all of its tokens, it is asked for once more with eight
    /// times as many.
    /// - Throws: `NotesError`, `BudgetSpent`, or the errors of `continuations(of:options:by:)`.
    public func replies(to conversations: [AskedConversation], options: SamplingOptions, key: SeedTree) async throws -> [String?] {
        let writer = try teacher ?? noted.model
        let prompts = try conversations.map { try writer.prompt(continuing: $0) }
        let fitting = prompts.indices.filter { prompts[$0].count < writer.contextLength }
        let requests = fitting.map { SamplingRequest(prompt: prompts[$0], count: 1, key: key("reply", $0)) }
        var replies = [String?](repeating: nil, count: prompts.count)
        var completions = Array(try await continuations(of: requests, options: options, by: writer).joined())
        let thinking = completions.indices.filter { index in
            guard completions[index].missing == nil, completions[index].stopReason == .length else { return false }
            return writer.opensThoughts || JudgedResponse.said(in: writer.decode(completions[index].tokens)) == nil
        }
        if !thinking.isEmpty {
            var longer = options
            longer.maximumTokens *= 8
            let again = try await continuations(of: thinking.map { requests[$0] }, options: longer, by: writer).joined()
            for (index, completion) in zip(thinking, again) { completions[index] = completion }
        }
        for (index, completion) in zip(fitting, completions) {
            var text = writer.decode(completion.tokens)
            if completion.stopReason == .length { text = String(text[..<(text.lastIndex(where: \.isNewline) ?? text.startIndex)]) }
            replies[index] = JudgedResponse.said(in: text)
        }
        return replies
    }

    private func leak(in note: Note) -> Problem.ID? {
        let known = noteGuard ?? NoteGuard(evaluationProblems, of: family, levels: levels)
        noteGuard = known
        return known.problem(in: note)?.id
    }
}
