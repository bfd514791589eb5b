/// The overlap of two multisets, from which F1 is computed.
struct MatchCounts {
    let matched: Int
    let stated: Int
    let expected: Int

    init<Item: Hashable>(_ stated: [Item], expected: [Item]) {
        var unmatched = [Item: Int](minimumCapacity: expected.count)
        for item in expected { unmatched[item, default: 0] += 1 }
        var matched = 0
        for item in stated {
            guard let count = unmatched[item], count > 0 else { continue }
            unmatched[item] = count - 1
            matched += 1
        }
        self.matched = matched
        self.stated = stated.count
        self.expected = expected.count
    }

    /// The matched, stated and expected items.
    var statistics: [Double] { [Double(matched), Double(stated), Double(expected)] }

    var isExact: Bool { matched == stated && matched == expected }

    var f1: Double { Self.f1(of: statistics) }

    /// The F1 of summed statistics, 0…1; 1 if nothing is stated or expected.
    static func f1(of sums: [Double]) -> Double {
        let items = sums[1] + sums[2]
        return items > 0 ? 2 * sums[0] / items : 1
    }
}
