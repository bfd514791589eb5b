import Foundation

/// A node in the tree of random keys: every draw of a run is named by its path from the run's seed.
///
/// ```swift
/// let generation = SeedTree(root: 1)("generation", 3)
/// var generator = generation("rollout", 0)(named: problem.id).generator
/// let draw = generator.uniform()
/// ```
///
/// Equal paths give equal keys, different paths independent ones. A node is a value: handing it out shares no state.
///
/// The paths of a run begin at its seed → `generation`, number:
///
/// - training problems: → `problems`;
/// - a response: → `rollout`, how often the problem was visited before → its id → `sample`, number. The token's place is the counter;
/// - the order of examples: → `shuffle`, number of the training → `epoch`, number;
/// - the order of preferences that a user gives: → `preferences` → the preference's id;
/// - the responses that `selectCorrect` keeps: → `keep` → `correct` → problem's id → the response.
///
/// Problems whose right answers a method is given are the same in every generation: seed → `given`.
///
/// Evaluations have a fixed root instead: all runs, recipes and models meet the same problems and random streams.
public struct SeedTree: Sendable, Hashable, Codable {
    /// The 64-bit key of this node, ready for `Philox`.
    public let key: UInt64

    /// The root of a run.
    public init(root: UInt64) {
        key = Self.mixed(root, with: 0x6175_746F_6469_6461)
    }

    private init(key: UInt64) {
        self.key = key
    }

    /// The child named by a label and indices.
    public func callAsFunction(_ label: StaticString, _ indices: Int...) -> SeedTree {
        var child = label.description.utf8.reduce(key) { Self.mixed($0, with: UInt64($1) + 1) }
        child = Self.mixed(child, with: Self.endOfText)
        for index in indices { child = Self.mixed(child, with: UInt64(bitPattern: Int64(index)) ^ 0x9E37_79B9_7F4A_7C15) }
        return SeedTree(key: child)
    }

    /// The child named by text, such as a problem's identifier.
    public func callAsFunction(named text: String) -> SeedTree {
        let child = text.utf8.reduce(Self.mixed(key, with: 0x7465_7874)) { Self.mixed($0, with: UInt64($1) + 1) }
        return SeedTree(key: Self.mixed(child, with: Self.endOfText))
    }

    /// A generator that walks this node's stream from its beginning.
    public var generator: KeyedGenerator { KeyedGenerator(key: key) }

    /// Ends each text, so that "ab" is not the child "b" of "a"; no byte's word.
    private static let endOfText: UInt64 = 0x656E_6400

    private static func mixed(_ key: UInt64, with word: UInt64) -> UInt64 {
        let words = Philox.words(key: key, counter: word, stream: 0x5EED)
        return UInt64(words[0]) | UInt64(words[1]) << 32
    }
}

/// The standard library's generator protocol over one `Philox` stream.
public struct KeyedGenerator: RandomNumberGenerator, Sendable {
    private let key: UInt64
    private var counter: UInt64 = 0

    /// The stream of `key`, from its beginning.
    public init(key: UInt64) {
        self.key = key
    }

    /// The next 64 bits.
    public mutating func next() -> UInt64 {
        defer { counter += 1 }
        let words = Philox.words(key: key, counter: counter)
        return UInt64(words[0]) | UInt64(words[1]) << 32
    }

    /// A uniform number in [0, 1) with 53 bits.
    public mutating func uniform() -> Double {
        Double(next() >> 11) * 0x1p-53
    }

    /// An integer in `0..<count`; `count` must be positive.
    public mutating func index(below count: Int) -> Int {
        precondition(count > 0, "index(below: \(count)) needs a positive count")
        return Int(next().multipliedFullWidth(by: UInt64(count)).high)
    }

    /// A draw from the standard normal distribution (Box and Muller, one of the pair).
    public mutating func normal() -> Double {
        let radius = (-2 * Double.logarithm(1 - uniform())).squareRoot()
        return radius * Double.cosine(2 * .pi * uniform())
    }
}

/// Philox4x32-10: four random 32-bit words as a pure function of a key and a counter.
///
/// A draw depends on nothing but its key and position, so the order of work and the number of cores cannot change a result.
/// Source: Salmon et al., "Parallel Random Numbers: As Easy as 1, 2, 3" (SC 2011).
public enum Philox {
    /// The four words at `counter` of the stream `key`.
    @inlinable
    public static func words(key: UInt64, counter: UInt64, stream: UInt64 = 0) -> SIMD4<UInt32> {
        var x = SIMD4<UInt32>(
            UInt32(truncatingIfNeeded: counter), UInt32(truncatingIfNeeded: counter >> 32),
            UInt32(truncatingIfNeeded: stream), UInt32(truncatingIfNeeded: stream >> 32)
        )
        var key0 = UInt32(truncatingIfNeeded: key)
        var key1 = UInt32(truncatingIfNeeded: key >> 32)
        for _ in 0..<10 {
            let product0 = UInt64(x[0]) * 0xD251_1F53
            let product1 = UInt64(x[2]) * 0xCD9E_8D57
            x = SIMD4(
                UInt32(truncatingIfNeeded: product1 >> 32) ^ x[1] ^ key0, UInt32(truncatingIfNeeded: product1),
                UInt32(truncatingIfNeeded: product0 >> 32) ^ x[3] ^ key1, UInt32(truncatingIfNeeded: product0)
            )
            key0 &+= 0x9E37_79B9
            key1 &+= 0xBB67_AE85
        }
        return x
    }

    /// A uniform number in [0, 1) with 24 bits, at `counter` of the stream `key`.
    @inlinable
    public static func uniform(key: UInt64, counter: UInt64) -> Float {
        Float(words(key: key, counter: counter)[0] >> 8) * 0x1p-24
    }
}

/// The two functions of the C library that `normal()` needs.
extension Double {
    static func logarithm(_ x: Double) -> Double { log(x) }
    static func cosine(_ x: Double) -> Double { cos(x) }
}
