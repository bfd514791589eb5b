import Texts

/// The rows of an XML document: elements of one name whose attributes and children are their fields.
package enum XMLRows {
    private struct Element {
        var fields: [String: [JSONNode]]
        var text = ""
        var hasChildren = false
        var hasGrandchildren = false
    }

    /// The start of a document.
    static let declaration = "<?xml"
    private static let mostDepth = 64

    /// Whether a text begins with an XML declaration.
    package static func isDeclared(in text: ArraySlice<UInt8>) -> Bool { JSONCutter.content(of: text).starts(with: declaration.utf8) }

    /// The rows; nil if the document is not well-formed, or is not one flat table.
    package static func rows(of text: ArraySlice<UInt8>) -> [RowFile.Row]? {
        var scanner = XMLScanner(Array(text))
        var open: [Element] = []
        var rows: [RowFile.Row] = []
        var names: Set<String> = []
        do {
            while let event = try scanner.next() {
                switch event {
                case .start(_, let attributes):
                    guard open.count < mostDepth else { return nil }
                    open.append(Element(fields: attributes.mapValues { [JSONNode.string($0)] }))
                case .text(let part):
                    if !open.isEmpty { open[open.count - 1].text += part }
                case .end(let name):
                    guard let element = open.popLast() else { return nil }
                    let content = element.text.withoutOuterSpace
                    // Text between the fields would be lost.
                    if element.hasChildren && !content.isEmpty { return nil }
                    if element.hasChildren && !element.hasGrandchildren {
                        let row = JSONNode.object(element.fields.mapValues { $0.count == 1 ? $0[0] : JSONNode.array($0) })
                        rows.append(RowFile.Row(number: rows.count + 1, place: rows.count + 1, json: Array(row.text.utf8)[...]))
                        names.insert(name)
                    }
                    guard let parent = open.indices.last else { continue }
                    open[parent].hasChildren = true
                    if element.hasChildren {
                        open[parent].hasGrandchildren = true
                    } else {
                        open[parent].fields[name, default: []].append(.string(content))
                        for (attribute, values) in element.fields { open[parent].fields["\(name)_\(attribute)", default: []] += values }
                    }
                    // So would fields beside nested elements.
                    if parent > 0 && open[parent].hasGrandchildren && !open[parent].fields.isEmpty { return nil }
                }
            }
        } catch {
            // The scanner's fault has no details; the caller states the form that is needed.
            return nil
        }
        return names.count == 1 ? rows : nil
    }
}
