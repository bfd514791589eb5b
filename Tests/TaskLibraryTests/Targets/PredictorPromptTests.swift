import Autodidact
import Testing

@testable import TaskLibrary

@Suite("The part of a conversation that a predictor reads")
struct PredictorPromptTests {
    private static let system = ConversationTurn(.system, "Be brief.")

    private func chat(ending text: String) -> AskedConversation {
        AskedConversation([Self.system, ConversationTurn(.user, "Hi"), ConversationTurn(.assistant, "[]"), ConversationTurn(.user, text)])
    }

    @Test("a system message and earlier turns do not shift the offsets of entities")
    func entities() throws {
        let answer = #"[{"start": 3, "end": 7, "label": "city"}]"#
        let job = AnswerCodecTests.job(.entities, [answer], prompt: "to Oslo now")
        let stored = try Job(file: try job.file(), named: "rows")
        let codec = try #require(stored.header.codec)
        #expect(codec.prompt(in: chat(ending: "to Oslo now")) == "to Oslo now")
    }

    @Test("they become no part of a passage or a pair")
    func twoTexts() throws {
        let asked = "Ann lives in Oslo.\n\nWhere?"
        let passages = try #require(AnswerCodecTests.job(.passages, ["Oslo"], prompt: asked).header.codec)
        #expect(passages.texts(in: passages.prompt(in: chat(ending: asked))) == ["Where?", "Ann lives in Oslo."])
        let pairs = try #require(AnswerCodecTests.job(.labels, ["yes", "no"], columns: ["a", "b"]).header.codec)
        #expect(pairs.texts(in: pairs.prompt(in: chat(ending: "a: ice\nb: snow"))) == ["ice", "snow"])
    }

    @Test("a system message is read only if rows had their own")
    func ownSystemMessages() {
        let asked = AskedConversation([Self.system, ConversationTurn(.user, "ice")])
        var job = AnswerCodecTests.job(.labels, ["yes", "no"])
        #expect(AnswerCodec(job)?.prompt(in: asked) == "ice")
        job.rows[0].conversation = asked
        #expect(AnswerCodec(job)?.prompt(in: asked) == "Be brief.\n\nice")
    }
}
