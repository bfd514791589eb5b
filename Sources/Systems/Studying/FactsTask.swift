import Autodidact
import Randomness
import TaskLibrary

/// Questions about invented facts, which a model without a chat format answers with a tool.
///
/// Entities are the numbers from 100 to 999, and each has one object for each of five relations. Texts are short, so that a prelude can
/// teach their form within a minute.
struct FactsTask: TaskFamily {
    /// The tool, which decides the questions.
    enum Tool: String, CaseIterable {
        /// `482 ko?` asks for one fact. `search: 482 ko` finds it with a chance of one half, and otherwise another fact of the entity.
        case search
        /// `482 boti?` asks for the end of two relations, for which the word stands. `next: 482 ko` follows one.
        case graph
    }

    let card: TaskCard
    let verifier: any Verifier
    let toolbox: (any Toolbox)?

    private let facts: FactTool
    private let tools: any Toolbox

    private static let turns = 4
    private static let graph = KnowledgeGraph(
        triples: FactTool.entities.flatMap { entity in
            FactTool.relations.map { .init(entity, $0, FactTool(.graph, isDemonstration: false).object(of: entity, $0)) }
        })
    private static let questions = Dictionary(
        uniqueKeysWithValues: Tool.allCases.map { tool in
            let facts = FactTool(tool, isDemonstration: false)
            let problems = FactTool.entities.flatMap { entity in
                (tool == .search ? FactTool.relations : FactTool.words).map { word in
                    let answer = (tool == .search ? [word] : facts.rule(named: word)).reduce(entity) { facts.object(of: $0, $1) }
                    return Problem(
                        task: "facts", canonical: "\(entity) \(word)", prompt: "\(entity) \(word)?\n", reference: answer, level: 1)
                }
            }
            return (tool, problems)
        })

    /// - Parameter isDemonstration: Whether the questions are asked in a world of other facts, for the episodes of a demonstrator.
    init(_ tool: Tool, isDemonstration: Bool = false) throws(HarnessError) {
        card = TaskCard(
            slug: "facts-\(tool)" + (isDemonstration ? "-demonstrations" : ""), summary: "Look up invented facts.",
            levels: [TaskLevel(1, tool == .search ? "one fact" : "two relations")], defaultLevels: [1], maximumResponseTokens: 16,
            maximumTurns: Self.turns)
        verifier = FactVerifier(isDemonstration: isDemonstration)
        facts = FactTool(tool, isDemonstration: isDemonstration)
        // The graph is there for the planner; the model is taught `next` alone, whose results are shorter.
        tools = tool == .graph && !isDemonstration ? LineTools(try CombinedToolbox([facts, Self.graph])) : facts
        toolbox = tools
    }

    /// The training that teaches the form of the episodes, and none of the facts or words.
    static func prelude(_ tool: Tool) throws(HarnessError) -> Prelude {
        Prelude(on: try FactsTask(tool, isDemonstration: true), levels: []) { scale in
            Teacher.Settings().with {
                ($0.source, $0.problems, $0.epochs) = (
                    .given, scale.pick(tool == .search ? 3500 : 5000, quick: 16), scale.pick(3, quick: 1)
                )
                ($0.sequencesPerStep, $0.learningRate, $0.warmUpSteps) = (16, 1.5e-3, 20)
            }
        }
    }

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        ProblemStream(of: Self.questions[facts.tool, default: []].filter { $0.split == split }, recycles: split == .train, key: key)
    }

    func environment(for problem: Problem) -> any Environment {
        let plain = ToolEnvironment(problem: problem, toolbox: tools, verifier: verifier, maximumTurns: Self.turns, episodesAtOnce: 256)
        guard facts.isDemonstration else { return plain }
        if facts.tool == .search { return JudgingEnvironment(plain, reference: problem.reference, threshold: 1) }
        let isShown = facts.draw(below: 4, "shown " + problem.id) > 0
        return RulePlanner.showing(isShown ? [facts.rule(named: problem.id)] : [], in: plain)
    }

    /// The demonstrator's turns; it errs in one of four judgements, and takes one of four relations at random.
    func knownTurns(for problem: Problem) -> [String] {
        guard facts.isDemonstration else { return [] }
        let words = problem.prompt.lowercasedWords
        var (turns, entity) = ([String](), words[0])
        func errs() -> Bool { facts.draw(below: 4, "error \(turns.count) \(problem.id)") == 0 }
        if facts.tool == .graph {
            for planned in facts.rule(named: problem.id) {
                let relation = errs() ? facts.relation("slip \(turns.count) \(problem.id)") : planned
                turns.append("next: \(entity) \(relation)")
                entity = facts.object(of: entity, relation)
            }
            return turns + [entity]
        }
        var found = words[1]
        for query in ["\(entity) \(words[1])", "\(words[1]) \(entity)", entity] {
            found = facts.relation(foundBy: query, for: problem)
            let accepts = (found == words[1]) != errs()
            turns += ["search: " + query, accepts ? "yes" : "no"]
            if accepts { break }
        }
        return turns + [facts.object(of: entity, found)]
    }

    /// The share of episodes that answer with the object of the last result: the form of an episode, whatever its choices.
    static func shareInForm(of episodes: [Episode]) -> Double {
        episodes.map { episode in
            let results = episode.turns.dropFirst().filter { $0.role == .environment }.flatMap { $0.text?.lowercasedWords ?? [] }
            return results.last(where: FactTool.isEntity) == episode.canonicalResponse ? 1 : 0
        }.mean
    }
}

