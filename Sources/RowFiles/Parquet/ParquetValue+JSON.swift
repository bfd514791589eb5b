import Texts

/// How values of tables are written as JSON.
extension [UInt8] {
    /// Appends a value; null for numbers that JSON lacks, and for bytes that are not text.
    ///
    /// Numbers with a fraction have the fewest digits that give them back in the precision of their column.
    mutating func appendJSON(_ value: ParquetValue, as logicalType: ParquetLogicalType) throws(ReadingFault) {
        switch value {
        case .boolean(let isTrue): self += (isTrue ? "true" : "false").utf8
        case .float(let number): self += (number.isFinite ? "\(number)" : "null").utf8
        case .double(let number): self += (number.isFinite ? "\(number)" : "null").utf8
        case .integer(let number): self += Self.json(of: number, as: logicalType).utf8
        case .bytes(let bytes): try appendJSON(bytes, as: logicalType)
        }
    }

    /// Adds a text in quotes, which has to be UTF-8.
    mutating func appendText(_ text: ArraySlice<UInt8>) {
        append(UInt8(ascii: "\""))
        var start = text.startIndex
        for place in text.indices {
            let byte = text[place]
            guard byte < 0x20 || byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") else { continue }
            append(contentsOf: text[start..<place])
            start = place + 1
            switch byte {
            case 0x08: self += "\\b".utf8
            case 0x09: self += "\\t".utf8
            case 0x0A: self += "\\n".utf8
            case 0x0C: self += "\\f".utf8
            case 0x0D: self += "\\r".utf8
            case 0x20...: self += [UInt8(ascii: "\\"), byte]
            default: self += "\\u00\(padded(String(byte, radix: 16), to: 2))".utf8
            }
        }
        append(contentsOf: text[start...])
        append(UInt8(ascii: "\""))
    }

    private static func json(of number: Int64, as logicalType: ParquetLogicalType) -> String {
        switch logicalType {
        case .unsigned(let bits): "\(UInt64(bitPattern: number) & ~0 >> UInt64(64 - bits))"
        case .decimal(let scale): (number < 0 ? "-" : "") + fraction("\(number.magnitude)", scale: scale)
        case .date: "\"\(date(number))\""
        case .time(let perSecond): "\"\(time(number.divided(by: 86_400 * perSecond).rest, perSecond: perSecond))\""
        case .timestamp(let perSecond, let isAdjustedToUTC):
            "\"\(timestamp(number, perSecond: perSecond))\(isAdjustedToUTC ? "+00:00" : "")\""
        default: "\(number)"
        }
    }

    private mutating func appendJSON(_ bytes: ArraySlice<UInt8>, as logicalType: ParquetLogicalType) throws(ReadingFault) {
        switch (logicalType, bytes.count) {
        case (.text, _):
            guard bytes.isText else { throw .unsupported("holds text that is not UTF-8") }
            appendText(bytes)
        case (.json, _):
            guard bytes.isText else { throw .unsupported("holds text that is not UTF-8") }
            // Line breaks occur only between values, so spaces can replace them.
            if Self.isJSON(bytes) { self += bytes.map { $0 < 0x20 ? 0x20 : $0 } } else { appendText(bytes) }
        case (.decimal(let scale), 1...32): self += Self.decimal(bytes, scale: scale).utf8
        case (.decimal, _): throw .unsupported("holds decimals of more than 76 digits")
        case (.int96Timestamp, 12):
            let (day, rest) = Int64(bitPattern: bytes.number(0..<8)).divided(by: 86_400_000_000_000)
            let date = Self.date(Int64(bytes.number(8..<12)) - 2_440_588 + day)
            self += "\"\(date)T\(Self.time(rest, perSecond: 1_000_000_000))\"".utf8
        case (.interval, 12):
            let (months, days, milliseconds) = (bytes.number(0..<4), bytes.number(4..<8), bytes.number(8..<12))
            self += "\"P\(months)M\(days)DT\(fraction("\(milliseconds)", scale: 3))S\"".utf8
        case (.float16, 2): try appendJSON(.double(Self.double(half: Int(bytes.number(0..<2)))), as: .plain)
        case (.uuid, 16):
            let digits = bytes.map { padded(String($0, radix: 16), to: 2) }
            self += "\"\([0..<4, 4..<6, 6..<8, 8..<10, 10..<16].map { digits[$0].joined() }.joined(separator: "-"))\"".utf8
        default:
            if bytes.isText { appendText(bytes) } else { self += "null".utf8 }
        }
    }

    private static func isJSON(_ bytes: ArraySlice<UInt8>) -> Bool {
        do {
            _ = try JSONNode.read(String(decoding: bytes, as: UTF8.self), keepsNumbers: true)
            return true
        } catch {
            return false
        }
    }

