/// A whole number of any size; whoever computes with it bounds `bitCount`.
struct BigInteger: Hashable, Sendable {
    /// False for zero.
    private(set) var isNegative: Bool
    /// The magnitude, lowest limb first, the last one not zero; empty for zero.
    private(set) var limbs: [UInt32]

    static let zero = BigInteger(0)
    static let one = BigInteger(1)

    init(_ value: Int) {
        isNegative = value < 0
        let magnitude = UInt64(value.magnitude)
        limbs = [UInt32(truncatingIfNeeded: magnitude), UInt32(magnitude >> 32)]
        while limbs.last == 0 { limbs.removeLast() }
    }

    init(isNegative: Bool, limbs: [UInt32]) {
        var limbs = limbs
        while limbs.last == 0 { limbs.removeLast() }
        self.limbs = limbs
        self.isNegative = isNegative && !limbs.isEmpty
    }

    /// The number of decimal digits; nil where another character is among them or there are none.
    init?(digits: some StringProtocol) {
        guard !digits.isEmpty else { return nil }
        var limbs: [UInt32] = []
        for byte in digits.utf8 {
            guard byte.isDecimalDigit else { return nil }
            var carry = UInt64(byte - UInt8(ascii: "0"))
            for index in limbs.indices {
                carry += UInt64(limbs[index]) * 10
                limbs[index] = UInt32(truncatingIfNeeded: carry)
                carry >>= 32
            }
            if carry > 0 { limbs.append(UInt32(carry)) }
        }
        self.init(isNegative: false, limbs: limbs)
    }

    var isZero: Bool { limbs.isEmpty }

    var isEven: Bool { limbs.first?.isMultiple(of: 2) ?? true }

    /// The bits of the magnitude.
    var bitCount: Int { limbs.count * 32 - (limbs.last?.leadingZeroBitCount ?? 0) }

    var magnitude: BigInteger { BigInteger(isNegative: false, limbs: limbs) }

    /// The same number where it fits.
    var int: Int? {
        guard bitCount <= 62 else { return nil }
        let size = limbs.reversed().reduce(0) { $0 << 32 | Int($1) }
        return isNegative ? -size : size
    }

    /// The nearest floating-point number, or an infinity.
    var approximate: Double {
        let size = limbs.reversed().reduce(0.0) { $0 * 4_294_967_296 + Double($1) }
        return isNegative ? -size : size
    }

    static prefix func - (number: BigInteger) -> BigInteger { BigInteger(isNegative: !number.isNegative, limbs: number.limbs) }

    static func + (left: BigInteger, right: BigInteger) -> BigInteger {
        if left.isNegative == right.isNegative {
            return BigInteger(isNegative: left.isNegative, limbs: sum(left.limbs, right.limbs))
        }
        return isLess(left.limbs, right.limbs)
            ? BigInteger(isNegative: right.isNegative, limbs: difference(right.limbs, left.limbs))
            : BigInteger(isNegative: left.isNegative, limbs: difference(left.limbs, right.limbs))
    }

    static func - (left: BigInteger, right: BigInteger) -> BigInteger { left + -right }

    static func * (left: BigInteger, right: BigInteger) -> BigInteger {
        if left.isZero || right.isZero { return zero }
        var limbs = [UInt32](repeating: 0, count: left.limbs.count + right.limbs.count)
        for (place, factor) in left.limbs.enumerated() {
            var carry: UInt64 = 0
            for (offset, other) in right.limbs.enumerated() {
                carry += UInt64(factor) * UInt64(other) + UInt64(limbs[place + offset])
                limbs[place + offset] = UInt32(truncatingIfNeeded: carry)
                carry >>= 32
            }
            limbs[place + right.limbs.count] = UInt32(carry)
        }
        return BigInteger(isNegative: left.isNegative != right.isNegative, limbs: limbs)
    }

    /// Whether a magnitude is smaller than another.
    static func isLess(_ left: [UInt32], _ right: [UInt32]) -> Bool {
        if left.count != right.count { return left.count < right.count }
        return left.reversed().lexicographicallyPrecedes(right.reversed())
    }

