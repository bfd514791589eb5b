import Foundation
import Randomness
import Texts

/// The set of responses that a task allows.
public enum ResponseSpace: Sendable, Hashable {
    /// Any text.
    case open
    /// One of these labels: decoding is constrained to them.
    case labels([String])
    /// The choice (`TaskFamily.choices`) with the highest mean token logprob under the policy.
    case ranking
}

/// A policy whose sampler supports constrained decoding, and can decode greedily in the same batch as its samples.
package protocol ConstrainedPolicy: Policy {
    /// As `sample(_:options:)`.
    ///
    /// - Parameters:
    ///   - allowed: The only completions that may be drawn; empty allows all.
    ///   - lastIsGreedy: Whether the last completion of each request is the greedy one.
    func sample(
        _ requests: [SamplingRequest], options: SamplingOptions, allowed: [[TokenID]], lastIsGreedy: Bool
    ) async throws -> [[Completion]]
}

/// Draws responses from a task's response space, on any backend.
package struct Decoding: Sendable {
    private let space: ResponseSpace
    private let shape: ResponseShape?
    private let choices: @Sendable (Question) -> [String]
    /// Whether most free responses would break the shape, as a base model's do, so that greedy ones follow its grammar from the start.
    package var expectsMalformed = false

    /// Decoding in a space; `shape` is read for `.open` only, and `choices` for `.ranking`.
    package init(
        _ space: ResponseSpace = .open, shape: ResponseShape? = nil, choices: @escaping @Sendable (Question) -> [String] = { _ in [] }
    ) {
        self.space = space
        self.shape = shape
        self.choices = choices
    }

    /// Decoding in the response space of a task.
    package init(of family: any TaskFamily) {
        self.init(family.responseSpace, shape: (family as? any ShapedTask)?.responseShape) { family.choices(in: $0) }
    }

    /// Whether one call for both the samples and the greedy response is cheaper than two calls.
    package func combinesGreedy(on policy: any Policy) -> Bool { space == .ranking || policy is any ConstrainedPolicy }

    /// The completions of each request; `requests[i]` asks `questions[i]`.
    ///
    /// - Parameter lastIsGreedy: Whether the last completion of each request is the greedy one.
    package func completions(
        of requests: [SamplingRequest], asking questions: [Question], options: SamplingOptions, lastIsGreedy: Bool = false,
        by policy: any Policy
    ) async throws -> [[Completion]] {
        var allowed: [[TokenID]] = []
        switch space {
        case .open: break
        case .labels(let labels): allowed = try labels.map { try policy.turn(saying: $0) }
        case .ranking: return try await ranked(requests, asking: questions, by: policy)
        }
        // Samples stay on-policy, and a grammar has no room for thoughts or for a response that ends at a stop string.
        guard let shape, space == .open, lastIsGreedy || options.temperature == 0, options.stopStrings.isEmpty, !policy.opensThoughts,
            let guided = policy as? any GrammarPolicy
        else { return try await Self.completions(of: requests, options: options, allowed: allowed, lastIsGreedy: lastIsGreedy, by: policy) }
        let grammar = shape.grammar()
        if expectsMalformed && options.temperature == 0 {
            return try await guided.sample(requests, options: options, following: requests.map { _ in TextConstraint(grammar) })
        }
        let groups = try await Self.completions(of: requests, options: options, allowed: [], lastIsGreedy: lastIsGreedy, by: policy)
        return try await Self.conforming(groups, to: grammar, requests: requests, options: options, by: guided)
    }

    /// The probability of each label as the response to each prompt, given that the response is one of them.
    package static func probabilities(of labels: [String], after prompts: [[TokenID]], by policy: any Policy) async throws -> [[Double]] {
        let responses = try labels.map { try policy.turn(saying: $0) }
        return try await scored(prompts.map { ($0, responses) }, by: policy).map { candidates -> [Double] in
            let logprobs: [Double] = candidates.map { $0.logprobs.sum }
            let largest = logprobs.max() ?? 0
            let weights: [Double] = logprobs.map { exp($0 - largest) }
            let total = weights.reduce(0, +)
            return weights.map { $0 / total }
        }
    }

    /// Decodes again, under the grammar, each greedy completion that breaks it; the others would come out the same.
    private static func conforming(
        _ groups: [[Completion]], to grammar: TextGrammar, requests: [SamplingRequest], options: SamplingOptions,
        by policy: any GrammarPolicy
    ) async throws -> [[Completion]] {
        let start = TextGrammar.Position(in: grammar)
        let strays = groups.indices.filter { index in
            guard let greedy = groups[index].last, greedy.missing == nil else { return false }
            var position = start
            let isPrefix = Retraction.resolved(policy.decode(greedy.tokens)).withoutOuterSpace.utf8.allSatisfy { position.take($0) }
            return !isPrefix || !position.canEnd && greedy.stopReason != .length
        }
        guard !strays.isEmpty else { return groups }
        let again = try await policy.sample(
            strays.map { SamplingRequest(prompt: requests[$0].prompt, count: 1, key: requests[$0].key) },
            options: .greedy(maximumTokens: options.maximumTokens), following: strays.map { _ in TextConstraint(grammar) })
        var mended = groups
        for (index, group) in zip(strays, again) {
            let first = options.temperature == 0 ? 0 : groups[index].count - 1
            for member in first..<groups[index].count { mended[index][member] = group[0] }
        }
        return mended
    }

    /// As `ConstrainedPolicy.sample`, for any policy.
    package static func completions(
        of requests: [SamplingRequest], options: SamplingOptions, allowed: [[TokenID]], lastIsGreedy: Bool, by policy: any Policy
    ) async throws -> [[Completion]] {
        if let policy = policy as? any ConstrainedPolicy {
            return try await policy.sample(requests, options: options, allowed: allowed, lastIsGreedy: lastIsGreedy)
        }
        guard lastIsGreedy else { return try await Self.rescored(requests, options: options, allowed: allowed, by: policy) }
        let sampled = requests.map { SamplingRequest(prompt: $0.prompt, count: $0.count - 1, key: $0.key) }
        let single = requests.map { SamplingRequest(prompt: $0.prompt, count: 1, key: $0.key) }
        let samples = try await Self.rescored(sampled, options: options, allowed: allowed, by: policy)
        let greedy = try await Self.rescored(single, options: .greedy(maximumTokens: options.maximumTokens), allowed: allowed, by: policy)
        return zip(samples, greedy).map { $0 + $1 }
    }

    /// Samples without constraints, then replaces each disallowed completion by an allowed one, drawn according to their logprobs.
    private static func rescored(
        _ requests: [SamplingRequest], options: SamplingOptions, allowed: [[TokenID]], by policy: any Policy
    ) async throws -> [[Completion]] {
        var groups = try await policy.sample(requests, options: options)
        let known = Set(allowed)
        let strays = known.isEmpty ? [] : groups.indices.filter { !groups[$0].allSatisfy { known.contains($0.tokens) } }
        guard !strays.isEmpty else { return groups }
        let scored = try await scored(strays.map { (requests[$0].prompt, allowed) }, by: policy)
        for (index, candidates) in zip(strays, scored) {
            for member in groups[index].indices where !known.contains(groups[index][member].tokens) {
                // The Gumbel-max trick draws from the softmax of the logprobs; at temperature 0 it takes the largest.
                var generator = requests[index].key("label", member).generator
                let keys = candidates.map { $0.logprobs.sum - Double(options.temperature) * log(-log(max(generator.uniform(), 1e-300))) }
                groups[index][member] = candidates[keys.indices.max { keys[$0] < keys[$1] } ?? 0]
            }
        }
        return groups
    }

    private func ranked(_ requests: [SamplingRequest], asking questions: [Question], by policy: any Policy) async throws -> [[Completion]] {
        let offered = try zip(requests, questions).map { request, question in
            (request.prompt, try choices(question).map { try policy.turn(saying: $0, to: question) })
        }
        return zip(requests, try await Self.scored(offered, by: policy)).map { request, candidates in
            let best = candidates.max { $0.logprobs.sum / Double($0.tokens.count) < $1.logprobs.sum / Double($1.tokens.count) }
            return Array(repeating: best ?? .missing("the question offers no choices"), count: request.count)
        }
    }

    /// Given responses to each prompt as completions, with their logprobs.
    private static func scored(
        _ offered: [(prompt: [TokenID], responses: [[TokenID]])], by policy: any Policy
    ) async throws -> [[Completion]] {
        let sequences = offered.flatMap { prompt, responses in responses.map { ScoredSequence(context: prompt, targets: $0) } }
        var logprobs = try await policy.logprobs(of: sequences)[...]
        return offered.map { _, responses in
            defer { logprobs = logprobs.dropFirst(responses.count) }
            return zip(responses, logprobs).map {
                Completion(tokens: $0, logprobs: $1, drawnLogprobs: Logprobs([]), stopReason: .endOfText)
            }
        }
    }
}
