import ArgumentParser
import Autodidact
import Composition
import LanguageModel
import Remote
import Reports
import TaskLibrary
import Texts

struct VoteCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "vote", abstract: "Label a file of prompts without answers by a model's majority vote.",
        discussion: """
            Each prompt is answered several times; the answer that most responses give becomes the row's, if enough agree. The new file is \
            a task for 'autodidact run'. If the rows have answers already, leave --output out: it then reports how often the majority is \
            right.

            Responses without an answer count against the agreement, and a tie gives no label. Labelled rows keep their fields and gain \
            'answer', 'agreement', 'voters' (responses that state an answer) and 'voted_by'; the others are left out and counted. Equal \
            calls give equal files on one machine. Ctrl-C writes nothing. If backend.tokenBudget runs out, the finished rows are written, \
            and the command for the rest is printed.
            """)

    @Argument(help: "A file of prompts: JSON lines, JSON, CSV or Parquet.") var file: String

    @Option(
        help: ArgumentHelp(
            "How answers are extracted from responses and compared: \(AnswerRule.allCases.map(\.rawValue).joined(separator: ", ")).",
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

    @OptionGroup(title: "Locations") var models: ModelsOptions
    @OptionGroup(title: "Locations") var store: StoreOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var printing: OutputOptions

    func validate() throws {
        do { try VoteRequest.validate(samples: samples, agreement: agreement, maximumTokens: maximumTokens) } catch {
            throw ValidationError(error.description)
        }
        try ConversationHelp.check(conversation)
    }

    mutating func run() async throws {
        let console = printing.console
        var request = VoteRequest(file: file, rule: try AnswerRule(voting: by, option: "--by"), model: model, output: output)
        (request.samples, request.agreement, request.maximumTokens, request.fields) = (samples, agreement, maximumTokens, rows.fields())
        (request.conversation, request.settings, request.resumes) = (conversation, elsewhere.assignments, resumption.resume)
        var outcome = try await request.run(
            environment: RunEnvironment(console, models: models, engine: engine, remote: elsewhere.remote, store: store))
        if let output { outcome.next = next(output, promptField: rows.prompt ?? outcome.recognisedColumn) }
        try console.show(outcome, text: outcome.text(color: console.color))
    }

    /// The command that trains on the labels; a model at an endpoint cannot be trained, so `DIR` takes its place.
    private func next(_ output: String, promptField: String?) -> String {
        var learner = " --model DIR"
        if model?.hasPrefix(OpenAIAddress.prefix) != true {
            let settings = elsewhere.assignments.map { " " + $0.shellWord }.joined()
            learner =
                CommandPlaces.option("--model", model) + CommandPlaces.option("--api-key-file", elsewhere.remote.keyFile)
                + CommandPlaces.option("--conversation", conversation == ConversationFormat.automatic ? nil : conversation)
                + (settings.isEmpty ? "" : " --set" + settings)
        }
        let fields = [("--prompt-field", promptField), ("--choices-field", rows.choices), ("--level-field", rows.level)]
        return "autodidact run grpo --task \(output.shellWord) --verifier \(by)"
            + fields.map { CommandPlaces.option($0.0, $0.1) }.joined()
            + CommandPlaces.option("--maximum-tokens", maximumTokens.map(String.init)) + learner + models.repeated
    }
}

extension VoteOutcome {
    /// The result as text.
    func text(color: TerminalColor) -> String {
        let isKnown = agreement.contains { $0.known > 0 }
        let bands = zip(agreement, ["all", "75 % or more", "50 % or more", "25 % or more", "less"])
        let rows = bands.map { band, name in
            [name, "\(band.rows)"] + (isKnown ? [band.known == 0 ? "–" : Figures.percent(Double(band.right) / Double(band.known))] : [])
        }
        let columns = ["agreement", "prompts"] + (isKnown ? ["right"] : [])
        let distribution = table(
            columns: columns.enumerated().map { TextColumn($0.element, isRightAligned: $0.offset > 0) },
            rows: rows + [["no answer", "\(unanswered)"]], color: color)
        var facts = [["labels", "\(labelled) of \(prompts), on which \(Figures.percent(leastAgreement)) of the samples agree"]]
        if tied > 0 { facts.append(["ties", "\(counted(tied, "prompt")) without a label: two answers have as many votes"]) }
        if let accuracy { facts.append(["right", "\(Figures.percent(accuracy.value)) \(Figures.interval(accuracy)) of these labels"]) }
        if let output { facts.append(["file", output]) }
        if let next { facts.append(["next", next + (next.contains(" DIR") ? "; DIR is the model that is to learn" : "")]) }
        return "\(model) voted on \(counted(prompts, "prompt")) of \(file), \(counted(samples, "sample")) each\n\n" + distribution + "\n\n"
            + table(columns: [TextColumn(""), TextColumn("")], rows: facts, color: color)
    }
}
