import Autodidact
package import Composition
import Foundation
import Randomness
import Remote
import RunStore
import Systems
import TaskLibrary
import Texts

/// The start of `improve --teacher` for training: a model answers rows that have no answer, within a number of calls.
///
/// Rows for the test and for validation are drawn at random. The others are those that teach most, as for `--ask`.
struct TeacherAsking {
    private let request: ImprovementRequest
    private let teacher: RunTeacher
    private let rows: OpenRows
    /// The prompts in random order.
    private let prompts: [AskedConversation]
    /// The turns that precede each prompt.
    private let opening: [ConversationTurn]
    /// The labels that the given answers show; empty if they are no labels.
    private let labels: [String]
    /// Rows with a given label that the teacher does not see as examples, and on which it is checked.
    private let checks: [(prompt: AskedConversation, answer: String)]
    private let file: LabelFile
    /// The answers so far, by transcript; nil for a response that could not be used, which the file does not keep.
    private var answers: [String: String?]
    /// Whether a whole batch has failed, so that further calls would be wasted.
    private var hasGivenUp = false
    /// Whether a response of a remote teacher has been cut off, so that later ones get room for reasoning.
    private var reasons = false
    /// The responses that were cut off, and not asked for again.
    private var cutOff = 0
    private let environment: RunEnvironment

    /// The rows that are asked about at once.
    private static let batch = 16
    /// The token limit of a response until one is cut off.
    private static let usualTokens = 1_024
    /// The given answers that the teacher sees as examples.
    private static let examples = 8
    /// The rows of a check of the teacher; fewer would say nothing.
    private static let checkedRows = 8...32
    /// The most answers after which rows are still chosen, since the cost of a choice grows with them.
    private static let mostChosen = 3_000
    /// The calls that are not worth a connection, whose probes would take most of them.
    private static let fewestCalls = 16

    private var calls: Int { request.calls ?? ImprovementRequest.defaultCalls }

    /// Reads the rows and the answers that earlier calls have paid for.
    ///
    /// - Parameter learned: The job of the result that is continued.
    init(_ request: ImprovementRequest, teacher: RunTeacher, learned: JobCard?, environment: RunEnvironment) throws {
        let rows = try OpenRows(request.task, learned: learned?.job.columns.answer, seconds: request.seconds)
        guard !rows.prompts.isEmpty else {
            throw BadInput(
                "--teacher would have no effect: every row of \(request.file) has an answer; add rows without one, or leave it out")
        }
        let key = SeedTree(root: request.seed)("teacher")
        let given = rows.given.map(\.answer)
        let givenLabels = request.kind == .labels || ModelAnswers(given).areLabels ? given : []
        labels = Set((learned?.job.labels ?? []) + givenLabels).sorted()
        let listing = PreparedJob.listing(labels)
        let described = (request.instruction ?? learned?.instruction)?.withoutOuterSpace
        let lists = labels.count > 1 && listing.count <= PreparedJob.longestLabelList.atEndpoint && described?.contains(listing) != true
        let system = [rows.system, described, lists ? listing : nil].compactMap(\.self).filter { !$0.isEmpty }.joined(separator: "\n\n")
        let shown = rows.given.filter { $0.prompt.unlessPlain == nil }.prefix(20 * Self.examples).map(\.self)
        let examples = shown.drawn(Self.examples, key: SeedTree(root: 0)("examples"))
        let exampleTurns = examples.flatMap { $0.prompt.turns + [ConversationTurn(.assistant, $0.answer)] }
        opening = (system.isEmpty ? [] : [ConversationTurn(.system, system)]) + exampleTurns
        let unseen = rows.given.filter { row in !examples.contains { $0.prompt == row.prompt } }
        let checkCount = min(unseen.count, Self.checkedRows.upperBound, (request.calls ?? ImprovementRequest.defaultCalls) / 6)
        let isChecked = !givenLabels.isEmpty && Self.checkedRows.contains(checkCount)
        checks = isChecked ? unseen.drawn(checkCount, key: SeedTree(root: 0)("checks")) : []
        // Another teacher, or another task, must not find these answers.
        let digest = ContentHash.hexadecimal(of: [teacher.exactName, system].joined(separator: "\n")).prefix(8)
        let path = request.path(beside: ".teacher-\(digest)" + JobFiles.answersSuffix)
        guard FileManager.default.isWritableFile(atPath: URL(fileURLWithPath: path).deletingLastPathComponent().path) else {
            throw BadInput("--teacher keeps its answers beside \(request.file), where no file can be written; copy it to a folder of yours")
        }
        file = try LabelFile(extending: path)
        let current = Set((rows.prompts + checks.map(\.prompt)).map(\.transcript))
        answers = Dictionary(try file.answers().filter { current.contains($0.prompt) }.map { ($0.prompt, $0.label) }) { $1 }
        prompts = rows.prompts.map { (order: key(named: $0.transcript).key, prompt: $0) }.sorted { $0.order < $1.order }.map(\.prompt)
        self.request = request
        self.teacher = teacher
        self.rows = rows
        self.environment = environment
    }

