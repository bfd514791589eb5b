import Autodidact

/// Jobs whose answers are typed parts of the prompt, as spans or as a tag for each token.
struct EntityKind: KindDefinition {
    let traits = KindTraits(verifier: "entities", format: 5, variesAmongCopies: true, mayStateOffsets: true, marksSpans: true)

    func name(in header: Job.Header) -> String { "entities" }

    func response(for given: GivenAnswer) -> String? { given.writtenList }

    func labels(in response: String, of row: Job.Row) -> [String] { EntityAnswer(response)?.entities.map { $0.type } ?? [] }

    func codecForm(of answered: AnsweredRows) -> AnswerCodec.InferredForm? { Self.codecForm(of: answered, mayOmitMembers: true) }

    func shape(of responses: [String], codec: AnswerCodec?) -> ResponseShape? { .inferred(ifMostAreJSON: responses, isClosed: false) }

    func measures(for header: Job.Header) -> [JobMeasure] { [.entityF1(header.tagSpelling)] }

    func parts(of episode: Episode, in task: JobTask) -> [AnswerPart] { task.listedParts(of: episode) }

    /// The form of answers that are flags or entities; nil if they are neither.
    static func codecForm(of answered: AnsweredRows, mayOmitMembers: Bool) -> AnswerCodec.InferredForm? {
        if let labels = LabelForm(flags: answered.answers) { return (.labels(form: labels), answered.layout) }
        let layout = offsetLayout(of: answered.rows, columns: answered.header.columns)
        let rows = lastTexts(of: answered.rows, in: layout)
        guard let entities = EntityForm(rows, mayOmitMembers: mayOmitMembers, leastShare: answered.leastShare) else { return nil }
        return (.entities(form: entities), layout)
    }

    /// The division of prompts whose last text is the one that offsets refer to, such as a body after a title or an instruction.
    private static func offsetLayout(of rows: [Job.Row], columns: JobColumns) -> PromptLayout {
        guard columns.keepsText == true else { return .whole }
        let sampled = AnswerCodec.sample(of: rows)
        func share(fitting layout: PromptLayout) -> Double {
            EntityOffsets.fitting(EntityForm.entities(of: lastTexts(of: sampled, in: layout))).share
        }
        var layouts: [PromptLayout] = [.questionFirst]
        if columns.prompt.count > 1 { layouts = [false, true].map { PromptLayout.columns(names: columns.prompt, isReversed: $0) } }
        var best: (layout: PromptLayout, share: Double) = (.whole, share(fitting: .whole))
        for layout in layouts where best.share < 1 {
            let own = share(fitting: layout)
            if own > best.share && own >= AnswerCodec.leastLocatedShare { best = (layout, own) }
        }
        return best.layout
    }

    /// Rows whose prompts are their last texts in a layout.
    private static func lastTexts(of rows: [Job.Row], in layout: PromptLayout) -> [Job.Row] {
        rows.map { Job.Row(line: $0.line, prompt: layout.lastText(in: $0.prompt), reference: $0.reference, response: $0.response) }
    }
}
