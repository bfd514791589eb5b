import Foundation
import Learning
import TestSupport
import Testing

@Suite("The neutral values that a relay adds")
struct AddedFieldTests {
    @Test(
        "a request that the API takes as it is does not fail for an added field",
        arguments: [
            (#""top_p": 0.9"#, "top_p", "temperature"), (#""reasoning_effort": "high""#, "reasoning_effort", "temperature"),
            (#""reasoning_effort": "high""#, "reasoning_effort", "top_p"), (#""logit_bias": {"5": 1}"#, "logit_bias", "min_p"),
            (#""presence_penalty": 1, "verbosity": "low""#, "verbosity", "repetition_penalty"),
        ])
    func conflict(member: String, sent: String, added: String) async throws {
        let api = FakeChat { fields, _ in
            guard fields[sent] != nil, fields[added] != nil else { return nil }
            return (400, #"{"error": {"message": "`\#(added)` and `\#(sent)` cannot both be specified for this model."}}"#)
        }
        try await Upstream.serving { upstream, _ in
            try await api.serving { address in
                try await upstream.serve("openai+\(address)#m") { server in
                    let response = try await server.exchange("POST /v1/chat/completions", server.chat("2 + 2", ", " + member))
                    #expect(response.hasPrefix("HTTP/1.1 200"), "\(response)")
                }
            }
        }
    }

    @Test(
        "a refusal that names no field is followed by a request without any added value",
        arguments: [(400, #"{"error": {"message": "Sampling is not supported while thinking."}}"#), (422, "")],
        ["", #", "stream": true"#, #", "top_k": 0"#])
    func vagueRefusal(refusal: (status: Int, body: String), more: String) async throws {
        let api = FakeChat { fields, _ in
            let hasAdded = ["top_p", "presence_penalty", "frequency_penalty", "stream_options"].contains { fields[$0] != nil }
            return fields["reasoning_effort"] != nil && hasAdded ? refusal : nil
        }
        try await Upstream.serving { upstream, _ in
            try await api.serving { address in
                try await upstream.serve("openai+\(address)#m") { server in
                    let request = server.chat("2 + 2", #", "reasoning_effort": "high""# + more)
                    let response = try await server.exchange("POST /v1/chat/completions", request)
                    #expect(response.hasPrefix("HTTP/1.1 200"), "\(response)")
                }
            }
        }
    }
}
