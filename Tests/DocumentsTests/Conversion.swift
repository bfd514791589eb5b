import RowFiles
import Testing
import Texts

@testable import Documents

extension DocumentTable.Options {
    static func naming(_ columns: [String] = [], all: Bool = false) -> Self {
        Self(named: columns, namesAll: all, usualNames: ["label", "intent", "title"]) { $0["resourceSpans"] != nil }
    }
}

/// The conversion of a text; nil if it is left as it is.
func table(_ text: String, named name: String = "f", options: DocumentTable.Options = .naming()) throws -> DocumentTable? {
    try DocumentTable(Array(text.utf8), named: name, options: options)
}

/// The rows of a text that must need a conversion.
func rows(_ text: String, named name: String = "f") throws -> [String] { try #require(try table(text, named: name)).rows }

/// The message with which a text is refused.
func refusal(_ text: String, named name: String = "f") -> String {
    #expect(throws: TaskFileError.self) { try table(text, named: name) }.map { "\($0)" } ?? ""
}

extension DocumentTable {
    var file: RowFile { get throws { try RowFile(bytes, named: "f") } }

    /// The rows as `RowFile` reads them, each as `name=value` in alphabetical order, and without the quotes of JSON.
    var rows: [String] {
        get throws {
            try file.rows.map { row in
                try row.members().sorted { $0.key < $1.key }.map { "\($0)=\($1.text.replacing("\"", with: ""))" }.joined(separator: " ")
            }
        }
    }
}
