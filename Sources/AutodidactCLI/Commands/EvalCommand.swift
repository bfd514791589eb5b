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

struct EvalCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "eval", abstract: "Measure a model on held-out problems, or compare two.",
        discussion: "The problems are the same for all models: those that the gate of a run reads.")

    @Option(help: "\(ModelName.help), or openai+http://HOST:PORT/v1#MODEL.")
    var model: String

    @Option(help: ArgumentHelp("Measure the model with this adapter, a directory of PEFT's.", valueName: "dir"))
    var adapter: String?

    @OptionGroup var task: TaskOptions

    @OptionGroup var programs: ProgramOptions

    @Option(
        name: .customLong("k"), help: "Samples of each problem. (default: \(EvaluationSettings().samplesPerProblem))",
        transform: WholeNumber.reader(1...CountLimits.samples))
    var samplesPerProblem: Int?

    @Option(
        help: "Held-out problems. (default: \(EvaluationSettings().problems))", transform: WholeNumber.reader(1...CountLimits.items))
    var problems: Int?

    @Option(help: ArgumentHelp("Compare it with this model, on the same problems.", valueName: "model"))
    var compare: String?

    @Option(help: "Measure a way of answering, beside plain responses that take as many tokens.")
    var effort: Effort?

    @Option(
        help: ArgumentHelp("Write the model's greedy responses and their verdicts to a new file, as JSON lines.", valueName: "file"))
    var responses: String?

    @Option(help: ArgumentHelp("\(ConversationHelp.text).", valueName: "format"))
    var conversation = ConversationFormat.automatic

    @OptionGroup var precision: PrecisionOptions

    @OptionGroup var elsewhere: ElsewhereOptions
    @OptionGroup var resumption: ResumptionOptions

    @OptionGroup(title: "Where things are") var models: ModelsOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    func validate() throws {
        try WholeNumber.check([("k", samplesPerProblem, 1...CountLimits.samples), ("problems", problems, 1...CountLimits.items)])
        try ConversationHelp.check(conversation)
        guard effort != nil else { return }
        if samplesPerProblem != nil {
            throw ValidationError("--k would have no effect with --effort: as many samples are drawn as the same tokens buy")
        }
        if compare != nil { throw ValidationError("--compare would have no effect with --effort; measure the models one by one") }
        if responses != nil { throw ValidationError("--responses would have no effect with --effort; measure the model without one too") }
    }

    mutating func run() async throws {
        let console = output.console
        let environment = try await task.own.environment(models, engine, console: console)
        try await ProgramHost.with(programs.confinement, in: environment) { try await evaluate(programs: $0) }
    }

    /// Measures what was asked for, with its programs in `programs`.
    private func evaluate(programs: ProgramHost) async throws {
        let (asked, room) = roomElsewhere
        let listing = try responses.map { path throws(BadInput) in try OutputPath.newFile(path, for: "--responses") }
        let (console, opened) = (output.console, try asked.opened(programs: programs))
        let (family, levels) = (opened.family, asked.levels.numbers)
        try opened.checkHeldOut(levels: levels)
        if effort != nil, family.card.maximumTurns > 1 {
            throw BadInput("--effort is for tasks of one answer, and '\(family.card.slug)' takes several turns")
        }
        let usual = EvaluationSettings()
        let settings = EvaluationSettings(
            problems: problems ?? usual.problems, samplesPerProblem: samplesPerProblem ?? usual.samplesPerProblem)
        let shelf = try await models.shelf(with: model, compare, console: console)
        let names = try [model, compare].compactMap(\.self).map { name throws(BadInput) in try ModelName(name, on: shelf) }
        let backend = try elsewhere.settings(for: names, judge: opened.judgePlace)
        let file = try resumption.answerFile(of: task.task, by: names, console: console)
        let measured = try await measured(names, on: shelf, backend: backend, keeping: file?.answers, host: programs)
        for policy in measured { try opened.checkPrompts(for: policy.policy, levels: levels) }
        try await programs.prepare(judging: opened, backend: backend)
        if let note = opened.note { console.note(note) }
        if let effort {
            try await evaluate(effort, of: measured[0], on: opened, problems: settings.problems, maximumTokens: room, keeping: file)
            return
        }
        let first = measured[0].policy
        let measurements: [AccuracyMeasurement]
        do {
            measurements = try await Interruption.shared.stopping {
                console.note("stopping")
            } perform: {
                var (measurements, settings) = ([AccuracyMeasurement](), settings)
                for policy in measured {
                    let measurement = try await measure(
                        policy, on: family, levels: levels, settings: settings, maximumTokens: room, console: console)
                    if let note = measurement.note { console.note(note) }
                    if let failure = measurement.failure, measured.count > 1 { throw failure }
                    measurements.append(measurement)
                    // Two models are compared on the same problems.
                    settings.problems = measurement.result.outcomes.count
                }
                return measurements
            }
        } catch {
            file?.tellWhatIsKept(after: error, console)
            throw error
        }
        if let listing { try World.system.disk.writeAtomically(Data(measurements[0].listing.utf8), to: listing) }
        let task = family.card.slug
        let count = measurements.map(\.result.outcomes.count).min() ?? 0
        let leftOut = measurements.reduce(0) { $0 + $1.leftOut }
        let results = measurements.map { $0.result.outcomes.count > count ? $0.result.restricted(toFirst: count) : $0.result }
        tell(of: count + leftOut, on: task)
        let votedBy = opened.file?.votedBy
        func json(_ place: Int) -> EvalResultJSON {
            EvalResultJSON(
                model: measured[place].policy.name, task: task, result: results[place], leftOut: leftOut, votedBy: votedBy,
                notes: measurements[place].conditions + measurements[place].notes)
        }
        guard let second = measured.dropFirst().first?.policy else {
            try console.show(json(0), text: evaluationText(model: first.name, task: task, result: results[0], color: console.color))
            if let failure = measurements[0].failure {
                file?.tellWhatIsKept(after: failure, console)
                throw failure
            }
            try file?.remove()
            return
        }
        let comparison = try PairedComparison.between(incumbent: results[1], candidate: results[0])
        try console.show(
            ComparedEvaluation(
                result: json(0), compare: json(1), comparison: comparison, hasGreedy: results.allSatisfy(\.hasGreedy)),
            text: comparisonText(
                task: task, incumbent: (second.name, results[1]), candidate: (first.name, results[0]), comparison: comparison,
                color: console.color))
        try file?.remove()
    }
}

