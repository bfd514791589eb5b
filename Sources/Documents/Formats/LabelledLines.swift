import RowFiles
import Texts

/// A line of a text file.
struct TextLine {
    let number: Int
    let text: String

    /// The lines of a text, whatever their ends are.
    ///
    /// - Throws: `notUTF8` with the first line that has an invalid byte.
    static func all(in text: ArraySlice<UInt8>, keepsBlank: Bool = false) throws(RowFileFault) -> [TextLine] {
        let end = UInt8(ascii: text.contains(UInt8(ascii: "\n")) ? "\n" : "\r")
        var lines: [TextLine] = []
        for (index, bytes) in text.split(separator: end, omittingEmptySubsequences: false).enumerated() {
            guard keepsBlank || !bytes.allSatisfy(\.isSpace) else { continue }
            guard let line = String(validating: bytes.last == UInt8(ascii: "\r") ? bytes.dropLast() : bytes, as: UTF8.self) else {
                let valid = zip(bytes, String(decoding: bytes, as: UTF8.self).utf8).prefix { $0 == $1 }.count
                throw RowFileFault(line: index + 1, fault: .notUTF8(byte: valid + 1))
            }
            lines.append(TextLine(number: index + 1, text: line))
        }
        return lines
    }
}

/// The layout of lines that each hold a label and a text, which may contain the separator.
enum LabelledLines: Equatable {
    /// Any number of words such as `__label__sport`, anywhere in the line.
    case fastText
    case labelFirst(separator: String)
    case labelLast(separator: String)

    private static let labelPrefix = "__label__"
    private static let separators = ["\t", ";", "|", ",", ": ", " "]
    private static let fewestLines = 10

    /// Infers the layout from a sample of the lines, which begins with the first; nil if they have none of these.
    init?(_ lines: [TextLine]) {
        let marked = lines.map { line in
            Self.words(of: line.text).contains { $0.hasPrefix(Self.labelPrefix) && !$0.dropLast().contains(where: ",;".contains) }
        }
        if marked.first == true, marked.mostSatisfy({ $0 }) {
            self = .fastText
            return
        }
        let layouts =
            Self.separators.map { Self.labelFirst(separator: $0) } + Self.separators.prefix(4).map { Self.labelLast(separator: $0) }
        guard lines.count >= Self.fewestLines, let layout = layouts.first(where: { $0.fits(lines) }) else { return nil }
        self = layout
    }

    /// The lines as records with `text` and `label`, or with `labels` if a line has several.
    func records(of lines: [TextLine]) throws(RowFileFault) -> [Record] {
        if self == .fastText { return Self.records(ofFastText: lines) }
        return try lines.map { line throws(RowFileFault) in
            guard let (label, text) = parts(of: line.text) else {
                throw .unconvertible(line: line.number, "the line is not a label with a text, as the others are; correct or remove it")
            }
            return Record(fields: [("text", DocumentValue(text)), ("label", DocumentValue(label))], line: line.number)
        }
    }

    private static func records(ofFastText lines: [TextLine]) -> [Record] {
        var records = lines.map { line -> Record in
            let words = words(of: line.text)
            let labels = words.filter { $0.hasPrefix(labelPrefix) }.map {
                DocumentValue($0.dropFirst(labelPrefix.count))
            }
            // fastText's own scripts leave the comma of a CSV file between label and text.
            let text = words.filter { !$0.hasPrefix(labelPrefix) }.drop { $0 == "," }.joined(separator: " ")
            return Record(
                fields: [("text", DocumentValue(text)), ("labels", labels.isEmpty ? .null : DocumentValue(list: labels))], line: line.number
            )
        }
        records.unwrapSingleValues(of: "labels")
        guard records.values(of: "labels").first?.isList == false else { return records }
        for index in records.indices { records[index].rename("labels", to: "label") }
        return records
    }

    private static func words(of line: String) -> [Substring] { line.split { $0 == " " || $0 == "\t" } }

    /// Whether nearly all lines have a label from a small set; a header would have none.
    private func fits(_ lines: [TextLine]) -> Bool {
        let parts = lines.compactMap { self.parts(of: $0.text) }
        let counts = Dictionary(parts.map { ($0.label, 1) }, uniquingKeysWith: +)
        guard 50 * parts.count >= 49 * lines.count, counts.count > 1, 3 * counts.count <= parts.count,
            let first = self.parts(of: lines[0].text), counts[first.label, default: 0] > 1 || TableSample.isData(first.text),
            parts.mostSatisfy({ DocumentValue.hasWords(2, in: $0.text) })
        else { return false }
        switch self {
        case .fastText: return true
        case .labelFirst(" "):
            // Questions also begin with few different words, but these are written as words, and a sentence continues after them.
            let areCodes = counts.keys.allSatisfy {
                !$0.contains(where: \.isLowercase) && $0 != "I" && $0 != "A" || $0.dropLast().contains(where: ":_".contains)
            }
            return areCodes
                || counts.keys.allSatisfy { $0.first?.isLowercase == true } && parts.mostSatisfy { $0.text.first?.isUppercase == true }
        case .labelFirst(": "):
            // Questions and answers, or the speakers of a dialogue, take turns.
            return counts.keys.allSatisfy {
                !FieldName.isKnown($0) && $0.count > 1 && !["user", "human", "assistant"].contains($0.lowercased())
            }
        case .labelFirst(let separator), .labelLast(let separator):
            // If most lines have the same number of further separators, they are a table with more columns and some faulty rows.
            let widths = Dictionary(
                lines.map { ($0.text.split(separator: separator, omittingEmptySubsequences: false).count, 1) }, uniquingKeysWith: +)
            return !widths.contains { $0.key > 2 && 10 * $0.value >= 7 * lines.count }
        }
    }

    /// The label and the text of a line; nil if it lacks the separator, or if the label's place holds something else.
    private func parts(of line: String) -> (label: String, text: String)? {
        var (label, text) = (line[...], line[...])
        switch self {
        case .fastText: return nil
        case .labelFirst(let separator):
            guard let cut = line.firstRange(of: separator) else { return nil }
            (label, text) = (line[..<cut.lowerBound], line[cut.upperBound...])
        case .labelLast(let separator):
            guard let cut = line.lastIndex(where: separator.contains) else { return nil }
            (label, text) = (line[cut...].dropFirst(), line[..<cut])
        }
        let name = Self.unquoted(label.withoutOuterSpace)
        guard name.contains(where: { $0.isLetter || $0.isNumber }), name.count <= 60, name.split(separator: " ").count <= 3 else {
            return nil
        }
        return (name, self == .labelFirst(separator: " ") ? text.withoutOuterSpace : Self.unquoted(text.withoutOuterSpace))
    }

    /// A cell without the single or double quotes around it, if those within it are doubled.
    private static func unquoted(_ cell: String) -> String {
        guard cell.count > 1, let quote = cell.first, quote == "\"" || quote == "'", cell.last == quote else { return cell }
        let pieces = cell.dropFirst().dropLast().split(separator: "\(quote)\(quote)", omittingEmptySubsequences: false)
        return pieces.contains { $0.contains(quote) } ? cell : pieces.joined(separator: String(quote))
    }
}
