import Answers
import Texts

/// How a file writes its numbers, as far as they tell: `3,5` or `3.5`.
///
/// Spreadsheets put semicolons between cells where numbers have a decimal comma. There `12.000` is twelve thousand, unless another number
/// has a point that can only be decimal.
package struct NumberStyle: Sendable {
    /// Whether semicolons stand between cells.
    private var isBetweenSemicolons = false
    /// Whether some number has a comma that sets no groups of three apart, as in `12,5`.
    private var hasCommas = false
    /// The same of points.
    private var hasPoints = false

    /// The style of JSON.
    package init() {}

    /// What the cells of a table tell.
    init(of cells: some Sequence<String>, between separator: UInt8) {
        isBetweenSemicolons = separator == UInt8(ascii: ";")
        for cell in cells where !hasPoints || !hasCommas {
            switch Self.decimalSign(in: cell.utf8) {
            case UInt8(ascii: "."): hasPoints = true
            case UInt8(ascii: ","): hasCommas = true
            default: break
            }
        }
    }

    /// The sign in a number that can only stand before decimals; nil in all else.
    private static func decimalSign(in cell: String.UTF8View) -> UInt8? {
        // Most cells are long texts.
        guard let first = cell.first, first.isDecimalDigit || first == UInt8(ascii: "-") || first == UInt8(ascii: "+") else { return nil }
        let digits = first.isDecimalDigit ? cell[...] : cell.dropFirst()
        guard let place = digits.lastIndex(where: { !$0.isDecimalDigit }),
            digits[place] == UInt8(ascii: ".") || digits[place] == UInt8(ascii: ",")
        else { return nil }
        let (whole, decimals) = (digits[..<place], digits[place...].dropFirst())
        guard let start = whole.first, start.isDecimalDigit, !decimals.isEmpty else { return nil }
        let other = digits[place] == UInt8(ascii: ".") ? UInt8(ascii: ",") : UInt8(ascii: ".")
        guard whole.allSatisfy({ $0.isDecimalDigit || $0 == other }) else { return nil }
        // `12.000` may be either, and `1.234,5` and `0.125` may not.
        let isGroup = decimals.count == 3 && whole.count <= 3 && start != UInt8(ascii: "0")
        return isGroup ? nil : digits[place]
    }

    /// Whether `1,234` is less than two.
    package var hasDecimalCommas: Bool { isBetweenSemicolons && !hasPoints }

    /// A number as JSON has it: `1.234,5` becomes `1234.5`, and `12.000` becomes `12000`, where that is the style; other texts stay.
    ///
    /// - Parameter mayList: Whether `2,7` may be two values. Without semicolons it then tells nothing about points.
    package func plain(_ text: String, mayList: Bool) -> String {
        if hasPoints { return text }
        if isBetweenSemicolons || hasCommas && !mayList, text.unsigned.pointedGroups > 0 { return text.replacing(".", with: "") }
        return hasDecimalCommas ? text.withDecimalPoint : text
    }

    /// Whether no cell tells what a number such as `12.000` is.
    package var isUnclear: Bool { isBetweenSemicolons && !hasPoints && !hasCommas }

    /// What a number such as `12.000` may be, 12000 and 12, where nothing tells; nil for others.
    package func meanings(of number: String) -> [String]? {
        guard isUnclear, number.unsigned.pointedGroups == 2,
            let small = ExactNumber(number.withoutOuterSpace)?.text
        else { return nil }
        // 1.234 would be as unclear again.
        return [number.withoutOuterSpace.replacing(".", with: ""), small + (number.withoutOuterSpace.hasSuffix(small) ? "0" : "")]
    }
}

extension String {
    /// The text without outer white space and a leading sign.
    fileprivate var unsigned: String {
        let text = withoutOuterSpace
        return text.first == "-" || text.first == "+" ? String(text.dropFirst()) : text
    }

    /// A number that is written `1.234,5` as `1234.5`; any other text as it is.
    fileprivate var withDecimalPoint: String {
        let sides = unsigned.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        let isDigits = { (side: String) in !side.isEmpty && side.utf8.allSatisfy(\.isDecimalDigit) }
        guard sides.count == 2, isDigits(sides[0]) || sides[0].pointedGroups > 0, isDigits(sides[1]) else { return self }
        return replacing(".", with: "").replacing(",", with: ".")
    }
}
