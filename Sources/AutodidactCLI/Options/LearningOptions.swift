public import ArgumentParser
import Autodidact
import Composition
import Foundation
import Learning
import Systems

/// Whether and how a served model learns from its use.
struct LearningOptions: ParsableArguments {
    @Flag(
        name: .customLong("learn"),
        help: "Keep answers and feedback, remember correct answers, and learn from them in the background; see docs/guides/learning.md.")
    var isOn = false

    @Option(
        name: .customLong("learn-by"),
        help: ArgumentHelp(
            "Whether lessons train the weights or become notes or rules in the prompt, or rephrasings become rewrites of requests. "
                + "(default: notes for a model at an endpoint or "
                + "with notes, else weights)", valueName: "method"))
    var method: LearningMethod?

    @Option(
        help: ArgumentHelp(
            "Judge answers by this task, and test new weights on it: one of 'autodidact tasks', or a file; --solver takes its tests and "
                + "examples from it too. Rows that the weights know keep their splits; for notes, an overlap gives a warning. "
                + "(default: users' feedback)"
        ))
    var task: String?

    @OptionGroup var own: OwnTaskOptions
    @OptionGroup var job: JobOptions

    @OptionGroup var programs: ProgramOptions

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "Tasks that learning must not make the model forget, such as arithmetic or countdown:1. They are rehearsed and tested. "
                + "(default: those of its card, if the model was pretrained by this program)",
            valueName: "task[:level]"))
    var retain: [String] = []

    @Option(
        name: .customLong("learn-after"),
        help: ArgumentHelp("New lessons that start a training run. (default: \(defaults.lessonsPerRound))", valueName: "lessons"),
        transform: WholeNumber.reader(LearningRequest.roundSizes))
    var after: Int?

    @Option(
        name: .customLong("learn-from"),
        help: ArgumentHelp(
            "How many of the newest lessons a run trains on. (default: \(defaults.window), with --fallback "
                + "\(LearningRequest.takeoverWindow))", valueName: "lessons"),
        transform: WholeNumber.reader(1...CountLimits.items))
    var window: Int?

    @Option(
        name: .customLong("learn-calls"),
        help: ArgumentHelp(
            "The most calls of one round to a model at an endpoint, across restarts. Probes and retries count, a judge's calls do not, "
                + "and up to half are kept for the gate. (default: \(LearningRequest.defaultCalls))", valueName: "count"),
        transform: WholeNumber.reader(LearningRequest.callCounts))
    var calls: Int?

    @Flag(name: .customLong("no-memory"), help: "Do not use remembered answers for equal or similar questions.")
    var isWithoutMemory = false

    @Flag(
        name: .customLong("private-memory"),
        help: ArgumentHelp(
            "Let feedback serve only the 'user' who gave it, and never train the weights. Requests must name a user to get "
                + "feedback, and no other user can give it. Earlier entries then serve only the users who taught them, and notes "
                + "learned from users are removed. Private entries stay private without this flag."))
    var isPrivate = false

    @Option(
        name: .customLong("learn-set"), parsing: .upToNextOption,
        help: ArgumentHelp(
            "Change a setting of the rounds, as --set does for 'run \(FromUse.card.slug)' or the recipe of --learn-by.",
            valueName: "key=value")
    )
    var assignments: [String] = []

    private static let defaults = LearningRequest()

    var taskRequest: TaskRequest { job.adding(to: own.request(task)) }

    func validate() throws {
        try WholeNumber.check(LearningRequest.ranges(lessonsPerRound: after, window: window, calls: calls))
    }

    /// Returns the request, or nil without `--learn`.
    ///
    /// - Throws: `BadInput` for an option that would have no effect without `--learn`.
    func request(hasSolver: Bool = false) throws -> LearningRequest? {
        guard isOn else {
            let given = [
                ("--task", task != nil && !hasSolver), ("--retain", !retain.isEmpty), ("--learn-after", after != nil),
                ("--learn-from", window != nil),
                ("--no-memory", isWithoutMemory), ("--learn-set", !assignments.isEmpty),
                ("--unsafe-exec", programs.isUnconfined && !hasSolver),
                ("--private-memory", isPrivate), ("--learn-by", method != nil), ("--learn-calls", calls != nil),
            ]
            let ofTask = hasSolver && task != nil ? nil : own.firstGiven ?? job.firstGiven
            guard let option = given.first(where: \.1)?.0 ?? ofTask else { return nil }
            throw BadInput("\(option) would have no effect without --learn")
        }
        guard let program = Bundle.main.executableURL else { throw WorkFailed("cannot find the path of this program") }
        var request = LearningRequest(
            task: taskRequest, retain: retain, lessonsPerRound: after ?? Self.defaults.lessonsPerRound,
            window: window ?? Self.defaults.window, usesMemory: !isWithoutMemory, settings: assignments,
            isUnconfined: programs.isUnconfined, runner: .childProcess(program))
        (request.isPrivate, request.method, request.calls) = (isPrivate, method, calls)
        return request
    }
}

extension LearningMethod: ExpressibleByArgument {}
