package import Autodidact
import Texts

// The columns of images, whose cells `RowImages` has turned into marks.
extension JobColumns {
    /// The text that marks the place of an image in LLaVA's conversations.
    static let imagePlaceholder = "<image>"

    /// The columns that `--prompt-field` would have to name.
    var promptWithImages: [String] { ((images ?? []) + prompt).uniqued() }

    /// Finds the columns of a table that has images; the parameters are those of `init(of:in:fields:…)`.
    ///
    /// The prompt's columns are the texts beside the images, or the first column of images if there are none.
    static func withImages(
        _ images: [String], of table: ColumnTable, in file: String, fields: RowFields, hasDatabase: Bool, mayLackAnswers: Bool,
        remark: (String) -> Void
    ) throws(JobError) -> JobColumns {
        func found(without left: some Collection<String>, prompt: [String], answer: String?) throws(JobError) -> JobColumns {
            let rows = table.rows.map { row in JobFields(row.members.filter { !left.contains($0.key) }) }
            var finder = ColumnFinder(JobColumns(), in: ColumnTable(rows: rows, written: table.written), file: file)
            let named = RowFields(prompt: prompt.isEmpty ? nil : prompt.joined(separator: ","), answer: answer)
            defer { finder.remarks.forEach(remark) }
            return try finder.all(fields: named, hasDatabase: hasDatabase, mayLackAnswers: mayLackAnswers, isLearned: false)
        }
        let named = fields.prompt.map { table.columns(named: $0).filter { !images.map(key).contains(key($0)) } }
        var columns: JobColumns
        if named.map({ !$0.isEmpty }) ?? table.hasShape {
            columns = try found(without: images, prompt: named ?? [], answer: fields.answer)
        } else {
            let profiles = TableProfile(table)
            // A lone `text` beside an image is its caption or its transcription.
            let others = profiles.columns(besides: images).filter { $0.content != .identifier }
            let only = others.count == 1 && !mayLackAnswers ? others[0].column : nil
            columns = try found(without: images.dropFirst(), prompt: [images[0]], answer: fields.answer ?? only)
            let texts = named == nil ? columns.textsBesideImages(among: profiles.columns(besides: images + columns.named), in: table) : []
            if !texts.isEmpty { columns.prompt = texts }
        }
        columns.images = images
        return columns
    }

    /// The conversation of a row with these columns of images, which come before its text unless that has placeholders for them.
    func question(in row: JobFields, showing shown: [String]) throws(TaskFileFault) -> (conversation: RowConversation, field: String)? {
        let order = (images ?? []).map(Self.key)
        func place(_ column: String) -> Int { order.firstIndex(of: Self.key(column)) ?? order.count }
        let marked: [ImageID] = shown.sorted { (place($0), $0) < (place($1), $1) }.flatMap { row.members[$0]?.anything.images ?? [] }
        var members = row.members.filter { !shown.contains($0.key) }
        var text = self
        text.prompt.removeAll { shown.contains(row.name(of: $0) ?? $0) }
        var found = prompt.isEmpty || !text.prompt.isEmpty ? try text.question(in: JobFields(members)) : nil
        if found == nil {
            text.prompt = [shown[0]]
            members[shown[0]] = .string(marked.map { _ in Self.imagePlaceholder }.joined())
            found = try text.question(in: JobFields(members))
        }
        found?.conversation.show(marked)
        return found
    }

    /// The columns whose names or questions make them a part of the input, unless they give the answer away.
    private func textsBesideImages(among profiles: [ColumnProfile], in table: ColumnTable) -> [String] {
        let texts = profiles.filter { profile in
            let isNamed = Self.usualInputNames.contains(profile.name.key) || ["caption", "statement", "claim"].contains(profile.name.key)
            let isSentence = profile.isWorded || [.category, .constant].contains(profile.content) && profile.words >= 2
            return isSentence && (isNamed || profile.isInput) && !profile.describesRow && !profile.isMostlyEmpty
        }
        if texts.isEmpty { return [] }
        let leaks = AnswerLeaks(of: self, in: table)
        return texts.filter { !leaks.isLeak($0) }.map(\.column)
    }
}

extension JobFields {
    /// The columns that hold images, in no order.
    var imageColumns: [String] {
        members.compactMap { name, value in
            guard case .string(let text) = value, text.unicodeScalars.first == ImageID.markStart, text.withoutImages.isEmpty else {
                return nil
            }
            return name
        }
    }
}

extension ColumnTable {
    /// The columns that hold images, in the order of the file.
    var imageColumns: [String] { inFileOrder(Set(rows.flatMap(\.imageColumns)).sorted()) }
}

extension Job.Header {
    /// Whether some prompts of the job show images.
    package var hasImages: Bool { showsImages == true }
}

extension Job {
    /// The images of all prompts, each once.
    package var images: [ImageID] { header.hasImages ? rows.flatMap(\.prompt.images).uniqued() : [] }
}