    private static func sum(_ left: [UInt32], _ right: [UInt32]) -> [UInt32] {
        var (limbs, carry): ([UInt32], UInt64) = ([], 0)
        for index in 0..<max(left.count, right.count) {
            carry += UInt64(index < left.count ? left[index] : 0) + UInt64(index < right.count ? right[index] : 0)
            limbs.append(UInt32(truncatingIfNeeded: carry))
            carry >>= 32
        }
        return carry > 0 ? limbs + [UInt32(carry)] : limbs
    }

    /// The difference of magnitudes, the first not smaller.
    private static func difference(_ left: [UInt32], _ right: [UInt32]) -> [UInt32] {
        var (limbs, borrow): ([UInt32], Int64) = ([], 0)
        for index in left.indices {
            let rest = Int64(left[index]) - borrow - Int64(index < right.count ? right[index] : 0)
            limbs.append(UInt32(truncatingIfNeeded: rest))
            borrow = rest < 0 ? 1 : 0
        }
        return limbs
    }
}

extension BigInteger: Comparable {
    static func < (left: BigInteger, right: BigInteger) -> Bool {
        if left.isNegative != right.isNegative { return left.isNegative }
        return left.isNegative ? isLess(right.limbs, left.limbs) : isLess(left.limbs, right.limbs)
    }
}

extension BigInteger {
    /// Quotient and remainder, both rounded down: the remainder has the divisor's sign or is zero; the divisor is not zero.
    func dividedDown(by divisor: BigInteger) -> (quotient: BigInteger, remainder: BigInteger) {
        let (limbs, rest) = Self.divide(self.limbs, by: divisor.limbs)
        let quotient = BigInteger(isNegative: isNegative != divisor.isNegative, limbs: limbs)
        let remainder = BigInteger(isNegative: isNegative, limbs: rest)
        let isShort = !remainder.isZero && isNegative != divisor.isNegative
        return isShort ? (quotient - .one, remainder + divisor) : (quotient, remainder)
    }

    /// The greatest common divisor, not negative.
    static func greatestCommonDivisor(_ left: BigInteger, _ right: BigInteger) -> BigInteger {
        var (left, right) = (left.magnitude, right.magnitude)
        while !right.isZero { (left, right) = (right, left.dividedDown(by: right).remainder) }
        return left
    }

    /// The whole number whose power is this one, which is not negative; nil where there is none.
    func exactRoot(_ degree: Int) -> BigInteger? {
        if isZero || self == .one { return self }
        // Between the powers of two around it, by halving.
        var low = BigInteger.one
        var high = BigInteger(isNegative: false, limbs: [UInt32](repeating: 0, count: bitCount / degree / 32 + 1) + [1])
        while low < high {
            let middle = (low + high + .one).dividedDown(by: BigInteger(2)).quotient
            if middle.power(degree) > self { high = middle - .one } else { low = middle }
        }
        return low.power(degree) == self ? low : nil
    }

    /// The power with an exponent of at least 0.
    func power(_ exponent: Int) -> BigInteger {
        var (result, base, rest) = (BigInteger.one, self, exponent)
        while rest > 0 {
            if rest & 1 == 1 { result = result * base }
            rest >>= 1
            if rest > 0 { base = base * base }
        }
        return result
    }

    /// Decimal digits.
    var decimal: String {
        var (groups, rest): ([String], [UInt32]) = ([], limbs)
        while !rest.isEmpty {
            let (quotient, remainder) = Self.divide(rest, by: [1_000_000_000])
            let digits = String(remainder.first ?? 0)
            groups.append(quotient.isEmpty ? digits : String(repeating: "0", count: 9 - digits.count) + digits)
            rest = quotient
        }
        return (isNegative ? "-" : "") + (groups.isEmpty ? "0" : groups.reversed().joined())
    }

