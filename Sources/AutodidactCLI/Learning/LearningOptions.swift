import ArgumentParser
import Autodidact
import Composition
import RunStore
import Systems
import TaskLibrary

/// Whether and how a served model learns from its use.
struct LearningOptions: ParsableArguments {
    @Flag(
        name: .customLong("learn"),
        help: "Keep answers and feedback, remember what is right, and train on it in the background; see docs/LEARNING.md.")
    var isOn = false

    @Option(
        help: ArgumentHelp(
            "Judge answers by this task, and test what was learned on it: one of 'autodidact tasks', or a file. (default: what people said)"
        ))
    var task: String?

    @OptionGroup var own: OwnTaskOptions

    @OptionGroup var programs: ProgramOptions

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "Tasks that learning must not make the model forget, such as arithmetic or countdown:1. (default: those of its card)",
            valueName: "task[:level]"))
    var retain: [String] = []

    @Option(
        name: .customLong("learn-after"),
        help: ArgumentHelp("New lessons after which a run learns from all. (default: \(Self.lessons))", valueName: "lessons"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var after: Int?

    @Option(
        name: .customLong("learn-from"),
        help: ArgumentHelp(
            "The newest lessons that a run learns from; older needs are forgotten. (default: \(Self.window))", valueName: "lessons"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var window: Int?

    @Flag(name: .customLong("no-memory"), help: "Do not show the model answers to questions alike.")
    var isWithoutMemory = false

    @Option(
        name: .customLong("learn-set"), parsing: .upToNextOption,
        help: ArgumentHelp("Change a setting of the runs that learn, as --set does for 'run \(FromUse.card.slug)'.", valueName: "key=value")
    )
    var assignments: [String] = []

    private static let lessons = 64, window = 2000, retainedProblems = 80

    func validate() throws {
        try WholeNumber.check([("learn-after", after, 1...CountLimits.items), ("learn-from", window, 1...CountLimits.items)])
    }

    /// Refuses what only learning reads where nothing is to be learned.
    func check() throws(BadInput) {
        let given = [
            ("--task", task != nil), ("--retain", !retain.isEmpty), ("--learn-after", after != nil), ("--learn-from", window != nil),
            ("--no-memory", isWithoutMemory), ("--learn-set", !assignments.isEmpty),
            ("--unsafe-exec", programs.isUnconfined),
        ]
        if !isOn, let option = given.first(where: \.1)?.0 ?? own.firstGiven {
            throw BadInput("\(option) would have no effect without --learn")
        }
        if assignments.contains(where: { SettingsChanges.key(of: $0) == "instruction" }) {
            throw BadInput("--learn-set instruction would not apply to the served model; serve a run that has the instruction")
        }
        if isOn && task == nil, let option = own.firstGiven { throw BadInput("\(option) would have no effect without --task") }
    }

    /// What runs that learn are asked for, beside model and lessons.
    ///
    /// - Parameter taught: What the card of the served model says that it can do. Of other models nothing is known.
    func plan(models: ModelsOptions, engine: EngineOptions, conversation: String?, instruction: String?, taught: [String]) -> Learner.Plan {
        var (settings, places) = (["generations=1"], [String]())
        if let folder = models.folder { places += ["--models", folder] }
        if let count = engine.count { places += ["--cores", "\(count)"] }
        if let file = own.judgeKeyFile { places += ["--judge-key-file", file] }
        if let conversation { settings.append("conversation=\(conversation)") }
        if let instruction { settings.append("instruction=\(instruction)") }
        let retained = retain.isEmpty ? taught.filter { $0 != task }.flatMap(RunRequest.protecting) : retain
        if !retained.isEmpty { settings.append("retention.tasks=" + retained.joined(separator: ",")) }
        settings += assignments
        func assign(_ key: String, _ value: Int) {
            if !assignments.contains(where: { $0.hasPrefix(key) }) { settings.append("\(key)=\(value)") }
        }
        // Lessons that are the task themselves hold out few problems, so each is asked as often as in other runs.
        if task == nil { assign("evaluation.samplesPerProblem", EvaluationSettings().samplesPerProblem) }
        // Every round tests all of them, twice.
        if !retained.isEmpty { assign("retention.problems", Self.retainedProblems) }
        let request = RunRequest(
            recipe: FromUse.card.slug, task: own.request(task), settings: settings, isUnconfined: task != nil && programs.isUnconfined)
        return Learner.Plan(
            request: request, places: places, lessons: after ?? Self.lessons,
            window: window ?? Self.window)
    }
}

extension Learner.Plan {
    private static let fewestLessons = 150

    /// The request of a round, with a gate that is stricter the more candidates it has refused since the last promotion.
    ///
    /// Every round can promote a candidate that is no better. The user's error level is spent over the rounds as a run spends it over its
    /// generations, so the chance of that stays below the level however many rounds there are.
    func request(seed: UInt64, refusals: Int) throws -> RunRequest {
        let key = "gate.confidence"
        let own = request.settings.filter { SettingsChanges.key(of: $0) == key }
        let confidence = try SettingsChanges(assignments: own).applied(to: SettingsTree(defaults: RunSettings())).resolved().gate.confidence
        let looks = Double(1 + refusals)
        var round = request
        round.settings = ["seed=\(seed)"] + request.settings
        if refusals > 0 {
            round.settings.removeAll(where: own.contains)
            round.settings.append("\(key)=\(1 - (1 - confidence) / (looks * looks))")
        }
        return round
    }

    /// Refuses what the runs would refuse: else it would be known only once people have said enough.
    ///
    /// - Parameter opened: The task that the gate decides by; nil where the lessons are the task.
    func check(for opened: OpenedTask?, programs: ProgramHost) throws {
        if opened == nil && window < Self.fewestLessons {
            throw BadInput(
                "--learn-from is \(window): without --task a tenth of the lessons tests the rest, so take \(Self.fewestLessons) or more")
        }
        let lessons = (0..<300).map {
            UseReport.Lesson(question: "question \($0)", right: "answer \($0)", wrong: nil, certainty: 1, people: 1, time: 0)
        }
        let (preferences, rows) = LessonFiles.contents(of: lessons)
        let standIn = try JSONLTask([UInt8](rows), file: "lessons", verifier: AnswerVerifier(.stated))
        _ = try request(seed: 1, refusals: 0).composed(
            programs: programs, task: opened ?? OpenedTask(standIn, path: "lessons", fields: RowFields()),
            preferences: OpenedPreferences(try PreferenceFile([UInt8](preferences), named: "lessons"), path: "lessons"))
    }
}
