package import Autodidact
import Foundation
package import Remote
import Reports
package import RunStore
import Sandbox
package import TaskLibrary
import Texts

/// The treatment of a row that is to be measured, if its prompt leaves no room for a response.
package enum OverlongRule: String, Sendable {
    case countedAsWrong = "counted as wrong"
    /// For measurements that need a response to every row, such as those of solvers, and for comparisons of methods.
    case leftOut = "left out"
}

/// A task of the catalogue, or one that was read from a file.
package struct OpenedTask: Sendable {
    package private(set) var family: any TaskFamily
    /// The file that it is from; nil for a task of the catalogue.
    package let file: TaskFile?
    /// The task in its form, if a run that is composed a second time has made that already, with its models and programs.
    var posed: (any TaskFamily)?
    /// The job, if the rows were recognised just now and no job file holds them yet.
    package internal(set) var prepared: PreparedJob?
    /// The problems that are in other splits than their file gives them.
    private(set) var moved: [Problem.ID: Split] = [:]
    /// The problems of the file that are left out: their solutions run out of time, or a near duplicate is measured in their place.
    package private(set) var omitted: [Problem.ID] = []
    package var overlongRule = OverlongRule.countedAsWrong
    /// The overlong problems that `settleOverlong` has left in their splits.
    package private(set) var overlong: [Problem.ID: Split] = [:]

    package init(family: any TaskFamily, file: TaskFile?) { (self.family, self.file) = (family, file) }
}

extension OpenedTask {
    /// The task of that name, or in the file at that path.
    ///
    /// - Throws: `UnknownTask`, `TaskFileError`, or `BadInput` for a file that cannot be read or options that would have no effect.
    package init(_ options: TaskRequest, programs: ProgramHost) throws {
        let name = options.name ?? RunRequest.defaultTask
        try options.harness?.validate()
        try programs.pluginModel?.check(options)
        guard TaskName.isFile(name) else {
            if let refusal = TaskName.refusal(of: name) { throw refusal }
            if let harness = options.harness {
                throw BadInput(
                    "\(harness.option) needs a file with one row for each goal, such as lines {\"seed\": 1}; name it with --task FILE")
            }
            let family = try programs.family(named: name)
            if let option = options.firstGiven(judgeKeyFile: programs.environment.judgeKeyFile) {
                throw BadInput("\(option) would have no effect: it is for tasks from a file, and '\(name)' is a built-in task")
            }
            self.init(family: family, file: nil)
            return
        }
        let verifier = try options.rowVerifier(programs: programs), converter = options.harness == nil ? programs.pluginModel : nil
        let bytes = try converter?.taskRows(name) ?? Self.bytes(of: name, asTask: options.fields)
        if Job.isFile(bytes) {
            try self.init(jobFile: bytes, path: name, harness: options.harness?.anchored, verifier: verifier, programs: programs)
            guard options.fields == RowFields(), [nil, file?.verifier].contains(verifier?.name) else {
                throw BadInput("\(name) is a job file, which states its verifier and its fields; leave those options out")
            }
            return
        }
        if let harness = options.harness {
            try self.init(
                goals: bytes, path: name, fields: options.fields, verifier: verifier, harness: harness.anchored, programs: programs)
            return
        }
        let rows = try RowFile(bytes, named: name, fields: options.fields)
        let task = try JSONLTask(rows, fields: options.fields, verifier: verifier, runner: programs.needed)
        try task.checkRubric()
        self.init(task, path: name, fields: options.fields)
    }

    /// The task of a stored run, with the run's splits; `path` is the new place of its file if it has moved.
    package init(of manifest: RunManifest, in store: RunStore?, movedTo path: String? = nil, programs: ProgramHost) throws {
        // The user's own file of a recognised job may be named again, and is not needed.
        let kept = path?.hasSuffix(".job") == true ? nil : store?.jobFile(of: manifest)
        let digests = try store.flatMap { try RowDigests.load(from: $0.taskFolder(of: manifest.runID)) }
        self = try OpenedTask(of: manifest, knowing: digests?.rows, movedTo: kept ?? path, programs: programs).moving(digests?.moved ?? [:])
            .omitting(digests?.omitted ?? [])
    }

