import Answers
import Texts

/// The decimal separator of a file, `3,5` or `3.5`, as far as its numbers reveal it.
///
/// Spreadsheets separate cells by semicolons in locales with a decimal comma. In such a file `12.000` is twelve thousand, unless another
/// number has a point that can only be decimal.
package struct NumberStyle: Sendable {
    /// Whether cells are separated by semicolons.
    private var isBetweenSemicolons = false
    /// Whether some number has a comma that cannot be a thousands separator, as in `12,5`.
    private var hasCommas = false
    /// The same for points.
    private var hasPoints = false

    /// The style of JSON.
    package init() {}

    /// Infers the style from the cells of a table.
    package init(of cells: some Sequence<String>, between separator: UInt8) {
        isBetweenSemicolons = separator == UInt8(ascii: ";")
        for cell in cells where !hasPoints || !hasCommas {
            switch Self.decimalSign(in: cell.utf8) {
            case UInt8(ascii: "."): hasPoints = true
            case UInt8(ascii: ","): hasCommas = true
            default: break
            }
        }
    }

    /// The separator in a number if it can only be a decimal separator; otherwise nil.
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

    /// Converts a number in this style to JSON's: `1.234,5` becomes `1234.5`, and `12.000` becomes `12000`; other text is unchanged.
    ///
    /// - Parameter mayList: Whether `2,7` may be two values. Without semicolons it is then no evidence about points.
    package func plain(_ text: String, mayList: Bool) -> String {
        if hasPoints { return text }
        if isBetweenSemicolons || hasCommas && !mayList, text.unsigned.pointedGroups > 0 { return text.replacing(".", with: "") }
        return hasDecimalCommas ? text.withDecimalPoint : text
    }

    /// The style of scores, which are rarely thousands: one decimal comma shows that `3,643` has one too, whatever separates the cells.
    package var ofScores: NumberStyle {
        var style = self
        style.isBetweenSemicolons = isBetweenSemicolons || hasCommas
        return style
    }

    /// Whether no cell resolves the meaning of a number such as `12.000`.
    package var isUnclear: Bool { isBetweenSemicolons && !hasPoints && !hasCommas }

    /// The two readings of a number such as `12.000`, 12000 and 12, if the style is unclear; otherwise nil.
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
