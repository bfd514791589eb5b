import BigInt

/// A fraction of whole numbers in lowest terms, the denominator above zero.
package struct Rational: Hashable, Sendable {
    let numerator: BigInt
    let denominator: BigInt

    package static let zero = Rational(0)
    package static let one = Rational(1)

    package init(_ value: Int) { (numerator, denominator) = (BigInt(value), .one) }

    init(_ value: BigInt) { (numerator, denominator) = (value, .one) }

    /// A fraction; the denominator is not zero.
    init(_ numerator: BigInt, over denominator: BigInt) {
        precondition(!denominator.isZero, "a denominator of zero")
        let divisor = denominator == .one ? .one : BigInt.greatestCommonDivisor(numerator, denominator)
        let (top, bottom) =
            divisor == .one
            ? (numerator, denominator) : (numerator.dividedDown(by: divisor).quotient, denominator.dividedDown(by: divisor).quotient)
        (self.numerator, self.denominator) = bottom.isNegative ? (-top, -bottom) : (top, bottom)
    }

    /// A fraction of small numbers.
    package init(_ numerator: Int, _ denominator: Int) { self.init(BigInt(numerator), over: BigInt(denominator)) }

    package var isZero: Bool { numerator.isZero }

    package var isNegative: Bool { numerator.isNegative }

    package var isWhole: Bool { denominator == .one }

    var magnitude: Rational { isNegative ? -self : self }

    /// The bits of numerator and denominator.
    var bitCount: Int { numerator.bitCount + denominator.bitCount }

    /// The same number if it is whole and fits.
    package var int: Int? { isWhole ? numerator.int : nil }

    /// The largest whole number that is not above.
    var floor: BigInt { numerator.dividedDown(by: denominator).quotient }

    /// The floor as a rational number.
    package var roundedDown: Rational { Rational(floor) }

    /// Whether a decimal of finitely many digits says it.
    var isTerminating: Bool {
        var rest = denominator
        for factor in [BigInt(2), BigInt(5)] {
            while true {
                let (quotient, remainder) = rest.dividedDown(by: factor)
                guard remainder.isZero else { break }
                rest = quotient
            }
        }
        return rest == .one
    }

    /// A floating-point number near it, even if numerator and denominator are beyond the range of `Double`.
    package var approximate: Double {
        let excess = max(numerator.bitCount, denominator.bitCount) - 1_000
        guard excess > 0 else { return numerator.approximate / denominator.approximate }
        let scale = BigInt(2).power(excess)
        return numerator.dividedDown(by: scale).quotient.approximate / denominator.dividedDown(by: scale).quotient.approximate
    }

    package static prefix func - (number: Rational) -> Rational { Rational(-number.numerator, over: number.denominator) }

    package static func + (left: Rational, right: Rational) -> Rational {
        if left.isWhole && right.isWhole { return Rational(left.numerator + right.numerator) }
        return Rational(
            left.numerator * right.denominator + right.numerator * left.denominator, over: left.denominator * right.denominator)
    }

    package static func - (left: Rational, right: Rational) -> Rational { left + -right }

    package static func * (left: Rational, right: Rational) -> Rational {
        if left.isWhole && right.isWhole { return Rational(left.numerator * right.numerator) }
        return Rational(left.numerator * right.numerator, over: left.denominator * right.denominator)
    }

    /// The quotient; the divisor is not zero.
    package static func / (left: Rational, right: Rational) -> Rational {
        Rational(left.numerator * right.denominator, over: left.denominator * right.numerator)
    }

    /// The power; a base of zero has no exponent below zero.
    package func power(_ exponent: Int) -> Rational {
        let (top, bottom) = (numerator.power(exponent.magnitudeAsInt), denominator.power(exponent.magnitudeAsInt))
        return exponent < 0 ? Rational(bottom, over: top) : Rational(top, over: bottom)
    }

    /// `p` or `p/q`.
    package var text: String { isWhole ? numerator.description : "\(numerator.description)/\(denominator.description)" }
}

extension Rational {
    /// The number that digits of JSON say exactly; nil for more digits, or a larger exponent, than any number in floating point has.
    package init?(json digits: String) {
        let parts = digits.lowercased().split(separator: "e", maxSplits: 1, omittingEmptySubsequences: false)
        guard digits.utf8.count <= 400, let mantissa = parts.first else { return nil }
        var exponent = 0
        if parts.count == 2 {
            guard parts[1].utf8.count <= 5, let number = Int(parts[1]), abs(number) <= 400 else { return nil }
            exponent = number
        }
        let isNegative = mantissa.hasPrefix("-")
        let sides = (isNegative ? mantissa.dropFirst() : mantissa).split(separator: ".", omittingEmptySubsequences: false)
        guard 1...2 ~= sides.count, let number = BigInt(digits: sides.joined()) else { return nil }
        let scale = exponent - (sides.count == 2 ? sides[1].utf8.count : 0)
        let power = BigInt(10).power(abs(scale))
        let magnitude = scale < 0 ? Rational(number, over: power) : Rational(number * power)
        self = isNegative ? -magnitude : magnitude
    }

    /// The least number that is a multiple of both.
    package static func leastMultiple(_ first: Rational, _ second: Rational) -> Rational {
        let (top, other) = (first.numerator, second.numerator)
        let multiple = (top * other).dividedDown(by: .greatestCommonDivisor(top, other)).quotient
        return Rational(multiple, over: .greatestCommonDivisor(first.denominator, second.denominator))
    }
}

extension Rational: Comparable {
    package static func < (left: Rational, right: Rational) -> Bool {
        left.numerator * right.denominator < right.numerator * left.denominator
    }
}

extension Int {
    fileprivate var magnitudeAsInt: Int { self < 0 ? -self : self }
}
