import Reports

/// A way of learning a job, which competes with others within an improvement's budget.
///
/// A contender that learns before the last one needs only `learn` and `finalist`.
protocol Contender {
    /// The run of its best language model; nil if it has none.
    var runID: String? { get }

    /// Learns within its part of the budget, or continues after a stop, and returns the reason why it has ended.
    func learn() async throws -> String

    /// Its best model, ready to answer; nil if it has none.
    ///
    /// - Parameter began: The time on the improvement's clock at which all contenders had finished learning.
    func finalist(began: Double) async throws -> Finalist?

    /// Gives up its finalist, which has lost a duel; returns false if the user's preference keeps it in the lead.
    func concede(_ duel: Duel, to rival: String) throws -> Bool

    /// Adds its own figures to the result of the test.
    func complete(_ result: inout ImprovementResult, of measured: FinalTest.Measurement) async throws
}

extension Contender {
    var runID: String? { nil }
    func concede(_ duel: Duel, to rival: String) -> Bool { true }
    func complete(_ result: inout ImprovementResult, of measured: FinalTest.Measurement) {}
}

/// The contender that learns last, which holds the model that the improvement began with, and the rest of the budget.
protocol LastContender: Contender {
    /// The start and the budget for the test of the winner, whose contender may be another.
    func conditions(ofTestOf winner: Finalist, hasWonDuel: Bool) async throws -> FinalTest.Conditions
}
