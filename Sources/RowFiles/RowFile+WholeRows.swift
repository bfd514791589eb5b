import Texts

extension RowFile {
    /// The rows as JSON objects on one line, by their numbers, for a user's program.
    ///
    /// Each has all columns of the file, with null for those that it lacks. Members keep their order and numbers their digits, unless
    /// the row's JSON had to be repaired. A row that cannot be read is left out, since the reader of the file reports it.
    package var wholeRows: [Int: String] {
        let read = rows.compactMap { row in (try? row.members()).map { (row: row, members: $0) } }.filter { !$0.members.isEmpty }
        let columns = read.reduce(into: Set<String>()) { $0.formUnion($1.members.keys) }
        var texts: [Int: String] = [:]
        for (row, members) in read {
            // In valid JSON a line break can only stand between tokens.
            let written = String(decoding: row.json.filter { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") }, as: UTF8.self)
            let isIntact = (try? JSONNode.read(written, keepsNumbers: true))?.hasKeys(Set(members.keys)) == true
            let text = isIntact ? written.withoutOuterSpace : JSONNode.object(members).text
            let nulls = columns.subtracting(members.keys).sorted().map { ",\(JSONNode.string($0).text):null" }
            texts[row.number] = String(decoding: text.utf8.dropLast(), as: UTF8.self) + nulls.joined() + "}"
        }
        return texts
    }
}

extension JSONNode {
    fileprivate func hasKeys(_ keys: Set<String>) -> Bool {
        if case .object(let members) = self { Set(members.keys) == keys } else { false }
    }
}
