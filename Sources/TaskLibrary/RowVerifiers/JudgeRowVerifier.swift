public import Autodidact
import Texts

/// A verifier that asks a model whether responses are correct: `--verifier judge:MODEL`.
public struct JudgeRowVerifier: RowVerifier {
    /// The model's name, with the mark before it.
    public let name: String
    /// Asks the model.
    public let verifier: any Verifier
    /// The rubric for rows that have none; nil if none was given.
    public let rubric: TaskRubric?

    /// The prefix of the model's name.
    public static let mark = "judge:"

    /// The description for messages.
    public static let card = RowVerifierCard(
        names: [], summary: "\(mark)MODEL (that model judges, by a rubric if there is one)", judge: .model,
        reference: "answer or rubric",
        acceptsNothing: "the judge accepts an empty response; state in a rubric what a response must have, or name another judge",
        check: "asks it about the answers that rows state; if none does, write a right one into a row's field 'answer' first")

    /// The model of a name, as the verifier that asks it.
    public init(model: String, rubric: TaskRubric?, _ verifier: any Verifier) {
        (name, self.rubric, self.verifier) = (Self.mark + model, rubric, verifier)
    }

    /// The model that the name states.
    public init(named name: String, with means: VerifierMeans) throws { self = try means.judge(Self.model(in: name) ?? "") }

    /// The model in a verifier's name; nil if the name is not a judge's.
    public static func model(in name: String) -> String? {
        guard name.hasPrefix(mark), name != mark, !name.utf8.contains(0) else { return nil }
        return String(name.dropFirst(mark.count))
    }

    /// Whether the name states a model.
    public static func owns(_ name: String) -> Bool { model(in: name) != nil }

    /// An answer, a `rubric`, both or neither.
    public func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let stated = try row.answer().flatMap { $0.value == .null ? nil : $0 }
        if let stated, stated.value.anything.withoutOuterSpace.isEmpty { throw .blank(field: stated.field) }
        var rubric: String?
        switch row.members["rubric"] {
        case nil, .null?: rubric = nil
        case .string(let text)?:
            if text.withoutOuterSpace.isEmpty { throw .blank(field: "rubric") }
            rubric = text
        case let other?: throw .wrongType(field: "rubric", found: other.name, expected: "what makes a response correct, as text")
        }
        let answer = stated?.value.anything
        let first: String? = stated.flatMap { Self.alternatives(in: $0)?.first }
        return (row.prompt, JudgeReference(answer: answer, rubric: rubric).text, first ?? answer)
    }

    /// The texts of a field that lists right answers; nil if its whole value is the answer.
    static func alternatives(in stated: (field: String, value: JSONNode)) -> [String]? {
        guard ["answer", "answers", JobFields.referencesName].contains(JobColumns.key(stated.field)) else { return nil }
        if case .object(let members) = stated.value, members["aliases"] == nil, members["text"] == nil { return nil }
        let all: [JSONNode] = RightAnswers.all(in: stated.value)
        let areTexts = all.allSatisfy { if case .string = $0 { true } else { false } }
        return areTexts && all != [stated.value] ? TextVerifier.alternatives(in: stated.value) : nil
    }

    /// The reference to several right texts: the judge sees the first, and measures read all.
    static func reference(_ texts: [String], rubric: String?) -> String {
        guard texts.count > 1 else { return JudgeReference(answer: texts.first, rubric: rubric).text }
        var members: [String: JSONNode] = ["answer": .string(texts[0])]
        members["rubric"] = rubric.map { JSONNode.string($0) }
        members["texts"] = JSONNode.array(texts.map { JSONNode.string($0) })
        return JSONNode.object(members).text
    }

    /// The right texts of a reference; a stored job may list them in its answer.
    static func texts(in reference: String) -> [String] {
        let answer = JSONNode.string(JudgeReference(reference)?.answer ?? reference)
        let listed: JSONNode? = JSONNode.string(reference).spelled[["texts"]]
        return TextVerifier.alternatives(in: listed ?? answer.spelled)
    }
}

extension JSONLTask {
    /// Whether a common rubric was given that judges nothing, because each row has its own.
    public var isRubricUnread: Bool {
        (rowVerifier as? JudgeRowVerifier)?.rubric != nil && !problems.isEmpty
            && problems.allSatisfy { JudgeReference($0.problem.reference)?.rubric != nil }
    }
}
