import Testing

@testable import RowFiles

/// The file has three members, and zeros behind them.
///
/// The first is stored as it was, the second has deflate's own code, and the third a code for its content, behind a header with all that
/// there can be.
@Suite("Files compressed by gzip")
struct GzipTests {
    private let packed: [UInt8]
    private let content: [UInt8]

    init() throws {
        (packed, content) = (try TableFixture.bytes("lines.jsonl.gz"), try TableFixture.bytes("lines.jsonl"))
    }

    @Test("give what was compressed, and no more than is taken")
    func whole() throws {
        #expect(Gzip.hasMagic(packed))
        #expect(Gzip.exceeds(content.count - 1, packed) && !Gzip.exceeds(content.count, packed))
        #expect(try Gzip.content(of: packed, atMost: content.count) == content)
        #expect(throws: TableFault(reason: "is compressed by gzip, and holds more than \(content.count - 1) bytes")) {
            try Gzip.content(of: packed, atMost: content.count - 1)
        }
    }

    @Test("are refused where they are cut off, unless between members")
    func truncated() throws {
        var members = 0
        for count in packed.indices {
            guard case .success(let start) = Result(catching: { try Gzip.content(of: Array(packed[..<count]), atMost: 1 << 20) }) else {
                continue
            }
            #expect(content.starts(with: start) && [300, 900, content.count].contains(start.count))
            members += 1
        }
        // Behind the last member, each zero may be the last.
        #expect(members == 2 + 20)
    }

    @Test("are refused where a byte is another, unless it says nothing of the content")
    func damaged() throws {
        for bytes in TableFixture.damaged(packed, count: 400) {
            if case .success(let same) = Result(catching: { try Gzip.content(of: bytes, atMost: 1 << 20) }) { #expect(same == content) }
        }
    }

    @Test("give the same content in chunks of any size, and all chunks but the last are full", arguments: [1, 7, 300, 4_096])
    func chunks(size: Int) throws {
        var chunks: [[UInt8]] = []
        let isWhole = try Zlib.inflate(packed[...], as: .gzip, chunkSize: size) {
            chunks.append(Array($0))
            return true
        }
        #expect(isWhole && Array(chunks.joined()) == content && chunks.dropLast().allSatisfy { $0.count == size })
    }

    @Test("are refused if other bytes than zeros follow the last member")
    func trailingBytes() {
        #expect(throws: TableFault(reason: "is compressed by gzip, and damaged or cut off")) {
            try Gzip.content(of: packed + [1], atMost: 1 << 20)
        }
    }

    @Test("have the CRC-32 of the published check value")
    func checksum() throws {
        #expect(try Zlib.crc32(Array("123456789".utf8)[...]) == 0xCBF4_3926)
        #expect(try Zlib.crc32([]) == 0)
    }

    @Test("are not called damaged if zlib is missing")
    func missingLibrary() {
        let fault = TableFault(reason: "is compressed by gzip, but zlib is missing", needsLibrary: true).fault(of: .gzip)
        #expect("\(TaskFileError(file: "rows.gz", fault: fault))" == "rows.gz: is compressed by gzip, but zlib is missing")
    }
}
