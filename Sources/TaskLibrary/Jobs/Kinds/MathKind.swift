/// Jobs whose answers are mathematical expressions, with or without a worked solution.
struct MathKind: KindDefinition {
    let traits = KindTraits(
        verifier: AnswerRule.math.rawValue, format: 2, readsSolutionColumn: true, mayHaveWorkedSolutions: true, isDerivedInSteps: true,
        needsRoomToReason: true, isLearnedByVotes: true)

    func name(in header: Job.Header) -> String { "mathematics" }

    func response(for given: GivenAnswer) -> String? { given.workedSolution(concludedBy: .math) ?? "\\boxed{\(given.reference)}" }
}
