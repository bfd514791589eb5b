import Autodidact
import Texts

/// One row of a data set; columns that a form does not have are omitted.
struct DatasetRow: Encodable {
    /// A text, or the messages that hold it.
    enum Content: Encodable {
        case text(String)
        case messages([ChatMessage])

        func encode(to encoder: any Encoder) throws {
            switch self {
            case .text(let text): try text.encode(to: encoder)
            case .messages(let messages): try messages.encode(to: encoder)
            }
        }
    }

    var prompt: Content?
    var completion: Content?
    var label: Bool?
    var chosen: Content?
    var rejected: Content?
    var messages: [ChatMessage]?
    /// TRL hands them to the template.
    var templateArguments: [String: Bool]?
    /// The definitions as the text of a JSON list, which keeps the order of their members.
    var tools: String?

    private enum CodingKeys: String, CodingKey {
        case prompt, completion, label, chosen, rejected, messages, tools
        case templateArguments = "chat_template_kwargs"
    }
}

/// Makes rows in the form in which the policy was asked.
struct DatasetRows {
    let reader: any TurnReader

    /// A turn's prompt and completion, with a label if one is given.
    func completion(_ turn: ExportedTurn, label: Bool? = nil) -> DatasetRow {
        DatasetRow(
            prompt: prompt(of: turn), completion: reply(turn), label: label, templateArguments: arguments(of: turn), tools: turn.tools)
    }

    /// Two answers to the first one's prompt.
    func pair(chosen: ExportedTurn, rejected: ExportedTurn) -> DatasetRow {
        DatasetRow(
            prompt: prompt(of: chosen), chosen: reply(chosen), rejected: reply(rejected), templateArguments: arguments(of: chosen),
            tools: chosen.tools)
    }

    /// A whole episode, up to its last turn.
    func conversation(endingWith last: ExportedTurn) -> DatasetRow {
        DatasetRow(messages: last.context + [last.message], templateArguments: arguments(of: last), tools: last.tools)
    }

    /// The switches of the run's format, and those of the row.
    private func arguments(of turn: ExportedTurn) -> [String: Bool]? {
        var switches = reader.templateArguments
        for (name, value) in turn.conversation?.arguments.flatMap(JSONNode.parts(of:)) ?? [] {
            if let name, let flag = Bool(value) { switches[name] = flag }
        }
        return switches.isEmpty ? nil : switches
    }

    private func prompt(of turn: ExportedTurn) -> DatasetRow.Content {
        reader.isConversational ? .messages(turn.context) : .text(turn.plainContext)
    }

    private func reply(_ turn: ExportedTurn) -> DatasetRow.Content {
        reader.isConversational ? .messages([turn.message]) : .text(turn.text)
    }
}

extension Verdict {
    /// The reward, if it is finite; an unscorable verdict has none.
    var exportedReward: Double? { reward.flatMap { $0.isFinite ? $0 : nil } }
}

/// The provenance of a row, or of one side of a pair: exactly enough to find its episode in the store and to reproduce it.
struct RowProvenance: Encodable {
    let run: String
    let generation: Int
    let problemID: String
    let task: String
    let level: Int
    /// The number among the samples of its problem.
    let member: Int
    /// The policy's turn, from 1 up; of a whole episode its last.
    let turn: Int
    /// The verifier and its version, as the run recorded them.
    let verifier: String?
    /// The verifier's reward for this turn; absent for an earlier turn of a right episode that was not judged by itself.
    let reward: Double?
    let feedback: String?
    /// SHA-256 of the weights that wrote it, and the optimiser steps taken since.
    let weights: String
    let step: Int
    /// The random stream, as text: JSON readers round numbers of 64 bits.
    let key: String

    private enum CodingKeys: String, CodingKey {
        case run, generation, task, level, member, turn, verifier, reward, feedback, weights, step, key
        case problemID = "problem_id"
    }

    init(_ episode: Episode, _ turn: ExportedTurn, generation: Int, of run: RunManifest) {
        (self.run, self.generation, verifier) = (run.runID, generation, run.versions["verifier"])
        (problemID, task, level) = (episode.problem.id, episode.problem.task, episode.problem.level)
        (member, self.turn) = (episode.origin.member, turn.number)
        (reward, feedback) = (turn.verdict?.exportedReward, turn.verdict?.feedback)
        (weights, step, key) = (episode.origin.weightsHash, episode.origin.step, String(episode.origin.key))
    }
}

/// The provenance of both sides of a pair.
struct PairProvenance: Encodable {
    let chosen: RowProvenance
    let rejected: RowProvenance
}
