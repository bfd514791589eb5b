package import Autodidact

/// A part of a judged answer, such as a label, a field or an entity type, by which a report counts accuracy and confusions.
package struct AnswerPart: Sendable, Hashable {
    /// The name under which its accuracy is counted; nil if only its confusion counts.
    package var name: String?
    package let isRight: Bool
    /// The expected and the answered side, in case it is wrong; nil if another part states the error.
    package var confusion: [String]?

    /// The expected and the answered side of an error in one label or entity type.
    static func confusion(of name: String, _ expected: [String: [Range<Int>]], _ answered: [String: [Range<Int>]]) -> [String] {
        guard let spans = expected[name] else { return ["no \(name)", name] }
        let missed = spans.filter { answered[name]?.contains($0) != true }
        let other = answered.filter { $0.value.contains(where: missed.contains) }.keys.min()
        return [name, other ?? (answered[name] == nil ? "no \(name)" : "other spans")]
    }
}

extension AnswerPart {
    /// The whole of a response that was run, with the fault that its verdict names.
    init(ofRun episode: Episode, expecting expected: String) {
        let fault = episode.verdict.feedback.split(separator: ":").prefix(2).joined(separator: ":")
        self.init(isRight: episode.verdict.isCorrect, confusion: [expected, fault])
    }
}

extension JobTask {
    /// The parts of an episode's answer; none if responses are graded or ranked.
    package func parts(of episode: Episode) -> [AnswerPart] {
        let kind = job.header.kind
        if kind.traits.isGraded || kind == .preferences { return [] }
        guard job.header.harness != nil else { return kind.definition.parts(of: episode, in: self) }
        // The verdict of the rows' verifier follows a quotation of the agent's output.
        let reason = episode.verdict.feedback.replacing(#/^output ending '.*?': /#, with: "")
        let fault = reason.split(separator: ":").first.map(String.init) ?? "a wrong outcome"
        return [AnswerPart(isRight: episode.verdict.isCorrect, confusion: ["the goal", fault])]
    }

    /// The answer that the verifier reads in a response, as one part.
    func wholeAnswer(of episode: Episode, named name: String? = nil) -> AnswerPart {
        let answered = answer(in: episode.response, to: episode.problem.question) ?? "no answer"
        return AnswerPart(name: name, isRight: episode.verdict.isCorrect, confusion: [episode.problem.reference, answered])
    }

    /// A part for each label or entity type that is expected or answered; none if the codec cannot read the row's answer.
    func listedParts(of episode: Episode) -> [AnswerPart] {
        guard let row = row(of: episode.problem), let expected = items(of: row.response ?? row.reference ?? "", in: row) else { return [] }
        let answered = episode.verdict.isCorrect ? expected : items(of: episode.response, in: row) ?? [:]
        return Set(expected.keys).union(answered.keys).map { name in
            AnswerPart(name: name, isRight: expected[name] == answered[name], confusion: AnswerPart.confusion(of: name, expected, answered))
        }
    }

    /// The labels of a response, or its entity types with their spans; nil if it cannot be read so.
    private func items(of response: String, in row: Job.Row) -> [String: [Range<Int>]]? {
        guard let codec = job.header.codec else { return nil }
        var answered = row
        answered.response = response
        answered.reference = response
        switch codec.target(of: answered) {
        case .labels(let labels)?: return Dictionary(labels.map { (codec.names[$0], [Range<Int>]()) }) { first, _ in first }
        case .spans(let spans)?: return Dictionary(grouping: spans) { codec.names[$0.type] }.mapValues { $0.map(\.range) }
        default: return nil
        }
    }
}
