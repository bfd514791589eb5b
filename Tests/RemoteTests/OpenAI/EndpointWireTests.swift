import Autodidact
import Foundation
import Testing

@testable import Remote

@Suite("JSON of endpoints")
struct EndpointWireTests {
    @Test("a request for chat has every field that decides about the distribution, and none that was not measured")
    func chat() throws {
        let request = EndpointRequest(
            model: "m", prompt: .messages([ChatMessage(role: .user, content: "Hi\n"), ChatMessage(role: .assistant, content: "Yes")]),
            maximumTokens: 9, temperature: 0.5, topP: 1, seed: 3)
        try WireJSON.check(
            encoding: request,
            as: """
                {"model":"m","messages":[{"role":"user","content":"Hi\\n"},{"role":"assistant","content":"Yes"}],"max_tokens":9,
                 "temperature":0.5,"top_p":1,"seed":3}
                """)
    }

    @Test("a request for text has what was asked for beside")
    func text() throws {
        var request = EndpointRequest(
            model: "m", prompt: .text("Once"), maximumTokens: 0, temperature: 0,
            seed: 3, count: 2, stop: ["\n"], wantsLogprobs: true, echo: true)
        request.dialect.leaveOut([.maxTokens])
        (request.dialect.neutral, request.dialect.allTokens) = (Set(RequestField.neutral.keys), -1)
        try WireJSON.check(
            encoding: request,
            as: """
                {"model":"m","prompt":"Once","max_completion_tokens":0,"temperature":0,"top_p":1,"top_k":-1,"seed":3,"n":2,"stop":["\\n"],
                 "logprobs":1,"echo":true,"frequency_penalty":0,"presence_penalty":0,"min_p":0,"repetition_penalty":1,"repeat_penalty":1}
                """)
        request.temperature = .nan
        #expect(throws: EncodingError.self) { try JSONEncoder().encode(request) }
    }

    @Test("answers of transformers serve 5.23 are read")
    func transformers() throws {
        let text = try WireJSON.read(
            EndpointAnswer.self,
            """
            {"id":"dc21","choices":[{"finish_reason":"stop","index":0,"text":"7718"}],"created":1795342700,"model":"/models/tiny@main",
             "object":"text_completion","usage":{"completion_tokens":5,"prompt_tokens":5,"total_tokens":10}}
            """)
        #expect(text.choices.map(\.text) == ["7718"] && text.choices[0].finishReason == "stop" && text.choices[0].tokens == nil)
        #expect(text.usage?.completionTokens == 5 && text.usage?.promptTokens == 5)
        let chat = try WireJSON.read(
            EndpointAnswer.self,
            """
            {"id":"31d1","choices":[{"finish_reason":"length","index":0,"message":{"content":"12","role":"assistant"}}],"object":
             "chat.completion","created":1,"model":"m"}
            """)
        #expect(chat.choices.map(\.text) == ["12"] && chat.usage == nil)
    }

    @Test("tokens are read in the forms of chat and of text, with stop strings where they are told")
    func tokens() throws {
        let chat = try WireJSON.read(
            EndpointChoice.self,
            """
            {"index":1,"message":{"role":"assistant","content":"é!"},"finish_reason":"stop","stop_reason":"\\n","logprobs":{"content":[
             {"token":"\\u00c3","logprob":-0.5,"bytes":[195],"top_logprobs":[]},{"token":"?","logprob":-1.5,"bytes":[169]},
             {"token":"!","logprob":-2,"bytes":null}]}}
            """)
        #expect(chat.tokens?.flatMap(\.bytes) == Array("é!".utf8) && chat.stopString == "\n" && chat.index == 1)
        let text = try WireJSON.read(
            EndpointChoice.self,
            """
            {"index":0,"text":"ab","finish_reason":"length","stop_reason":13,"logprobs":{"tokens":["a","b"],"token_logprobs":[null,-1],
             "text_offset":[0,1],"top_logprobs":null}}
            """)
        #expect(text.tokens == [EndpointToken(bytes: [97], logprob: nil), EndpointToken(bytes: [98], logprob: -1)])
        #expect(text.stopString == nil)
    }

