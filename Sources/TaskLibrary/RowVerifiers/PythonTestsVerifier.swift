public import Autodidact
import Texts

/// A verifier that runs a response as a Python program against tests that it cannot access.
///
/// The problem's reference is `ProgramTests` as JSON. The response is a program, or has one in its blocks of code, as `ProgramSource` finds
/// it; the tests' prelude is put before it, so that a response may also continue a prompt that is itself Python.
///
/// Tests may call the entry point, by its name or as `candidate`, with plain data (None, Booleans, numbers, text, bytes, lists, tuples,
/// sets, dictionaries, ranges, and the types of these). The result is plain data too: objects lose their class, and any other result fails.
/// Arguments are copies, so tests do not see changes to them. The program's other names are not available; helpers of the prompt come into
/// `setup`. The tests run once, in order, against one process of the program.
public struct PythonTestsVerifier: Verifier, RowVerifier {
    /// Runs the programs.
    public let runner: any ProgramRunner

    /// The description for messages.
    public static let card = RowVerifierCard(
        names: ["python-tests"], summary: "python-tests (the response is a Python program that passes the row's tests)",
        reference: "set of tests", solution: "solution",
        acceptsNothing: "the tests accept a function that always returns None; assert the values that it must return",
        check: "runs the solutions that rows state; if none does, write one into a row's field 'solution' first", startsProcesses: true)

    /// The verifier that runs programs there.
    public init(_ runner: any ProgramRunner) {
        self.runner = runner
    }

    /// A verifier that uses the host program's runner of Python.
    public init(named name: String, with means: VerifierMeans) { runner = means.programs() }

    /// The version of the rules, with a suffix if the programs are not sandboxed.
    public var version: String { runner.confinement == .sandbox ? "python-tests/2" : "python-tests/2 unconfined" }

    /// No: a response is right or wrong.
    public var isGraded: Bool? { false }

    /// The longest response that is run, in bytes.
    static let maximumBytes = 64 << 10

    /// The verdict; unscorable if the reference states no tests.
    public func verdict(on response: String, for problem: Problem) async -> Verdict {
        guard let tests = ProgramTests(reference: problem.reference) else {
            return .unscorable(reason: "the reference of problem \(problem.id) states no tests of a program")
        }
        return await verdict(on: response, under: tests)
    }

    func verdict(on response: String, under tests: ProgramTests) async -> Verdict {
        guard let said = JudgedResponse(response) else { return JudgedResponse.unfinished }
        guard said.text.utf8.count <= Self.maximumBytes else { return .wrong("the response is longer than \(Self.maximumBytes) bytes") }
        let program = ProgramSource(defining: tests.entryPoint).program(in: said, continuesPrompt: !tests.prelude.isEmpty)
        guard !program.utf8.contains(0) else { return .wrong("the program has a zero byte") }
        if tests.prelude.isEmpty && program.withoutOuterSpace.isEmpty { return .wrong("the response has no program") }
        return await runner.verdict(on: program, under: tests)
    }
}

extension PythonTestsVerifier {
    /// The tests of a row.
    public func read(_ row: WrittenRow) throws(TaskFileFault) -> RowContent {
        let program = try ProgramRow(row.members, testsIn: row.fields.answer)
        return (program.question(row.prompt), program.tests.reference, program.solution)
    }

    /// A function of the asked name that returns nothing.
    public func blank(for problem: Problem) -> String? {
        ProgramTests(reference: problem.reference).map { "def \($0.entryPoint)(*values, **names):\n    return None\n" }
    }

    /// The program in a response.
    public func answer(in response: String, to question: Question) -> String? {
        guard let said = JudgedResponse(response) else { return nil }
        let program = ProgramSource(defining: nil).program(in: said).withoutOuterSpace
        return program.isEmpty ? nil : program
    }

    /// Runs programs under the tests that the prompt shows, and reports the first that fails; unscorable if it shows none.
    ///
    /// Tests are assertions, doctests, and examples such as `f(2) == 4`. The row's own tests are never read.
    public var questionCheck: ResponseCheck<FromQuestion>? {
        ResponseCheck("the tests that the prompt shows") { response, question in
            await ShownTests(in: question).verdict(on: response, by: self)
        }
    }
}

