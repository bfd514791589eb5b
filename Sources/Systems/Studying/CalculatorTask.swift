import Autodidact
import Randomness
import TaskLibrary

/// Arithmetic with a calculator, for studies of tool use; only the final number of the answer is judged.
///
/// The task means `17+25*3` from left to right, but the calculator multiplies first. So a call that copies the question is wrong if a
/// product follows a sum, and written steps are unreliable if the numbers are large.
struct CalculatorTask: TaskFamily {
    /// The way of answering that the prompt asks for and the demonstrations show.
    enum Form: String {
        /// A call, its check, and after a failed check a call with brackets.
        case chains
        /// The name of a strategy, then written steps or one call that copies the question.
        case strategies
        /// One of the two, by problem; the prelude learns from it.
        case mixed
    }

    let form: Form
    /// The most turns of an episode; 2 allows one call.
    var turns = 4

    /// The first lines of the two strategies.
    static let strategies = (steps: "steps", tool: "tool")
    /// The first lines of a turn after a check that passed, and after one that failed.
    static let checks = (passed: "yes", failed: "no")
    static let levels = [1, 2]

    /// Teaches both forms from demonstrations, in which neither the strategy nor the brackets of a first call depend on the need.
    static let prelude = Prelude(on: CalculatorTask(form: .mixed), levels: levels) { scale in
        Teacher.Settings().with {
            ($0.source, $0.problems, $0.epochs) = (.given, scale.pick(6000, quick: 32), 1)
            ($0.sequencesPerStep, $0.learningRate, $0.warmUpSteps) = (16, 1e-3, 10)
        }
    }

    var card: TaskCard {
        TaskCard(
            slug: "calculator-\(form.rawValue)-\(turns)", summary: "Evaluate a chain from left to right, with a calculator.",
            levels: Self.arithmetic.card.levels.filter { Self.levels.contains($0.number) }, defaultLevels: Self.levels,
            maximumResponseTokens: 72, maximumTurns: turns)
    }

    /// In the form `mixed` it accepts the demonstration's result, so that a strategy is also shown on problems on which it fails.
    var verifier: any Verifier {
        FinalNumber { form == .mixed ? FinalNumber.text(in: knownTurns(for: $0).last ?? "") : Self.answer(to: $0) }
    }
    var toolbox: (any Toolbox)? { Calculator() }

    /// The problems of arithmetic with their splits, so that no form trains on a chain that another is measured on.
    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        Self.arithmetic.problems(split, levels: levels.isEmpty ? Self.levels : levels, key: key)
    }

    func environment(for problem: Problem) -> any Environment {
        let asked = Problem(
            id: problem.id, task: problem.task, prompt: problem.prompt + (asksForChain(problem) ? "check\n" : ""),
            reference: problem.reference, level: problem.level, split: problem.split)
        return ToolEnvironment(problem: asked, toolbox: Calculator(), verifier: verifier, maximumTurns: turns, episodesAtOnce: 512)
    }

    /// A demonstration; in the strategy `tool` it ends with the calculator's result, right or wrong.
    func knownTurns(for problem: Problem) -> [String] {
        let (chain, answer) = (problem.reference, Self.answer(to: problem))
        let (copied, bracketed) = ("calc: " + chain, "calc: " + Self.bracketed(chain))
        let isFirstWay = Self.coin("way", for: problem), accepted = "\(Self.checks.passed)\n\(answer)"
        if asksForChain(problem) {
            if isFirstWay { return [bracketed, accepted] }
            return Self.copyFits(problem) ? [copied, accepted] : [copied, "\(Self.checks.failed)\n\(bracketed)", accepted]
        }
        if isFirstWay { return ["\(Self.strategies.steps)\n\(Self.arithmetic.oracleResponse(for: problem))"] }
        return ["\(Self.strategies.tool)\n\(copied)", Calculator.value(of: chain) ?? ""]
    }

    /// The right result of a problem.
    static func answer(to problem: Problem) -> String { FinalNumber.text(in: arithmetic.oracleResponse(for: problem)) }

    /// Whether a call that copies the question gives the right result.
    static func copyFits(_ problem: Problem) -> Bool { Calculator.value(of: problem.reference) == answer(to: problem) }

    private static let arithmetic = ArithmeticFamily()
    private func asksForChain(_ problem: Problem) -> Bool { form == .mixed ? Self.coin("form", for: problem) : form == .chains }

    private static func coin(_ name: String, for problem: Problem) -> Bool {
        var generator = SeedTree(root: 0)(named: name)(named: problem.id).generator
        return generator.index(below: 2) == 0
    }

    /// The chain with brackets that force the order from left to right, such as `((17+25)*3)-8`.
    private static func bracketed(_ chain: String) -> String {
        let second = chain.indices.filter { !chain[$0].isNumber }.dropFirst()
        return String(repeating: "(", count: second.count)
            + chain.indices.map { (second.contains($0) ? ")" : "") + String(chain[$0]) }.joined()
    }
}

extension CalculatorTask {
    /// The tool `calc`, which evaluates an expression of whole numbers with the usual precedence.
    struct Calculator: LineToolbox {
        private static let tool = ToolDefinition(name: "calc", summary: "Evaluates an expression.", required: ["expression": "2*(3+4)"])

        let tools = [tool]
        let isRepeatable = true

        func result(of call: ToolCall, for problem: Problem) -> ToolResult {
            call.string("expression").flatMap(Self.value).map(ToolResult.output) ?? .error("invalid")
        }

        /// The value as text; nil if the expression is invalid.
        static func value(of expression: String) -> String? {
            guard expression.allSatisfy("0123456789+-*()".contains) else { return nil }
            return MathAnswer(expression).flatMap { Int($0.canonical) }.map(String.init)
        }
    }

    /// A verifier of the text after the last line break or equals sign.
    private struct FinalNumber: Verifier {
        let version = "final-number/1"
        let isGraded: Bool? = false
        let expected: @Sendable (Problem) -> String

        func verdict(on response: String, for problem: Problem) -> Verdict {
            Self.text(in: response) == expected(problem) ? .correct : .wrong("the final number is not the result")
        }

        static func text(in response: String) -> String { String(response.split { $0 == "\n" || $0 == "=" }.last ?? "") }
    }
}
