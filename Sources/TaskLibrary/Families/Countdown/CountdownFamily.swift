public import Autodidact
import Foundation
public import Randomness

/// A task of reaching a target with given numbers, each used exactly once.
///
/// The prompt is `countdown 3 7 12 25 -> 45` and a newline; `CountdownVerifier` defines the form of a response. Problems are solvable
/// because the target is the result of a random legal play.
public struct CountdownFamily: ProceduralFamily {
    static let slug = "countdown"

    /// How many random plays the demonstrator makes.
    ///
    /// With this many, about 35 % of its responses on the default level are right.
    static let demonstratorTries = 17

    /// The task's entry in the catalogue.
    public let card = TaskCard(
        slug: slug,
        summary: "Reach the target with + - * / from numbers that are each used once; one step a line.",
        levels: CountdownLevel.all.map(\.taskLevel),
        defaultLevels: CountdownLevel.defaults,
        maximumResponseTokens: 1 + (CountdownLevel.all.map(\.longestResponse).max() ?? 0)  // and the end-of-text token
    )

    /// Replays responses.
    public let verifier: any Verifier = CountdownVerifier()
    /// Reads prompts instead of references.
    public let auditor: (any Verifier)? = CountdownAuditor()

    /// The family, with the levels of `CountdownLevel`.
    public init() {}

    /// A random solvable problem.
    public func problem(level: Int, using generator: inout KeyedGenerator) -> Problem {
        let rules = CountdownLevel.level(level)
        while true {  // a play ends within the targets with a probability far from 0
            let numbers = (0..<rules.count).map { _ in rules.values.lowerBound + generator.index(below: rules.values.count) }
            let play = Derivation(playing: NumberPool(numbers), using: &generator)
            if rules.targets ~= play.end {
                return CountdownReference(numbers: numbers, target: play.end, solution: play.response).problem(level: level)
            }
        }
    }

    /// The best of `demonstratorTries` random legal plays: always true and complete, but it may end beside the target.
    ///
    /// Empty if the problem's reference cannot be read.
    public func demonstration(for problem: Problem, using generator: inout KeyedGenerator) -> String {
        guard let reference = CountdownReference(problem.reference) else { return "" }
        let tries = Self.demonstratorTries
        return Derivation(toward: reference.target, playing: NumberPool(reference.numbers), tries: tries, using: &generator).response
    }

    /// Any problem of which a random player finds a solution, also one that no level has.
    public func problem(asking text: String) -> Problem? {
        let words = text.split(whereSeparator: \.isWhitespace).map(String.init)
        guard words.count > 4, words[0] == Self.slug, words[words.count - 2] == "->" else { return nil }
        let numbers = words[1..<(words.count - 2)].joined(separator: " ")
        // Read as a stored reference is, with all its bounds.
        guard let asked = CountdownReference("\(numbers);\(words[words.count - 1]);") else { return nil }
        var generator = SeedTree(root: 0x6173_6b65)(named: numbers).generator
        let play = Derivation(toward: asked.target, playing: NumberPool(asked.numbers), tries: Self.searchedPlays, using: &generator)
        guard play.end == asked.target else { return nil }
        return CountdownReference(numbers: asked.numbers, target: asked.target, solution: play.response).problem(level: 1)
    }

    /// The number of plays that are tried to solve a user's problem.
    private static let searchedPlays = 20_000

    /// The numbers that are there after each true step, in ascending order.
    public func states(in response: String, to problem: Problem) -> [String] {
        CountdownReference(problem.reference).map { CountdownReplay.states(in: response, numbers: $0.numbers, target: $0.target) } ?? []
    }

    /// The rules of the game, which need only the numbers and the target of the prompt.
    public var questionCheck: ResponseCheck<FromQuestion>? {
        ResponseCheck("the rules") { response, question in
            guard let given = CountdownAuditor.given(in: question.prompt) else {
                return .unscorable(reason: "the prompt of question \(question.id) is not a countdown problem")
            }
            return CountdownReplay.fault(in: response, numbers: given.numbers, target: given.target).map(Verdict.wrong) ?? .correct
        }
    }

    /// The stored solution; empty if the problem's reference cannot be read.
    public func oracleResponse(for problem: Problem) -> String {
        CountdownReference(problem.reference)?.solution ?? ""
    }
}

/// The ranges from which the problems of one level are drawn.
///
/// These numbers decide how hard the task is for the base model: tune them here.
struct CountdownLevel: Sendable, Hashable, NumberedLevel {
    static let task = CountdownFamily.slug

    let number: Int
    let count: Int
    let values: ClosedRange<Int>
    let targets: ClosedRange<Int>

