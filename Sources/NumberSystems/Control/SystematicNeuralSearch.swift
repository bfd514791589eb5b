import Autodidact
import Foundation
import Randomness
import Systems

/// Places on a jittered lattice, with an edge between all neighbours; it knows no walls.
struct CognitiveGraph: Sendable {
    let places: [[Float]]
    /// Directed edges.
    let edges: [(from: Int, to: Int, length: Float)]
    /// The edges that end at each place.
    let incoming: [[Int]]
    /// u(x) · u(x′) for each two places, with the harmonic code u(x) = [cos(k_j · x), sin(k_j · x)] / √J of J random frequencies.
    let overlaps: [[Float]]

    /// A graph over a square; without frequencies the codes are orthogonal, so that the memory is an exact table.
    init(side: Int, frequencies: Int?, key: SeedTree) {
        // Places are less than a square apart, so that each square of a maze holds one.
        let (count, spacing) = (Int((Float(side) / 0.7).rounded(.up)), Float(side) / (Float(side) / 0.7).rounded(.up))
        var generator = key.generator
        let places = (0..<count * count).map { index in
            [index % count, index / count].map { (Float($0) + 0.4 + 0.2 * Float(generator.uniform())) * spacing }
        }
        let edges = places.indices.flatMap { from in
            places.indices.map { (from: from, to: $0, length: distance(places[from], places[$0])) }
                .filter { $0.to != from && $0.length < 1.75 * spacing }
        }
        (self.places, self.edges) = (places, edges)
        incoming = places.indices.map { place in edges.indices.filter { edges[$0].to == place } }
        guard let frequencies else {
            overlaps = places.indices.map { row in places.indices.map { $0 == row ? 1 : 0 } }
            return
        }
        // Frequencies of deviation 4 give a Gaussian kernel of width 1/4.
        let waves = (0..<frequencies).map { _ in (4 * Float(generator.normal()), 4 * Float(generator.normal())) }
        let codes = places.map { place in waves.map { $0 * place[0] + $1 * place[1] }.flatMap { [cos($0), sin($0)] } }
        overlaps = codes.map { code in codes.map { zip(code, $0).reduce(0) { $0 + $1.0 * $1.1 } / Float(frequencies) } }
    }

    /// The place nearest to a point among those that meet a condition.
    func nearest(to point: [Float], where isAllowed: ([Float]) -> Bool = { _ in true }) -> Int {
        places.indices.filter { isAllowed(places[$0]) }.min { distance(places[$0], point) < distance(places[$1], point) } ?? 0
    }
}

/// Navigation as a search over paths in a graph that each attempt changes, reconstructed from the abstract of arXiv:2410.01349.
///
/// The agent executes the first edge of the cheapest path, and plans again. An edge costs its length plus the inhibition u_jᵀ M u_i.
/// Using an edge adds `fatigue` u_j u_iᵀ to the Hebbian memory M, and failing to pass it adds `suppression` u_j u_iᵀ, so that a behaviour
/// without success cannot repeat for ever. Reaching the goal undoes the fatigue.
struct SystematicNeuralSearch: Sendable {
    private let graph: CognitiveGraph
    private let fatigue: Float
    private let suppression: Float
    /// u_jᵀ M u_i for each edge; M is a sum of outer products, so these follow exactly from the overlaps of the codes.
    private(set) var inhibition_E: [Float]

    /// An agent with an empty memory.
    init(graph: CognitiveGraph, fatigue: Float, suppression: Float) {
        (self.graph, self.fatigue, self.suppression, inhibition_E) = (graph, fatigue, suppression, graph.edges.map { _ in 0 })
    }

    /// Moves from one place to another, and returns the number of steps; nil if the budget does not suffice.
    mutating func navigate(_ arena: Arena, from start: Int, to goal: Int, budget: Int) -> Int? {
        var (position, place, steps, used) = (graph.places[start], start, 0, [Int]())
        func approach(_ target: [Float]) -> Bool {
            for _ in 0..<4 where distance(position, target) > 0.01 {
                let (before, offset) = (position, zip(target, position).map { $0 - $1 })
                position = arena.moved(position, by: offset.map { $0 / max(Arena.speed, abs(offset[0]), abs(offset[1])) })
                steps += 1
                if distance(before, position) < 0.01 { break }
            }
            return distance(position, target) <= 0.01
        }
        while steps < budget, let edge = firstEdge(from: place, to: goal) {
            let next = graph.edges[edge].to
            if approach(graph.places[next]) {
                place = next
                used.append(edge)
                inhibit(edge, by: fatigue)
            } else {
                inhibit(edge, by: suppression)
                if !approach(graph.places[place]) { place = graph.nearest(to: position) { $0 != graph.places[goal] } }
            }
        }
        guard place == goal, steps <= budget else { return nil }
        for edge in used { inhibit(edge, by: -fatigue) }
        return steps
    }

