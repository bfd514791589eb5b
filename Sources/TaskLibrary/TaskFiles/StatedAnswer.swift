import Texts

/// The default fields of a row's answer: our own and those of TRL, verl and SkyRL.
///
/// A field with the answer takes precedence over one with a whole correct response: a row may have both. Several fields of one kind must
/// agree, since nothing indicates which is meant.
enum StatedAnswer {
    /// Our own and TRL's; verl's; SkyRL's.
    private static let answers = [RowFields.defaultAnswer, "ground_truth", "reward_model.ground_truth", "reward_spec.ground_truth"]
    private static let completion = "completion"
    /// TRL's.
    private static let responses = ["solution", completion]

    /// The field that holds the answer itself, which may also have the verifier's own name for it; nil if there is none.
    static func itself(
        in members: [String: JSONNode], named own: [String] = []
    ) throws(TaskFileFault) -> (field: String, value: JSONNode)? {
        try only(stated(in: members, by: own + answers))
    }

    /// The field with a correct response, and its value, converted to text if it is a message; nil if there is none.
    ///
    /// - Parameter reply: The assistant's turn that ends the row's messages, with the field that they are in.
    static func response(
        in members: [String: JSONNode], reply: (field: String, text: String)?
    ) throws(TaskFileFault) -> (field: String, value: JSONNode)? {
        var responses = stated(in: members, by: responses + OtherPrompt.responses(in: members))
        for index in responses.indices where responses[index].field == completion {
            responses[index].value = try said(by: responses[index].value, in: members)
        }
        if let reply { responses.append((reply.field, .string(reply.text))) }
        return try only(responses)
    }

    /// The fields that are not null, with their values.
    private static func stated(in members: [String: JSONNode], by fields: [String]) -> [(field: String, value: JSONNode)] {
        fields.compactMap { field in
            let path = field.split(separator: ".").map(String.init)
            guard let value = JSONNode.object(members)[path], value != .null else { return nil }
            return (field, value)
        }
    }

    /// The one thing that all of the fields say; nil if there are none.
    private static func only(_ stated: [(field: String, value: JSONNode)]) throws(TaskFileFault) -> (field: String, value: JSONNode)? {
        guard let first = stated.first else { return nil }
        if let other = stated.first(where: { $0.value.plain != first.value.plain }) {
            throw .ambiguousAnswer(fields: [first.field, other.field])
        }
        return first
    }

    /// The text of a completion: itself, or that of the assistant's message in a list.
    ///
    /// Rows of unpaired preferences have the same field, with a label that marks it as good or bad.
    private static func said(by value: JSONNode, in members: [String: JSONNode]) throws(TaskFileFault) -> JSONNode {
        if let label = members["label"], label != .bool(true) {
            throw .wrongType(
                field: "label", found: label.name, expected: "true, since 'completion' would be the right answer; else leave the row out")
        }
        guard case .array(let messages) = value else { return value }
        guard messages.count == 1, messages[0][["role"]] == .string("assistant"),
            let reply = try RowConversation.reply(in: messages, field: completion)
        else { throw .wrongType(field: completion, found: "a list", expected: "text, or one assistant's message with a text as content") }
        return .string(reply)
    }
}

extension JSONNode {
    /// The value as text, so that a string and a number that look alike are equal.
    fileprivate var plain: String {
        switch self {
        case .string(let text): text.withoutOuterSpace
        case let other: other.text
        }
    }
}
