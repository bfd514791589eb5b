import Autodidact
import Texts

// Images that a job's rows name, and that its model would not see.
extension JobReader {
    /// Refuses a prompt that would be the names of missing images, and notes other columns with such names.
    ///
    /// - Parameter isPromptNamed: Whether the user has chosen the prompt's columns, whose names are then learned as text, with a note.
    mutating func checkUnfoundImages(of parsed: ParsedFile, isPromptNamed: Bool) throws(TaskFileError) {
        // A model that has learned from such names goes on reading them.
        if options.learned != nil && options.learned?.hasImages != true { return }
        let file = parsed.file
        if !isPromptNamed, let fault = parsed.images.refusal(ofPrompt: job.header.columns.prompt) {
            throw TaskFileError(file: file.name, line: parsed.rows[0].source.number, unit: file.unit, fault: fault)
        }
        if case let unasked = parsed.images.unasked, !unasked.isEmpty, !job.header.columns.prompt.isEmpty {
            let option = (unasked + job.header.columns.prompt).joined(separator: ",").shown.shellWord
            notes.append("the model does not see the images of \(JobColumns.listed(unasked)); if it should, add: --prompt-field \(option)")
        }
        for (column, _) in parsed.images.unfound where isPromptNamed || !job.header.columns.named.contains(column) {
            guard case .unconvertible(let reason)? = parsed.images.refusal(ofPrompt: [column]) else { continue }
            notes.append("\(file.name): the model does not see the images, since \(reason)")
        }
    }

    /// Refuses pairs of responses to images, whose file a run would read without them.
    func refuseImages(inPreferences parsed: ParsedFile) throws(JobError) {
        guard parsed.images.arePresent(in: parsed.rows.map(\.fields.members)) else { return }
        throw JobError(
            "\(parsed.file.name): preferences with images are not supported; to learn the chosen responses, add --answer-field chosen")
    }
}
