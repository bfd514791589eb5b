import Autodidact
import Randomness
import Systems
import TaskLibrary
import Texts

/// The rated drafts of `--examples`, from a file of rows in any format.
struct RatedDraftFile {
    /// The drafts, in the order of the file.
    private(set) var drafts: [RatedDraft] = []
    /// SHA-256 of the file.
    let contentHash: String
    private let file: RowFile
    /// The column of each part of a row that the file has.
    private var columns: [Part: String] = [:]
    private var withheld = 0

    private static let mostRatings = 20

    private enum Part: String, CaseIterable {
        case draft, rating, suggestion, rewrite

        /// The names of its column, in the order of preference.
        var names: [String] {
            switch self {
            case .draft: ["draft", "text", "prompt", "message", "utterance", "input"]
            case .rating: ["rating", "label", "grade", "score", "answer"]
            case .suggestion: ["suggestion", "advice", "feedback", "comment"]
            case .rewrite: ["rewrite", "revision", "improved"]
            }
        }
    }

    /// Reads a file's content.
    ///
    /// - Throws: `TaskFileError` for a row that cannot be used; `BadInput` if there are too few or too many ratings.
    init(_ bytes: [UInt8], named name: String) throws {
        let file = try RowFile(bytes, named: name, columns: ColumnNames(whole: Set(Part.allCases.flatMap(\.names))))
        (self.file, contentHash) = (file, file.contentHash)
        func placed<Result>(at line: Int, _ read: () throws(TaskFileFault) -> Result) throws(TaskFileError) -> Result {
            do { return try read() } catch { throw TaskFileError(file: name, line: line, unit: file.unit, fault: error) }
        }
        if let (line, fault) = file.faults.first { throw TaskFileError(file: name, line: line, unit: file.unit, fault: fault) }
        let rows = try file.rows.map { row in (line: row.number, members: try placed(at: row.number, row.members)) }
        let written = Set(rows.flatMap(\.members.keys)).sorted()
        for part in Part.allCases {
            columns[part] = part.names.lazy.compactMap { name in written.first { $0.withoutOuterSpace.lowercased() == name } }.first
        }
        var (spellings, known) = ([String: String](), [String: (line: Int, rating: String)]())
        for (line, members) in rows {
            let texts = try placed(at: line) { [self] () throws(TaskFileFault) in
                try Part.allCases.map { part throws(TaskFileFault) in try text(of: part, in: members) }
            }
            let key = LabelVerifier.key(texts[1]), rating = spellings[key] ?? (Double(key) == nil ? texts[1].collapsingSpace : key)
            spellings[key] = rating
            if let earlier = known[texts[0].collapsingSpace], earlier.rating != rating {
                throw BadInput(
                    "\(file.unit.place(line, in: name)): the draft is that of \(file.unit) \(earlier.line), with another rating; "
                        + "correct one or leave one out")
            }
            known[texts[0].collapsingSpace] = (line, rating)
            drafts.append(RatedDraft(texts[0], rating: rating, suggestion: texts[2], rewrite: texts[3]))
        }
        try checkRatings()
    }

    /// Leaves out the drafts and rewrites that are held-out or sealed rows of a task file, so that no example gives their ratings away.
    mutating func withhold(testRowsOf task: OpenedTask) throws(BadInput) {
        var tested: Set<String> = []
        for split in [Split.heldOut, .sealed] {
            guard let count = task.count(split, levels: []), count > 0 else { continue }
            var stream = task.family.problems(split, levels: task.family.card.levels.map(\.number), key: SeedTree(root: 0))
            tested.formUnion(stream.next(count).map { Wording.comparable($0.question.lastMessage) })
        }
        let kept = drafts.filter { !tested.contains(Wording.comparable($0.draft)) }
        (withheld, drafts) = (drafts.count - kept.count, kept)
        for index in drafts.indices where tested.contains(Wording.comparable(drafts[index].rewrite)) { drafts[index].rewrite = "" }
        try checkRatings()
    }

    /// A note on how the file was read.
    var note: String {
        let read = Part.allCases.compactMap { columns[$0].map { "'\($0.shown)'" } }.joined(separator: ", ")
        return "note: \(file.name): \(counted(drafts.count, "rated example")) from the columns \(read)" + withheldText
            + (file.encodingGuess.map { ", read as \($0)" } ?? "")
    }

    private var withheldText: String { withheld > 0 ? ", without \(withheld) that the task holds out" : "" }

    private func checkRatings() throws(BadInput) {
        let count = Set(drafts.map(\.rating)).count
        guard !(2...Self.mostRatings).contains(count) else { return }
        throw BadInput(
            "\(file.name): field '\(columns[.rating]?.shown ?? "rating")' has \(counted(count, "different rating"))\(withheldText); "
                + "give examples of 2 to \(Self.mostRatings) ratings, such as strong and weak")
    }

    /// A part of a row; empty if it is optional and absent.
    private func text(of part: Part, in members: [String: JSONNode]) throws(TaskFileFault) -> String {
        let field = columns[part] ?? part.rawValue, isRequired = part == .draft || part == .rating
        let value = members[field] ?? .null, text: String
        switch value {
        case .null where isRequired:
            throw .missing(field: field, option: nil, known: members.filter { $0.value != .null }.keys.sorted())
        case .null: text = ""
        case .string(let written): text = written.replacing("\r\n", with: "\n").withoutOuterSpace
        case .number, .bool: text = value.text
        case .array, .object: throw .wrongType(field: field, found: value.name, expected: "text or a number")
        }
        if isRequired && text.isEmpty { throw .blank(field: field) }
        return text
    }
}
