import Autodidact
import Randomness
import Testing

@Suite("what may be taught of what people said")
struct LessonBookTests {
    private static func says(_ response: String, _ isRight: Bool, by user: String?, at time: Double = 1, on question: String = "q")
        -> LessonBook.Statement
    {
        .init(question: question, response: response, user: user, time: time, isRight: isRight)
    }

    private static func book(_ statements: [LessonBook.Statement]) -> LessonBook {
        var book = LessonBook()
        for statement in statements { book.add(statement) }
        return book
    }

    @Test("the correction of one person nobody contradicts is a lesson, with the answer that it corrects")
    func correction() throws {
        let lessons = Self.book([Self.says("5", false, by: "ann"), Self.says("6", true, by: "ann")]).lessons()
        let lesson = try #require(lessons.first)
        #expect(lessons.count == 1 && lesson.right == "6" && lesson.wrong == "5" && lesson.people == 1)
        #expect(abs(lesson.certainty - LessonBook.startingTrust.share) < 1e-9)
    }

    @Test("two people who contradict each other teach nothing")
    func contradiction() {
        #expect(Self.book([Self.says("6", true, by: "ann"), Self.says("6", false, by: "bob")]).lessons().isEmpty)
        #expect(Self.book([Self.says("6", true, by: "ann"), Self.says("7", true, by: "bob")]).lessons().isEmpty)
    }

    @Test("the verifier is believed, whoever says otherwise")
    func verifier() {
        let people = (0..<4).map { Self.says("6", false, by: "\($0)") }
        let lesson = Self.book(people + [Self.says("6", true, by: nil)]).lessons().first
        #expect(lesson?.right == "6" && lesson?.wrong == nil)
    }

    @Test("who contradicts the verifier again and again counts for nothing")
    func hostile() {
        let past = (0..<40).flatMap { number -> [LessonBook.Statement] in
            [Self.says("a", true, by: nil, on: "\(number)"), Self.says("a", false, by: "eve", on: "\(number)")]
        }
        let book = Self.book(past + [Self.says("6", true, by: "eve", on: "new")])
        #expect((book.weighing().trust["eve"] ?? 1) < 0.5)
        #expect(!book.lessons().contains { $0.question == "new" })
        // Somebody else's word is worth as much as ever, even against it.
        let disputed = Self.book(past + [Self.says("6", true, by: "ann", on: "new"), Self.says("6", false, by: "eve", on: "new")])
        #expect(disputed.lessons().contains { $0.question == "new" && $0.right == "6" })
        let rivals = Self.book([
            Self.says("6", true, by: "ann"), Self.says("7", true, by: "bob"), Self.says("8", true, by: "ann", on: "other"),
        ])
        #expect(rivals.disputes(by: rivals.weighing()).count == 1)
    }

    @Test("who changes their mind is taken at their last word, and white space makes no other question")
    func lastWord() {
        let lesson = Self.book([
            Self.says("6", true, by: "ann", at: 1), Self.says("7", true, by: "ann", at: 2, on: " q\n"),
        ]).lessons().first
        #expect(lesson?.right == "7")
    }

    @Test("new words outweigh those of long ago")
    func age() {
        var book = LessonBook(halfLife: 10)
        book.add(Self.says("6", true, by: "ann", at: 0))
        book.add(Self.says("7", true, by: "bob", at: 100))
        #expect(book.lessons().first?.right == "7")
    }

    @Test("one question is weighed as among all")
    func single() {
        let book = Self.book([Self.says("5", false, by: "ann"), Self.says("6", true, by: "ann"), Self.says("x", true, by: "bob", on: "p")])
        #expect(book.lesson(on: "q", by: book.weighing()) == book.lessons().first)
        #expect(book.lesson(on: "unknown", by: .init()) == nil)
    }

    /// What twenty people say of 60 questions, again and again: three are mistaken and three hostile.
    private static func crowd(_ count: Int, wanting form: String, from start: Int = 0) -> [LessonBook.Statement] {
        (start..<start + count).map { time in
            var generator = SeedTree(root: 1)("crowd", time).generator
            let (question, person) = (generator.index(below: 60), generator.index(below: 20))
            let response = person < 14 ? form : person < 17 ? "\(form) \(time % 9)" : "no"
            return says(response, true, by: "\(person)", at: Double(time), on: "\(question)")
        }
    }

    @Test("where most answers that people give again are others than before, what they said until then is no lesson any more")
    func turn() throws {
        let before = Self.crowd(1000, wanting: "short")
        let steady = Self.book(before)
        #expect(steady.weighing().turn == nil && steady.lessons().count { $0.right == "short" } > 50)
        let changed = Self.book(before + Self.crowd(80, wanting: "long", from: 1000))
        let turn = try #require(changed.weighing().turn)
        #expect(980...1030 ~= turn, "\(turn)")
        let lessons = changed.lessons()
        #expect(lessons.count { $0.right == "long" } > 20 && !lessons.contains { $0.right == "short" })
    }

    @Test("a lesson is as old as its answer, however often somebody repeats it")
    func since() {
        let lesson = Self.book((1...9).map { Self.says("6", true, by: "ann", at: Double($0)) }).lessons().first
        #expect(lesson?.since == 1 && lesson?.time == 9 && lesson?.certainty == LessonBook.startingTrust.share)
    }

    @Test("one person alone changes no needs, but anonymous users may be many")
    func turnOfOne() {
        let flood = (0..<60).map { Self.says("no", true, by: "eve", at: 2000 + Double($0), on: "\($0)") }
        #expect(Self.book(Self.crowd(1000, wanting: "short") + flood).weighing().turn == nil)
        let (first, then) = ((0..<20).map { ("6", Double($0), "\($0)") }, (0..<20).map { ("7", 100 + Double($0), "\($0)") })
        for user in ["ann", ""] {
            let alone = Self.book((first + then).map { Self.says($0, true, by: user, at: $1, on: $2) })
            #expect((alone.weighing().turn != nil) == user.isEmpty)
        }
    }
}
