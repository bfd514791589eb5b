import Autodidact
import Randomness
import TaskLibrary
import Texts

/// Chains of two operations that use two of the three operators, for a model that is taught to write and to follow plans.
///
/// A plan lists operators. The model writes the first operation of a chain on a line of its own if the plan lists its operator, and
/// otherwise states the result at once. Only the result is judged.
struct PlannedChains: TaskFamily {
    static let all = operators.map { PlannedChains(without: $0.sign) }
    /// Requests that are short enough for a prelude.
    static let requests = AutoEvolve.Requests(modules: "modules", plan: "plan", refinement: "refine", question: "", opening: "")
    /// The questions that the planner sees.
    static let shown = 6

    private static let operators: [(sign: Character, name: String)] = [("+", "add"), ("-", "take"), ("*", "times")]
    private static let chains = Dictionary(
        uniqueKeysWithValues: Split.allCases.map { split in
            var stream = ArithmeticFamily().problems(split, levels: [1], key: SeedTree(root: 0)("planned chains"))
            return (split, stream.next(split == .train ? 3000 : 400))
        })

    let card: TaskCard
    let verifier: any Verifier = ResultVerifier()
    private let missing: Character

    private init(without missing: Character) {
        self.missing = missing
        card = TaskCard(
            slug: "chains without \(missing)", summary: "Evaluate a chain from left to right.", levels: [TaskLevel(1, "two operations")],
            defaultLevels: [1], maximumResponseTokens: 28)
    }

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        ProblemStream(of: Self.chains[split, default: []].filter { !$0.prompt.contains(missing) }, recycles: split == .train, key: key)
    }

    /// Whether a response has the lines that the plan of a notebook asks for.
    static func follows(_ notebook: Notebook, in episode: Episode) -> Bool {
        let steps = notebook.notes(of: .plan).flatMap { Reflection.items(in: $0.text) }
        return episode.response.split(separator: "\n").count == (isWrittenOut(episode.problem, under: steps) ? 2 : 1)
    }

    /// The training that teaches the three requests, and answers under every plan.
    static let prelude = DemonstrationTask.prelude("planned-chains", count: 5000, epochs: 1) { index, key in
        var generator = key.generator
        let training = chains[.train, default: []]
        let some = operators.map(\.name).drawn(generator.index(below: 3), key: key("plan"))
        guard index % 10 >= 7 else {
            let chain = training[generator.index(below: training.count)]
            let notebook = Notebook(some.isEmpty ? [] : [requests.note(of: some)])
            let direct = chain.reference + "=" + ResultVerifier.result(in: ArithmeticFamily().oracleResponse(for: chain))
            let reply = isWrittenOut(chain, under: some) ? ArithmeticFamily().oracleResponse(for: chain) : direct
            return (notebook.conversation(AskedConversation([ConversationTurn(.user, chain.prompt)])), reply)
        }
        let (missing, start) = (all[generator.index(below: all.count)].missing, generator.index(below: training.count - 100))
        let questions = Array(training[start...].lazy.filter { !$0.prompt.contains(missing) }.prefix(shown).map(\.question))
        let needed = operators.filter { known in questions.contains { $0.prompt.contains(known.sign) } }.map(\.name)
        let (request, lists) =
            switch index % 10 {
            case 7: (requests.modules, [[String]]())
            case 8: (requests.plan, [needed])
            default: (requests.refinement, [needed, some.isEmpty ? needed : some])
            }
        return (requests.conversation(request, about: questions, after: lists), AutoEvolve.Requests.numbered(needed))
    }

    private static func isWrittenOut(_ chain: Problem, under steps: [String]) -> Bool {
        let first = chain.reference.first { !$0.isNumber }
        return operators.contains { $0.sign == first && steps.contains($0.name) }
    }
}

/// A verifier that compares the number after the last equals sign with the chain's result.
private struct ResultVerifier: Verifier {
    let version = "chain-result/1"
    let isGraded: Bool? = false

    static func result(in response: String) -> String { String(response.split(separator: "=").last ?? "").withoutOuterSpace }

    func verdict(on response: String, for problem: Problem) -> Verdict {
        let right = Self.result(in: ArithmeticFamily().oracleResponse(for: problem))
        return Self.result(in: response) == right ? .correct : .wrong("the result is another number")
    }
}