    /// The Hebbian update M ← M + amount · u_j u_iᵀ for the edge from i to j.
    mutating func inhibit(_ edge: Int, by amount: Float) {
        let (source, target) = (graph.overlaps[graph.edges[edge].from], graph.overlaps[graph.edges[edge].to])
        for (index, other) in graph.edges.enumerated() { inhibition_E[index] += amount * source[other.from] * target[other.to] }
    }

    /// The first edge of the cheapest path, by Dijkstra's algorithm from the goal; nil at the goal.
    private func firstEdge(from place: Int, to goal: Int) -> Int? {
        var (costs, choices, frontier) = (
            graph.places.map { _ in Float.infinity }, [Int?](repeating: nil, count: graph.places.count), [goal]
        )
        costs[goal] = 0
        while let index = frontier.indices.min(by: { costs[frontier[$0]] < costs[frontier[$1]] }), frontier[index] != place {
            let reached = frontier.remove(at: index)
            for edge in graph.incoming[reached] {
                let from = graph.edges[edge].from, cost = costs[reached] + graph.edges[edge].length + max(0, inhibition_E[edge])
                guard cost < costs[from] else { continue }
                if costs[from] == .infinity { frontier.append(from) }
                (costs[from], choices[from]) = (cost, edge)
            }
        }
        return choices[place]
    }
}

/// The reconstructed search against a random walk and its own ablations, in mazes whose walls move.
struct SystematicNeuralSearchStudy: NumberSystem {
    static let folder = "Control"
    static let summary = "navigation by searching a graph that each attempt changes; reconstructed from the abstract"
    static let ownUse = OwnUse(
        absentBecause: "it searches one maze while it moves in it, and learns no policy or model that could be gated or exported")

    private static let side = 9
    private static let (solved, moved, effort) = ("solved", "solved after walls move", "share of the step budget")

    var subject: String? { "a point in random mazes" }

