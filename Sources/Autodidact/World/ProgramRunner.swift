/// A runner of model-written programs in child processes.
public protocol ProgramRunner: Sendable {
    /// The isolation of each program.
    var confinement: Confinement { get }

    /// Whether a program passes its tests.
    ///
    /// Never throws. A program that crashes, hangs, floods its output or fakes a result is wrong; if the runner or the tests fail, the
    /// verdict is unscorable.
    func verdict(on program: String, under tests: ProgramTests) async -> Verdict
}

/// Function-level tests of a program, as HumanEval (arXiv:2107.03374) and MBPP (arXiv:2108.07732) state them.
///
/// The tests are the task author's: they never enter the process of the program that they judge.
public struct ProgramTests: Sendable, Hashable, Codable {
    /// The function that the tests call.
    public let entryPoint: String
    /// Source that precedes the response in the program, such as imports or the beginning of a function; may be empty.
    public let prelude: String
    /// Source that the tests need and the program does not see, such as imports or helpers; may be empty.
    public let setup: String
    /// The tests themselves: statements that call the entry point by its name or as `candidate`, or a function `check(candidate)`.
    public let tests: String
    /// True if the model sees these tests anyway, so that feedback may state arguments, results and the messages of exceptions.
    public var areShown: Bool?

    /// Tests of the function `entryPoint`.
    public init(entryPoint: String, prelude: String = "", setup: String = "", tests: String) {
        self.entryPoint = entryPoint
        self.prelude = prelude
        self.setup = setup
        self.tests = tests
    }
}

/// The isolation of a model-written program from its host, as named in run records.
public enum Confinement: String, Sendable, Hashable, Codable {
    /// Namespaces, a system-call filter and limits around every program.
    case sandbox
    /// Resource limits only: the program has all of its user's file and network access.
    case none
}
