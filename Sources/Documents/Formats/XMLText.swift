import RowFiles
import Texts

/// The conversion of XML to JSON, line by line: attributes and children become members, and children of one name a list.
///
/// A DTD is skipped, so no entity is ever loaded or expanded.
struct XMLText {
    private struct Element {
        var name: String
        var attributes: [String: String]
        let line: Int
        var children: [Element] = []
        /// All text within the element, if it has no children or has text between them.
        var text = ""
        /// The number of scalars in the parent's text before the element.
        var offset = 0
        var length = 0
        var hasOwnText = false
    }

    private var writer = JSONDocumentWriter()
    /// The names of the children that some element of a name has more than once.
    private var repeated: [String: Set<String>] = [:]

    /// The document as one JSON value; several outermost elements form a list.
    static func json(of text: ArraySlice<UInt8>) throws(RowFileFault) -> [UInt8] {
        var conversion = XMLText()
        let document = try conversion.parse(withoutDTD(text))
        conversion.write(document.children.count == 1 ? document.children[0] : document)
        return conversion.writer.text
    }

    /// The text with spaces in place of its document type declaration.
    private static func withoutDTD(_ text: ArraySlice<UInt8>) -> [UInt8] {
        var bytes = Array(text)
        guard let start = bytes.prefix(1 << 12).firstRange(of: "<!DOCTYPE".utf8)?.lowerBound else { return bytes }
        var isInSubset = false
        for index in start..<bytes.count {
            let byte = bytes[index]
            if byte != UInt8(ascii: "\n") { bytes[index] = UInt8(ascii: " ") }
            if byte == UInt8(ascii: "[") || byte == UInt8(ascii: "]") { isInSubset = byte == UInt8(ascii: "[") }
            if byte == UInt8(ascii: ">") && !isInSubset { break }
        }
        return bytes
    }

    /// An element without a name around the outermost ones.
    private mutating func parse(_ bytes: [UInt8]) throws(RowFileFault) -> Element {
        var scanner = XMLScanner(bytes)
        var open = [Element(name: "", attributes: [:], line: 1)]
        var (line, position) = (1, 0)
        while true {
            let event: XMLScanner.Event?
            do { event = try scanner.next() } catch {
                throw .unconvertible(
                    line: line,
                    "the XML is not well-formed from this line on; close each tag, write &amp; for & and &lt; for <, and replace entities "
                        + "that XML does not predefine")
            }
            let last = open.count - 1
            switch event {
            case nil: return open[0]
            case .start(let name, let attributes):
                guard open.count <= JSONDocument.mostDepth / 2 else { throw .tooDeep(line: line) }
                open.append(Element(name: name, attributes: attributes, line: line, offset: open[last].length))
            case .text(let text):
                open[last].text += text
                open[last].length += text.unicodeScalars.count
                if !open[last].hasOwnText { open[last].hasOwnText = !text.allSatisfy(\.isWhitespace) }
            case .end(let name):
                guard last > 0, open[last].name == name else {
                    throw .unconvertible(line: line, "the XML has </\(name.shown)> where no such element is open; close the tags in order")
                }
                let element = finished(open.removeLast())
                open[last - 1].text += element.text
                open[last - 1].length += element.length
                open[last - 1].children.append(element)
                if last == 1 { noteRepetitions(in: open[0].children.suffix(2), of: "") }
            }
            line += bytes[position..<scanner.position].count { $0 == UInt8(ascii: "\n") }
            position = scanner.position
        }
    }

    /// The element with its children named by their languages, if they are versions of one text as in TMX.
    private mutating func finished(_ element: Element) -> Element {
        var element = element
        let versions = element.children.indices.filter { element.children[$0].attributes["lang"] != nil }
        let languages = Set(versions.map { element.children[$0].attributes["lang"] })
        for index in versions where languages.count > 1 && languages.count == versions.count {
            let version = element.children[index]
            if version.children.count == 1 && !version.hasOwnText { element.children[index] = version.children[0] }
            element.children[index].name = version.attributes["lang"] ?? version.name
            element.children[index].attributes = [:]
        }
        noteRepetitions(in: element.children[...], of: element.name)
        return element
    }

    private mutating func noteRepetitions(in children: ArraySlice<Element>, of parent: String) {
        var seen: Set<String> = []
        for child in children where !seen.insert(child.name).inserted { repeated[parent, default: []].insert(child.name) }
    }

    private mutating func write(_ element: Element) {
        writer.advance(to: element.line)
        let lists = repeated[element.name] ?? []
        let isMixed = element.hasOwnText && !element.children.isEmpty && !element.name.isEmpty
        if element.attributes.isEmpty, !isMixed {
            let isList = lists.count == 1 && !element.hasOwnText && element.children.allSatisfy { lists.contains($0.name) }
            if isList { return self.write(list: element.children) }
            if element.children.isEmpty { return writer.write(DocumentValue(element.text.withoutOuterSpace)) }
        }
        var names: Set<String> = []
        func begin(_ name: String) {
            writer.write(names.isEmpty ? "" : ",")
            var free = name
            while !names.insert(free).inserted { free = "\(element.name)_\(free)" }
            writer.write(free.jsonLiteral + ":")
        }
        func write(_ name: String, _ value: DocumentValue) {
            begin(name)
            writer.write(value)
        }
        writer.write("{")
        if isMixed {
            write("text", DocumentValue(element.text))
            write("spans", DocumentValue(list: element.children.filter { $0.length > 0 }.map(Self.entity)))
        } else if element.hasOwnText {
            write("text", DocumentValue(element.text.withoutOuterSpace))
        }
        for (name, value) in element.attributes.sorted(by: { $0.key < $1.key }) { write(name, DocumentValue(value)) }
        var written: Set<String> = []
        for child in element.children where !isMixed && written.insert(child.name).inserted {
            if lists.contains(child.name) {
                begin(child.name)
                self.write(list: element.children.filter { $0.name == child.name })
            } else if child.children.isEmpty, child.hasOwnText {
                write(child.name, DocumentValue(child.text.withoutOuterSpace))
                for (name, value) in child.attributes.sorted(by: { $0.key < $1.key }) {
                    write("\(child.name)_\(name)", DocumentValue(value))
                }
            } else {
                begin(child.name)
                self.write(child)
            }
        }
        writer.write("}")
    }

    /// Writes elements of one name; if one of them needs an object, a bare text gets one too.
    private mutating func write(list elements: [Element]) {
        let areObjects = elements.contains { !$0.attributes.isEmpty || !$0.children.isEmpty }
        let hasSpans = elements.contains { $0.hasOwnText && !$0.children.isEmpty }
        writer.write("[")
        for (index, element) in elements.enumerated() {
            if index > 0 { writer.write(",") }
            guard areObjects, element.children.isEmpty, element.attributes.isEmpty || hasSpans else {
                write(element)
                continue
            }
            var record = Record(fields: element.hasOwnText ? [("text", DocumentValue(element.text.withoutOuterSpace))] : [])
            if hasSpans { record["spans"] = DocumentValue(list: []) }
            for (name, value) in element.attributes.sorted(by: { $0.key < $1.key }) {
                record.add(name, DocumentValue(value), prefix: element.name)
            }
            writer.advance(to: element.line)
            writer.write(DocumentValue(object: record.fields))
        }
        writer.write("]")
    }

    /// An element within a text as an entity, whose label is its `type` or its name.
    private static func entity(of element: Element) -> DocumentValue {
        let label = ["type", "TYPE", "label"].lazy.compactMap { element.attributes[$0] }.first ?? element.name
        return DocumentValue(span: element.text, label: label, start: element.offset)
    }
}
