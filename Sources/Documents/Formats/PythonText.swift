import RowFiles
import Texts

/// Rows that are written in Python, as in spaCy's `TRAIN_DATA = [("…", {"entities": …})]`, and are parsed without being run.
struct PythonText {
    private let literal: ArraySlice<UInt8>

    /// Nil unless the text assigns a list or a dictionary to a name, or is a list of tuples.
    init?(_ text: ArraySlice<UInt8>) {
        var content = text.drop(while: \.isSpace)
        while ["#", "import ", "from "].contains(where: { content.starts(with: $0.utf8) }) {
            content = content.drop { $0 != UInt8(ascii: "\n") }.drop(while: \.isSpace)
        }
        let start = String(decoding: content.prefix(200), as: UTF8.self)
        guard let before = start.prefixMatch(of: /[A-Za-z_][A-Za-z0-9_]* *= *(?=[\[{]\s*[\[{("'])|(?=\[\s*\(\s*["'])/) else { return nil }
        literal = content.dropFirst(before.output.utf8.count)
    }

    /// The value as JSON.
    func json() throws(RowFileFault) -> ArraySlice<UInt8> {
        guard let value = String(validating: literal, as: UTF8.self).flatMap(PythonLiteral.read) else {
            throw .unconvertible(
                "the file begins as Python, but is not one plain list or dictionary; remove comments and other statements, or save the "
                    + "rows with json.dump")
        }
        return ArraySlice(value.text.utf8)
    }
}
