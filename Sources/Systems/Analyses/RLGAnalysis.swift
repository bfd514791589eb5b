import Autodidact
import Texts

/// Accuracy and KL divergence from the base for mixes of an adapter with its base, paired against the adapter itself (arXiv:2508.21016).
///
/// The paper mixes the velocities of diffusion models; here the logprobs of each token are mixed.
extension RLGStudy: ModelAnalysis {
    var design: AnalysisDesign { AnalysisDesign(problems: 48, samples: 2, guidance: [0, 0.5, 1, 1.5, 2]) }

    func findings(on bench: AnalysisBench) async throws -> AnalysisFindings {
        guard let guidance = bench.guidance else { preconditionFailure("a bench without guidance for a design with it") }
        let base = try guidance.policy(0)
        var mixes: [MeasuredMix] = []
        for weight in Set(guidance.weights + [1]).sorted() {
            bench.announce("sampling at guidance \(weight)")
            mixes.append(try await MeasuredMix(try guidance.policy(weight), weight: weight, base: base, on: bench))
        }
        guard let tuned = mixes.first(where: { $0.weight == 1 }) else { preconditionFailure("the adapter itself was not measured") }
        let others = mixes.filter { $0.weight != 1 }
        let (greedy, sampled) = (AnalysisTable(section: "greedy"), AnalysisTable(section: "sampled at temperature 1"))
        let greedyGains = greedy.differences("against w = 1", others.map { ($0.name, $0.greedy_P, tuned.greedy_P) })
        let sampledGains = sampled.differences("against w = 1", others.map { ($0.name, $0.share_P, tuned.share_P) })
        let divergences = mixes.map { mix in
            sampled.figure(mix.name, "KL from the base, nats", unit: .number, n: mix.logRatio_P.count) {
                let interval = Bootstrap.interval(ofMean: mix.logRatio_P)
                return Estimate(mix.logRatio_P.mean, low: interval.low, high: interval.high)
            }
        }
        var figures = mixes.map { greedy.share($0.name, "right", of: $0.greedy_P.compactMap(\.self)) } + greedyGains
        figures += mixes.map { sampled.share($0.name, "right", of: $0.share_P.compactMap(\.self)) } + sampledGains + divergences
        return AnalysisFindings(
            figures: figures, conclusion: MeasuredMix.advice(greedy: greedyGains, sampled: sampledGains),
            notes: mixes.flatMap { mix in mix.notes.map { "\(mix.name): \($0)" } })
    }
}

/// The results of one mix on each problem.
private struct MeasuredMix {
    let weight: Float
    /// [P], 1 if the greedy response is right; nil if it was not judged.
    let greedy_P: [Double?]
    /// [P], the share of right samples; nil if none was judged.
    let share_P: [Double?]
    /// [P], the mean of log p_mix − log p_base over the mix's own samples, in nats: an unbiased estimate of the KL of a response.
    let logRatio_P: [Double]
    let notes: [String]

    var name: String { "w = " + "\(weight)".replacing(/\.0$/, with: "") }

    init(_ policy: any Policy, weight: Float, base: any Policy, on bench: AnalysisBench) async throws {
        let groups_P = try await bench.responses(by: policy, addsGreedy: true), samples_P = groups_P.map { Array($0.dropLast()) }
        (self.weight, notes) = (weight, bench.notes(on: groups_P))
        greedy_P = groups_P.map { successRate(of: $0.suffix(1).map(\.verdict)) }
        share_P = samples_P.map { successRate(of: $0.map(\.verdict)) }
        if weight == 0 {
            logRatio_P = groups_P.map { _ in 0 }
            return
        }
        // Responses that are limited to labels are not drawn from the mix itself.
        let free_P = bench.family.responseSpace == .open ? samples_P : try await bench.responses(by: policy, isFree: true)
        let sequences = free_P.joined().map { ScoredSequence(context: $0.attempt.prompt, targets: $0.attempt.completion) }
        let work = LongWork("scoring", of: sequences.count, "responses")
        defer { work.end() }
        var underBase = try await base.logprobs(of: sequences)[...]
        logRatio_P = free_P.map { group in group.map { $0.logprob - underBase.removeFirst().sum }.mean }
    }

    /// The consequence for the user of the differences from the adapter itself.
    static func advice(greedy: [AnalysisFigure], sampled: [AnalysisFigure]) -> String {
        guard greedy.contains(where: { $0.estimate != nil }) else { return "There are too few problems to compare weights; use more." }
        func best(_ gains: [AnalysisFigure]) -> String? {
            gains.filter(\.isGain).max { $0.estimate?.value ?? 0 < $1.estimate?.value ?? 0 }?.subject
        }
        if let best = best(greedy) {
            return "Greedy responses are right more often at \(best) than with the adapter alone; confirm this weight on other problems."
        }
        guard let best = best(sampled) else { return "No weight is shown to be better than the adapter alone: keep w = 1." }
        return "Samples are right more often at \(best), as a lower temperature might make them, but greedy responses are not shown to "
            + "be: keep w = 1 unless you sample."
    }
}
