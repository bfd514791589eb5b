import Autodidact
import Randomness
import Texts

/// Requests such as `ko 4821`, whose number a scripted user wants in a hidden format that depends on the topic.
///
/// The references of training problems are the user's corrections, some of them mistaken. All others show the hidden need.
struct FormatTask: TaskFamily {
    /// A way to write a number; its name is the rule.
    private enum Format: String, CaseIterable {
        case box, round, loud, hash, point, equal

        func applied(to number: Int) -> String {
            switch self {
            case .box: "[\(number)]"
            case .round: "(\(number))"
            case .loud: "\(number)!"
            case .hash: "#\(number)"
            case .point: "\(number).0"
            case .equal: "=\(number)"
            }
        }
    }

    let card: TaskCard
    let verifier: any Verifier = FormatVerifier()
    private let all: [Problem]
    private let needs: [(topic: String, format: Format)]

    private static let topics = ["ko", "mi", "ra", "sa", "ta", "bo", "li", "nu"]

    /// The training that teaches a model to follow rules and examples and to distil a rule, but no topic's format.
    static let prelude = Prelude(on: FormatTask(slug: "format-demonstrations", demonstrations: 6000), levels: []) { scale in
        Teacher.Settings().with {
            ($0.source, $0.problems, $0.epochs) = (.given, scale.pick(4500, quick: 16), scale.pick(2, quick: 1))
            ($0.sequencesPerStep, $0.learningRate, $0.warmUpSteps) = (16, 1.5e-3, 20)
        }
    }

    /// A user whose formats are drawn from a key, and who has corrected this many requests.
    init(corrected count: Int, key: SeedTree) {
        var generator = key("formats").generator
        let needs = Self.topics.map { (topic: $0, format: Self.drawn(from: Format.allCases, &generator)) }
        let asked = (0..<3000).map { index in
            let (need, number) = (Self.drawn(from: needs, &generator), Self.number(&generator))
            var user = ScriptedUser(needing: need.format, habits: .init(errs: 0.2), key: key("user", index))
            func problem(_ format: Format) -> Problem {
                let question = Self.question(need.topic, number)
                return Problem(task: "formats", canonical: question, prompt: question, reference: format.applied(to: number), level: 1)
            }
            let needed = problem(user.need)
            return needed.split == .train ? problem(user.correction(among: Format.allCases)) : needed
        }
        let distinct = asked.distinct
        (card, self.needs) = (Self.card("formats"), needs)
        all = distinct.filter { $0.split == .train }.prefix(count) + distinct.filter { $0.split != .train }
    }

    /// Requests with a rule, with one example and with four, and requests for a rule; each has a format of its own.
    private init(slug: String, demonstrations count: Int) {
        var generator = SeedTree(root: 0)("demonstrations").generator
        func corrected() -> (topic: String, format: Format, example: Note) {
            let (topic, format) = (Self.drawn(from: Self.topics, &generator), Self.drawn(from: Format.allCases, &generator))
            let number = Self.number(&generator)
            return (topic, format, Note(.example, format.applied(to: number), topic: Self.question(topic, number)))
        }
        all = (0..<count).map { index in
            let (own, number) = (corrected(), Self.number(&generator))
            if index % 4 == 3 {
                let request = Self.request(for: own.example.topic, corrected: own.example.text)
                return Problem(task: slug, conversation: request, reference: "Topic: \(own.topic)\nRule: \(own.format)", level: 1)
            }
            var notes = [index % 4 == 0 ? Note(.rule, own.format.rawValue) : own.example]
            while index % 4 == 2 && notes.count < 4 {
                let other = corrected()
                if other.topic != own.topic { notes.insert(other.example, at: generator.index(below: notes.count + 1)) }
            }
            let asked = AskedConversation([ConversationTurn(.user, Self.question(own.topic, number))]).adding(notes)
            return Problem(task: slug, conversation: asked, reference: own.format.applied(to: number), level: 1)
        }
        (card, needs) = (Self.card(slug), [])
    }

    /// The corrected requests as examples, the oldest first.
    var corrections: [Note] { all.filter { $0.split == .train }.map { Note(.example, $0.reference, topic: $0.prompt) } }

    /// The hidden formats as rules, to measure whether a model can follow any.
    var trueRules: Notebook {
        var notebook = Notebook(needs.map { Note(.rule, $0.format.rawValue, topic: $0.topic) })
        notebook.retrieved = 1
        return notebook
    }

    /// The request for a rule in the short form that the prelude teaches.
    static func request(for question: String, corrected answer: String) -> AskedConversation {
        AskedConversation([ConversationTurn(.user, "\(question)\(answer)\nwhy?\n")])
    }

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        ProblemStream(of: all.filter { $0.split == split }, recycles: split == .train, key: key)
    }

    func knownTurns(for problem: Problem) -> [String] { [problem.reference] }

    private static func card(_ slug: String) -> TaskCard {
        TaskCard(
            slug: slug, summary: "Write a number in the format of its topic.", levels: [TaskLevel(1, "four digits")], defaultLevels: [1],
            maximumResponseTokens: 24)
    }

    private static func question(_ topic: String, _ number: Int) -> String { "\(topic) \(number)\n" }

    private static func number(_ generator: inout KeyedGenerator) -> Int { 1000 + generator.index(below: 9000) }

    private static func drawn<Item>(from items: [Item], _ generator: inout KeyedGenerator) -> Item {
        items[generator.index(below: items.count)]
    }
}

/// The exact comparison with the reference.
private struct FormatVerifier: Verifier {
    var version: String { "formats/1" }
    var isGraded: Bool? { false }

    func verdict(on response: String, for problem: Problem) -> Verdict {
        response.withoutOuterSpace == problem.reference ? .correct : .wrong("the user wants another format")
    }
}
