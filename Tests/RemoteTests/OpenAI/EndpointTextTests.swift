import Autodidact
import Testing

@testable import Remote

@Suite("Texts of endpoints")
struct EndpointTextTests {
    private let chat = EndpointText(form: .chat)
    private let plain = EndpointText(form: .text)

    @Test("a text is its bytes", arguments: ["", "abc", "é 🙂\n"])
    func bytes(text: String) {
        #expect(chat.decode(chat.encode(text)) == text && chat.encode(text).count == text.utf8.count)
    }

    @Test("turns of a conversation are told apart again")
    func turns() throws {
        let first = chat.prompt(for: "Hi é")
        #expect(try chat.prompt(of: first) == .messages([ChatMessage(role: .user, content: "Hi é")]))
        let said = chat.encode("Yes") + [TokenPieces.end]
        let second = first + said + chat.followUp(to: "Why?", isClosed: true)
        let whole = EndpointRequest.Prompt.messages([
            ChatMessage(role: .user, content: "Hi é"), ChatMessage(role: .assistant, content: "Yes"),
            ChatMessage(role: .user, content: "Why?"),
        ])
        #expect(try chat.prompt(of: second) == whole)
        let cutOff = first + chat.encode("Yes") + chat.followUp(to: "Why?", isClosed: false)
        #expect(try chat.prompt(of: cutOff) == whole)
    }

    @Test("a conversation is sent with its roles, and a call without an id gets one that its result names")
    func conversation() throws {
        var calling = ConversationTurn(.assistant, "")
        calling.calls = [ToolCall(id: "", name: "weather", arguments: #"{"city": "Köln"}"#)]
        let turns = [ConversationTurn(.system, "Be brief."), ConversationTurn(.user, "Rain?"), calling, ConversationTurn(.tool, "no")]
        var asked = AskedConversation(turns)
        asked.tools = #"[{"type": "function", "function": {"name": "weather"}}]"#
        let tokens = try chat.prompt(of: asked) + chat.encode("No.") + chat.followUp(to: "Sure?", isClosed: false)
        guard case .messages(let sent) = try chat.prompt(of: tokens) else { throw OpenAIError.request("no messages") }
        #expect(sent.map(\.role) == [.system, .user, .assistant, .tool, .assistant, .user])
        #expect(sent.map(\.content) == ["Be brief.", "Rain?", "", "no", "No.", "Sure?"])
        let call = try #require(sent[2].calls?.first)
        #expect(call.function.arguments == #"{"city": "Köln"}"# && call.id?.count == 9 && sent[3].callID == call.id)
        #expect(try chat.conversation(in: tokens)?.asked == asked)
        #expect(try plain.decode(plain.prompt(of: asked)) == asked.transcript)
    }

    @Test("an empty message is one, and text without a mark is the other side's")
    func edges() throws {
        #expect(try chat.prompt(of: chat.prompt(for: "")) == .messages([ChatMessage(role: .user, content: "")]))
        #expect(try chat.prompt(of: chat.encode("Hi")) == .messages([ChatMessage(role: .user, content: "Hi")]))
        let odd = chat.prompt(for: "a") + chat.encode("b") + [TokenPieces.end] + chat.encode("c")
        #expect(
            try chat.prompt(of: odd)
                == .messages([
                    ChatMessage(role: .user, content: "a"), ChatMessage(role: .assistant, content: "b"),
                    ChatMessage(role: .user, content: "c"),
                ]))
    }

    @Test("a reply that was begun, and nothing at all, cannot be sent")
    func refused() {
        #expect(throws: OpenAIError.self) { try chat.prompt(of: chat.prompt(for: "a") + chat.encode("b")) }
        #expect(throws: OpenAIError.self) { try chat.prompt(of: []) }
        #expect(throws: OpenAIError.self) { try plain.prompt(of: []) }
    }

    @Test("text is continued as it is, without turns")
    func continued() throws {
        let tokens = plain.prompt(for: "1+1=") + plain.encode("2") + plain.followUp(to: "\n2+2=", isClosed: false)
        #expect(try plain.prompt(of: tokens) == .text("1+1=2\n2+2="))
        #expect(plain.endOfTurn == nil && chat.endOfTurn == TokenPieces.end)
    }

    @Test("pieces are known again, and numbers of nobody are no text")
    func pieces() {
        let tokens = [plain.pieces.token(Array("lighthouse".utf8)), plain.pieces.token([0xC3]), plain.pieces.token([0xA9])]
        #expect(plain.pieces.token(Array("lighthouse".utf8)) == tokens[0] && plain.decode(tokens) == "lighthouseé")
        #expect(plain.decode([TokenPieces.user, TokenPieces.end, .max, .min, -1]).isEmpty)
    }
}
