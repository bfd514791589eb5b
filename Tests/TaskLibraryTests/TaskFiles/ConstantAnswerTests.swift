import Autodidact
import Testing

@testable import TaskLibrary

@Suite("The caveat that one answer would do as well as the model")
struct ConstantAnswerTests {
    /// The caveats on a model that is right on two of eight rows, which all have this reference.
    private func caveats(_ kind: JobKind, judgedBy verifier: any RowVerifier, reference: String) -> [String] {
        let rows = (1...8).map { Job.Row(line: $0, prompt: "Question \($0)", reference: reference, split: .heldOut) }
        let task = JobTask(Job(header: Job.Header(name: "rows", kind: kind, columns: JobColumns()), rows: rows), verifier: verifier)
        let outcomes = task.problems.enumerated().map { index, problem in
            ProblemOutcome(problem: problem.id, level: 1, judged: 1, correct: index < 2 ? 1 : 0, greedy: index < 2)
        }
        let result = EvaluationResult(
            split: .heldOut, samplesPerProblem: 1, temperature: 0, weightsHash: "", outcomes: outcomes, tokens: 0, meanTokens: 0,
            unscorable: 0)
        return task.caveats(on: result)
    }

    @Test("is given if responses are compared with the references")
    func compared() {
        let found = caveats(.labels, judgedBy: LabelVerifier(), reference: "ham")
        #expect(found.map { $0.hasPrefix("Always saying 'ham' would be right for 100.0 %") } == [true])
    }

    @Test("is not given if a program, a pattern or a schema judges them", arguments: ["", "ham"])
    func notCompared(reference: String) {
        let program = CommandRowVerifier(path: "./check.py", LabelVerifier())
        for verifier in [program, RegexVerifier(), JSONSchemaVerifier()] as [any RowVerifier] {
            #expect(caveats(.text, judgedBy: verifier, reference: reference).isEmpty)
        }
    }
}
