public import ArgumentParser
public import Autodidact
import Composition
import LanguageModel
import Reports
import Systems

struct EvalCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "eval", abstract: "Measure a model on rows or problems that it was not trained on, or compare two.",
        discussion: "With --test FILE it reads every row, and answers as 'apply' does. With --task it reads the held-out rows "
            + "or problems, on which a run judges its updates. Rows that a model was trained on are never measured. "
            + "--set also takes the keys of a --solver.")

    @Option(help: "\(ModelName.help), or openai+http://HOST:PORT/v1#MODEL.")
    var model: String

    @Option(help: ArgumentHelp("Measure the model with this adapter, a directory in PEFT's format.", valueName: "dir"))
    var adapter: String?

    @Option(
        help: ArgumentHelp("Mix the adapter with its base by this weight: 0 is the base, 1 the adapter, more is stronger.", valueName: "w"))
    var guidance: Float?

    @Option(
        help: ArgumentHelp(
            "Measure the model with this file of notes in its prompts; --compare gets only their system message.", valueName: "file"))
    var notes: String?

    @OptionGroup var task: TaskOptions
    @OptionGroup var job: JobOptions
    @OptionGroup(title: HarnessOptions.title) var played: HarnessOptions
    @OptionGroup(title: TaskFormOptions.title) var form: TaskFormOptions

    @OptionGroup var programs: ProgramOptions

    @Option(
        name: .customLong("k"), help: "Samples of each problem. (default: \(EvaluationSettings().samplesPerProblem))",
        transform: WholeNumber.reader(1...CountLimits.samples))
    var samplesPerProblem: Int?

    @Option(
        help: "The number of rows or problems to measure. (default: \(EvaluationSettings().problems))",
        transform: WholeNumber.reader(1...CountLimits.items))
    var problems: Int?

    @Option(help: ArgumentHelp("Compare it with this model, on the same problems.", valueName: "model"))
    var compare: String?

    @Flag(
        help: ArgumentHelp(
            "Find the words of the prompts that count more than for --compare; local models only. "
                + "--problems is then \(EvalRequest.explainedProblems) by default."))
    var explain = false

    @Option(
        help: ArgumentHelp(
            "The most tokens of a response that --explain traces back. (default: \(WordShift.defaultTokens))", valueName: "n"),
        transform: WholeNumber.reader(1...CountLimits.samples))
    var explainTokens: Int?

    @Option(help: "Measure a test-time strategy, beside plain sampling with as many tokens.")
    var effort: Effort?

    @OptionGroup var solver: SolverOptions

    @Option(
        help: ArgumentHelp(
            "Test which changes to the prompt change accuracy or answers: a JSON file of factors. --k is then even, and 2 by default.",
            valueName: "file"))
    var vary: String?

    @Option(
        help: ArgumentHelp("Write the model's greedy responses and their verdicts to a new file, as JSON lines.", valueName: "file"))
    var responses: String?

    @Flag(help: "Add a field with the probability of each label to the lines of --responses.")
    var probabilities = false

    @Option(help: ArgumentHelp("\(ConversationHelp.text).", valueName: "format"))
    var conversation = ConversationFormat.automatic

    @OptionGroup var precision: PrecisionOptions

    @OptionGroup var elsewhere: ElsewhereOptions
    @OptionGroup var resumption: ResumptionOptions

    @OptionGroup(title: "Locations") var models: ModelsOptions
    @OptionGroup(title: "Locations") var store: StoreOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "This machine") var device: DeviceOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    private var request: EvalRequest {
        var request = EvalRequest(
            model: model, task: job.adding(to: task.own.request(task.task)), problems: problems, samplesPerProblem: samplesPerProblem)
        (request.levels, request.adapter, request.compare, request.responses) = (task.levels.numbers, adapter, compare, responses)
        (request.conversation, request.uses8BitWeights, request.precision) = (conversation, precision.uses8BitWeights, precision.products)
        request.uses8BitEncoders = precision.uses8BitEncoders
        (request.settings, request.resumes, request.isUnconfined) = (elsewhere.assignments, resumption.resume, programs.isUnconfined)
        (request.guidance, request.notes, request.task.harness) = (guidance, notes, played.harness)
        request.addsProbabilities = probabilities
        return request
    }

    private var noun: ProblemNoun { job.test != nil ? .testRow : task.task.map(TaskName.isFile) == true ? .row : .problem }

    func validate() throws {
        if effort != nil && solver.name != nil { throw ValidationError("--effort and --solver both choose a way of answering; give one") }
        let option = solver.name != nil ? "--solver" : effort.map { _ in "--effort" }
        if let option, vary != nil { throw ValidationError("--vary compares plain responses; leave \(option) out") }
        if explain, let other = vary == nil ? option : "--vary" {
            throw ValidationError("--explain compares the plain responses of two models; leave \(other) out")
        }
        if !explain && explainTokens != nil { throw ValidationError("--explain-tokens would have no effect without --explain") }
        do {
            if explain { try request.validateForExplanation(tokens: explainTokens) }
            if vary == nil { try request.validate(solvedBy: option) } else { try request.validateForFactors() }
        } catch {
            throw ValidationError(error.description)
        }
        try ConversationHelp.check(conversation)
    }

    func run() async throws {
        let console = output.console
        let environment = RunEnvironment(
            console, models: models, engine: engine, device: device, remote: elsewhere.remote, own: task.own, store: store)
        try await store.reportingIfUnused(in: environment) { try await measure(in: $0, console: console) }
    }

    private func measure(in environment: RunEnvironment, console: Console) async throws {
        var (request, named) = (request, SolverRequest?.none)
        (named, request.settings) = try solver.request(among: request.settings, hasAttempts: form.attempts.isGiven)
        request.settings += form.assignments(check: solver.attemptCheck)
        if let named {
            let store = named.critic == nil ? nil : try environment.openStore()
            try await request.run(solver: named, in: store, environment: environment) {
                try console.show($0, text: $0.text(noun: noun, color: console.color))
            }
        } else if let vary {
            try await request.run(varying: vary, environment: environment) {
                try console.show($0, text: $0.text(noun: noun, color: console.color))
            }
        } else if explain {
            let outcome = try await request.explain(tokens: explainTokens, environment: environment)
            try console.show(outcome, text: outcome.text(noun: noun, color: console.color))
        } else if let effort {
            try await request.run(effort: effort, environment: environment) {
                try console.show($0, text: $0.text(noun: noun, color: console.color))
            }
        } else {
            try await request.run(environment: environment) { try console.show($0, text: $0.text(noun: noun, color: console.color)) }
        }
    }
}

