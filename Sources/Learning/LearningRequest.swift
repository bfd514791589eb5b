public import Composition
public import Foundation

/// The settings with which a served model learns from feedback: the options of `autodidact serve --learn`.
public struct LearningRequest: Sendable, Hashable {
    /// The place in which training runs.
    public enum Runner: Sendable, Hashable {
        /// A task of this process. It needs no other program, but shares cores and memory with requests.
        case inProcess
        /// A child process of the program `autodidact` at this path. It has the lowest priority and is paused while answers are
        /// generated, and the server survives if the system kills it for lack of memory.
        case childProcess(URL)
    }

    /// The task that judges answers and tests new weights.
    ///
    /// Without a name, held-out lessons are the test.
    public var task: TaskRequest
    /// The tasks that the model must not forget, as `task[:level]`; if empty, those of its model card.
    public var retain: [String]
    /// The number of new lessons that start a run.
    public var lessonsPerRound: Int
    /// The number of the newest lessons that a run trains on; in front of a fallback, the command's default is 20,000.
    public var window: Int
    /// Whether remembered answers are used for equal and similar questions.
    public var usesMemory: Bool
    /// Assignments of the form `key=value` for the runs, whose recipe is that of the method.
    public var settings: [String]
    /// Whether programs that the model writes run without a sandbox.
    public var isUnconfined: Bool
    /// The place in which training runs.
    public var runner: Runner
    /// Whether feedback serves only the `user` who gave it, and never trains the weights.
    public var isPrivate = false
    /// The way of learning; nil for notes if the model is behind an API or has notes, and otherwise weights.
    public var method: LearningMethod?
    /// The most calls of one round to a model behind an API; nil for 1,000.
    public var calls: Int?

    package static let defaultCalls = 1000

    /// A request with the defaults of `autodidact serve --learn`, except that training runs in this process.
    public init(
        task: TaskRequest = TaskRequest(), retain: [String] = [], lessonsPerRound: Int = 64, window: Int = 2000, usesMemory: Bool = true,
        settings: [String] = [], isUnconfined: Bool = false, runner: Runner = .inProcess
    ) {
        (self.task, self.retain, self.lessonsPerRound, self.window) = (task, retain, lessonsPerRound, window)
        (self.usesMemory, self.settings, self.isUnconfined, self.runner) = (usesMemory, settings, isUnconfined, runner)
    }
}
