import Autodidact
import Foundation
import SQLiteAccess

/// The digest of one episode as it is stored, with its problem: a changed bit in either is noticed when it is read.
enum EpisodeDigest {
    /// The columns of `episode` that are covered, in order.
    static let columns = [
        "generation", "ordinal", "verdict", "score", "sampled", "stop_reason", "member", "stream", "step", "weights", "turns", "tokens",
        "logprobs", "response", "feedback", "turn_verdicts",
    ]

    /// The digest of the values of `columns` and of the problem.
    static func digest(_ values: [DatabaseValue], problem: Problem) -> Data {
        let fields = [problem.id, problem.task, problem.prompt, problem.reference, problem.split.rawValue, "\(problem.level)"]
        let conversation = problem.conversation.map(texts) ?? []
        let bytes = DatabaseValue.taggedBytes(of: values + (fields + conversation).map(DatabaseValue.text))
        return Data(ContentHash.digest(of: bytes))
    }

    /// Everything that a conversation holds, in a fixed order.
    private static func texts(of conversation: AskedConversation) -> [String] {
        [conversation.tools ?? "", conversation.arguments ?? ""]
            + conversation.turns.flatMap { turn in
                [turn.speaker.rawValue, turn.text, turn.name ?? "", turn.callID ?? "", "\(turn.calls.count)"]
                    + turn.calls.flatMap { [$0.id, $0.name, $0.arguments] }
            }
    }
}

/// The digest of a generation's episodes: of their digests, in order.
struct EpisodesDigest {
    private var bytes: [UInt8] = []

    mutating func append(_ digest: Data) {
        bytes.append(contentsOf: digest)
    }

    /// SHA-256 in hexadecimal; that of nothing if there are no episodes.
    var hexadecimal: String { ContentHash.hexadecimal(of: bytes) }
}
