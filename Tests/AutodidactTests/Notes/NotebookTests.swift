import Autodidact
import Randomness
import TestSupport
import Testing

@Suite("Notebooks")
struct NotebookTests {
    private static let awkward = [
        Note(.system, "Be brief."), Note(.instruction, "## Not a heading\n> not a topic\n\\## nor this\n\n    indented"),
        Note(.example, "# Example\r\nprint(x)", topic: "15+2\n"), Note(.rule, "Use metres.", topic: "> lengths\n\nand heights"),
        Note(.example, "\u{301}是", topic: "\u{301}几点关门？"), Note(.plan, "1. Read.\n2. Answer."), Note(.skill, "left\nleft", topic: "turn"),
    ]

    private func asking(_ text: String, after system: String? = nil) -> AskedConversation {
        AskedConversation((system.map { [ConversationTurn(.system, $0)] } ?? []) + [ConversationTurn(.user, text)])
    }

    @Test("the text restores every note, also with Windows line ends and a byte order mark", arguments: ["\n", "\r\n"])
    func roundTrip(_ lineEnd: String) throws {
        var notebook = Notebook(Self.awkward)
        (notebook.tokenLimit, notebook.retrieved, notebook.leastLikeness) = (300, 2, 0.25)
        let read = try Notebook(text: "\u{FEFF}" + notebook.text.replacing("\n", with: lineEnd), file: "notes.md")
        #expect(read == notebook && read.text == notebook.text && read.notes.count == Self.awkward.count)
        #expect(read.notes(of: .example)[0].topic == "15+2\n")
    }

    @Test("a person's spelling is understood")
    func spelling() throws {
        let read = try Notebook(text: "Tokens : 50\n\n## RULES:\n\nBe kind.  \n\n ###example\n>hello\nhi\n", file: "notes.md")
        #expect(read.tokenLimit == 50 && read.notes == [Note(.rule, "Be kind.  "), Note(.example, "hi", topic: "hello")])
    }

    @Test(
        "a fault is reported with its line and a remedy",
        arguments: [
            ("Be kind.", "notes.md:1: 'Be kind.' is none of the settings"), ("# Notes\ntokens: many", "notes.md:2: tokens is 'many'"),
            ("format: 2", "use a newer release"), ("\n## Advice\nx", "notes.md:2: the heading 'Advice'"),
            ("## Rule: lengths\nx", "no kind of note"), ("## Rule\n\n## Rule\nx", "notes.md:1: this rule has no text"),
            ("## Example\nhi", "has no question"),
            ("## Example\n> a\nb\n## Example\n> a\nc", "notes.md:4: an earlier note has another answer"),
            ("tokens: 5\n## Rule\none two\n## Rule\nthree four", "notes.md:4: with this rule a prompt gets about 8 tokens"),
        ])
    func faults(_ text: String, _ message: String) {
        let error = #expect(throws: NotebookError.self) { try Notebook(text: text, file: "notes.md") }
        #expect(error?.description.contains(message) == true, "\(String(describing: error))")
    }

    @Test("a prompt gets the standing notes, and the most similar examples last")
    func prompt() {
        var notebook = Notebook([Note(.system, "Sort tickets.\n\nLabels: a, b."), Note(.rule, "One word."), Note(.instruction, "Think.")])
        for (question, answer) in [("my card is lost", "a"), ("the fee is high", "b"), ("my card is late", "c"), ("几点关门", "d")] {
            notebook.keep(Note(.example, answer, topic: question))
        }
        notebook.retrieved = 2
        let system = "Sort tickets.\n\nLabels: a, b.\n\nThink.\n\nRules:\n- One word."
        #expect(
            notebook.conversation(asking("Late card")).turns.map(\.text) == [
                system, "my card is lost", "a", "my card is late", "c", "Late card",
            ])
        #expect(notebook.conversation(asking("x", after: "Sort tickets.")).turns[0].text == system)
        #expect(notebook.conversation(asking("x", after: "Other.")).turns[0].text == "Other.\n\nThink.\n\nRules:\n- One word.")
        #expect(notebook.notes(for: "你们几点关门？").first { $0.kind == .example }?.text == "d")
        #expect(notebook.notes(for: "My card is LATE!", hidesOwn: true).filter { $0.kind == .example }.map(\.text) == ["a", "b"])
        #expect(notebook.systemMessage == nil)
        notebook.removeAll { $0.kind == .example }
        #expect(notebook.systemMessage == system)
    }

    @Test("notes never add more than their limit, and leave room in the context")
    func limits() throws {
        var notebook = Notebook((0..<50).map { Note(.example, "answer \($0)", topic: "question \($0)") })
        (notebook.retrieved, notebook.tokenLimit) = (50, 100)
        let tokens = notebook.notes(for: "question 7").reduce(0) { $0 + $1.tokens }
        #expect(80 < tokens && tokens <= 100)
        let policy = NotedPolicy(AnsweringPolicy(contextLength: 100, .replies { $0 }), notebook: notebook)
        let prompt = policy.decode(try policy.prompt(for: "question 7"))
        #expect(prompt.count <= 75 && prompt.contains("answer 7"))
    }

    @Test("a note that holds a held-out problem is refused, in any spelling")
    func heldOut() async throws {
        let policy = NotedPolicy(ScriptedPolicy(readsAnyText: true)), start = policy.snapshot()
        let secret = Problem(task: "letters", canonical: "s", prompt: "Where is the spare key?", reference: "", level: 1)
        let workshop = try Workshop(
            policy: policy, generation: 1, seed: SeedTree(root: 1), family: LetterTask(), start: start, base: start,
            budget: GenerationBudget(), evaluationProblems: [secret], meter: PhaseMeter(clock: ManualClock()))
        for note in [Note(.example, "tin", topic: "where is the SPARE key"), Note(.rule, "To 'Where is the spare-key', say tin.")] {
            await #expect(throws: NotesError.heldOutLeak(problem: secret.id)) { try await workshop.write(Notebook([note])) }
        }
        try await workshop.write(Notebook([Note(.rule, "Keys are in tins.")]))
        #expect(policy.notebook.notes.count == 1)
        try policy.restore(start)
        #expect(policy.notebook == Notebook())
    }
}
