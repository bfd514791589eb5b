import Autodidact
import Synchronization
import Texts

/// The tests that a question about a Python function shows: assertions, doctests, and examples such as `f(2) == 4` or `f(2) -> 4`.
struct ShownTests: Sendable {
    /// One shown test.
    struct Test: Sendable, Hashable {
        /// The test as an assertion, for messages.
        let text: String
        /// The Python that runs it, after the statements of earlier doctests.
        let code: String
        /// The names that it calls, in order.
        let called: [String]

        init(text: String, code: String) {
            self.text = text
            self.code = code
            called = text.matches(of: /([A-Za-z_]\w*)\s*\(/).map { String($0.1) }
        }
    }

    /// The tests in the order of the question.
    let tests: [Test]
    /// The Python with which the question ends, up to the docstring of a function that the response may continue; nil if there is none.
    let stub: (source: String, function: String)?

    /// The most tests that are run, since each takes a sandbox of its own.
    private static let mostTests = 32
    /// Modules that tests may use without importing them, since nothing else states their imports.
    private static let modules: Set<Substring> = ["cmath", "collections", "datetime", "itertools", "math", "re", "string", "sys"]
    /// The tests of recent questions by the bytes of their texts, since each response to a question needs them.
    private static let recent = Mutex<[[[UInt8]]: ShownTests]>([:])
    private static let mostRecent = 256

    init(in question: Question) {
        let key = [Array(question.prompt.utf8), Array(question.lastMessage.utf8)]
        let shown = Self.recent.withLock { $0[key] } ?? ShownTests(parsing: question)
        Self.recent.withLock { known in
            if known.count > Self.mostRecent { known.removeAll() }
            known[key] = shown
        }
        self = shown
    }

    private init(parsing question: Question) {
        let stub = Self.stub(in: question.lastMessage)
        var seen: Set<String> = []
        // The examples of a stub's helpers say nothing about the response.
        tests = Self.tests(in: question.prompt).filter { test in
            (stub.map { test.called.contains($0.function) } ?? !test.called.isEmpty) && seen.insert(test.code).inserted
        }
        self.stub = stub
    }

    /// The verdict on a response: the share of tests that it passes, and as feedback their number and the first that fails.
    ///
    /// Each test runs alone, so that a crash or a timeout has its test, too. A test that cannot run, such as one that uses a name which
    /// the question does not define, is skipped; the verdict is unscorable if none can. The tests after a timeout count as failed.
    func verdict(on response: String, by verifier: PythonTestsVerifier) async -> Verdict {
        guard let first = tests.first else { return .unscorable(reason: "the question shows no tests") }
        guard let said = JudgedResponse(response) else { return JudgedResponse.unfinished }
        let defined = Set(tests.flatMap(\.called)).filter { stub == nil && ProgramSource(defining: $0).isDefined(in: said) }
        let runnable = tests.compactMap { test in (stub?.function ?? test.called.first(where: defined.contains)).map { (test, $0) } }
        if runnable.isEmpty { return .wrong("the test `\(first.text)` fails: the program defines no function that it calls") }
        var (passed, skipped, failure) = (0, [String](), String?.none)
        tests: for (test, function) in runnable.prefix(Self.mostTests) {
            switch await verifier.verdict(on: response, under: programTests(test, calling: function)) {
            case .correct: passed += 1
            case .wrong(_, let outcome):
                failure = failure ?? "the test `\(test.text)` fails: \(outcome)"
                if outcome.hasPrefix("the program takes longer than") { break tests }
            case .unscorable(let reason): skipped.append("the test `\(test.text)` cannot run: \(reason)")
            }
        }
        if let failure {
            let count = min(runnable.count, Self.mostTests) - skipped.count
            return .wrong(
                score: Double(passed) / Double(count), feedback: (count > 1 ? "\(passed) of \(count) tests pass; " : "") + failure)
        }
        guard let reason = skipped.first else { return .correct }
        return passed == 0 ? .unscorable(reason: reason) : .correct(score: 1, feedback: reason)
    }

