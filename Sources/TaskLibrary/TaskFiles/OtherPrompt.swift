import Texts

/// The fields that ShareGPT, Alpaca and data sets of the hub have in place of `prompt`, `answer` and `choices`.
///
/// GSM8K has a `question`, and so have MMLU, ARC and AQuA; MATH has a `problem`, HellaSwag `ctx` and `endings`, BBH `input` and `target`,
/// MBPP a `text` beside its tests, PIQA a `goal`, and SVAMP a `body` before its question. A question's context precedes it:
/// RACE's `article`, BoolQ's `passage`, SQuAD's `context`.
enum OtherPrompt {
    /// ShareGPT's field.
    static let conversations = "conversations"
    private static let instruction = "instruction"
    private static let questions = ["question", "problem", "question_stem"]
    private static let passages = ["passage", "context", "article", "paragraph", "story", "document", "text"]

    /// The prompt's field and its value, as messages or text; nil if the row has none of these fields.
    static func find(in members: [String: JSONNode]) throws(TaskFileFault) -> (field: String, value: JSONNode)? {
        if let turns = members[conversations] {
            guard case .array = turns else {
                throw .wrongType(field: conversations, found: turns.name, expected: "a list of turns with 'from' and 'value'")
            }
            return (conversations, turns)
        }
        if let value = members[instruction] {
            return (instruction, try joined(value, instruction, to: members["input"] ?? members["context"]?.proseOnly))
        }
        let found = questions.compactMap { name in members[name].map { (field: name, value: $0) } }
        if let other = found.dropFirst().first(where: { $0.value != found[0].value }) {
            throw .ambiguousPrompt(fields: [found[0].field, other.field])
        }
        if let question = found.first {
            guard question.field == "question" else { return question }
            if let body = members["body"] { return (question.field, try joined(body, "body", to: question.value, by: " ")) }
            // Elsewhere these may hold anything, such as lists of sources.
            guard let passage = passages.lazy.compactMap({ members[$0]?.proseOnly }).first, !passage.has(question.value) else {
                return question
            }
            return (question.field, try joined(passage, question.field, to: question.value))
        }
        for (name, besides) in [("ctx", "endings"), ("input", "target"), ("input", "ideal"), ("text", "test_list"), ("goal", "sol1")] {
            if let value = members[name], members[besides] != nil { return (name, value) }
        }
        if case .array(let turns)? = members["conversation"], turns.first?.isMessage == true { return ("conversation", .array(turns)) }
        if case .string(let text)? = members["text"], TemplatedText.turns(in: text) != nil { return ("text", .string(text)) }
        return nil
    }

    /// A text joined with its input or context, if there is any: most instructions have no input.
    private static func joined(
        _ value: JSONNode, _ field: String, to more: JSONNode?, by space: String = "\n\n"
    ) throws(TaskFileFault) -> JSONNode {
        guard case .string(let text) = value else { throw .wrongType(field: field, found: value.name, expected: "text") }
        guard case .string(let input)? = more, !input.withoutOuterSpace.isEmpty else { return value }
        return .string(text + space + input)
    }

    /// A prompt with the row's `system` before it, for rows that become one user's message.
    static func instructed(_ prompt: JSONNode, in members: [String: JSONNode]) throws(TaskFileFault) -> JSONNode {
        guard case .string = prompt, let system = members["system"]?.proseOnly else { return prompt }
        return try joined(system, "system", to: prompt)
    }

    /// The fields that hold a whole response in such rows, and may hold anything in others.
    static func responses(in members: [String: JSONNode]) -> [String] {
        let isAlpaca = members[instruction] != nil && members[RowFields.defaultPrompt] == nil && members["messages"] == nil
        guard isAlpaca && members[conversations] == nil else { return [] }
        // Beside another answer it may be a model's.
        return ["output", "solution", "completion"].contains { members[$0] != nil } ? ["output"] : ["response"]
    }

