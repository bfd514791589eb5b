package import Autodidact
import Foundation
import RunStore
import Texts

/// The journal of a server that learns, as a log of requests and responses.
package enum JournalRows {
    /// The log as JSON lines; nil unless the path is that of a store's journal.
    ///
    /// Answers that a user has marked as wrong are left out.
    static func bytes(at path: String) throws -> [UInt8]? {
        let url = URL(fileURLWithPath: path)
        let folder = url.deletingLastPathComponent()
        guard url.lastPathComponent == UseStore.fileName, UseStore.isThere(in: folder) else { return nil }
        let lines = try UseStore(folder: folder).unrefutedAnswers().filter(isLearned).map {
            line(asking: $0.inquiry, answer: $0.responses[0], time: $0.time)
        }
        guard !lines.isEmpty else { throw BadInput("\(path) has no answers yet; serve a model with --learn, and send it requests") }
        return Array(lines.joined(separator: "\n").utf8)
    }

    /// Whether an answer is whole, is neither private nor forgotten, and is not from the memory or from a fallback's local model.
    package static func isLearned(_ answer: RecordedAnswer) -> Bool {
        let inquiry = answer.inquiry
        return answer.isWhole(0) && answer.details?.isFromMemory != true && !answer.weights.hasPrefix(FallbackMarks.localPrefix)
            && !inquiry.isPrivate && !inquiry.conversation.turns.contains(where: \.isForgotten)
    }

    /// One call of a log.
    package static func line(asking inquiry: Inquiry, answer: String, time: Double) -> String {
        let conversation = inquiry.conversation
        var request: [String: JSONNode] = ["messages": .array(ChatMessage.all(of: conversation.turns).map { .object($0.members) })]
        request["tools"] = conversation.tools.map(JSONNode.string)
        request["response_format"] = inquiry.format.map {
            .object(["type": .string("json_schema"), "json_schema": .object(["schema": .string($0)])])
        }
        let row: [String: JSONNode] = [
            "request": .object(request), "response": .object(["role": .string("assistant"), "content": .string(answer)]),
            "timestamp": JSONNode(number: String(time)) ?? .null,
        ]
        return JSONNode.object(row).text
    }
}
