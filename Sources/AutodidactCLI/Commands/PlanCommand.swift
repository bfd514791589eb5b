import ArgumentParser
import Autodidact
import Backends
import Composition
import LanguageModel
import Remote
import Reports
import RunStore
import Texts

struct PlanCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan", abstract: "Say what a run would do and cost, with all its settings.",
        discussion: """
            The time is estimated from a few seconds of work on this machine as it is now, whatever the size of the model. Nothing is \
            stored.
            """)

    @OptionGroup(title: "The run") var options: RunOptions
    @OptionGroup(title: "Where things are") var models: ModelsOptions
    @OptionGroup(title: "Where things are") var store: StoreOptions
    @OptionGroup(title: "This machine") var engine: EngineOptions
    @OptionGroup(title: "Output") var output: OutputOptions

    mutating func run() async throws {
        let (console, options, models, engine) = (output.console, options, models, engine)
        let request = options.request
        if request.parentRun == nil, !store.repeated.isEmpty { throw BadInput("--store would have no effect without --from") }
        let parent = try request.parentRun.map { [store] in try ParentRun($0, in: try store.openExisting()) }
        let plan = try await Interruption.shared.stopping {
            console.note("stopping")
        } perform: {
            let environment = try await options.own.environment(models, engine, console: console)
            return try await ProgramHost.with(options.programs.confinement, in: environment) { programs in
                let vote = try request.vote()
                if let note = vote?.note { console.note(note) }
                let asked = try request.composed(programs: programs, task: vote?.draft(), parent: parent?.manifest)
                let modelName = try parent?.model(requested: request.model, on: try models.shelf()) ?? request.model
                let shelf = try await models.shelf(with: modelName, console: console)
                let name = try ModelName(modelName ?? RunRequest.defaultModel, on: shelf)
                _ = try options.remote.key(for: [name])
                try asked.check(name)
                /// For a model that the plan does not ask: one that is large, or elsewhere.
                func tellOfRefusals() async throws {
                    if asked.settings.conversation == ConversationFormat.plain.name { return }
                    let guarded = try await request.protectingRefusals(in: asked, taught: [], programs: programs) { true }
                    let added = guarded.settings.retention
                    if added.tasks == asked.settings.retention.tasks { return }
                    console.note(
                        "note: if this is a chat model that refuses harmful requests, the run also protects that; to plan for it, add "
                            + "--set retention.tasks=\(added.tasks.joined(separator: ",")) retention.problems=\(added.problems)")
                }
                guard case .here(let place) = name else {
                    try await tellOfRefusals()
                    if let note = asked.fileNote { console.note(note) }
                    return try RunPlan(asked, trainedAt: name, vote: vote, tell: console.note)
                }
                let model = try OpenedModel(toTry: place, weights: asked.settings.weightUse)
                let policy = try model.policy(engine.cores, of: asked.settings)
                try asked.check(policy)
                if asked.task.judgePlace == .endpoint {
                    try await tellOfRefusals()
                    if let note = asked.fileNote { console.note(note) }
                    return RunPlan(asked, model: model.name, taught: model.taughtTasks, cost: nil)
                }
                try await programs.prepare(judging: asked.task)
                let conversation = policy.conversation.format
                let composed = try await request.protectingRefusals(in: asked, taught: model.taughtTasks, programs: programs) {
                    if !model.isStandIn { return try await policy.refusesHarm(askedAs: conversation.name, tell: console.note) }
                    if conversation != .plain { try await tellOfRefusals() }
                    return false
                }.resolved(conversation: conversation.name)
                if let note = composed.fileNote { console.note(note) }
                let speed = try await SpeedProbe(model, as: policy, for: composed, cores: engine.cores, clock: SystemClock())
                return RunPlan(
                    composed, model: model.name, taught: model.taughtTasks,
                    cost: RunCost(composed, policy: policy, speed: speed, vote: vote))
            }
        }
        try console.show(plan, text: plan.text(width: console.width, color: console.color))
    }
}

/// What `autodidact plan` says.
struct RunPlan: Encodable {
    let recipe: String
    let task: String
    let model: String
    /// Absent where a judge computes elsewhere: to try it would cost there.
    let cost: RunCost?
    /// Why no cost is stated; absent where one is.
    let costUnknown: String?
    let settings: [ComposedRun.SettingLine]
    /// The keys of those that would have no effect on this run whatever they are; people are not shown them.
    let withoutEffect: [String]
    /// The file of the task and its problems by split; absent for a task of the catalogue.
    let file: File?
    /// What was read of the user's preferences; absent where none were given.
    let preferences: PreferenceFindings?
    /// Why nothing is audited though the settings ask for it; absent where something is, or nothing is to be.
    let audit: String?
    /// What speaks against the run; absent where nothing is known to.
    let note: String?

    /// A task from a file.
    struct File: Encodable {
        let path: String
        let verifier: String
        /// Absent where the answers are to be found by vote: the file of these is not there yet.
        let contentHash: String?
        let problems: [String: Int]
    }