extension EvalCommand {
    /// Measures a way of answering.
    private func evaluate(
        _ effort: Effort, of measured: MeasuredPolicy, on opened: OpenedTask, problems: Int, maximumTokens: Int?, keeping file: AnswerFile?
    ) async throws {
        let (console, levels) = (output.console, task.levels.numbers)
        do {
            let (outcome, failure) = try await Interruption.shared.stopping {
                console.note("stopping")
            } perform: {
                try await effortOutcome(
                    of: effort, for: measured, on: opened, levels: levels, problems: problems, maximumTokens: maximumTokens,
                    console: console)
            }
            tell(of: outcome.problems, on: opened.family.card.slug)
            try console.show(outcome, text: outcome.text(color: console.color))
            if let failure { throw failure }
            try file?.remove()
        } catch {
            file?.tellWhatIsKept(after: error, console)
            throw error
        }
    }

    /// Says so where a task has fewer problems than were asked for.
    private func tell(of count: Int, on task: String) {
        guard let problems, count < problems else { return }
        let place = self.task.levels.numbers.isEmpty ? "" : " on these levels"
        output.console.note("note: '\(task)' has only \(counted(count, "held-out problem"))\(place), not \(problems)")
    }

    /// The task without a limit of tokens that is not its own, and that limit.
    ///
    /// A model at an endpoint may think before it answers, for which a task that comes with Autodidact leaves no room.
    private var roomElsewhere: (task: TaskOptions, room: Int?) {
        let areElsewhere = [model, compare].compactMap(\.self).allSatisfy { $0.hasPrefix(OpenAIAddress.prefix) }
        guard areElsewhere, !TaskName.isFile(task.task) else { return (task, nil) }
        var task = task
        let room = task.own.maximumTokens
        task.own.maximumTokens = nil
        return (task, room)
    }

