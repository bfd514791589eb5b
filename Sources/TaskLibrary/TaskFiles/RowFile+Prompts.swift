package import RowFiles

extension RowFile {
    /// Whether the first row can be read, and has its prompt where a plain task file has it.
    package func beginsWithPrompt(in fields: RowFields) -> Bool {
        guard let members = try? rows.first?.members() else { return false }
        return (try? TaskRow.prompt(in: RowReading.said(in: members, names: ColumnNames(fields)), fields: fields)) != nil
    }
}