    @Test("a message without content says nothing", arguments: [#"{"role":"assistant","content":null}"#, #"{"role":"assistant"}"#])
    func silent(message: String) throws {
        let choice = try WireJSON.read(EndpointChoice.self, #"{"message":\#(message),"finish_reason":"length","logprobs":null}"#)
        #expect(choice.text.isEmpty && choice.tokens == nil)
    }

    @Test(
        "answers of another form are refused",
        arguments: [
            "{}", #"{"choices":1}"#, #"{"choices":[{}]}"#, #"{"choices":[{"text":1}]}"#,
            #"{"choices":[{"text":"","logprobs":{"tokens":["a"],"token_logprobs":[]}}]}"#,
            #"{"choices":[{"message":{"content":"a"},"logprobs":{"content":[{"token":"a","bytes":[300]}]}}]}"#, "[]", "",
        ])
    func malformed(text: String) {
        #expect(throws: DecodingError.self) { try WireJSON.read(EndpointAnswer.self, text) }
    }

    @Test(
        "of a message in parts, those that are text are joined, and thoughts are left out",
        arguments: [
            (#"[{"type":"thinking","thinking":[{"type":"text","text":"2+2"}]},{"type":"text","text":"4"}]"#, "4"),
            (#"[{"type":"text","text":"a"},{"type":"reference","reference_ids":[1]},{"type":"text","text":"b"}]"#, "ab"),
            (#"["a","b"]"#, "ab"), ("[]", ""),
        ])
    func parts(content: String, said: String) throws {
        let choice = try WireJSON.read(EndpointChoice.self, #"{"message":{"content":\#(content)},"finish_reason":"stop"}"#)
        #expect(choice.text == said)
    }

    @Test("an answer that is written down is read as the same")
    func written() throws {
        let answer = try WireJSON.read(
            EndpointAnswer.self,
            """
            {"choices":[{"index":1,"message":{"content":"é!"},"finish_reason":"stop","stop_reason":"\\n","logprobs":{"content":[
             {"token":"?","logprob":-0.5,"bytes":[195]},{"token":"?","logprob":null,"bytes":[169]},{"token":"!","logprob":-2}]}},
             {"finish_reason":"content_filter"}],"usage":{"prompt_tokens":5}}
            """)
        #expect(try JSONDecoder().decode(EndpointAnswer.self, from: JSONEncoder().encode(answer)) == answer)
        #expect(answer.choices.map(\.text) == ["é!", ""])
    }

    @Test(
        "refusals are read in every usual form",
        arguments: [
            (#"{"error":{"message":"no such model","param":null,"code":"model_not_found"}}"#, "no such model", "model_not_found"),
            (#"{"error":{"message":"busy","code":429}}"#, "busy", nil), (#"{"error":"cb worker died"}"#, "cb worker died", nil),
            (#"{"detail":"Unexpected fields in the request: {'top_k'}"}"#, "Unexpected fields in the request: {'top_k'}", nil),
            (#"{"object":"error","message":"too long","code":400}"#, "too long", nil),
            (#"[{"error":{"code":400,"message":"Unknown name","status":"INVALID_ARGUMENT"}}]"#, "Unknown name", "INVALID_ARGUMENT"),
            (#"{"message":{"detail":[{"type":"extra_forbidden","loc":["body","seed"],"msg":"no"}]}}"#, "body.seed: no", "extra_forbidden"),
            (#"{"error":"Input validation error","error_type":"validation"}"#, "Input validation error", "validation"),
            (#"{"statusCode":400,"error":"Bad Request","message":["no seed","no n"]}"#, "Bad Request: no seed; no n", nil),
            (#"{"errors":[{"code":7003,"message":"no route"}],"success":false}"#, "no route", nil),
        ] as [(String, String, String?)])
    func refusals(body: String, said: String, code: String?) throws {
        let refusal = try WireJSON.read(ErrorBody.self, body)
        #expect(refusal.text == said && refusal.code == code)
    }
}
