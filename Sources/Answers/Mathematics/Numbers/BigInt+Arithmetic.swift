import BigInt

/// The operations of exact algebra that `BigInt` lacks. Callers bound `bitCount`.
extension BigInt {
    static let one = BigInt(1)

    /// Parses decimal digits; nil if there are none, or if the text has any other character, a sign included.
    init?(digits: some StringProtocol) {
        guard digits.utf8.allSatisfy(\.isDecimalDigit) else { return nil }
        self.init(digits, radix: 10)
    }

    var isNegative: Bool { sign == .minus }

    var isEven: Bool { lowestWord.isMultiple(of: 2) }

    /// The number of bits of the magnitude.
    var bitCount: Int { magnitude.bitWidth }

    /// The same number if it has at most 62 bits.
    var int: Int? { bitCount > 62 ? nil : isNegative ? -Int(lowestWord) : Int(lowestWord) }

    /// A floating-point number near it, or an infinity.
    ///
    /// It is rounded after every 32 bits, not once as by `Double.init`: verdicts near a tolerance depend on the last bit.
    var approximate: Double {
        let base = 4_294_967_296.0
        let size = magnitude.words.reversed().reduce(0.0) { ($0 * base + Double($1 >> 32)) * base + Double($1 & 0xFFFF_FFFF) }
        return isNegative ? -size : size
    }

    /// Floored division: the remainder is zero or has the sign of the divisor, which must not be zero.
    func dividedDown(by divisor: BigInt) -> (quotient: BigInt, remainder: BigInt) {
        let (quotient, remainder) = quotientAndRemainder(dividingBy: divisor)
        return remainder.isZero || sign == divisor.sign ? (quotient, remainder) : (quotient - .one, remainder + divisor)
    }

    /// The greatest common divisor, which is not negative.
    ///
    /// By Euclid's algorithm: the library's binary algorithm takes a step for each bit of the larger number, even if the other is small.
    static func greatestCommonDivisor(_ left: BigInt, _ right: BigInt) -> BigInt {
        var (left, right) = (left.magnitude, right.magnitude)
        while !right.isZero { (left, right) = (right, left.quotientAndRemainder(dividingBy: right).remainder) }
        return BigInt(sign: .plus, magnitude: left)
    }

    /// The integer root of a number that is not negative; nil if the number is not a perfect power of that degree.
    func exactRoot(_ degree: Int) -> BigInt? {
        if isZero { return self }
        // Newton's method falls from any upper bound to the floor of the root.
        var root = BigInt.one << (bitCount / degree + 1)
        while true {
            let next = (BigInt(degree - 1) * root + self / root.power(degree - 1)) / BigInt(degree)
            guard next < root else { return root.power(degree) == self ? root : nil }
            root = next
        }
    }

    private var lowestWord: UInt { magnitude.words.first ?? 0 }
}
