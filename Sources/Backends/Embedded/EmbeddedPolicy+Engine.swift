package import Autodidact
package import LanguageModel
package import Tensors

// The sampler of training knows no grammars, penalties or mixes by row, so these requests go to a serving engine on the same weights.
extension EmbeddedPolicy: GrammarPolicy {
    package nonisolated var toolCallForm: ToolCallForm? { conversation.toolCallForm }

    package func sample(
        _ requests: [SamplingRequest], options: SamplingOptions, following constraints: [TextConstraint]
    ) async throws -> [[Completion]] {
        try await sampleInEngine(requests, options: options, constraints: constraints, penalty: 0)
    }

    /// Decodes with `greedyPenalty`: all completions at temperature 0, and otherwise the last of each request.
    func samplePenalized(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        var greedy = SamplingOptions.greedy(maximumTokens: options.maximumTokens)
        greedy.stopStrings = options.stopStrings
        let single = requests.map { SamplingRequest(prompt: $0.prompt, count: 1, key: $0.key) }
        let penalized = try await sampleInEngine(single, options: greedy, constraints: nil, penalty: greedyPenalty)
        if options.temperature == 0 { return zip(requests, penalized).map { Array(repeating: $1[0], count: $0.count) } }
        let others = requests.map { SamplingRequest(prompt: $0.prompt, count: $0.count - 1, key: $0.key) }
        return zip(try await sample(others, options: options), penalized).map { $0 + $1 }
    }

    func sampleInEngine(
        _ requests: [SamplingRequest], options: SamplingOptions, constraints: [TextConstraint]?, penalty: Float
    ) async throws -> [[Completion]] {
        // A prompt without samples must fit into the context too.
        let lengths: [Int] = requests.flatMap { repeatElement($0.prompt.count, count: max(1, $0.count)) }
        let limits = EmbeddedEngine.Limits(for: model.transformer, prompts: lengths, maximumTokens: options.maximumTokens, cores: cores)
        let engine = EmbeddedEngine(model, conversation: conversation, adapter: adapter, limits: limits, cores: cores)
            .routing(by: router).penalizing(by: penalty)
        async let running: Void = engine.run()
        let completions = try await withThrowingTaskGroup(of: (Int, [[Completion]]).self) { group in
            for index in requests.indices {
                var policy = EnginePolicy(engine, name: name)
                policy.constraint = constraints?[index]
                group.addTask { [policy] in (index, try await policy.sample([requests[index]], options: options)) }
            }
            var completions: [(Int, [[Completion]])] = []
            for try await next in group { completions.append(next) }
            return completions
        }
        engine.stop()
        await running
        return completions.sorted { $0.0 < $1.0 }.flatMap(\.1)
    }
}

extension EmbeddedEngine.Limits {
    /// The limits for one sequence from each prompt of these lengths, within the same memory as `Sampler`.
    package init(for transformer: Transformer, prompts lengths: [Int], maximumTokens: Int, cores: Cores) {
        let context = min(transformer.architecture.contextLength, (lengths.max() ?? 1) + maximumTokens)
        let rows = transformer.rowsTogether(prompts: lengths, capacity: context, cores: cores)
        self.init(context: context, rows: rows, waiting: max(1, lengths.count))
    }
}

extension Policy {
    /// Sets the frequency penalty of greedy responses, or removes it; only the embedded engine has one.
    package func setGreedyPenalty(_ penalty: Float?) async { await (self as? EmbeddedPolicy)?.penalizeGreedy(by: penalty ?? 0) }
}
