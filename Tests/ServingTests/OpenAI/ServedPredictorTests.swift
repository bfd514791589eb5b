import Autodidact
import HTTPTypes
import TestSupport
import Testing
import Texts

@testable import Serving

@Suite("A predictor and computed values behind the API")
struct ServedPredictorTests {
    private let predictor = ServedPredictor(labels: ["cold", "warm"], waiting: 4) { conversations in
        conversations.map {
            ModelAnswer(response: $0.transcript, confidence: 0.75, probabilities: [0.25, 0.75], isInputTruncated: true)
        }
    }

    private func chat(
        _ members: String, by predictor: ServedPredictor?, options: ServerOptions = ServerOptions()
    ) async throws -> APIAnswer {
        let body = #"{"model": "m", "messages": [{"role": "user", "content": "warm"}], \#(members)}"#
        return try await APIAnswer.get("/v1/chat/completions", method: .post, body: body, options: options, predictor: predictor)
    }

    @Test("the labels are the alternatives of one token")
    func probabilities() async throws {
        let json = try await chat(#""logprobs": true, "top_logprobs": 2"#, by: predictor).json
        let choice = try #require(json.at("choices", "0"))
        #expect(choice.at("message", "content") == .string("warm"))
        #expect(choice.at("logprobs", "content", "0", "top_logprobs", "1", "token") == .string("cold"))
        #expect(choice.at("probabilities", "cold") == .number("0.25"))
        #expect(choice.at("input_truncated") == .bool(true))
    }

    @Test(
        "a greedy request gets the tested frequency penalty, unless it states its own",
        arguments: [(#""temperature": 0"#, Float(0.5)), (#""temperature": 0, "frequency_penalty": 0"#, 0), (#""temperature": 1"#, 0)])
    func penalty(members: String, expected: Float) async throws {
        var options = ServerOptions()
        options.greedyPenalty = 0.5
        let engine = ScriptedEngine()
        let body = #"{"model": "m", "messages": [{"role": "user", "content": "warm"}], \#(members)}"#
        _ = try await APIAnswer.get("/v1/chat/completions", from: engine, method: .post, body: body, options: options)
        #expect(engine.last?.penalties.frequency == expected)
    }

    @Test("a language model gives the probabilities of its job's labels too, if they are requested")
    func languageModel() async throws {
        var options = ServerOptions()
        options.labels = ["hot", "tepid"]
        // Each byte has the logprob -0.25, so the odds are exp(0.5) to 1.
        let whole = try await chat(#""probabilities": true, "n": 2"#, by: nil, options: options).json
        #expect(whole.at("choices", "1", "probabilities", "hot")?.text.hasPrefix("0.62245") == true)
        let events = try await chat(#""probabilities": true, "stream": true"#, by: nil, options: options).events
        #expect(events.last?.at("choices", "0", "probabilities", "tepid")?.text.hasPrefix("0.37754") == true)
        let plain = try await chat(#""logprobs": true"#, by: nil, options: options)
        #expect(plain.status == 200 && !plain.text.contains("probabilities"))
        let unlabelled = try await chat(#""probabilities": true"#, by: nil, options: ServerOptions())
        #expect(unlabelled.status == 400 && unlabelled.text.contains("model of labels"))
        options.labels.append(String(repeating: "x", count: 60))
        let overlong = try await chat(#""probabilities": true"#, by: nil, options: options)
        #expect(overlong.status == 400 && overlong.text.contains("with a label"))
    }

    @Test(
        "a parameter that needs a language model is refused",
        arguments: [#""reasoning_effort": "high""#, #""response_format": {"type": "json_object"}"#])
    func refusal(members: String) async throws {
        let answer = try await chat(members, by: predictor)
        #expect(answer.status == 400 && answer.text.contains("needs a language model"))
    }

    @Test("a stream has the computed value in place of the model's text")
    func computed() async throws {
        var options = ServerOptions()
        options.computed = { String($0.count) }
        let events = try await chat(#""stream": true"#, by: predictor, options: options).events
        let texts: [JSONNode] = events.compactMap { $0.at("choices", "0", "delta", "content") }
        #expect(texts == [.string(""), .string("4")])
    }

    @Test("a response that no grammar has held is marked if it lacks the shape of the answers", arguments: [true, false])
    func malformed(isMalformed: Bool) async throws {
        var options = ServerOptions()
        options.shape = isMalformed ? ResponseShape.list(item: .value) : ResponseShape.cell(names: ["warm"], separator: ",")
        let mark: JSONNode? = isMalformed ? JSONNode.bool(true) : nil
        let whole = try await chat(#""stream": false"#, by: predictor, options: options).json
        let events = try await chat(#""stream": true"#, by: predictor, options: options).events
        #expect(whole.at("choices", "0", "malformed") == mark)
        #expect(events.last?.at("choices", "0", "malformed") == mark)
    }
}
