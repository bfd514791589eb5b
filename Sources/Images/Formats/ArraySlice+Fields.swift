/// Reading the fields of binary headers. Offsets count from the slice's start, and may lie beyond its end.
extension ArraySlice<UInt8> {
    /// Returns `count` bytes; nil if the slice ends before them.
    func field(_ count: Int, at offset: Int) -> ArraySlice<UInt8>? { offset + count <= self.count ? dropFirst(offset).prefix(count) : nil }

    /// Returns an unsigned integer of up to 4 bytes; nil if the slice ends before them.
    func bigEndian(_ size: Int, at offset: Int) -> Int? { field(size, at: offset)?.reduce(0) { $0 << 8 | Int($1) } }

    /// Returns an unsigned integer of up to 4 bytes; nil if the slice ends before them.
    func littleEndian(_ size: Int, at offset: Int) -> Int? { field(size, at: offset)?.reversed().reduce(0) { $0 << 8 | Int($1) } }

    /// Whether a text stands at an offset.
    func has(_ text: String, at offset: Int = 0) -> Bool { dropFirst(offset).starts(with: text.utf8) }

    /// The offset after the first occurrence of a text; nil if there is none.
    func end(of text: String) -> Int? {
        let wanted = Array(text.utf8)
        return indices.first { self[$0] == wanted.first && self[$0...].starts(with: wanted) }.map { $0 - startIndex + wanted.count }
    }
}
