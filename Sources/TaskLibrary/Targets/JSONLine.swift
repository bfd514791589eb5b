/// A writer of JSON on one line, with members in a given order; values are JSON texts.
enum JSONLine {
    static func list(_ values: [String]) -> String { "[" + values.joined(separator: ", ") + "]" }

    static func object(keys: [String], values: [String]) -> String {
        let members: [String] = zip(keys, values).map { "\($0.jsonLiteral): \($1)" }
        return "{" + members.joined(separator: ", ") + "}"
    }
}
