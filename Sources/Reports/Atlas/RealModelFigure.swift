import Autodidact

/// The result of a system on a real model and public rows, as `Scripts/bench-candidates` records it.
package struct RealModelFigure: CardResult, Hashable, Decodable {
    /// Another method at the same cost, with the system's lead over it and the ends of that lead's 95 % interval, in points.
    struct Rival: Sendable, Hashable, Decodable {
        /// The method, in Markdown.
        let name: String
        let accuracy: Double
        let lead: Double
        let low: Double
        let high: Double
    }

    package let system: String
    /// The recipe or solver, with the settings that were measured.
    private let variant: String
    private let model: String
    /// The rows, and the cost of each method, in words.
    private let data: String
    private let cost: String
    /// `validation` or `test`.
    private let split: String
    private let n: Int
    private let seeds: Int
    /// The accuracy in per cent.
    private let accuracy: Double
    /// The system's baseline.
    private let baseline: Rival
    /// A method that is none of the published systems.
    private let plain: Rival

    /// The path of the record, relative to the folder of the Atlas.
    package static let file = "use/candidates.json"

    package var section: String {
        """
        ## Result on a real model

        With \(model), `\(variant)` reached \(Figures.fixed(accuracy, 1)) % on \(data). Each method had \(cost). The figures are \
        from \(n) \(split) rows and \(counted(seeds, "seed")), with 95 % intervals \
        ([method](../docs/background/measuring-self-teaching.md#published-systems)).

        - The system \(baseline.outcome) its baseline, \(baseline.figures).
        - It \(plain.outcome) the best plain method, \(plain.figures).
        """
    }
}

extension RealModelFigure.Rival {
    fileprivate var outcome: String { low > 0 ? "**leads**" : high < 0 ? "**loses to**" : "is within the noise of" }

    fileprivate var figures: String {
        let interval = "[\(Figures.fixed(low, 1)), \(Figures.fixed(high, 1))]"
        return "\(name): \(Figures.signed(lead / 100)) points \(interval) against \(Figures.fixed(accuracy, 1)) %"
    }
}
