extension Workshop {
    /// Examples of training problems that have several right responses, each with the one that the caller chose.
    ///
    /// They count in the metric `labels/given`.
    /// - Throws: `WorkshopError.heldOutLeak`, or the policy's error in encoding a text.
    package func givenAnswers(_ responses: [String], to problems: [Problem]) async throws -> [TrainingExample] {
        let examples = try await examples(of: responses, to: problems)
        tally.record("labels/given", Double(examples.count))
        return examples
    }

    /// The same for right responses that nobody gave, which are not counted.
    package func examples(of responses: [String], to problems: [Problem]) async throws -> [TrainingExample] {
        var examples: [TrainingExample] = []
        for (problem, response) in zip(problems, responses) {
            try heldOut.check(problem.question)
            examples.append(try await example(of: [response], to: problem, in: environment(for: problem)))
        }
        return examples
    }
}
