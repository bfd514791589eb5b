/// The output of an LZ77 decoder, such as Snappy or LZ4: literals, and copies of earlier output.
struct LZ77Output {
    private(set) var bytes: [UInt8] = []
    /// The maximum size of the output.
    private let most: Int

    init(atMost most: Int) { self.most = most }

    /// Appends literals.
    mutating func add(_ more: ArraySlice<UInt8>) throws(ReadingFault) {
        guard more.count <= most - bytes.count else { throw .tooLarge }
        bytes.append(contentsOf: more)
    }

    /// Appends a copy of `count` bytes that begins `distance` bytes before the end; it may overlap the bytes that it appends.
    mutating func addMatch(_ count: Int, from distance: Int) throws(ReadingFault) {
        guard distance > 0, distance <= bytes.count else { throw .damaged }
        guard count <= most - bytes.count else { throw .tooLarge }
        let start = bytes.count - distance
        for place in start..<start + count { bytes.append(bytes[place]) }
    }
}
