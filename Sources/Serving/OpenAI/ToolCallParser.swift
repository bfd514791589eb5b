import Autodidact
import Texts

/// An incremental parser that separates tool calls from text in a model's output.
///
/// Text that could be the start of a call is held back until that is decided. So is whitespace, which is dropped next to calls. Text that
/// looks like a call but is not a valid one stays text.
struct ToolCallParser: Sendable {
    /// A piece of parsed output.
    enum Piece: Sendable, Hashable {
        case text(String)
        case call(name: String, arguments: String)
    }

    private let form: ToolCallForm
    private let names: Set<String>
    private let isParallel: Bool
    private var kept: [UInt8] = []
    /// Trailing whitespace that has not been returned yet.
    private var space: [UInt8] = []
    private var hasSpoken = false
    private var hasCalled = false

    /// A parser for one answer of a model that may call these tools.
    init(_ tools: RequestedTools, form: ToolCallForm) {
        (self.form, names, isParallel) = (form, Set(tools.tools.map(\.name)), tools.isParallel)
    }

    /// Appends text, and returns the pieces that further text cannot change.
    mutating func append(_ text: String) -> [Piece] {
        kept += text.utf8
        switch form {
        case .tagged: return tagged(isEnd: false)
        case .listed: return said(before: form.opening ?? "")
        case .bare: return bare(isEnd: false)
        }
    }

    /// Returns the remaining pieces at the end of the output.
    mutating func finish() -> [Piece] {
        var pieces: [Piece]
        switch form {
        case .tagged: pieces = tagged(isEnd: true)
        case .listed: pieces = listed()
        case .bare: pieces = bare(isEnd: true)
        }
        pieces += said(kept)
        kept = []
        if !hasCalled, !space.isEmpty { pieces.append(.text(String(decoding: space, as: UTF8.self))) }
        return pieces
    }

    private mutating func tagged(isEnd: Bool) -> [Piece] {
        let (opening, closing) = (Array((form.opening ?? "").utf8), Array((form.closing ?? "").utf8))
        var pieces: [Piece] = []
        while let start = kept.firstRange(of: opening) {
            let rest = kept[start.upperBound...]
            // Some models omit the closing marker of the last call.
            guard let end = rest.firstRange(of: closing) ?? (isEnd ? rest.endIndex..<rest.endIndex : nil) else { break }
            if let call = Self.call(rest[..<end.lowerBound]) {
                pieces += said(kept[..<start.lowerBound]) + called([call])
            } else if end.isEmpty && hasCalled {
                // A truncated call after a complete one is dropped.
                pieces += said(kept[..<start.lowerBound])
            } else {
                pieces += said(kept[..<end.upperBound])
            }
            kept.removeSubrange(..<end.upperBound)
        }
        return isEnd ? pieces : pieces + said(before: form.opening ?? "")
    }

    /// Parses the format in which a list of calls ends the answer.
    private mutating func listed() -> [Piece] {
        guard let start = kept.firstRange(of: Array((form.opening ?? "").utf8)), let end = kept.lastIndex(of: UInt8(ascii: "]")),
            end >= start.upperBound,
            let parts = JSONNode.parts(of: String(decoding: kept[start.upperBound...end], as: UTF8.self))
        else { return [] }
        let calls = parts.compactMap { Self.call(Array($0.text.utf8)[...]) }
        guard calls.count == parts.count, !calls.isEmpty else { return [] }
        defer { kept = Array(kept[(end + 1)...]) }
        return said(kept[..<start.lowerBound]) + called(calls)
    }

    /// Parses the format in which a call is the whole answer, without a marker; it counts only if it names one of the tools.
    private mutating func bare(isEnd: Bool) -> [Piece] {
        if !hasSpoken, let first = kept.first(where: { !Self.isSpace($0) }), first == UInt8(ascii: "{") {
            guard isEnd else { return [] }
            guard let call = Self.call(kept[...]), case .call(let name, _) = call, names.contains(name) else { return [] }
            kept = []
            return called([call])
        }
        defer { kept = [] }
        return said(kept)
    }

    /// Returns the text before a marker, or before a possible start of one.
    private mutating func said(before mark: String) -> [Piece] {
        let mark = Array(mark.utf8)
        let open = kept.indices.first { start in
            kept[start...].starts(with: mark) || mark.starts(with: kept[start...])
        }
        defer { kept.removeSubrange(..<(open ?? kept.endIndex)) }
        return said(kept[..<(open ?? kept.endIndex)])
    }

    private mutating func said(_ bytes: some Collection<UInt8>) -> [Piece] {
        let all = space + bytes
        let end = (all.lastIndex { !Self.isSpace($0) } ?? -1) + 1
        space = Array(all[end...])
        guard end > 0 else { return [] }
        hasSpoken = true
        return [.text(String(decoding: all[..<end], as: UTF8.self))]
    }

    private mutating func called(_ calls: [Piece]) -> [Piece] {
        defer { (space, hasCalled) = ([], true) }
        return isParallel ? calls : hasCalled ? [] : Array(calls.prefix(1))
    }

    /// Parses a call; nil if the text is not one.
    private static func call(_ bytes: ArraySlice<UInt8>) -> Piece? {
        ToolCall(json: String(decoding: bytes, as: UTF8.self)).map { .call(name: $0.name, arguments: $0.arguments) }
    }

    private static func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || 0x09...0x0D ~= byte }
}