extension Effort: ExpressibleByArgument {}

extension EvalOutcome {
    /// The result as text.
    func text(noun: ProblemNoun, color: TerminalColor) -> String {
        let summaries: [EvalResultJSON] = [summary, comparison?.summary].compactMap(\.self)
        let winners: [String] = summaries.compactMap { entry in entry.winner.map { "\(shortName(entry.model)) answers with its \($0)." } }
        let layout = EvaluationText(task: summary.task, noun: noun, primaryMeasure: primaryMeasure)
        let model = EvaluationText.Model(summary, result: result)
        let figures =
            if let comparison {
                layout.text(
                    of: model, against: .init(comparison.summary, result: comparison.result), comparison: comparison.paired, color: color)
            } else {
                layout.text(of: model, color: color)
            }
        return winners.isEmpty ? figures : figures + "\n\n" + winners.joined(separator: "\n")
    }
}

extension EvaluationText.Model {
    fileprivate init(_ summary: EvalResultJSON, result: EvaluationResult) {
        self.init(name: summary.model, result: result, measures: summary.jobMeasures ?? [], isPredictor: summary.winner != nil)
    }
}

extension ExplainedOutcome {
    /// The result as text, with the twelve words whose importance changes most.
    func text(noun: ProblemNoun, color: TerminalColor) -> String {
        accuracy.text(noun: noun, color: color) + "\n\n" + explanation.keepingWords(12).text(color: color)
    }
}

extension EffortOutcome {
    /// The result as text.
    func text(noun: ProblemNoun, color: TerminalColor) -> String {
        func cells(_ name: String, _ accuracy: Estimate, _ tokens: Double) -> [String] {
            [name, Figures.percent(accuracy.value), Figures.interval(accuracy), Figures.count(tokens.rounded())]
        }
        let rivals = rivals.map { rival in
            let difference = Estimate(rival.difference.estimate, low: rival.difference.low, high: rival.difference.high)
            let verdict = PlainWords.verdict(pValue: rival.pValue, beside: difference)
            return cells(PlainWords.sentence(rival.name), rival.accuracy, rival.tokens)
                + ["\(Figures.signed(difference.value)) points \(Figures.interval(difference)), \(verdict)"]
        }
        let name = named?.slug ?? solver
        let columns = [
            TextColumn(noun.count(n)), TextColumn("right", isRightAligned: true), TextColumn(""),
            TextColumn("tokens", isRightAligned: true), TextColumn("\(name) against it"),
        ]
        var tables: [String] = [table(columns: columns, rows: [cells(name, accuracy, tokens)] + rivals, color: color)]
        if let measures = measuresText(of: name, noun: noun, color: color) { tables.insert(measures, at: primaryMeasure == nil ? 1 : 0) }
        let ways: String = tables.joined(separator: "\n\n")
        // Half of fewer answers calibrate nothing.
        let note = calibration.flatMap { $0.answers < 20 ? nil : $0 }.map { errors in
            "\n\nIts confidence is off by \(Figures.fixed(errors.raw * 100, 1)) points on average, and by "
                + "\(Figures.fixed(errors.calibrated * 100, 1)) once it is calibrated on other answers (\(errors.answers) in all)."
        }
        let prepared = named.flatMap { $0.preparationTokens > 0 ? $0.preparationTokens : nil }.map {
            "\n\nIts preparation took \(Figures.count(Double($0))) tokens more, once."
        }
        let chosen = named.map { "solver \($0.slug)" } ?? "effort \(effort.rawValue)"
        return "\(shortName(model)) on \(task), \(chosen): \(solver)\n\n" + ways + (note ?? "") + (prepared ?? "")
    }

    /// The table of the job's first measure; nil if it has none.
    private func measuresText(of name: String, noun: ProblemNoun, color: TerminalColor) -> String? {
        guard let own = jobMeasures?.first else { return nil }
        var rows: [[String]] = [[name, own.text, own.intervalText ?? ""]]
        for rival in rivals {
            guard let value = rival.jobMeasures?.first, let difference = value.differenceText, let pValue = value.pValue else { continue }
            let lead = "\(difference), \(PlainWords.verdict(pValue: pValue, beside: value.difference))"
            rows.append([PlainWords.sentence(rival.name), value.text, value.intervalText ?? "", lead])
        }
        let columns = [
            TextColumn(noun.count(n)), TextColumn(own.name, isRightAligned: true), TextColumn(""),
            TextColumn("\(name) against it"),
        ]
        return table(columns: columns, rows: rows, color: color)
    }
}
