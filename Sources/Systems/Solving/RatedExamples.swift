import Autodidact
import Randomness
import TaskLibrary

/// A draft with its owner's rating.
package struct RatedDraft: Sendable, Hashable {
    /// The text that was rated.
    package let draft: String
    /// Its rating, spelled alike in all drafts that have it.
    package let rating: String
    /// How to improve it; empty if the owner did not say.
    package let suggestion: String
    /// A version that deserves the best rating; empty if there is none.
    package var rewrite: String

    /// A rated draft.
    package init(_ draft: String, rating: String, suggestion: String = "", rewrite: String = "") {
        (self.draft, self.rating, self.suggestion, self.rewrite) = (draft, rating, suggestion, rewrite)
    }
}

/// Rated drafts as notebooks, one for each rating, and the prompts that show those most similar to a new draft.
struct RatedExamples: Sendable {
    /// The choice of the examples in a prompt.
    enum Selection: String, Sendable, Hashable, Codable, CaseIterable {
        /// The most similar of each rating, each with its rewrite if it has one.
        case contrasting
        /// The most similar of each rating.
        case nearest
        /// Any of each rating.
        case random
    }

    /// All ratings, sorted.
    let ratings: [String]
    /// The rating that rewrites deserve; nil if it is not known.
    let best: String?
    private let selection: Selection
    /// For each rating, the drafts answered by it, and the drafts answered by their advice.
    private let rated: [Notebook], advised: [Notebook]
    private let rewrites: [Note: Note]

    /// - Parameter cases: The most drafts of each rating in a prompt, without their rewrites.
    init(_ drafts: [RatedDraft], best: String?, selection: Selection, cases: Int) {
        let ratings = Set(drafts.map(\.rating)).sorted()
        func notebooks(_ text: (RatedDraft) -> String) -> [Notebook] {
            ratings.map { rating in
                Self.notebook(drafts.filter { $0.rating == rating }.map { Note(.example, text($0), topic: $0.draft) }, retrieving: cases)
            }
        }
        (self.ratings, self.best, self.selection) = (ratings, best, selection)
        rated = notebooks(\.rating)
        advised = notebooks {
            [$0.suggestion, $0.rewrite.isEmpty ? "" : "Rewrite: " + $0.rewrite].filter { !$0.isEmpty }.joined(separator: "\n")
        }
        let pairs = drafts.filter { selection == .contrasting && !$0.rewrite.isEmpty }.compactMap { draft in
            best.map { (Note(.example, draft.rating, topic: draft.draft), Note(.example, $0, topic: draft.rewrite)) }
        }
        rewrites = Dictionary(pairs) { first, _ in first }
    }

    /// The conversations that ask for a rating, from the one with all examples down to the one with the most similar alone.
    func requests(forRatingOf question: Question, key: SeedTree) -> [AskedConversation] {
        let chosen = rated.enumerated().flatMap { notes(in: $1, for: question, key: key("examples", $0)) }
        // A model attends most to the last examples, so the most similar of all ratings goes there.
        var ranking = Self.notebook(chosen, retrieving: chosen.count)
        ranking.leastLikeness = .leastNonzeroMagnitude
        let similar = ranking.notes(for: question.lastMessage)
        let groups = (similar + chosen.filter { !similar.contains($0) }).map { [$0] + [rewrites[$0]].compactMap(\.self) }
        let instruction =
            "Rate each draft as \(ratings.dropLast().joined(separator: ", ")) or \(ratings.last ?? ""). Reply with the rating alone."
        return groups.indices.reversed().map { Self.conversation(instruction, showing: Array(groups[...$0].joined()), before: question) }
    }

    /// The conversations that ask for advice, down to one without examples; none for the best rating unless it has examples of advice.
    func requests(forAdviceOn question: Question, rated rating: String, key: SeedTree) -> [AskedConversation] {
        let shown = ratings.firstIndex(of: rating).map { notes(in: advised[$0], for: question, key: key("advice examples")) } ?? []
        if shown.isEmpty && rating == best { return [] }
        let instruction = "Each draft was rated \(rating). Say briefly how to improve it."
        return (0...shown.count).reversed().map { Self.conversation(instruction, showing: Array(shown[..<$0]), before: question) }
    }

    /// The rating that a reply states, alone or as the only one in its text; nil if it states none or several.
    func rating(in reply: String) -> String? {
        guard let said = JudgedResponse(reply)?.answer else { return nil }
        if let exact = ratings.first(where: { LabelVerifier.key($0) == LabelVerifier.key(said) }) { return exact }
        var (words, named) = (said.lowercasedWords, [String]())
        // The longest go first, so that 'very weak' is not also read as 'weak'.
        let spelled = ratings.map { (rating: $0, words: $0.lowercasedWords) }.sorted { $0.words.count > $1.words.count }
        for (rating, own) in spelled where !own.isEmpty && words.contains(own) {
            named += spelled.filter { $0.words == own && $0.rating != rating }.map(\.rating) + [rating]
            words.replace(own, with: [""])
        }
        return named.count == 1 ? named[0] : nil
    }

    private func notes(in notebook: Notebook, for question: Question, key: SeedTree) -> [Note] {
        guard selection == .random else { return notebook.notes(for: question.lastMessage) }
        return notebook.notes.drawn(min(notebook.retrieved, notebook.notes.count), key: key)
    }

    private static func notebook(_ notes: [Note], retrieving count: Int) -> Notebook {
        var notebook = Notebook(notes)
        // The solver's budget and the model's context limit a prompt.
        (notebook.retrieved, notebook.tokenLimit) = (count, .max)
        return notebook
    }

    /// The instruction opens the first message of the user, because a client may have a system message of its own.
    private static func conversation(_ instruction: String, showing notes: [Note], before question: Question) -> AskedConversation {
        var asked = question.asked.adding(notes)
        if let first = asked.turns.firstIndex(where: { $0.speaker == .user }) {
            asked.turns[first].text = instruction + "\n\n" + asked.turns[first].text
        }
        return asked
    }
}
