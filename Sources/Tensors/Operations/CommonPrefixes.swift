extension Sequence<Int32> {
    /// How many tokens it begins with that another sequence begins with too.
    package func commonPrefixCount(with other: some Sequence<Int32>) -> Int {
        var count = 0
        for (one, another) in zip(self, other) {
            guard one == another else { break }
            count += 1
        }
        return count
    }
}

extension [[Int32]] {
    /// The places of the sequences in lexicographic order, each with the length of the prefix that it shares with its predecessor.
    ///
    /// No earlier sequence in this order shares a longer one.
    package var prefixOrder: [(place: Int, shared: Int)] {
        let order: [Int] = indices.sorted { self[$0].lexicographicallyPrecedes(self[$1]) }
        let shared: [Int] = zip(order, order.dropFirst()).map { self[$0].commonPrefixCount(with: self[$1]) }
        return zip(order, [0] + shared).map { (place: $0, shared: $1) }
    }
}
