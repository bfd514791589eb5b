// The one way in which commands open a task.

import Autodidact
import Foundation
import RunStore
import TaskLibrary
import Texts

extension ProgramHost {
    /// Opens a built-in task or a file; rows that the model knows keep their splits.
    ///
    /// A file whose verifier is named or implied is split by hash. Any other is recognised and split as `improve` does.
    package func task(_ request: TaskRequest, for given: TaskReading? = nil) async throws -> OpenedTask {
        try await task(request, for: try given ?? TaskReading(), readBy: { try OpenedTask(request, programs: self) })
            .countingCopiesOnce(notify: environment.notify)
    }

    /// The same with the caller's own reader for a task that needs no recognition.
    func task(_ request: TaskRequest, for reading: TaskReading, readBy read: () throws -> OpenedTask) async throws -> OpenedTask {
        if request.isFile, let warning = reading.warning { environment.notify(warning) }
        if pluginModel != nil, let option = request.jobOption { throw BadInput("\(option) needs a language model; leave it out") }
        if request.isJob { return try await job(request, for: reading) }
        do {
            return try read().keepingSplits(of: reading, notify: environment.notify)
        } catch let refusal as TaskFileError where pluginModel == nil && request.mayBeJob(despite: refusal) {
            return try await job(request, for: reading, after: refusal)
        }
    }

    /// Opens a file for an evaluation of all its test rows: those become the held-out split, unless a model was trained on them.
    func testRows(of request: TaskRequest, in path: String, for given: TaskReading) async throws -> OpenedTask {
        var reading = given
        reading.isTestOnly = true
        reading.reportsJob = false
        reading.known = KnownRows()
        if let warning = given.warning { environment.notify(warning) }
        var asked = try reading.completing(request)
        let isAlone = request.name == nil || request.name == path
        if isAlone {
            _ = try InputFile(path, kind: "test file")
            asked.name = TaskName.isFile(path) ? path : "./" + path
            asked.test = nil
        }
        if let card = reading.learned, !card.isRecognised {
            let named = asked.fields
            asked.fields = RowFields(
                prompt: named.prompt ?? card.job.columns.prompt.first, answer: named.answer ?? card.job.columns.answer, setup: named.setup,
                choices: named.choices, level: named.level)
        }
        let isJob = reading.learned?.isRecognised == true && asked.isFile
        let task =
            isJob
            ? try await job(asked, for: reading) : try await task(asked, for: reading, readBy: { try OpenedTask(asked, programs: self) })
        let all = task.rowTask?.table.problems.map(\.problem) ?? []
        let offered = all.filter { isAlone || $0.split == .sealed }
        let fresh = Set(offered.filter { given.known.split(of: $0.question) != .train }.map(\.id))
        guard !fresh.isEmpty else {
            let cause = offered.isEmpty ? "no row has an answer" : "the model was trained on every row"
            throw BadInput(
                "\(path): \(cause); name a file of new rows with answers"
            )
        }
        if fresh.count < offered.count {
            environment.notify(
                "note: \(offered.count - fresh.count) of the \(offered.count) rows of \(path) left out that a model was trained on"
            )
        }
        if isAlone, case let unanswered = task.rows.unlabelledProblems.count, unanswered > 0 {
            environment.notify("note: \(counted(unanswered, "row")) of \(path) left out without an answer")
        }
        return task.moving(Dictionary(all.map { ($0.id, fresh.contains($0.id) ? Split.heldOut : .train) }) { first, _ in first })
            .countingCopiesOnce(notify: environment.notify)
    }

    /// Reads a file as `improve` does.
    ///
    /// - Parameter refusal: The reason why it could not be read by a named or implied verifier.
    func job(_ request: TaskRequest, for reading: TaskReading, after refusal: TaskFileError? = nil) async throws -> OpenedTask {
        try request.harness?.validate()
        if let option = request.jobOption, request.name?.hasSuffix(".job") == true {
            throw BadInput("\(option) would have no effect: a job file states its kind, its database and its test rows")
        }
        var prepared: PreparedJob
        do {
            prepared = try await PreparedJob(request, for: reading, host: self)
        } catch let error as JobError {
            guard let refusal, !error.isOfLog, refusal.fault == .noRule || !request.isDocument else { throw error }
            // The reader of jobs got past the header, so its error is the cause.
            if case .noHeader = refusal.fault, request.verifier == nil { throw error }
            if error.question != nil, request.verifier == nil { throw error }
            if refusal.fault != .noRule { throw refusal }
            guard isPlainTask(request) else { throw error }
            throw BadInput("\(error); or \(refusal.fault)")
        }
        if !reading.isTestOnly { try await prepared.unlearnReferences(host: self) }
        if reading.reportsJob {
            for line in prepared.introduction { environment.notify(line) }
        }
        for note in prepared.notes { environment.notify("note: " + note) }
        var task = try prepared.task(host: self).saved(as: prepared.job.header, path: prepared.files.rows, bytes: try prepared.job.file())
        task.prepared = prepared
        return task
    }

    /// Whether the first row has its prompt where a plain task file has it, so that naming a verifier could make the file one.
    private func isPlainTask(_ request: TaskRequest) -> Bool {
        guard let path = request.name, !request.isDocument else { return false }
        // The caller is reporting the file's fault already.
        return (try? RowFile(try OpenedTask.bytes(of: path, asTask: request.fields), named: path, fields: request.fields))?
            .beginsWithPrompt(in: request.fields) ?? false
    }
}

extension TaskRequest {
    var isFile: Bool { name.map(TaskName.isFile) == true }

    /// Whether only the reader of jobs takes these options.
    var isJob: Bool {
        guard isFile, let name else { return false }
        if name.hasSuffix("/" + UseStore.fileName) || name == UseStore.fileName { return true }
        if jobOption != nil || verifier == nil && FileManager.default.fileExists(atPath: name + "/") { return true }
        // A job is stored with its images, so that a resumed run sees the same.
        return harness == nil && ImageTables.showsImages(at: name, fields: fields)
    }

    /// Whether a file was refused only for want of a conversion, or of options that recognition can supply.
    func mayBeJob(despite refusal: TaskFileError) -> Bool { tableOption == nil && (lacksOptions(refusal) || isDocument) }

    private func lacksOptions(_ refusal: TaskFileError) -> Bool {
        if case .noHeader = refusal.fault { return true }
        // Only jobs join several columns.
        if case .missing = refusal.fault, [fields.prompt, fields.answer].contains(where: { $0?.contains(",") == true }) { return true }
        guard case .missing(RowFields.defaultPrompt, _, _) = refusal.fault else { return refusal.fault == .noRule }
        // If the first rows have a prompt, the fault is in a row and not in the options.
        return fields.prompt == nil && refusal.line ?? 0 <= 2 && refusal.others > 0
    }
}

extension OpenedTask {
    /// The task with each row that the model knows in the split that it had there.
    func keepingSplits(of reading: TaskReading, notify: (String) -> Void) -> OpenedTask {
        guard !reading.known.isEmpty, let table = rowTask?.table, file == nil || file?.contentHash != reading.ownJobHash else {
            return self
        }
        var moved: [Problem.ID: Split] = [:]
        for (_, problem) in table.problems {
            if let split = reading.known.split(of: problem.question), split != problem.split { moved[problem.id] = split }
        }
        if !moved.isEmpty {
            notify("note: the rows of \(table.file) keep the splits that the model knows, so none that it was trained on is held out")
        }
        return moving(moved)
    }
}