    /// - Parameter place: Where the model computes that the run trains.
    init(_ run: ComposedRun, model: String, taught: [String], cost: RunCost?, at place: BackendSettings.Place = .here) {
        (recipe, task) = (run.card.slug, run.family.card.slug)
        (self.model, self.cost) = (model, cost)
        costUnknown = cost == nil ? "not estimated: the judge computes elsewhere, and trying it would cost there" : nil
        let lines = run.lines.filter { $0.key != "levels" || run.family.card.levels.count > 1 }
        settings = lines
        withoutEffect = lines.filter { $0.isDefault && Self.isIdle($0, in: run, at: place) }.map(\.key)
        preferences = run.preferences.map { PreferenceFindings($0.content, path: $0.file.path) }
        audit = run.settings.audit.absence(for: run.family)
        note = run.advice(model: model, taught: taught)
        file = run.taskFile.map { file in
            File(
                path: file.path, verifier: file.verifier, contentHash: cost?.vote == nil ? file.contentHash : nil,
                problems: Dictionary(
                    uniqueKeysWithValues: Split.allCases.map {
                        ($0.rawValue, run.task.count($0, levels: run.settings.levels) ?? 0)
                    }))
        }
    }

    /// Whether a setting would have no effect while others are as they are.
    private static func isIdle(_ line: ComposedRun.SettingLine, in run: ComposedRun, at place: BackendSettings.Place) -> Bool {
        let parts = line.key.split(separator: ".").map(String.init), settings = run.settings
        guard parts.count == 2 else { return line.key == "maximumTokens" && run.taskFile == nil }
        switch parts[0] {
        case "adapter": return place == .service || !settings.adapter.isUsed && parts[1] != "rank"
        case "audit":
            if settings.audit.absence(for: run.family) != nil { return parts[1] != "judge" }
            return settings.audit.share == 0 && parts[1] != "share"
        case "recipe": return run.recipe.givenPreferences != nil && ["samplesPerProblem", "temperature"].contains(parts[1])
        case "retention": return settings.retention.tasks.isEmpty && parts[1] != "tasks"
        case "backend":
            // Their help begins with the place that they are for.
            if line.help.hasPrefix("service:") { return place != .service }
            if line.help.hasPrefix("endpoint:") { return run.task.judgePlace != .endpoint }
            return place == .here && run.task.judgePlace != .endpoint
        default: return false
        }
    }

    /// What is in the task's file, for people.
    private var fileRows: [[String]] {
        guard let file else { return [] }
        let splits = Split.allCases.map { "\(file.problems[$0.rawValue] ?? 0) \($0.rawValue)" }
        return [["file", file.path], ["problems", splits.joined(separator: ", ") + ", verifier \(file.verifier)"]]
    }

    /// A count in three digits with its noun.
    private static func count(_ number: Int, _ noun: String) -> String { "\(Figures.count(number)) \(plural(noun, number))" }

    private func samples(_ cost: RunCost) -> String {
        let number = Figures.count(cost.samples)
        // Those of a file are asked again and again.
        let own = file?.problems[Split.train.rawValue] ?? .max
        return (cost.searchedSamples > 0 ? "at most \(number), found by searches," : number)
            + " on \(Self.count(cost.problems, "training problem"))"
            + (own < cost.problems ? ", drawn from \(own)" : "")
            + (cost.turnsPerEpisode > 1 ? ", of at most \(cost.turnsPerEpisode) turns" : "")
    }

    /// What is sampled outside rollouts.
    private func continuationRows(_ cost: RunCost) -> [[String]] {
        var rows: [[String]] = []
        if cost.continuations > 0 {
            rows.append(["more samples", "at most \(Figures.count(cost.continuations)) of a turn or less, by searches and steps"])
        }
        if cost.writtenScores > 0 { rows.append(["written scores", "at most \(Figures.count(cost.writtenScores)), by judges"]) }
        return rows
    }

    /// What references and judges read.
    private func scoringRows(_ cost: RunCost) -> [[String]] {
        let parts = [("references", cost.referenceSequences), ("judges", cost.probeSequences)].filter { $0.1 > 0 }
        guard !parts.isEmpty else { return [] }
        return [["scoring", "at most " + parts.map { "\(Self.count($0.1, "sequence")) by \($0.0)" }.joined(separator: ", ")]]
    }

    private func criticRows(_ cost: RunCost) -> [[String]] {
        guard cost.criticSequences > 0 else { return [] }
        return [["critics", "at most \(Self.count(cost.criticSequences, "sequence")) in \(Self.count(cost.criticSteps, "step"))"]]
    }

    private func tokens(_ cost: RunCost) -> String {
        let bound = cost.continuations > 0 || cost.writtenScores > 0 || cost.service != nil ? "at most" : "about"
        return "\(bound) \(Figures.count(cost.tokensSampled)) sampled, at most \(Figures.count(cost.tokensTrained)) trained"
            + (cost.tokensScored > 0 ? ", at most \(Figures.count(cost.tokensScored)) scored" : "")
    }

