public import Autodidact
import Foundation
package import Remote
import RunStore
public import TaskLibrary
import Texts

/// A task, named as `--task` names it: a built-in task, or a file of problems with its verifier.
///
/// ```swift
/// let problems = try await TaskRequest("sums.jsonl", verifier: "number").withFamily { family in
///     var stream = family.problems(.train, levels: [], key: SeedTree(root: 1))
///     return stream.next(3)
/// }
/// print(problems.map(\.prompt))
/// ```
public struct TaskRequest: Sendable, Hashable, Codable {
    /// A task of the catalogue, or the path of a file; nil for the default task.
    public var name: String?
    /// The verifier of a task file, as `--verifier` names it; nil to choose it from the rows.
    public var verifier: String?
    /// The fields that hold the parts of a row.
    public var fields: RowFields
    /// The path of a rubric, for a model that judges.
    public var rubric: String?
    /// The most tokens of a response to a task file; nil for the default.
    public var maximumTokens: Int?
    /// The user's agent, environment or tools, in which the rows of a task file are played; nil to judge one response to each.
    public var harness: Harness?
    /// The path of a file whose rows take the place of the sealed split; an evaluation reads all of them.
    public var test: String?
    /// The path of the SQLite file that queries run on; it is only read.
    public var database: String?
    /// The kind of job; nil recognises it from the rows.
    ///
    /// With this, `test` or `database`, and if the rows imply no verifier, the file is read and split as `improve` does.
    public var kind: JobKind?

    /// A task by name or path; all other parameters are for task files.
    public init(
        _ name: String? = nil, verifier: String? = nil, fields: RowFields = RowFields(), rubric: String? = nil, maximumTokens: Int? = nil
    ) {
        (self.name, self.verifier, self.fields, self.rubric, self.maximumTokens) = (name, verifier, fields, rubric, maximumTokens)
    }

    /// Opens the task, and stops the sandbox, verifier processes and judge connections that it needs when `work` ends.
    ///
    /// - Parameter isUnconfined: Whether programs that a model writes run without a sandbox.
    /// - Throws: `BadInput`, `UnknownTask` or `TaskFileError` for a task that cannot be used; `SandboxError`; the error of `work`.
    public func withFamily<Result>(
        isUnconfined: Bool = false, environment: RunEnvironment = RunEnvironment(), _ work: (any TaskFamily) async throws -> Result
    ) async throws -> Result {
        try checkRanges([tokenLimit])
        try await environment.fetchJudge(of: verifier)
        return try await ProgramHost.with(isUnconfined ? .none : .sandbox, in: environment) { programs in
            let task = try await programs.task(self).with(maximumTokens: maximumTokens ?? 0)
            try await programs.prepare(judging: task)
            if let note = task.note { environment.notify(note) }
            return try await work(task.family)
        }
    }
}

extension TaskRequest {
    /// The first option that only a file could use; nil if none was given.
    package func firstGiven(judgeKeyFile: String?) -> String? {
        [
            ("--verifier", verifier != nil), ("--prompt-field", fields.prompt != nil), ("--answer-field", fields.answer != nil),
            ("--choices-field", fields.choices != nil), ("--level-field", fields.level != nil), ("--setup-field", fields.setup != nil),
            ("--rubric", rubric != nil), ("--judge-key-file", judgeKeyFile != nil),
            ("--maximum-tokens", maximumTokens != nil),
            (harness?.option ?? "", harness != nil),
        ].first { $0.1 }?.0 ?? jobOption
    }

    /// The first given option with which a file is always read as a job.
    var jobOption: String? { test != nil ? "--test" : database != nil ? "--database" : kind != nil ? "--kind" : nil }

    /// The first given option with which a file cannot be read as a job.
    var tableOption: String? {
        [("--choices-field", fields.choices), ("--level-field", fields.level), ("--setup-field", fields.setup)].first { $0.1 != nil }?.0
    }

    /// The rule of `vote:RULE`, by which a vote labels the file before a run; nil for other verifiers.
    ///
    /// - Throws: `BadInput` if there is no such rule.
    package var votingRule: AnswerRule? {
        get throws(BadInput) {
            guard let verifier, verifier.hasPrefix(AnswerRule.voteMark) else { return nil }
            return try AnswerRule(voting: String(verifier.dropFirst(AnswerRule.voteMark.count)), option: "--verifier \(verifier)")
        }
    }

    /// The verifier that was named; nil if none was.
    ///
    /// - Throws: `BadInput` if no verifier has that name, or a field is named that it does not read; `CommandVerifierError`.
    package func rowVerifier(programs: ProgramHost) throws -> (any RowVerifier)? {
        let name = try verifier.map(VerifierName.init(word:))
        if name?.kind != SQLVerifier.self && fields.setup != nil {
            throw BadInput("--setup-field would have no effect: it is for verifier sql")
        }
        try checkJudge(name?.description, keyFile: programs.environment.judgeKeyFile)
        guard let name else { return nil }
        if let instead = name.kind.insteadOfAnswers(in: name.description), fields.answer != nil {
            throw BadInput("--answer-field would have no effect: verifier \(name) \(instead)")
        }
        return try programs.verifier(name, rubric: readRubric())
    }

    /// The limit on a response's tokens with its range, for `checkRanges`.
    package var tokenLimit: (name: String, number: Int?, range: ClosedRange<Int>) {
        ("maximum-tokens", maximumTokens, 1...CountLimits.repetitions)
    }

    private static let mostRubricBytes = 1 << 16

    /// The backend of the judge model; nil if none is named.
    package var judgePlace: BackendSettings.Place? { verifier.flatMap(JudgeRowVerifier.place) }

