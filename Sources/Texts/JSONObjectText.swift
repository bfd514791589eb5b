/// A JSON object whose members keep their order and their source text, so that an edit changes nothing else.
package struct JSONObjectText: Sendable {
    private var members: [(name: String, text: String)] = []

    /// An object without members.
    package init() {}

    /// Nil unless the whole text is one JSON object.
    package init?(_ text: String) {
        guard text.utf8.first(where: { $0 > 0x20 }) == UInt8(ascii: "{"), let parts = JSONNode.parts(ofDocument: text) else { return nil }
        members = parts.map { ($0.name ?? "", $0.text) }
    }

    /// The source text of a member; nil if it is absent or null, and setting nil removes it.
    package subscript(name: String) -> String? {
        get { members.first { $0.name == name && $0.text != "null" }?.text }
        set {
            guard let newValue else { return members.removeAll { $0.name == name } }
            if let place = members.firstIndex(where: { $0.name == name }) {
                members[place].text = newValue
            } else {
                members.append((name, newValue))
            }
        }
    }

    /// The value of a member; nil if it is absent or null.
    package func value(of name: String) -> JSONNode? { self[name].flatMap { try? JSONNode.read($0) } }

    /// The source texts of the elements of a member; nil if it is not a list.
    package func elements(of name: String) -> [String]? {
        self[name].flatMap { $0.hasPrefix("[") ? JSONNode.parts(of: $0)?.map(\.text) : nil }
    }

    /// Makes a member the list of these source texts.
    package mutating func setElements(of name: String, to texts: [String]) { self[name] = "[" + texts.joined(separator: ",") + "]" }

    /// The object as JSON.
    package var text: String { "{" + members.map { JSONNode.string($0.name).text + ":" + $0.text }.joined(separator: ",") + "}" }
}
