/// The hash of words and of their pairs; stored models on words depend on its bits.
enum TermHash {
    static let seed: UInt64 = 0xCBF2_9CE4_8422_2325

    static func mix(_ hash: UInt64, _ value: UInt64) -> UInt64 {
        let product = (hash ^ value) &* 0x9E37_79B9_7F4A_7C15
        return product ^ product >> 29
    }

    /// The hash of bytes, of Unicode scalars or of other hashes.
    static func of(_ values: some Sequence<some UnsignedInteger>) -> UInt64 { values.reduce(seed) { mix($0, UInt64($1)) } }

    /// The hash of two neighbouring words.
    static func pair(_ first: UInt64, _ second: UInt64) -> UInt64 { mix(mix(first, 0), second) }
}