    /// The same with the splits of the file.
    ///
    /// - Throws: Also `BadInput` if the file has changed.
    private init(of manifest: RunManifest, knowing known: KnownRows?, movedTo path: String?, programs: ProgramHost) throws {
        guard let file = manifest.taskFile else {
            self.init(family: try programs.family(named: manifest.task), file: nil)
            return
        }
        let verifier = VerifierName(file.verifier)
        guard verifier != nil || file.verifier == TaskFile.noVerifier else {
            throw BadInput("run \(manifest.runID) was judged by verifier '\(file.verifier)', which this program does not have")
        }
        let practised = "run \(manifest.runID) practises '\(file.path.shown)'"
        if let path, TaskCatalogue.families.contains(where: { $0.card.slug == path }), !FileManager.default.fileExists(atPath: path) {
            throw BadInput("\(practised), not task '\(path)'; leave --task out, or start a new run")
        }
        let (moved, path) = (path != nil, path ?? file.path)
        var fields = RowFields(
            prompt: file.promptField, answer: file.answerField, setup: file.setupField, choices: file.choicesField, level: file.levelField)
        if manifest.rows == nil { fields.isFlat = true }
        let bytes = try (file.harness == nil ? programs.pluginModel : nil)?.taskRows(path) ?? Self.bytes(of: path)
        try manifest.check(bytes, of: path, isMoved: moved, hash: file.contentHash, use: practised, option: "--task")
        let rows = try verifier.map { try programs.verifier($0, rubric: file.rubric) } ?? NoRowVerifier()
        if Job.isFile(bytes) {
            try self.init(jobFile: bytes, path: path, harness: file.harness, verifier: rows, programs: programs)
            return
        }
        if let harness = file.harness {
            try self.init(goals: bytes, path: path, name: file.path, fields: fields, verifier: rows, harness: harness, programs: programs)
            return
        }
        let content = try RowFile(bytes, named: path, fields: fields)
        func read(_ fields: RowFields) -> Reading {
            Reading { () throws(TaskFileError) in try JSONLTask(content, name: file.path, fields: fields, verifier: rows) }
        }
        let current = read(fields)
        var earlier = fields
        earlier.trustsChoiceNumbers = true
        let isEarlier = rows.readsChoices && manifest.versions[Versions.choices] == nil
        let misread = isEarlier ? Self.misreadChoices(read(earlier), current: current, knowing: known) : nil
        if misread != nil {
            programs.environment.notify(
                "warning: the release that began run \(manifest.runID) misread the numbered choices of \(path), and the run keeps that "
                    + "reading, so its figures are wrong; start a new run")
        }
        self.init(try misread ?? current.get(), path: path, fields: fields)
    }

    /// A file as a task, or the reason why it is refused.
    private typealias Reading = Result<JSONLTask, TaskFileError>

    /// The task as earlier releases read it; nil if they read it as this one does, or if it cannot be that of the run.
    ///
    /// A run whose digests lack its rows, or whose file those releases refused, has had today's reading.
    private static func misreadChoices(_ earlier: Reading, current: Reading, knowing known: KnownRows?) -> JSONLTask? {
        guard case .success(let task) = earlier else { return nil }
        let problems = task.problems.map(\.problem)
        if let known, problems.allSatisfy({ known.split(of: $0.question) == nil }) { return nil }
        if case .success(let today) = current, today.problems.map(\.problem) == problems { return nil }
        return task
    }

    /// Whether it is a plain file of multiple-choice rows.
    var readsChoices: Bool { (rows as? JSONLTask)?.rowVerifier.readsChoices == true }

    /// A task that was read from a file at `path`, or will be written there.
    package init(_ task: JSONLTask, path: String, fields: RowFields) {
        self.init(family: task, file: TaskFile(of: task, path: path, contentHash: task.contentHash, fields: fields))
    }

    /// The content of a file of problems.
    ///
    /// - Parameter fields: The fields by which it will be read as a task, so that the limits on a task's rows apply before it is loaded.
    package static func bytes(of path: String, asTask fields: RowFields? = nil) throws -> [UInt8] {
        let file = try InputFile(path, kind: "task file")
        // If the file cannot be opened, reading it says why.
        if FileManager.default.isReadableFile(atPath: path) { try LimitCheck.run(path: path, asTask: fields) }
        return Array(try file.read())
    }

