package import Texts

extension JobColumns {
    /// The value of a row's column; nil if it is absent, null or blank.
    package static func value(of column: String, in members: [String: JSONNode]) -> JSONNode? { JobFields(members)[column] }

    /// The columns of the prompt that `others` lacks.
    package func promptColumns(notIn others: JobColumns) -> [String] {
        let keys = others.prompt.map(Self.key)
        return prompt.filter { !keys.contains(Self.key($0)) }
    }
}
