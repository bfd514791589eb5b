package import Autodidact

/// A runner of the code that a policy sends to a tool, each time in a fresh sandbox.
package final class PythonInterpreter: Sendable {
    private let limits: SandboxLimits
    private let semaphore: AsyncSemaphore

    /// An interpreter that runs at most `together` programs at once; the others wait, and their time does not run meanwhile.
    package init(limits: SandboxLimits = SandboxLimits(), together: Int = 4) {
        (self.limits, semaphore) = (limits, AsyncSemaphore(together))
    }

    /// The printed output and the value of a last expression; an exception or a limit is an error, and a broken sandbox a failure.
    package func run(_ code: String, in sandbox: ProgramSandbox) async -> ToolResult {
        guard await semaphore.enter() else { return .failure(Trial.stopped) }
        defer { semaphore.leave() }
        let process = sandbox.start(Self.command + [sandbox.name], limits: limits)
        do { try await process.awaitReady() } catch { return .failure(error.description) }
        process.send(Array(code.utf8))
        process.finishInput()
        let program = await process.result(within: limits.wallClock)
        return Task.isCancelled ? .failure(Trial.stopped) : result(of: program)
    }

    private func result(of program: SandboxedProgram) -> ToolResult {
        let printed = (program.output + program.errors).escapingImageMarks
        let text = String(printed.dropLast(printed.last?.isNewline == true ? 1 : 0))
        func stopped(_ reason: String) -> ToolResult { .error(text.isEmpty ? reason : "\(reason), after this output:\n\(text)") }
        switch program.ending {
        case .lost: return .failure("the process that runs the tool python was killed from outside")
        case .timedOut: return stopped("the code was stopped at its time limit")
        case _ where program.ranOutOfProcessorTime: return stopped("the code was stopped at its time limit")
        case .flooded: return stopped("the code was stopped because it printed too much")
        case .exited(0): return .output(text.isEmpty ? "(no output; use print)" : text)
        case .exited(1) where !program.errors.isEmpty: return .error(text)
        case .exited(let code): return stopped("the code ended with exit status \(code)")
        case .signalled(let signal): return stopped("the code was ended by signal \(signal)")
        }
    }

    /// Isolated like `-I`, which would ignore the seed that fixes the order of sets.
    private static let command = [
        "/usr/bin/env", "PYTHONHASHSEED=0", PythonRunner.interpreter, "-s", "-S", "-B", "-u", "-X", "utf8", "-c", source,
    ]

    private static let source = #"""
        import sys
        sys.path = [folder for folder in sys.path if folder]
        import ast
        print("ready")
        code = sys.stdin.read()
        if "random" in code:
            import random
            random.seed(0)
        names = {"__name__": "__main__", "exit": sys.exit, "quit": sys.exit}
        try:
            tree = ast.parse(code, "<code>")
            last = tree.body.pop() if tree.body and isinstance(tree.body[-1], ast.Expr) else None
            exec(compile(tree, "<code>", "exec"), names)
            if last:
                sys.displayhook(eval(compile(ast.Expression(last.value), "<code>", "eval"), names))
        except Exception as error:
            import traceback
            lines = code.split("\n")
            own = [line for frame, line in traceback.walk_tb(error.__traceback__) if frame.f_code.co_filename == "<code>"]
            places = ["  line %d: %s\n" % (line, lines[line - 1].strip()) for line in own[-3:] if 0 < line <= len(lines)]
            head = ["Traceback (most recent call last):\n"] if places else []
            sys.exit("".join(head + places + traceback.format_exception_only(type(error), error)).strip())
        """#
}
