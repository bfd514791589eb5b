import Autodidact
import Randomness
import Synchronization

/// A policy that samples each request once, so that methods which begin alike share their responses and pay for them once.
///
/// Sample `i` of a request depends only on prompt, key and options, so a request for fewer samples gets the first of those that are known.
final class SampleCache: Policy {
    private struct Key: Hashable {
        let prompt: [TokenID]
        let seed: SeedTree
        let options: SamplingOptions
    }

    private let policy: any Policy
    private let known = Mutex<[Key: [Completion]]>([:])

    /// A cache of a policy whose weights do not change.
    init(_ policy: any Policy) { self.policy = policy }

    func sample(_ requests: [SamplingRequest], options: SamplingOptions) async throws -> [[Completion]] {
        func key(_ request: SamplingRequest) -> Key { Key(prompt: request.prompt, seed: request.key, options: options) }
        let new = known.withLock { known in requests.filter { known[key($0), default: []].count < $0.count } }
        let sampled = new.isEmpty ? [] : try await policy.sample(new, options: options)
        return known.withLock { known in
            for (request, completions) in zip(new, sampled) where known[key(request), default: []].count < completions.count {
                known[key(request)] = completions
            }
            return requests.map { Array(known[key($0), default: []].prefix($0.count)) }
        }
    }

    var name: String { policy.name }
    var capabilities: Set<Capability> { policy.capabilities.intersection([.logprobs]) }
    var contextLength: Int { policy.contextLength }
    var drawsGreedily: Bool { policy.drawsGreedily }
    var opensThoughts: Bool { policy.opensThoughts }
    var endOfTurn: TokenID? { policy.endOfTurn }

    func encode(_ text: String) throws -> [TokenID] { try policy.encode(text) }
    func prompt(for text: String) throws -> [TokenID] { try policy.prompt(for: text) }
    func prompt(of conversation: AskedConversation) throws -> [TokenID] { try policy.prompt(of: conversation) }
    func encode(_ words: String, calling calls: [ToolCall]) throws -> [TokenID] { try policy.encode(words, calling: calls) }
    func decodeWithCalls(_ tokens: [TokenID]) -> String { policy.decodeWithCalls(tokens) }
    func followUp(to text: String, isClosed: Bool) throws -> [TokenID] { try policy.followUp(to: text, isClosed: isClosed) }
    func decode(_ tokens: [TokenID]) -> String { policy.decode(tokens) }
    func logprobs(of sequences: [ScoredSequence]) async throws -> [Logprobs<FullVocabulary>] { try await policy.logprobs(of: sequences) }
}
