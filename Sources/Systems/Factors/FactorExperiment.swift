package import Autodidact
import Randomness
import Texts

/// An experiment that asks the same problems at each level of some factors, one factor at a time.
///
/// Each condition has draws of its own, so that a level without an effect is exchangeable with its control and the tests are exact.
package struct FactorExperiment: Sendable {
    /// The samples of each problem and condition unless another number is named.
    package static let defaultSamples = 2

    private let family: any TaskFamily
    private let problems: [Problem]
    private let hints: [AnswerHints]
    private let key: SeedTree
    /// The prompts that are asked; the unchanged one is among them if a factor has no control.
    private var conditions: [(name: String, level: PromptFactor.Level)] = []
    private var pairs: [(factor: String, level: Int, control: Int)] = []

    /// The result of an experiment.
    package struct Result: Sendable {
        /// One contrast for each level that is no control, in the order of the factors.
        package let contrasts: [FactorContrast]
        /// The problems that were asked in all conditions.
        package let problems: Int
        /// The sampled tokens.
        package let tokens: Int
        /// The reason of the first response without a verdict; nil if all have one.
        package let unscorable: String?
    }

    /// An experiment on single-turn problems.
    ///
    /// - Parameter stream: Distinguishes its draws from others on the same problems.
    /// - Throws: `FactorError` if a placeholder has no value for a problem.
    package init(_ factors: [PromptFactor], on problems: [Problem], of family: any TaskFamily, stream: String = "") throws(FactorError) {
        (self.family, self.problems, key) = (family, problems, SeedTree(root: 0x66_6163_746F_7273)(named: stream))
        let isHinted = factors.flatMap(\.levels).contains { $0.uses(.answer) || $0.uses(.wrong) }
        hints = isHinted ? AnswerHints.of(problems, in: family, key: key("wrong")) : problems.map { _ in AnswerHints() }
        for factor in factors {
            let first = conditions.count
            for level in factor.levels {
                try check(level, of: factor)
                conditions.append((JSONNode.array([.string(factor.name), .string(level.name)]).text, level))
            }
            let own = factor.levels.firstIndex { $0.name == PromptFactor.controlName }.map { first + $0 }
            if own == nil && !conditions.contains(where: \.name.isEmpty) { conditions.append(("", PromptFactor.Level("unchanged"))) }
            guard let control = own ?? conditions.firstIndex(where: \.name.isEmpty) else { preconditionFailure("there is no control") }
            pairs += (first..<first + factor.levels.count).filter { $0 != control }.map { (factor.name, $0, control) }
        }
    }

    /// Samples and judges all conditions, block by block of problems.
    ///
    /// - Parameters:
    ///   - samples: The samples of each problem and condition, an even number.
    ///   - isGrowing, isEnd: As in `Evaluator.evaluate`.
    /// - Throws: The errors of `Evaluator.evaluate`.
    package func run(
        by policy: any Policy, samples: Int, options: SamplingOptions, meter: PhaseMeter, isGrowing: Bool = false,
        endingWhere isEnd: (@Sendable (any Error) -> Bool)? = nil, events: (LoopEvent) -> Void = { _ in }
    ) async throws -> Result {
        precondition(samples > 0 && samples.isMultiple(of: 2), "\(samples) samples have no halves")
        let verifier = OriginalVerifier(
            verifier: family.verifier, problems: Dictionary(problems.map { ($0.id, $0) }) { first, _ in first })
        let rollouts = Rollouts(
            policy: policy, environment: { SingleTurnEnvironment(problem: $0, verifier: verifier) }, maximumTurns: 1, meter: meter,
            sampling: .evaluate, verifying: .evaluate, decoding: Decoding(of: family))
        var responses_C = conditions.map { _ in [[FactorContrast.Response]?]() }
        var (limit, done, tokens, unscorable) = (UnscorableLimit(), 0, 0, String?.none)
        try await BlockwiseWork.forEach(of: problems.count, isGrowing: isGrowing, endingWhere: isEnd) { block in
            var finished: [[[FactorContrast.Response]?]] = []
            for (name, level) in conditions {
                let groups = try await rollouts.episodes(
                    on: block.map { level.applied(to: problems[$0], hints: hints[$0]) },
                    origins: block.map { RolloutOrigin(weightsHash: "", key: key("sample")(named: name)(named: problems[$0].id)) },
                    count: samples, options: options
                ) { groups in
                    try family.verifier.confirm()
                    try limit.count(groups.joined())
                    (done, tokens) = (done + groups.count * samples, groups.joined().reduce(tokens) { $0 + $1.sampledTokens })
                    events(.progress(phase: .evaluate, done: done, total: problems.count * conditions.count * samples, tokens: tokens))
                }
                unscorable = unscorable ?? groups.joined().first { $0.verdict.reward == nil }?.verdict.feedback
                finished.append(zip(groups, problems[block]).map { responses(in: $0, to: $1.question) })
            }
            responses_C = zip(responses_C, finished).map { $0 + $1 }
        }
        try limit.finishEvaluation()
        let contrasts = try pairs.map { factor, level, control in
            try FactorContrast(
                factor: factor, level: conditions[level].level.name, control: conditions[control].level.name,
                treated_P: responses_C[level], controls_P: responses_C[control])
        }
        return Result(contrasts: contrasts, problems: responses_C.first?.count ?? 0, tokens: tokens, unscorable: unscorable)
    }

    /// The responses of a group; nil if one of them has no verdict.
    private func responses(in group: [Episode], to question: Question) -> [FactorContrast.Response]? {
        if group.contains(where: { $0.verdict.reward == nil }) { return nil }
        return group.map {
            FactorContrast.Response(
                answer: family.answer(in: $0.response, to: question), isCorrect: $0.verdict.isCorrect, isCutOff: $0.stopReason == .length)
        }
    }

    private func check(_ level: PromptFactor.Level, of factor: PromptFactor) throws(FactorError) {
        let place = "'\(factor.name.shown).\(level.name.shown)'"
        if level.uses(.answer) || level.uses(.wrong), let index = hints.firstIndex(where: { $0.right == nil }) {
            throw FactorError(
                "\(place) has a placeholder, and the task states no answer to '\(problems[index].prompt.collapsingSpace.shown)'; "
                    + "use rows with answers, or remove the placeholder")
        }
        if level.uses(.wrong) && hints.contains(where: { $0.wrong == nil }) {
            throw FactorError("\(place) has {wrong}, and all problems have the same answer; use more problems, or write the wrong answer")
        }
    }
}

/// A verifier that judges by the unchanged problem, so that a level cannot sway a judge or alter the rules that a prompt shows.
private struct OriginalVerifier: Verifier {
    let verifier: any Verifier
    let problems: [Problem.ID: Problem]

    var version: String { verifier.version }

    func verdict(on response: String, for problem: Problem) async -> Verdict {
        guard let original = problems[problem.id] else { preconditionFailure("problem \(problem.id) is not part of the experiment") }
        return await verifier.verdict(on: response, for: original)
    }
}
