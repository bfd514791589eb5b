import Autodidact
import Texts

// Rows whose answers a person has judged.
extension JobReader {
    /// The rows of a file without those whose answer is marked as wrong.
    mutating func approvedRows(of parsed: ParsedFile, fields: RowFields) -> [SourceRow] {
        let named = fields.answer ?? options.learned?.columns.answer
        return acceptedSpans(of: parsed, answer: named) ?? withoutBadReplies(parsed, answer: named)
    }

    /// The rows whose spans an annotator has accepted; nil unless spans are the answers and have Prodigy's verdicts beside them.
    private mutating func acceptedSpans(of parsed: ParsedFile, answer named: String?) -> [SourceRow]? {
        func verdict(of row: SourceRow) -> String { row.fields.members["answer"]?.anything ?? "" }
        guard JobColumns.key(named ?? "spans") == "spans", parsed.rows.allSatisfy({ JobColumns.verdicts.contains(verdict(of: $0)) })
        else { return nil }
        let accepted = parsed.rows.filter { verdict(of: $0) == "accept" }
        guard accepted.contains(where: { $0.fields.members["spans"]?.elements?.isEmpty == false }) else { return nil }
        if accepted.count < parsed.rows.count {
            notes.append(
                "\(parsed.file.name): \(counted(parsed.rows.count - accepted.count, "row")) left out whose spans the annotator has "
                    + "rejected or ignored; to learn that verdict, add --answer-field answer")
        }
        return accepted
    }

    /// The rows of a file; of chats whose replies are marked as good or bad, the good ones without their mark.
    private mutating func withoutBadReplies(_ parsed: ParsedFile, answer named: String?) -> [SourceRow] {
        guard named == nil, !parsed.rows.isEmpty, parsed.rows.allSatisfy({ $0.fields.isGoodReply != nil }) else { return parsed.rows }
        let good = parsed.rows.filter { $0.fields.isGoodReply == true }
        notes.append(
            "\(parsed.file.name): 'label' is taken to mark replies as good or bad, so those with true are the answers, and "
                + "\(counted(parsed.rows.count - good.count, "row")) with false left out; to learn the mark, add --answer-field label")
        return good.map { row -> SourceRow in (source: row.source, fields: JobFields(row.fields.members.filter { $0.key != "label" })) }
    }
}
