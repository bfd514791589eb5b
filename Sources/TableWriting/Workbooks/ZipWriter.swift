import RowFiles

/// A writer of zip archives with deflated members, without zip64 (PKWARE's APPNOTE, section 4.3).
enum ZipWriter {
    /// The archive of some members; all are dated 1 January 1980, the earliest date of the format.
    static func archive(of members: [(name: String, content: [UInt8])]) throws(TableError) -> [UInt8] {
        let (version, deflate, date): (UInt16, UInt16, UInt16) = (20, 8, 1 << 5 | 1)
        var file: [UInt8] = []
        var directory: [UInt8] = []
        for (name, content) in members {
            let (packed, checksum) = try content.deflated(as: .deflate)
            // The fields that both headers have: version, flags, method, time, date, checksum, sizes, and lengths of name and extra field.
            var common: [UInt8] = []
            for field in [version, 0, deflate, 0, date] { common.append(littleEndian: field) }
            for field in [checksum, UInt32(packed.count), UInt32(content.count)] { common.append(littleEndian: field) }
            for field in [UInt16(name.utf8.count), 0] { common.append(littleEndian: field) }

            directory += [0x50, 0x4B, 1, 2]
            directory.append(littleEndian: version)
            directory += common
            // The length of a comment, the disk, and the attributes.
            directory += repeatElement(0, count: 10)
            directory.append(littleEndian: UInt32(file.count))
            directory += name.utf8

            file += [0x50, 0x4B, 3, 4]
            file += common
            file += name.utf8
            file += packed
        }
        var end: [UInt8] = [0x50, 0x4B, 5, 6, 0, 0, 0, 0]
        for _ in 0..<2 { end.append(littleEndian: UInt16(members.count)) }
        for field in [directory.count, file.count] { end.append(littleEndian: UInt32(field)) }
        end.append(littleEndian: UInt16(0))
        return file + directory + end
    }
}
