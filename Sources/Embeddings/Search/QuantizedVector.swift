/// The direction of a vector in one byte a component.
///
/// Products are sums of integers, so a cosine has the same bits on every processor. At 384 components its error is about 0.001.
struct QuantizedVector: Sendable {
    /// The largest number of components whose products cannot overflow.
    static let largestDimension = Int(Int32.max) / (127 * 127)

    private let components: [Int8]
    private let inverseLength: Float

    /// Rounds a vector; one that is zero or not finite gets the cosine 0 with every other.
    init(_ vector: [Float]) {
        let largest = vector.allSatisfy(\.isFinite) ? vector.reduce(0) { max($0, abs($1)) } : 0
        components = vector.map { largest > 0 ? Int8(($0 / largest * 127).rounded()) : 0 }
        inverseLength = largest > 0 ? 1 / Float(Self.product(components, components)).squareRoot() : 0
    }

    /// Returns the cosine with a vector of the same dimension, in -1...1.
    func cosine(with other: QuantizedVector) -> Float {
        max(-1, min(1, Float(Self.product(components, other.components)) * (inverseLength * other.inverseLength)))
    }

    private static func product(_ a: [Int8], _ b: [Int8]) -> Int32 {
        precondition(a.count == b.count, "the vectors differ in dimension")
        var sum: Int32 = 0
        // Wrapping operators let the compiler vectorise the loop.
        for index in 0..<a.count { sum &+= Int32(a[index]) &* Int32(b[index]) }
        return sum
    }
}
