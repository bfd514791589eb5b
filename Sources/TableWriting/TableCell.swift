import RowFiles
import Texts

/// A value in a table; numbers, lists and objects are kept as their JSON.
enum TableCell {
    case null
    case bool(Bool)
    case number(String)
    case text(String)
    case list(json: String)
    case object(json: String)

    /// The most decimal digits that a Double always keeps, and that a spreadsheet shows.
    private static let exactDigits = 15

    /// The cell of valid JSON without white space around it.
    init(json: String) {
        switch json.unicodeScalars.first {
        case "n": self = .null
        case "t", "f": self = .bool(json == "true")
        case "\"": self = .text(RowOutput.cell(json: json))
        case "[": self = .list(json: json)
        case "{": self = .object(json: json)
        default: self = .number(json)
        }
    }

    /// The value in a column of texts; nil for null.
    var text: String? {
        switch self {
        case .null: nil
        case .bool(let value): "\(value)"
        case .number(let text), .text(let text), .list(let text), .object(let text): text
        }
    }

    /// The elements of a list, or the members of an object with their names; none for other values.
    var parts: [(name: String?, cell: TableCell)] {
        switch self {
        case .list(let json), .object(let json): (JSONNode.parts(of: json) ?? []).map { ($0.name, TableCell(json: $0.text)) }
        case .null, .bool, .number, .text: []
        }
    }

    /// The Double of a JSON number; nil if it would lose digits, as a long id does.
    static func double(of number: String) -> Double? {
        guard let value = Double(number), value.isFinite else { return nil }
        if number.utf8.allSatisfy({ isDigit($0) || $0 == UInt8(ascii: "-") }) {
            return number.utf8.count(where: isDigit) <= exactDigits ? value : nil
        }
        return significantDigits(of: number) == significantDigits(of: "\(value)") ? value : nil
    }

    /// Whether a text is a number as a spreadsheet shows it, unlike `007`, `3.10`, `+49`, `1e5` or a whole number of twelve digits.
    static func isPlainNumber(_ text: String) -> Bool {
        let unsigned = text.utf8.dropFirst(text.utf8.first == UInt8(ascii: "-") ? 1 : 0)
        let sides = unsigned.split(separator: UInt8(ascii: "."), maxSplits: 1, omittingEmptySubsequences: false)
        guard sides.allSatisfy({ !$0.isEmpty && $0.allSatisfy(isDigit) }), text != "-0" else { return false }
        let zero = UInt8(ascii: "0")
        let isPadded = sides[0].count > 1 && sides[0].first == zero || sides.count == 2 && sides[1].last == zero
        return !isPadded && sides[0].count < 12 && significantDigits(of: text).count <= exactDigits
    }

    private static func isDigit(_ byte: UInt8) -> Bool { UInt8(ascii: "0")...UInt8(ascii: "9") ~= byte }

    /// The digits of a number before any exponent, without zeros at their ends.
    private static func significantDigits(of number: String) -> ArraySlice<UInt8> {
        let all: [UInt8] = number.utf8.prefix { $0 != UInt8(ascii: "e") && $0 != UInt8(ascii: "E") }.filter(isDigit)
        var digits = all.drop { $0 == UInt8(ascii: "0") }
        while digits.last == UInt8(ascii: "0") { digits.removeLast() }
        return digits
    }
}
