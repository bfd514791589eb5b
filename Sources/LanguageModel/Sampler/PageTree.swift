import Tensors

/// A radix tree from token sequences to the pages that hold their positions, in the order of their last use.
///
/// Each node has the tokens of one page, with the scopes that begin in it; only a leaf may have fewer. Siblings are sorted, so a binary
/// search finds the one that shares most tokens with a sequence, and nothing is hashed. A node always counts as more recently used than its
/// children, so the least recently used one is a leaf.
struct PageTree<Page> {
    private struct Node {
        var tokens = ScopedTokens([])
        var page: Page?
        var parent = 0
        /// In lexicographic order; none is a prefix of another.
        var children: [Int] = []
        /// Its neighbours in the ring of all nodes by last use.
        var older = 0, newer = 0
        /// The round in which it was last used.
        var round = 0
    }

    /// The positions of a page.
    static var pageSize: Int { KVCache.panel }

    /// The first is the root, which has no page, and stands between the newest and the oldest node of the ring.
    private var nodes = [Node()]
    private var vacant: [Int] = []
    private var round = 0

    /// How many pages it holds.
    var count: Int { nodes.count - 1 - vacant.count }

    /// Begins a round: the pages that were used so far may be evicted again.
    mutating func beginRound() { round += 1 }

    /// The longest prefix of some tokens that the tree holds: its length, and its pages, which count as used.
    mutating func match(_ tokens: ScopedTokens) -> (count: Int, pages: [Page]) {
        let (path, count) = path(of: tokens)
        // A page from which the tokens branch off belongs to another sequence, and many such pages would do as well.
        let branchesOff = count < tokens.count && count < path.reduce(0) { $0 + nodes[$1].tokens.count }
        use(path.dropLast(branchesOff ? 1 : 0))
        return (count, path.compactMap { nodes[$0].page })
    }

    /// Whether tokens continue a whole sequence that ends within a page; a shared system prompt does not count.
    func isContinued(by tokens: ScopedTokens) -> Bool {
        let (path, count) = path(of: tokens)
        return count < tokens.count && path.last.map { nodes[$0].tokens.count < Self.pageSize } == true
            && count == path.reduce(0) { $0 + nodes[$1].tokens.count }
    }

    /// Adds the pages of a sequence from page `first` on, except those that it already has; none if an earlier page is missing.
    mutating func insert(_ pages: [Page], from first: Int, of tokens: ScopedTokens) {
        var (path, count) = path(of: tokens)
        guard count < tokens.count && count / Self.pageSize >= first else { return }
        path.removeLast(path.count - count / Self.pageSize)
        for page in pages.dropFirst(path.count - first) {
            let own = tokens.part(from: path.count * Self.pageSize, count: Self.pageSize)
            path.append(add(Node(tokens: own.compacted, page: page, parent: path.last ?? 0)))
        }
        use(path[...])
    }

    /// Removes the least recently used page; false if all were used in this round.
    mutating func evict() -> Bool {
        let oldest = nodes[0].newer
        guard oldest != 0 && nodes[oldest].round < round else { return false }
        remove(oldest)
        return true
    }

    /// The nodes of the longest prefix, and its length.
    private func path(of tokens: ScopedTokens) -> (path: [Int], count: Int) {
        var (path, count) = ([Int](), 0)
        while count == path.count * Self.pageSize && count < tokens.count {
            let (parent, own) = (path.last ?? 0, tokens.part(from: count, count: Self.pageSize))
            let place = place(of: own, under: parent), neighbours = nodes[parent].children.prefix(place + 1).suffix(2)
            let best = neighbours.map { (node: $0, common: nodes[$0].tokens.commonPrefixCount(with: own)) }.max { $0.common < $1.common }
            guard let best, best.common > 0 else { break }
            path.append(best.node)
            count += best.common
        }
        return (path, count)
    }

    /// How many children of a node precede some tokens.
    private func place(of tokens: ScopedTokens, under parent: Int) -> Int {
        var (low, high) = (0, nodes[parent].children.count)
        while low < high {
            let middle = (low + high) / 2
            if nodes[nodes[parent].children[middle]].tokens.precedes(tokens) { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// Adds a leaf, in place of a shorter sibling that it extends; `use` must follow.
    private mutating func add(_ node: Node) -> Int {
        var place = place(of: node.tokens, under: node.parent)
        if place > 0, case let before = nodes[node.parent].children[place - 1],
            node.tokens.commonPrefixCount(with: nodes[before].tokens) == nodes[before].tokens.count
        {
            remove(before)
            place -= 1
        }
        let index = vacant.popLast() ?? nodes.count
        if index == nodes.count { nodes.append(node) } else { nodes[index] = node }
        (nodes[index].older, nodes[index].newer) = (index, index)
        nodes[node.parent].children.insert(index, at: place)
        return index
    }

    private mutating func remove(_ leaf: Int) {
        precondition(nodes[leaf].children.isEmpty, "a page is removed before those that follow it")
        let parent = nodes[leaf].parent
        nodes[parent].children.remove(at: place(of: nodes[leaf].tokens, under: parent))
        unlink(leaf)
        nodes[leaf] = Node()
        vacant.append(leaf)
    }

    private mutating func use(_ path: ArraySlice<Int>) {
        for index in path.reversed() {
            unlink(index)
            let newest = nodes[0].older
            (nodes[index].older, nodes[index].newer, nodes[index].round) = (newest, 0, round)
            (nodes[newest].newer, nodes[0].older) = (index, index)
        }
    }

    private mutating func unlink(_ index: Int) {
        let (older, newer) = (nodes[index].older, nodes[index].newer)
        (nodes[older].newer, nodes[newer].older) = (newer, older)
    }
}
