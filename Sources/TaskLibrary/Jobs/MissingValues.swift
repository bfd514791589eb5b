import Texts

/// The marks that spreadsheets and statistics programs write in place of an answer.
struct MissingValues {
    /// The error values of spreadsheets, with the commonest translations.
    static let errors: Set<String> = [
        "#N/A", "#VALUE!", "#DIV/0!", "#REF!", "#NAME?", "#NUM!", "#NULL!", "#SPILL!", "#CALC!", "#ERROR!", "#NV", "#WERT!", "#BEZUG!",
        "#ZAHL!", "#N/D", "#N/B", "#VALEUR!", "#¡VALOR!", "#¡DIV/0!", "#VALOR!", "#VALORE!", "#Н/Д",
    ]
    /// Marks in small letters that mean a missing value among scores, and may be an answer elsewhere.
    static let words: Set<String> = ["na", "n/a", "n.a.", "<na>", "nan", "null", "none", "\\n", "-", "--", "–", "—", "?", "."]

    private let names: [String]
    private let areScores: Bool

    init(in columns: JobColumns, areScores: Bool) {
        let single: [String?] = [columns.answer ?? columns.impliedAnswer]
        names = columns.answers ?? single.compactMap(\.self)
        self.areScores = areScores
    }

    /// The mark in a row's answer; nil if it has none.
    func mark(in row: JobFields) -> String? {
        for name in names {
            guard case .string(let cell)? = row[name] else { continue }
            let text = cell.withoutOuterSpace
            if Self.errors.contains(text) || areScores && Self.words.contains(text.lowercased()) { return text }
        }
        return nil
    }

    /// Whether a text is one of the errors or the words.
    static func isMark(_ text: String) -> Bool { errors.contains(text) || words.contains(text.lowercased()) }

    /// The rows without a mark.
    func removed(from rows: [JobFields]) -> [JobFields] { rows.filter { mark(in: $0) == nil } }
}

extension JobFields {
    /// The text in a column of equations, queries or worked solutions; nil if it is blank or marks a missing value.
    func solution(in column: String) -> String? {
        guard let cell = self[column]?.anything else { return nil }
        return MissingValues.isMark(cell.withoutOuterSpace) ? nil : cell
    }
}