    /// Asks until the calls are spent or all rows are answered.
    ///
    /// - Throws: `BadInput` if the calls are too few for a job, or the first responses cannot be used; the errors of the teacher.
    mutating func run() async throws -> TeacherAnswers {
        let affordable = min(calls - checks.count, prompts.count)
        guard affordable + rows.given.count >= Job.fewestRows, affordable >= 2 * Self.batch else {
            let remedy = affordable < prompts.count ? "raise --calls" : "add rows without an answer"
            throw BadInput("--teacher can answer \(counted(affordable, "row")), which is too few to learn from and test on; \(remedy)")
        }
        let tested = rows.hasTest ? 0 : min(1_000, max(12, affordable / 5))
        let measured = prompts.prefix(tested + min(500, max(12, affordable / 10)))
        if prompts.contains(where: isOpen), answers.isEmpty || calls - answers.count > Self.fewestCalls {
            try await ProgramHost.with(.sandbox, in: environment) { host in try await ask(first: Array(measured), host: host) }
        }
        var usable = answers.compactMapValues(\.self)
        let checked = checks.compactMap { row in usable.removeValue(forKey: row.prompt.transcript).map { (own: row.answer, said: $0) } }
        let rest = affordable - usable.count > Self.fewestCalls ? " Some calls gave no answer, and the same command tries them again." : ""
        environment.notify("The teacher has answered \(usable.count) of \(counted(prompts.count, "row")), kept in \(file.path)." + rest)
        if !checked.isEmpty { environment.notify(Self.remark(on: checked)) }
        if cutOff > 0 {
            environment.notify(
                "warning: \(counted(cutOff, "response")) of the teacher reached the token limit, so the hardest rows may be missing from "
                    + "training and test; repeat the command with a higher --maximum-tokens")
        }
        let splits = measured.enumerated().map { ($1.transcript, $0 < tested ? Split.sealed : .heldOut) }
        var taught = rows.adding(usable, splits: Dictionary(splits) { first, _ in first })
        taught.instruction = request.instruction
        return taught
    }

    /// A note on the teacher's answers to rows with a given label, or a warning if over a quarter differ.
    private static func remark(on checked: [(own: String, said: String)]) -> String {
        let right = checked.count { LabelVerifier.key($0.own) == LabelVerifier.key($0.said) }
        let figure = "the teacher gives your label for \(right) of \(checked.count) of your rows"
        if 4 * right >= 3 * checked.count { return "note: \(figure)" }
        return "warning: \(figure), so its answers may teach worse than your rows alone; name a stronger teacher, change --instruction, "
            + "or measure on your own answers with --test"
    }

    private func isOpen(_ prompt: AskedConversation) -> Bool { answers[prompt.transcript] == nil }

