import Autodidact
import Foundation
import TestSupport
import Testing
import Texts

@testable import Remote

@Suite("Images in the requests to an endpoint")
struct EndpointImageTests {
    @Test("the images of tools follow their results in a user's message")
    func toolResults() throws {
        let image = ImageAttachment(try DrawnImage(0).png)
        let messages = [ChatMessage(role: .tool, content: image.id.mark), ChatMessage(role: .tool, content: "done")]
        let body = try EndpointRequest(model: "m", prompt: .messages(messages), maximumTokens: 1, seed: 0).json()
        let expected = """
            [{"role": "tool", "content": "[the image follows]"}, {"role": "tool", "content": "done"},
             {"role": "user", "content": [\(try DrawnImage(0).part)]}]
            """
        #expect(try JSONNode.read(String(decoding: body, as: UTF8.self))[["messages"]] == JSONNode.read(expected))
        withExtendedLifetime(image) {}
    }

    @Test("text completions refuse an image")
    func completions() {
        let (text, mark) = (EndpointText(form: .text), ImageID(of: [1]).mark)
        #expect(throws: ConversationRefusal.self) { try text.prompt(of: AskedConversation([ConversationTurn(.user, mark)])) }
        #expect(throws: OpenAIError.self) { try text.prompt(of: text.prompt(for: mark)) }
    }
}
