import Foundation

/// The range and notation of a job's scores.
struct ScoreForm: Sendable, Hashable, Codable {
    let range: ClosedRange<Double>
    private let decimals: Int
    private let hasDecimalComma: Bool

    /// The form of the rows' scores; nil if they have none.
    init?(_ rows: [Job.Row]) {
        let references = rows.compactMap(\.reference)
        let scores = references.compactMap { ScoreVerifier.number(in: $0) }
        guard let low = scores.min(), let high = scores.max() else { return nil }
        // A few given means with endless decimals do not make a prediction more precise than a ten-thousandth of the range.
        let meaningful = high > low ? max(0, 4 - Int(log10(high - low).rounded(.down))) : 12
        decimals = min(12, meaningful, references.map { ScoreVerifier.decimals(of: $0) }.max() ?? 0)
        hasDecimalComma = rows.contains { row in
            guard let written = row.response, let reference = row.reference else { return false }
            return written.contains(",") && !written.contains(".") && reference.contains(".")
        }
        range = low...high
    }

    /// Whether a decoded form rounds its scores without overflow.
    var isConsistent: Bool { (0...12).contains(decimals) && range.lowerBound > -1e200 && range.upperBound < 1e200 }

    /// A score within the range, with no more decimals than the given ones.
    func response(for score: Double) -> String {
        let scale = pow(10, Double(decimals))
        let clamped = min(max(score, range.lowerBound), range.upperBound)
        let shortest = "\((clamped * scale).rounded() / scale)"
        let text = ExactNumber(shortest)?.text ?? shortest
        guard hasDecimalComma else { return text }
        // Three digits after a comma would be read as thousands.
        return text.replacing(".", with: ",") + (ScoreVerifier.decimals(of: text) == 3 ? "0" : "")
    }
}