    /// The answer of a row that has none of the fields of `StatedAnswer`, recognised by the fields beside it.
    static func answer(in members: [String: JSONNode]) -> (field: String, value: JSONNode)? {
        let pairs = [("answerKey", "choices"), ("correct", "options"), ("target", "input"), ("ideal", "input")]
        for (name, besides) in pairs {
            if let value = members[name], members[besides] != nil { return (name, value) }
        }
        if let answers = members["answers"], members["question"] != nil, !members.keys.contains(where: marksOne) {
            return ("answers", answers)
        }
        guard members["endings"] != nil || members["sol1"] != nil, let label = members["label"] else { return named(in: members) }
        // A place from 0, which the hub has as text.
        if case .string(let text) = label, Int(text) != nil { return ("label", .number(text)) }
        return ("label", label)
    }

    /// Whether a field of that name says which of several texts is right.
    private static func marksOne(_ name: String) -> Bool {
        ["correct", "label", "cop", "correct option", "correct_option"].contains(name.lowercased())
    }

    /// The answer beside choices in columns of their own, as MedMCQA's `cop` and SocialIQA's `label`.
    private static func named(in members: [String: JSONNode]) -> (field: String, value: JSONNode)? {
        let found = members.filter { marksOne($0.key) }
        guard found.count == 1, choices(in: members) != nil else { return nil }
        return found.first.map { ($0.key, $0.value) }
    }

    /// The choices of a row that has no `choices`: options, endings, or columns that are called A, B and so on.
    static func choices(in members: [String: JSONNode], mayCountFromZero: Bool = true) -> (field: String, value: JSONNode)? {
        if members["ctx"] != nil, let endings = members["endings"] { return ("endings", endings) }
        if let options = members["options"] { return ("options", options) }
        let letters = (UInt8(ascii: "A")...UInt8(ascii: "Z")).lazy.map { String(UnicodeScalar($0)) }
        let columns = Array(letters.map { members[$0] ?? members[$0 + ")"] }.prefix { $0 != nil }).compactMap(\.self)
        if columns.count > 1 { return ("A", .array(columns)) }
        // Columns `a` and `b` may hold any values; if the answer names one of them, they are choices.
        let small = Array(letters.map { members[$0.lowercased()] }.prefix { $0 != nil }).compactMap(\.self)
        if small.count > 1, case .string(let answer)? = members[RowFields.defaultAnswer],
            letters.prefix(small.count).contains(answer.withoutOuterSpace.uppercased())
        {
            return ("a", .array(small))
        }
        let hasZero = mayCountFromZero && members.keys.contains { $0.hasSuffix("0") }
        let first = hasZero ? numbered(in: members, by: (0...25).map(String.init)) : nil
        return numbered(in: members, by: letters.map { $0.lowercased() }) ?? first ?? numbered(in: members, by: (1...26).map(String.init))
    }

    /// Choices in columns such as `option_a`, `Option B` and `choice3`, in the order of their names.
    private static func numbered(in members: [String: JSONNode], by names: [String]) -> (field: String, value: JSONNode)? {
        let known = Dictionary(members.map { ($0.key.lowercased().filter { $0.isLetter || $0.isNumber }, $0) }) { first, _ in first }
        for word in ["option", "choice", "opt", "op", "sol", "answeroption", "answer", "antwort"] {
            let columns = Array(names.map { known[word + $0] }.prefix { $0 != nil }).compactMap(\.self)
            guard let first = columns.first, columns.count > 1 else { continue }
            // `op1` and `answer_a` may be anything, unless the answer names one of them.
            if ["op", "sol", "answer", "antwort"].contains(word) && !isNamed(amongst: columns.map(\.value), in: members) { continue }
            // PIQA counts its two from 0.
            if word == "sol" { return (first.key, .array(columns.map(\.value))) }
            // The labels by which an answer may name them, besides their letters and texts.
            let labels = names.prefix(columns.count).map { JSONNode.string($0) }
            return (first.key, .object(["text": .array(columns.map(\.value)), "label": .array(labels)]))
        }
        return nil
    }

    /// Whether the row's answer is a letter or a digit, or one of some texts.
    private static func isNamed(amongst texts: [JSONNode], in members: [String: JSONNode]) -> Bool {
        members.contains { name, value in
            guard name == RowFields.defaultAnswer || marksOne(name) else { return false }
            let answer = value.anything.withoutOuterSpace
            return answer.count < 2 || texts.contains { $0.anything.withoutOuterSpace == answer }
        }
    }
}