    /// What the run takes of this machine, or of a service, whose time and memory nobody has tried.
    private static func placeRows(_ cost: RunCost) -> [[String]] {
        var rows: [[String]] = []
        if let service = cost.service {
            // Each of a search's rounds waits for the one before.
            let bound = cost.continuations > 0 ? "more than" : "about"
            let moved = Figures.megabytes(service.megabytes)
            let waits = Figures.seconds(Double(service.roundTrips) / 10)
            rows += [
                ["requests", "about \(Figures.count(service.requests)) to the service, at most \(moved) with their answers"],
                ["round trips", "\(bound) \(Figures.count(service.roundTrips)) one after the other: \(waits) where each takes 100 ms"],
                ["memory, time", "those of the service; not estimated, and nothing was asked there"],
            ]
        }
        if let megabytes = cost.megabytes { rows.append(["memory", "about \(Figures.megabytes(megabytes))"]) }
        if let seconds = cost.seconds {
            let parts = [
                ("sample", seconds.sample), ("verify", seconds.verify), ("train", seconds.train), ("evaluate", seconds.evaluate),
                ("write", seconds.write),
            ]
            rows.append([
                "time",
                "about \(Figures.seconds(seconds.total)) on this machine as busy as it is now: "
                    + parts.map { "\($0.0) \(Figures.seconds($0.1))" }.joined(separator: " · "),
            ])
            rows.append([
                "",
                "from \(Figures.seconds(seconds.least)), where responses are short or teach little, to \(Figures.seconds(seconds.most))",
            ])
        }
        return rows
    }

    /// What the run does and costs.
    private func rows(_ cost: RunCost) -> [[String]] {
        var rows = [["generations", "\(cost.generations)"], ["samples", samples(cost)]] + continuationRows(cost)
        if let vote = cost.vote {
            let work = "\(Self.count(vote.samples, "sample")) on \(Self.count(vote.prompts, "prompt"))"
            rows.insert(["vote", "first \(work), to find the answers; prompts without a majority are left out"], at: 0)
        }
        let isUnsealed = settings.contains { $0.key == "evaluation.sealedProblems" && $0.value == "0" }
        let problems = isUnsealed ? "held-out problems, which the gate chooses on; no final test" : "held-out and sealed problems"
        rows.append(["evaluation", "\(Self.count(cost.evaluationSamples, "sample")) on \(problems)"])
        rows += scoringRows(cost)
        rows.append([
            "training", "at most \(Self.count(cost.sequencesTrained, "sequence")) in \(Self.count(cost.optimizerSteps, "step"))",
        ])
        rows += criticRows(cost)
        if let audit { rows.append(["audit", audit]) }
        rows.append(["tokens", tokens(cost)])
        return rows + Self.placeRows(cost)
    }

    /// The plan for people: what is changed from the defaults is marked.
    func text(width: Int?, color: TerminalColor) -> String {
        let unknown = costUnknown.map { [["cost", $0]] } ?? []
        let facts = [["run", "\(recipe) on \(task) with \(model)"]] + fileRows + (preferences?.rows ?? []) + (cost.map(rows) ?? unknown)
        let list = table(
            columns: [TextColumn("setting"), TextColumn("value", isRightAligned: true), TextColumn(""), TextColumn("")],
            rows: settings.filter { !withoutEffect.contains($0.key) }.map {
                [
                    $0.key, $0.value.isEmpty ? "–" : $0.key == "instruction" ? $0.value.shown : $0.value, $0.isDefault ? "" : "changed",
                    $0.help,
                ]
            }, width: width,
            color: color)
        let rest =
            withoutEffect.isEmpty ? "" : "\n\n\(counted(withoutEffect.count, "more setting")) would have no effect here; --json has them"
        return table(columns: [TextColumn(""), TextColumn("")], rows: facts, width: width, color: color) + "\n\n" + list + rest
            + (note.map { "\n\nnote: " + $0 } ?? "")
    }
}

extension RunPlan {
    /// The plan of a run whose model is trained at a service, of which nothing is tried: it would cost there.
    ///
    /// - Parameter tell: Gets a line where the tokenizer is not on this machine, which a run needs.
    init(_ run: ComposedRun, trainedAt model: ModelName, vote: TaskVote?, tell: (String) -> Void) throws {
        guard case .service(let address) = model else { throw BadInput("model '\(model.name)' cannot be trained where it is") }
        let text: LocalText?
        do {
            text = try LocalText.read(for: address, conversation: run.settings.conversation, settings: run.backend)
                .instructed(run.settings.instruction)
        } catch let error as BadInput {
            tell("note: a run will be refused: \(error); until then each byte of a prompt is counted as a token")
            text = nil
        }
        let resolved = try text.map { try run.resolved(conversation: $0.conversationName) } ?? run
        self.init(resolved, model: model.name, taught: [], cost: RunCost(resolved, atServiceWith: text, vote: vote), at: .service)
    }
}
