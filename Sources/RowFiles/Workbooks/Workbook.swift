/// The visible sheets of an Excel workbook (.xlsx, ECMA-376), with each cell as text.
struct Workbook {
    /// A sheet's rows that are not blank.
    struct Sheet {
        let name: String
        /// Each with its number in the sheet, and its cells from column A to the last that has a value.
        var rows: [(number: Int, cells: [String])] = []
        /// The first cell with a formula whose value was not saved.
        var uncomputedCell: String?
    }

    /// The visible sheets that have data, in the order of their tabs.
    private(set) var sheets: [Sheet] = []

    private var archive: ZipArchive
    private var sharedStrings: [String] = []
    private var formats: [CellFormat] = []
    private var countsFrom1904 = false
    /// The number of bytes that cells may still take.
    ///
    /// Shared strings and sparse rows are much larger in memory than in the file.
    private var room = Self.mostBytes

    /// The most bytes of unpacked XML, and of cells.
    static let mostBytes = 128 << 20
    private static let mainPart = "xl/workbook.xml"
    private static let mostColumns = 16_384

    /// Reads a workbook; nil if the file is of another kind.
    static func read(_ bytes: [UInt8]) throws(TableFault) -> Workbook? {
        guard bytes.starts(with: [0x50, 0x4B, 3, 4]) else { return nil }
        var isWorkbook: Bool?
        do {
            let archive = try ZipArchive(bytes, unpackingAtMost: mostBytes)
            isWorkbook = archive.contains(mainPart)
            return isWorkbook == true ? try Workbook(archive) : nil
        } catch {
            // Without a directory, the members' local headers reveal the kind of archive.
            guard isWorkbook ?? (bytes.prefix(1 << 20).firstRange(of: Array("xl/work".utf8)) != nil) else { return nil }
            switch error {
            case .damaged: throw TableFault(reason: "is an Excel workbook, and damaged or cut off")
            case .tooLarge: throw TableFault(reason: "is an Excel workbook, and holds more than \(mostBytes) bytes", isTooLarge: true)
            case .unsupported(let clause): throw TableFault(reason: "is an Excel workbook, and \(clause)")
            case .missingLibrary(let reason): throw TableFault(reason: "is an Excel workbook, but \(reason)", needsLibrary: true)
            }
        }
    }

    private init(_ archive: ZipArchive) throws(ReadingFault) {
        self.archive = archive
        var worksheets: [String: String] = [:], others: Set<String> = []
        for (name, link) in try elements(of: "xl/_rels/workbook.xml.rels") where name == "Relationship" {
            guard let id = link["Id"], let type = link["Type"], let target = link["Target"] else { throw .damaged }
            let part = target.hasPrefix("/") ? String(target.dropFirst()) : "xl/" + target
            if type.hasSuffix("/worksheet") { worksheets[id] = part } else { others.insert(id) }
            if type.hasSuffix("/sharedStrings") { try readSharedStrings(part) }
            if type.hasSuffix("/styles") { try readFormats(part) }
        }
        let book = try elements(of: Self.mainPart)
        countsFrom1904 = book.contains { $0.name == "workbookPr" && ["1", "true"].contains($0.attributes["date1904"]) }
        for (name, tab) in book where name == "sheet" && tab["state", default: "visible"] == "visible" {
            // A tab may also be a chart.
            guard let id = tab["id"], let title = tab["name"], worksheets[id] != nil || others.contains(id) else { throw .damaged }
            guard let part = worksheets[id] else { continue }
            let sheet = try readSheet(part, named: title)
            if !sheet.rows.isEmpty { sheets.append(sheet) }
        }
    }

    private mutating func elements(of part: String) throws(ReadingFault) -> [(name: String, attributes: [String: String])] {
        var (scanner, found) = (XMLScanner(try archive.content(of: part)), [(name: String, attributes: [String: String])]())
        while let event = try scanner.next() {
            guard case .start(let name, let attributes) = event else { continue }
            try spend(256)
            found.append((name, attributes))
        }
        return found
    }

    private mutating func readSharedStrings(_ part: String) throws(ReadingFault) {
        var scanner = XMLScanner(try archive.content(of: part))
        while let event = try scanner.next() {
            guard case .start("si", _) = event else { continue }
            try spend(MemoryLayout<String>.stride)
            sharedStrings.append(try Self.content(of: "si", from: &scanner).text)
        }
    }

    private mutating func readFormats(_ part: String) throws(ReadingFault) {
        var (scanner, custom, list) = (XMLScanner(try archive.content(of: part)), [Int: CellFormat](), "")
        while let event = try scanner.next() {
            switch event {
            case .start(let name, _) where name == "numFmts" || name == "cellXfs": list = name
            case .end(let name) where name == list: list = ""
            case .start(let name, let attributes):
                let id = attributes["numFmtId"].flatMap { Int($0) } ?? 0
                if list == "numFmts", let code = attributes["formatCode"] { custom[id] = CellFormat(code: code) }
                if list == "cellXfs", name == "xf" { formats.append(custom[id] ?? CellFormat(id: id)) }
            case .end, .text: break
            }
        }
    }

