import Autodidact

/// Jobs in which each answer is any number of labels from a fixed set, in any order.
struct LabelSetKind: KindDefinition {
    let traits = KindTraits(verifier: "label-set", format: 5)

    func name(in header: Job.Header) -> String { "sets of labels" }

    func response(for given: GivenAnswer) -> String? { given.writtenList }

    func labels(in response: String, of row: Job.Row) -> [String] { LabelSetVerifier.keys(of: row) }

    func codecForm(of answered: AnsweredRows) -> AnswerCodec.InferredForm? {
        guard let labels = LabelForm(sets: answered.answers) else { return nil }
        return (.labels(form: labels), answered.layout)
    }

    func shape(of responses: [String], codec: AnswerCodec?) -> ResponseShape? {
        guard case .labels(let form)? = codec?.form else { return .inferred(ifMostAreJSON: responses, isClosed: true) }
        if let empty = form.emptyCell { return .either(shapes: [cells(of: form, in: responses), .literal(texts: [empty])]) }
        if let json = ResponseShape.inferred(ifMostAreJSON: responses, isClosed: true) { return json }
        return form.isVector ? nil : cells(of: form, in: responses)
    }

    func parts(of episode: Episode, in task: JobTask) -> [AnswerPart] { task.listedParts(of: episode) }

    private func cells(of form: LabelForm, in responses: [String]) -> ResponseShape {
        let separator: Character = LabelSetVerifier.separators.first { sign in responses.contains { $0.contains(sign) } } ?? ","
        return .cell(names: form.names, separator: String(separator))
    }
}
