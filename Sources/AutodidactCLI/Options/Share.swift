import ArgumentParser
import Improvement

/// The value of `--sure`.
enum Share {
    @Sendable static func read(_ text: String) throws -> Double {
        guard let share = ImprovementRequest.share(in: text) else { throw ValidationError("write a percentage, such as 97%") }
        return share
    }
}