    var card: StudyCard {
        StudyCard(
            slug: "systematic-neural-search", title: "Systematic neural search", arxiv: "2410.01349",
            claim: [
                .clause(
                    "Searching a graph that the behaviour itself changes solves continuous mazes without pretraining, and adapts "
                        + "to change.",
                    by: "solves mazes", "beats a random walk", "adapts to moved walls", "the graph must change"),
                .clause("Each use of the graph must change it, not only each failure.", by: "fatigue matters"),
                .clause("Hebbian learning on a harmonic code can hold the graph.", by: "the Hebbian memory suffices"),
                .untested(
                    "The search is exhaustive, and also solves control tasks.", because: "the graph is finite, and all tasks are mazes"),
            ],
            planned: [
                "The search solves mazes within a budget of steps, also after a wall moves; the Hebbian memory is within 20 % of a table."
            ],
            departures: ["The Hebbian memory may lose 10 points of solved mazes. There are no arms for wall following or RRT."],
            units: [Self.solved: .share, Self.moved: .share, Self.effort: .share],
            quantity: StudyQuantity(Self.solved, title: "mazes solved at the first attempt, within the step budget"), curves: [],
            notes: [
                "Not shown: the paper's own algorithm, robots, or control tasks. Reconstructed: the whole mechanism, from the abstract and "
                    + "highlights alone. The study may therefore test this project's own invention, and its verdict is no evidence for or "
                    + "against the paper.",
                "The agent knows its position and the goal, but no wall. Its places are fixed, and Dijkstra's algorithm finds its paths.",
                "A maze has 9 × 9 squares and one way between opposite corners. After the first attempt that way is closed and another is "
                    + "opened; the agent starts again with its memory.",
                "'\(Self.effort)' is the mean over both attempts; a failed one counts as 1.",
            ], seeds: 10, draw: 1, pilot: StudyPilot(.partly, shows: 0.094),
            baselineTuning: "On 20 pilot mazes, the random walk held its direction for 1 to 32 steps, and the search tried suppressions "
                + "of 3 to 100, without fatigue and with fatigues of 0.1 to 1. Each uses its best; the exact table uses those of SNS."
        ).comparing("SNS", with: "random walk", "fixed graph").addingSeeds(upTo: 80)
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("solves mazes", "SNS", on: Self.solved, above: 0.8, weight: .core),
            .exceeds("beats a random walk", "SNS", over: "random walk", on: Self.solved, weight: .core),
            .exceeds("adapts to moved walls", "SNS", over: "random walk", on: Self.moved, weight: .required),
            .exceeds("the graph must change", "SNS", over: "fixed graph", on: Self.solved, weight: .required),
            .exceeds("fatigue matters", "without fatigue", over: "SNS", on: Self.effort, weight: .core),
            .holdsUp("the Hebbian memory suffices", "SNS", against: "exact table", on: Self.solved, within: 0.1, weight: .required),
        ]
    }

    func arms(_ scale: StudyScale) -> [StudyArm] {
        let (count, budget, side) = (scale.pick(20, quick: 1), scale.pick(2000, quick: 50), scale.pick(Self.side, quick: 5))
        let (frequencies, persistence) = (scale.pick(512, quick: 8), 8)
        let shared = ["mazes": "\(count)", "steps": "\(budget)", "side": "\(side)"]
        @Sendable func measure(_ seed: SeedTree, attempts: (_ mazes: [Arena], _ key: SeedTree) -> [Int?]) -> Measurements {
            let steps = (0..<count).map { attempts(Self.mazes(side: side, key: seed("maze", $0)), seed("walk", $0)) }
            var measurements = Measurements()
            measurements[Self.solved] = steps.map { $0[0] == nil ? 0 : 1 }.mean
            measurements[Self.moved] = steps.map { $0[1] == nil ? 0 : 1 }.mean
            measurements[Self.effort] = steps.joined().map { Double($0 ?? budget) / Double(budget) }.mean
            measurements.rest(onProblems: count)
            return measurements
        }
        let (start, goal): ([Float], [Float]) = ([0.5, 0.5], [Float(side) - 0.5, Float(side) - 0.5])
        func search(_ name: String, _ summary: String, frequencies: Int?, fatigue: Float, suppression: Float) -> StudyArm {
            let own = ["frequencies": "\(frequencies ?? 0)", "fatigue": "\(fatigue)", "suppression": "\(suppression)"]
            return .computed(name, summary, settings: shared.merging(own) { $1 }) { seed in
                let graph = CognitiveGraph(side: side, frequencies: frequencies, key: seed("graph"))
                return measure(seed) { mazes, _ in
                    var agent = SystematicNeuralSearch(graph: graph, fatigue: fatigue, suppression: suppression)
                    return mazes.map { agent.navigate($0, from: graph.nearest(to: start), to: graph.nearest(to: goal), budget: budget) }
                }
            }
        }
        return [
            .computed(
                "random walk", "random directions, each held for some steps", settings: shared.merging(["held": "\(persistence)"]) { $1 }
            ) { seed in
                measure(seed) { mazes, key in
                    var generator = key.generator
                    return mazes.map { Self.walk($0, from: start, to: goal, persistence: persistence, budget: budget, using: &generator) }
                }
            },
            search("fixed graph", "plans on a graph that never changes", frequencies: nil, fatigue: 0, suppression: 0),
            search("without fatigue", "only failures change the graph", frequencies: frequencies, fatigue: 0, suppression: 10),
            search("exact table", "SNS with a table in place of the Hebbian memory", frequencies: nil, fatigue: 0.3, suppression: 10),
            search("SNS", "use and failure change a Hebbian memory", frequencies: frequencies, fatigue: 0.3, suppression: 10),
        ]
    }

    /// A random maze of odd side without loops, and the same maze with its way between the corners closed and another opened.
    static func mazes(side: Int, key: SeedTree) -> [Arena] {
        var (arena, generator) = (Arena([String](repeating: String(repeating: "#", count: side), count: side)), key.generator)
        var path = [(x: 0, y: 0)]
        arena[0, 0] = false
        while let (x, y) = path.last {
            let unvisited = [(x + 2, y), (x - 2, y), (x, y + 2), (x, y - 2)].filter { 0..<side ~= $0 && 0..<side ~= $1 && arena[$0, $1] }
            if unvisited.isEmpty {
                path.removeLast()
            } else {
                let (u, v) = unvisited[generator.index(below: unvisited.count)]
                arena[u, v] = false
                arena[(x + u) / 2, (y + v) / 2] = false
                path.append((u, v))
            }
        }
        let doors = (0..<side * side).map { (x: $0 % side, y: $0 / side) }.filter { !($0.x + $0.y).isMultiple(of: 2) }
        func isSolvable(_ arena: Arena) -> Bool { arena.distances(to: [0.5, 0.5])[side * side - 1] != nil }
        while true {
            let (closed, opened) = (doors[generator.index(below: doors.count)], doors[generator.index(below: doors.count)])
            guard !arena[closed.x, closed.y], arena[opened.x, opened.y] else { continue }
            var changed = arena
            changed[closed.x, closed.y] = true
            if isSolvable(changed) { continue }
            changed[opened.x, opened.y] = false
            if isSolvable(changed) { return [arena, changed] }
        }
    }

    /// The steps that a random walk needs to enter the goal's square; nil if the budget does not suffice.
    static func walk(
        _ arena: Arena, from start: [Float], to goal: [Float], persistence: Int, budget: Int, using generator: inout KeyedGenerator
    ) -> Int? {
        var (position, action) = (start, [Float]())
        for step in 0..<budget {
            if step.isMultiple(of: persistence) { action = (0..<2).map { _ in generator.uniform() < 0.5 ? -1 : 1 } }
            position = arena.moved(position, by: action)
            if arena.square(of: position) == arena.square(of: goal) { return step + 1 }
        }
        return nil
    }
}
