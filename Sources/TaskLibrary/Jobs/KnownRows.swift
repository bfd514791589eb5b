package import Autodidact

/// The rows that a model was trained, validated or tested on, as digests of their prompts with their splits.
///
/// Prompts that differ only in case, spacing, punctuation or the system message have one digest.
package struct KnownRows: Sendable, Hashable {
    private var splits: [String: Split] = [:]
    /// False if a release that recorded no digests has trained the model on a file.
    package var isComplete = true

    /// No rows.
    package init() {}

    /// These rows, each in its split.
    package init(_ questions: [Question]) {
        let entries = questions.map { (Self.digest(ofTwin: Self.twin($0.prompt, $0.conversation)), $0.split) }
        splits = Dictionary(entries, uniquingKeysWith: Self.combined)
    }

    /// Training rows with these prompts.
    package init(trainedOn prompts: [String]) {
        for prompt in prompts { splits[Self.digest(ofTwin: Self.twin(prompt, nil))] = .train }
    }

    package var isEmpty: Bool { splits.isEmpty }

    /// The split of a row; nil if the row is new.
    package func split(of question: Question) -> Split? { split(of: question.prompt, question.conversation) }

    /// The number of problems that the model knows as rows of a split.
    package func count(_ problems: [Problem], in wanted: Split) -> Int { problems.count { split(of: $0.question) == wanted } }

    /// These rows and later ones.
    package func merging(_ later: KnownRows) -> KnownRows {
        var all = self
        all.splits.merge(later.splits, uniquingKeysWith: Self.combined)
        all.isComplete = isComplete && later.isComplete
        return all
    }

    func split(of row: Job.Row) -> Split? { split(of: row.prompt, row.conversation) }

    private func split(of prompt: String, _ conversation: AskedConversation?) -> Split? {
        if isEmpty { return nil }
        if let split = split(ofTwin: Self.twin(prompt, conversation)) { return split }
        // A model of an earlier release may know the question without its first choice.
        guard let asked = conversation else { return ChoiceList.withoutFirstChoice(prompt).flatMap { split(ofTwin: Self.twin($0, nil)) } }
        guard let last = asked.turns.last, let shorter = ChoiceList.withoutFirstChoice(last.text) else { return nil }
        return split(ofTwin: Self.twin(prompt, AskedConversation(asked.turns.dropLast() + [ConversationTurn(last.speaker, shorter)])))
    }

    func split(ofTwin twin: String) -> Split? { isEmpty ? nil : splits[Self.digest(ofTwin: twin)] }

    /// The text that the prompts of one digest have in common.
    static func twin(_ prompt: String, _ conversation: AskedConversation?) -> String { JSONLTask.folded(conversation?.dialogue ?? prompt) }

    /// Stores and exports keep these digests, so a change to them or to `twin` needs a new format.
    private static func digest(ofTwin twin: String) -> String { String(ContentHash.hexadecimal(of: twin).prefix(16)) }

    /// A row that was once trained on stays a training row.
    private static func combined(_ earlier: Split, _ later: Split) -> Split { earlier == .train ? .train : later }
}

extension KnownRows: Codable {
    private enum CodingKeys: CodingKey { case train, heldOut, sealed, isComplete }

    private static let lists: [(key: CodingKeys, split: Split)] = [(.sealed, .sealed), (.heldOut, .heldOut), (.train, .train)]

    package init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        isComplete = try container.decode(Bool.self, forKey: .isComplete)
        for (key, split) in Self.lists {
            for digest in try container.decode([String].self, forKey: key) { splits[digest] = split }
        }
    }

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(isComplete, forKey: .isComplete)
        for (key, split) in Self.lists { try container.encode(splits.filter { $0.value == split }.keys.sorted(), forKey: key) }
    }
}
