// Checks that a model's prompt holds all messages of a row, and restores the conversation format of a stored run.

package import Autodidact
import Foundation
package import LanguageModel
import Reports
import TaskLibrary
import Texts

/// A check that a model's chat format accepts each shape of conversation in a file, and drops no message.
package struct ConversationCheck {
    private let prompt: (AskedConversation) throws -> [TokenID]
    private let encode: (String) throws -> [TokenID]
    private let decode: ([TokenID]) -> String
    private var tried: Set<[String]> = []

    /// A check of a model with these functions of its tokenizer and chat format.
    package init(
        prompt: @escaping (AskedConversation) throws -> [TokenID], encode: @escaping (String) throws -> [TokenID],
        decode: @escaping ([TokenID]) -> String
    ) {
        (self.prompt, self.encode, self.decode) = (prompt, encode, decode)
    }

    /// A check of a policy.
    package init(_ policy: any Policy) { self.init(prompt: policy.prompt(of:), encode: policy.encode, decode: policy.decode) }

    /// The reason, with a remedy, why the model would not get a conversation whole; nil if it would, or if one of its shape was tried.
    package mutating func fault(of conversation: AskedConversation?) throws -> String? {
        guard var conversation else { return nil }
        let shape =
            conversation.turns.map { "\($0.speaker) \($0.calls.count)" } + [conversation.tools == nil ? "" : "tools"]
            + [conversation.hasImages ? "images" : ""]
        guard tried.insert(shape).inserted else { return nil }
        let remedy = "change the row, or name a format with --conversation, such as chatml or lines"
        // Templates may leave out an assistant's thoughts, and its words beside a call; they also trim and escape.
        var marks: [(speaker: ConversationTurn.Speaker, text: String)] = []
        for (place, turn) in conversation.turns.enumerated() {
            guard turn.calls.isEmpty, case let text = turn.text.withoutOuterSpace, !text.isEmpty, !text.hasSuffix("</think>") else {
                continue
            }
            marks.append((turn.speaker, "70913\(place)52"))
            conversation.turns[place].text += " " + marks[marks.count - 1].text
        }
        let shown: String
        do { shown = Self.letters(decode(try prompt(conversation))) } catch let refusal as ConversationRefusal {
            if case .images = refusal { return refusal.description }
            guard case .messages = refusal else { return "the plain format cannot present the row's tools to the model; \(remedy)" }
            return "\(refusal); \(remedy)"
        }
        for mark in marks {
            guard case let word = Self.letters(decode(try encode(mark.text))), !word.isEmpty, !shown.contains(word) else { continue }
            return "the model's chat template leaves out a message of the role '\(mark.speaker)'; \(remedy)"
        }
        return nil
    }

    private static func letters(_ text: String) -> String { text.filter { $0.isLetter || $0.isNumber } }
}

extension ConversationEncoder {
    /// The encoder as a run used it: with its instruction, and for a run of an earlier release with its form of system messages.
    package func asked(asIn manifest: RunManifest) throws -> ConversationEncoder {
        let instructed = try instructed(manifest.recordedInstruction)
        return try manifest.foldedSystemMessages() ? instructed.foldingSystemMessages() : instructed
    }
}

extension TaskFile {
    /// Whether the file is gone or has changed.
    package func isLost() throws -> Bool {
        guard FileManager.default.fileExists(atPath: path) else { return true }
        return try InputFile(path, kind: "task file").contentHash() != contentHash
    }
}

extension RunManifest {
    /// Reports that the run's form of system messages is a guess, if the file that shows it is gone or has changed.
    package func noteGuessedSystemMessages(to notify: (String) -> Void) throws {
        // The job files of those releases have no system messages.
        guard rows == nil, let file = taskFile, !file.path.hasSuffix(".job"), try file.isLost() else { return }
        let exists = FileManager.default.fileExists(atPath: file.path)
        notify(
            "note: '\(file.path.shown)' \(exists ? "has changed" : "is gone"); if its rows had system messages, restore it, so that the "
                + "model gets them as in run \(runID)")
    }

    /// Whether the run trained on system messages within the user's turn, as releases before conversations did.
    ///
    /// Such runs did not record this, so it is read from the task file. If the file is gone or has no rows now, the result is false:
    /// earlier releases served system messages as system turns.
    fileprivate func foldedSystemMessages() throws -> Bool {
        guard rows == nil, let file = taskFile, FileManager.default.fileExists(atPath: file.path) else { return false }
        let bytes = try OpenedTask.bytes(of: file.path)
        let fields = RowFields(prompt: file.promptField)
        do {
            return try RowFile(bytes, named: file.path, fields: fields).hasSystemMessages(fields: fields)
        } catch {
            if ContentHash.hexadecimal(of: bytes) == file.contentHash { throw error }
            return false
        }
    }
}

extension AskedConversation {
    /// More tokens than any known template writes around its messages and tools.
    package var mostFramingTokens: Int { 64 * turns.count + (tools == nil ? 0 : 1_024) }
}