/// The facts of one world behind one tool.
private struct FactTool: LineToolbox {
    let tool: FactsTask.Tool
    let isDemonstration: Bool
    let tools: [ToolDefinition]
    let isRepeatable = true

    static let entities = (100...999).map(String.init)
    static let relations = ["ko", "mi", "ra", "sa", "ta"]
    /// The words that stand for chains of relations.
    static let words = ["boti", "beni", "bano", "kibo", "liso", "mosi", "nabi", "tika"]

    init(_ tool: FactsTask.Tool, isDemonstration: Bool) {
        (self.tool, self.isDemonstration) = (tool, isDemonstration)
        let name = tool == .search ? "search" : "next"
        tools = [ToolDefinition(name: name, summary: "Looks up a fact.", required: ["query": "An entity and a relation."])]
    }

    func result(of call: ToolCall, for problem: Problem) -> ToolResult {
        guard let query = call.string("query") else { return .missing("query") }
        let words = query.lowercasedWords
        guard let entity = words.first(where: Self.isEntity) else { return .output("none") }
        if tool == .graph { return .output(words.first(where: Self.relations.contains).map { object(of: entity, $0) } ?? "none") }
        let relation = relation(foundBy: query, for: problem)
        return .output("\(entity) \(relation) \(object(of: entity, relation))")
    }

    static func isEntity(_ word: String) -> Bool { word.count == 3 && Int(word).map((100...999).contains) == true }

    func object(of entity: String, _ relation: String) -> String { Self.entities[draw(below: Self.entities.count, entity + relation)] }

    func rule(named name: String) -> RulePlanner.Rule { [relation("first " + name), relation("second " + name)] }

    func relation(_ name: String) -> String { Self.relations[draw(below: Self.relations.count, name)] }

    /// The relation of a search's result; repeating a query repeats its result.
    func relation(foundBy query: String, for problem: Problem) -> String {
        let (asked, name) = (problem.prompt.lowercasedWords[1], problem.id + query.lowercasedWords.joined(separator: " "))
        let others = Self.relations.filter { $0 != asked }
        return draw(below: 2, "hit " + name) == 0 ? asked : others[draw(below: others.count, "miss " + name)]
    }

    func draw(below count: Int, _ name: String) -> Int {
        var generator = SeedTree(root: isDemonstration ? 1 : 0)(named: name).generator
        return generator.index(below: count)
    }
}

/// The exact comparison with the answer; of a demonstration only the form is required.
private struct FactVerifier: Verifier {
    let isDemonstration: Bool

    var version: String { isDemonstration ? "facts-form/1" : "facts/1" }
    var isGraded: Bool? { false }

    func verdict(on response: String, for problem: Problem) -> Verdict {
        let words = response.lowercasedWords
        guard words.count == 1, FactTool.isEntity(words[0]) else { return .wrong("the answer is not an entity") }
        return isDemonstration || words[0] == problem.reference ? .correct : .wrong("the answer is another entity")
    }
}

extension StudyArm {
    /// An arm on the facts that begins with their prelude, follows a recipe for some generations, and plays sealed problems in its usage.
    ///
    /// It measures `accuracy`, `in_form`, and the figures of `more`, at temperature 1.
    static func onFacts<R: Recipe>(
        _ tool: FactsTask.Tool, _ name: String, _ summary: String, _ recipe: R.Type, _ settings: R.Settings, generations: Int,
        _ scale: StudyScale, more: @escaping @Sendable ([Episode], inout Measurements) -> Void = { _, _ in }
    ) throws -> StudyArm {
        try settings.validate()
        let (family, count) = (try FactsTask(tool), scale.pick(400, quick: 8))
        let course = ["task": family.card.slug, "generations": "\(generations)", "problems": "\(count)"]
        let budget: Budget = generations == 0 ? .own(because: "it does not train") : .equal
        return StudyArm(name, summary, budget: budget, settings: text(of: settings, in: recipe, besides: course)) { bench in
            let (recipe, problems) = (R(settings: settings), try bench.problems(count, of: family))
            var measurements = Measurements()
            if generations > 0 {
                try await bench.train(recipe, on: family, generations: generations) { measurements.append($0.metrics, step: $0.number) }
            }
            let episodes = try await bench.attempts(
                on: problems, of: family, usage: StudyUsage(name, recipe.usage(of: family)), samplesPerProblem: 1,
                options: bench.sampling(family, temperature: 1), stream: "seed \(bench.seed)"
            ).flatMap(\.self)
            (measurements["accuracy"], measurements["in_form"]) = (episodes.accuracy, FactsTask.shareInForm(of: episodes))
            more(episodes, &measurements)
            measurements.rest(onProblems: count)
            return measurements
        }.after(try FactsTask.prelude(tool), scale)
    }
}
