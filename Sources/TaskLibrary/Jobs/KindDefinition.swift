import Autodidact
import Texts

/// The code that differs between kinds of job.
///
/// To add a kind, write its type in a file of `Kinds` and add a case to `JobKind`. Only the traits and the name have no default.
protocol KindDefinition: Sendable {
    var traits: KindTraits { get }

    /// The kind in words, to complete "The rows were taken for …".
    func name(in header: Job.Header) -> String
    /// The answer of a row, which the kind may state outside its column; by default `stated`, the value of that column.
    func answer(in fields: JobFields, stated: AnswerField?, reader: JobRowReader) -> AnswerField?
    /// The response that a model is to learn, or nil if the answer shows none; by default the verifier's reference.
    func response(for given: GivenAnswer) -> String?
    /// The labels or entity types in a row's response, which the splits should all have; by default none.
    func labels(in response: String, of row: Job.Row) -> [String]
    /// The form in which a task head gives these answers; by default nil, since none can.
    func codecForm(of answered: AnsweredRows) -> AnswerCodec.InferredForm?
    /// The form to which a language model's responses are held; by default nil, which leaves them free.
    func shape(of responses: [String], codec: AnswerCodec?) -> ResponseShape?
    /// The measures besides accuracy if the job has no codec, the primary one first; by default none.
    func measures(for header: Job.Header) -> [JobMeasure]
    /// Whether accuracy chooses among models although the job has other measures; by default false.
    func isChosenByAccuracy(_ header: Job.Header) -> Bool
    /// The parts of a judged answer that the report counts; by default the whole answer, without a name.
    func parts(of episode: Episode, in task: JobTask) -> [AnswerPart]
}

extension KindDefinition {
    func answer(in fields: JobFields, stated: AnswerField?, reader: JobRowReader) -> AnswerField? { stated }
    func response(for given: GivenAnswer) -> String? { given.reference }
    func labels(in response: String, of row: Job.Row) -> [String] { [] }
    func codecForm(of answered: AnsweredRows) -> AnswerCodec.InferredForm? { nil }
    func shape(of responses: [String], codec: AnswerCodec?) -> ResponseShape? { nil }
    func measures(for header: Job.Header) -> [JobMeasure] { [] }
    func isChosenByAccuracy(_ header: Job.Header) -> Bool { false }
    func parts(of episode: Episode, in task: JobTask) -> [AnswerPart] { [task.wholeAnswer(of: episode)] }
}

/// The rows with an answer, from which a codec is inferred.
struct AnsweredRows {
    let rows: [Job.Row]
    let header: Job.Header
    /// The least share of answers that must be found in their texts, if a head marks spans.
    let leastShare: Double

    /// Each row's response, or else its reference.
    var answers: [String] { rows.compactMap { $0.response ?? $0.reference } }

    /// The layout for a head that marks no spans: a pair of texts if prompts have two columns.
    var layout: PromptLayout { header.columns.prompt.count == 2 ? .columns(names: header.columns.prompt, isReversed: false) : .whole }
}