    /// The problems and their verifier, without a harness.
    package var rows: any TaskFamily { (family.innermost as? GoalTask)?.base ?? family.innermost }

    /// The same if they are from a file.
    var rowTask: (any RowTask)? { rows as? any RowTask }

    private var own: JSONLTask? { rowTask?.table }

    /// The job of a task that is known to be one.
    package var job: JobTask {
        guard let job = rows as? JobTask else { preconditionFailure("the task was opened as a job") }
        return job
    }

    /// The same task with other rows, before it takes a form.
    func with(rows: any RowTask) -> OpenedTask {
        var task = self
        if let goals = family as? GoalTask { task.family = goals.with(base: rows) } else { task.family = rows }
        return task
    }

    /// The same task with some problems in other splits.
    func moving(_ splits: [Problem.ID: Split]) -> OpenedTask {
        guard !splits.isEmpty, let rowTask else { return self }
        var task = with(rows: rowTask.moving(splits))
        task.moved = splits
        return task
    }

    /// Whether it is a task file whose verifier accepts one answer for each problem.
    ///
    /// A job's responses are compared with its given answers, so a job always counts; so does a harness, whose protocol
    /// leaves little to vary.
    package var hasOneRightAnswer: Bool {
        family is JobTask || family is GoalTask
            || file.map { ["exact", "answer", "choice", "label", "json"].contains($0.verifier) } ?? false
    }

    /// The backend of the model that judges or criticises, of a remote one if there are two; nil if there is none.
    package var judgePlace: BackendSettings.Place? {
        var names = [own?.rowVerifier.name]
        if case .critic(let critic)? = family.layer(AttemptsTask.self)?.feedback { names.append(JudgeRowVerifier.mark + critic.name) }
        let places = names.compactMap { $0.flatMap(JudgeRowVerifier.place) }
        return places.first { $0 != .here } ?? places.first
    }

    /// The number of problems in a split of a file on these levels (all if empty); nil for a procedural task.
    package func count(_ split: Split, levels: [Int]) -> Int? {
        own?.count(split, levels: levels)
    }

    /// The same task with room for responses of that many tokens; 0 leaves it as it is.
    ///
    /// - Throws: `noEffect` for tasks that state their longest response.
    package func with(maximumTokens: Int) throws(SettingsError) -> OpenedTask {
        if maximumTokens == 0 { return self }
        guard let rowTask else {
            throw .noEffect(key: "maximumTokens", because: "task '\(family.card.slug)' states its longest response itself")
        }
        return with(rows: rowTask.with(maximumTokens: maximumTokens))
    }

    /// Refuses a file with too few problems for a run: the gate needs some to be able to promote at all.
    package func checkSplits(for settings: RunSettings) throws(TaskFileError) {
        // A job's reader has checked its sizes.
        if rows is JobTask { return }
        let held = settings.gate.enabled ? Gate(settings: settings.gate).fewestProblems(atLook: 1) : 1
        let sealed: [(Split, Int)] = settings.evaluation.sealedProblems > 0 ? [(.sealed, 1)] : []
        try own?.checkSplits(levels: settings.levels, needed: [(.train, 1), (.heldOut, held)] + sealed)
    }

    /// Whether some of its problems offer or call tools.
    package var hasTools: Bool {
        family.harness.map { $0.environment == nil } ?? own?.hasTools ?? false
    }

    /// A note that the rows' own system messages replace a run's instruction; nil if none does.
    package func note(onInstruction instruction: String) -> String? {
        guard let own = rows as? JSONLTask, !instruction.isEmpty else { return nil }
        let rows = own.problems.filter { $0.problem.conversation?.turns.contains { $0.speaker == .system } == true }
        return rows.first.map {
            "note: \(counted(rows.count, "row")) (first \(own.place(of: $0.line))) have a system message, which the model gets in place of "
                + "the instruction"
        }
    }

