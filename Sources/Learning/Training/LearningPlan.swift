import Autodidact
import Composition
import Foundation
import RunStore
import Systems
import TaskLibrary

/// The run that each round of learning starts, and the lessons that it waits for.
struct LearningPlan: Sendable {
    /// A run without its model, lessons and seed.
    ///
    /// If it names no task, the lessons are the task.
    var request: RunRequest
    /// The number of new lessons that start a round.
    var lessons: Int
    /// The number of the newest lessons that a round trains on.
    var window: Int
    var runner: LearningRequest.Runner

    private static let fewestLessons = 150, retainedProblems = 80

    /// - Parameter taught: The tasks that the card of the served model lists.
    init(_ learning: LearningRequest, conversation: String?, instruction: String?, taught: [String]) {
        let task = learning.task.name
        var settings = ["generations=1"]
        if let conversation { settings.append("conversation=\(conversation)") }
        if let instruction { settings.append("instruction=\(instruction)") }
        let retained = learning.retain.isEmpty ? taught.filter { $0 != task }.flatMap(RunRequest.protecting) : learning.retain
        if !retained.isEmpty { settings.append("retention.tasks=" + retained.joined(separator: ",")) }
        settings += learning.settings
        func assign(_ key: String, _ value: Int) {
            if !learning.settings.contains(where: { $0.hasPrefix(key) }) { settings.append("\(key)=\(value)") }
        }
        // Few lessons are held out, so each is sampled as often as the problems of other runs.
        if task == nil { assign("evaluation.samplesPerProblem", EvaluationSettings().samplesPerProblem) }
        // Every round evaluates all retained tasks twice.
        if !retained.isEmpty { assign("retention.problems", Self.retainedProblems) }
        request = RunRequest(
            recipe: FromUse.card.slug, task: learning.task, settings: settings, isUnconfined: task != nil && learning.isUnconfined)
        (lessons, window, runner) = (learning.lessonsPerRound, learning.window, learning.runner)
    }

    /// Whether no task is rehearsed and tested beside the lessons' own.
    var protectsNothing: Bool { !request.settings.contains { SettingsChanges.key(of: $0) == "retention.tasks" } }

    /// Returns the request of a round.
    ///
    /// It divides the gate's α by k² for the k-th attempt since the last promotion.
    ///
    /// Every round can promote a candidate that is no better. The user's α is spent over the rounds as a run spends it over its
    /// generations, so the chance of a false promotion stays below α for any number of rounds.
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

    /// Throws the errors that the runs would throw, so that they appear at the start and not after the first lessons.
    ///
    /// - Parameter opened: The task that the gate tests on; nil if the lessons are the task.
    func check(for opened: OpenedTask?, programs: ProgramHost) throws {
        if opened == nil && window < Self.fewestLessons {
            throw BadInput(
                "--learn-from is \(window): without --task a tenth of the lessons tests the rest, so take \(Self.fewestLessons) or more")
        }
        let lessons = (0..<300).map {
            ConversationLesson(AskedConversation([ConversationTurn(.user, "question \($0)")]), answer: "answer \($0)", certainty: 1)
        }
        let (preferences, rows) = try LessonFiles.contents(of: lessons)
        let standIn = try JSONLTask([UInt8](rows), file: "lessons", verifier: AnswerVerifier(.stated))
        _ = try request(seed: 1, refusals: 0).composed(
            programs: programs, task: opened ?? OpenedTask(standIn, path: "lessons", fields: RowFields()),
            preferences: OpenedPreferences(try PreferenceFile([UInt8](preferences), named: "lessons"), path: "lessons"))
    }
}

extension LearningRequest {
    /// The allowed `lessonsPerRound`; a number above the size of the memory turns training off.
    package static let roundSizes = 1...1_000_000_000

    /// Returns each count with its option's name and its allowed range.
    package static func ranges(lessonsPerRound: Int?, window: Int?) -> [(name: String, number: Int?, range: ClosedRange<Int>)] {
        [("learn-after", lessonsPerRound, roundSizes), ("learn-from", window, 1...CountLimits.items)]
    }

    /// Throws `BadInput` for settings that are out of range or would have no effect.
    func check(in environment: RunEnvironment) throws(BadInput) {
        try checkRanges(Self.ranges(lessonsPerRound: lessonsPerRound, window: window))
        if settings.contains(where: { SettingsChanges.key(of: $0) == "instruction" }) {
            throw BadInput("--learn-set instruction would not apply to the served model; serve a run that has the instruction")
        }
        if settings.contains(where: { SettingsChanges.key(of: $0) == "precision" }) {
            throw BadInput("--learn-set precision would not apply to the served model, which is exact; leave it out")
        }
        if task.name == nil, let option = task.firstGiven(judgeKeyFile: environment.judgeKeyFile) {
            throw BadInput("\(option) would have no effect without --task")
        }
        if case .childProcess(let program) = runner,
            !FileManager.default.isExecutableFile(atPath: program.path) || FileManager.default.fileExists(atPath: program.path + "/")
        {
            throw BadInput("'\(program.path)' is not an executable file; give the full path of the program 'autodidact'")
        }
    }
}
