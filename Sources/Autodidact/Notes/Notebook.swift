import Texts

/// A piece of text that goes into a model's prompts.
public struct Note: Sendable, Hashable {
    /// The role of a note, which decides its place in a prompt.
    public enum Kind: String, Sendable, Hashable, Codable, CaseIterable {
        /// The system message of conversations that have none; it does not count towards the limit of tokens.
        case system
        /// A description of the task.
        case instruction
        /// Steps to follow.
        case plan
        /// One rule.
        case rule
        /// A procedure for the situation that its topic describes.
        case skill
        /// A verified answer to the question in its topic.
        case example
    }

    /// Its role.
    public let kind: Kind
    /// The question or situation by which it is retrieved; empty if every prompt gets the note.
    public let topic: String
    /// Its content.
    public let text: String

    /// Creates a note; line ends become line feeds, and blank lines around the text are dropped.
    public init(_ kind: Kind, _ text: String, topic: String = "") {
        var lines = Self.lines(of: text).drop { $0.withoutOuterSpace.isEmpty }
        while lines.last?.withoutOuterSpace.isEmpty == true { lines.removeLast() }
        (self.kind, self.text) = (kind, lines.joined(separator: "\n"))
        self.topic = kind == .system || topic.withoutOuterSpace.isEmpty ? "" : Self.lines(of: topic).joined(separator: "\n")
    }

    /// An example whose texts stay exactly as they are given.
    init(verbatim known: CaseMemory.Case) { (kind, text, topic) = (.example, known.answer, known.question) }

    /// An estimate of the tokens that it adds to a prompt.
    public var tokens: Int {
        kind == .system ? 0 : TokenEstimate.of(text) + (kind == .example ? 8 : 2) + (showsTopic ? TokenEstimate.of(topic) : 0)
    }

    /// Whether a prompt holds the topic too.
    var showsTopic: Bool { !topic.isEmpty && [.example, .skill].contains(kind) }

    static func lines(of text: String) -> [String] {
        text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }.map(String.init)
    }
}

/// Instructions, plans, rules, skills and examples that improve a model through its prompt.
///
/// Notes without a topic go into every prompt. Of the others, a prompt gets those whose topics are most similar to its question.
///
/// ```swift
/// var notebook = Notebook([Note(.instruction, "Answer with the date as YYYY-MM-DD.")])
/// notebook.keep(Note(.example, "2024-03-05", topic: "Which day is March 5, 2024?"))
/// let asked = notebook.conversation(AskedConversation([ConversationTurn(.user, "Which day is May 1, 2025?")]))
/// print(asked.transcript, try Notebook(text: notebook.text, file: "notes.md") == notebook)
/// ```
public struct Notebook: Sendable, Equatable {
    /// The limit of tokens unless another is set.
    public static let defaultTokenLimit = 1_000

    /// All notes, in the order in which they came.
    public private(set) var notes: [Note] = []
    /// The most tokens that notes add to one prompt, as `Note.tokens` estimates them.
    public var tokenLimit = defaultTokenLimit
    /// The most examples in one prompt, and the most other notes with a topic.
    public var retrieved = 4
    /// The least share of words that a retrieved note's topic has in common with the question; at 0 any note may be shown.
    public var leastLikeness = 0.0
    /// The form of the answers, if a file states it; like `promptColumns`, it only tells how rows are read, and is ignored by `==`.
    package var answerForm: AnswerForm?
    /// The columns that make up the text in which offsets are counted; empty if the file does not state them.
    package var promptColumns: [String] = []

    /// A form of answers that needs more than a prompt and its response.
    package enum AnswerForm: String, Sendable {
        /// They count characters of the prompt, which must therefore stay as it is.
        case offsets
        /// They are expressions, whose value is wanted.
        case calculations
    }

    /// The notes with a topic, examples apart from others, as positions in `notes` and an index of their topics.
    private var shelves = [Shelf(), Shelf()]
    /// The positions of the notes without a topic.
    private var standing: [Int] = []
    private var positions: [Identity: Int] = [:]

    private struct Shelf: Sendable {
        var positions: [Int] = []
        var index = WordIndex()
    }

    private struct Identity: Hashable {
        let kind: Note.Kind
        let topic: String
        let text: String

        init(_ note: Note) {
            (kind, topic) = (note.kind, note.topic.collapsingSpace)
            text = [.example, .system].contains(note.kind) ? "" : note.text.collapsingSpace
        }
    }

    /// A notebook of these notes.
    public init(_ notes: some Sequence<Note> = []) { for note in notes { keep(note) } }

