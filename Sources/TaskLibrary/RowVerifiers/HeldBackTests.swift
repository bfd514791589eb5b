package import Autodidact
package import Randomness
import Texts

/// A task of Python programs whose prompts show a part of each row's assertions for feedback, while the rest only judges.
///
/// A prompt that shows all assertions loses the later half of them, and one that shows no test gets the earlier half. Other prompts stay as
/// they are, and every problem keeps its id and its split.
package struct HeldBackTests: WrappingTask {
    package let base: any TaskFamily
    /// The problems whose prompts differ from the base's.
    private let changed: [Problem.ID: Problem]
    /// The numbers of all rows, and of those whose feedback runs every test that judges them.
    private let rows: (all: Int, fullyShown: Int)

    /// The task with tests held back; nil unless its problems are rows for `python-tests`.
    package init?(_ base: any TaskFamily) {
        let problems: [Problem]
        switch base.innermost {
        case let file as JSONLTask where file.rowVerifier is PythonTestsVerifier: problems = file.problems.map(\.problem)
        case let job as JobTask where job.job.header.kind == .programs: problems = job.problems
        default: return nil
        }
        var (changed, fullyShown) = ([Problem.ID: Problem](), 0)
        for problem in problems {
            guard let tests = ProgramTests(reference: problem.reference) else { continue }
            let posed = Self.showingHalf(of: tests, in: problem), judging = Self.calls(in: Question(asking: tests.tests), of: tests)
            if posed.prompt != problem.prompt { changed[problem.id] = posed }
            if !judging.isEmpty, judging.isSubset(of: Self.calls(in: posed.question, of: tests)) { fullyShown += 1 }
        }
        (self.base, self.changed, rows) = (base, changed, (problems.count, fullyShown))
    }

    /// The oracle that remains, if some rows have no test to hold back.
    package var oracles: [String] {
        guard rows.fullyShown > 0 else { return [] }
        return [
            "Oracle: in \(rows.fullyShown) of \(counted(rows.all, "row")) the feedback runs every test that judges the program, since none "
                + "could be held back"
        ]
    }

    package var caveats: [String] {
        guard !changed.isEmpty else { return base.caveats }
        return base.caveats + [
            "For these figures, the prompts of \(changed.count) of \(counted(rows.all, "row")) showed the first half of the assertions "
                + "for feedback, and the others were held back for judging"
        ]
    }

    package func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        base.problems(split, levels: levels, key: key).map { [changed] in changed[$0.id] ?? $0 }
    }

    /// The problem with the earlier half of its assertions of one line in its prompt; unchanged if the prompt shows other tests.
    private static func showingHalf(of tests: ProgramTests, in problem: Problem) -> Problem {
        let lines = tests.tests.split(whereSeparator: \.isNewline).filter { !$0.allSatisfy(\.isWhitespace) && !$0.hasPrefix("#") }
        let statements = Set(ShownTests(in: Question(asking: tests.tests)).tests.map(\.text))
        // An assertion that may depend on other statements cannot be added to a prompt.
        let standAlone = tests.prelude.isEmpty && lines.allSatisfy { $0.hasPrefix("assert") }
        let assertions = lines.map { String($0).withoutOuterSpace }.filter { standAlone || statements.contains($0) }.uniqued()
        let (shown, held) = (assertions.prefix((assertions.count + 1) / 2), assertions.suffix(assertions.count / 2))
        if held.isEmpty { return problem }
        if assertions.allSatisfy(problem.prompt.contains) { return problem.changingLastMessage { removing(held, from: $0) } }
        guard standAlone, ShownTests(in: problem.question).tests.isEmpty else { return problem }
        return problem.changingLastMessage { ProgramRow.prompt($0, showing: shown.map { naming(tests.entryPoint, in: $0) }) }
    }

    /// The tests that a text shows, in a spelling that ignores white space and the kind of quotes.
    private static func calls(in text: Question, of tests: ProgramTests) -> Set<String> {
        Set(ShownTests(in: text).tests.map { naming(tests.entryPoint, in: $0.text).filter { !$0.isWhitespace }.replacing("'", with: "\"") })
    }

    private static func naming(_ function: String, in assertion: String) -> String {
        assertion.replacing(/\bcandidate\(/, with: function + "(")
    }

    private static func removing(_ assertions: ArraySlice<String>, from text: String) -> String {
        text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
            .filter { !assertions.contains(String($0).withoutOuterSpace) }.joined(separator: "\n")
    }
}
