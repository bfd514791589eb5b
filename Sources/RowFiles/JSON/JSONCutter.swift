import Texts

/// A splitter of JSON text into unparsed values, so that each row is parsed on its own and a faulty row does not affect others.
///
/// Only brackets, quotes and commas are looked at. Positions are those of the bytes that it was given.
package struct JSONCutter {
    /// A syntax error: its position, and the token that was expected there.
    package struct Gap: Error, Hashable {
        let position: Int
        let expected: String
    }

    private let bytes: ArraySlice<UInt8>
    private var position: Int

    private init(_ bytes: ArraySlice<UInt8>) {
        (self.bytes, position) = (bytes, bytes.startIndex)
    }

    /// The text without white space before it.
    package static func content(of text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var cutter = JSONCutter(text)
        cutter.skipSpace()
        return text[cutter.position...]
    }

    /// The values of a sequence; commas between them, as in an array without its brackets, are allowed.
    package static func values(of text: ArraySlice<UInt8>) throws(Gap) -> [ArraySlice<UInt8>] {
        var (cutter, values) = (JSONCutter(text), [ArraySlice<UInt8>]())
        cutter.skipSpace()
        while cutter.next != nil {
            values.append(try cutter.value())
            cutter.skipSpace()
            if cutter.next == UInt8(ascii: ",") { cutter.position += 1 }
            cutter.skipSpace()
        }
        return values
    }

    /// The value at the start of a text.
    static func firstValue(of text: ArraySlice<UInt8>) throws(Gap) -> ArraySlice<UInt8> {
        var cutter = JSONCutter(text)
        return try cutter.value()
    }

    /// The elements of an array.
    package static func elements(of array: ArraySlice<UInt8>) throws(Gap) -> [ArraySlice<UInt8>] {
        var (cutter, elements) = (JSONCutter(array), [ArraySlice<UInt8>]())
        try cutter.pass("[")
        cutter.skipSpace()
        if cutter.next == UInt8(ascii: "]") { return [] }
        while true {
            elements.append(try cutter.value())
            if try cutter.isLast(before: "]") { return elements }
        }
    }

    /// The members of an object, in their order.
    package static func members(of object: ArraySlice<UInt8>) throws(Gap) -> [(name: String, value: ArraySlice<UInt8>)] {
        var (cutter, members) = (JSONCutter(object), [(name: String, value: ArraySlice<UInt8>)]())
        try cutter.pass("{")
        cutter.skipSpace()
        if cutter.next == UInt8(ascii: "}") { return [] }
        while true {
            let written = try cutter.value()
            guard case .string(let name)? = try? JSONNode.read(String(decoding: written, as: UTF8.self)) else {
                throw Gap(position: written.startIndex, expected: "a name in double quotes")
            }
            try cutter.pass(":")
            members.append((name, try cutter.value()))
            if try cutter.isLast(before: "}") { return members }
        }
    }

    /// Repairs text that is nearly JSON; nil if it has none of these faults.
    ///
    /// `NaN` and `Infinity`, which Python writes, become `null`, and trailing commas are removed.
    static func corrected(_ text: String) -> String? {
        let bytes = Array(text.utf8)
        var (cutter, kept, start, comma) = (JSONCutter(bytes[...]), [UInt8](), 0, nil as Int?)
        while let byte = cutter.next {
            if byte == UInt8(ascii: "\"") {
                comma = nil
                guard (try? cutter.skipText()) != nil else { return nil }
                continue
            }
            if let last = comma, byte == UInt8(ascii: "}") || byte == UInt8(ascii: "]") {
                kept += bytes[start..<last]
                start = last + 1
            }
            if !byte.isSpace { comma = byte == UInt8(ascii: ",") ? cutter.position : nil }
            let word = ["NaN", "Infinity", "-Infinity"].first { bytes[cutter.position...].starts(with: $0.utf8) }
            if let word {
                kept += bytes[start..<cutter.position] + Array("null".utf8)
                start = cutter.position + word.utf8.count
            }
            cutter.position += word?.utf8.count ?? 1
        }
        return start == 0 ? nil : String(decoding: kept + bytes[start...], as: UTF8.self)
    }

    private var next: UInt8? { position < bytes.endIndex ? bytes[position] : nil }

    private mutating func skipSpace() {
        while position < bytes.endIndex, bytes[position].isSpace { position += 1 }
    }

    private mutating func pass(_ mark: Unicode.Scalar) throws(Gap) {
        skipSpace()
        guard next == UInt8(ascii: mark) else { throw Gap(position: position, expected: "'\(mark)'") }
        position += 1
    }

    /// Skips the comma or closing bracket after a value, or both; returns whether the brackets are closed.
    private mutating func isLast(before end: Unicode.Scalar) throws(Gap) -> Bool {
        skipSpace()
        if next == UInt8(ascii: ",") {
            position += 1
            skipSpace()
            guard next == UInt8(ascii: end) else { return false }
        }
        guard next == UInt8(ascii: end) else { throw Gap(position: position, expected: "',' or '\(end)'") }
        position += 1
        return true
    }

    private mutating func value() throws(Gap) -> ArraySlice<UInt8> {
        skipSpace()
        let start = position
        switch next {
        case UInt8(ascii: "{"), UInt8(ascii: "["): try skipBrackets()
        case UInt8(ascii: "\""): try skipText()
        default:
            while let byte = next, !byte.isSpace, !",:[]{}\"".utf8.contains(byte) { position += 1 }
            if position == start { throw Gap(position: start, expected: "a JSON value") }
        }
        return bytes[start..<position]
    }

    /// Skips all up to the bracket that closes the one which comes next.
    private mutating func skipBrackets() throws(Gap) {
        var open: [UInt8] = []
        repeat {
            guard let byte = next else {
                throw Gap(position: position, expected: "'\(Unicode.Scalar(open.last ?? 0))'")
            }
            switch byte {
            case UInt8(ascii: "\""):
                try skipText()
                continue
            case UInt8(ascii: "{"): open.append(UInt8(ascii: "}"))
            case UInt8(ascii: "["): open.append(UInt8(ascii: "]"))
            case UInt8(ascii: "}"), UInt8(ascii: "]"):
                guard let end = open.popLast(), end == byte else {
                    throw Gap(position: position, expected: "another bracket")
                }
            default: break
            }
            position += 1
        } while !open.isEmpty
    }

    /// Skips a text with its quotes.
    private mutating func skipText() throws(Gap) {
        position += 1
        while let byte = next, byte != UInt8(ascii: "\"") {
            guard byte >= 0x20 else { throw Gap(position: position, expected: "no control character inside text") }
            position += byte == UInt8(ascii: "\\") ? 2 : 1
        }
        guard next != nil else { throw Gap(position: bytes.endIndex, expected: "'\"' at the end of text") }
        position += 1
    }
}

extension UInt8 {
    /// Whether the byte is white space between JSON's values.
    package var isSpace: Bool { self == 0x20 || self == 0x09 || self == 0x0D || self == 0x0A }
}