extension ProgramTests {
    /// The tests that a problem's reference states; nil if it states none.
    init?(reference: String) {
        guard case .object(let members)? = try? JSONNode.read(reference), case .string(let entryPoint)? = members["entryPoint"],
            case .string(let tests)? = members["tests"], !entryPoint.isEmpty, !tests.isEmpty
        else { return nil }
        func text(_ name: String) -> String {
            if case .string(let text)? = members[name] { text } else { "" }
        }
        self.init(entryPoint: entryPoint, prelude: text("prelude"), setup: text("setup"), tests: tests)
    }

    /// The reference that states these tests.
    var reference: String {
        let members = ["entryPoint": entryPoint, "prelude": prelude, "setup": setup, "tests": tests]
        return JSONNode.object(members.filter { !$0.value.isEmpty }.mapValues { .string($0) }).text
    }
}

extension ProgramTests {
    /// The tests of a row, recognised by its fields; nil if they have no supported form.
    ///
    /// Our own form has `tests`, text or a list of lines, with `entry_point` and perhaps `setup`, which the tests alone see.
    /// HumanEval has `prompt`, `entry_point` and `test`, a function `check(candidate)`: the prompt is Python, so it precedes the
    /// response, and its helpers are the tests' too. MBPP has `test_list`, assertions, with `test_imports` or `test_setup_code`; the entry
    /// point is `entry_point` if it is there, else the function that the first assertion calls and `code`, if any, defines.
    init?(row members: [String: JSONNode]) {
        func text(_ name: String) -> String? {
            if case .string(let text)? = members[name] { text } else { nil }
        }
        func lines(_ name: String) -> [String]? {
            guard case .array(let elements)? = members[name] else { return nil }
            return elements.compactMap { if case .string(let line) = $0 { line } else { nil } }
        }
        let own = lines("tests")?.joined(separator: "\n") ?? text("tests")
        if let own, let entryPoint = text("entry_point") {
            self.init(entryPoint: entryPoint, setup: text("setup") ?? "", tests: own)
        } else if let prompt = text("prompt"), let entryPoint = text("entry_point"), let test = text("test") {
            self.init(entryPoint: entryPoint, prelude: prompt, setup: prompt, tests: test)
        } else if let tests = lines("test_list"), let first = tests.first {
            let defined = Set((text("code") ?? "").matches(of: /(?m)^def\s+(\w+)\s*\(/).map { $0.1 })
            let calls = first.matches(of: /(\.?)([A-Za-z_]\w*)\s*\(/).map { (name: $0.2, isMethod: !$0.1.isEmpty) }
            let given = (lines("test_imports") ?? []) + [text("test_setup_code") ?? ""]
            let functions = calls.filter { !$0.isMethod }.map(\.name)
            let tested = defined.isEmpty ? testedFunction(among: functions, after: given) : calls.map(\.name).first(where: defined.contains)
            guard let entryPoint = text("entry_point") ?? tested.map(String.init) else { return nil }
            // Tests that use a module without importing it rest on the solution's import.
            let used = Set((tests + [text("test_setup_code") ?? ""]).joined(separator: "\n").matches(of: /([A-Za-z_]\w*)\./).map { $0.1 })
            let imports = (text("code") ?? "").matches(of: /(?m)^import\s+(\w+)/).filter { used.contains($0.1) }.map { "import \($0.1)" }
            let setup = imports.filter { line in !given.contains { $0.contains(line) } } + given
            self.init(
                entryPoint: entryPoint, setup: setup.filter { !$0.isEmpty }.joined(separator: "\n"), tests: tests.joined(separator: "\n"))
        } else {
            return nil
        }
    }
}

/// The tested one of the functions that an assertion calls: the first that neither Python nor the setup provides, or else a built-in one.
private func testedFunction(among called: [Substring], after setup: [String]) -> Substring? {
    let keywords: Set<Substring> = ["assert", "not", "and", "or", "in", "is", "if", "else", "for", "lambda"]
    let builtins = """
        abs all any bin bool bytearray bytes callable chr complex dict divmod enumerate filter float format frozenset hash hex int \
        isinstance iter len list map max min next oct ord pow range repr reversed round set slice sorted str sum tuple type zip
        """.split(separator: " ")
    let statements = setup.joined(separator: "\n").matches(of: /(?m)^(?:def|class)\s+(\w+)|^from\s+\S+\s+import\s+(.+)/)
    let provided = statements.flatMap { ($0.1 ?? $0.2 ?? "").matches(of: /\w+/).map(\.0) }
    let candidates = called.filter { !keywords.contains($0) && !provided.contains($0) }
    return candidates.first { !builtins.contains($0) } ?? candidates.first
}
