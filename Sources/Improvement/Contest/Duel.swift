import Autodidact
import Composition
import Reports

/// The answers of a slow challenger and of the quick leader to the same held-out rows: as many as it takes to tell them apart.
struct Duel {
    private(set) var challenger: [Episode]
    private(set) var leader: [Episode] = []
    /// The challenger's lead in the job's measure, with its two-sided p-value.
    private(set) var comparison = (lead: 0.0, pValue: 1.0)
    /// The number of all held-out rows.
    let heldOut: Int
    let scoring: JobScoring

    /// The rows that are answered however short the time is.
    private static let fewestRows = 16
    /// The held-out rows on which any lead of the challenger counts.
    private static let enoughRows = 200
    /// The p-value below which more rows would not change the outcome.
    private static let clearLevel = 0.01

    /// Doubles the answered rows until the difference is clear, or the challenger has used up its seconds.
    ///
    /// - Parameters:
    ///   - known: The challenger's answer to a problem, if a gate has asked for it.
    ///   - cache: Keeps the leader's answers from one duel to the next.
    init(
        _ model: GreedyAnswers, known: (Problem) -> Episode?, against rival: Finalist, seconds: Double, cache: EvaluationCache,
        in open: OpenImprovement
    ) async throws {
        let problems = try model.problems(.heldOut, atMost: CountLimits.items)
        let rivalAnswers = await rival.answers.keeping(in: cache, as: rival.identity)
        heldOut = problems.count
        scoring = JobScoring(open.record.header)
        challenger = problems.prefix { known($0) != nil }.compactMap(known)
        var asked = 0
        var spent = 0.0
        var next = max(0, Self.fewestRows - challenger.count)
        repeat {
            let block = Array(problems.dropFirst(challenger.count).prefix(next))
            if !block.isEmpty {
                let began = open.watch.seconds
                asked += block.count { model.known($0) == nil }
                challenger += try await model.episodes(on: block)
                spent += open.watch.seconds - began
            }
            if leader.count < challenger.count {
                leader += try await rivalAnswers.episodes(on: Array(problems[leader.count..<challenger.count]))
            }
            comparison = scoring.comparison(of: challenger, with: leader)
            let affordable: Double = asked == 0 ? Double(Self.fewestRows) : (seconds - spent) * Double(asked) / max(spent, 1e-9)
            next = seconds > spent ? Int(min(affordable, Double(challenger.count))) : 0
        } while challenger.count < problems.count && next >= 4 && comparison.pValue >= Self.clearLevel
    }

    /// Whether the challenger takes the lead; `base` gives the base model's answer to a problem, if a gate has asked for it.
    func isWon(base: (Problem) -> Episode?) -> Bool {
        let shared = leader.filter { base($0.problem) != nil }
        let isBehindBase = !shared.isEmpty && scoring.value(of: shared) < scoring.value(of: shared.compactMap { base($0.problem) })
        return Self.displaces(
            lead: comparison.lead, pValue: comparison.pValue, n: challenger.count, of: heldOut, isBehindBase: isBehindBase)
    }

    /// Whether a challenger replaces the leader, if it has this lead on `n` of all held-out rows.
    ///
    /// Any lead is enough over a leader that is behind the base model.
    static func displaces(lead: Double, pValue: Double, n: Int, of all: Int, isBehindBase: Bool = false) -> Bool {
        lead > 1e-9 && (isBehindBase || n >= min(all, enoughRows) || pValue < 0.05)
    }
}
