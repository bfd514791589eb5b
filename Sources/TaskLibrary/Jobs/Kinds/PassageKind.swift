import Autodidact
import Texts

/// Jobs of questions on a passage, of which some may have no answer.
struct PassageKind: KindDefinition {
    let traits = KindTraits(verifier: "passage", format: 7, marksSpans: true)

    func name(in header: Job.Header) -> String { "questions on a passage" }

    func answer(in fields: JobFields, stated: AnswerField?, reader: JobRowReader) -> AnswerField? {
        let isMarkedByBlank = stated == nil && reader.blankIsUnanswerable
        if fields.isImpossible ?? isMarkedByBlank { return (RowFields.defaultAnswer, .array([])) }
        return stated
    }

    func response(for given: GivenAnswer) -> String? { TextVerifier.texts(in: given.reference).first }

    func codecForm(of answered: AnsweredRows) -> AnswerCodec.InferredForm? { Self.codecForm(of: answered, needsQuestions: false) }

    func measures(for header: Job.Header) -> [JobMeasure] { [.wordF1] }

    func parts(of episode: Episode, in task: JobTask) -> [AnswerPart] {
        let isAnswerable = task.row(of: episode.problem)?.response != PassageVerifier.noAnswer
        let answered = episode.response.withoutOuterSpace == PassageVerifier.noAnswer ? "no answer" : "a wrong text"
        let confusion = [isAnswerable ? "an answer" : "no answer", answered]
        return [AnswerPart(name: isAnswerable ? "answerable" : "unanswerable", isRight: episode.verdict.isCorrect, confusion: confusion)]
    }

    /// The form of prompts that divide into a question and a passage that holds the answer; nil if too few do.
    ///
    /// - Parameter needsQuestions: Whether a prompt that is only a passage counts against a division.
    static func codecForm(of answered: AnsweredRows, needsQuestions: Bool) -> AnswerCodec.InferredForm? {
        let answerable = AnswerCodec.sample(of: answered.rows.filter { $0.reference != PassageVerifier.noAnswer })
        let columns = answered.header.columns.prompt
        var layouts: [PromptLayout] = [.questionLast, .questionFirst]
        if columns.count > 1 { layouts = [.columns(names: columns, isReversed: false), .columns(names: columns, isReversed: true)] }
        let counts = layouts.map { layout in
            answerable.count { row in
                let hasQuestion = !needsQuestions || !layout.texts(in: row.prompt)[0].isEmpty
                return hasQuestion && AnswerCodec.passageSpans(of: row, layout: layout) != nil
            }
        }
        let best = counts[1] > counts[0] ? 1 : 0
        guard !answerable.isEmpty, Double(counts[best]) >= answered.leastShare * Double(answerable.count) else { return nil }
        return (.passage, layouts[best])
    }
}
