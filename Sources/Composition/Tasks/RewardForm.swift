import Autodidact
import Foundation
import Sandbox
package import Systems
import TaskLibrary
import Texts

extension OpenedTask {
    /// The task with the named rewards of the settings, if there are any; `programs.prepare` tries their programs and judges.
    ///
    /// - Throws: `BadInput` with the reward's name if its verifier cannot be opened, or cannot read the rows.
    func rewarded(as settings: RewardSettings, programs: ProgramHost) throws -> OpenedTask {
        let stated = try StatedReward.all(in: settings)
        guard !stated.isEmpty else { return self }
        let rewards = try stated.map { reward in
            do {
                return NamedReward(
                    reward.name, by: try verifier(of: reward, programs: programs), weight: reward.weight, isRequired: reward.isRequired,
                    isProtected: reward.isProtected)
            } catch {
                throw reward.refusal("\(error)".replacing("--verifier ", with: "verifier "))
            }
        }
        return OpenedTask(family: RewardedTask(family, rewards: rewards), file: file)
    }

    /// The verifier of a reward; nil for the task's own.
    private func verifier(of reward: StatedReward, programs: ProgramHost) throws -> (any Verifier)? {
        if reward.isOwn { return nil }
        if let brevity = try BrevityVerifier(named: reward.verifier) { return brevity }
        let words = [StatedReward.own, BrevityVerifier.name]
        if VerifierName(reward.verifier) == nil, let meant = nearestName(to: reward.verifier, among: words) {
            throw BadInput("there is no verifier '\(reward.verifier.shown)'; did you mean '\(meant)'?")
        }
        let name = try VerifierName(word: reward.verifier), rubric = try TaskRequest(rubric: reward.rubric).readRubric()
        if name.description == file?.verifier && rubric?.text == file?.rubric?.text {
            throw BadInput("this is the task's own verifier, which would count twice; write \(reward.name)=\(StatedReward.own)")
        }
        let row = try programs.verifier(name, rubric: rubric), verifier: ReferencedVerifier
        switch row.card.judge {
        case .program:
            let isJudged = file.flatMap { JudgeRowVerifier.model(in: $0.verifier) } != nil
            let whole = try wholeRows()
            verifier = ReferencedVerifier(row.reading { whole }.verifier) {
                isJudged ? JudgeReference($0.reference)?.answer ?? "" : $0.reference
            }
        case .model:
            // A rubric states the whole criterion, and a right answer beside it would turn the question into one of correctness.
            verifier = ReferencedVerifier(row.verifier) { [rows] in
                JudgeReference(answer: rubric == nil ? rows.knownTurns(for: $0).last : nil).text
            }
        case .rules:
            guard row is RegexVerifier, let (_, pattern) = name.description.firstMatch(of: /(?s):(.+)/)?.output else {
                return try reading(rowsWith: row)
            }
            return ReferencedVerifier(row.verifier) { _ in String(pattern) }
        }
        programs.willPrepare { _ in try await tryOut(verifier, of: reward, notify: programs.environment.notify) }
        return verifier
    }

    /// The row of each problem with all its columns; none for a built-in task.
    private func wholeRows() throws -> [Problem.ID: String] {
        if let task = rows as? JobTask { return task.wholeRows }
        guard let file, let own = rows as? JSONLTask, file.harness == nil, FileManager.default.fileExists(atPath: file.path) else {
            return [:]
        }
        let fields = RowFields(prompt: file.promptField, answer: file.answerField)
        return JSONLTask.wholeRows(of: own.problems, in: try RowFile(try unchangedBytes(of: file), named: own.file, fields: fields))
    }

    private func unchangedBytes(of file: TaskFile) throws -> [UInt8] {
        let bytes = try Self.bytes(of: file.path)
        guard ContentHash.hexadecimal(of: bytes) == file.contentHash else {
            throw BadInput("'\(file.path.shown)' has changed since the task was read; run the command again")
        }
        return bytes
    }

    /// A verifier with the references that it reads in the task's file, as it would with `--verifier`.
    private func reading(rowsWith verifier: any RowVerifier) throws -> ReferencedVerifier {
        guard let file, let own = rows as? JSONLTask else {
            let lack = rows is JobTask ? "is read as a job, such as for --test" : "has none"
            throw BadInput(
                "verifier \(verifier.name) reads the rows of a plain task file, and '\(family.card.slug)' \(lack); choose task, brevity, "
                    + "regex:PATTERN, judge:MODEL, python:FILE or a program")
        }
        let bytes = try unchangedBytes(of: file)
        func read(answer: String?) throws(TaskFileError) -> JSONLTask {
            let fields = RowFields(
                prompt: file.promptField, answer: answer, setup: file.setupField, choices: file.choicesField, level: file.levelField)
            return try JSONLTask(bytes, file: own.file, fields: fields, verifier: verifier)
        }
        // A row's answer is that of the task's own verifier, so a field that only this verifier reads comes first.
        let field = ["regex": "pattern", "json-schema": "schema", "sql": "query", "python-tests": "tests"][verifier.name]
        let other: JSONLTask
        do { other = try read(answer: field ?? file.answerField) } catch {
            guard case .missing = error.fault, field != nil, error.others + 1 >= own.problems.count else { throw error }
            other = try read(answer: file.answerField)
        }
        let byLine = Dictionary(other.problems.map { ($0.line, $0.problem.reference) }, uniquingKeysWith: { first, _ in first })
        if let lost = own.problems.first(where: { byLine[$0.line] == nil }) {
            throw BadInput("\(own.place(of: lost.line)): verifier \(verifier.name) cannot use this row; correct it, or leave it out")
        }
        let references = Dictionary(own.problems.map { ($0.problem.id, byLine[$0.line]) }, uniquingKeysWith: { first, _ in first })
        return ReferencedVerifier(other.verifier) { references[$0.id] ?? nil }
    }

