import Tensors

/// A partition of a prefix cache, which begins at a position of a sequence.
package struct PrefixScope: Sendable, Hashable {
    /// The bytes that identify it; the cache keeps them as long as the page in which it begins.
    let name: [UInt8]
    /// The position of its first token, from 0; it may lie beyond a sequence's end.
    let start: Int

    /// Creates a scope; a negative start counts as 0.
    package init(_ name: [UInt8], from start: Int) { (self.name, self.start) = (name, max(0, start)) }
}

/// The key of a prefix cache: tokens, and the scopes that begin among them.
///
/// A position consists of the names of the scopes that begin there, and then its token. Keys are compared position by position, so neither
/// the common prefix of two keys nor their order depends on any token after their scopes differ.
struct ScopedTokens: Equatable {
    let tokens: ArraySlice<Int32>
    /// By ascending start, which counts from the first of `tokens` and is less than their number.
    private let scopes: [PrefixScope]

    /// The key of a sequence; scopes that begin after its last token are no part of it.
    init(_ tokens: ArraySlice<Int32>, scopes: [PrefixScope] = []) {
        self.tokens = tokens
        self.scopes = scopes.isEmpty ? scopes : scopes.filter { $0.start < tokens.count }.sorted { $0.start < $1.start }
    }

    /// The number of tokens.
    var count: Int { tokens.count }

    /// Whether any of its tokens is in a scope.
    var isScoped: Bool { !scopes.isEmpty }

    /// The same key in storage of its own, which does not keep a longer sequence alive.
    var compacted: ScopedTokens { ScopedTokens(ArraySlice(Array(tokens)), scopes: scopes) }

    /// The key without its last positions.
    func dropLast(_ count: Int = 1) -> ScopedTokens { ScopedTokens(tokens.dropLast(count), scopes: scopes) }

    /// At most `count` positions from `start` on, with the scopes that begin among them.
    func part(from start: Int, count: Int) -> ScopedTokens {
        let own = scopes.compactMap { $0.start < start ? nil : PrefixScope($0.name, from: $0.start - start) }
        return ScopedTokens(tokens.dropFirst(start).prefix(count), scopes: own)
    }

    /// The number of leading positions at which both keys have the same scopes and tokens.
    func commonPrefixCount(with other: ScopedTokens) -> Int {
        guard isScoped || other.isScoped else { return tokens.commonPrefixCount(with: other.tokens) }
        let equal = zip(scopes, other.scopes).prefix { $0 == $1 }.count
        let end = min(scopes.dropFirst(equal).first?.start ?? count, other.scopes.dropFirst(equal).first?.start ?? count)
        return tokens.prefix(end).commonPrefixCount(with: other.tokens)
    }

    /// Whether it comes before another key in lexicographic order.
    func precedes(_ other: ScopedTokens) -> Bool {
        guard isScoped || other.isScoped else { return tokens.lexicographicallyPrecedes(other.tokens) }
        let common = commonPrefixCount(with: other)
        guard common < min(count, other.count) else { return count < other.count }
        let (own, others) = (names(at: common), other.names(at: common))
        guard own == others else { return own.lexicographicallyPrecedes(others) { $0.lexicographicallyPrecedes($1) } }
        return tokens[tokens.startIndex + common] < other.tokens[other.tokens.startIndex + common]
    }

    private func names(at position: Int) -> [[UInt8]] { scopes.filter { $0.start == position }.map(\.name) }
}
