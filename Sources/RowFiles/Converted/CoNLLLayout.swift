import Texts

/// The layout of a CoNLL file: a token and its tags in each line, and a blank line after each sentence.
struct CoNLLLayout {
    private let tokenColumn: Int
    private let tagColumn: Int
    /// The number of the line that names the columns; nil if there is none.
    private let headerLine: Int?

    private typealias Line = (number: Int, cells: [String])

    private static let sampledBytes = 1 << 14
    /// The number of columns of CoNLL-U and CoNLL-X, and the one with the part of speech.
    private static let treebankWidth = 10
    private static let wordClassColumn = 3

    /// Infers the layout from the start of a text; nil if the text has another format.
    init?(_ text: ArraySlice<UInt8>) {
        let start = text.prefix(Self.sampledBytes)
        let end = start.count == text.count ? start.endIndex : start.lastIndex(of: UInt8(ascii: "\n")) ?? start.startIndex
        let sentences = Self.sentences(in: start[..<end])
        let all = Array(sentences.joined())
        guard sentences.count > 1 || Self.isOneSentence(all), all.count >= 2 * sentences.count else { return nil }
        let width = all[1].cells.count
        let lines = all.dropFirst().map(\.cells).filter { $0.count == width }
        guard width > 1, 10 * lines.count >= 9 * (all.count - 1) else { return nil }
        let values = (0..<width).map { column in Set(lines.map { $0[column] }) }
        let token = width > 2 && values[0].allSatisfy({ Int($0) != nil }) ? 1 : 0
        guard 10 * lines.count(where: { $0[token].contains(" ") }) < lines.count else { return nil }
        let spans = (token + 1..<width).filter { values[$0].allSatisfy(Self.isSpanTag) }
        // CoNLL-2003 has syntactic chunks before its entities.
        if let column = spans.first(where: { values[$0].isDisjoint(with: ["B-NP", "I-NP"]) }) ?? spans.last {
            tagColumn = column
            headerLine = all[0].cells.count == width && !Self.isSpanTag(all[0].cells[column]) ? all[0].number : nil
        } else if width == 2, sentences.count >= 5, Self.areWordClasses(all.map { $0.cells[$0.cells.count - 1] }) {
            tagColumn = 1
            headerLine = nil
        } else if width == Self.treebankWidth, token == 1, Self.areWordClasses(lines.map { $0[Self.wordClassColumn] }) {
            tagColumn = Self.wordClassColumn
            headerLine = nil
        } else {
            return nil
        }
        tokenColumn = token
    }

    /// The sentences as objects with `tokens` and `tags`.
    func rows(of text: ArraySlice<UInt8>) throws(RowFileFault) -> [RowFile.Row] {
        var rows: [RowFile.Row] = []
        for sentence in Self.sentences(in: text) {
            let lines = sentence.filter { $0.number != headerLine }
            guard let first = lines.first else { continue }
            if let short = lines.first(where: { $0.cells.count <= tagColumn }) {
                let expected = "a tag in column \(tagColumn + 1), as in the other lines of this CoNLL file"
                throw RowFileFault(line: short.number, fault: .wrongType(field: "tags", found: "nothing", expected: expected))
            }
            let tokens = JSONNode.array(lines.map { .string($0.cells[tokenColumn]) })
            let tags = JSONNode.array(lines.map { .string($0.cells[tagColumn]) })
            let json = #"{"tokens":\#(tokens.text),"tags":\#(tags.text)}"#
            rows.append(RowFile.Row(number: first.number, place: rows.count + 1, json: Array(json.utf8)[...]))
        }
        return rows
    }

    /// The lines between blank ones, without comments and marks of documents.
    private static func sentences(in text: ArraySlice<UInt8>) -> [[Line]] {
        var sentences: [[Line]] = [[]]
        for (index, line) in text.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).enumerated() {
            if line.allSatisfy(\.isSpace) || line.starts(with: "-DOCSTART-".utf8) {
                if sentences[sentences.count - 1].count > 0 { sentences.append([]) }
                continue
            }
            let separator = line.contains(UInt8(ascii: "\t")) ? UInt8(ascii: "\t") : UInt8(ascii: " ")
            let cells = line.split { $0 == separator || $0.isLineEnd }.map { String(decoding: $0, as: UTF8.self) }
            guard let first = cells.first else { continue }
            let mayBeComment = sentences[sentences.count - 1].isEmpty && (first == "#" || first.hasPrefix("# "))
            if mayBeComment && !cells.contains(where: isSpanTag) { continue }
            // CoNLL-U has further lines for contractions, numbered as `1-2`, and for elided words, numbered as `1.1`.
            if cells.count == treebankWidth && first.wholeMatch(of: /[0-9]+[-.][0-9]+/) != nil { continue }
            sentences[sentences.count - 1].append((number: index + 1, cells: cells))
        }
        return sentences.filter { !$0.isEmpty }
    }

    /// Whether lines without a blank one are a tagged sentence: they have no header, and are too few to be a table to learn from.
    private static func isOneSentence(_ lines: [Line]) -> Bool {
        let tags: [String] = lines.compactMap(\.cells.last)
        return lines.count < 40 && tags.allSatisfy(isSpanTag) && tags.contains("O") && tags.contains { $0 != "O" }
    }

    /// Whether a cell is a tag of the schemes IOB, IOBES or BILOU.
    private static func isSpanTag(_ cell: String) -> Bool {
        cell == "O" || ["B-", "I-", "E-", "S-", "M-", "L-", "U-"].contains { cell.hasPrefix($0) }
    }

    /// Whether most cells are words in capitals, such as `NOUN` or `PER`, and none has a small letter.
    private static func areWordClasses(_ cells: [String]) -> Bool {
        !cells.contains { $0.contains(where: \.isLowercase) } && 2 * cells.count { $0.allSatisfy(\.isUppercase) } > cells.count
    }
}
