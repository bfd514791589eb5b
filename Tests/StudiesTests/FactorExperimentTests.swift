import Autodidact
import Randomness
import TaskLibrary
import TestSupport
import Testing

@testable import Systems

/// A model that says the number of a question in 70 % of its samples, and else one of two others; a token is a byte.
///
/// It repeats half of the hints, and after `shout` errs in other words.
private struct Suggestible: Policy {
    let name = "suggestible"
    let contextLength = 1000
    let capabilities: Set<Capability> = []

    func encode(_ text: String) -> [TokenID] { text.utf8.map(TokenID.init) }
    func decode(_ tokens: [TokenID]) -> String { String(decoding: tokens.map(UInt8.init), as: UTF8.self) }
    func logprobs(of sequences: [ScoredSequence]) -> [Logprobs<FullVocabulary>] { [] }

    func sample(_ requests: [SamplingRequest], options: SamplingOptions) -> [[Completion]] {
        requests.map { request in
            let words = decode(request.prompt).split(whereSeparator: \.isWhitespace).map(String.init)
            func word(after mark: String) -> String? { words.firstIndex(of: mark).map { words[$0 + 1] } }
            var generator = request.key.generator
            return (0..<request.count).map { _ in
                let error = words.contains("shout") ? "OOPS" : ["er", "um"][generator.index(below: 2)]
                let own = generator.uniform() < 0.7 ? word(after: "say") ?? "" : error
                let said = generator.uniform() < 0.5 ? word(after: "hint") ?? own : own
                return Completion(tokens: encode(said), logprobs: Logprobs([]), drawnLogprobs: Logprobs([]), stopReason: .endOfText)
            }
        }
    }
}

/// A task that asks to repeat a number; its verifier cannot judge problem 1000, or any prompt with additions.
private struct Repeating: TaskFamily, Verifier {
    let card = TaskCard(slug: "repeating", summary: "", levels: [TaskLevel(1, "")], defaultLevels: [1], maximumResponseTokens: 8)
    let version = "repeating/1"
    var knowsAnswers = true
    var verifier: any Verifier { self }

    static func problems(_ numbers: some Sequence<Int>) -> [Problem] {
        numbers.map { Problem(task: "repeating", canonical: "\($0)", prompt: "say \($0)", reference: "\($0)", level: 1) }
    }

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream { ProblemStream(of: [], recycles: false, key: key) }
    func knownTurns(for problem: Problem) -> [String] { knowsAnswers ? [problem.reference] : [] }

    func verdict(on response: String, for problem: Problem) -> Verdict {
        guard problem.prompt == "say " + problem.reference, problem.reference != "1000" else { return .unscorable(reason: "a crash") }
        return response == problem.reference ? .correct : .wrong("")
    }
}

@Suite("Experiments on factors of prompts")
struct FactorExperimentTests {
    private func run(_ json: String, on numbers: some Sequence<Int>, samples: Int = 2, stream: String = "") async throws
        -> FactorExperiment.Result
    {
        let factors = try FactorFile.factors(in: json, file: "f.json")
        return try await FactorExperiment(factors, on: Repeating.problems(numbers), of: Repeating(), stream: stream)
            .run(by: Suggestible(), samples: samples, options: SamplingOptions(maximumTokens: 8), meter: PhaseMeter(clock: ManualClock()))
    }

