extension Array {
    /// At most so many elements from all parts of the array, because files are often ordered.
    package func evenlySpaced(atMost size: Int) -> [Element] { count <= size ? self : (0..<size).map { self[$0 * count / size] } }
}
