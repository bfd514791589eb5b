import Autodidact

extension Workshop {
    /// The policy's logprob of each written response, in the shape of the groups among which a choice is made.
    ///
    /// A group gets no logprobs if it has only one member, or one that does not fit into the context.
    nonisolated func logprobs(ofResponses groups_P: [[(question: Question, response: String)]]) async throws -> [[Double]] {
        let sequences_P: [[ScoredSequence]] = try groups_P.map { group in
            let all = try group.map { question, response in
                ScoredSequence(context: try policy.prompt(asking: question), targets: try policy.turn(saying: response, to: question))
            }
            return all.count > 1 && all.allSatisfy { $0.context.count + $0.targets.count <= policy.contextLength } ? all : []
        }
        return try await sequences_P.mapTogether { try await logprobs(of: $0).map(\.sum) }
    }
}
