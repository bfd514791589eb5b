import Autodidact
import Foundation
import Testing
import Texts

@testable import RowFiles
@testable import TaskLibrary

@Suite("Limits that are found before a file is loaded")
struct LimitCheckTests {
    private static let limits = RowLimits(rowBytes: 200, rows: 50, bytes: 4_000, content: 1 << 22, smallContent: 1_000)

    private func check(_ bytes: [UInt8], asTask fields: RowFields? = RowFields(), limits: RowLimits = limits) throws -> TaskFileError? {
        let place = FileManager.default.temporaryDirectory.appendingPathComponent("limits-\(UUID().uuidString)")
        try Data(bytes).write(to: place)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(at: place) } }
        do { try LimitCheck.run(path: place.path, asTask: fields, limits: limits, chunkSize: 37) } catch { return error }
        return nil
    }

    /// The text in UTF-8, with a byte order mark, in UTF-16, and in a gzip file.
    private func forms(of text: String) throws -> [[UInt8]] {
        let plain = Array(text.utf8)
        return [
            plain, [0xEF, 0xBB, 0xBF] + plain, [0xFF, 0xFE] + text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }, try gzip(plain),
        ]
    }

    /// A gzip member with one stored block.
    private func gzip(_ bytes: [UInt8]) throws -> [UInt8] {
        let header: [UInt8] = [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 0, 1]
        let parts = [little(bytes.count, 2), little(~bytes.count, 2), bytes, little(Int(try Zlib.crc32(bytes[...])), 4)]
        return header + parts.joined() + little(bytes.count, 4)
    }

    private func little(_ number: Int, _ count: Int) -> [UInt8] { (0..<count).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) } }

    /// The same rows in each layout; only the prompts can repeat.
    private func layouts(_ prompts: [String]) -> [String] {
        func each(_ row: (String, Int) -> String) -> [String] { prompts.enumerated().map { row($1, $0) } }
        let objects = each { #"{"prompt": "\#($0)", "answer": "}", "id": \#($1)}"# }
        return [
            objects.joined(separator: "\n"), "// note\n" + objects.joined(separator: ",\r\n"), "[\(objects.joined(separator: ","))]",
            #"{"about": [{"a": 1}], "data": [\#(objects.joined(separator: ",\n"))]}"#,
            each { "{\n \"Question\": \"\($0)\",\n \"id\": [\n{\"n\": \($1)}]\n}\n" }.joined(),
            each { "{'prompt': '\($0)', 'answer': '{\"', 'id': \($1)}\n" }.joined(),
            each { #"{"messages":[{"role":"user","content":"\#($0)"},{"role":"assistant","content":"\#($1 % 9)"}]}"# + "\n" }.joined(),
            "prompt,answer,id\r\n" + each { "\"\($0)\n\"\"\",a,\($1)\r\n" }.joined(),
            "id\tprompt\tanswer\n" + each { "\($1)\t\($0)\ta\n" }.joined(),
        ]
    }

    @Test("The limit of rows holds exactly, and only for tasks")
    func rows() throws {
        var limits = Self.limits
        limits.bytes = 1 << 20
        for bytes in try layouts((1...50).map { "é\($0)" }).flatMap(forms) { #expect(try check(bytes, limits: limits) == nil) }
        for bytes in try layouts((1...51).map { "é\($0)" }).flatMap(forms) {
            #expect(try check(bytes, limits: limits)?.fault == .tooManyRows(limit: 50))
            #expect(try check(bytes, asTask: nil, limits: limits) == nil)
        }
    }

    @Test("Different rows with too many bytes are refused")
    func bytes() throws {
        for bytes in try layouts((1...45).map { String(repeating: "x", count: 90) + "\($0)" }).flatMap(forms) {
            #expect(try check(bytes)?.fault == .tooLarge(limit: 4_000))
        }
    }

    @Test("Rows that repeat a prompt count once, whatever else they hold")
    func repetitions() throws {
        for bytes in try layouts((1...200).map { "p\($0 % 10)" }).flatMap(forms) { #expect(try check(bytes) == nil) }
    }

    @Test(
        "An endless row is refused with its line",
        arguments: [
            ("", 1), ("prompt,answer\na,b\n", 3), ("prompt,answer\na,\"", 2), ("{\"prompt\": \"", 1), ("\n[{\"prompt\": \"", 2),
            ("{\"prompt\": \"a\"}\n\n{\"prompt\": \"", 3), ("{\"prompt\": \"a\"}\n", 2), ("{\"data\": [\n{\"prompt\": \"", 2),
        ])
    func endless(start: String, line: Int) throws {
        for bytes in try forms(of: start + String(repeating: "x", count: 3_000)) {
            let error = try check(bytes, asTask: nil)
            #expect(error?.fault == .rowTooLong(limit: 200) && error?.line == line)
        }
        // The full reader reports all faults of a small file.
        #expect(try check(Array((start + String(repeating: "x", count: 300)).utf8)) == nil)
    }

    @Test("A quote that is never closed, blank lines alone and zeros are refused")
    func noRows() throws {
        let lines = String(repeating: "a\tb\n", count: 500)
        #expect(try check(Array("prompt,answer\n\"\(lines)".utf8))?.fault == .openQuote)
        #expect(try check(gzip(Array(repeating: 0x0A, count: 2_000)))?.fault == .noRows)
        #expect(try check(Array(repeating: 0, count: 2_000))?.fault == .binary)
    }

    @Test("Stray quotes, a missing brace and long text beside the rows make no row too long")
    func notTooLong() throws {
        let (lines, row) = (String(repeating: "a\tb\n", count: 500), #"{"prompt": "a", "answer": "b"}"#)
        let texts = [
            "prompt\tanswer\n\"a\tb\n\(lines)", "prompt\tanswer\n\"a\tb\n\(lines)say \"a\"\tb\n",
            "\(row)\n\(row.dropLast())\n" + String(repeating: row + "\n", count: 100),
            #"{"picture": "\#(String(repeating: "x", count: 3_000))", "data": [\#(row)]}"#,
        ]
        for text in texts { #expect(try check(Array(text.utf8)) == nil) }
    }

    @Test("Gzip is streamed as it is unpacked, also across the ends of its window")
    func window() throws {
        let (member, content) = (try TableFixture.bytes("lines.jsonl.gz").dropLast(20), try TableFixture.bytes("lines.jsonl"))
        let count = (1 << 20) / content.count + 2
        var streamed: [UInt8] = []
        let isWhole = Gzip.stream(Array(repeatElement(member, count: count).joined())) {
            streamed += $0
            return true
        }
        #expect(isWhole && streamed.elementsEqual(repeatElement(content, count: count).joined()))
    }

    @Test("Parquet is refused by the rows and sizes in its footer")
    func footer() throws {
        func varint(_ number: Int) -> [UInt8] { number < 0x80 ? [UInt8(number)] : [UInt8(number & 0x7F | 0x80)] + varint(number >> 7) }
        func file(rows: Int, bytes: Int) -> [UInt8] {
            // One column of integers, and one row group without pages.
            let schema: [UInt8] = [0x29, 0x2C, 0x48, 1, 0x72, 0x15, 2, 0, 0x15, 2, 0x25, 0, 0x18, 1, 0x61, 0]
            let footer = Array([schema, [0x29, 0x1C, 0x26], varint(2 * bytes), [0x16], varint(2 * rows), [0, 0]].joined())
            return Array([Array("PAR1".utf8), footer, little(footer.count, 4), Array("PAR1".utf8)].joined())
        }
        let cases: [([UInt8], TaskFileFault)] = [
            (file(rows: 5_000_000, bytes: 1), .tooManyStoredRows(5_000_000, limit: 1 << 22)),
            (file(rows: 1, bytes: 1 << 40), .unpacksTooLarge(.parquet, limit: RowFile.mostBytes)),
        ]
        for (bytes, fault) in cases {
            #expect(try check(bytes, limits: RowLimits())?.fault == fault)
            #expect(throws: TaskFileError(file: "f", fault: fault)) { try RowFile(bytes, named: "f") }
        }
    }

    @Test("Parquet is refused by its rows")
    func parquet() throws {
        let bytes = try TableFixture.bytes("texts.zstd.parquet")
        #expect(try check(bytes, limits: RowLimits()) == nil)
        #expect(try check(bytes, limits: RowLimits(rows: 2))?.fault == .tooManyRows(limit: 2))
        #expect(try check(bytes, limits: RowLimits(bytes: 20))?.fault == .tooLarge(limit: 20))
        let long = try check(bytes, limits: RowLimits(rowBytes: 5, smallContent: 5))
        #expect(long?.fault == .rowTooLong(limit: 5) && long?.line == 1 && long?.unit == .row)
    }

    @Test("Settings and keys with a byte order mark or in UTF-16 equal the clean ones")
    func documents() throws {
        let settings = "{\n  \"instruction\": \"Grüße\"\n}\n"
        for bytes in try forms(of: settings.replacing("\n", with: "\r\n")).dropLast() {
            #expect(try TextEncoding.text(of: bytes) == settings)
        }
        for bytes in try forms(of: "hf_key\r\n").dropLast() { #expect(try Secret(bytes: bytes, from: .file("token")).revealed == "hf_key") }
    }

    @Test("A level is a whole number in one of a few spellings")
    func levels() {
        func level(_ text: String) -> Int? { try? TaskRow.level(in: ["level": .string(text)], fields: RowFields()) }
        #expect(["3", "03", "3.00", "Level 3", "Level 3.0"].map(level) == [3, 3, 3, 3, 3])
        #expect(["3.", "+3", "-3", "3.5", "0", "1001", "Level  3", "level 3", ".0", "3e0"].compactMap(level).isEmpty)
    }
}
