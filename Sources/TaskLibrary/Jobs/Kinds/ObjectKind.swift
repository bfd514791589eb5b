import Autodidact
import Texts

/// Jobs whose answers are JSON objects or lists, compared by value.
struct ObjectKind: KindDefinition {
    let traits = KindTraits(verifier: "json", format: 2, mayStateOffsets: true)

    func name(in header: Job.Header) -> String {
        header.codec?.kind == .entities ? "JSON objects that quote entities of the text" : "JSON objects"
    }

    func response(for given: GivenAnswer) -> String? {
        // Programs rely on responses of objects having no null members; `AnswerChanges` reports that.
        given.joinedColumns ?? given.writtenJSON(keepsNulls: false) ?? JSONNode.spaced(given.reference)
    }

    func labels(in response: String, of row: Job.Row) -> [String] {
        if response.hasPrefix("{") {
            // Several members that are all flags are labels.
            return response.contains(",") ? LabelSetVerifier.keys(in: response) ?? [] : []
        }
        guard let answer = EntityAnswer(response), answer.tags.isEmpty else { return [] }
        // Pairs in a list of objects may be anything.
        if case .tuples? = answer.notation { return [] }
        return answer.entities.map { $0.type }
    }

    func codecForm(of answered: AnsweredRows) -> AnswerCodec.InferredForm? {
        if let found = EntityKind.codecForm(of: answered, mayOmitMembers: false) { return found }
        guard let labels = LabelForm(vectors: answered.answers) else { return nil }
        return (.labels(form: labels), answered.layout)
    }

    func shape(of responses: [String], codec: AnswerCodec?) -> ResponseShape? { .inferred(ifMostAreJSON: responses, isClosed: false) }

    func isChosenByAccuracy(_ header: Job.Header) -> Bool { header.codec?.kind == Target.Kind.labelSet }

    func parts(of episode: Episode, in task: JobTask) -> [AnswerPart] {
        guard case .object(let expected)? = JSONValueVerifier.value(in: episode.problem.reference) else {
            return task.job.header.codec?.kind == .entities ? task.listedParts(of: episode) : [task.wholeAnswer(of: episode)]
        }
        guard case .object(let answered)? = JSONValueVerifier.value(in: episode.response) else {
            let fields: [AnswerPart] = expected.keys.map { AnswerPart(name: $0, isRight: false) }
            return fields + [AnswerPart(isRight: false, confusion: ["an object", "no valid JSON object"])]
        }
        return Set(expected.keys).union(answered.keys).map { field in
            let error = answered[field] == nil ? "field is missing" : expected[field] == nil ? "field should be absent" : "another value"
            return AnswerPart(name: field, isRight: expected[field] == answered[field], confusion: [field, error])
        }
    }
}
