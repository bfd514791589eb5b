import RowFiles
import Texts

/// The search for the outermost records of a document: in a list, under keys of their own, or in several lists under a key each.
struct RecordFinder {
    /// The paths of the lists and objects that were passed over.
    private(set) var leftOut: [String] = []

    private let document: JSONDocument

    /// The fewest members of an object of scalars that is a table of two columns, and not one row.
    private static let fewestPairs = 12
    /// The fewest lists of one length that are groups of texts, and not the columns of a table.
    private static let fewestEqualGroups = 4

    init(_ document: JSONDocument) { self.document = document }

    /// The records of the whole document.
    mutating func all() throws(RowFileFault) -> [Record] {
        let roots = document.roots.filter { !$0.isEmpty }
        var found: [Record] = []
        if roots.count == 1 {
            found = try records(in: roots[0], path: "", depth: 0)
        } else {
            found = try records(of: roots, path: "")
        }
        return PositionalColumns.named(in: found)
    }

    /// Whether an object is a table only if its keys are a column, although it could be read as columns under these names.
    static func hasKeyColumn(_ object: DocumentValue) -> Bool {
        let members = object.members
        return areKeyed(members) || areGroups(members.filter { !$0.value.isScalar && !$0.value.isEmpty })
    }

    private mutating func records(in value: DocumentValue, path: String, depth: Int) throws(RowFileFault) -> [Record] {
        guard depth < JSONDocument.mostDepth else { throw .tooDeep(line: document.line(of: value)) }
        if value.isList { return try records(of: value.elements, path: path) }
        let members = value.members
        let nested = members.filter { !$0.value.isScalar && !$0.value.isEmpty }
        let whole = record(of: value, path: path)
        if members.isEmpty { return [] }
        if RecordShaper.isRow(whole) { return [whole] }
        func inner(_ name: String) -> String { path.isEmpty ? name : "\(path).\(name)" }
        let splits = nested.filter { FieldName.split(in: $0.name) != nil }
        if splits.count > 1, splits.contains(where: { FieldName.split(in: $0.name) == "train" }), 2 * splits.count > nested.count {
            leftOut += nested.filter { FieldName.split(in: $0.name) == nil }.map { inner($0.name) }
            var all: [Record] = []
            for (name, part) in splits {
                for var record in try records(in: part, path: inner(name), depth: depth + 1) {
                    record[FieldName.split] = record[FieldName.split] ?? FieldName.split(in: name).map { DocumentValue($0) }
                    all.append(record)
                }
            }
            return all
        }
        if Self.areKeyed(members) {
            leftOut += nested.filter(\.value.isList).map { inner($0.name) }
            return nested.filter(\.value.isObject).map { keyed(record(of: $0.value, path: inner($0.name)), by: $0.name) }
        }
        if Self.areGroups(nested) {
            var all: [Record] = []
            for (name, group) in nested { all += try records(in: group, path: inner(name), depth: depth + 1).map { keyed($0, by: name) } }
            return all
        }
        if let rows = Self.rows(ofColumns: value, nested: nested) { return rows.map { Record(fields: $0.members) } }
        guard let largest = nested.max(by: { $0.value.json.count < $1.value.json.count }), members.count - nested.count < Self.fewestPairs
        else {
            guard nested.isEmpty, members.count >= Self.fewestPairs, members.count(where: { FieldName.isKnown($0.name) }) < 2 else {
                return [whole]
            }
            return members.map {
                Record(fields: PositionalColumns.fields([DocumentValue($0.name), $0.value]), line: document.line(of: $0.value))
            }
        }
        // An answer or a name beside plain texts belongs to them.
        let isAnswered = members.contains { FieldName.isAnswer($0.name) && $0.value.isScalar }
        if largest.value.isListOfStrings, isAnswered || RecordShaper.holdsExamples(whole) { return [whole] }
        let found = try records(in: largest.value, path: inner(largest.name), depth: depth + 1)
        if found.count == 1, !largest.value.isList, found[0].path == inner(largest.name), !RecordShaper.holdsExamples(found[0]) {
            return [whole]
        }
        leftOut += nested.filter { $0.name != largest.name }.map { inner($0.name) }
        return found
    }

