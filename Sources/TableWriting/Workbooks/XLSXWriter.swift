import Texts

/// A writer of Excel workbooks (.xlsx, ECMA-376) with one sheet, which is built in memory.
///
/// A text is a shared string in a cell of the format Text. So it is never a formula, a number or a date, also after the user edits it.
struct XLSXWriter {
    /// The limits of Excel; the characters of a cell are counted in UTF-16.
    static let limits = (rows: 1 << 20, columns: 1 << 14, characters: 32_767)

    private let names: [String]
    private let letters: [String]
    private var rowNumber = 0
    private var sheetData: [UInt8] = []
    private var sharedStrings: [UInt8] = []
    /// The keys are bytes, since Swift's strings are equal if they differ only in Unicode normalisation.
    private var stringIndices: [[UInt8]: Int] = [:]

    /// The workbook of some rows, with the names of their columns in the first row.
    static func file(of rows: TableRows) throws -> [UInt8] {
        var writer = XLSXWriter(names: rows.names)
        try writer.append(rows.names.map(TableCell.text))
        try rows.read { try writer.append($0) }
        return try ZipWriter.archive(of: writer.parts)
    }

    /// The reason why a text is too long for a cell; nil if it is not.
    static func objection(toText text: String, in column: String) -> String? {
        guard text.utf8.count > limits.characters, case let count = text.utf16.count, count > limits.characters else { return nil }
        return "'\(column.shown)' has \(count) characters, and a cell of a workbook holds at most \(limits.characters)"
    }

    private init(names: [String]) {
        self.names = names
        letters = names.indices.map(Self.letters(ofColumn:))
    }

    private mutating func append(_ cells: [TableCell]) throws(TableError) {
        rowNumber += 1
        sheetData += #"<row r="\#(rowNumber)">"#.utf8
        for (column, cell) in cells.enumerated() {
            guard let text = cell.text, !text.isEmpty else { continue }
            if let objection = Self.objection(toText: text, in: names[column]) { throw TableError("in row \(rowNumber), \(objection)") }
            let content: String
            switch cell {
            case .bool(let value): content = #" t="b"><v>\#(value ? 1 : 0)"#
            case .number(let digits) where TableCell.double(of: digits) != nil: content = "><v>\(digits)"
            default: content = #" s="1" t="s"><v>\#(index(of: text))"#
            }
            sheetData += #"<c r="\#(letters[column])\#(rowNumber)"\#(content)</v></c>"#.utf8
        }
        sheetData += "</row>".utf8
    }

    /// The index of a text among the shared strings, to which a new one is added.
    private mutating func index(of text: String) -> Int {
        let bytes = Self.escaped(text)
        if let index = stringIndices[bytes] { return index }
        let index = stringIndices.count
        stringIndices[bytes] = index
        sharedStrings += #"<si><t xml:space="preserve">"#.utf8
        sharedStrings += bytes
        sharedStrings += "</t></si>".utf8
        return index
    }

    /// A text as XML; characters that XML forbids are written as `_xHHHH_`, and so is the underscore of a text that looks like that.
    private static func escaped(_ text: String) -> [UInt8] {
        let scalars = Array(text.unicodeScalars)
        func looksEscaped(at index: Int) -> Bool {
            index + 6 < scalars.count && scalars[index + 1] == "x" && scalars[index + 6] == "_"
                && scalars[(index + 2)...(index + 5)].allSatisfy(\.properties.isASCIIHexDigit)
        }
        var bytes: [UInt8] = []
        for (index, scalar) in scalars.enumerated() {
            switch scalar {
            case "&": bytes += "&amp;".utf8
            case "<": bytes += "&lt;".utf8
            case ">": bytes += "&gt;".utf8
            // A parser of XML would turn it into a line feed.
            case "\r": bytes += "&#13;".utf8
            case "\t", "\n": bytes.append(UInt8(ascii: scalar))
            case "_" where looksEscaped(at: index), "\0"..."\u{1F}", "\u{FFFE}", "\u{FFFF}":
                bytes += "_x\(String(0x10000 + scalar.value, radix: 16, uppercase: true).dropFirst())_".utf8
            default: UTF8.encode(scalar) { bytes.append($0) }
            }
        }
        return bytes
    }

