import Autodidact
import Foundation
import Randomness
import TaskLibrary
import Texts

/// A written problem with a response to it, and the result of the response's own tests.
struct TestedResponse: Sendable {
    /// The problem with the response as its label.
    let problem: WrittenProblem
    let example: TrainingExample
    let outcome: Outcome

    /// The result of the tests; the raw value is the metric that counts such responses.
    enum Outcome: String, Sendable, CaseIterable {
        /// There are no tests, they cannot run, or they accept a program that does nothing.
        case untested = "self_tests/unusable"
        case failed = "self_tests/failed"
        case passed = "self_tests/passed"
    }
}

/// The steps from snippets of code to Python tasks, solutions and the solutions' own tests, which run in the task's sandbox.
struct SelfTestedPrograms: Sendable {
    let writer: ProblemWriter
    let verifier: PythonTestsVerifier
    /// The options of solutions; tests are sampled at the same temperature.
    let options: SamplingOptions
    /// The share of the tasks whose prompts show their tests.
    let shownShare: Double

    private static let mostTests = 5, conceptTokens = 32, testTokens = 128
    private static let unnamed = "solve"

    private var workshop: Workshop { writer.workshop }

    /// The verifier of a task of Python programs; nil for other tasks.
    static func verifier(of family: any TaskFamily) -> PythonTestsVerifier? {
        (family.innermost as? any ReferenceWriter)?.rowVerifier as? PythonTestsVerifier
    }

    /// A task for each seed, about the concepts of a passage of the material, or else of the seed's solution or its prompt.
    func tasks(after seeds: [Problem]) async throws -> [WrittenProblem] {
        let (material, key) = (await workshop.material.shuffled(by: workshop.seed("material")), workshop.seed("tasks"))
        let snippets = seeds.enumerated().map { index, seed -> (text: String, document: String?) in
            if material.isEmpty { return (workshop.family.knownTurns(for: seed).first ?? seed.question.lastMessage, nil) }
            return (material[index % material.count].text, material[index % material.count].document)
        }
        let questions = snippets.map {
            "```python\n\($0.text)\n```\nWhich programming concepts does this code use? Name three in one line.\n"
        }
        let concepts = try await replies(
            to: try questions.map { (try workshop.policy.prompt(for: $0), "Concepts:") }, tokens: Self.conceptTokens, key: key("concepts"))
        let requests = seeds.indices.compactMap { index -> WritingRequest? in
            let named = concepts[index].first?.text.trimmingPrefix("Concepts:").split(whereSeparator: \.isNewline).prefix(3)
            guard let named = named?.joined(separator: " ").collapsingSpace, !named.isEmpty else { return nil }
            var generator = key("difficulty", index).generator
            let difficulty = ["an easy", "an easy", "a medium", "a hard"][generator.index(below: 4)]
            let prompt =
                "Concepts: \(named)\n\nDescribe \(difficulty) Python exercise that needs these concepts, in one or two sentences that "
                + "begin with \"Write a function\". Say what the function takes and returns. Do not solve it.\n"
            return WritingRequest(prompt: prompt, seed: seeds[index], document: snippets[index].document)
        }
        await workshop.count("self_tests/without_concepts", seeds.count - requests.count)
        return try await writer.drafts(of: requests, key: key, reading: Self.task(in:)).joined().compactMap(\.problem)
    }

    /// The complete solutions among `count` to each task, each under the tests that were written for it.
    func responses(to tasks: [WrittenProblem], count: Int) async throws -> [[TestedResponse]] {
        let (policy, key) = (workshop.policy, workshop.seed("solutions"))
        let names = tasks.map { Self.function(namedIn: $0.question.lastMessage) ?? Self.unnamed }
        let asked = try zip(tasks, names).map { (try policy.prompt(asking: $0.question), "```python\ndef \($1)(") }
        var sampling = options
        sampling.stopStrings = ["\n```"]
        let groups = try await replies(to: asked, count: count, options: sampling, key: key)
        var tested: [[TestedResponse]] = []
        for (index, group) in groups.enumerated() {
            let (task, name) = (tasks[index], names[index])
            let solutions = group.compactMap { Self.solution(in: $0.text, isCutOff: $0.isCutOff) }.uniqued()
            let requests = try solutions.map { solution in
                let request =
                    "\(task.question.lastMessage.withoutOuterSpace)\n\n\(solution)\n\n"
                    + "Write two assert statements that compare its result for simple literal arguments.\n"
                // The opening stops before the bracket, which tokenizers join with a following quote or bracket.
                return (try policy.prompt(for: request), "```python\nassert \(name)")
            }
            sampling.maximumTokens = Self.testTokens
            let tests = try await replies(to: requests, count: 1, options: sampling, key: key("tests", index))
            var generator = key("shown", index).generator
            let showsTests = generator.uniform() < shownShare
            tested.append([])
            for (solution, replies) in zip(solutions, tests) {
                let assertions = replies.first.map { Self.assertions(in: $0.text, isCutOff: $0.isCutOff, calling: name) } ?? []
                tested[index].append(try await run(solution, under: assertions, calling: name, for: task, showsTests: showsTests))
            }
        }
        return tested
    }

