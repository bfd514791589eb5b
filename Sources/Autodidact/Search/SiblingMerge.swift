/// A rule that resamples options too similar to a sibling, and finally accepts the most distant (AlphaLLM, arXiv:2404.12253).
///
/// An option at distance 0 from a sibling is a duplicate, and never becomes a node.
public struct SiblingMerge<State: Sendable>: Sendable {
    /// The distance from all siblings at which an option is accepted immediately.
    public let minimumDistance: Double
    /// How often an option that is too near may be drawn again.
    public let resamples: Int
    /// The distance of two siblings, such as the edit distance of their last steps; 0 if they are the same.
    let distance: @Sendable (State, State) -> Double

    /// A rule; the released code has a distance of 20 characters and 5 resamples.
    public init(minimumDistance: Double, resamples: Int, distance: @escaping @Sendable (State, State) -> Double) {
        precondition(resamples >= 0, "the number of resamples must not be negative, but is \(resamples)")
        self.minimumDistance = minimumDistance
        self.resamples = resamples
        self.distance = distance
    }

    /// A rule that merges only options with equal keys, such as their last step.
    package static func equal<Key: Equatable & Sendable>(resamples: Int = 0, in key: @escaping @Sendable (State) -> Key) -> SiblingMerge {
        SiblingMerge(minimumDistance: 1, resamples: resamples) { key($0) == key($1) ? 0 : 1 }
    }

    /// How far an option is from the nearest of several siblings; infinity if there are none.
    func distance(from option: SearchOption<State>, to siblings: [State]) -> Double {
        siblings.reduce(.infinity) { min($0, distance(option.state, $1)) }
    }
}

/// The accepted and rejected options of one visit to a node.
struct OptionIntake<State: Sendable>: Sendable {
    private let merge: SiblingMerge<State>?
    private let wanted: Int
    private var siblings: [State]
    private var spare: [SearchOption<State>] = []
    /// The accepted options in the order drawn, followed by the fallbacks.
    private(set) var taken: [SearchOption<State>] = []
    /// How many options were drawn.
    private(set) var draws = 0

    init(siblings: [State], wanted: Int, merge: SiblingMerge<State>?) {
        self.siblings = siblings
        self.wanted = wanted
        self.merge = merge
    }

    /// How many options are still wanted.
    var missing: Int { wanted - taken.count }

    /// The tokens of the rejected options.
    var rejectedTokens: Int { spare.reduce(0) { $0 + $1.tokens } }

    /// Counts the requested draws, and accepts each returned option that is far enough from its siblings.
    mutating func offer(_ options: [SearchOption<State>], asked: Int) {
        draws += asked
        for option in options {
            if let merge, merge.distance(from: option, to: siblings) < merge.minimumDistance {
                spare.append(option)
            } else {
                take(option)
            }
        }
    }

    /// Fills the remaining places with the most distant rejected options, taking the first drawn on ties.
    mutating func makeDo() {
        guard let merge else { return }
        while missing > 0 {
            var best: (index: Int, distance: Double)?
            for (index, option) in spare.enumerated() {
                let distance = merge.distance(from: option, to: siblings)
                if distance > best?.distance ?? 0 { best = (index, distance) }
            }
            guard let best else { return }
            take(spare.remove(at: best.index))
        }
    }

    private mutating func take(_ option: SearchOption<State>) {
        siblings.append(option.state)
        taken.append(option)
    }
}