    /// The records of a list's elements, which must be all objects, all lists or all scalars.
    private func records(of elements: [DocumentValue], path: String) throws(RowFileFault) -> [Record] {
        guard let first = elements.first(where: { !$0.isEmpty }) else { return [] }
        var found: [Record] = []
        for (index, element) in elements.enumerated() where !element.isEmpty {
            let place = "\(path)[\(index)]"
            guard element.isObject == first.isObject, element.isList == first.isList else {
                let kind = first.isObject ? "an object" : first.isList ? "a list" : "a text"
                throw .unconvertible(
                    line: document.line(of: element), "element \(place.shown) is not \(kind), as the first one is; correct or remove it")
            }
            guard element.isChat || element.elements.count <= Record.mostFields else {
                throw .unconvertible(
                    line: document.line(of: element),
                    "list \(place.shown) has more than \(Record.mostFields) cells; write each row as an object with named fields")
            }
            found.append(record(of: element, path: place))
        }
        return found
    }

    private func record(of value: DocumentValue, path: String) -> Record {
        var fields = value.members
        if value.isScalar { fields = [("text", value)] }
        if value.isList { fields = value.isChat ? [("messages", value)] : PositionalColumns.fields(value.elements) }
        return Record(fields: fields, line: document.line(of: value), path: path)
    }

    private func keyed(_ record: Record, by key: String) -> Record {
        var keyed = record
        keyed.add(Record.key, DocumentValue(key), prefix: "parent")
        return keyed
    }

    /// Whether members are records under their ids or names.
    private static func areKeyed(_ members: [DocumentValue.Member]) -> Bool {
        let objects = members.filter(\.value.isObject)
        guard objects.count > 1, 10 * objects.count >= 9 * members.count(where: { !$0.value.isScalar }), haveOneForm(objects.map(\.value))
        else { return false }
        // pandas writes an object for each column, with a member for each row.
        let names = objects[0].value.members.map(\.name)
        if names.allSatisfy({ Int($0) != nil }) { return false }
        return names.contains { FieldName.isKnown($0) || FieldName.listsExamples($0) } || objects.count > names.count
    }

    /// Whether members are lists of the same kind of element, each under the name of a class.
    private static func areGroups(_ members: [DocumentValue.Member]) -> Bool {
        guard members.count > 1, members.allSatisfy(\.value.isList), !members.mostSatisfy({ FieldName.isKnown($0.name) }) else {
            return false
        }
        let lists = members.map(\.value.elements)
        if members.allSatisfy(\.value.isListOfObjects) { return haveOneForm(lists.compactMap(\.first)) }
        guard members.allSatisfy(\.value.isListOfStrings) || members.allSatisfy(\.value.isListOfLists) else { return false }
        if Set(lists.map(\.count)).count > 1 { return members.count > 2 || !members.contains { FieldName.isKnown($0.name) } }
        if FieldName.areClasses(members.map(\.name)) { return true }
        return members.count >= fewestEqualGroups && !members.contains { FieldName.isKnown($0.name) }
            && lists.allSatisfy { 10 * Set($0).count >= 9 * $0.count && $0.sample.mostSatisfy { $0.hasWords(2) } }
    }

    /// Whether most objects share at least half of their names with the first.
    private static func haveOneForm(_ objects: [DocumentValue]) -> Bool {
        let forms = objects.sample.map { Set($0.members.map(\.name)) }
        return forms.dropFirst().mostSatisfy { 2 * $0.intersection(forms[0]).count >= max($0.count, forms[0].count, 1) }
    }

    /// The rows of a table that is written by columns, or as `columns` and `data`; nil for any other object.
    private static func rows(ofColumns object: DocumentValue, nested: [DocumentValue.Member]) -> [DocumentValue]? {
        guard nested.count > 1, let rows = try? JSONRows(object.json, names: ColumnNames(whole: [])).rows, rows.count > 1 else {
            return nil
        }
        return rows[0].start == nil || object["columns"] != nil ? rows.map { DocumentValue(json: $0.json) } : nil
    }
}
