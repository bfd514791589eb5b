public import Autodidact
public import Randomness

/// A text gridworld task of taking a key and opening a door, in which every mistake can be undone.
///
/// The prompt is `keydoor key 20 door 03 walls 01 11`, a newline and the first observation, `12 udr` and a newline: row and column, then
/// the free ways among up, down, left and right. A turn's response is one action: `up`, `down`, `left`, `right`, `take` (on the key) or
/// `open` (on the door, with the key). An impossible action repeats the observation. As one text, a response is the list of
/// actions, one a line; `KeydoorVerifier` judges it.
public struct KeydoorFamily: ProceduralFamily {
    static let slug = "keydoor"

    /// How probably the demonstrator makes a random move instead of a good action.
    static let mistakeProbability = 0.28

    /// The task's entry in the catalogue.
    public let card = TaskCard(
        slug: slug,
        summary: "Walk through a small grid: take the key, then open the door; one action a turn.",
        levels: KeydoorLevel.all.map(\.taskLevel),
        defaultLevels: KeydoorLevel.defaults,
        // The longest action, a newline and the end-of-text token: a response is one turn.
        maximumResponseTokens: 2 + (KeydoorAction.allCases.map(\.rawValue.utf8.count).max() ?? 0),
        maximumTurns: KeydoorLevel.maximumTurns
    )

    /// Replays actions.
    public let verifier: any Verifier = KeydoorVerifier()

    /// The family, with the levels of `KeydoorLevel`.
    public init() {}

    /// The grid to act in; unscorable at the first action if the problem's reference cannot be read.
    public func environment(for problem: Problem) -> any Environment { KeydoorEnvironment(problem) }

    /// A random solvable problem.
    public func problem(level: Int, using generator: inout KeyedGenerator) -> Problem {
        KeydoorLevel.level(level).grid(using: &generator).problem(level: level)
    }

    /// The fewest actions that solve the problem; 0 if its reference cannot be read.
    public func difficulty(of problem: Problem) -> Double {
        KeydoorGrid(problem.reference).flatMap { KeydoorState($0).distance }.map(Double.init) ?? 0
    }

    /// Actions toward the exit, each with `mistakeProbability` a random move instead, to the exit or to the cap.
    ///
    /// Empty if the problem's reference cannot be read.
    public func demonstration(for problem: Problem, using generator: inout KeyedGenerator) -> String {
        guard let grid = KeydoorGrid(problem.reference) else { return "" }
        var (state, actions) = (KeydoorState(grid), [KeydoorAction]())
        while !state.isOver {
            let isMistake = generator.uniform() < Self.mistakeProbability
            let choices = isMistake ? KeydoorAction.moves : state.bestActions
            actions.append(choices[generator.index(below: choices.count)])
            state.act(actions.last)
        }
        return Self.text(actions)
    }

    /// A shortest way; empty if the problem's reference cannot be read.
    public func oracleResponse(for problem: Problem) -> String {
        KeydoorGrid(problem.reference).map { Self.text($0.solution) } ?? ""
    }

    static func text(_ actions: some Sequence<KeydoorAction>) -> String {
        actions.map(\.rawValue).joined(separator: "\n")
    }
}

/// The ranges from which the grids of one level are drawn.
///
/// These numbers decide how hard the task is for the base model: tune them here.
struct KeydoorLevel: Sendable, Hashable, NumberedLevel {
    static let task = KeydoorFamily.slug

    let number: Int
    let rows: Int
    let columns: Int
    let walls: Int
    /// The fewest actions that solve a problem lie here; the cap leaves room for mistakes.
    let actions: ClosedRange<Int>

    static let all = [
        KeydoorLevel(number: 1, rows: 3, columns: 4, walls: 1, actions: 4...7),
        KeydoorLevel(number: 2, rows: 4, columns: 4, walls: 3, actions: 6...9),
        KeydoorLevel(number: 3, rows: 5, columns: 5, walls: 6, actions: 8...12),
    ]

    static let defaults = [2]

    /// An episode ends after this many actions.
    static let maximumTurns = 14

    /// The level's line in the catalogue.
    var taskLevel: TaskLevel {
        TaskLevel(
            number,
            "\(rows) by \(columns) cells, \(counted(walls, "wall")), \(actions.lowerBound) to \(actions.upperBound) actions")
    }