    private func programTests(_ test: Test, calling function: String) -> ProgramTests {
        let used = Set(test.code.matches(of: /([A-Za-z_]\w*)\./).map { $0.1 }).intersection(Self.modules)
        let setup = [stub?.source].compactMap(\.self) + used.sorted().map { "import \($0)" }
        var tests = ProgramTests(entryPoint: function, prelude: stub?.source ?? "", setup: setup.joined(separator: "\n"), tests: test.code)
        tests.areShown = true
        return tests
    }
}

extension ShownTests {
    private static func stub(in message: String) -> (source: String, function: String)? {
        let text = (FencedBlock.all(in: message).blocks.last?.text ?? message).replacing("\r\n", with: "\n"), end = text.withoutOuterSpace
        guard end.hasSuffix(PythonText.quotes) || end.hasSuffix("'''"), let function = text.matches(of: /(?m)^def\s+(\w+)\s*\(/).last,
            let start = text.firstMatch(of: /(?m)^(?:from \S+ import |import |def |class |@|\w+ = )/)
        else { return nil }
        return (String(text[start.range.lowerBound...]), String(function.1))
    }

    private static func tests(in prompt: String) -> [Test] {
        var lines = prompt.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map { String($0).withoutOuterSpace }[...]
        var (tests, earlier) = ([Test](), "")
        func add(_ expression: String, equals value: String) {
            tests.append(Test(text: "assert \(expression) == \(value)", code: earlier + "assert (\(expression)) == (\(value))"))
        }
        func add(_ assertion: String) { tests.append(Test(text: assertion, code: earlier + assertion)) }
        while let line = lines.first {
            let isDoctest = line.hasPrefix(">>>")
            guard isDoctest || line.begins(withAnyOf: ["assert"]) && line.hasPrefix("a") else {
                for (call, value) in PythonText.examples(in: lines.removeFirst()) { add(call, equals: value) }
                continue
            }
            let source = PythonText.statement(from: &lines), next = lines.first ?? ""
            let hasOutput = !next.isEmpty && ![">>>", "```", PythonText.quotes, "'''"].contains(where: next.hasPrefix)
            let examples = PythonText.examples(in: line)
            if source.begins(withAnyOf: ["assert"]) {
                add(source)
            } else if source.begins(withAnyOf: ["import", "from"]) || source.prefixMatch(of: /[\w, ]+=[^=]/) != nil {
                earlier += source + "\n"
            } else if source.begins(withAnyOf: ["print"]) {
                continue  // a program's output is not compared
            } else if !examples.isEmpty && !["True", "False"].contains(next) {
                for (call, value) in examples { add(call, equals: value) }
            } else if hasOutput {
                add(source, equals: PythonText.statement(from: &lines))
            } else if source.contains("==") {
                add("assert " + source)
            } else if line.hasSuffix(")") {
                add(source, equals: "None")
            }
        }
        return tests
    }
}

/// The little of Python's syntax that finding tests in a text needs: strings, comments and brackets.
private enum PythonText {
    /// The usual delimiter of a docstring.
    static let quotes = "\"\"\""
    /// The most lines of one statement; a bracket that is never closed must not swallow the tests after it.
    private static let mostLines = 40

    /// Takes the first line, and those that close its brackets; the result is one line without prompts, comments and closing quotes.
    static func statement(from lines: inout ArraySlice<String>) -> String {
        var (parts, depth) = ([String](), 0)
        for line in lines.prefix(mostLines) {
            let text = line.dropFirst(line.hasPrefix(">>>") || line.hasPrefix("...") ? 3 : 0)
            let signs = Self.signs(in: text), comment = signs.first { $0.sign == "#" }?.index ?? text.endIndex
            depth += signs.filter { $0.index < comment }.reduce(0) { $0 + nesting(of: $1.sign) }
            parts.append(String(text[..<comment]).withoutOuterSpace)
            if depth <= 0 { break }
        }
        if depth > 0 { parts = Array(parts.prefix(1)) }
        lines = lines.dropFirst(parts.count)
        let statement = parts.joined(separator: " ")
        return statement.ranges(of: PythonText.quotes).count == 1 && statement.hasSuffix(PythonText.quotes)
            ? String(statement.dropLast(3)) : statement
    }

    /// The calls of a line that have only literals as arguments, and are followed by a sign such as `==` or `->` and a literal.
    static func examples(in line: String) -> [(call: String, value: String)] {
        guard line.utf8.contains(UInt8(ascii: "(")) else { return [] }
        return line.matches(of: /(?:^|[^\w.])([A-Za-z_]\w*)\(/).compactMap { name in
            guard let arguments = group(in: line[name.1.endIndex...]), isLiteral(arguments),
                let sign = line[arguments.endIndex...].prefixMatch(of: /`?\s*#?\s*(?:={1,2}>?|->|→|➞|should return|returns)\s*`?/),
                let value = literal(in: line[sign.range.upperBound...]),
                line[value.endIndex...].prefixMatch(of: /\s*(?:[-+*\/%^<>=!(\[]|\d)|\w|\.\w|,\d/) == nil
            else { return nil }
            return (String(line[name.1.startIndex..<arguments.endIndex]), String(value))
        }
    }

    /// The literal with which a text begins; nil if there is none.
    private static func literal(in text: Substring) -> Substring? {
        if let group = group(in: text) { return isLiteral(group) ? group : nil }
        return text.prefixMatch(of: /-?\d+(?:\.\d+)?(?:e-?\d+)?|True|False|None|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'/)?.0
    }

    /// The brackets with which a text begins, with their content; nil if it begins otherwise or they are not closed.
    private static func group(in text: Substring) -> Substring? {
        guard text.first.map(nesting) == 1 else { return nil }
        var depth = 0
        for (index, sign) in signs(in: text) {
            depth += nesting(of: sign)
            if depth == 0 { return text[...index] }
        }
        return nil
    }

    /// Whether a text names no variable.
    private static func isLiteral(_ text: Substring) -> Bool {
        let code = String(signs(in: text).map(\.sign))
        return code.matches(of: /[\w.]+=?/).allSatisfy {
            $0.0.first?.isLetter != true || $0.0.hasSuffix("=") || ["True", "False", "None"].contains($0.0)
        }
    }

    /// The characters outside of strings.
    private static func signs(in text: Substring) -> [(index: String.Index, sign: Character)] {
        var (signs, quote, isEscaped) = ([(index: String.Index, sign: Character)](), Character?.none, false)
        for (index, sign) in zip(text.indices, text) {
            if let open = quote {
                if sign == open && !isEscaped { quote = nil }
                isEscaped = sign == "\\" && !isEscaped
            } else if sign == "\"" || sign == "'" {
                quote = sign
            } else {
                signs.append((index, sign))
            }
        }
        return signs
    }

    private static func nesting(of sign: Character) -> Int { "([{".contains(sign) ? 1 : ")]}".contains(sign) ? -1 : 0 }
}
