/// What a packed stream gives: bytes, of which later ones repeat earlier ones.
struct UnpackedBytes {
    private(set) var bytes: [UInt8] = []
    /// How many there may be.
    let most: Int

    /// The number of bytes so far if they are only counted; nil if they are kept.
    private var counted: Int?
    private var take: ((ArraySlice<UInt8>) -> Bool)?
    /// The number of bytes at the start that `take` has seen.
    private var drained = 0

    init(atMost most: Int, onlyCounts: Bool = false) { (self.most, counted) = (most, onlyCounts ? 0 : nil) }

    /// A window for deflate, which passes its bytes to `take` whenever it is full.
    init(drainingTo take: @escaping (ArraySlice<UInt8>) -> Bool) { (most, self.take) = (1 << 20, take) }

    /// Passes the new bytes on, and keeps the 32 KiB that deflate may repeat.
    ///
    /// - Throws: `tooLarge` if nobody takes them, or no more are wanted.
    mutating func drain() throws(ReadingFault) {
        guard let take, take(bytes[drained...]) else { throw .tooLarge }
        bytes.removeFirst(max(0, bytes.count - 1 << 15))
        drained = bytes.count
    }

    /// Counts bytes; false if they must be kept instead.
    private mutating func counts(_ more: Int) throws(ReadingFault) -> Bool {
        guard let count = counted else { return false }
        guard more <= most - count else { throw .tooLarge }
        counted = count + more
        return true
    }

    mutating func add(_ byte: UInt8) throws(ReadingFault) {
        if try counts(1) { return }
        if bytes.count >= most { try drain() }
        bytes.append(byte)
    }

    mutating func add(_ more: ArraySlice<UInt8>) throws(ReadingFault) {
        if try counts(more.count) { return }
        if more.count > most - bytes.count { try drain() }
        bytes.append(contentsOf: more)
    }

    /// Says again what stands `distance` bytes before the end, and what is said thereby where `count` is more than that.
    mutating func addAgain(_ count: Int, from distance: Int) throws(ReadingFault) {
        if try counts(count) { return }
        guard distance > 0, distance <= bytes.count else { throw .damaged }
        if count > most - bytes.count { try drain() }
        let start = bytes.count - distance
        for place in start..<start + count { bytes.append(bytes[place]) }
    }
}
