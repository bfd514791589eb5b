/// The arithmetic from the contestants' measured costs to the tokens and test rows that fit a time.
struct ComparisonBudget {
    /// The costs of a contestant, as its pilot measured them.
    struct Demand: Sendable {
        /// The fewest tokens with which it works: once, and for each test row.
        var tokens: Double
        var tokensPerRow = 0.0
        /// Whether it can use more tokens than those.
        var isScalable = true
        var secondsPerToken: Double
        /// The greedy responses to each test row that come on top of its tokens; 0 for a solver.
        var responsesPerRow = 0.0
        /// The seconds of a solver for a row at its default number of attempts.
        var usualSecondsPerRow = 0.0
        /// The seconds that it takes whatever the tokens and rows: those of a predictor's search.
        var fixedSeconds = 0.0

        func leastTokens(rows: Int) -> Double { tokens + tokensPerRow * Double(rows) }
    }

    let demands: [Demand]
    /// The seconds of a greedy response of the base.
    var secondsPerResponse: Double

    static let fewestRows = 12, mostRows = 1_000
    /// The share of the time limit that is planned; the rest is for costs that the pilots underestimate.
    static let plannedShare = 0.9
    /// The share of the time that goes into testing if recipes are trained.
    private static let testShare = 0.35

    var fixedSeconds: Double { demands.reduce(0) { $0 + $1.fixedSeconds } }

    /// The share of the planned time that each predictor gets among so many contestants; the base model and the pilots take one too.
    static func predictorShare(among contestants: Int) -> Double { 1 / Double(contestants + 1) }

    /// The fewest tokens with which all contestants work.
    func leastTokens(rows: Int) -> Int { Int((demands.map { $0.leastTokens(rows: rows) }.max() ?? 0).rounded(.up)) }

    /// The seconds of a contestant's test, beyond those of its tokens.
    func testSeconds(of demand: Demand, rows: Int) -> Double { demand.responsesPerRow * Double(rows) * secondsPerResponse }

    /// The seconds of a contestant, its test included.
    func seconds(of demand: Demand, tokens: Int, rows: Int) -> Double {
        let spent = demand.isScalable ? Double(tokens) : demand.leastTokens(rows: rows)
        return spent * demand.secondsPerToken + demand.fixedSeconds + testSeconds(of: demand, rows: rows)
    }

    /// The seconds of the base and all contestants with the fewest tokens.
    func leastSeconds(rows: Int) -> Double { seconds(tokens: leastTokens(rows: rows), rows: rows) }

    /// The number of test rows for a time, within a range.
    func rows(within seconds: Double, among range: ClosedRange<Int>) -> Int {
        let responses = demands.reduce(1) { $0 + $1.responsesPerRow }
        let greedy = responses * secondsPerResponse / (responses > 1 ? Self.testShare : 1)
        let affordable = (seconds - fixedSeconds) / max(1e-9, demands.reduce(greedy) { $0 + $1.usualSecondsPerRow })
        var rows = Int(max(Double(range.lowerBound), min(Double(range.upperBound), affordable)))
        while rows > range.lowerBound && leastSeconds(rows: rows) > seconds { rows -= 1 }
        return rows
    }

    /// The tokens of each contestant that fill a time, at least the fewest.
    func tokens(within seconds: Double, rows: Int) -> Int {
        let (least, pace) = (leastTokens(rows: rows), demands.filter(\.isScalable).reduce(0) { $0 + $1.secondsPerToken })
        guard pace > 0 else { return least }
        return max(least, Int(min(Double(CompareRequest.tokenRange.upperBound), (seconds - self.seconds(tokens: 0, rows: rows)) / pace)))
    }

    private func seconds(tokens: Int, rows: Int) -> Double {
        demands.reduce(Double(rows) * secondsPerResponse) { $0 + seconds(of: $1, tokens: tokens, rows: rows) }
    }
}
