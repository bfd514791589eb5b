/// Jobs whose answers are calls of tools, among which some rows may answer in words.
struct ToolCallKind: KindDefinition {
    let traits = KindTraits(verifier: "tool-calls", format: 2)

    func name(in header: Job.Header) -> String { "tool calls" }

    func codecForm(of answered: AnsweredRows) -> AnswerCodec.InferredForm? {
        guard answered.header.columns.template?.hasConstantTools == true, let labels = LabelForm(calls: answered.answers) else {
            return nil
        }
        return (.labels(form: labels), .whole)
    }
}
