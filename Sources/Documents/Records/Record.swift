import Autodidact

/// A future row: its fields in order, and its place in the document.
struct Record {
    var fields: [DocumentValue.Member]
    /// The line in which the record begins; nil in a folder.
    var line: Int?
    /// The way to the record, such as `data[3].qas[0]` or a file of a folder; empty if its line says as much.
    var path = ""

    /// The most fields of records that are converted; the search among them takes quadratic time.
    static let mostFields = 500

    /// The field that holds the key under which a record was found, until `RecordShaper` names it.
    static let key = "\u{0}key"

    /// The value of a field; a new field comes last.
    subscript(name: String) -> DocumentValue? {
        get { fields.first { $0.name == name }?.value }
        set {
            let index = fields.firstIndex { $0.name == name }
            fields.replaceSubrange(index.map { $0..<$0 + 1 } ?? fields.count..<fields.count, with: newValue.map { [(name, $0)] } ?? [])
        }
    }

    /// Adds a field; if its name is taken, the name gets a prefix.
    mutating func add(_ name: String, _ value: DocumentValue, prefix: String) {
        var free = name
        while self[free] != nil { free = "\(prefix)_\(free)" }
        fields.append((free, value))
    }

    /// Gives a field another name, unless that is taken.
    mutating func rename(_ name: String, to new: String) {
        if self[new] == nil, let index = fields.firstIndex(where: { $0.name == name }) { fields[index].name = new }
    }

    /// The value of a column as users name it: in any case, or as a path with points.
    func value(at column: String) -> DocumentValue? {
        func member(_ name: some StringProtocol, of members: [DocumentValue.Member]) -> DocumentValue? {
            members.first { FieldName.key($0.name) == FieldName.key(name) }?.value
        }
        let path = column.split(separator: ".")
        if let value = member(column, of: fields) { return value }
        return path.dropFirst().reduce(member(path.first ?? "", of: fields)) { member($1, of: $0?.members ?? []) }
    }
}

extension [Record] {
    /// The names of the fields in the order of their first appearance.
    var names: [String] { flatMap { $0.fields.map(\.name) }.uniqued() }

    /// The values of a field that are not empty.
    func values(of name: String) -> [DocumentValue] { compactMap { $0[name] }.filter { !$0.isEmpty } }

    /// Replaces a field's lists by their elements if no list has several.
    mutating func unwrapSingleValues(of name: String) {
        guard values(of: name).allSatisfy({ $0.elements.count == 1 }) else { return }
        for index in indices { self[index][name] = self[index][name]?.elements.first }
    }
}