    /// Refuses a file without a held-out problem.
    package func checkHeldOut(levels: [Int]) throws(TaskFileError) {
        try own?.checkSplits(levels: levels, needed: [(.heldOut, 1)])
    }

    /// Refuses prompts that leave no room for a response, and conversations that the model would not get whole.
    ///
    /// - Parameter splits: The splits that are used.
    package func checkPrompts(for policy: any Policy, levels: [Int], in splits: [Split] = Split.allCases) throws {
        try checkLimit(for: policy)
        if let first = try overlongPrompts(for: policy, levels: levels, in: splits).first {
            throw BadInput("\(first.fault); leave the row out, or take another model")
        }
    }

    /// Refuses a token limit that does not fit into the model's context.
    package func checkLimit(for policy: any Policy) throws {
        if let own, let reason = Self.tooLong(own.card.maximumResponseTokens, contextLength: policy.contextLength) {
            throw BadInput("\(reason) of model '\(policy.name)'")
        }
    }

    /// Applies `overlongRule` to the prompts of a split that leave no room for a response, unless all are too long.
    ///
    /// - Parameter prompted: The same rows as this policy is asked them, if that differs.
    package mutating func settleOverlong(
        in split: Split, for policy: any Policy, asked prompted: OpenedTask? = nil, notify: (String) -> Void
    ) throws {
        let found = try (prompted ?? self).overlongPrompts(for: policy, levels: [], in: [split])
        guard let first = found.first, found.count != count(split, levels: []) else { return }
        let rows = counted(found.count, split == .sealed ? "test row" : "row")
        notify("note: \(rows) \(overlongRule.rawValue) that cannot fit into the model's context (\(first.fault))")
        if overlongRule == .leftOut && split == .heldOut {
            // An evaluation never reads sealed problems, whereas a solver may read training problems.
            self = moving(Dictionary(found.map { ($0.id, Split.sealed) }) { kept, _ in kept })
        } else {
            for row in found { overlong[row.id] = split }
        }
    }

    /// Those of some splits whose prompts remain to be checked: all but the ones with settled overlong rows.
    package func unsettled(_ splits: [Split]) -> [Split] { splits.filter { !overlong.values.contains($0) } }

    /// A recognised job without the training and held-out rows that leave no room for a response; nil if it has none, and for other tasks.
    func withoutOverlongRows(for policy: any Policy, notify: (String) -> Void) throws -> OpenedTask? {
        guard prepared != nil, try !overlongPrompts(for: policy, levels: [], in: Split.allCases).isEmpty else { return nil }
        // A run cuts a response off at the end of the context, so it reserves no room for one.
        return try fitted(to: policy, isAtEndpoint: false, maximumTokens: 0, notify: notify)
    }

    /// The prompts that leave no room for a response; throws for a conversation that the model would not get whole.
    private func overlongPrompts(for policy: any Policy, levels: [Int], in splits: [Split]) throws -> [(id: Problem.ID, fault: String)] {
        guard let own else { return [] }
        // An agent or an environment writes its own prompts.
        if family.harness?.tools.isEmpty == true { return [] }
        let frame = try policy.prompt(for: "").count
        var check = ConversationCheck(policy)
        var found: [(id: Problem.ID, fault: String)] = []
        for (line, problem) in own.problems where levels.isEmpty || levels.contains(problem.level) {
            if !splits.contains(problem.split) { continue }
            let asked = problem.prompt.hasImages ? problem.question.asked : problem.conversation
            if let fault = try check.fault(of: asked) { throw BadInput("\(own.place(of: line)): \(fault)") }
            // A token stands for at least one byte, so most prompts need not be encoded; twice, since a tokenizer may add some of its own.
            if frame + 2 * problem.prompt.utf8.count + (problem.conversation?.mostFramingTokens ?? 0) < policy.contextLength { continue }
            let tokens = try policy.prompt(asking: problem.question).count
            if tokens < policy.contextLength { continue }
            let fault =
                "\(own.place(of: line)): the prompt has \(tokens) tokens and leaves no room for a response in the "
                + "\(policy.contextLength) of model '\(policy.name)'"
            found.append((id: problem.id, fault: fault))
        }
        return found
    }

