// The model and the rows that an improvement starts from.

import Autodidact
import Composition
import Remote
import RunStore
import TaskLibrary
import Texts

extension ImprovementRequest {
    /// The request with the exact name of the result that it continues, and with that result's model and means.
    ///
    /// A run that is named as the model is continued too.
    func resolvingStart(in environment: RunEnvironment) throws -> ImprovementRequest {
        var request = self
        // `last` will soon mean this improvement.
        request.teacher = try teacher.map { try environment.result(named: $0)?.run?.id ?? $0 }
        if fromWinner == nil, let name = from ?? model { try environment.noteWinner(of: name, prefersRuns: from != nil) }
        guard let name = try from ?? model.flatMap({ try environment.result(named: $0)?.run?.id }) else { return request }
        if from != nil && model != nil { throw BadInput("--from names the model; leave --model out") }
        let result = try Self.result(named: name, in: environment)
        request.from = result.name
        request.model = result.run?.manifest.exactModel ?? result.name
        guard let manifest = result.run?.manifest else { return request }
        try manifest.checkAnswers(for: "--from")
        let means: ImprovementMeans = manifest.hasNotes ? .notes : .weights
        guard by ?? means == means else {
            let option = manifest.hasNotes ? "--notes FILE" : "--model DIR"
            throw BadInput(
                "run \(manifest.runID) improved \(means.rawValue), and so does --from; leave --by out, or export it with \(option)")
        }
        request.by = means
        return request
    }

    /// The result that is continued; nil if there is none.
    func start(in environment: RunEnvironment) throws -> TrainedResult? { try from.map { try Self.result(named: $0, in: environment) } }

    private static func result(named name: String, in environment: RunEnvironment) throws -> TrainedResult {
        guard let result = try environment.result(named: name, prefersRuns: true) else {
            throw BadInput(
                "--from: '\(name.shown)' is neither in the store nor a folder of 'export --model'; 'autodidact runs' lists the results, "
                    + "and --model names any other model")
        }
        return result
    }

    /// The files with the options by which they are read.
    var task: TaskRequest {
        var task = TaskRequest(file, verifier: verifier, fields: fields, rubric: rubric)
        task.test = test
        task.database = database
        task.kind = kind
        task.harness = harness
        return task
    }
}

extension PreparedJob {
    /// Reads the files of an improvement; rows that its model or its first notes know keep their splits.
    init(_ request: ImprovementRequest, notebook: Notebook = Notebook(), host: ProgramHost) async throws {
        let environment = host.environment
        let start = try request.start(in: environment)
        let exported = start == nil ? try request.model.flatMap { try environment.result(named: $0) } : nil
        var reading = try start.map { try TaskReading(continuing: $0) } ?? TaskReading(for: [exported])
        var lacksRows = start != nil && start?.run == nil
        if start == nil, let winner = try request.earlierWinner(in: environment) {
            let rows = try winner.rows(in: environment)
            lacksRows = rows == nil
            reading = TaskReading(continuing: winner.header, rows: rows ?? [], known: try winner.knownRows())
        }
        if start != nil, let winner = try request.earlierWinner(in: environment) {
            reading.known = reading.known.merging(try winner.knownRows())
        }
        reading.known = reading.known.merging(notebook.knownRows)
        if let teacher = try request.teacher.flatMap({ try environment.result(named: $0) }) {
            reading.known = try teacher.knownRows().merging(reading.known)
        }
        reading.instruction = request.instruction ?? environment.teacherAnswers?.instruction
        reading.isAtEndpoint = request.isAtEndpoint
        reading.seconds = request.seconds
        reading.loggedJob = request.job
        reading.taught = environment.teacherAnswers
        reading.removesTemplate = request.means == .weights || request.means == .encoder
        reading.learnsByVotes = request.means == .weights
        if let warning = reading.warning { environment.notify(warning) }
        if lacksRows { environment.notify("note: an export holds no rows, so \(request.file) should have the old ones too") }
        try await self.init(request.task, for: reading, host: host)
        try await unlearnReferences(host: host)
        try await noteRoundTrip(host: host)
        try tryUnusedFeatures(cores: environment.cores)
        if let sure = request.sure, let warning = try Certification.check(accuracy: sure, for: job, isAtEndpoint: request.isAtEndpoint) {
            environment.notify(warning)
        }
        if let learned = try request.earlierWinner(in: environment)?.header ?? start?.card()?.job,
            let old = learned.columns.answer, let new = job.header.columns.answer, old.lowercased() != new.lowercased()
        {
            environment.notify(
                "warning: the result that is continued learned '\(old.shown)' of \(learned.name.shown), and these answers are in "
                    + "'\(new.shown)'; if this is another job, leave --from out")
        }
        let lost = Set(try exported?.card()?.job.labels ?? []).subtracting(job.header.labels)
        guard let first = lost.min() else { return }
        environment.notify(
            "warning: the result will never answer \(counted(lost.count, "label")) that this model has learned, such as "
                + "'\(first.shown)'; to keep them, name the model with --from in place of --model")
    }