    /// Quotient and remainder of magnitudes (Knuth, The Art of Computer Programming 2, 4.3.1, algorithm D).
    private static func divide(_ dividend: [UInt32], by divisor: [UInt32]) -> (quotient: [UInt32], remainder: [UInt32]) {
        precondition(!divisor.isEmpty, "division by zero")
        if isLess(dividend, divisor) { return ([], dividend) }
        if divisor.count == 1 { return divide(dividend, bySingle: UInt64(divisor[0])) }
        let shift = UInt32(divisor[divisor.count - 1].leadingZeroBitCount)
        let (low, size) = (shifted(divisor, by: shift), divisor.count)
        var rest = shifted(dividend, by: shift)
        while rest.count <= dividend.count { rest.append(0) }
        var quotient = [UInt32](repeating: 0, count: dividend.count - size + 1)
        for place in quotient.indices.reversed() {
            let top = UInt64(rest[place + size]) << 32 | UInt64(rest[place + size - 1])
            var (digit, over) = (top / UInt64(low[size - 1]), top % UInt64(low[size - 1]))
            while digit >> 32 != 0 || digit * UInt64(low[size - 2]) > over << 32 | UInt64(rest[place + size - 2]) {
                digit -= 1
                over += UInt64(low[size - 1])
                if over >> 32 != 0 { break }
            }
            if subtract(low, times: digit, from: &rest, at: place) {
                digit -= 1
                add(low, to: &rest, at: place)
            }
            quotient[place] = UInt32(truncatingIfNeeded: digit)
        }
        return (trimmed(quotient), trimmed(unshifted(Array(rest.prefix(size)), by: shift)))
    }

    private static func divide(_ dividend: [UInt32], bySingle divisor: UInt64) -> (quotient: [UInt32], remainder: [UInt32]) {
        var (quotient, rest) = ([UInt32](repeating: 0, count: dividend.count), UInt64(0))
        for place in dividend.indices.reversed() {
            let top = rest << 32 | UInt64(dividend[place])
            (quotient[place], rest) = (UInt32(top / divisor), top % divisor)
        }
        return (trimmed(quotient), rest == 0 ? [] : [UInt32(rest)])
    }

    /// Subtracts a multiple; whether the result went below zero.
    private static func subtract(_ limbs: [UInt32], times digit: UInt64, from rest: inout [UInt32], at place: Int) -> Bool {
        var (carry, borrow): (UInt64, Int64) = (0, 0)
        for index in 0...limbs.count {
            carry += index < limbs.count ? digit * UInt64(limbs[index]) : 0
            let difference = Int64(rest[place + index]) - borrow - Int64(carry & 0xFFFF_FFFF)
            rest[place + index] = UInt32(truncatingIfNeeded: difference)
            borrow = difference < 0 ? 1 : 0
            carry >>= 32
        }
        return borrow > 0
    }

    private static func add(_ limbs: [UInt32], to rest: inout [UInt32], at place: Int) {
        var carry: UInt64 = 0
        for index in 0...limbs.count {
            carry += UInt64(rest[place + index]) + UInt64(index < limbs.count ? limbs[index] : 0)
            rest[place + index] = UInt32(truncatingIfNeeded: carry)
            carry >>= 32
        }
    }

    private static func shifted(_ limbs: [UInt32], by shift: UInt32) -> [UInt32] {
        guard shift > 0 else { return limbs }
        var (result, carry): ([UInt32], UInt32) = ([], 0)
        for limb in limbs {
            result.append(limb << shift | carry)
            carry = limb >> (32 - shift)
        }
        return carry > 0 ? result + [carry] : result
    }

    private static func unshifted(_ limbs: [UInt32], by shift: UInt32) -> [UInt32] {
        guard shift > 0 else { return limbs }
        return limbs.indices.map { limbs[$0] >> shift | ($0 + 1 < limbs.count ? limbs[$0 + 1] << (32 - shift) : 0) }
    }

    private static func trimmed(_ limbs: [UInt32]) -> [UInt32] {
        var limbs = limbs
        while limbs.last == 0 { limbs.removeLast() }
        return limbs
    }
}
