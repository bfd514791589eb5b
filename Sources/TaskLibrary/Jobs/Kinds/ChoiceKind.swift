import Autodidact

/// Jobs of multiple choice.
struct ChoiceKind: KindDefinition {
    let traits = KindTraits(
        verifier: AnswerRule.choice.rawValue, format: 2, readsOtherColumns: true, readsSolutionColumn: true, mayHaveWorkedSolutions: true,
        needsRoomToReason: true, isLearnedByVotes: true)

    func name(in header: Job.Header) -> String { "multiple choice" }

    func response(for given: GivenAnswer) -> String? { given.workedSolution(concludedBy: .choice) ?? given.reference }

    func parts(of episode: Episode, in task: JobTask) -> [AnswerPart] { [task.wholeAnswer(of: episode, named: episode.problem.reference)] }
}
