package import Texts

extension JobColumns {
    /// The value of a row's column; nil if it is absent, null or blank.
    package static func value(of column: String, in members: [String: JSONNode]) -> JSONNode? { JobFields(members)[column] }

    /// A row's members with the byte order marks that readers remove from the start of texts, if offsets count those.
    ///
    /// - Parameter written: Returns the members with their values as JSON, as the file has them.
    package func restoringMarks(in members: [String: JSONNode], written: () -> [(name: String, json: String)]) -> [String: JSONNode] {
        guard keepsText == true else { return members }
        var restored = members
        for (name, json) in written() where Self.key(name) != Self.key(answer ?? impliedAnswer ?? "") {
            guard json.unicodeScalars.starts(with: "\"\u{FEFF}".unicodeScalars) || json.prefix(7).lowercased() == "\"\\ufeff",
                let own = members.keys.filter({ Self.key($0) == Self.key(name) }).min(), case .string(let text)? = members[own],
                case .string(let marked)? = try? JSONNode.read(json, keepsNumbers: true)
            else { continue }
            restored[own] = .string(String(marked.unicodeScalars.prefix { $0 == "\u{FEFF}" }) + text)
        }
        return restored
    }

    /// The columns of the prompt that `others` lacks.
    package func promptColumns(notIn others: JobColumns) -> [String] {
        let keys = others.prompt.map(Self.key)
        return prompt.filter { !keys.contains(Self.key($0)) }
    }
}

extension Job.Header {
    /// The columns by which new rows are read; a job of an earlier release does not record that offsets need the whole text.
    package var columnsOfNewRows: JobColumns {
        var read = columns
        if codec?.hasOffsets == true { read.keepsText = true }
        return read
    }
}