    private mutating func ask(first measured: [AskedConversation], host: ProgramHost) async throws {
        if opening.isEmpty && prompts.allSatisfy({ $0.unlessPlain == nil }) {
            environment.notify(
                "note: the teacher gets each row as it is; if the rows do not state the task, describe it with --instruction")
        }
        let pool = Array(prompts.dropFirst(measured.count).prefix(ASPL.largestPool))
        let known = rows.given.prefix(Self.mostChosen / 3)
        var guesser: (any LabelGuesser)?
        // The encoder must work before the first call is paid for.
        if calls - checks.count < prompts.count {
            let encoder = try await LabelEncoder(named: request.embeddings ?? LabelEncoder.defaultName, environment: environment)
            guesser = try await encoder.classifier(of: (pool + known.map(\.prompt)).map(\.transcript))
        }
        let meter = SpendingMeter(limit: Spending(seconds: 1e9, calls: calls - answers.count, tokens: Spending.unlimited)) { 0 }
        host.spending = meter
        let policy = try await teacher.policy(
            settings: try RemoteSettings.resolved(request.backendSettings, for: [teacher.model]), endsLines: true, host: host)
        environment.notify(
            "Asking the teacher, in at most \(counted(meter.limit.calls, "call")). After an interruption the same command continues.")
        let openRows = (checks.map(\.prompt) + prompts).count(where: isOpen)
        let work = LongWork("asking the teacher", of: min(meter.limit.calls, openRows), "rows", isCountedBelow: false)
        defer { work.end() }
        var room: Int { hasGivenUp ? 0 : min(Self.batch, meter.limit.calls - meter.spent.calls) }
        func askInOrder(_ asked: [AskedConversation]) async throws {
            var rest = asked.filter(isOpen)[...]
            while case let next = Array(rest.prefix(room)), !next.isEmpty {
                try await answer(next, by: policy)
                rest = rest.dropFirst(next.count)
                work.advance(by: next.count)
            }
        }
        try await askInOrder(checks.map(\.prompt) + measured)
        if var guesser {
            // Other answers than labels cannot be guessed, so their rows are chosen to cover the file.
            let areLabels = request.kind == .labels || ModelAnswers(known.map(\.answer) + answers.values.compactMap(\.self)).areLabels
            func label(of row: Int) -> String? { areLabels ? answers[pool[row].transcript].flatMap(\.self) : nil }
            var closed = Set(pool.indices.filter { !isOpen(pool[$0]) })
            for row in closed.sorted().prefix(Self.mostChosen) { guesser.learn(label(of: row), of: row) }
            for (row, given) in zip(pool.count..., known) {
                guesser.learn(areLabels ? given.answer : nil, of: row)
                closed.insert(row)
            }
            while closed.count < Self.mostChosen, case let chosen = guesser.choose(room, excluding: closed), !chosen.isEmpty {
                try await askInOrder(chosen.map { pool[$0] })
                closed.formUnion(chosen)
                for row in chosen { guesser.learn(label(of: row), of: row) }
            }
        }
        try await askInOrder(prompts)
    }

