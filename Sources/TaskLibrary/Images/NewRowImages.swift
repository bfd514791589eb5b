import Autodidact
package import RowFiles
package import Texts

/// The reader of the images in rows to which a model is applied.
package struct NewRowImages: Sendable {
    /// A remark for the user; nil if the images are where the model has learned them.
    package private(set) var note: String?
    private let images: RowImages

    /// Finds the columns of images: those that the model has learned from, or else any in their place; nil for a job of text.
    ///
    /// - Throws: `JobError` if the model needs images and the rows have none.
    package init?(among rows: [[String: JSONNode]], of file: String, for learned: JobColumns, promptField: String?) throws(JobError) {
        guard let needed = learned.images else { return nil }
        let own = RowImages(among: rows, of: file, choice: RowImages.Choice(only: learned))
        if !needed.isEmpty && own.columns.count == needed.count && promptField == nil {
            images = own
            return
        }
        images = RowImages(among: rows, of: file, choice: RowImages.Choice(RowFields(prompt: promptField), learned: learned))
        if !needed.isEmpty && !images.arePresent(in: rows) {
            if let fault = images.refusal(ofPrompt: images.unfound.map(\.column)) { throw JobError("\(file): \(fault)") }
            let remedy = promptField == nil ? "add their paths as \(JobColumns.listed(needed))" : "add their column to --prompt-field"
            throw JobError("\(file): the model reads images, and no column of the prompt holds any; \(remedy)")
        }
        if promptField == nil && !images.columns.isEmpty {
            note = "the images are taken from \(JobColumns.listed(images.columns, separator: " and "))"
        }
    }

    /// A row's members with the marks of its images.
    package func read(_ members: [String: JSONNode]) throws(TaskFileFault) -> [String: JSONNode] {
        do { return try images.read(members).members.mapValues(\.restoringBase64) } catch { throw error.fault }
    }
}