    /// The policies that were named, opened.
    private func measured(
        _ names: [ModelName], on shelf: ModelShelf, backend: BackendSettings, keeping answers: KeptAnswers?, host: ProgramHost
    ) async throws -> [MeasuredPolicy] {
        let keys = try elsewhere.remote.keys(for: names)
        var measured: [MeasuredPolicy] = []
        for (place, name) in names.enumerated() {
            var policy = try await MeasuredPolicy(
                name, on: shelf, cores: engine.cores, conversation: conversation, adapter: place == 0 ? adapter : nil,
                weights: precision.use, key: keys[place], settings: backend, host: host)
            if let answers { policy.keep(answers) }
            measured.append(policy)
        }
        return measured
    }
}

/// One policy on the held-out problems, with a live display where stderr is a terminal.
private func measure(
    _ measured: MeasuredPolicy, on family: any TaskFamily, levels: [Int], settings: EvaluationSettings, maximumTokens: Int?,
    console: Console
) async throws -> AccuracyMeasurement {
    let clock = SystemClock()
    let view = RunView(
        title: "\(shortName(measured.policy.name)) on \(family.card.slug)", style: console.redraws ? .live : .lines, console: console,
        clock: clock)
    defer { view.close() }
    return try await evaluation(
        of: measured, on: family, levels: levels, settings: settings, maximumTokens: maximumTokens, clock: clock, events: view.receive)
}

/// What was measured of a policy.
struct AccuracyMeasurement: Sendable {
    let result: EvaluationResult
    /// The most probable response to each problem; none where an endpoint has no temperature.
    let greedy: [Episode]
    /// The problems behind those of the result that were to be measured too, before the budget of tokens was spent or the endpoint failed.
    let leftOut: Int
    /// What the endpoint does not take, as was told when that was found out.
    let conditions: [String]
    /// What else there is to know of the result, and what to do, each as a sentence.
    let notes: [String]
    /// Why problems were left out, where that was not planned.
    let failure: OpenAIError?

    /// The notes as lines for people; nil where there is none.
    var note: String? { notes.isEmpty ? nil : notes.map { "note: " + $0 }.joined(separator: "\n") }

    /// The greedy responses as rows of the form `kto`, which say besides why a response is wrong.
    var listing: String {
        greedy.map { episode in
            let verdict = episode.verdict
            var row: [String: JSONNode] = ["prompt": .string(episode.problem.prompt), "completion": .string(episode.response)]
            row["label"] = verdict.reward == nil ? .null : .bool(verdict.isCorrect)
            if !verdict.feedback.isEmpty { row["feedback"] = .string(verdict.feedback) }
            return JSONNode.object(row).text + "\n"
        }.joined()
    }
}

/// A policy on a task's held-out problems.
///
/// - Parameter maximumTokens: The most tokens of a response; as many as the task says where nil.
func evaluation(
    of measured: MeasuredPolicy, on family: any TaskFamily, levels: [Int], settings: EvaluationSettings, maximumTokens: Int? = nil,
    clock: any WorldClock, events: @escaping @Sendable (LoopEvent) -> Void = { _ in }
) async throws -> AccuracyMeasurement {
    try settings.validate(prefix: "")
    let room = maximumTokens ?? family.card.maximumResponseTokens
    let evaluator = Evaluator(
        family: family, levels: levels, settings: settings, maximumTokens: room + 1, meter: PhaseMeter(clock: clock), events: events)
    let problems = try evaluator.problems(.heldOut)
    let end = EarlyEnd()
    let evaluation = try await evaluator.evaluate(
        measured.policy, on: problems, split: .heldOut, weightsHash: measured.weightsHash, isGrowing: measured.budget == nil,
        endingWhere: measured.endpoint == nil ? nil : end.isPlanned)
    let (result, total) = (evaluation.result, problems.count)
    let count = result.outcomes.count
    var notes: [String] = []
    if count < total {
        let spent = end.failure == nil ? measured.budget?.note(measured: count, of: total) : nil
        notes.append(spent ?? "the result is that of the first \(count) of \(counted(total, "problem"))")
    }
    if let reason = evaluation.unanswered.min(by: { $0.key < $1.key })?.value {
        notes.append("\(evaluation.unanswered.count) of \(counted(count, "problem")) got no response, one because \(reason.shown)")
    }
    let takesLimit = family is JSONLTask || measured.endpoint != nil
    if let advice = Advice.cutOff(result, at: room, takesLimit: takesLimit) { notes.append(advice) }
    if let example = Advice.wrongExample(result, evaluation.greedy, of: family) { notes.append(example) }
    return AccuracyMeasurement(
        result: result, greedy: evaluation.greedy, leftOut: total - count,
        conditions: measured.endpoint?.losses.map { "the endpoint \($0)" } ?? [], notes: notes,
        failure: end.failure)
}

