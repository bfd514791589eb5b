/// Writes a small .xlsx file from pieces of XML, as a zip archive without compression.
///
/// Cell styles: 0 is general, 1 a built-in date, 2 a custom date with time, 3 a time, 4 five digits, 5 a number with a unit.
package struct WorkbookWriter {
    /// The file.
    package private(set) var bytes: [UInt8] = []

    /// - Parameters:
    ///   - sheets: Names, and the content of each `sheetData`. A sheet named `hidden` is hidden.
    ///   - strings: The content of each shared string.
    package init(sheets: [(name: String, rows: String)], strings: [String] = [], countsFrom1904: Bool = false) {
        let tabs = sheets.enumerated().map {
            #"<sheet name="\#($1.name)" state="\#($1.name == "hidden" ? "hidden" : "visible")" r:id="s\#($0)"/>"#
        }
        let targets = sheets.indices.map { ("s\($0)", "worksheet") } + [("strings", "sharedStrings"), ("styles", "styles")]
        let links = targets.map { #"<Relationship Id="\#($0)" Type="relationships/\#($1)" Target="\#($0).xml"/>"# }
        let styles = """
            <styleSheet><numFmts><numFmt numFmtId="164" formatCode="[$-407]dd\\.mm\\.yyyy hh:mm"/>
            <numFmt numFmtId="165" formatCode="00000"/><numFmt numFmtId="166" formatCode="[Red]0.0 &quot;days&quot;"/></numFmts>
            <cellStyleXfs><xf numFmtId="14"/></cellStyleXfs>
            <cellXfs>\([0, 14, 164, 21, 165, 166].map { #"<xf numFmtId="\#($0)"/>"# }.joined())</cellXfs></styleSheet>
            """
        let parts = [
            ("xl/workbook.xml", #"<workbook><workbookPr date1904="\#(countsFrom1904)"/><sheets>\#(tabs.joined())</sheets></workbook>"#),
            ("xl/_rels/workbook.xml.rels", "<Relationships>\(links.joined())</Relationships>"), ("xl/styles.xml", styles),
            ("xl/strings.xml", "<sst>\(strings.map { "<si>\($0)</si>" }.joined())</sst>"),
        ]
        pack(parts + sheets.enumerated().map { ("xl/s\($0).xml", "<worksheet><sheetData>\($1.rows)</sheetData></worksheet>") })
    }

    /// A row of inline strings.
    package static func row(_ cells: String...) -> String {
        "<row>" + cells.map { #"<c t="inlineStr"><is><t>\#($0)</t></is></c>"# }.joined() + "</row>"
    }

    private mutating func pack(_ parts: [(name: String, text: String)]) {
        func numbers(_ fields: (value: Int, bytes: Int)...) -> [UInt8] {
            fields.flatMap { field in (0..<field.bytes).map { UInt8(truncatingIfNeeded: field.value >> (8 * $0)) } }
        }
        var directory: [UInt8] = []
        for (name, text) in parts {
            var checksum = UInt32.max
            for byte in text.utf8 {
                checksum ^= UInt32(byte)
                for _ in 0..<8 { checksum = checksum & 1 == 0 ? checksum >> 1 : checksum >> 1 ^ 0xEDB8_8320 }
            }
            let common = numbers((20, 2), (0, 8), (Int(~checksum), 4), (text.utf8.count, 4), (text.utf8.count, 4), (name.utf8.count, 4))
            directory += numbers((0x0201_4B50, 4), (20, 2)) + common + numbers((0, 10), (bytes.count, 4)) + Array(name.utf8)
            bytes += numbers((0x0403_4B50, 4)) + common + Array((name + text).utf8)
        }
        let end = numbers((0x0605_4B50, 8), (parts.count, 2), (parts.count, 2), (directory.count, 4), (bytes.count, 4), (0, 2))
        bytes += directory + end
    }
}
