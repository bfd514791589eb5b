/// Jobs whose answers are numbers, with or without a worked solution.
struct NumberKind: KindDefinition {
    let traits = KindTraits(
        verifier: AnswerRule.number.rawValue, format: 2, toleratesNonNumbers: true, readsSolutionColumn: true, mayHaveWorkedSolutions: true,
        isDerivedInSteps: true, needsRoomToReason: true, isLearnedByVotes: true)

    func name(in header: Job.Header) -> String { "numbers" }

    func response(for given: GivenAnswer) -> String? { given.workedSolution(concludedBy: .number) ?? given.reference }
}
