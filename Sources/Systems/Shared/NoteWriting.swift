public import Autodidact
import Texts

/// The author of written notes.
public enum NoteWriter: String, Sendable, Hashable, Codable, CaseIterable {
    /// The model that gets the notes.
    case own
    /// The model of `--teacher`.
    case teacher
}

extension SharedSetting where Value == Int {
    /// The limit of a notebook.
    public static var noteTokens: Self { Self("most tokens that notes add to a prompt", 16...CountLimits.items) }
    /// The limit of a written reply.
    public static var writerTokens: Self { Self("token limit of the writer's replies, reasoning included", 16...CountLimits.items) }
}

extension RunSettings {
    /// The defaults of a recipe that writes notes: each evaluation asks for one greedy response, since responses may cost money.
    static var withNotes: RunSettings {
        RunSettings(
            generations: 2, evaluation: EvaluationSettings(problems: 200, samplesPerProblem: 1, temperature: 0, sealedProblems: 200),
            safety: .withoutCollapseAlarms)
    }
}

extension Notebook {
    /// Takes a recipe's limit of tokens, unless that is the default: notes that a user brings keep their own limit.
    mutating func limit(to tokens: Int) { if tokens != Self.defaultTokenLimit { tokenLimit = max(tokens, standingTokens) } }
}

/// The prompts with which a model writes notes from attempts at training problems, and the reading of its replies.
enum Reflection {
    /// The fewest words in a row that count as a copy of a problem.
    private static let copiedWords = 12

    /// A request for a note, after the present notes and some attempts with their right answers and feedback.
    ///
    /// - Parameter examples: Further right answers; as many are shown as fit into a prompt that small models can read.
    static func conversation(
        asking request: String, notebook: Notebook, attempts: [Episode], examples: [Note] = [], of family: any TaskFamily
    ) -> AskedConversation {
        let answers = first(examples.map { "Input: \($0.topic.withoutOuterSpace)\nRight answer: \($0.text)" }, within: 1_000) { $0 }
        let own = attempts.first?.problem.conversation?.turns.prefix { $0.speaker == .system } ?? []
        let present = AskedConversation(Array(own)).adding(notebook.notes.filter(\.topic.isEmpty)).turns.first?.text
        let opening = present.map { "An assistant works with this system message:\n\"\"\"\n\($0)\n\"\"\"" }
        let parts =
            [opening ?? "An assistant works without a system message.", "These are some of its attempts."]
            + attempts.map { description(of: $0, in: family) }
            + (answers.isEmpty ? [] : ["These are further inputs of the task."] + answers)
            + [request + " Do not copy the inputs. Put your text between two lines of ```."]
        return AskedConversation([
            ConversationTurn(.system, "You improve the prompts of an assistant by studying its mistakes."),
            ConversationTurn(.user, parts.joined(separator: "\n\n")),
        ])
    }

    /// The first attempts, at least one, whose descriptions fit into a prompt that small models can read.
    static func fitting(_ attempts: ArraySlice<Episode>, of family: any TaskFamily) -> [Episode] {
        first(Array(attempts), within: 2_000) { description(of: $0, in: family) }
    }

    /// The first items up to the one whose text exceeds a number of tokens.
    private static func first<Item>(_ items: [Item], within limit: Int, text: (Item) -> String) -> [Item] {
        var tokens = 0
        return items.prefix { item in
            defer { tokens += TokenEstimate.of(text(item)) }
            return tokens < limit
        }.map(\.self)
    }

    /// A text for a writer's prompt: without outer white space, and without its middle if it has more than 1,500 characters.
    static func shortened(_ text: String) -> String {
        let (text, half) = (text.withoutOuterSpace, 750)
        return text.count > 2 * half ? text.prefix(half) + " … " + text.suffix(half) : text
    }

    /// The text between the first and the last fence of a reply, or else all of it.
    static func block(in reply: String) -> String {
        let lines = reply.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map(String.init)
        let fences = lines.indices.filter { lines[$0].withoutOuterSpace.hasPrefix("```") }
        guard let first = fences.first, let last = fences.last else { return reply }
        let inside = lines[(first + 1)..<(last > first ? last : lines.count)].joined(separator: "\n").withoutOuterSpace
        return inside.isEmpty ? reply.replacing("```", with: "").withoutOuterSpace : inside
    }

    /// The lines of a list without their bullets or numbers; if some lines have one, the others are left out.
    static func items(in text: String) -> [String] {
        let lines = text.split(whereSeparator: \.isNewline).map { String($0).withoutOuterSpace }.filter { !$0.isEmpty }
        let marked = lines.compactMap { $0.wholeMatch(of: /(?:[-*•]|[0-9]+[.)])\s+(.+)/).map { String($0.1) } }
        return marked.isEmpty ? lines : marked
    }

    /// Whether a note repeats a long passage of a problem, which would fit it to that problem alone.
    static func copies(_ note: Note, from questions: [String]) -> Bool {
        func passages(of text: String) -> [ArraySlice<String>] {
            let words = Wording.words(of: text)
            return words.indices.dropLast(copiedWords - 1).map { words[$0..<$0 + copiedWords] }
        }
        let own = Set(passages(of: note.text))
        return questions.contains { passages(of: $0).contains(where: own.contains) }
    }

    private static func description(of episode: Episode, in family: any TaskFamily) -> String {
        func line(_ title: String, _ text: String) -> String { "\(title): \(shortened(text))" }
        var lines: [String]
        if family.card.maximumTurns == 1 {
            let dialogue = episode.problem.conversation.map { AskedConversation($0.dialogueTurns).transcript }
            lines = [line("Input", dialogue ?? episode.problem.prompt), line("Response", episode.response)]
            if !episode.verdict.isCorrect { lines += family.knownTurns(for: episode.problem).map { line("Right answer", $0) } }
        } else {
            let text = EpisodeText(episode)
            lines = [line("Input", text.opening)] + text.steps.suffix(6).flatMap { [line("Response", $0), line("Observation", $1)] }
        }
        let cut = episode.stopReason == .length ? " The response was cut off at the token limit." : ""
        return (lines + [line("Feedback", episode.verdict.isCorrect ? "Correct." : "Wrong. \(episode.verdict.feedback)\(cut)")])
            .joined(separator: "\n")
    }
}
