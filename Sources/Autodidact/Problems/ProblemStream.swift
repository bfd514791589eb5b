public import Randomness

/// A stream of problems from one split of a task, in an order determined by a key.
///
/// ```swift
/// var stream = ProblemStream(of: problems.filter { $0.split == .train }, recycles: true, key: seed("problems"))
/// let batch = stream.next(64)
/// ```
public struct ProblemStream: Sendable {
    private var source: any ProblemSource

    /// Creates the endless stream of a procedural family: each problem at most once, cycling through `levels` (its defaults if empty).
    public init(_ family: any ProceduralFamily, split: Split, levels: [Int] = [], key: SeedTree) {
        let levels = levels.isEmpty ? family.card.defaultLevels : levels
        source = GeneratedProblems(family: family, split: split, levels: levels, generator: key.generator)
    }

    /// Creates a stream over a shuffled list; if `recycles` is true, the list is reshuffled and repeated without end.
    public init(of problems: [Problem], recycles: Bool, key: SeedTree) {
        source = ListedProblems(problems, recycles: recycles, key: key)
    }

    /// Creates a round-robin over several streams, skipping those that are exhausted.
    public init(alternating streams: [ProblemStream]) { source = AlternatingProblems(streams: streams) }

    /// The same stream, with each problem changed by a function.
    package func map(_ change: @escaping @Sendable (Problem) -> Problem) -> ProblemStream {
        var stream = self
        stream.source = MappedProblems(stream: self, change: change)
        return stream
    }

    /// The next `count` problems, or fewer if the stream is exhausted (for a generated level, after 10,000 draws without a new problem).
    public mutating func next(_ count: Int) -> [Problem] { source.next(count) }
}

/// The state of a stream.
///
/// A protocol lets it change in place; as the payload of an enum, all problems seen so far would be copied at each call.
private protocol ProblemSource: Sendable {
    mutating func next(_ count: Int) -> [Problem]
}

/// Problems of another stream, each changed by a function.
private struct MappedProblems: ProblemSource {
    var stream: ProblemStream
    let change: @Sendable (Problem) -> Problem

    mutating func next(_ count: Int) -> [Problem] { stream.next(count).map(change) }
}

/// Problems drawn one by one, without repetition.
private struct GeneratedProblems: ProblemSource {
    let family: any ProceduralFamily
    let split: Split
    let levels: [Int]
    var generator: KeyedGenerator
    var seen: Set<String> = []
    var drawn = 0

    mutating func next(_ count: Int) -> [Problem] {
        var problems: [Problem] = []
        var fruitless = 0
        while problems.count < count && fruitless < 10_000 {
            let problem = family.problem(level: levels[drawn % levels.count], using: &generator)
            if problem.split == split && seen.insert(problem.id).inserted {
                problems.append(problem)
                drawn += 1
                fruitless = 0
            } else {
                fruitless += 1
            }
        }
        return problems
    }
}

/// Problems of several streams, one of each in turn.
private struct AlternatingProblems: ProblemSource {
    var streams: [ProblemStream]
    var turn = 0

    mutating func next(_ count: Int) -> [Problem] {
        var problems: [Problem] = []
        while problems.count < count && !streams.isEmpty {
            turn %= streams.count
            if let problem = streams[turn].next(1).first {
                problems.append(problem)
                turn += 1
            } else {
                streams.remove(at: turn)
            }
        }
        return problems
    }
}

/// Problems of a list, shuffled for each pass.
private struct ListedProblems: ProblemSource {
    let recycles: Bool
    let key: SeedTree
    var problems: [Problem]
    var place = 0
    var pass = 0

    init(_ problems: [Problem], recycles: Bool, key: SeedTree) {
        self.recycles = recycles
        self.key = key
        self.problems = problems
        shuffle()
    }

    mutating func next(_ count: Int) -> [Problem] {
        var next: [Problem] = []
        while next.count < count && !problems.isEmpty {
            if place == problems.count {
                guard recycles else { break }
                pass += 1
                shuffle()
            }
            next.append(problems[place])
            place += 1
        }
        return next
    }

    /// The order is a function of key, pass and the problems' ids, not of the order in the list.
    private mutating func shuffle() {
        let key = key("pass", pass)
        problems = problems.map { (order: key(named: $0.id).key, problem: $0) }
            .sorted { ($0.order, $0.problem.id) < ($1.order, $1.problem.id) }
            .map(\.problem)
        place = 0
    }
}
