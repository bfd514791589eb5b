import Autodidact
import Composition
import Testing

@Suite("The check that a model gets a conversation whole")
struct ConversationCheckTests {
    /// The fault that is found if a template leaves out the messages of a speaker.
    private func fault(dropping speaker: ConversationTurn.Speaker?) throws -> String? {
        func encode(_ text: String) -> [TokenID] { text.utf8.map { TokenID($0) } }
        var check = ConversationCheck(
            prompt: { encode($0.turns.filter { $0.speaker != speaker }.map(\.text).joined(separator: "\n")) }, encode: encode,
            decode: { String(decoding: $0.map { UInt8($0) }, as: UTF8.self) })
        let speakers: [ConversationTurn.Speaker] = [.system, .user, .assistant, .tool]
        return try check.fault(of: AskedConversation(speakers.map { ConversationTurn($0, "parcel 7") }))
    }

    @Test("a dropped message is found even if another has the same words", arguments: ConversationTurn.Speaker.allCases)
    func dropped(speaker: ConversationTurn.Speaker) throws {
        #expect(try fault(dropping: speaker)?.contains("role '\(speaker)'") == true)
    }

    @Test("a template that writes every message passes")
    func whole() throws { #expect(try fault(dropping: nil) == nil) }
}
