import ArgumentParser
import Autodidact
import Composition
import Foundation
import LanguageModel
import Remote
import Reports
import RunStore
import Synchronization
import TaskLibrary
import Texts

struct VoteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "vote", abstract: "Label a file of prompts without answers by a model's majority vote.",
        discussion: """
            Each prompt is answered several times; the answer that most responses give becomes the row's, where enough agree. The new file \
            is a task for 'autodidact run'. Where rows have answers already, leave --output out: then it says how often the majority is \
            right.
            """)

    @Argument(help: "A file of prompts: JSON lines, JSON, CSV or Parquet.") var file: String

    @Option(
        help: ArgumentHelp(
            "How an answer is read in a response, and compared: \(AnswerRule.allCases.map(\.rawValue).joined(separator: ", ")).",
            valueName: "rule"))
    var by: String

    @Option(help: "\(ModelName.help), or openai+http://HOST:PORT/v1#MODEL. (default: \(RunRequest.defaultModel))")
    var model: String?

    @Option(help: ArgumentHelp("Write the rows that have a label into this new file.", valueName: "file"))
    var output: String?

    @Option(
        help: "Responses to each prompt. (default: \(TaskVote.defaultSamples))", transform: WholeNumber.reader(1...CountLimits.samples))
    var samples = TaskVote.defaultSamples

    @Option(help: ArgumentHelp("The least share of the responses that makes an answer a label, from 0 to 1.", valueName: "share"))
    var agreement = TaskVote.defaultAgreement

    @Option(
        name: .customLong("maximum-tokens"),
        help: ArgumentHelp("Most tokens of a response. (default: \(JSONLTask.defaultMaximumTokens))", valueName: "n"),
        transform: WholeNumber.reader(1...CountLimits.repetitions))
    var maximumTokens: Int?

    @OptionGroup var rows: RowFieldOptions

    @Option(help: ArgumentHelp("\(ConversationHelp.text).", valueName: "format"))
    var conversation = ConversationFormat.automatic

    @OptionGroup var elsewhere: ElsewhereOptions
    @OptionGroup var resumption: ResumptionOptions

    @OptionGroup(title: "Where things are") var models: ModelsOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var printing: OutputOptions

    func validate() throws {
        try WholeNumber.check([
            ("samples", samples, 1...CountLimits.samples), ("maximum-tokens", maximumTokens, 1...CountLimits.repetitions),
        ])
        guard 0...1 ~= agreement else { throw ValidationError("--agreement is \(agreement); allowed: from 0 up to 1") }
        try ConversationHelp.check(conversation)
    }

    mutating func run() async throws {
        let console = printing.console
        try await ProgramHost.with(in: RunEnvironment(console)) { try await run(host: $0, console: console) }
    }

    private func run(host: ProgramHost, console: Console) async throws {
        let destination = try output.map { path throws(BadInput) in try OutputPath.newFile(path, for: "--output") }
        if let output, !output.hasSuffix(".jsonl"), !output.contains("/") {
            throw BadInput("--output: '\(output)' would hold JSON lines; let its name end in .jsonl")
        }
        let fields = rows.fields()
        let vote = try TaskVote(
            file, rule: AnswerRule(voting: by, option: "--by"), fields: fields, samples: samples, agreement: agreement,
            maximumTokens: maximumTokens)
        if destination != nil { try vote.checkIsUnanswered() }
        let shelf = try await models.shelf(with: model, console: console)
        let name = try ModelName(model ?? RunRequest.defaultModel, on: shelf)
        let answers = try resumption.answerFile(of: "vote \(file)", by: [name], console: console)
        var measured = try await MeasuredPolicy(
            name, on: shelf, cores: engine.cores, conversation: conversation, key: try elsewhere.remote.key(for: [name]),
            settings: try elsewhere.settings(for: [name]), host: host)
        if let answers { measured.keep(answers.answers) }
        try vote.draft().with(maximumTokens: vote.vote.maximumTokens).checkPrompts(for: measured.policy, levels: [])
        if let note = vote.note { console.note(note) }
        let (voter, budget) = (measured.policy, measured.budget)
        var outcome: VoteOutcome
        do {
            outcome = try await Interruption.shared.stopping {
                console.note("stopping")
            } perform: {
                try await vote.outcome(by: voter, within: budget, environment: host.environment)
            }
        } catch {
            answers?.tellWhatIsKept(after: error, console)
            throw error
        }
        if let destination, let output {
            guard outcome.labelled > 0 else { throw WorkFailed(outcome.nothing) }
            try World.system.disk.writeAtomically(Data(outcome.content), to: destination)
            (outcome.output, outcome.next) = (output, next(output, model: name))
        }
        try answers?.remove()
        try console.show(outcome, text: outcome.text(color: console.color))
    }

    /// The command that trains on the labels; a model that does not learn where it is leaves its place to another.
    private func next(_ output: String, model name: ModelName) -> String {
        var learner = " --model DIR"
        if name.place != .endpoint {
            let settings = elsewhere.assignments.map { " " + $0.shellWord }.joined()
            learner =
                CommandPlaces.option("--model", model) + CommandPlaces.option("--api-key-file", elsewhere.remote.keyFile)
                + CommandPlaces.option("--conversation", conversation == ConversationFormat.automatic ? nil : conversation)
                + (settings.isEmpty ? "" : " --set" + settings)
        }
        let fields = [("--prompt-field", rows.prompt), ("--choices-field", rows.choices), ("--level-field", rows.level)]
        return "autodidact run grpo --task \(output.shellWord) --verifier \(by)"
            + fields.map { CommandPlaces.option($0.0, $0.1) }.joined()
            + CommandPlaces.option("--maximum-tokens", maximumTokens.map(String.init)) + learner + models.repeated
    }
}

