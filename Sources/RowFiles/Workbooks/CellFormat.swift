import Answers

/// The way a workbook shows the number in a cell, as far as it changes the meaning.
///
/// Rounding, percent and currency signs are not applied.
enum CellFormat: Hashable {
    case number
    /// A whole number with leading zeros, such as a postal code.
    case padded(digits: Int)
    /// A date, with its time of day if it has one.
    case date
    case time
    /// Hours beyond 24, minutes and seconds.
    case duration

    /// A built-in format, including the dates of East Asian locales.
    init(id: Int) {
        switch id {
        case 14...17, 22, 27...31, 36, 50...54, 57, 58: self = .date
        case 18...21, 32...35, 45, 47, 55, 56: self = .time
        case 46: self = .duration
        default: self = .number
        }
    }

    /// A format code, such as `dd/mm/yyyy`.
    init(code: String) {
        // Quoted and escaped text, colours and locales hold letters without meaning.
        let section = code.prefix(255).lowercased().replacing(/"[^"]*"|[\\_*].|\[(?![hms]+\])[^\]]*\]|general/, with: "").prefix {
            $0 != ";"
        }
        if section.contains(/\[[hms]+\]/) {
            self = .duration
        } else if section.contains(where: "yd".contains) {
            self = .date
        } else if section.contains(where: "hs".contains) {
            self = .time
        } else if section.contains("m") {
            self = .date
        } else {
            self = 2...40 ~= code.count && code.allSatisfy { $0 == "0" } ? .padded(digits: code.count) : .number
        }
    }

    /// The text of a stored number; nil if it is not a number.
    ///
    /// A number outside the calendar stays a number.
    func text(of stored: String, countsFrom1904: Bool) -> String? {
        guard let value = Double(stored), value.isFinite else { return nil }
        switch self {
        case .date where 0..<2_958_466 ~= value, .time where 0..<2_958_466 ~= value, .duration where 0..<2_958_466 ~= value:
            let seconds = Int((value * 86_400).rounded()), days = seconds / 86_400
            let hours = self == .duration ? seconds / 3_600 : seconds / 3_600 % 24
            let time = [hours, seconds / 60 % 60, seconds % 60].map { Self.padded("\($0)", to: 2) }.joined(separator: ":")
            if self == .duration || days == 0 && (self == .time || !countsFrom1904) { return time }
            // The 1900 system counts a 29 February 1900, which did not exist.
            let date = Self.date(daysSince1970: countsFrom1904 ? days - 24_107 : days - (days < 60 ? 25_568 : 25_569))
            return self == .date && seconds.isMultiple(of: 86_400) ? date : date + "T" + time
        case .padded(let digits) where stored.utf8.allSatisfy(\.isDecimalDigit): return Self.padded(stored, to: digits)
        default: return stored.utf8.allSatisfy(\.isDecimalDigit) ? stored : Self.rounded(value)
        }
    }

    /// The number with the 15 significant digits that spreadsheets show.
    private static func rounded(_ value: Double) -> String? {
        let parts = "\(abs(value))".split(separator: "e"), sides = parts[0].split(separator: ".")
        var digits = String(sides.joined().drop { $0 == "0" })
        var exponent = (parts.dropFirst().first.flatMap { Int($0) } ?? 0) - (sides.dropFirst().first?.count ?? 0)
        if digits.count > 15, let leading = Int(digits.prefix(16)) {
            exponent += digits.count - 15
            digits = "\((leading + 5) / 10)"
        }
        return ExactNumber("\(value < 0 ? "-" : "")0\(digits)e\(exponent)")?.text
    }

    /// The Gregorian date in ISO form, computed in eras of 400 years that begin on 1 March.
    private static func date(daysSince1970: Int) -> String {
        let (era, dayOfEra) = (daysSince1970 + 719_468).quotientAndRemainder(dividingBy: 146_097)
        let leapDays = dayOfEra / 1_460 - dayOfEra / 36_524 + dayOfEra / 146_096
        let yearOfEra = (dayOfEra - leapDays) / 365
        let daysBefore = 365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100
        let dayOfYear = dayOfEra - daysBefore
        let monthFromMarch = (5 * dayOfYear + 2) / 153
        let day = dayOfYear - (153 * monthFromMarch + 2) / 5 + 1, month = (monthFromMarch + 2) % 12 + 1
        let year = 400 * era + yearOfEra + (month <= 2 ? 1 : 0)
        return "\(year)-\(padded("\(month)", to: 2))-\(padded("\(day)", to: 2))"
    }

    private static func padded(_ digits: String, to count: Int) -> String {
        String(repeating: "0", count: max(0, count - digits.count)) + digits
    }
}