    /// The error text for a token limit that does not fit into the context; nil if it fits.
    package static func tooLong(_ tokens: Int, contextLength: Int) -> String? {
        guard tokens >= contextLength else { return nil }
        return "--maximum-tokens is \(tokens); allowed: from 1 up to \(contextLength - 1), since prompt and response share a context of "
            + "\(contextLength) tokens"
    }

    /// The notes on how the file was read: encoding, skipped rows, parsed numbers and voted answers; nil if there are none.
    package var note: String? {
        let votes = own?.votedBy.map { "note: \(VotedAnswers.sentence(by: $0))" }
        let places = own.flatMap { own in own.placesNote.map { "note: \(own.file): \($0)" } }
        let remarks = own.map { own in own.remarks.map { "note: \(own.file): \($0)" } } ?? []
        let notes =
            [guess, repetitions, omissions, numbers, places, votes].compactMap(\.self) + remarks + family.caveats.map { "note: " + $0 }
        return notes.isEmpty ? nil : notes.joined(separator: "\n")
    }

    private var guess: String? {
        own.flatMap { own in own.encodingGuess.map { "note: \(own.file) was read as \($0)" } }
    }

    private var numbers: String? {
        own.flatMap { own in
            ReadNumber.note(on: own.readNumbers, of: own.problems.count, unit: own.unit).map { "note: \(own.file): \($0)" }
        }
    }

    private var omissions: String? {
        guard let own, let first = own.omissions.first else { return nil }
        return
            "note: \(own.file): \(counted(own.omissions.count, "row")) left out that cannot be used "
            + "(\(own.unit) \(first.line): \(first.fault))"
    }

    private var repetitions: String? {
        guard let own, let first = own.repetitions.first else { return nil }
        let count = own.repetitions.count
        return "note: \(own.file): \(counted(count, "row")) left out, each repeating an earlier one with the same answer "
            + "(\(own.unit) \(first.line) that of \(own.unit) \(first.earlier))"
    }

    /// Tries a user's own verifier on one blank response, so that a broken one is found before hundreds of verdicts are missing.
    ///
    /// - Parameter advisesCheck: Whether the error may name `autodidact check`, which cannot read a table of numbers.
    /// - Throws: `BadInput` if it gives no verdict; `CancellationError`.
    package func tryVerifier(advisesCheck: Bool, notify: @escaping @Sendable (String) -> Void) async throws {
        guard let own, let (line, problem) = own.problems.first else { return }
        let blank = own.blank(for: problem) ?? ""
        let fault: String?
        if let verifier = own.verifier as? CommandVerifier {
            fault = await FirstVerdict.awaited(tell: notify) { await verifier.fault(on: blank, for: problem) }
        } else if own.rowVerifier.card.judge == .model {
            let verdict = await own.verifier.verdict(on: blank, for: problem)
            fault = verdict.reward == nil ? verdict.feedback : nil
        } else {
            return
        }
        try Task.checkCancellation()
        guard let fault else { return }
        let check = file.map { $0.checkCommand(path: own.file) } ?? "autodidact check"
        let remedy = own.rowVerifier.card.judge == .program ? "fix the verifier" : "choose another judge or rubric"
        let goal = advisesCheck ? "until '\(check)' passes" : "so that it calls a blank response wrong"
        throw BadInput("\(own.place(of: line)): no verdict on a blank response: \(fault); \(remedy) \(goal)")
    }

    /// Tries the responses that the rows of a file state to be right, and blank ones, as `check` does.
    ///
    /// - Returns: The task without the few rows whose solutions run out of time; nil if it has none.
    /// - Throws: `BadInput` if the verifier rejects a solution or accepts a blank response; `CancellationError`.
    package func trySolutions(notify: (String) -> Void) async throws -> OpenedTask? {
        // A job tolerates some wrong solutions, and is tried when it is prepared.
        guard let own = rows as? JSONLTask else { return nil }
        // `tryVerifier` has tried it already.
        if own.rowVerifier.card.judge == .program { return nil }
        let solutions = await KnownSolutions(of: own)
        try Task.checkCancellation()
        if let refusal = solutions.refusal(of: own) { throw BadInput(refusal) }
        guard let note = solutions.note(of: own) else { return nil }
        notify("note: " + note)
        return omitting(solutions.unfinished.map(\.id))
    }