    /// Whether two notebooks have the same notes and limits.
    public static func == (first: Notebook, second: Notebook) -> Bool {
        first.ordered == second.ordered
            && (first.tokenLimit, first.retrieved, first.leastLikeness) == (second.tokenLimit, second.retrieved, second.leastLikeness)
    }

    /// Adds a note, which replaces an equal note, an example with the same question, or the system message.
    ///
    /// A note without text, or an example without a question, says nothing and is left out.
    public mutating func keep(_ note: Note) {
        if note.text.isEmpty || note.kind == .example && note.topic.isEmpty { return }
        insert(note)
    }

    /// Adds any note, even one that a file of notes could not hold.
    mutating func insert(_ note: Note) {
        if let position = positions[Identity(note)] {
            notes[position] = note
            return
        }
        positions[Identity(note)] = notes.count
        if note.topic.isEmpty {
            standing.append(notes.count)
        } else {
            shelves[note.kind == .example ? 1 : 0].positions.append(notes.count)
            shelves[note.kind == .example ? 1 : 0].index.append(note.topic)
        }
        notes.append(note)
    }

    /// The note that a new one would replace.
    func replaced(by note: Note) -> Note? { positions[Identity(note)].map { notes[$0] } }

    /// Removes the notes that meet a condition.
    public mutating func removeAll(where isRemoved: (Note) -> Bool) {
        let kept = notes.filter { !isRemoved($0) }
        guard kept.count < notes.count else { return }
        (notes, shelves, standing, positions) = ([], [Shelf(), Shelf()], [], [:])
        for note in kept { keep(note) }
    }

    /// The notes in the order of their text: the few that a person will want to edit come before the many examples.
    var ordered: [Note] { notes.filter { $0.kind != .example } + notes(of: .example) }

    /// The notes of a kind.
    public func notes(of kind: Note.Kind) -> [Note] { notes.filter { $0.kind == kind } }

    /// The tokens of the notes that every prompt gets.
    public var standingTokens: Int { standing.reduce(0) { $0 + notes[$1].tokens } }

    /// The notes for a question that fit into the limit of tokens, the most important first.
    ///
    /// Notes without a topic come first, then other notes and last examples, the most similar first. If all of them
    /// will be shown, they keep their order, so that all prompts begin alike.
    /// - Parameter hidesOwn: Whether to leave out notes whose topic is this question, as a trial on training problems must.
    public func notes(for question: String, hidesOwn: Bool = false) -> [Note] {
        let own = hidesOwn ? Wording.comparable(question) : nil
        var chosen = standing.map { notes[$0] }
        for shelf in shelves where retrieved > 0 {
            // A few more are retrieved, because some may be hidden.
            let wanted = retrieved + (hidesOwn ? 4 : 0), all = shelf.positions.indices
            var found = Array(all.reversed().prefix(leastLikeness > 0 ? 0 : wanted))
            if leastLikeness > 0 || all.count > retrieved || shelf.positions.reduce(standingTokens, { $0 + notes[$1].tokens }) > tokenLimit
            {
                let similar = shelf.index.indices(like: question, atLeast: leastLikeness, atMost: wanted)
                found = similar + found.filter { !similar.contains($0) }
            }
            chosen += found.map { notes[shelf.positions[$0]] }.filter { own == nil || Wording.comparable($0.topic) != own }
                .prefix(retrieved)
        }
        var room = tokenLimit
        return chosen.filter { note in
            let tokens = note.tokens
            if tokens > room { return false }
            room -= tokens
            return true
        }
    }

    /// The number of notes of each kind, such as `1 instruction, 40 examples`; the system message is not counted.
    public var summary: String {
        let counts = Note.Kind.allCases.filter { $0 != .system }.map { ($0, notes(of: $0).count) }.filter { $1 > 0 }
        return counts.isEmpty ? "no notes" : counts.map { counted($1, $0.rawValue) }.joined(separator: ", ")
    }
}

/// An estimate of a text's tokens that needs no tokenizer, so that a notebook gives every model the same prompts.
package enum TokenEstimate {
    /// One token for up to six Latin letters in a row, for each digit, mark or line break, and for two bytes of other scripts.
    package static func of(_ text: String) -> Int {
        var (tokens, letters, others) = (0, 0, 0)
        for byte in text.utf8 {
            if (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte | 0x20) {
                if letters.isMultiple(of: 6) { tokens += 1 }
                letters += 1
                continue
            }
            letters = 0
            if byte >= 0x80 { others += 1 } else if byte != UInt8(ascii: " ") { tokens += 1 }
        }
        return tokens + (others + 1) / 2
    }
}
