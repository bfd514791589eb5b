import Autodidact
import Randomness
import TestSupport
import Testing

@Suite("Responses that are held to a shape")
struct ResponseShapeTests {
    /// Repeats its prompt, and says 7 under a grammar.
    private struct EchoPolicy: ForwardingPolicy, GrammarPolicy {
        let wrapped: any Policy = ScriptedPolicy()
        var toolCallForm: ToolCallForm? { nil }

        func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
            requests.map { Array(repeating: completion($0.prompt), count: $0.count) }
        }

        func sample(
            _ requests: [SamplingRequest], options: SamplingOptions, following constraints: [TextConstraint]
        ) async throws -> [[Completion]] {
            Array(repeating: [completion(try encode("7"))], count: requests.count)
        }

        func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] {
            try await wrapped.logprobs(of: sequences)
        }

        private func completion(_ tokens: [TokenID]) -> Completion {
            Completion(tokens: tokens, logprobs: Logprobs([]), drawnLogprobs: Logprobs([]), stopReason: .endOfText)
        }
    }

    @Test("only a greedy response that does not parse is decoded again")
    func decodedAgain() async throws {
        let policy = EchoPolicy()
        let requests = try ["12", "ab"].map { SamplingRequest(prompt: try policy.encode($0), count: 2, key: SeedTree(root: 1)) }
        let groups = try await Decoding(shape: .decimal).completions(
            of: requests, asking: [], options: SamplingOptions(maximumTokens: 4), lastIsGreedy: true, by: policy)
        let texts: [String] = groups.joined().map { policy.decode($0.tokens) }
        #expect(texts == ["12", "12", "ab", "7"])
    }

    @Test("an untrained model follows the grammar without a free attempt")
    func guidedAtOnce() async throws {
        let policy = EchoPolicy()
        let request = SamplingRequest(prompt: try policy.encode("12"), count: 1, key: SeedTree(root: 1))
        var decoding = Decoding(shape: .decimal)
        decoding.expectsMalformed = true
        let groups = try await decoding.completions(of: [request], asking: [], options: .greedy(maximumTokens: 4), by: policy)
        #expect(policy.decode(groups[0][0].tokens) == "7")
    }

    @Test("expressions are balanced, and cells hold only known labels")
    func grammars() {
        let expression = ResponseShape.expression.grammar()
        for text in ["( 4.0 + -2 ) * 3", "x = 8 - 2 = 6", "7", "2 * gcd(12, 9 + 9)", "LCM[4,6]=12", "Floor(7/2)"] {
            #expect(expression.writes(text), "\(text)")
        }
        for text in ["(4 + 2", "4 +", "six", "", "gcd(4, 6]", "gcd()", "sin(1)"] { #expect(!expression.writes(text), "\(text)") }
        let cell = ResponseShape.cell(names: ["red", "blue"], separator: "|").grammar()
        for text in ["", "red", "blue | red"] { #expect(cell.writes(text), "\(text)") }
        for text in ["red|", "red|green"] { #expect(!cell.writes(text), "\(text)") }
    }

    @Test(
        "JSON that was cut off keeps its finished items, and parses",
        arguments: [
            (#"{"a": 1, "b": ["x,\"]", "y"#, #"{"a": 1, "b": ["x,\"]"]}"#), (#"[{"a": 1}, {"a": 2, "b"#, #"[{"a": 1}]"#),
            (#"{"a": 12"#, "{}"), ("Well, it is", "Well, it is"),
        ])
    func closing(cut: String, closed: String) { #expect(ResponseShape.map(value: .value).closing(cut) == closed) }

    @Test("JSON has a shape in any order and spacing, and a generalised shape takes new members")
    func admitted() throws {
        let shape = ResponseShape.object(members: [
            .init(name: "a", value: .number, isRequired: true), .init(name: "b", value: .list(item: .string), isRequired: false),
        ])
        for text in [#" {"b" : ["x"],  "a": 1}"#, #"{"a": 1, "b": null}"#] { #expect(shape.admits(text), "\(text)") }
        for text in [#"{"a": 1} or so"#, #"{"a": "1"}"#, #"{"a": 1, "c": 2}"#, "{}", "[]", ""] { #expect(!shape.admits(text), "\(text)") }
        let general = try #require(shape.generalised).grammar()
        #expect(general.writes(#"{"c": [true]}"#) && !general.writes("[]") && !general.writes("none"))
    }
}
