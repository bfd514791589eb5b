import RowFiles
import Texts
import Yams

/// The conversion of YAML to JSON, line by line.
///
/// Only `true`, `false`, null and JSON's numbers are not texts, so the labels `no` and `007` stay as they are written.
struct YAMLText {
    private var writer = JSONDocumentWriter()
    /// The part of the JSON that each anchor names.
    private var anchors: [String: Range<Int>] = [:]
    /// The number of bytes that aliases may still add.
    private var aliasBudget: Int

    /// The private-use character that stands for `*` while Yams parses.
    ///
    /// Yams expands aliases without a bound if they are keys. With this mark it sees plain scalars, and they are expanded here.
    private static let aliasMark: Unicode.Scalar = "\u{10FFFD}"
    /// The most bytes that aliases may add: a constant, and a multiple of the file's size.
    private static let aliasLimit = (bytes: 1 << 24, factor: 10)

    /// Whether the first lines of a text have the keys, lists and indentation of YAML.
    static func isLikely(_ lines: some Collection<TextLine>) -> Bool {
        let content = lines.map(\.text).filter { !$0.withoutOuterSpace.hasPrefix("#") }
        func isKey(_ line: Substring) -> Bool { line.prefix(200).prefixMatch(of: /(?:"[^"]*"|'[^']*'|[^\s,;"'][^\t,;]*?):(?: |$)/) != nil }
        func isItem(_ line: Substring) -> Bool { line == "-" || line.hasPrefix("- ") }
        func isMarker(_ line: Substring) -> Bool { line.hasPrefix("---") || line == "..." || line.hasPrefix("%YAML") }
        let outer = content.filter { !$0.hasPrefix(" ") }.map { $0[...] }
        guard content.first?.hasPrefix(" ") == false, outer.allSatisfy({ isKey($0) || isItem($0) || isMarker($0) }) else { return false }
        return outer.count < content.count || outer.contains { isItem($0) || isMarker($0) }
    }

    /// The documents of a YAML stream as JSON values that follow one another.
    static func json(of text: ArraySlice<UInt8>) throws(RowFileFault) -> [UInt8] {
        var yaml = String.UnicodeScalarView()
        for (index, line) in try TextLine.all(in: text, keepsBlank: true).enumerated() {
            guard !line.text.unicodeScalars.contains(aliasMark) else { throw fault("it has the character U+10FFFD", line: line.number) }
            if index > 0 { yaml.append("\n") }
            yaml.append(contentsOf: line.text.unicodeScalars.lazy.map { $0 == "*" ? aliasMark : $0 })
        }
        var conversion = YAMLText(aliasBudget: aliasLimit.bytes + aliasLimit.factor * text.count)
        do {
            // libyaml keeps a pointer into the text, which must therefore not be a small string within the stack.
            let parser = try Parser(
                yaml: String(yaml) + String(repeating: " ", count: yaml.count < 16 ? 16 : 0), resolver: .basic, encoding: .utf8)
            // The parser owns the anchors of the nodes.
            try withExtendedLifetime(parser) {
                while let root = try parser.nextRoot() {
                    try conversion.write(root, depth: 0)
                    conversion.writer.write(" ")
                }
            }
        } catch {
            throw error as? RowFileFault ?? fault(error)
        }
        return conversion.writer.text
    }

    private mutating func write(_ node: Node, depth: Int) throws(RowFileFault) {
        guard depth < JSONDocument.mostDepth else { throw .tooDeep(line: node.mark?.line) }
        writer.advance(to: node.mark?.line ?? 0)
        let start = writer.text.count
        if let sequence = node.sequence {
            writer.write("[")
            for (index, element) in sequence.enumerated() {
                if index > 0 { writer.write(",") }
                try write(element, depth: depth + 1)
            }
            writer.write("]")
        } else if let mapping = node.mapping {
            try write(mapping, depth: depth)
        } else {
            writer.write(try value(of: node))
        }
        if let anchor = node.anchor { anchors[anchor.rawValue] = start..<writer.text.count }
    }

    private mutating func write(_ mapping: Node.Mapping, depth: Int) throws(RowFileFault) {
        var names: Set<String> = []
        var merged: [DocumentValue.Member] = []
        writer.write("{")
        for (key, node) in mapping {
            let name = try value(of: key).text
            if name == "<<" {
                for source in node.sequence.map(Array.init) ?? [node] { merged += try value(of: source).members }
                continue
            }
            writer.write(names.isEmpty ? "" : ",")
            guard names.insert(name).inserted else { throw Self.fault("the key '\(name.shown)' occurs twice", line: key.mark?.line) }
            writer.write(DocumentValue(name))
            writer.write(":")
            try write(node, depth: depth + 1)
        }
        for (name, value) in merged where !names.contains(name) {
            writer.write((names.isEmpty ? "" : ",") + name.jsonLiteral + ":")
            writer.write(value)
            names.insert(name)
        }
        writer.write("}")
    }

    /// The value of a scalar or an alias.
    private mutating func value(of node: Node) throws(RowFileFault) -> DocumentValue {
        let line = node.mark?.line
        guard let scalar = node.scalar else { throw Self.fault("a key must be a text, and the value of << an alias", line: line) }
        let text = String(String.UnicodeScalarView(scalar.string.unicodeScalars.map { $0 == Self.aliasMark ? "*" : $0 }))
        guard scalar.style == .plain else { return DocumentValue(text) }
        if text.hasPrefix("*") {
            guard let range = anchors[String(text.dropFirst())] else {
                throw Self.fault("the alias \(text.shown) has no anchor", line: line)
            }
            aliasBudget -= range.count
            guard aliasBudget >= 0 else {
                throw .unconvertible(line: line, "the aliases expand to many times the size of the file; write their values out")
            }
            return DocumentValue(json: Array(writer.text[range])[...])
        }
        if ["", "~", "null", "Null", "NULL"].contains(text) { return .null }
        if text == "true" || text == "false" { return DocumentValue(json: ArraySlice(text.utf8)) }
        guard text.first?.isNumber == true || text.first == "-", case .number? = try? JSONNode.read(text, keepsNumbers: true) else {
            return DocumentValue(text)
        }
        return DocumentValue(json: ArraySlice(text.utf8))
    }

    private static func fault(_ error: any Error) -> RowFileFault {
        switch error as? YamlError {
        case .scanner(_, let problem, let mark, _), .parser(_, let problem, let mark, _), .composer(_, let problem, let mark, _):
            problem.hasPrefix("Maximum nesting") ? .tooDeep(line: mark.line) : fault(problem.shown, line: mark.line)
        case .duplicatedKeysInMapping(let keys, let context):
            fault("the key '\((keys.first ?? "").shown)' occurs twice", line: context.mark.line)
        case .reader(let problem, let offset, _, let yaml):
            fault(problem.shown, line: offset.map { 1 + yaml.prefix($0).count { $0 == "\n" } })
        default: fault("\(error)".shown, line: nil)
        }
    }

    private static func fault(_ problem: String, line: Int?) -> RowFileFault {
        .unconvertible(line: line, "the YAML is invalid (\(problem)); check the indentation, and put texts with ': ' or '*' into quotes")
    }
}
