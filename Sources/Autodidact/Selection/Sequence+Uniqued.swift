extension Sequence {
    /// The first element with each key, in their order.
    package func uniqued<Key: Hashable>(on key: (Element) -> Key) -> [Element] {
        var seen = Set<Key>()
        return filter { seen.insert(key($0)).inserted }
    }

    /// The distinct elements, in the order of their first appearance.
    package func uniqued() -> [Element] where Element: Hashable { uniqued { $0 } }
}

extension [Problem] {
    /// The first occurrence of each problem; a file's problems repeat once all have been drawn.
    package var distinct: [Problem] { uniqued(on: \.id) }
}
