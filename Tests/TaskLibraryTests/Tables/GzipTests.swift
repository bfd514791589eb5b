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
        #expect(Gzip.isOne(packed))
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
}