    /// A plain file with one row for each group of near duplicates among its held-out rows, and likewise among its sealed rows.
    func countingCopiesOnce(notify: (String) -> Void) -> OpenedTask {
        guard let table = rows as? JSONLTask, family.harness == nil, case let copies = table.measuredCopies, let first = copies.first else {
            return self
        }
        notify(
            "note: \(counted(copies.count, "near duplicate")) of other measured rows left out, so that each counts once "
                + "(\(table.place(of: first.line)))")
        return omitting(copies.map(\.problem.id))
    }

    /// The same task without some rows of a plain file.
    func omitting(_ ids: [Problem.ID]) -> OpenedTask {
        guard !ids.isEmpty, let table = rows as? JSONLTask else { return self }
        var task = with(rows: table.omitting(Set(ids)))
        task.omitted = (omitted + ids).uniqued()
        task.posed = nil
        return task
    }
}

extension ReadNumber {
    /// A note on answers whose number was extracted from among other words; nil if there are none.
    package static func note(on found: [ReadNumber], of answers: Int, unit: RowUnit) -> String? {
        guard let first = found.first else { return nil }
        return
            "\(found.count) of \(counted(answers, "answer")) \(found.count == 1 ? "is not a plain number" : "are not plain numbers"); the "
            + "first, '\(first.text.shown)' in \(unit) \(first.line), was read as \(first.number): if that is wrong, write the number alone"
    }
}

extension TaskFile {
    /// The record of a file at `path` that was read as this task.
    init(of task: JSONLTask, path: String, contentHash: String, fields: RowFields) {
        self.init(
            path: URL(fileURLWithPath: path).standardizedFileURL.path, contentHash: contentHash, verifier: task.rowVerifier.name,
            promptField: fields.prompt, answerField: fields.answer, setupField: fields.setup, choicesField: fields.choices,
            levelField: fields.level, rubric: (task.rowVerifier as? JudgeRowVerifier)?.rubric, votedBy: task.votedBy)
    }

    /// The command that checks the file as a run reads it; `path` is its new place if it has moved.
    package func checkCommand(path: String? = nil) -> String {
        var judged = self
        judged.harness = nil
        return "autodidact check \((path ?? self.path).shellWord)" + judged.options
    }

    /// The options by which a command reads the file as a run does.
    package var options: String {
        readingOptions.map { CommandPlaces.option($0.name, $0.value) }.joined()
    }
}

extension RunManifest {
    /// Refuses a file of a resumed run if its content has changed.
    ///
    /// - Parameters:
    ///   - isMoved: Whether the path is another than when the run was created.
    ///   - use: The run's use of the file, for the message.
    ///   - option: The option that names a copy.
    package func check(_ bytes: [UInt8], of path: String, isMoved: Bool, hash: String, use: String, option: String) throws(BadInput) {
        if ContentHash.hexadecimal(of: bytes) == hash { return }
        throw BadInput(
            isMoved
                ? "\(use) (SHA-256 \(hash)), and '\(path)' has another content; name a copy of that file, or start a new run"
                : "'\(path)' has changed since run \(runID) was created (SHA-256 \(hash)); restore it, name a copy with \(option), "
                    + "or start a new run")
    }
}

/// The wait for the first verdict of a user's own program.
package enum FirstVerdict {
    /// The time after which the wait is reported; a program may take much longer to start.
    package static let patience = Duration.seconds(5)

    /// Calls `ask`; if it takes longer than `patience`, `tell` gets a note with the likely cause, and the wait continues.
    package static func awaited<Result: Sendable>(
        patience: Duration = Self.patience, tell: @escaping @Sendable (String) -> Void, _ ask: () async -> Result
    ) async -> Result {
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                // Sleep fails only if the verdict came first.
                guard (try? await Task.sleep(for: patience)) != nil else { return }
                tell("waiting for the verifier's first verdict (does it flush its output after each line?)")
            }
            let result = await ask()
            group.cancelAll()
            return result
        }
    }
}