    /// Converts an IEEE 754 half-precision number.
    private static func double(half bits: Int) -> Double {
        let (sign, power, digits) = (bits >> 15 == 0 ? FloatingPointSign.plus : .minus, bits >> 10 & 31, bits & 1023)
        if power == 31 { return digits == 0 ? .infinity : .nan }
        return Double(sign: sign, exponent: Swift.max(power, 1) - 25, significand: Double(power == 0 ? digits : digits + 1024))
    }

    /// Formats a big-endian two's-complement integer with `scale` decimal places.
    private static func decimal(_ bytes: ArraySlice<UInt8>, scale: Int) -> String {
        let isNegative = bytes[bytes.startIndex] >= 0x80
        // In groups of nine digits, the lowest first. A negative number is negated by inverting its bits and adding one.
        var parts: [UInt64] = [0]
        func add(_ byte: UInt8, times factor: UInt64) {
            var carry = UInt64(byte)
            for place in parts.indices {
                (carry, parts[place]) = (parts[place] * factor + carry).quotientAndRemainder(dividingBy: 1_000_000_000)
            }
            if carry > 0 { parts.append(carry) }
        }
        for byte in bytes { add(isNegative ? ~byte : byte, times: 256) }
        if isNegative { add(1, times: 1) }
        let digits = "\(parts.removeLast())" + parts.reversed().map { padded("\($0)", to: 9) }.joined()
        return (isNegative ? "-" : "") + fraction(digits, scale: scale)
    }

    // MARK: Dates and times, as ISO 8601 has them

    private static func timestamp(_ number: Int64, perSecond: Int64) -> String {
        let (day, rest) = number.divided(by: 86_400 * perSecond)
        return "\(date(day))T\(time(rest, perSecond: perSecond))"
    }

    /// A day counted from the first of 1970.
    private static func date(_ day: Int64) -> String {
        // By the algorithm `civil_from_days` of Howard Hinnant's "chrono-Compatible Low-Level Date Algorithms": years begin in March,
        // so that leap days end them, and 400 of them always have as many days. Days beyond all calendars may come out wrong.
        let (era, day) = (day &+ 719_468).divided(by: 146_097)
        let year = (day - day / 1_460 + day / 36_524 - day / 146_096) / 365
        let dayOfYear = day - (365 * year + year / 4 - year / 100)
        let month = (5 * dayOfYear + 2) / 153
        let (dayOfMonth, isNextYear) = (dayOfYear - (153 * month + 2) / 5 + 1, month >= 10)
        let civilYear = era * 400 + year + (isNextYear ? 1 : 0)
        let sign = civilYear < 0 ? "-" : civilYear > 9_999 ? "+" : ""
        let monthText = padded("\(isNextYear ? month - 9 : month + 3)", to: 2)
        return "\(sign)\(padded("\(civilYear.magnitude)", to: 4))-\(monthText)-\(padded("\(dayOfMonth)", to: 2))"
    }

    /// A time of a day; the fraction of a second has no digits, six or nine.
    private static func time(_ time: Int64, perSecond: Int64) -> String {
        let (second, rest) = time.divided(by: perSecond)
        let text = [second / 3_600, second / 60 % 60, second % 60].map { padded("\($0)", to: 2) }.joined(separator: ":")
        let nanoseconds = rest * (1_000_000_000 / perSecond)
        if nanoseconds == 0 { return text }
        return text + "." + (nanoseconds % 1_000 == 0 ? padded("\(nanoseconds / 1_000)", to: 6) : padded("\(nanoseconds)", to: 9))
    }
}

extension ArraySlice<UInt8> {
    /// Whether the bytes are UTF-8.
    fileprivate var isText: Bool { allSatisfy { $0 < 0x80 } || String(validating: self, as: UTF8.self) != nil }

    /// The little-endian number in a range of the bytes, counted from the start of the slice.
    fileprivate func number(_ places: Range<Int>) -> UInt64 {
        places.reversed().reduce(0) { $0 << 8 | UInt64(self[startIndex + $1]) }
    }
}

extension Int64 {
    /// Floored division by a positive number, so that the remainder is never negative.
    fileprivate func divided(by divisor: Int64) -> (count: Int64, rest: Int64) {
        let (count, rest) = quotientAndRemainder(dividingBy: divisor)
        return rest < 0 ? (count - 1, rest + divisor) : (count, rest)
    }
}

/// Digits with zeros before them, so that there are at least so many.
private func padded(_ digits: String, to width: Int) -> String {
    String(repeating: "0", count: max(0, width - digits.utf8.count)) + digits
}

/// Digits with a point before the last `scale` ones.
private func fraction(_ digits: String, scale: Int) -> String {
    if scale == 0 { return digits }
    let digits = padded(digits, to: scale + 1)
    return "\(digits.dropLast(scale)).\(digits.suffix(scale))"
}
