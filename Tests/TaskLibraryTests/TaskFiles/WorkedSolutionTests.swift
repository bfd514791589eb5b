import Autodidact
import Randomness
import Testing

@testable import TaskLibrary

private func task(_ rows: [String], verifier: (any RowVerifier)?) throws -> JSONLTask {
    try JSONLTask(Array(rows.joined(separator: "\n").utf8), file: "rows.jsonl", verifier: verifier)
}

@Suite("Worked solutions of task files")
struct WorkedSolutionTests {
    @Test(
        "are the given answers if the verifier accepts them",
        arguments: [
            ("number", #""answer": "Half is 8/2 = <<8/2=4>>4.\n#### 4""#, "Half is 8/2 = 4.\n#### 4"),
            ("math", #""solution": "Halving gives $\\boxed{\\frac{1}{2}}$.""#, #"Halving gives $\boxed{\frac{1}{2}}$."#),
            ("number", #""answer": 4, "solution": "Half of 8 is 4.""#, "Half of 8 is 4."),
            ("number:marked", #""answer": 4, "explanation": "Half of 8 is 4.""#, "Half of 8 is 4.\n#### 4"),
            ("number", #""answer": 4, "solution": "Half of 10 is 5.""#, "4"),
            ("number", #""answer": 4, "solution": "It is half.\n#### 5""#, "4"),
            ("number", #""answer": "4 apples in all""#, "4"),
            ("math", #""answer": "x+1""#, #"\boxed{x+1}"#),
            (
                "choice", #""choices": ["Rome", "Oslo"], "answer": "B", "rationale": "Think of the north.""#,
                "Think of the north.\nThe answer is B"
            ),
            ("answer", #""answer": "Oslo", "completion": "It is north. The answer is Oslo.""#, "It is north. The answer is Oslo."),
            ("label", #""answer": "sum", "solution": "<think>It adds them.</think> sum""#, "<think>It adds them.</think> sum"),
            ("label", #""answer": "Sum", "explanation": "It adds them.""#, "Sum"),
            ("json", #""answer": {"a": 1}, "solution": "There is one: {\"a\": 1}""#, #"There is one: {"a": 1}"#),
        ])
    func given(verifier: String, fields: String, learned: String) throws {
        let named: any RowVerifier =
            if let rule = AnswerVerifier(name: verifier) { rule } else if verifier == "label" { LabelVerifier() } else {
                JSONValueVerifier()
            }
        let rows = try task([#"{"prompt": "Q", \#(fields)}"#], verifier: named)
        #expect(rows.knownTurns(for: rows.problems[0].problem) == [learned])
    }

    @Test("may be the reply of a conversation")
    func reply() throws {
        let row = #"{"messages": [{"role": "user", "content": "Q"}, {"role": "assistant", "content": "Half of 8 is 4."}]}"#
        let rows = try task([row], verifier: AnswerVerifier(.number))
        #expect(rows.knownTurns(for: rows.problems[0].problem) == ["Half of 8 is 4."])
    }

    @Test(
        "have the results so far as their states, up to a false calculation",
        arguments: [
            ("It costs 3 x $400 = $1,200.\nHalf: 1200/2 = <<1200/2=600>>600.0 each\n#### 600", ["1200", "1200 600", "1200 600\n#### 600"]),
            ("First:\n10/3 = 3.33\n2 + 2 = 5\n1 + 1 = 2", ["\nFirst:", "3.33"]),
            ("y = 2x\ny = 2 + 3\nIf y >= 4, stop", []), ("2 + 2 = 4", []), ("72", []),
        ] as [(String, [String])])
    func states(response: String, states: [String]) {
        #expect(WorkedSolution.states(in: response) == states)
    }
}

@Suite("Choices of task files")
struct RowChoicesTests {
    @Test("are the letters that a question shows, or the labels that the training rows share")
    func choices() throws {
        func choices(_ verifier: (any RowVerifier)?, _ fields: (Int) -> String) throws -> [[String]] {
            let rows = try task((0..<40).map { #"{"question": "Q\#($0)", \#(fields($0))}"# }, verifier: verifier)
            return rows.problems.prefix(2).map { rows.choices(in: $0.problem.question) }
        }
        let lists = [#"["x", "y", "z"]"#, #"["v", "w", "x", "y", "z"]"#]
        #expect(try choices(nil) { #""choices": \#(lists[$0 % 2]), "answer": "B""# } == [["A", "B", "C"], ["A", "B", "C", "D", "E"]])
        #expect(try choices(LabelVerifier()) { #""answer": "\#($0 % 2 == 0 ? "Spam" : "Ham")""# }[0] == ["Ham", "Spam"])
        #expect(try choices(AnswerVerifier(.stated)) { #""answer": "\#($0 % 2 == 0 ? "yes" : "no")""# }[0] == ["no", "yes"])
        #expect(try choices(AnswerVerifier(.stated)) { #""answer": "Town \#($0)""# }[0].isEmpty)
        #expect(try choices(AnswerVerifier(.number)) { #""answer": \#($0 % 2)"# }[0].isEmpty)
    }

    @Test("of a job are its labels or its letters, and its solutions have states")
    func job() {
        func made(_ kind: JobKind, labels: [String] = [], by verifier: any RowVerifier) -> JobTask {
            let header = Job.Header(name: "rows", kind: kind, columns: JobColumns(), labels: labels)
            return JobTask(Job(header: header, rows: [Job.Row(line: 1, prompt: "Q\nA. x\nB. y\n", reference: "A")]), verifier: verifier)
        }
        let (labelled, lettered) = (
            made(.labels, labels: ["ham", "spam"], by: LabelVerifier()), made(.choices, by: AnswerVerifier(.choice))
        )
        let problem = labelled.problems[0]
        #expect(labelled.choices(in: problem.question) == ["ham", "spam"] && lettered.choices(in: problem.question) == ["A", "B"])
        #expect(made(.numbers, by: AnswerVerifier(.number)).states(in: "1 + 1 = 2\n2 * 3 = 6", to: problem) == ["2", "2 6"])
    }
}

@Suite("Partial credit")
struct GradedVerifierTests {
    @Test("is stated by every built-in verifier, and given exactly by those that state it")
    func builtIn() async {
        for family in TaskCatalogue.families {
            var (generator, hasCredit) = (SeedTree(root: 1).generator, false)
            for item in family.auditItems(count: 300, using: &generator) {
                let verdict = await family.verifier.verdict(on: item.response, for: item.problem)
                if !verdict.isCorrect && verdict.reward ?? 0 > 0 { hasCredit = true }
            }
            #expect(family.verifier.isGraded == hasCredit, "\(family.card.slug)")
        }
        let rows: [any Verifier] = [
            AnswerVerifier(.number), LabelVerifier(), JSONValueVerifier(), JSONSchemaVerifier(), RegexVerifier(), ToolCallVerifier(),
            HarmFamily().verifier, MixedFamily([CountdownFamily(), ChoiceFamily()]).verifier,
        ]
        #expect(rows.allSatisfy { $0.isGraded == false })
        #expect(MixedFamily([CountdownFamily(), TranslationFamily()]).verifier.isGraded == true)
    }
}
