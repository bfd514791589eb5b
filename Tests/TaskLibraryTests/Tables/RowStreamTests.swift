import Foundation
import Testing
import Texts

@testable import RowFiles
@testable import TaskLibrary

@Suite("Rows that are streamed and written again")
struct RowStreamTests {
    private func read(_ bytes: [UInt8], chunkSize: Int = 7, keepsMarks: Bool = false, keepsEmptyRows: Bool = false) throws -> (
        stream: RowStream, rows: [StreamedRow]
    ) {
        let place = FileManager.default.temporaryDirectory.appendingPathComponent("stream-\(UUID().uuidString)")
        try Data(bytes).write(to: place)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(at: place) } }
        var stream = try RowStream(path: place.path, promptColumns: ["message"], chunkSize: chunkSize, headSize: 64)
        stream.keepsMarks = keepsMarks
        stream.keepsEmptyRows = keepsEmptyRows
        var rows: [StreamedRow] = []
        while case let more = try stream.next(3), !more.isEmpty { rows += more }
        return (stream, rows)
    }

    @Test("blank lines at the end of one column are no rows, but those within it and quoted empty cells are")
    func blankLines() throws {
        #expect(try read(Array("text\na\n\nb\n\"\"\n\r\n\n".utf8), keepsEmptyRows: true).rows.map(\.number) == [2, 3, 4, 5])
    }

    static func lines(below start: String = "", above end: String = "", _ line: (Int) -> String) -> String {
        start + (1...20).map(line).joined() + end
    }

    private static let table = lines(below: "Message;n;m\r\n") { "\"Grüße \($0);\r\n\"\"😀\"\"\";\($0).0;\($0).\($0 / 20)\r\n" }

    private static let texts: [String] = [
        table, "\u{FEFF}\(table)", "```\n\(table)```\n", lines(below: "message\n") { "one, two \($0)\n\n" },
        lines(below: "Title\nprompt,answer\r") { "p\($0),\r" },
        lines(below: "prompt\tanswer\n") { $0 == 15 ? "\"p\ta\n" : "p\($0)\ta\n" }, lines { "What is \($0)?,x,y,B\n" },
        lines(below: "| prompt | answer |\n|---|---|\n") { "| p\($0) | a |\n" },
        lines(below: "// note\n") { "{\"text\": \"é \($0)\", \"n\": NaN},\r\n\n" }, lines { "{'text': 'a } \($0)'}\n" },
        lines(above: "{\"text\": \"last\"}") { $0 == 15 ? "{\n \"text\":\n \"x\"\n}\n" : "{\"text\": \"\($0)\"}\n" },
        lines(below: "[", above: "{}]") { "{\"text\": \"\($0)\"},\n" },
    ]

    private static func utf16(_ text: String, shifts: [UInt16]) -> [UInt8] {
        text.utf16.flatMap { unit in shifts.map { UInt8(truncatingIfNeeded: unit >> $0) } }
    }

    private static let western = lines(below: "text\n") { $0 < 18 ? "plain \($0)\n" : "Grüße \($0)\n" }
    private static let encoded: [[UInt8]] = [
        utf16("\u{FEFF}\(table)", shifts: [0, 8]), utf16(table, shifts: [8, 0]), western.unicodeScalars.map { UInt8($0.value) },
    ]

    static let files: [[UInt8]] = texts.map { Array($0.utf8) } + encoded

    @Test("are those of a task file, wherever the chunks end", arguments: files.indices, [1, 7, 4_096])
    func sameRows(index: Int, chunkSize: Int) throws {
        let file = try RowFile(Self.files[index], named: "rows", columns: ColumnNames(whole: ["message"]))
        let (stream, rows) = try read(Self.files[index], chunkSize: chunkSize)
        #expect(rows.count >= 20 && rows.map(\.number) == file.rows.map(\.number))
        #expect(try rows.map(\.members) == file.rows.map { try $0.members() })
        #expect(stream.unit == file.unit && stream.encodingGuess?.name == file.encodingGuess?.name)
    }

    @Test("offsets count the byte order marks that begin a cell, but not those that begin a line")
    func marksOfCells() throws {
        func marked(_ text: String) -> String { text.replacing("~", with: "\u{FEFF}") }
        let bytes = Array(marked("~message,id\n\"~a\",1\n~b,2\n~message,id\n\"~~c\",3\nd,~4\n").utf8)
        let expected = [["~a", "1"], ["b", "2"], ["~~c", "3"], ["d", "~4"]].map { $0.map { JSONNode.string(marked($0)) } }
        var columns = JobColumns(prompt: ["message"])
        columns.keepsText = true
        let rows = try read(bytes, keepsMarks: true).rows
        let restored = rows.map { row in columns.restoringMarks(in: row.members) { row.fields } }
        #expect(restored.map { [$0["message"] ?? .null, $0["id"] ?? .null] } == expected)
        #expect(try read(bytes).rows.map { $0.fields[0].json } == [#""a""#, #""b""#, #""c""#, #""d""#])
        let file = try RowFile(bytes, named: "rows", columns: ColumnNames(whole: ["message"]))
        #expect(file.rows.allSatisfy { !$0.json.contains(0xEF) })
        let whole = try file.rows.map { try JSONNode.read(String(decoding: $0.markedJSON ?? Array($0.json), as: UTF8.self)) }
        #expect(whole.map { [$0[["message"]] ?? .null, $0[["id"]] ?? .null] } == expected)
    }

    @Test("keep repetitions, and their fields as written")
    func written() throws {
        let (table, rows) = try read(Array("Text,id,note\na,1.0\na,1.0\n".utf8))
        #expect(table.isDelimited && table.separator == "," && table.columns == ["Text", "id", "note"] && rows.map(\.number) == [2, 3])
        #expect(
            rows[0].fields.map(\.json) == [#""a""#, #""1.0""#, #""""#] && rows[0].members == ["text": .string("a"), "id": .string("1")])
        let (lines, objects) = try read(Array("{\"z\": 1.50, \"text\": \"a\"}\n{\"b\": [1,\n 2], \"z\": NaN}\n{'y': True, 'x': 1}\n".utf8))
        #expect(!lines.isDelimited && lines.columns == ["z", "text", "b", "y", "x"])
        #expect(objects.map { $0.fields.map(\.json) } == [["1.50", #""a""#], ["[1,2]", "null"], ["true", "1"]])
        let (book, cells) = try read(try TableFixture.bytes("openpyxl.xlsx"))
        #expect(book.columns == ["Text", "category"] && book.unit == .row && cells.map(\.number) == [4, 5, 6, 7])
    }

    @Test(
        "a faulty row is named by its line",
        arguments: [
            lines { "{\"text\": \"\($0)\"}\n" } + "{\"text\": \"x\"\n{\"text\": \"y\"}\n", lines { _ in "text,n\n" } + "a,1,2\n",
            lines { $0 == 1 ? "text,n\n" : "a,1\n" } + "\"open,1\nb,2\n",
        ])
    func fault(text: String) {
        let error = #expect(throws: TaskFileError.self) { try read(Array(text.utf8)) }
        #expect(error?.line == 21)
    }

    @Test("a missing file is a typed error")
    func missing() { #expect(throws: TaskFileError.self) { try RowStream(path: "/no/such/rows.csv", promptColumns: []) } }

    private static let row = StreamedRow(number: 1, members: [:], fields: [("=a", #""=1,\"x\"""#), ("n", "-1.50"), ("o", #"{"k": null}"#)])

    @Test("JSON lines keep each field, and CSV quotes its cells")
    func output() {
        #expect(RowOutput.jsonLines.header(adding: ["r", "c"]).isEmpty)
        #expect(
            RowOutput.jsonLines.line(Self.row, adding: [("r", "=é\n", false), ("c", RowOutput.fourDecimals(nil), true)])
                == #"{"=a": "=1,\"x\"", "n": -1.50, "o": {"k": null}, "r": "=é\n", "c": null}"# + "\n")
        for (guards, mark) in [(false, ""), (true, "'")] {
            let csv = RowOutput.csv(columns: ["=a", "absent", "n", "o"], separator: ",", guardsInput: guards)
            #expect(csv.header(adding: ["r", "c"]) == mark + "=a,absent,n,o,r,c\r\n")
            #expect(
                csv.line(Self.row, adding: [("r", nil, false), ("c", RowOutput.fourDecimals(0.99996), true)])
                    == "\"\(mark)=1,\"\"x\"\"\",,-1.50,\"{\"\"k\"\": null}\",,1.0000\r\n")
        }
    }

    @Test("unnamed columns keep their own values before any number of added cells")
    func unnamedColumnsWithAddedCells() {
        let row = StreamedRow(number: 1, members: [:], fields: [("", "1"), ("", "2")])
        let added: [RowOutput.AddedCell] = [("a", "=x", false), ("b", "-0.5", true), ("c", nil, true)]
        let csv = RowOutput.csv(columns: ["", ""], separator: ",", guardsInput: true)
        #expect(csv.header(adding: ["a", "b", "c"]) == ",,a,b,c\r\n")
        #expect(csv.line(row, adding: added) == "1,2,'=x,-0.5,\r\n")
        let json = #"{"column1": 1, "column2": 2, "a": "=x", "b": -0.5, "c": null}"# + "\n"
        #expect(RowOutput.jsonLines.line(row, adding: added) == json)
    }

    @Test(
        "a response is never a formula",
        arguments: [
            ("=1+1", "'=1+1"), ("  @x", "'  @x"), ("＋1", "'＋1"), ("-5", "-5"), ("-5+1", "'-5+1"), ("\tx", "\"'\tx\""), ("a=b", "a=b"),
            ("\r\nx", "\"'\r\nx\""), ("x;=1", "\"x;=1\""),
        ])
    func formula(response: String, cell: String) {
        let csv = RowOutput.csv(columns: [], separator: ",", guardsInput: false)
        #expect(csv.line(Self.row, adding: [("r", response, false), ("c", RowOutput.fourDecimals(0.05), true)]) == cell + ",0.0500\r\n")
    }
}
