import Autodidact
import RunStore
import Texts

/// Serializes the writes to a journal, and derives the lessons.
actor JournalWriter {
    private let store: UseStore
    private let judge: LiveJournal.Judge
    /// All statements so far; loaded on first use, and again after a deletion.
    private var book: LessonBook?
    /// The latest weighing of users' reliability.
    private(set) var weighing = LessonBook.Weighing()
    /// The cached lessons; nil after new feedback.
    private var weighed: [UseReport.Lesson]?
    /// The questions on which users disagreed at the latest weighing.
    private(set) var disputes: [String] = []
    /// The answers last written to the memory, by question.
    ///
    /// A change of a user's reliability can change them too.
    private var remembered: [String: String] = [:]

    init(store: UseStore, judge: @escaping LiveJournal.Judge) { (self.store, self.judge) = (store, judge) }

    func add(_ answers: [RecordedAnswer]) async throws {
        if answers.isEmpty { return }
        var verdicts: [Bool?] = []
        for answer in answers { verdicts.append(await judge(answer.responses.first ?? "", answer.question)) }
        try store.add(answers, verdicts: verdicts)
        let judged = zip(answers, verdicts).compactMap { answer, isRight in
            isRight.map {
                LessonBook.Statement(question: answer.question, response: answer.responses[0], user: nil, time: answer.time, isRight: $0)
            }
        }
        if !judged.isEmpty { try learn(judged) }
    }

    /// Adds feedback, and returns whether the verifier agrees; nil if it cannot judge.
    func add(_ feedback: Feedback, on answer: RecordedAnswer) async throws -> Bool? {
        var verdicts = FeedbackVerdicts(response: await judge(answer.responses[feedback.choice], answer.question))
        if case .correction(let text) = feedback.statement { verdicts.correction = await judge(text, answer.question) }
        try store.add(feedback, verdicts: verdicts)
        try learn(feedback.statements(on: answer, verdicts: verdicts))
        return feedback.isConfirmed(by: verdicts)
    }

    func forget(_ question: String) throws {
        try store.forget(question)
        (book, weighed, remembered[question.collapsingSpace]) = (nil, nil, nil)
    }

    func overwrite(_ entry: MemoryEntry.ID, with answer: String, at time: Double) throws -> Bool {
        weighed = nil
        return try store.overwrite(entry, with: answer, at: time)
    }

    func lessons() throws -> [UseReport.Lesson] {
        if let weighed { return weighed }
        let book = try known()
        weighing = book.weighing()
        // An entry that was edited by hand overrides users' feedback.
        let edited = try store.editedEntries().map {
            UseReport.Lesson(question: $0.question, right: $0.answer, wrong: nil, certainty: 1, people: 0, time: $0.time)
        }
        let questions = Set(edited.map(\.question.collapsingSpace))
        let lessons = book.lessons(by: weighing).filter { $0.right != nil && !questions.contains($0.question.collapsingSpace) } + edited
        disputes = book.disputes(by: weighing)
        try remember(lessons)
        weighed = lessons
        return lessons
    }

    /// Updates the memory to match the lessons.
    private func remember(_ lessons: [UseReport.Lesson]) throws {
        let known = Dictionary(lessons.map { ($0.question.collapsingSpace, $0) }, uniquingKeysWith: { $1 })
        var changes: [String: UseReport.Lesson?] = known.filter { remembered[$0.key] != $0.value.right }
        for question in remembered.keys where known[question] == nil { changes[question] = .some(nil) }
        if !changes.isEmpty { try store.remember(changes) }
        remembered = known.compactMapValues(\.right)
    }

    /// Adds statements and updates the memory at once, so that the next equal question is answered from it.
    private func learn(_ statements: [LessonBook.Statement]) throws {
        var book = try known()
        self.book = nil
        for statement in statements { book.add(statement) }
        let questions = Set(statements.map(\.question))
        let lessons = Dictionary(uniqueKeysWithValues: questions.map { ($0, book.lesson(on: $0, by: weighing)) })
        try store.remember(lessons)
        for (question, lesson) in lessons { remembered[question.collapsingSpace] = lesson?.right }
        (self.book, weighed) = (book, nil)
    }

    private func known() throws -> LessonBook {
        if let book { return book }
        var book = LessonBook()
        for statement in try store.statements() { book.add(statement) }
        self.book = book
        return book
    }
}
