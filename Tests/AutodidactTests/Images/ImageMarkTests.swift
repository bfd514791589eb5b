import Foundation
import TestSupport
import Testing
import Texts

@testable import Autodidact

@Suite("Images within the text of a conversation")
struct ImageMarkTests {
    private static let (first, second) = (ImageID(of: [1]), ImageID(of: [2]))

    private func json(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return String(decoding: try encoder.encode(value), as: UTF8.self)
    }

    @Test("parts keep their order, also beside combining characters")
    func parts() {
        let parts: [ContentPart] = [.text("é"), .image(Self.first), .image(Self.second), .text("\u{301} or\nnot")]
        let text = String(parts: parts)
        #expect(text.contentParts == parts)
        #expect(text.images == [Self.first, Self.second])
        #expect(text.withoutImages == "é\u{301} or\nnot")
    }

    @Test("a text that spells a mark is no image, however it is divided or tidied", arguments: [0, 1, 9, 40])
    func forged(cut: Int) {
        let scalars = Self.first.mark.unicodeScalars
        let (start, end) = (String(scalars.prefix(cut)), String(scalars.dropFirst(cut)))
        #expect(!String(parts: [.text(start), .text(end)]).hasImages)
        #expect(!(start + "\u{200B}" + end).escapingImageMarks.replacingOccurrences(of: "\u{200B}", with: "").hasImages)
    }

    @Test("other text is not changed", arguments: ["", "<image>", "\u{FFFC} <image sha256:ab>", "ｗｉｄｅ \u{FEFF}"])
    func plain(text: String) { #expect(text.escapingImageMarks.unicodeScalars.elementsEqual(text.unicodeScalars)) }

    @Test("a message without images is stored and sent as before")
    func stored() throws {
        #expect(try json(ConversationTurn(.user, "a")) == #"{"calls":[],"speaker":"user","text":"a"}"#)
        #expect(try json(ChatMessage(role: .user, content: "a")) == #"{"content":"a","role":"user"}"#)
    }

    @Test("an image is sent as a data URL, and stored only by its digest")
    func sent() throws {
        let image = ImageAttachment([0x89, 0x50, 0x4E, 0x47, 7])
        let turn = ConversationTurn(.user, "What?", images: [image])
        let parts = #"[{"image_url":{"url":"data:image/png;base64,iVBORwc="},"type":"image_url"},{"text":"What?","type":"text"}]"#
        #expect(try json(ChatMessage(turn)) == #"{"content":\#(parts),"role":"user"}"#)
        #expect(try JSONDecoder().decode(ConversationTurn.self, from: Data(try json(turn).utf8)).text.images == [image.id])
        #expect(try !json(turn).contains("iVBOR"))
    }

    @Test("the catalogue has an attachment for as long as one copy of it exists")
    func lifetime() throws {
        let bytes = Array("lifetime".utf8)
        let id = ImageID(of: bytes)
        do {
            let kept = ImageAttachment(bytes)
            _ = ImageAttachment(bytes)
            #expect(try ImageCatalog.shared.bytes(of: id) == bytes)
            withExtendedLifetime(kept) {}
        }
        #expect(throws: ImageSourceError.unknown(id)) { try ImageCatalog.shared.bytes(of: id) }
    }

    @Test("of a caller's conversation only the attachments are images")
    func unattached() {
        let image = ImageAttachment([3])
        var turn = ConversationTurn(.user, images: [image])
        turn.text += Self.first.mark
        #expect(AskedConversation([turn]).escapingUnattachedImages.images == [image.id])
    }

    @Test("another image makes another problem")
    func identity() {
        let ids = [Self.first, Self.second].map { id in
            Problem(task: "t", conversation: AskedConversation([ConversationTurn(.user, id.mark + "What?")]), reference: "", level: 1).id
        }
        #expect(ids[0] != ids[1])
    }

    @Test("base64 may be wrapped, unpadded or URL-safe", arguments: ["+/8=", "+/8", "-_8", "+/\r\n8="])
    func base64(text: String) { #expect(DataURL.bytes(in: "data:image/png;base64," + text) == [0xFB, 0xFF]) }

    @Test("a model of text refuses an image in a prompt and in an observation")
    func refused() {
        let policy = SpellingPolicy()
        #expect(throws: ConversationRefusal.textOnly) { try policy.prompt(asking: Question(asking: Self.first.mark)) }
        #expect(throws: ConversationRefusal.textOnly) { try policy.followUp(showing: Self.first.mark, isClosed: true) }
    }

    @Test("such a model is told that a tool's image is not shown, so that the episode goes on")
    func toolResult() throws {
        let call = ModelCall(AskedConversation([ConversationTurn(.user, "Look."), ConversationTurn(.tool, Self.first.mark)]))
        let read = try call.withToolImages(seenBy: SpellingPolicy()).conversation
        #expect(read.turns[1].text == "[image not shown: the model reads only text]")
    }
}
