/// The choice among the checkpoints of one fine-tuning: the last, unless it has overfitted.
///
/// An earlier checkpoint lacks the end of the learning rate's decay, so noise must not end the training.
struct EarlyStopping {
    /// A model after so many optimiser steps, with its results on the validation rows.
    struct Checkpoint {
        let steps: Int
        let entry: Leaderboard.Entry
        let result: Leaderboard.Candidate
    }

    /// The checkpoint to keep; nil before the first.
    private(set) var chosen: Checkpoint?
    /// Whether the last checkpoint was worse than an earlier one, which is then chosen.
    private(set) var hasOverfitted = false
    /// The checkpoint with the lowest validation loss.
    private var lowest: Checkpoint?

    /// Validates the next checkpoint.
    mutating func add(_ entry: Leaderboard.Entry, afterSteps steps: Int, on board: Leaderboard) throws {
        let latest = Checkpoint(steps: steps, entry: entry, result: try board.candidate(of: [entry]))
        if let earlier = lowest?.result {
            hasOverfitted = Self.hasRisen(from: earlier.losses, to: latest.result.losses) && !board.prefers(latest.result, to: earlier)
        }
        if latest.result.loss < lowest?.result.loss ?? .infinity { lowest = latest }
        chosen = hasOverfitted ? lowest : latest
    }

    /// Whether the mean loss of the same rows has risen by more than two standard errors.
    private static func hasRisen(from earlier: [Double], to later: [Double]) -> Bool {
        let rises: [Double] = zip(later, earlier).map { $0 - $1 }
        let count = Double(rises.count)
        let mean: Double = rises.reduce(0, +) / count
        let squares: Double = rises.reduce(0) { $0 + ($1 - mean) * ($1 - mean) }
        return mean > 2 * (squares / (count * (count - 1))).squareRoot()
    }
}
