/// A pull parser for the tags and texts of an XML document in UTF-8.
///
/// Names lose their namespace prefix; a DTD is refused.
package struct XMLScanner {
    package enum Event {
        /// An empty element gives `start` and then `end`.
        case start(String, attributes: [String: String])
        case end(String)
        case text(String)
    }

    private var rest: ArraySlice<UInt8>
    /// The name of an empty element whose `end` is due.
    private var pendingEnd: String?
    private var depth = 0

    private static let entities: [String: Unicode.Scalar] = ["amp": "&", "lt": "<", "gt": ">", "quot": "\"", "apos": "'"]

    package init(_ bytes: [UInt8]) { rest = bytes[...] }

    /// The number of bytes that have been read.
    package var position: Int { rest.startIndex }

    /// The next event; nil at the end of the document.
    package mutating func next() throws(ReadingFault) -> Event? {
        if let name = pendingEnd {
            pendingEnd = nil
            return .end(name)
        }
        while let first = rest.first {
            if first != UInt8(ascii: "<") { return .text(try Self.decoded(take { $0 != UInt8(ascii: "<") })) }
            if skip("</") {
                depth -= 1
                return .end(Self.localName(try take(until: ">").prefix { !$0.isSpace }))
            } else if skip("<?") {
                _ = try take(until: "?>")
            } else if skip("<!--") {
                _ = try take(until: "-->")
            } else if skip("<![CDATA[") {
                return .text(String(decoding: try take(until: "]]>"), as: UTF8.self))
            } else if skip("<!") {
                throw .damaged
            } else {
                return try startTag()
            }
        }
        guard depth == 0 else { throw .damaged }
        return nil
    }

    private mutating func startTag() throws(ReadingFault) -> Event {
        rest = rest.dropFirst()
        let name = Self.localName(take { !$0.isSpace && $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: ">") })
        var attributes: [String: String] = [:]
        while true {
            rest = rest.drop(while: \.isSpace)
            if skip("/>") {
                pendingEnd = name
                return .start(name, attributes: attributes)
            }
            if skip(">") {
                depth += 1
                return .start(name, attributes: attributes)
            }
            let key = try take(until: "=").prefix { !$0.isSpace }
            rest = rest.drop(while: \.isSpace)
            guard let quote = ["\"", "'"].first(where: { rest.starts(with: $0.utf8) }) else { throw .damaged }
            rest = rest.dropFirst()
            attributes[Self.localName(key)] = try Self.decoded(try take(until: quote))
        }
    }

    private mutating func skip(_ mark: String) -> Bool {
        guard rest.starts(with: mark.utf8) else { return false }
        rest = rest.dropFirst(mark.utf8.count)
        return true
    }

    private mutating func take(while belongs: (UInt8) -> Bool) -> ArraySlice<UInt8> {
        let taken = rest.prefix(while: belongs)
        rest = rest[taken.endIndex...]
        return taken
    }

    /// The bytes before a mark, which is skipped.
    private mutating func take(until mark: String) throws(ReadingFault) -> ArraySlice<UInt8> {
        let (all, first) = (rest, mark.utf8.first)
        while let place = rest.firstIndex(where: { $0 == first }) {
            rest = rest[place...]
            if skip(mark) { return all[..<place] }
            rest = rest.dropFirst()
        }
        throw .damaged
    }

    private static func localName(_ name: ArraySlice<UInt8>) -> String {
        String(decoding: name.lastIndex(of: UInt8(ascii: ":")).map { name[($0 + 1)...] } ?? name, as: UTF8.self)
    }

    /// The text with entities replaced, and with line ends as XML defines them.
    private static func decoded(_ written: ArraySlice<UInt8>) throws(ReadingFault) -> String {
        var (bytes, rest) = ([UInt8](), written)
        while let place = rest.firstIndex(where: { $0 == UInt8(ascii: "&") || $0 == UInt8(ascii: "\r") }) {
            bytes += rest[..<place]
            rest = rest[(place + 1)...]
            if written[place] == UInt8(ascii: "\r") {
                if rest.first != UInt8(ascii: "\n") { bytes.append(UInt8(ascii: "\n")) }
                continue
            }
            guard let end = rest.prefix(12).firstIndex(of: UInt8(ascii: ";")) else { throw .damaged }
            let name = String(decoding: rest[..<end], as: UTF8.self)
            let code = name.hasPrefix("#x") ? UInt32(name.dropFirst(2), radix: 16) : name.hasPrefix("#") ? UInt32(name.dropFirst()) : nil
            guard let scalar = entities[name] ?? code.flatMap({ Unicode.Scalar($0) }) else { throw .damaged }
            bytes += String(scalar).utf8
            rest = rest[(end + 1)...]
        }
        guard let text = String(validating: bytes + rest, as: UTF8.self) else { throw .damaged }
        return text
    }
}
