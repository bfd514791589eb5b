import Autodidact

/// Jobs whose answers are Python programs with tests; `ProgramRow` reads their rows.
struct ProgramKind: KindDefinition {
    let traits = KindTraits(verifier: "python-tests", format: 2, isExecuted: true, needsRoomToReason: true)

    func name(in header: Job.Header) -> String { "Python programs with tests" }

    func parts(of episode: Episode, in task: JobTask) -> [AnswerPart] { [AnswerPart(ofRun: episode, expecting: "passed tests")] }
}
