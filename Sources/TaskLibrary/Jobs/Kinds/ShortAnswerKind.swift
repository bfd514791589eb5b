import Texts

/// Jobs whose answers are names, dates and other short texts.
struct ShortAnswerKind: KindDefinition {
    let traits = KindTraits(verifier: AnswerRule.stated.rawValue, format: 2, hasPlainAnswers: true, isLearnedByVotes: true)

    func name(in header: Job.Header) -> String { header.verifier == nil ? "short answers" : "texts" }

    func answer(in fields: JobFields, stated: AnswerField?, reader: JobRowReader) -> AnswerField? {
        guard let listed = reader.header.columns.references(in: fields) else { return stated }
        guard let stated, JobColumns.key(stated.field) != listed.field else { return listed }
        return stated
    }

    func response(for given: GivenAnswer) -> String? {
        RightAnswers.all(in: given.stated.value).first?.anything.withoutMarks.withoutOuterSpace
    }

    func codecForm(of answered: AnsweredRows) -> AnswerCodec.InferredForm? { PassageKind.codecForm(of: answered, needsQuestions: true) }
}
