/// The members of a zip archive, found by its central directory: stored or deflated, also with zip64 sizes.
struct ZipArchive {
    private struct Entry {
        let method: UInt64
        let checksum: UInt64
        let compressedSize: Int
        let size: Int
        let offset: Int
    }

    private let bytes: [UInt8]
    /// By name in lower case: the names of a workbook's parts are compared without regard to case.
    private var entries: [String: Entry] = [:]
    /// The number of bytes that may still be decompressed.
    private var room: Int

    /// Reads the directory.
    ///
    /// All calls of `content(of:)` together unpack at most `limit` bytes.
    init(_ bytes: [UInt8], unpackingAtMost limit: Int) throws(ReadingFault) {
        (self.bytes, room) = (bytes, limit)
        // The end record has 22 bytes and a comment of less than 64 KB.
        let places = stride(from: bytes.count - 22, through: max(0, bytes.count - 22 - 0xFFFF), by: -1)
        guard let end = places.first(where: { bytes[$0...].starts(with: [0x50, 0x4B, 5, 6]) }) else { throw .damaged }
        var input = try reader(at: end + 10)
        var count = try input.number(ofBytes: 2)
        _ = try input.take(4)
        var start = try input.number(ofBytes: 4)
        if end >= 20, bytes[(end - 20)...].starts(with: [0x50, 0x4B, 6, 7]) {
            input = try reader(at: end - 12)
            input = try reader(at: try Self.size(try input.number(ofBytes: 8)))
            _ = try input.take(32)
            count = try input.number(ofBytes: 8)
            _ = try input.take(8)
            start = try input.number(ofBytes: 8)
        }
        input = try reader(at: try Self.size(start))
        for _ in 0..<count { try readEntry(&input) }
    }

    /// Whether the archive has a member of this name.
    func contains(_ name: String) -> Bool { entries[name.lowercased()] != nil }

    /// The decompressed content of a member.
    ///
    /// - Throws: `damaged` if it is missing or fails its checksum, `tooLarge` if it exceeds the limit.
    mutating func content(of name: String) throws(ReadingFault) -> [UInt8] {
        guard let entry = entries[name.lowercased()] else { throw .damaged }
        guard entry.size <= room else { throw .tooLarge }
        room -= entry.size
        var input = try reader(at: entry.offset)
        guard try input.number(ofBytes: 4) == 0x0403_4B50 else { throw .damaged }
        _ = try input.take(22)
        let skipped = try input.number(ofBytes: 2) + input.number(ofBytes: 2)
        _ = try input.take(Int(skipped))
        let packed = try input.part(entry.compressedSize).slice
        guard entry.method == 0 || entry.method == 8 else {
            throw .unsupported("uses zip compression method \(entry.method), which is not supported")
        }
        guard entry.method == 8 || packed.count == entry.size else { throw .damaged }
        let content: [UInt8]
        do throws(ReadingFault) {
            content = entry.method == 0 ? Array(packed) : try Zlib.inflated(packed, as: .deflate, atMost: entry.size)
        } catch {
            // Content beyond the stated size is damage too.
            throw error == .tooLarge ? .damaged : error
        }
        guard content.count == entry.size, UInt64(try Zlib.crc32(content[...])) == entry.checksum else { throw .damaged }
        return content
    }

    private mutating func readEntry(_ input: inout ByteReader) throws(ReadingFault) {
        guard try input.number(ofBytes: 4) == 0x0201_4B50 else { throw .damaged }
        _ = try input.take(6)
        let method = try input.number(ofBytes: 2)
        _ = try input.take(4)
        let checksum = try input.number(ofBytes: 4)
        var (compressedSize, size) = (try input.number(ofBytes: 4), try input.number(ofBytes: 4))
        let lengths = (name: try input.number(ofBytes: 2), extra: try input.number(ofBytes: 2), comment: try input.number(ofBytes: 2))
        _ = try input.take(8)
        var offset = try input.number(ofBytes: 4)
        let name = String(decoding: bytes[try input.take(Int(lengths.name))], as: UTF8.self)
        var extra = try input.part(Int(lengths.extra))
        _ = try input.take(Int(lengths.comment))
        let wide: UInt64 = 0xFFFF_FFFF
        while [size, compressedSize, offset].contains(wide), extra.rest >= 4 {
            let kind = try extra.number(ofBytes: 2), length = try extra.number(ofBytes: 2)
            var field = try extra.part(Int(length))
            guard kind == 1 else { continue }
            if size == wide { size = try field.number(ofBytes: 8) }
            if compressedSize == wide { compressedSize = try field.number(ofBytes: 8) }
            if offset == wide { offset = try field.number(ofBytes: 8) }
        }
        entries[name.lowercased().replacing("\\", with: "/")] = Entry(
            method: method, checksum: checksum, compressedSize: try Self.size(compressedSize), size: try Self.size(size),
            offset: try Self.size(offset))
    }

    private func reader(at offset: Int) throws(ReadingFault) -> ByteReader {
        var reader = ByteReader(bytes)
        _ = try reader.take(offset)
        return reader
    }

    private static func size(_ number: UInt64) throws(ReadingFault) -> Int {
        guard let size = Int(exactly: number) else { throw .damaged }
        return size
    }
}
