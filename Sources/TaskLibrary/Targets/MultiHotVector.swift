import Texts

/// A flag for each of two or more labels, as in `[0, 1, 1]`, `[true, false]` or `0,1,1`.
struct MultiHotVector {
    let flags: [Bool]
    /// The flags as they are written.
    let items: [String]
    /// The text between the items of a cell; nil for a list.
    let separator: String?

    /// Reads a list of numbers or truth values, or a cell of 0 and 1; nil for other values.
    init?(_ value: JSONNode) {
        var written: [String] = []
        var between: String?
        let text = value.anything.withoutOuterSpace
        if let elements = JSONNode.string(text).elements {
            // Strings keep their quotes, and so are names and never flags.
            written = elements.map(\.text)
        } else {
            let sign: Character = LabelSetVerifier.separators.first { text.contains($0) } ?? " "
            written = text.split(separator: sign).map { String($0).withoutOuterSpace }
            guard written.allSatisfy({ $0 == "0" || $0 == "1" }) else { return nil }
            between = String(text.dropFirst().prefix { !$0.isNumber })
        }
        let read: [Bool] = written.compactMap { Flag(JSONNode.string($0))?.isSet }
        guard read.count > 1, read.count == written.count else { return nil }
        flags = read
        items = written
        separator = between
    }

    /// The number of labels if nine answers of ten are vectors of one length; else nil.
    ///
    /// Only a whole file shows whether `[0, 1]` is a vector or the set of the labels 0 and 1.
    static func width(of answers: [JSONNode]) -> Int? {
        let vectors: [[Bool]] = answers.compactMap { MultiHotVector($0)?.flags }
        guard let width = vectors.map(\.count).commonestElement else { return nil }
        let fitting = vectors.filter { $0.count == width }
        if fitting.count == answers.count { return width }
        return 10 * fitting.count >= 9 * answers.count && Set(fitting).count > 1 ? width : nil
    }

    /// The vector as a JSON list of 0 and 1.
    var canonical: String { JSONLine.list(flags.map { $0 ? "1" : "0" }) }

    /// The positions of the flags that are set, from 0, as the names of labels.
    var labels: [String] { flags.indices.filter { flags[$0] }.map { "\($0)" } }

    /// The spelling of the first flag with this value; nil if there is none.
    func spelling(of flag: Bool) -> String? { flags.firstIndex(of: flag).map { items[$0] } }
}
