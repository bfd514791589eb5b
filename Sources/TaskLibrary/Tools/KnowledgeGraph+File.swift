public import RowFiles
import Texts

extension KnowledgeGraph {
    /// Reads triples from a file of any form that task files have; a table of three columns needs no header.
    ///
    /// - Throws: `TaskFileError` for the first faulty row.
    public init(_ bytes: [UInt8], named name: String) throws(TaskFileError) {
        let columns = ColumnNames(whole: Set(Self.fields.joined()), implied: Self.fields.map { $0[0] })
        let file = try RowFile(bytes, named: name, columns: columns)
        var (triples, faults) = ([Triple](), file.faults)
        for row in file.rows {
            do throws(TaskFileFault) {
                let members = Dictionary(try row.members().sorted { $0.key < $1.key }.map { ($0.key.lowercased(), $0.value) }) { $1 }
                let parts = try Self.fields.map { names throws(TaskFileFault) in try Self.text(at: names, in: members) }
                triples.append(Triple(parts[0], parts[1], parts[2]))
            } catch {
                faults.append(error.placed(in: row, unit: file.unit))
            }
        }
        if let first = faults.min(by: { $0.line < $1.line }) {
            throw TaskFileError(file: name, line: first.line, unit: file.unit, fault: first.fault, others: faults.count - 1)
        }
        self.init(triples: triples)
    }

    /// The usual names of the three fields.
    private static let fields = [
        ["subject", "head", "source", "from", "s"], ["relation", "predicate", "label", "type", "p"],
        ["object", "tail", "target", "to", "o"],
    ]

    private static func text(at names: [String], in members: [String: JSONNode]) throws(TaskFileFault) -> String {
        let name = names.first { members[$0] != nil } ?? names[0], value = members[name] ?? .null
        switch value {
        case .array, .object: throw .wrongType(field: name, found: value.name, expected: "a text or a number, with one row for each triple")
        case _ where value == .null || value.anything.withoutOuterSpace.isEmpty:
            throw .unreadable(field: name, problem: "it is missing or empty; give each row a subject, a relation and an object")
        default: return value.anything.collapsingSpace
        }
    }
}
