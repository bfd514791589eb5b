import TestSupport
import Testing
import Texts

@testable import RowFiles
@testable import TaskLibrary

@Suite("Excel workbooks")
struct WorkbookTests {
    private static let header = WorkbookWriter.row("prompt", "answer")

    private func rows(_ bytes: [UInt8]) throws -> [String] {
        try RowFile(bytes, named: "a.xlsx").rows.map { "\($0.number) " + String(decoding: $0.json, as: UTF8.self) }
    }

    private func message(_ bytes: [UInt8]) -> String {
        #expect(throws: TaskFileError.self) { try RowFile(bytes, named: "a.xlsx") }?.description ?? ""
    }

    private func answer(_ cell: String, countsFrom1904: Bool = false) throws -> JSONNode? {
        let strings = [#"<r><t>ri</t></r><r><rPr><b/></rPr><t xml:space="preserve">ch </t></r><rPh><t>guide</t></rPh>"#]
        let sheet = Self.header + #"<row r="7"><c r="B7" \#(cell)</c></row>"#
        let file = try RowFile(WorkbookWriter(sheets: [("A", sheet)], strings: strings, countsFrom1904: countsFrom1904).bytes, named: "a")
        #expect(file.rows.map(\.number) == [7] && file.unit == .row && !file.numbers.hasDecimalCommas)
        return try file.rows[0].members()["answer"]
    }

    @Test("a file of another program is read below its title, from the sheet with a prompt column, with the sheet's row numbers")
    func openpyxl() throws {
        #expect(
            try rows(TableFixture.bytes("openpyxl.xlsx")) == [
                #"4 {"category":"3","text":"Zoë & <co>"}"#, #"5 {"category":"2020-01-01","text":"when"}"#,
                #"6 {"category":"TRUE","text":"so?"}"#, #"7 {"category":"0.3","text":"sum"}"#,
            ])
    }

    static let cells: [(String, String)] = [
        ("><v>3.0</v>", "3"), ("><v>0.30000000000000004</v>", "0.3"), ("><v>-1.5E-3</v>", "-0.0015"),
        ("><v>1E+20</v>", "100000000000000000000"),
        ("><v>1.234</v>", "1.234"), ("><v>0.0</v>", "0"), (#"s="1"><v>43831</v>"#, "2020-01-01"), (#"s="1"><v>59</v>"#, "1900-02-28"),
        (#"s="2"><v>45351.75</v>"#, "2024-02-29T18:00:00"), (#"s="3"><v>0.5</v>"#, "12:00:00"), (#"s="4"><v>2100</v>"#, "02100"),
        (#"s="5"><v>2.5</v>"#, "2.5"), (#"t="b"><v>0</v>"#, "FALSE"), (#"t="s"><v>0</v>"#, "rich "), ("><f>1+1</f><v>2</v>", "2"),
        (#"t="str"><f>A1</f><v>a&lt;&#xE9;_x000D__x005F_x0041_</v>"#, "a<é\r_x0041_"),
    ]

    @Test("a cell is read as the user sees it", arguments: cells)
    func cell(xml: String, text: String) throws { #expect(try answer(xml) == .string(text)) }

    @Test("dates may count from 1904")
    func dates() throws { #expect(try answer(#"s="1"><v>42369</v>"#, countsFrom1904: true) == .string("2020-01-01")) }

    @Test("hidden and empty sheets are passed over, and several likely ones are named")
    func sheets() throws {
        let table = Self.header + WorkbookWriter.row("p", "a")
        #expect(try rows(WorkbookWriter(sheets: [("hidden", table), ("Empty", ""), ("B", table)]).bytes).count == 1)
        let text = message(WorkbookWriter(sheets: [("Train", table), ("Test", table)]).bytes)
        #expect(text.contains("'Train', 'Test'") && text.contains("hide or delete"))
        let large = Self.header + (0..<30).map { WorkbookWriter.row("p\($0)", "a") }.joined()
        #expect(
            try rows(WorkbookWriter(sheets: [("Key", WorkbookWriter.row("prompt", "the question")), ("Data", large)]).bytes).count == 30)
        #expect(message(WorkbookWriter(sheets: [("Train", large), ("Test", table)]).bytes).contains("'Train', 'Test'"))
    }

    @Test("a missing header and a formula without a value are refused with their place")
    func refused() {
        let text = message(WorkbookWriter(sheets: [("A", WorkbookWriter.row("What is 2+2?", "4"))]).bytes)
        #expect(text.hasPrefix("a.xlsx, row 1: the first line must name") && !text.contains("cat "))
        let formula = WorkbookWriter.row("p", "a").replacing("</row>", with: #"<c r="C2"><f>1+1</f><v/></c></row>"#)
        #expect(message(WorkbookWriter(sheets: [("A", Self.header + formula)]).bytes).contains("cell C2 has a formula"))
    }

    @Test("damage is refused or changes no row")
    func damage() throws {
        let bytes = try TableFixture.bytes("openpyxl.xlsx"), expected = try rows(bytes)
        #expect(message(Array(bytes.dropLast(100))).contains("is an Excel workbook, and damaged or cut off"))
        for damaged in TableFixture.damaged(bytes, count: 40) {
            if let found = try? rows(damaged) { #expect(found == expected) }
        }
    }
}
