import Autodidact
import Texts

/// The differences between the answers that a file gives and the responses that are learned.
struct AnswerChanges {
    private let rows: [(row: Job.Row, fields: JobFields)]
    private let header: Job.Header
    private let file: RowFile

    init(_ read: [Job.Row], sources: [JobReader.SourceRow], header: Job.Header, file: RowFile) {
        let fields = Dictionary(sources.map { ($0.source.number, $0.fields) }) { first, _ in first }
        var answered: [(row: Job.Row, fields: JobFields)] = []
        for row in read where row.reference != nil {
            if let own = fields[row.line] { answered.append((row: row, fields: own)) }
        }
        rows = answered
        self.header = header
        self.file = file
    }

    /// A note for each kind of difference, with its count and its first place.
    var notes: [String] {
        if header.kind == .calculations, let column = header.columns.solution { return equationNotes(in: column) }
        if let names = header.columns.answers { return columnNotes(in: names) }
        if header.judgesShortAnswers { return listNotes + overruledNotes }
        if header.readsImpossible { return overruledNotes }
        if header.kind.traits.mayHaveWorkedSolutions, header.verifier == nil, let column = header.columns.solution {
            return solutionNotes(in: column)
        }
        guard header.kind == .objects, header.verifier == nil else { return [] }
        return note("answer", "learned without null members, which count as absent; to keep one, give it a value such as \"\"") {
            _, fields in
            header.columns.readableAnswer(in: fields)?.value.hasNullMember == true
        }
    }

    private var listNotes: [String] {
        note("list", "of answers learned by the first alone; if the whole list is the answer, add --kind objects") { _, fields in
            guard let stated = header.columns.readableAnswer(in: fields), let texts = JudgeRowVerifier.alternatives(in: stated) else {
                return false
            }
            return texts.count > 1
        }
    }

    private var overruledNotes: [String] {
        note("answer", "overruled by '\(JobFields.impossibleName)', and learned as '\(PassageVerifier.noAnswer)'") { _, fields in
            fields.isImpossible == true && PassageVerifier.hasAnswer(header.columns.readableAnswer(in: fields)?.value)
        }
    }

    private func columnNotes(in names: [String]) -> [String] {
        guard header.columns.areFlags == true else {
            return note("answer", "learned without the columns that are empty or null") { _, fields in
                names.contains { fields[$0] == nil }
            }
        }
        return note("answer", "learned with 1 and 0 in place of ticks, truth values or empty cells") { _, fields in
            names.contains { name in
                let key = LabelVerifier.key(fields[name]?.anything ?? "")
                return key != "0" && key != "1"
            }
        }
    }

    private func solutionNotes(in column: String) -> [String] {
        note("worked solution", "left out whose result is not the row's answer; such rows keep their answer") { row, fields in
            guard let response = row.response, let given = fields.solution(in: column) else { return false }
            if response.hasPrefix(WorkedSolution.cleaned(given)) { return false }
            // An answer that is itself a worked solution takes precedence over the column.
            let answer: String = header.columns.readableAnswer(in: fields)?.value.anything ?? ""
            return !header.kind.traits.isDerivedInSteps || !WorkedSolution.isWorked(answer)
        }
    }

    private func equationNotes(in column: String) -> [String] {
        let rewritten = note("equation", "rewritten as one expression, without units, steps, remainders or ratios") { row, fields in
            guard let response = row.response, let given = fields.solution(in: column) else { return false }
            return response != given.withoutOuterSpace
        }
        let unread = note("equation", "left out that cannot be computed as one expression; such rows keep their answer") { row, fields in
            guard row.response == nil, let given = fields.solution(in: column) else { return false }
            return CalculationVerifier.value(of: given) == nil
        }
        let wrong = note("equation", "left out whose value is not the row's answer") { row, fields in
            guard row.response == nil, let given = fields.solution(in: column) else { return false }
            return CalculationVerifier.value(of: given) != nil
        }
        return rewritten + unread + wrong
    }

    /// The note on the rows that pass a test; none if no row does.
    private func note(_ noun: String, _ change: String, _ test: (Job.Row, JobFields) -> Bool) -> [String] {
        let changed = rows.filter { test($0.row, $0.fields) }
        guard let first = changed.first else { return [] }
        return ["\(counted(changed.count, noun)) \(change) (\(file.unit.place(first.row.line, in: file.name)))"]
    }
}

extension JSONNode {
    /// Whether the value, or the one that a cell spells, has a null member at any depth.
    var hasNullMember: Bool {
        func search(_ value: JSONNode) -> Bool {
            switch value {
            case .object(let members): return members.values.contains { $0 == JSONNode.null || search($0) }
            case .array(let elements): return elements.contains(where: search)
            case .null, .bool, .number, .string: return false
            }
        }
        guard case .string(let cell) = self else { return search(self) }
        return search(JSONNode.string(cell.withoutOuterSpace).spelled)
    }
}
