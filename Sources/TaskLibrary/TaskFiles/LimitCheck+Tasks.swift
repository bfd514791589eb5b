import Autodidact
import Texts

extension LimitCheck {
    /// Checks the regular file at a path.
    ///
    /// - Parameter fields: The fields of a task; nil if the file has another use, to which the limits on a task's rows do not apply.
    /// - Throws: `TaskFileError` that names the limit.
    package static func run(path: String, asTask fields: RowFields?) throws(TaskFileError) {
        try run(path: path, asTask: fields, limits: .standard, chunkSize: 1 << 20)
    }

    /// The same with other limits, and the size of a chunk.
    static func run(path: String, asTask fields: RowFields?, limits: RowLimits, chunkSize: Int) throws(TaskFileError) {
        try run(
            path: path, names: ColumnNames(fields ?? RowFields()), tally: fields.map { RowTally(fields: $0, limits: limits) },
            limits: limits, chunkSize: chunkSize, isExempt: Job.isFile)
    }
}

extension RowTally {
    /// An empty tally that finds prompts as the reader of task files does.
    init(fields: RowFields, limits: RowLimits) {
        let names = ColumnNames(fields)
        self.init(limits: limits) { written in
            let members = RowReading.said(in: written, names: names)
            let (field, value) = try TaskRow.prompt(in: members, fields: fields)
            let choices = members[fields.choices ?? RowFields.defaultChoices]?.text ?? ""
            if case .string(let text) = value { return (choices, text) }
            // The assistant's last reply is not part of the prompt.
            let conversation = try RowConversation(value, field: field, in: members, isFlat: fields.isFlat == true)
            return (choices, conversation.asked.transcript)
        }
    }
}
