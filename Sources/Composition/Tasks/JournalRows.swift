import Autodidact
import Foundation
import RunStore
import Texts

/// The journal of a server that learns, as a log of requests and responses.
enum JournalRows {
    /// The log as JSON lines; nil unless the path is that of a store's journal.
    ///
    /// It has the model's own whole answers, without those that a user has marked as wrong and those that are private or forgotten.
    static func bytes(at path: String) throws -> [UInt8]? {
        let url = URL(fileURLWithPath: path)
        let folder = url.deletingLastPathComponent()
        guard url.lastPathComponent == UseStore.fileName, UseStore.isThere(in: folder) else { return nil }
        let lines = try UseStore(folder: folder).unrefutedAnswers().compactMap(line)
        guard !lines.isEmpty else { throw BadInput("\(path) has no answers yet; serve a model with --learn, and send it requests") }
        return Array(lines.joined(separator: "\n").utf8)
    }

    private static func line(of answer: RecordedAnswer) -> String? {
        let inquiry = answer.inquiry
        let conversation = inquiry.conversation
        guard answer.isWhole(0), answer.details?.isFromMemory != true, !inquiry.isPrivate,
            !conversation.turns.contains(where: \.isForgotten)
        else { return nil }
        var request: [String: JSONNode] = ["messages": .array(ChatMessage.all(of: conversation.turns).map { .object($0.members) })]
        request["tools"] = conversation.tools.map(JSONNode.string)
        let row: [String: JSONNode] = [
            "request": .object(request), "response": .object(["role": .string("assistant"), "content": .string(answer.responses[0])]),
            "timestamp": JSONNode(number: String(answer.time)) ?? .null,
        ]
        return JSONNode.object(row).text
    }
}