    /// Whether the judge is a local model; a misspelt judge counts too, and is reported when it is opened.
    package var judgesHere: Bool {
        guard let verifier else { return false }
        return (verifier + ":" == JudgeRowVerifier.mark || verifier.hasPrefix(JudgeRowVerifier.mark)) && judgePlace != .endpoint
    }

    /// The rubric in the file that was named; nil if none was.
    package func readRubric() throws(BadInput) -> TaskRubric? {
        guard let rubric else { return nil }
        let text = try InputFile(rubric, kind: "rubric").text(most: Self.mostRubricBytes).withoutOuterSpace
        guard !text.isEmpty else {
            throw BadInput("the rubric '\(rubric)' is empty; write there what makes a response correct")
        }
        return TaskRubric(path: URL(fileURLWithPath: rubric).standardizedFileURL.path, text: text)
    }

    /// Refuses options that need a judge, or a remote judge, if there is none.
    package func checkJudge(_ verifier: String?, keyFile: String?) throws(BadInput) {
        let place = verifier.flatMap(JudgeRowVerifier.place)
        if rubric != nil && place == nil { throw BadInput("--rubric would have no effect: it is for verifier judge:MODEL") }
        if keyFile != nil && place != .endpoint {
            throw BadInput("--judge-key-file would have no effect: it is for verifier judge:openai+http://…#MODEL")
        }
    }

    /// Refuses a rubric that differs from the one that a resumed run was created with.
    package func checkRubric(of manifest: RunManifest, judgeKeyFile: String?) throws(BadInput) {
        try checkJudge(manifest.taskFile?.verifier, keyFile: judgeKeyFile)
        // Earlier releases stored a rubric with its byte order mark and its line ends.
        let stored = manifest.taskFile?.rubric?.text.withoutByteOrderMark.withoutOuterSpace.replacing("\r\n", with: "\n")
        guard let given = try readRubric(), given.text != stored else { return }
        throw BadInput(
            "run \(manifest.runID) was created with another rubric than '\(given.path)' holds; --resume cannot change it: leave --rubric "
                + "out, or start a new run")
    }
}

extension JSONLTask {
    /// Refuses a common rubric if every row overrides it.
    package func checkRubric() throws(BadInput) {
        if isRubricUnread { throw BadInput("--rubric would have no effect: each row of \(file) has a rubric of its own") }
    }
}

extension JudgeRowVerifier {
    /// The backend of the judge model in a verifier's name; nil if the name has none.
    package static func place(in name: String) -> BackendSettings.Place? {
        guard let model = model(in: name) else { return nil }
        return !ModelName.isRemote(model) ? .here : model.hasPrefix(OpenAIAddress.prefix) ? .endpoint : .service
    }
}

extension AnswerRule {
    /// The prefix of a verifier whose answers are found by vote.
    package static let voteMark = "vote:"

    /// The voting rule of that name; `option` is the argument that messages quote.
    ///
    /// - Throws: `BadInput` if no rule has that name.
    package init(voting word: String, option: String) throws(BadInput) {
        guard let rule = AnswerRule(rawValue: word) else {
            let names = AnswerRule.allCases.map(\.rawValue).joined(separator: ", ")
            throw BadInput("\(option): answers are voted on by one of \(names), not by '\(word.shown)'")
        }
        self = rule
    }
}

extension ProgramName {
    /// The name with an absolute path, so that a run can be resumed from any folder.
    var anchored: String {
        var name = self
        name.path = URL(fileURLWithPath: path).standardizedFileURL.path
        return name.description
    }
}

extension VerifierName {
    /// The verifier that an argument names; an executable's path is made absolute.
    ///
    /// - Throws: `BadInput` with the closest match if there is no such verifier.
    package init(word: String) throws(BadInput) {
        if word.hasPrefix(AnswerRule.voteMark), !word.contains("/") {
            let rule = try AnswerRule(voting: String(word.dropFirst(AnswerRule.voteMark.count)), option: "--verifier \(word)")
            throw BadInput(
                "--verifier \(word) is for new runs, which let their model vote first; here the answers must be there: find them with "
                    + "'autodidact vote FILE --by \(rule.rawValue) --output voted.jsonl', then name voted.jsonl and "
                    + "--verifier \(rule.rawValue)"
            )
        }
        guard let name = VerifierName(word) else {
            if !word.contains("/") && FileManager.default.fileExists(atPath: word) {
                throw BadInput(
                    "there is no verifier '\(word)' for tasks from files; did you mean './\(word)'? (an executable is named by a path "
                        + "with a slash)")
            }
            if word + ":" == JudgeRowVerifier.mark || word == JudgeRowVerifier.mark {
                throw BadInput(
                    "verifier judge needs a model that judges; write judge:MODEL, such as judge:seedling, judge:DIR or "
                        + "judge:openai+http://HOST:PORT/v1#MODEL")
            }
            let remedy =
                nearestName(to: word, among: Self.words).map { "; did you mean '\($0)'?" }
                ?? "; there are \(Self.words.joined(separator: ", ")), regex:PATTERN, judge:MODEL, python:FILE[:FUNCTION], "
                + "and executables by a path with a slash"
            throw BadInput("there is no verifier '\(word)' for tasks from files" + remedy)
        }
        self = name.kind == CommandRowVerifier.self ? Self(command: ProgramName(word).anchored) : name
    }

    /// The name for a manifest; that of a judge pins the exact model.
    func recorded(in environment: RunEnvironment) throws -> String {
        guard let model = JudgeRowVerifier.model(in: description) else { return description }
        return JudgeRowVerifier.mark + (try environment.resolveFetched(model).exactName)
    }
}