    /// A random grid that can be solved within `actions`.
    func grid(using generator: inout KeyedGenerator) -> KeydoorGrid {
        while true {  // a draw fits with a probability far from 0
            var cells = (0..<rows * columns).map { KeydoorCell($0 / columns, $0 % columns) }
            var drawn = (0..<3 + walls).map { _ in cells.remove(at: generator.index(below: cells.count)) }
            let (start, key, door) = (drawn.removeFirst(), drawn.removeFirst(), drawn.removeFirst())
            let grid = KeydoorGrid(rows: rows, columns: columns, start: start, key: key, door: door, walls: drawn)
            if let distance = KeydoorState(grid).distance, actions ~= distance { return grid }
        }
    }
}

/// A place of the grid, written as its row and its column, such as `03`.
struct KeydoorCell: Sendable, Hashable, Comparable {
    let row: Int
    let column: Int

    init(_ row: Int, _ column: Int) {
        self.row = row
        self.column = column
    }

    /// Reads two digits; nil if the text is anything else.
    init?(_ text: some StringProtocol) {
        let digits = text.utf8.map { Int($0) - 0x30 }
        guard digits.count == 2 && digits.allSatisfy({ 0...9 ~= $0 }) else { return nil }
        self.init(digits[0], digits[1])
    }

    var text: String { "\(row)\(column)" }

    static func < (left: KeydoorCell, right: KeydoorCell) -> Bool { (left.row, left.column) < (right.row, right.column) }
}

/// An action of one turn; the raw value is the policy's text.
enum KeydoorAction: String, Sendable, Hashable, CaseIterable {
    case up, down, left, right, take, open

    /// The moves, in the order in which observations name them.
    static let moves: [KeydoorAction] = [.up, .down, .left, .right]

    /// The change of position; nil for `take` and `open`.
    var move: (rows: Int, columns: Int)? {
        switch self {
        case .up: (-1, 0)
        case .down: (1, 0)
        case .left: (0, -1)
        case .right: (0, 1)
        case .take, .open: nil
        }
    }
}

/// A keydoor problem as an interaction of one action a turn, which ends at the exit or at the cap.
struct KeydoorEnvironment: Environment {
    private let problem: Problem
    private var state: KeydoorState?

    /// The beginning of a problem.
    init(_ problem: Problem) {
        self.problem = problem
        state = KeydoorGrid(problem.reference).map { KeydoorState($0) }
    }

    /// The prompt, which shows the positions of things and the first observation.
    mutating func observe() -> String { problem.prompt }

    /// Does the action; a newline after it is allowed, and any other text costs the turn.
    mutating func act(_ response: String) async -> EnvironmentStep {
        guard var next = state else {
            return .outcome(.unscorable(reason: "the reference of problem \(problem.id) cannot be read"))
        }
        let action = JudgedResponse(response)?.text ?? ""
        next.act(KeydoorAction(rawValue: action.hasSuffix("\n") ? String(action.dropLast()) : action))
        state = next
        return next.isOver ? .outcome(KeydoorVerifier.verdict(on: next)) : .observation(next.observation)
    }
}

/// A verifier that replays the actions of a whole episode, written one a line.
///
/// A response is right if its last action opens the door, with the key, within the cap. One newline at the very end is allowed. A line that
/// is not an action costs its turn, as in the environment, but any other text after the exit is wrong. An attempt that takes the key and
/// does not get out scores 0.5.
public struct KeydoorVerifier: Verifier {
    /// Changes with the rules above.
    public let version = "keydoor/1"
    /// Yes: taking the key earns half of the reward.
    public let isGraded: Bool? = true

    /// The judge of all keydoor problems.
    public init() {}

    /// The verdict; unscorable if the problem's reference cannot be read.
    public func verdict(on response: String, for problem: Problem) -> Verdict {
        guard let grid = KeydoorGrid(problem.reference) else {
            return .unscorable(reason: "the reference of problem \(problem.id) cannot be read")
        }
        guard let lines = ResponseText.lines(of: response) else { return .wrong(ResponseText.tooLong) }
        if lines.isEmpty { return .wrong(ResponseText.empty) }
        var state = KeydoorState(grid)
        for (index, line) in lines.enumerated() {
            if state.isOut { return .wrong("line \(index + 1) is one too many: the door is open already") }
            if state.turns == KeydoorLevel.maximumTurns { break }
            state.act(KeydoorAction(rawValue: String(decoding: line, as: UTF8.self)))
        }
        return Self.verdict(on: state)
    }

    /// The verdict on an episode that ends in this state.
    static func verdict(on state: KeydoorState) -> Verdict {
        if state.isOut { return .correct }
        let place = "ends at \(state.place.text) after \(counted(state.turns, "action"))"
        return state.hasKey ? .wrong(score: 0.5, feedback: place + " with the key, the door closed") : .wrong(place + " without the key")
    }
}