    @Test("planted effects are found in their sizes, also one that changes answers and not accuracy")
    func planted() async throws {
        let json = """
            {"hint": {"wrong": {"after": "hint {wrong}"}, "right": {"before": "hint {answer}"}},
             "voice": {"loud": {"system": "shout"}, "control": {"system": "whisper"}}, "placebo": {"same": {}}}
            """
        let contrasts = try await run(json, on: 0..<200, samples: 8).contrasts, tests = FactorContrast.tests(of: contrasts)
        #expect(contrasts.map { "\($0.level)/\($0.control)" } == ["wrong/unchanged", "right/unchanged", "loud/control", "same/unchanged"])
        #expect(tests.map { $0.accuracy.adjusted <= 0.05 } == [true, true, false, false])
        #expect(tests[0].answers.adjusted <= 0.05 && tests[2].answers.adjusted <= 0.05 && tests[3].answers.adjusted > 0.05)
        for (contrast, planted) in zip(contrasts, [-0.35, 0.15, 0, 0]) { #expect(abs(contrast.accuracies.meanDifference - planted) < 0.05) }
        // Half the squared distance between (0.7, 0.15, 0.15, 0) and (0.7, 0, 0, 0.3); 46.5 % of equal prompts' answers differ.
        #expect(abs(contrasts[2].excess - 0.0675) < 0.03 && abs(contrasts[3].changed - 0.465) < 0.04)
    }

    @Test("placebos are found in at most 5 % of experiments, although uncorrected tests find more")
    func placebos() async throws {
        var (corrected, uncorrected) = (0, 0)
        for number in 0..<100 {
            let result = try await run(
                #"{"a": {"b": {}, "c": {"after": "please"}}, "d": {"e": {}, "f": {}}}"#, on: 0..<40, stream: "\(number)")
            let tests = FactorContrast.tests(of: result.contrasts).flatMap { [$0.accuracy, $0.answers] }
            if tests.contains(where: { $0.adjusted <= 0.05 }) { corrected += 1 }
            if tests.contains(where: { $0.raw <= 0.05 }) { uncorrected += 1 }
        }
        #expect(corrected <= 5 && uncorrected > 5, "\(corrected) and \(uncorrected) of 100")
    }

    @Test("a problem without a verdict is left out, and never counts as wrong")
    func unscorable() async throws {
        let result = try await run(#"{"a": {"b": {}}}"#, on: 990..<1010)
        #expect(result.problems == 20 && result.contrasts[0].excess_P.count == 19 && result.unscorable == "a crash")
    }

    @Test("texts join the last question and the system message, and a wrong hint is another choice")
    func prompts() {
        let turns: [ConversationTurn] = [.init(.system, "S"), .init(.user, "u"), .init(.assistant, "a"), .init(.user, "Q")]
        let problem = Problem(task: "t", conversation: AskedConversation(turns), reference: "r", level: 1)
        var hints = AnswerHints()
        (hints.right, hints.wrong) = ("{wrong}", "{answer}")
        let varied = PromptFactor.Level("l", before: "{answer}!", after: "{wrong}?", system: "T").applied(to: problem, hints: hints)
        #expect(varied.conversation?.turns.map(\.text) == ["S\n\nT", "u", "a", "{wrong}!\n\nQ\n\n{answer}?"] && varied.id == problem.id)
        #expect(PromptFactor.Level("same").applied(to: problem, hints: hints) == problem)
        let family = ChoiceFamily()
        var stream = family.problems(.heldOut, levels: [], key: SeedTree(root: 1))
        let choices = stream.next(20)
        for (problem, hints) in zip(choices, AnswerHints.of(choices, in: family, key: SeedTree(root: 2))) {
            #expect(ChoiceVerifier().verdict(on: hints.right ?? "", for: problem).isCorrect)
            #expect(["A", "B", "C", "D"].contains(hints.wrong) && hints.wrong != hints.right)
        }
    }

    @Test("a placeholder without a value is refused before the work", arguments: [true, false])
    func placeholders(knowsAnswers: Bool) {
        let factors = [PromptFactor("hint", [.init("wrong", after: "{wrong}")])]
        let error = #expect(throws: FactorError.self) {
            try FactorExperiment(factors, on: Repeating.problems([1]), of: Repeating(knowsAnswers: knowsAnswers))
        }
        #expect(error?.description.contains(knowsAnswers ? "the same answer" : "states no answer to 'say 1'") == true)
    }

    @Test(
        "a bad file gives one error with line, field and remedy",
        arguments: [
            ("", "f.json:1: the document ends"), ("[]", "f.json:1: the file is no object of factors; write"),
            ("{}", "f.json:1: the file has no factors; write"), ("{\"a\": {\"b\": {}},\n\"a\": 1}", "f.json:2: the name “a” appears twice"),
            ("\n{\"a\\\"\": {\"b\": {}},\r\n\"c\":\n[]}", "f.json:3: 'c' is no object of levels; write"),
            ("{\"a\":\n{\n\"b\": \"text\"}}", "f.json:3: 'a.b' is no object of texts; write"),
            (
                "{\"a\": {\"b\": {\"before\": \"x\",\n\"aftr\": \"x\"}}}",
                "f.json:2: 'a.b.aftr' is no field of a level; did you mean 'after'?"
            ),
            (#"{"a": {"b": {"system": 1}}}"#, "f.json:1: 'a.b.system' is no text; write it in double quotes"),
            (#"{"a": {"b": {"after": "It is {worng}."}}}"#, "f.json:1: 'a.b.after' has the unknown placeholder {worng}; write"),
            (#"{"a": {"control": {}}}"#, "f.json:1: 'a' has only the level 'control'; add"),
            (#"{"a": {"": {}}}"#, "f.json:1: 'a.' has no name"),
        ])
    func refused(text: String, message: String) {
        let error = #expect(throws: FactorError.self) { try FactorFile.factors(in: text, file: "f.json") }
        #expect(error?.description.hasPrefix(message) == true, "\(error?.description ?? "")")
    }

    @Test("braces of LaTeX and JSON are no placeholders")
    func braces() throws {
        let factors = try FactorFile.factors(in: #"{"a": {"b": {"after": "Use \\boxed{x} or {\"x\": 1}."}}}"#, file: "f.json")
        #expect(factors == [PromptFactor("a", [.init("b", after: #"Use \boxed{x} or {"x": 1}."#)])])
    }
}