/// What models at endpoints have answered in work that has not ended: it was paid for, and need not be asked again.
///
/// The file lies in the user's cache, is made with the first answer, and is removed when there is a result.
struct AnswerFile: Sendable {
    /// What is known, and where what comes is kept.
    let answers: KeptAnswers
    /// How many an earlier one has left that is not gone on with; they stay there until there is a result.
    let forsaken: Int
    private let writer: Writer

    /// The file of an evaluation of these models on a task; what an earlier one has left is read where it is gone on with.
    ///
    /// - Throws: Foundation's error where the cache cannot be used.
    init(of models: [String], on task: String, isResumed: Bool, caches: URL? = nil) throws {
        let caches = try caches ?? FileManager.default.url(for: .cachesDirectory, in: .userDomainMask, appropriateFor: nil, create: false)
        let name = ContentHash.hexadecimal(of: (models + [task]).joined(separator: "\n")).prefix(16)
        let url = caches.appendingPathComponent("autodidact/answers/\(name).jsonl")
        let writer = Writer(url)
        let isThere = FileManager.default.fileExists(atPath: url.path)
        let lines = isThere ? try String(contentsOf: url, encoding: .utf8).split(separator: "\n") : []
        (self.writer, answers) = (writer, KeptAnswers(isResumed ? lines : [], write: writer.write))
        forsaken = isResumed ? 0 : lines.count
    }

    /// Removes the file: the work is done.
    func remove() throws { try writer.remove() }

    /// Says how to go on after what ended the work; nothing where nothing was answered, or a budget was spent as it was meant to be.
    func tellWhatIsKept(after error: any Error, _ console: Console) {
        guard answers.count > 0, !EvaluationBudget.isSpent(error) else { return }
        let kept = counted(answers.count, "answer") + " of the endpoint"
        console.note(
            writer.failure.map { "warning: \(kept) could not be kept: \($0)" }
                ?? "note: kept \(kept); the same command with --resume goes on from there")
    }

    private final class Writer: Sendable {
        private struct State {
            var file: AppendedFile?
            var failure: String?
        }

        private let url: URL
        private let state = Mutex(State())

        init(_ url: URL) { self.url = url }

        /// Why nothing is written any more; nil where all was.
        var failure: String? { state.withLock { $0.failure } }

        @Sendable func write(_ line: String) {
            state.withLock { state in
                guard state.failure == nil else { return }
                do {
                    if state.file == nil {
                        // Nobody else need know what a model has said.
                        try FileManager.default.createDirectory(
                            at: url.deletingLastPathComponent(), withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
                        state.file = try AppendedFile(url.path)
                    }
                    // The last line of a process that was killed may have no end.
                    try state.file?.append(Data(("\n" + line).utf8))
                } catch {
                    state.failure = "\(error)"
                }
            }
        }

        func remove() throws {
            if FileManager.default.fileExists(atPath: url.path) { try FileManager.default.removeItem(at: url) }
        }
    }
}
