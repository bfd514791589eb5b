import Randomness
import Tensors
import Testing

@testable import LanguageModel

@Suite("The radix tree of a prefix cache")
struct PageTreeTests {
    /// A page here is the sequence up to its end.
    private typealias Tree = PageTree<[Int32]>

    private static func insert(_ tokens: [Int32], into tree: inout Tree) {
        tree.insert(stride(from: 0, to: tokens.count, by: 32).map { Array(tokens.prefix($0 + 32)) }, from: 0, of: ScopedTokens(tokens[...]))
    }

    private static func run(_ token: Int32, _ count: Int) -> [Int32] { Array(repeating: token, count: count) }

    @Test("finds the longest prefix of any sequence, and pages that hold it")
    func longestPrefix() {
        var (tree, known, generator) = (Tree(), [[Int32]()], SeedTree(root: 3).generator)
        for number in 0..<150 {
            let base = known[generator.index(below: known.count)]
            let tokens =
                base.prefix(generator.index(below: base.count + 9))
                + ToyTransformer.tokens(generator.index(below: 40), vocabulary: 3, SeedTree(root: 4)("tail", number))
            let (count, pages) = tree.match(ScopedTokens(tokens[...]))
            #expect(count == known.map { $0.commonPrefixCount(with: tokens) }.max() && pages.count == (count + 31) / 32)
            #expect(pages.enumerated().allSatisfy { $1.starts(with: tokens.prefix(min(count, 32 * $0 + 32))) })
            Self.insert(Array(tokens), into: &tree)
            known.append(Array(tokens))
        }
        tree.beginRound()
        while tree.evict() {}
        #expect(tree.count == 0)
    }

    @Test("a page that grows replaces its shorter form, and one whose predecessor is gone is dropped")
    func growth() {
        var tree = Tree()
        for count in [5, 20, 10, 40] { Self.insert(Self.run(1, count), into: &tree) }
        tree.insert([Self.run(2, 40)], from: 1, of: ScopedTokens(Self.run(2, 40)[...]))
        #expect(tree.count == 2)
    }

    @Test("evicts the least recently used sequence from its end, and nothing that the round has used")
    func eviction() {
        var tree = Tree()
        for token: Int32 in 1...3 { Self.insert(Self.run(token, 64), into: &tree) }
        tree.beginRound()
        _ = tree.match(ScopedTokens(Self.run(1, 70)[...]))
        // Branching off a page does not use it.
        _ = tree.match(ScopedTokens([2, 2, 9]))
        var sizes: [[Int]] = []
        while tree.evict() {
            sizes.append(
                (1...3).map { (token: Int32) in
                    var copy = tree
                    return copy.match(ScopedTokens(Self.run(token, 64)[...])).count
                })
        }
        #expect(sizes == [[64, 32, 64], [64, 0, 64], [64, 0, 32], [64, 0, 0]])
    }
}
