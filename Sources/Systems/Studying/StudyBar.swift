import Autodidact

/// The condition that a criterion sets on a figure's 95 % interval.
public enum StudyBar: Sendable, Hashable {
    /// An effect: the interval lies above the bound, and the estimate exceeds the bound by the smallest effect.
    case above(Double)
    /// A tolerated loss: the interval's lower end lies above the bound.
    case atLeast(Double)
    /// A ceiling: the interval's upper end lies below the bound.
    case below(Double)
    /// Equivalence: the interval lies within ± the margin.
    case within(Double)
    /// The absence of an effect: the interval's upper end lies below the smallest effect.
    case noEffect

    /// Whether an estimate meets the bar, and whether its interval includes a value that would.
    func test(_ estimate: Estimate, smallestEffect: Double) -> (holds: Bool, leavesRoom: Bool) {
        switch self {
        case .above(let bound):
            // Shares are ratios of counts, so an effect of exactly the smallest size must not fail by rounding.
            let least = bound + smallestEffect - 1e-12
            return (estimate.low > bound && estimate.value >= least, estimate.high >= least)
        case .atLeast(let bound): return (estimate.low > bound, estimate.high > bound)
        case .below(let bound): return (estimate.high < bound, estimate.low < bound)
        case .within(let margin):
            return (estimate.low >= -margin && estimate.high <= margin, estimate.high >= -margin && estimate.low <= margin)
        case .noEffect: return (estimate.high < smallestEffect, estimate.low < smallestEffect)
        }
    }

    /// Whether the bar asks for an effect.
    var isEffect: Bool { if case .above = self { true } else { false } }

    /// The bar as the predicate of a sentence whose subject is the interval.
    var text: String {
        switch self {
        case .above(let bound): "lies above \(bound == 0 ? "0" : "\(bound)"), and the estimate by at least the smallest effect"
        case .atLeast(let bound): "lies above \(bound == 0 ? "0" : "\(bound)")"
        case .below(let bound): "lies below \(bound)"
        case .within(let margin): "lies within ±\(margin)"
        case .noEffect: "lies below the smallest effect"
        }
    }
}
