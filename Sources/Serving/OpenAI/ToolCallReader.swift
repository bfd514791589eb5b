import Autodidact
import Texts

/// Tells what a model says from the tools that it calls, while it writes.
///
/// What could be the beginning of a call is kept back until it is decided, and so is white space, which has no part in an answer where it
/// stands beside calls. What looks like a call and is none stays text.
struct ToolCallReader: Sendable {
    /// What came of a text.
    enum Piece: Sendable, Hashable {
        case text(String)
        case call(name: String, arguments: String)
    }

    private let form: ToolCallForm
    private let names: Set<String>
    private let isParallel: Bool
    private var kept: [UInt8] = []
    /// White space that was written last and is not told yet.
    private var space: [UInt8] = []
    private var hasSpoken = false
    private var hasCalled = false

    /// A reader of one answer of a model that may call these tools.
    init(_ tools: AskedTools, form: ToolCallForm) {
        (self.form, names, isParallel) = (form, Set(tools.tools.map(\.name)), tools.isParallel)
    }

    /// Takes a piece of text in, and gives out what is certain.
    mutating func append(_ text: String) -> [Piece] {
        kept += text.utf8
        switch form {
        case .tagged: return tagged(isEnd: false)
        case .listed: return said(before: form.opening ?? "")
        case .bare: return bare(isEnd: false)
        }
    }

    /// The rest, once no more comes.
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
            // Some models leave the end of the last call out.
            guard let end = rest.firstRange(of: closing) ?? (isEnd ? rest.endIndex..<rest.endIndex : nil) else { break }
            if let call = Self.call(rest[..<end.lowerBound]) {
                pieces += said(kept[..<start.lowerBound]) + called([call])
            } else if end.isEmpty && hasCalled {
                // A further call that was cut off is no text.
                pieces += said(kept[..<start.lowerBound])
            } else {
                pieces += said(kept[..<end.upperBound])
            }
            kept.removeSubrange(..<end.upperBound)
        }
        return isEnd ? pieces : pieces + said(before: form.opening ?? "")
    }

    /// A list of calls is the rest of an answer.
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

    /// A call is the whole answer, and without a mark: only what names one of the tools is one.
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

    /// What stands before a mark, or before what could be its beginning.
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

    /// The call that a text is; nil where it is none.
    private static func call(_ bytes: ArraySlice<UInt8>) -> Piece? {
        ToolCall(json: String(decoding: bytes, as: UTF8.self)).map { .call(name: $0.name, arguments: $0.arguments) }
    }

    private static func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || 0x09...0x0D ~= byte }
}