    /// The letters of a column that is counted from 0: A to Z, then AA.
    private static func letters(ofColumn index: Int) -> String {
        (index < 26 ? "" : letters(ofColumn: index / 26 - 1)) + String(Unicode.Scalar(UInt8(ascii: "A") + UInt8(index % 26)))
    }

    // MARK: - The parts of the archive

    private static let schemas = "http://schemas.openxmlformats.org"
    private static let mainNamespace = schemas + "/spreadsheetml/2006/main"
    private static let relations = schemas + "/officeDocument/2006/relationships"

    /// The two fills that Excel requires, and two formats of cells: General, and Text, which is the built-in number format 49.
    private static let styles = """
        <fonts count="1"><font><sz val="11"/><name val="Calibri"/></font></fonts>\
        <fills count="2"><fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>\
        <borders count="1"><border><left/><right/><top/><bottom/><diagonal/></border></borders>\
        <cellStyleXfs count="1"><xf numFmtId="0" fontId="0" fillId="0" borderId="0"/></cellStyleXfs>\
        <cellXfs count="2"><xf numFmtId="0" fontId="0" fillId="0" borderId="0" xfId="0"/>\
        <xf numFmtId="49" fontId="0" fillId="0" borderId="0" xfId="0" applyNumberFormat="1"/></cellXfs>\
        <cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles>
        """

    private var parts: [(name: String, content: [UInt8])] {
        let linked = [(type: "worksheet", path: "worksheets/sheet1.xml"), ("sharedStrings", "sharedStrings.xml"), ("styles", "styles.xml")]
        var types = #"<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>"#
        types += #"<Default Extension="xml" ContentType="application/xml"/>"#
        for (type, path) in [("sheet.main", "workbook.xml")] + linked {
            let contentType = "application/vnd.openxmlformats-officedocument.spreadsheetml.\(type)+xml"
            types += #"<Override PartName="/xl/\#(path)" ContentType="\#(contentType)"/>"#
        }
        let sheets = #"<sheets><sheet xmlns:r="\#(Self.relations)" name="Sheet1" sheetId="1" r:id="rId1"/></sheets>"#
        let start = #"<dimension ref="A1:\#(letters.last ?? "A")\#(rowNumber)"/><sheetData>"#
        return [
            ("[Content_Types].xml", Self.document("Types", in: Self.schemas + "/package/2006/content-types", types.utf8)),
            ("_rels/.rels", Self.relationships([("officeDocument", "xl/workbook.xml")])),
            ("xl/workbook.xml", Self.document("workbook", sheets.utf8)),
            ("xl/_rels/workbook.xml.rels", Self.relationships(linked)),
            ("xl/worksheets/sheet1.xml", Self.document("worksheet", Array(start.utf8) + sheetData + Array("</sheetData>".utf8))),
            ("xl/sharedStrings.xml", Self.document("sst", sharedStrings)),
            ("xl/styles.xml", Self.document("styleSheet", Self.styles.utf8)),
        ]
    }

    private static func relationships(_ links: [(type: String, path: String)]) -> [UInt8] {
        let elements = links.enumerated().map {
            #"<Relationship Id="rId\#($0 + 1)" Type="\#(relations)/\#($1.type)" Target="\#($1.path)"/>"#
        }
        return document("Relationships", in: schemas + "/package/2006/relationships", elements.joined().utf8)
    }

    private static func document(_ root: String, in namespace: String = mainNamespace, _ content: some Sequence<UInt8>) -> [UInt8] {
        var bytes = Array(#"<?xml version="1.0" encoding="UTF-8" standalone="yes"?><\#(root) xmlns="\#(namespace)">"#.utf8)
        bytes += content
        bytes += "</\(root)>".utf8
        return bytes
    }
}
