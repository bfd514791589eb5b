import Randomness
import Texts

/// The filter that drops drafts of problems which are invalid, repeated or like an evaluation problem.
///
/// Case, punctuation and spacing are ignored. A draft is like an evaluation problem if it equals one, contains one of at least 4 words, or
/// has one word more or fewer than one of 5 to 100 words.
struct DraftFilter: Sendable {
    /// An evaluation problem of at least this many words also matches a draft with one word more or fewer.
    private static let fewestWordsOfNearMatch = 5

    private let family: any TaskFamily
    private let evaluated: NoteGuard
    /// The words of the longer evaluation problems.
    private var evaluatedWords: Set<[String]> = []
    /// The same, each without one of its words.
    private var shortenedWords: Set<[String]> = []
    /// The given training problems of a file and the written problems that were kept, in comparable form.
    private var known: Set<String> = []

    /// A filter that knows the given evaluation problems, and all rows if the task is a file.
    init(for family: any TaskFamily, levels: [Int], evaluating problems: [Problem]) {
        let hidden = NoteGuard.guarded(problems, of: family, levels: levels)
        (self.family, evaluated) = (family, NoteGuard(hidden))
        for words in hidden.map({ Wording.words(of: $0.question.lastMessage) }) where words.count >= Self.fewestWordsOfNearMatch {
            evaluatedWords.insert(words)
            shortenedWords.formUnion(Self.shortened(words))
        }
        if !family.isGenerated { remember((family.searchedProblems(levels: []) + family.unlabelledProblems).map(\.question)) }
    }

    /// Treats later drafts of these questions as repeated.
    mutating func remember(_ questions: [Question]) { known.formUnion(questions.map { Wording.comparable($0.lastMessage) }) }

    /// Each draft as a problem without a label, or its fault; of equal drafts only the first passes.
    ///
    /// - Throws: The policy's error in encoding a prompt.
    func screen(_ drafts: [ProblemDraft], for policy: any Policy) throws -> [Result<WrittenProblem, DraftFault>] {
        var seen: Set<String> = []
        return try drafts.map { draft in
            guard let question = question(of: draft), try policy.prompt(asking: question).count < longestPrompt(of: policy) else {
                return .failure(.invalid)
            }
            if question.split != .train || isLikeEvaluated(question.lastMessage) { return .failure(.heldOut) }
            let key = Wording.comparable(question.lastMessage)
            if known.contains(key) || key == Wording.comparable(draft.seed.question.lastMessage) || !seen.insert(key).inserted {
                return .failure(.repeated)
            }
            return .success(WrittenProblem(question: question, seed: draft.seed.id, document: draft.document))
        }
    }

    private func longestPrompt(of policy: any Policy) -> Int {
        policy.contextLength - min(family.card.maximumCompletionTokens, policy.contextLength / 2)
    }

    /// The question of a draft; nil if it is empty, or the task can read its own prompts and not this one.
    private func question(of draft: ProblemDraft) -> Question? {
        guard let written = draft.text?.withoutOuterSpace, !written.isEmpty else { return nil }
        let seed = draft.seed
        if family.isGenerated, family.problem(asking: seed.prompt) != nil { return family.problem(asking: written)?.question }
        // A model that continues text needs the line break with which the given prompts end.
        let text = written + String(seed.question.lastMessage.reversed().prefix(while: \.isWhitespace).reversed())
        let system = seed.conversation?.turns.filter { $0.speaker == .system } ?? []
        let asked = AskedConversation(
            system + [ConversationTurn(.user, text)], tools: seed.conversation?.tools, arguments: seed.conversation?.arguments)
        let problem = Problem(task: seed.task, conversation: asked, reference: "", level: seed.level)
        return Question(
            id: problem.id, task: seed.task, prompt: problem.prompt, conversation: problem.conversation, level: seed.level, split: .train)
    }

    private func isLikeEvaluated(_ text: String) -> Bool {
        if evaluated.problem(in: Note(.example, "", topic: text)) != nil { return true }
        let words = Wording.words(of: text)
        return shortenedWords.contains(words) || Self.shortened(words).contains(where: evaluatedWords.contains)
    }

    /// The lists with one word left out; none for a long text, since they would take too much memory.
    private static func shortened(_ words: [String]) -> [[String]] {
        words.count > 100 ? [] : words.indices.map { Array(words[..<$0] + words[($0 + 1)...]) }
    }
}
