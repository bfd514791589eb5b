package import Autodidact
import LanguageModel

// The sampler of training knows no grammars, so these requests go to a serving engine on the same weights.
extension EmbeddedPolicy: GrammarPolicy {
    package nonisolated var toolCallForm: ToolCallForm? { conversation.toolCallForm }

    package func sample(
        _ requests: [SamplingRequest], options: SamplingOptions, following constraints: [TextConstraint]
    ) async throws -> [[Completion]] {
        let sequences = max(1, requests.reduce(0) { $0 + $1.count })
        let context = min(contextLength, (requests.map(\.prompt.count).max() ?? 1) + options.maximumTokens)
        let rows = min(sequences, EmbeddedEngine.rows(of: model.transformer, context: context, cores: cores, cacheBytes: .max))
        let engine = EmbeddedEngine(
            model, conversation: conversation, adapter: adapter, limits: .init(context: context, rows: rows, waiting: sequences),
            cores: cores)
        async let running: Void = engine.run()
        let completions = try await withThrowingTaskGroup(of: (Int, [[Completion]]).self) { group in
            for (index, constraint) in constraints.enumerated() {
                var policy = EnginePolicy(engine, name: name)
                policy.constraint = constraint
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
