import Foundation
import Texts

/// The signs that a logging library has changed a text, so that the model never read or wrote it.
enum LogMarks {
    /// The marks of LiteLLM's spend logs and callbacks, and of Langfuse's clients.
    private static let ofShortening = bytes("litellm_truncated skipped", "truncated by litellm", "<truncated due to size exceeding limit>")
    private static let ofRedaction = bytes(
        "redacted-by-litellm", "REDACTED_BY_LITELM", "<fully masked due to failed mask function>", "[BASE64_REDACTED]")
    /// The usual marks of users' own masking functions, which an application may also write before it calls the model.
    private static let ofMasking = bytes("REDACTED", "[MASKED", "<MASKED", "[redacted", "<redacted")
    private static let ofMessages = bytes(#""role":"#, "'role':", #""choices":"#, #""parts":"#, #""messages":"#)

    static func isShortened(_ text: String) -> Bool { has(ofShortening, in: text) }

    static func isRedacted(_ text: String) -> Bool { has(ofRedaction, in: text) }

    static func hasMask(_ text: String) -> Bool { has(ofMasking, in: text) }

    /// Whether a text is nothing but a mask.
    static func isMask(_ text: String) -> Bool {
        text.utf8.count <= 20 && text.withoutOuterSpace.wholeMatch(of: /REDACTED|(?i:[\[<*]+(?:redacted|masked)[\]>*]+)/) != nil
    }

    /// Whether a value is the beginning of messages or of a body, whose JSON a limit on the length has cut.
    static func isCutJSON(_ value: JSONNode) -> Bool {
        guard case .string(let text) = value, ["{\"", "{'", "[{"].contains(where: text.hasPrefix) else { return false }
        return has(ofMessages, in: text) && value.spelled == value && (try? JSONNode.read(text)) == nil
    }

    private static func bytes(_ marks: String...) -> [Data] { marks.map { Data($0.utf8) } }

    private static func has(_ marks: [Data], in text: String) -> Bool {
        let bytes = Data(text.utf8)
        return marks.contains { bytes.range(of: $0) != nil }
    }
}