/// What ends an evaluation at an endpoint before its end, so that what was measured until then counts.
final class EarlyEnd: Sendable {
    private let state = Mutex<OpenAIError?>(nil)

    /// The failure that did; nil where it was a budget, or nothing.
    var failure: OpenAIError? { state.withLock { $0 } }

    /// Whether an error is such an end.
    @Sendable func isPlanned(_ error: any Error) -> Bool {
        guard let error = error as? OpenAIError else { return false }
        if !EvaluationBudget.isSpent(error) { state.withLock { $0 = error } }
        return true
    }
}

extension EvaluationResult {
    /// The outcomes of the first problems; tokens and unscorable verdicts are known only in all, and stay.
    func restricted(toFirst count: Int) -> EvaluationResult {
        EvaluationResult(
            split: split, samplesPerProblem: samplesPerProblem, temperature: temperature, weightsHash: weightsHash,
            outcomes: Array(outcomes.prefix(count)), tokens: tokens, meanTokens: meanTokens, unscorable: unscorable,
            cutOff: cutOff)
    }
}

/// What `autodidact eval --compare --json` prints: the fields of `--model`, those of the other under `compare`, and how
/// much better the first is.
struct ComparedEvaluation: Encodable {
    let result: EvalResultJSON
    let compare: EvalResultJSON
    let comparison: PairedComparison
    /// Whether both gave greedy responses, which alone can be won and lost.
    let hasGreedy: Bool

    private enum CodingKeys: String, CodingKey {
        case compare, difference, pValue, won, lost, mcNemar
    }

    func encode(to encoder: any Encoder) throws {
        try result.encode(to: encoder)
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(compare, forKey: .compare)
        try container.encode(RunResultJSON.Difference(comparison), forKey: .difference)
        try container.encode(comparison.pValue, forKey: .pValue)
        guard hasGreedy else { return }
        try container.encode(comparison.won, forKey: .won)
        try container.encode(comparison.lost, forKey: .lost)
        try container.encode(comparison.mcNemarP, forKey: .mcNemar)
    }
}

/// How long the texts of a file are.
struct LengthDistribution: Encodable, Equatable {
    /// `tokens`, or `bytes` where no model counts tokens.
    let unit: String
    let count: Int
    let least: Int
    let median: Int
    /// Nine of ten are not longer.
    let ninetieth: Int
    let most: Int

    /// The distribution of these lengths, each quantile one that occurs; nil where there is none.
    init?(_ lengths: [Int], unit: String) {
        guard let least = lengths.min(), let most = lengths.max() else { return nil }
        let sorted = lengths.sorted()
        (self.unit, self.least, self.most, count) = (unit, least, most, lengths.count)
        func quantile(_ tenths: Int) -> Int { sorted[max(0, (sorted.count * tenths + 9) / 10 - 1)] }
        (median, ninetieth) = (quantile(5), quantile(9))
    }

    /// For people.
    var text: String { "\(least) to \(most) \(unit), half up to \(median), nine of ten up to \(ninetieth)" }
}
