import RowFiles

/// A document as JSON text, in which each value stands in the line that it has in the user's file.
struct JSONDocument {
    /// The most lists and objects around a value.
    static let mostDepth = 64

    let text: ArraySlice<UInt8>
    /// The values that follow one another; several in JSON lines and in a YAML stream.
    let roots: [DocumentValue]
    /// The position of each line feed.
    private let lineEnds: [Int]

    /// Cuts a text into its values; nil if it is not a sequence of JSON values.
    init?(_ text: ArraySlice<UInt8>) {
        guard let values = try? JSONCutter.values(of: text) else { return nil }
        self.init(text, values: values)
    }

    /// Cuts and checks a text that must be JSON.
    init(whole text: ArraySlice<UInt8>) throws(RowFileFault) {
        do { self.init(text, values: try JSONCutter.values(of: text)) } catch { throw RowFileFault(error, in: text) }
        try check()
    }

    private init(_ text: ArraySlice<UInt8>, values: [ArraySlice<UInt8>]) {
        self.text = text
        roots = values.map(DocumentValue.init(json:))
        lineEnds = text.indices.filter { text[$0] == UInt8(ascii: "\n") }
    }

    /// The line in which a value of the document begins.
    func line(of value: DocumentValue) -> Int {
        var (low, high) = (0, lineEnds.count)
        while low < high {
            let middle = (low + high) / 2
            if lineEnds[middle] < value.json.startIndex { low = middle + 1 } else { high = middle }
        }
        return low + 1
    }

    /// Refuses a list or an object that is invalid, or nested too deeply.
    func check() throws(RowFileFault) {
        var pending = roots.reversed().map { (value: $0, depth: 0) }
        while let (value, depth) = pending.popLast() {
            if value.isScalar { continue }
            guard depth < Self.mostDepth else { throw .tooDeep(line: line(of: value)) }
            do throws(JSONCutter.Gap) {
                let parts = value.isList ? try JSONCutter.elements(of: value.json) : try JSONCutter.members(of: value.json).map(\.value)
                pending += parts.reversed().map { (DocumentValue(json: $0), depth + 1) }
            } catch {
                throw RowFileFault(error, in: text)
            }
        }
    }
}

/// A writer of JSON that puts each value into a given line.
struct JSONDocumentWriter {
    private(set) var text: [UInt8] = []
    private var line = 1

    /// Continues in a line, unless the text is past it already.
    mutating func advance(to line: Int) {
        text += repeatElement(UInt8(ascii: "\n"), count: max(0, line - self.line))
        self.line = max(line, self.line)
    }

    mutating func write(_ marks: String) { text += marks.utf8 }

    /// Writes a value on one line; in valid JSON a line break can only stand between tokens.
    mutating func write(_ value: DocumentValue) {
        for part in value.json.split(whereSeparator: { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }) {
            text += part.drop(while: \.isSpace)
        }
    }
}

extension RowFileFault {
    /// A fault of a document's syntax or layout; `reason` includes the remedy.
    static func unconvertible(line: Int? = nil, _ reason: String) -> RowFileFault {
        RowFileFault(line: line, fault: .unconvertible(reason: reason))
    }

    static func tooDeep(line: Int?) -> RowFileFault {
        .unconvertible(line: line, "the document is nested deeper than \(JSONDocument.mostDepth) levels; write the rows as a flat list")
    }
}
