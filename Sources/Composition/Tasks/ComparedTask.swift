// The task of a comparison: recognised by default, and fitted to the model as in `improve`.

package import Autodidact
import TaskLibrary

extension ProgramHost {
    /// Opens a task; a file of rows is recognised even if it implies a verifier, unless an option says how to read it.
    package func task(recognising request: TaskRequest, levels: [Int], for reading: TaskReading) async throws -> OpenedTask {
        var own = request
        own.maximumTokens = nil
        own.fields = RowFields(setup: own.fields.setup, choices: own.fields.choices, level: own.fields.level)
        let isRows = request.isFile && request.name?.hasSuffix(".job") != true
        guard isRows, levels.isEmpty, own.firstGiven(judgeKeyFile: environment.judgeKeyFile) == nil else {
            return try await task(request, for: reading)
        }
        if let warning = reading.warning { environment.notify(warning) }
        return try await job(request, for: reading)
    }
}

extension OpenedTask {
    /// The task with its token limit; a recognised job chooses one, and loses the rows that exceed the model's context.
    package func fitted(to policy: any Policy, isAtEndpoint: Bool, maximumTokens: Int?, notify: (String) -> Void) throws -> OpenedTask {
        guard let read = prepared else { return try with(maximumTokens: maximumTokens ?? 0) }
        var changed = read
        if isAtEndpoint { changed.prepareForEndpoint() }
        let needsRoom = maximumTokens == nil && read.hasBareResults
        let wanted = needsRoom ? try changed.practiceLimit(for: policy) : maximumTokens
        let limit = try changed.fit(to: policy, maximumTokens: wanted, overlongTest: overlongRule)
        for note in changed.notes.dropFirst(read.notes.count) { notify("note: " + note) }
        guard isAtEndpoint || changed.job.rows.count < read.job.rows.count else { return try with(maximumTokens: limit) }
        let bytes = try changed.job.file()
        var task = with(rows: JobTask(changed.job, verifier: job.rowVerifier))
            .saved(as: changed.job.header, path: changed.files.rows, bytes: bytes)
        task.prepared = changed
        return try task.with(maximumTokens: limit)
    }
}
