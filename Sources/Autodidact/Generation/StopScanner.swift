/// A scanner that passes streamed text through until a stop string occurs.
///
/// Text that could be the start of a stop string is held back until that is decided. Texts are compared byte by byte.
public struct StopScanner: Sendable {
    private let stops: [[UInt8]]
    private var kept: [UInt8] = []
    /// Whether a stop string has occurred; no text is returned after that.
    public private(set) var hasStopped = false

    /// A scanner for stop strings, none of them empty: the first to be complete ends the text.
    public init(_ stops: [String]) {
        precondition(stops.allSatisfy { !$0.isEmpty }, "an empty stop string")
        self.stops = stops.map { Array($0.utf8) }
    }

    /// Appends a piece of text, and returns the text in which no stop string can begin.
    public mutating func append(_ piece: String) -> String {
        guard !hasStopped else { return "" }
        guard !stops.isEmpty else { return piece }
        kept += piece.utf8
        if let found = firstStop {
            hasStopped = true
            defer { kept = [] }
            return String(decoding: kept[..<found], as: UTF8.self)
        }
        let open = kept.indices.first { start in stops.contains { $0.starts(with: kept[start...]) } } ?? kept.endIndex
        defer { kept.removeFirst(open) }
        return String(decoding: kept[..<open], as: UTF8.self)
    }

    /// The start of the first stop string to be completed, or of the longest on a tie, so that chunk boundaries do not matter.
    private var firstStop: Int? {
        var first: (end: Int, start: Int)?
        for start in kept.indices {
            for stop in stops where kept[start...].starts(with: stop) {
                let found = (end: start + stop.count, start: start)
                if first.map({ found < $0 }) ?? true { first = found }
            }
        }
        return first?.start
    }

    /// Returns the held-back text at the end of the stream.
    public mutating func finish() -> String {
        defer { kept = [] }
        return String(decoding: kept, as: UTF8.self)
    }
}