    /// Reports the notes on the rows, opens the task with so many seconds left, starts its programs, and tries its solutions.
    func start(maximumTokens: Int, seconds: Double, backend: BackendSettings, host: ProgramHost) async throws -> OpenedTask {
        for note in notes { host.environment.notify("note: " + note) }
        let opened = try task(host: host).with(maximumTokens: maximumTokens)
        opened.setDeadline(inSeconds: seconds, of: host.environment.world.clock)
        try await host.prepare(judging: opened, backend: backend)
        if let note = try await opened.job.trySolutions(files: files) { host.environment.notify("note: " + note) }
        return opened
    }
}

extension JobTask {
    /// The most rows whose own answers are judged by tests or a program, which may be slow; `check` runs all tests.
    private static let triedSolutions = 8

    /// Judges the rows' own answers, and returns a note on the faulty ones; nil if none is found.
    ///
    /// - Throws: `BadInput` if most fail their tests or the user's program; `CancellationError`.
    func trySolutions(files: JobFiles) async throws -> String? {
        let kind = job.header.kind
        let card = rowVerifier.card
        if job.header.harness != nil { return nil }
        if kind == .programs || card.judge == .program { return try await runFirstSolutions(files: files) }
        // Queries have run when the rows were read, and preferences are ranked.
        guard card.judge == .rules, !card.startsProcesses, !kind.traits.isExecuted, kind != .preferences else { return nil }
        var faults: [(row: Job.Row, reason: String)] = []
        for problem in problems {
            try Task.checkCancellation()
            guard let row = self.row(of: problem) else { continue }
            for response in row.responses {
                if let reason = await fault(of: response, to: problem) { faults.append((row: row, reason: reason)) }
            }
        }
        guard let first = faults.first else { return nil }
        return
            "\(counted(faults.count, "faulty answer")) kept (\(files.place(of: first.row)): \(first.reason)); correct or delete such rows"
    }

    /// The fault of a row's own answer; nil if it has none.
    private func fault(of response: String, to problem: Problem) async -> String? {
        // The verifier of texts accepts such an answer, since its reference is as empty.
        if !response.isEmpty && JudgedResponse.said(in: response) == nil {
            return "a mark such as <think> or </think> makes all of it reasoning"
        }
        let verdict = await verifier.verdict(on: response, for: problem)
        return verdict.isCorrect ? nil : "verifier \(rowVerifier.name.shown) rejects it: \(verdict.feedback.shown)"
    }

    /// Returns a note if a few of the first solutions fail, and throws if most do: then programs cannot run, or rows are read wrongly.
    private func runFirstSolutions(files: JobFiles) async throws -> String? {
        var failures: [(row: Job.Row, feedback: String)] = []
        let solved = problems.compactMap { problem in row(of: problem).flatMap { $0.response == nil ? nil : (problem, $0) } }
            .prefix(Self.triedSolutions)
        for (problem, row) in solved {
            let verdict = await verifier.verdict(on: row.shownAnswer, for: problem)
            if !verdict.isCorrect { failures.append((row, verdict.feedback)) }
        }
        guard let first = failures.first else { return nil }
        guard 2 * failures.count > solved.count else {
            return "verifier \(rowVerifier.name.shown) rejects \(failures.count) of the first \(solved.count) answers, which are kept "
                + "(\(files.place(of: first.row)): \(first.feedback.shown)); correct or delete such rows"
        }
        if rowVerifier.card.judge == .program {
            throw BadInput(
                "\(files.place(of: first.row)): verifier \(rowVerifier.name.shown) rejects the answers of this row and of most others "
                    + "(\(first.feedback.shown)); fix it, or write responses that it accepts into a column 'solution'")
        }
        throw BadInput(
            "\(files.place(of: first.row)): the row's solution fails its tests (\(first.feedback.shown)), as do "
                + "\(failures.count - 1) more of the first \(solved.count); "
                + "'autodidact check \(files.rows.shellWord)' tries all of them")
    }
}
