/// A rule for the number of children that a node may have.
public struct SearchWidth: Sendable {
    /// The maximum number of children added in one visit; a larger number gives wider batches but a less selective search.
    public let childrenPerVisit: Int
    /// The allowed number of children, given the statistics of a node and its children; the tree never lowers it.
    let allowed: @Sendable (_ node: NodeStatistics, _ children: [NodeStatistics]) -> Int

    /// Creates a custom rule.
    public init(
        childrenPerVisit: Int = 1, allowed: @escaping @Sendable (_ node: NodeStatistics, _ children: [NodeStatistics]) -> Int
    ) {
        precondition(childrenPerVisit > 0, "a visit makes at least one child, not \(childrenPerVisit)")
        self.childrenPerVisit = childrenPerVisit
        self.allowed = allowed
    }

    /// The same width for every node, with an optional different width for the root.
    public static func fixed(_ children: Int, root: Int? = nil, childrenPerVisit: Int = 1) -> SearchWidth {
        SearchWidth(childrenPerVisit: childrenPerVisit) { node, _ in node.depth == 0 ? root ?? children : children }
    }

    /// The measure of importance that widens a node.
    public enum Importance: String, Sendable, Hashable, Codable, CaseIterable {
        /// max |v(child) − v(s)| by the value critic (AlphaLLM, arXiv:2404.12253).
        case criticValues = "critic-values"
        /// max |q(child) − mean q| over the children (the paper's released code).
        case returns
    }

    /// Importance-weighted width: ⌊α I(s)⌋ within bounds (AlphaLLM, arXiv:2404.12253).
    ///
    /// Children that were not evaluated do not count; without two values to compare the importance is 0.
    /// - Parameters:
    ///   - alpha: Children for each unit of importance; the released code has 2, on values that spread wider than [0, 1].
    ///   - minimum: The number of children that every node is allowed.
    ///   - maximum: The maximum number of children of a node other than the root.
    ///   - rootMaximum: The maximum number of children of the root.
    ///   - importance: The measure of importance that widens a node.
    ///   - childrenPerVisit: The maximum number of children added in one visit.
    public static func adaptive(
        alpha: Double, minimum: Int, maximum: Int, rootMaximum: Int? = nil, importance: Importance = .criticValues,
        childrenPerVisit: Int = 1
    ) -> SearchWidth {
        precondition(minimum > 0 && maximum >= minimum, "invalid range of widths: \(minimum) to \(maximum)")
        precondition(rootMaximum ?? maximum >= minimum, "invalid range of the root's widths: \(minimum) to \(rootMaximum ?? 0)")
        return SearchWidth(childrenPerVisit: childrenPerVisit) { node, children in
            let most = node.depth == 0 ? rootMaximum ?? maximum : maximum
            let wanted = alpha * importance.of(node, children)
            return wanted >= Double(most) ? most : max(minimum, Int(wanted))
        }
    }
}

extension SearchWidth.Importance {
    /// I(s) ≥ 0, in the unit of the values.
    func of(_ node: NodeStatistics, _ children: [NodeStatistics]) -> Double {
        switch self {
        case .criticValues:
            guard let own = node.criticValue else { return 0 }
            return children.compactMap(\.criticValue).map { abs($0 - own) }.max() ?? 0
        case .returns:
            let values = children.filter { $0.visits > 0 }.map(\.value)
            let mean = values.reduce(0, +) / Double(max(1, values.count))
            return values.map { abs($0 - mean) }.max() ?? 0
        }
    }
}
