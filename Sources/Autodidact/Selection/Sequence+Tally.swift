extension Sequence where Element: Hashable {
    /// How often each element occurs.
    package var tally: [Element: Int] { Dictionary(map { ($0, 1) }, uniquingKeysWith: +) }
}