    /// Asks about some rows at once, and keeps their answers even if some calls fail.
    private mutating func answer(_ asked: [AskedConversation], by policy: any Policy) async throws {
        let limit = min(reasons ? NoteContender.reasoningTokens : Self.usualTokens, policy.contextLength / 2)
        let options = SamplingOptions.greedy(maximumTokens: request.maximumTokens ?? limit)
        let isLocal = teacher.model.url == nil
        // A small model would explain its label, or invent one.
        let decoding = Decoding(isLocal && labels.count > 1 && !policy.opensThoughts ? .labels(labels) : .open)
        let conversations = asked.map(conversation)
        let questions = conversations.map { Question(asking: $0) }
        let requests = try conversations.map { SamplingRequest(prompt: try policy.prompt(of: $0), count: 1, key: SeedTree(root: 0)) }
        let fitting = requests.indices.filter { requests[$0].prompt.count < policy.contextLength }
        var fault = "the rows are too long for it"
        var failure: (any Error)?
        var cut: [Int] = []
        for prompt in asked { answers[prompt.transcript] = .some(nil) }
        try await withThrowingTaskGroup(of: ([Int], Result<[[Completion]], any Error>).self) { group in
            // A local model computes a batch faster than its rows.
            for part in isLocal ? [fitting] : fitting.map({ [$0] }) {
                group.addTask {
                    do {
                        let completions = try await decoding.completions(
                            of: part.map { requests[$0] }, asking: part.map { questions[$0] }, options: options, by: policy)
                        return (part, .success(completions))
                    } catch {
                        return (part, .failure(error))
                    }
                }
            }
            for try await (part, outcome) in group {
                if case .failure(let error) = outcome { failure = failure == nil || failure is BudgetSpent ? error : failure }
                guard case .success(let completions) = outcome else { continue }
                for (index, completion) in zip(part, completions.joined()) {
                    let response = policy.response(in: completion.tokens, to: questions[index])
                    if completion.stopReason == .length { cut.append(index) }
                    guard completion.stopReason != .length, let said = JudgedResponse.said(in: response)?.withoutOuterSpace else {
                        fault = completion.missing ?? "they are empty or cut off; change --instruction, or raise --maximum-tokens"
                        continue
                    }
                    try file.append(KeptAnswer(prompt: asked[index].transcript, label: said))
                    answers[asked[index].transcript] = said
                }
            }
        }
        if let failure, !(failure is BudgetSpent) { throw failure }
        if !cut.isEmpty, !isLocal, !reasons, request.maximumTokens == nil, limit == Self.usualTokens {
            reasons = true
            environment.notify("note: a response was cut off, so the teacher now gets more tokens; --maximum-tokens sets them")
            return try await answer(cut.sorted().map { asked[$0] }, by: policy)
        }
        cutOff += cut.count
        guard failure == nil, asked.count == Self.batch, asked.allSatisfy({ answers[$0.transcript] == .some(nil) }) else { return }
        let message = "--teacher: none of \(asked.count) responses can be used (\(fault))"
        guard answers.values.contains(where: { $0 != nil }) else { throw WorkFailed(message) }
        environment.notify("warning: \(message), so it is not asked further")
        hasGivenUp = true
    }

    /// A row as the teacher gets it; a system message of its own comes first.
    private func conversation(_ prompt: AskedConversation) -> AskedConversation {
        let system = (prompt.turns + opening).filter { $0.speaker == .system }.map(\.text).joined(separator: "\n\n")
        var conversation = prompt
        conversation.turns =
            (system.isEmpty ? [] : [ConversationTurn(.system, system)]) + opening.filter { $0.speaker != .system } + prompt.dialogueTurns
        return conversation
    }
}

extension LabelGuesser {
    /// The rows that teach most together; each is chosen as if the ones before it had been asked about.
    fileprivate mutating func choose(_ count: Int, excluding closed: Set<Int>) -> [Int] {
        var chosen: [Int] = []
        while chosen.count < count, let row = mostInformativeRow(excluding: closed.union(chosen)) {
            learn(nil, of: row)
            chosen.append(row)
        }
        for _ in chosen { unlearn() }
        return chosen
    }
}

extension ImprovementRequest {
    /// Whether `teacher` answers rows, and writes no notes.
    package func asksTeacher(in environment: RunEnvironment) throws -> Bool {
        guard teacher != nil, means == .weights || means == .encoder else { return false }
        guard by == nil, let name = from ?? model, try environment.winner(named: name, prefersRuns: from != nil) == nil else { return true }
        return try environment.result(named: name, prefersRuns: from != nil)?.run?.manifest.hasNotes != true
    }

    /// The assignments for a model at an endpoint.
    fileprivate var backendSettings: [String] { settings.filter { SettingsChanges.key(of: $0).hasPrefix("backend.") } }

    /// The request without the options that only its teacher follows.
    var student: ImprovementRequest {
        var request = self
        request.teacher = nil
        request.calls = nil
        if model.map(ModelName.isRemote) != true { request.settings.removeAll(where: backendSettings.contains) }
        if by == .encoder {
            request.instruction = nil
            request.maximumTokens = nil
        }
        return request
    }
}
