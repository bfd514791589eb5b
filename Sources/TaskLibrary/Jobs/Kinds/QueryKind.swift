import Autodidact
import Texts

/// Jobs whose answers are SQL queries, compared by the rows that they return.
struct QueryKind: KindDefinition {
    let traits = KindTraits(
        verifier: "sql", format: 2, isExecuted: true, readsOtherColumns: true, readsSolutionColumn: true, search: .byVariation)

    func name(in header: Job.Header) -> String { "SQL queries" }

    func response(for given: GivenAnswer) -> String? { given.text.withoutOuterSpace }

    func parts(of episode: Episode, in task: JobTask) -> [AnswerPart] { [AnswerPart(ofRun: episode, expecting: "the right rows")] }
}