    /// Runs a solution under its tests as the row that an export will have, so that the row is known to work.
    private func run(_ solution: String, under tests: [String], calling name: String, for task: WrittenProblem, showsTests: Bool)
        async throws -> TestedResponse
    {
        var label = WrittenProblem.Label(
            solution: solution, answer: workshop.family.answer(in: solution, to: task.question) ?? solution, source: .tests)
        var (question, outcome) = (task.question, TestedResponse.Outcome.untested)
        if !tests.isEmpty {
            // A row's `test_list` is shown under its prompt, and its `tests` are not.
            let stated =
                showsTests ? ["test_list": JSONNode.array(tests.map(JSONNode.string)).text] : ["tests": tests.joined(separator: "\n")]
            label.fields = stated.merging(["entry_point": name, "solution": solution]) { $1 }
            let row = JSONNode.object(label.fields.merging(["prompt": question.lastMessage]) { $1 }.mapValues(JSONNode.string))
            let file = try RowFile(Array(row.text.utf8), named: "written.jsonl", fields: RowFields())
            if let read = try JSONLTask.examine(file, verifier: verifier).task.problems.first?.problem {
                label.reference = read.reference
                question = Problem(unanswered: question).changingLastMessage { _ in read.prompt }.question
                outcome = await self.outcome(of: solution, on: read)
                try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
            }
        }
        var problem = task
        problem.label = label
        let example = try TrainingExample(answering: question, with: solution, for: workshop.policy)
        return TestedResponse(problem: problem, example: example, outcome: outcome)
    }

    private func outcome(of solution: String, on problem: Problem) async -> TestedResponse.Outcome {
        let verdict = await verifier.verdict(on: solution, for: problem)
        guard verdict.isCorrect else { return verdict.reward == nil ? .untested : .failed }
        guard let blank = verifier.blank(for: problem) else { return .untested }
        let trivial = await verifier.verdict(on: blank, for: problem)
        return trivial.reward == nil || trivial.isCorrect ? .untested : .passed
    }

    private typealias Reply = (text: String, isCutOff: Bool)

    private func replies(to asked: [(prompt: [TokenID], opening: String)], tokens: Int, key: SeedTree) async throws -> [[Reply]] {
        try await replies(to: asked, count: 1, options: SamplingOptions(temperature: options.temperature, maximumTokens: tokens), key: key)
    }

    /// The policy's replies with given openings; a prompt that leaves no room gets none.
    private func replies(to asked: [(prompt: [TokenID], opening: String)], count: Int, options: SamplingOptions, key: SeedTree) async throws
        -> [[Reply]]
    {
        let policy = workshop.policy, prompts = try asked.map { $0.prompt + (try policy.encode($0.opening)) }
        let fitting = prompts.indices.filter { prompts[$0].count < policy.contextLength }
        if fitting.count < asked.count { await workshop.count("written/too_long", asked.count - fitting.count) }
        var replies = asked.map { _ in [Reply]() }
        if fitting.isEmpty { return replies }
        let groups = try await workshop.continuations(
            of: fitting.map { SamplingRequest(prompt: prompts[$0], count: count, key: key("reply", $0)) }, options: options)
        for (index, group) in zip(fitting, groups) {
            replies[index] = group.map { (asked[index].opening + policy.decode($0.tokens), $0.stopReason == .length) }
        }
        return replies
    }
}

extension SelfTestedPrograms {
    /// The task in a reply, without any code after it, and with the name of its function; nil if there is none.
    static func task(in reply: String) -> String? {
        let lines = (ProblemWriter.problem(in: reply) ?? "").split(whereSeparator: \.isNewline)
        let prose = lines.prefix { !$0.contains("```") && !$0.hasPrefix("def ") }.map { String($0).withoutOuterSpace }
        let text = prose.filter { !$0.isEmpty && !$0.hasSuffix(":") }.joined(separator: "\n")
        guard text.contains(/(?i)\bfunction\b/) else { return nil }
        return text + (function(namedIn: text) == nil ? " Name the function `\(unnamed)`." : "")
    }

    /// The name of the function that a task asks for; nil if it states none.
    static func function(namedIn task: String) -> String? {
        let quoted = task.firstMatch(of: /function,? (?:(?:called|named) )?[`"']([A-Za-z_][A-Za-z0-9_]*)[`"'(]/)?.1
        let bare = task.firstMatch(of: /function,? (?:(?:called|named) ([A-Za-z_][A-Za-z0-9_]*)|([A-Za-z_][A-Za-z0-9_]*)\()/)
        return (quoted ?? bare?.1 ?? bare?.2).map(String.init)
    }

    /// The block of code with which a reply opens, without the statements that follow its definitions; nil if it is cut off.
    static func solution(in reply: String, isCutOff: Bool) -> String? {
        if isCutOff { return nil }
        let lines = reply.split(separator: "\n", omittingEmptySubsequences: false).dropFirst()
        let code = lines.prefix { $0.first?.isWhitespace != false || $0.prefixMatch(of: /(def|class|import|from) |[@)]/) != nil }
        return "```python\n" + code.joined(separator: "\n").withoutOuterSpace + "\n```"
    }

    /// The first distinct assertions of one line that call a function.
    static func assertions(in reply: String, isCutOff: Bool, calling name: String) -> [String] {
        let lines = reply.split(whereSeparator: \.isNewline).dropLast(isCutOff ? 1 : 0).map { String($0).withoutOuterSpace }
        let whole = lines.filter { line in
            line.hasPrefix("assert ") && line.contains(name + "(") && line.count(where: "([{".contains) == line.count(where: ")]}".contains)
        }
        return Array(whole.uniqued().prefix(mostTests))
    }
}
