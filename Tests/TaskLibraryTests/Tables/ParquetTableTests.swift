import Autodidact
import Testing
import Texts

@testable import RowFiles

@Suite("Tables in Parquet")
struct ParquetTableTests {
    /// Without what stands behind the first point in their names, those of the rows that pyarrow reads.
    static let tables = [
        "types.older", "types.newer", "int96", "nested.older", "nested.newer", "texts.none", "texts.snappy", "texts.gzip", "texts.zstd",
        "texts.lz4", "encodings.older", "encodings.newer", "empty", "hub", "old-lists", "pandas", "polars", "duckdb",
    ]

    @Test("have the rows that pyarrow reads", arguments: tables)
    func rows(_ name: String) throws {
        let rows = try ParquetTable.rows(of: try TableFixture.bytes("\(name).parquet"), atMost: 1 << 20)
        let file = "\(name.split(separator: ".")[0]).jsonl"
        let expected = try TableFixture.bytes(file).split(separator: UInt8(ascii: "\n"))
        #expect(rows.count == expected.count)
        for (row, expected) in zip(rows, expected) where !row.elementsEqual(expected) {
            #expect(String(decoding: row, as: UTF8.self) == String(decoding: expected, as: UTF8.self))
        }
    }

    @Test(
        "say which column cannot be read, and why",
        arguments: [
            ("brotli", "whose column 'answer' is compressed by BROTLI; SNAPPY, GZIP, ZSTD and LZ4_RAW are supported"),
            ("encrypted-column", "whose column 'answer' is encrypted"),
        ])
    func obstacles(_ name: String, reason: String) throws {
        let bytes = try TableFixture.bytes("\(name).parquet")
        #expect(throws: TableFault(reason: "is a Parquet file \(reason)")) { try ParquetTable.rows(of: bytes, atMost: 1 << 20) }
    }

    @Test("are told when they are encrypted as a whole")
    func encrypted() throws {
        let bytes = try TableFixture.bytes("encrypted.parquet")
        #expect(ParquetTable.hasMagic(bytes))
        #expect(throws: TableFault(reason: "is an encrypted Parquet file")) { try ParquetTable.rows(of: bytes, atMost: 1 << 20) }
    }

    @Test("have no more bytes than are taken")
    func limit() throws {
        let bytes = try TableFixture.bytes("nested.older.parquet")
        let size = try ParquetTable.rows(of: bytes, atMost: 1 << 20).reduce(0) { $0 + $1.count }
        #expect(try ParquetTable.rows(of: bytes, atMost: size).count == 15)
        for most in [size - 1, size / 2, 1, 0, -1] {
            #expect(throws: TableFault.self) { try ParquetTable.rows(of: bytes, atMost: most) }
        }
    }

    @Test("are refused where they are cut off")
    func truncated() throws {
        let bytes = try TableFixture.bytes("old-lists.parquet")
        for count in bytes.indices {
            #expect(throws: TableFault.self) { try ParquetTable.rows(of: Array(bytes[..<count]), atMost: 1 << 20) }
            // With their end in place, of which the last eight bytes say where it begins.
            let end = bytes[max(count, bytes.count - 700)...]
            _ = Result { try ParquetTable.rows(of: Array(bytes[..<count]) + end, atMost: 1 << 20) }
        }
    }

    @Test("are read or refused where a byte is another, and never give what is no JSON", arguments: tables)
    func damaged(_ name: String) throws {
        for bytes in TableFixture.damaged(try TableFixture.bytes("\(name).parquet"), count: 40) {
            guard case .success(let rows) = Result(catching: { try ParquetTable.rows(of: bytes, atMost: 1 << 17) }) else { continue }
            for row in rows.prefix(3) {
                let text = try #require(String(validating: row, as: UTF8.self))
                _ = try JSONNode.read(text)
            }
        }
    }
}