    static let all = [
        CountdownLevel(number: 1, count: 3, values: 1...20, targets: 1...50),
        CountdownLevel(number: 2, count: 4, values: 1...20, targets: 10...99),
        CountdownLevel(number: 3, count: 5, values: 1...20, targets: 10...199),
    ]

    static let defaults = [2]

    /// Generated solutions and demonstrations stay at or below this in every step; the verifier knows no such bound.
    static let largestIntermediate = 999

    /// The level's line in the catalogue.
    var taskLevel: TaskLevel {
        TaskLevel(
            number,
            "\(count) numbers from \(values.lowerBound) to \(values.upperBound), "
                + "target from \(targets.lowerBound) to \(targets.upperBound)"
        )
    }

    /// Enough bytes for every correct response, with one newline at the end.
    ///
    /// A result that combines k numbers is at most the k-th power of the largest (which is at least 2), and combining one number at a
    /// time writes the longest lines, because the sizes of partial results then are as large as they can be, 2, 3, …, n.
    var longestResponse: Int {
        func digits(_ number: Int) -> Int { String(number).count }
        var bytes = 0
        var largest = values.upperBound
        for step in 1..<count {
            let product = largest * values.upperBound
            bytes += digits(largest) + 1 + digits(values.upperBound) + 1
            bytes += digits(step == count - 1 ? targets.upperBound : product) + 1
            largest = product
        }
        return bytes
    }
}

extension CountdownFamily {
    /// Bits of luck that a blind player needs: −log₂ of the share of random plays that end at the target.
    ///
    /// Estimated from `difficultyPlays` plays keyed by the problem's id, with one more hit in one more play, so that it is finite.
    /// 0 if the problem's reference cannot be read.
    public func difficulty(of problem: Problem) -> Double {
        guard let reference = CountdownReference(problem.reference) else { return 0 }
        var generator = SeedTree(root: 0x6469_6666)(named: problem.id).generator
        let numbers = NumberPool(reference.numbers)
        let hits = (0..<Self.difficultyPlays).count { _ in Derivation(playing: numbers, using: &generator).end == reference.target }
        return log2(Double(Self.difficultyPlays + 1) / Double(hits + 1))
    }

    private static let difficultyPlays = 1_000
}

/// A few positive numbers held in one register: plays of the game allocate nothing.
struct NumberPool: Sendable, Hashable {
    static let capacity = 8
    static let largest = 1_000_000

    private var values = SIMD8<Int32>()
    private(set) var count = 0

    /// A pool of at most `capacity` numbers, each in `1...largest`.
    init(_ numbers: some Sequence<Int>) {
        for number in numbers { append(number) }
    }

    /// The number at a position below `count`.
    subscript(index: Int) -> Int { Int(values[index]) }

    mutating func append(_ number: Int) {
        values[count] = Int32(truncatingIfNeeded: number)
        count += 1
    }

    /// Takes out the number at an index; the last one moves into its place.
    mutating func remove(at index: Int) -> Int {
        let number = values[index]
        count -= 1
        values[index] = values[count]
        return Int(number)
    }

    /// Takes out a uniformly drawn number.
    mutating func draw(using generator: inout KeyedGenerator) -> Int {
        remove(at: generator.index(below: count))
    }
}

/// A verifier that replays countdown responses.
///
/// A response is right if it has one step `a+b=c` a line (operators `+ - * /`, no spaces, numbers in ASCII digits without leading
/// zeros), each step uses two numbers that are given or results of earlier steps and not yet used, each result is true and a positive
/// integer, every given number is used exactly once, and the last result is the target. One newline at the very end is allowed; any
/// other character more is wrong, spaces at the ends of lines included. There is no partial credit.
public struct CountdownVerifier: Verifier {
    /// Changes with the rules above.
    public let version = "countdown/1"
    /// No: a response is right or wrong.
    public let isGraded: Bool? = false

    /// The judge of all countdown problems.
    public init() {}

    /// The verdict; unscorable if the problem's reference cannot be read or its own solution does not pass.
    public func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let reference = CountdownReference(problem.reference) else {
            return .unscorable(reason: "the reference of problem \(problem.id) cannot be read")
        }
        let (numbers, target) = (reference.numbers, reference.target)
        if let fault = CountdownReplay.fault(in: reference.solution, numbers: numbers, target: target) {
            return .unscorable(reason: "the reference of problem \(problem.id) does not solve it: \(fault)")
        }
        return CountdownReplay.fault(in: response, numbers: numbers, target: target).map(Verdict.wrong) ?? .correct
    }
}
