import Autodidact
import Texts

/// Jobs whose answers are numbers on a scale, of which a close one is better than a distant one.
struct ScoreKind: KindDefinition {
    let traits = KindTraits(verifier: "score", format: 5, isGraded: true, variesAmongCopies: true, toleratesNonNumbers: true)

    func name(in header: Job.Header) -> String { "scores" }

    func response(for given: GivenAnswer) -> String? {
        // The verifier would misread a response with the file's decimal comma.
        let written = given.text.withoutOuterSpace
        return ScoreVerifier.number(in: written) == ScoreVerifier.number(in: given.reference) ? written : given.reference
    }

    func codecForm(of answered: AnsweredRows) -> AnswerCodec.InferredForm? {
        guard let scores = ScoreForm(answered.rows.filter { $0.split != .sealed }) ?? ScoreForm(answered.rows) else { return nil }
        return (.score(form: scores), answered.layout)
    }

    func shape(of responses: [String], codec: AnswerCodec?) -> ResponseShape? { .decimal }
}