    private mutating func readSheet(_ part: String, named name: String) throws(ReadingFault) -> Sheet {
        var (scanner, sheet) = (XMLScanner(try archive.content(of: part)), Sheet(name: name))
        var (number, column, cells) = (0, -1, [String]())
        while let event = try scanner.next() {
            switch event {
            case .start("row", let attributes):
                guard let next = Int(attributes["r"] ?? "\(number + 1)"), next > number, next < Int32.max else { throw .damaged }
                (number, column, cells) = (next, -1, [])
            case .start("c", let attributes):
                column = attributes["r"].map(Self.column) ?? column + 1
                guard 0..<Self.mostColumns ~= column else { throw .damaged }
                let content = try Self.content(of: "c", from: &scanner), text = try text(of: content, attributes: attributes)
                if content.hasFormula, text.isEmpty, attributes["t"] != "str", sheet.uncomputedCell == nil {
                    sheet.uncomputedCell = attributes["r"] ?? "\(column + 1) of row \(number)"
                }
                if text.isEmpty { continue }
                let added = max(0, column + 1 - cells.count)
                try spend(text.utf8.count + added * MemoryLayout<String>.stride)
                cells += repeatElement("", count: added)
                cells[column] = text
            case .end("row"):
                guard number > sheet.rows.last?.0 ?? 0 else { throw .damaged }
                if !cells.allSatisfy({ $0.allSatisfy(\.isWhitespace) }) { sheet.rows.append((number, cells)) }
                cells = []
            default: break
            }
        }
        return sheet
    }

    private mutating func spend(_ bytes: Int) throws(ReadingFault) {
        guard bytes <= room else { throw .tooLarge }
        room -= bytes
    }

    /// The stored value of a cell, and the text of its runs or those of a shared string.
    private typealias Content = (value: String, text: String, hasFormula: Bool)

    private func text(of content: Content, attributes: [String: String]) throws(ReadingFault) -> String {
        if content.value.isEmpty { return content.text }
        switch attributes["t"] ?? "n" {
        case "s":
            guard let index = Int(content.value), sharedStrings.indices.contains(index) else { throw .damaged }
            return sharedStrings[index]
        case "b": return content.value == "0" || content.value == "false" ? "FALSE" : "TRUE"
        case "d": return content.value.replacing(/T00:00:00(\.0+)?Z?$/, with: "")
        case "n":
            guard let style = Int(attributes["s"] ?? "0"), style == 0 || formats.indices.contains(style),
                let text = (formats.isEmpty ? .number : formats[style]).text(of: content.value, countsFrom1904: countsFrom1904)
            else { throw .damaged }
            return text
        default: return Self.unescaped(content.value)
        }
    }

    /// Reads up to the end of an element.
    ///
    /// Phonetic guides are not part of the text.
    private static func content(of element: String, from scanner: inout XMLScanner) throws(ReadingFault) -> Content {
        var (content, current, isPhonetic): (Content, String, Bool) = (("", "", false), "", false)
        while let event = try scanner.next() {
            switch event {
            case .start(let name, _):
                current = name
                if name == "f" { content.hasFormula = true }
                if name == "rPh" { isPhonetic = true }
            case .text(let text):
                if current == "v" { content.value += text }
                if current == "t", !isPhonetic { content.text += unescaped(text) }
            case .end(let name):
                if name == element { return content }
                if name == "rPh" { isPhonetic = false }
                current = ""
            }
        }
        throw .damaged
    }

    /// The text with each `_xHHHH_` replaced by that UTF-16 code unit.
    private static func unescaped(_ text: String) -> String {
        guard text.utf8.contains(UInt8(ascii: "_")) else { return text }
        var (rest, units) = (Array(text.utf16)[...], [UInt16]())
        while let first = rest.first {
            let isEscape = rest.starts(with: "_x".utf16) && rest.dropFirst(6).first == first
            let digits = isEscape ? String(decoding: rest.dropFirst(2).prefix(4), as: UTF16.self) : ""
            let unit = digits.allSatisfy(\.isHexDigit) ? UInt16(digits, radix: 16) : nil
            units.append(unit ?? first)
            rest = rest.dropFirst(unit == nil ? 1 : 7)
        }
        return String(decoding: units, as: UTF16.self)
    }

    /// The column of a reference such as `AB12`, from 0.
    private static func column(of reference: String) -> Int {
        reference.utf8.prefix(4).prefix { 0x41...0x5A ~= $0 }.reduce(0) { $0 * 26 + Int($1) - 0x40 } - 1
    }
}
