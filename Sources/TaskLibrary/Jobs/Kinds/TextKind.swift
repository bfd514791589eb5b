import Texts

/// Jobs whose answers are free text, compared with one or several references.
struct TextKind: KindDefinition {
    let traits = KindTraits(
        verifier: "text", format: 5, isGraded: true, mayResemblePrompt: true, variesAmongCopies: true, isLearnedByHeart: true, mayLoop: true
    )

    func name(in header: Job.Header) -> String { "free text" }

    func answer(in fields: JobFields, stated: AnswerField?, reader: JobRowReader) -> AnswerField? {
        guard let listed = reader.header.columns.references(in: fields) else { return stated }
        guard let stated, JobColumns.key(stated.field) != listed.field else { return listed }
        // A list that lacks the answer may hold its sources.
        guard let others = listed.value.elements, others.contains(stated.value) else { return stated }
        return (stated.field, .array([stated.value] + others))
    }

    func measures(for header: Job.Header) -> [JobMeasure] { [.chrF, .rougeL, .invented] }
}

extension JobColumns {
    /// A row's list of right texts; nil if it has none, or the list is a part of its prompt.
    func references(in fields: JobFields) -> AnswerField? {
        let name = JobFields.referencesName
        guard !prompt.contains(name), let listed = fields[name]?.spelled else { return nil }
        return (name, listed)
    }
}
