import Autodidact
import Texts

/// Jobs in which each answer is one of a fixed set of labels.
struct LabelKind: KindDefinition {
    let traits = KindTraits(verifier: "label", format: 2, hasPlainAnswers: true)

    func name(in header: Job.Header) -> String { "labels (\(header.labels.count) different ones)" }

    func response(for given: GivenAnswer) -> String? { given.text.withoutMarks.withoutOuterSpace }

    func labels(in response: String, of row: Job.Row) -> [String] { [response] }

    func codecForm(of answered: AnsweredRows) -> AnswerCodec.InferredForm? {
        let header = answered.header
        guard header.labels.count > 1 else { return nil }
        return (.labels(form: LabelForm(labels: header.labels, column: header.columns.answer ?? "")), answered.layout)
    }

    func parts(of episode: Episode, in task: JobTask) -> [AnswerPart] {
        let label = episode.problem.reference
        return [AnswerPart(name: label, isRight: episode.verdict.isCorrect, confusion: [label, episode.response])]
    }
}