    /// Asks a program or a judge about a blank response, so that a broken one is found before the work.
    private func tryOut(_ verifier: ReferencedVerifier, of reward: StatedReward, notify: @escaping @Sendable (String) -> Void) async throws
    {
        guard let problem = family.searchedProblems(levels: []).first(where: { _ in true }).flatMap(verifier.referenced) else { return }
        let fault: String? = await FirstVerdict.awaited(tell: notify) {
            if let program = verifier.verifier as? CommandVerifier { return await program.fault(on: "", for: problem) }
            let verdict = await verifier.verifier.verdict(on: "", for: problem)
            return verdict.reward == nil ? verdict.feedback : nil
        }
        try Task.checkCancellation()
        if let fault { throw reward.refusal("no verdict on a blank response: \(fault); fix its verifier, or choose another") }
    }
}

extension RewardSettings {
    /// The assignments that the options stand for, with absolute paths, so that a run can be resumed from any folder.
    package static func assignments(named: [String], protected: [String], optional: [String], rubrics: [String]) -> [String] {
        func anchored(_ text: String, _ change: (String) -> String) -> String {
            StatedReward.parts(of: text, around: "=").map { "\($0)=\(change($1))" } ?? text
        }
        func absolute(_ path: String) -> String { URL(fileURLWithPath: path).standardizedFileURL.path }
        let named = named.map { text in
            anchored(text) { verifier in
                if VerifierName(verifier)?.kind == CommandRowVerifier.self { return ProgramName(verifier).anchored }
                guard let model = JudgeRowVerifier.model(in: verifier), FileManager.default.fileExists(atPath: model) else {
                    return verifier
                }
                return JudgeRowVerifier.mark + absolute(model)
            }
        }
        let lists = [
            ("named", named), ("protected", protected.isEmpty ? [] : RewardSettings().protected + protected), ("optional", optional),
            ("rubrics", rubrics.map { anchored($0, absolute) }),
        ]
        return lists.filter { !$1.isEmpty }.map { "rewards.\($0)=\(JSONNode.array($1.map(JSONNode.string)).text)" }
    }
}

extension StatedReward {
    fileprivate func refusal(_ fault: String) -> BadInput { BadInput("--reward \(name): \(fault)") }

    /// The verifiers of the named rewards that assignments state.
    fileprivate static func verifiers(among assignments: [String]) throws -> [String] {
        let form = try TaskForm(among: assignments.filter { SettingsChanges.key(of: $0) == "rewards.named" })
        return try all(in: form.rewards).map(\.verifier)
    }

    /// Whether one of them is a user's program.
    static func hasProgram(among assignments: [String]) throws -> Bool {
        try verifiers(among: assignments).contains { VerifierName($0)?.kind.card.judge == .program }
    }
}

extension BrevityVerifier {
    /// The verifier `brevity` or `brevity:N`; nil for other names.
    fileprivate init?(named name: String) throws(BadInput) {
        guard name == Self.name || name.hasPrefix(Self.name + ":") else { return nil }
        let limit = Int(name.dropFirst(Self.name.count + 1))
        guard name == Self.name || (1...1_000_000).contains(limit ?? 0) else {
            throw BadInput("the limit in '\(name.shown)' must be a number of characters from 1 up to 1000000, as in brevity:200")
        }
        self.init(limit: limit)
    }
}

/// A verifier that judges a task's problems by references of its own.
private struct ReferencedVerifier: Verifier {
    let verifier: any Verifier
    private let reference: @Sendable (Problem) -> String?

    init(_ verifier: any Verifier, reference: @escaping @Sendable (Problem) -> String?) {
        (self.verifier, self.reference) = (verifier, reference)
    }

    var version: String { verifier.version }

    func verdict(on response: String, for problem: Problem) async -> Verdict {
        guard let own = referenced(problem) else { return .unscorable(reason: "problem \(problem.id) is not a row of the task's file") }
        return await verifier.verdict(on: response, for: own)
    }

    func confirm() throws(VerifierError) { try verifier.confirm() }

    func referenced(_ problem: Problem) -> Problem? {
        reference(problem).map {
            Problem(
                id: problem.id, task: problem.task, prompt: problem.prompt, conversation: problem.conversation, reference: $0,
                level: problem.level, split: problem.split)
        }
    }
}

extension RunEnvironment {
    /// Downloads the judges of a verifier and of the named rewards that assignments state, if they are models of the hub.
    func fetchJudges(of verifier: String?, rewardsAmong assignments: [String]) async throws {
        for name in [verifier] + (try StatedReward.verifiers(among: assignments)) { try await fetchJudge(of: name) }
    }
}
