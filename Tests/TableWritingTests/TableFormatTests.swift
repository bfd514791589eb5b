import Foundation
import RowFiles
import Testing
import Texts

@testable import TableWriting

@Suite("Workbooks and Parquet files, as our own readers get them")
final class TableFormatTests {
    private let folder = FileManager.default.temporaryDirectory.appendingPathComponent("autodidact-\(UUID().uuidString)")

    init() throws { try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(at: folder) }

    /// Rows with a cell of JSON for each column.
    private func rows(_ cells: [[String]], columns: [TableColumn]) throws -> TableRows {
        let lines: [String] = cells.map { row in "{" + row.map { "\"\": " + $0 }.joined(separator: ", ") + "}\n" }
        let url = folder.appendingPathComponent("rows.jsonl")
        try Data(lines.joined().utf8).write(to: url)
        return try TableRows(jsonLines: url, columns: columns)
    }

    /// The names of the columns, and the JSON of each cell.
    private func read(_ url: URL) throws -> (names: [String], cells: [[String]]) {
        var stream = try RowStream(table: url.path)
        let cells: [[String]] = try stream.next(.max).map { row in row.fields.map { $0.json } }
        return (stream.columns, cells)
    }

    private func written(_ rows: TableRows, as format: TableFormat) throws -> (names: [String], cells: [[String]]) {
        let url = folder.appendingPathComponent("table")
        try format.write(rows, to: url)
        return try read(url)
    }

    /// The values of one column after they were written beside a column of texts.
    private func written(column: [String], infersNumbers: Bool = false, as format: TableFormat) throws -> [String] {
        let columns = [TableColumn("prompt"), TableColumn("value", infersNumbers: infersNumbers)]
        return try written(try rows(column.map { ["\"a\"", $0] }, columns: columns), as: format).cells.map { $0[1] }
    }

    @Test("a text keeps every byte", arguments: TableFormat.allCases)
    func texts(format: TableFormat) throws {
        let texts = [
            "=1+1", "@SUM(A1)", "-2", "007", "1e5", "TRUE", "2024-03-05", " both ends ", "a\r\nb\tc", "<t>&amp;]]>", "_x0041_",
            "_x005F_x0041_",
            "\0\u{1B}\u{FFFF}", "é", "e\u{301}", "👩‍🔬 שלום", "'", String(repeating: "ü", count: 32_767),
        ]
        let read = try written(column: texts.map(\.jsonLiteral), as: format)
        #expect(read.map { Array(RowOutput.cell(json: $0).utf8) } == texts.map { Array($0.utf8) })
    }

    @Test(
        "Parquet keeps the values of a column that has one type",
        arguments: [
            ["true", "null", "false", "true", "true", "false", "false", "true", "false", "true"], ["-9223372036854775808", "null", "7"],
            ["0.1", "0.30000000000000004", "-1e-07"], ["null", "null"], ["[]", "null", "[null]", "[1,2]"], ["[[1],[],null,[2,3]]", "[[]]"],
            [#"[{"text":"a","at":[1,2]},null,{"text":null,"at":[]}]"#, "[]"], [#"{"b":{"c":null},"a":1}"#, #"{"b":null,"a":2}"#, "null"],
        ])
    func types(column: [String]) throws { #expect(try written(column: column, as: .parquet) == column) }

    @Test(
        "Parquet widens a column without loss",
        arguments: [
            (["1", "2.50"], ["1.0", "2.5"]), (["1", "\"a\"", "[1]"], ["\"1\"", "\"a\"", "\"[1]\""]),
            (["9007199254740993", "0.5"], ["\"9007199254740993\"", "\"0.5\""]), (["18446744073709551616"], ["\"18446744073709551616\""]),
            (["0.12345678901234567890123"], ["\"0.12345678901234567890123\""]), (["{}", "null"], ["\"{}\"", "null"]),
            ([#"[[0,3,"PER"]]"#], [#"[["0","3","PER"]]"#]),
            ([#"{"a":1}"#, #"{"b":true}"#], [#"{"a":1,"b":null}"#, #"{"a":null,"b":true}"#]),
        ])
    func widening(column: [String], expected: [String]) throws { #expect(try written(column: column, as: .parquet) == expected) }

    @Test("a workbook keeps all digits of a long number, and holds a list as JSON")
    func workbookValues() throws {
        let read = try written(column: ["12345678901234567890", "0.9500", "true", "null", "[1, 2]"], as: .workbook)
        #expect(read.map(RowOutput.cell(json:)) == ["12345678901234567890", "0.95", "TRUE", "", "[1, 2]"])
    }

    @Test("a column without types holds numbers if all its cells are plain numbers")
    func inferredNumbers() throws {
        #expect(
            try written(column: ["\"12\"", "\"\"", "\"-3\"", "\"0\""], infersNumbers: true, as: .parquet) == ["12", "null", "-3", "0"])
        #expect(try written(column: ["\"12\"", "\"0.5\""], infersNumbers: true, as: .parquet) == ["12.0", "0.5"])
        #expect(try written(column: ["\"12\""], as: .parquet) == ["\"12\""])
    }

    @Test(
        "one other cell keeps such a column as texts",
        arguments: ["007", "3.10", "+49", "1e5", "491701234567", "1.", ".5", "-0", "1.2.3", " 1"])
    func inferredTexts(cell: String) throws {
        let column = ["\"12\"", cell.jsonLiteral]
        #expect(try written(column: column, infersNumbers: true, as: .parquet) == column)
    }

    @Test("the columns of Parquet get distinct names")
    func names() throws {
        let names = ["a", "", "a", "column2"]
        let read = try written(try rows([["1", "2", "3", "4"]], columns: names.map { TableColumn($0) }), as: .parquet)
        #expect(read.names == ["a", "column2_", "a_3", "column2"] && read.cells == [["1", "2", "3", "4"]])
    }

    @Test("a wide table keeps each cell in its column", arguments: TableFormat.allCases)
    func wide(format: TableFormat) throws {
        let names: [String] = (0..<710).map { "name \($0)" }
        let cells: [String] = (0..<710).map { "\"cell \($0)\"" }
        let read = try written(try rows([cells], columns: names.map { TableColumn($0) }), as: format)
        #expect(read.names == names && read.cells == [cells])
    }

    @Test("rows keep their order across row groups and blocks of the input")
    func rowGroups() throws {
        let cells: [[String]] = (0..<300).map { ["\"\(String(repeating: "x", count: 4_000))\"", "[\($0)]"] }
        var file: [UInt8] = []
        try ParquetWriter.write(try rows(cells, columns: [TableColumn("a"), TableColumn("b")]), groupSize: 50_000) { file += $0 }
        let url = folder.appendingPathComponent("table")
        try Data(file).write(to: url)
        let isSame = try read(url).cells == cells
        #expect(isSame)
    }

    @Test("a table beyond the limits of a workbook is refused, and never cut")
    func limits() throws {
        let long = String(repeating: "😀", count: 16_384).jsonLiteral
        let error = TableError("in row 2, 'value' has 32768 characters, and a cell of a workbook holds at most 32767")
        #expect(throws: error) { try self.written(column: [long], as: .workbook) }
        #expect(TableFormat.workbook.objection(toCell: long, in: "a") != nil && TableFormat.parquet.objection(toCell: long, in: "a") == nil)
        #expect(TableFormat.workbook.objection(toRows: 1_048_575, columns: 16_384) == nil)
        #expect(TableFormat.workbook.objection(toRows: 1_048_576, columns: 1) != nil)
        #expect(TableFormat.workbook.objection(toRows: 1, columns: 16_385) != nil)
    }
}
