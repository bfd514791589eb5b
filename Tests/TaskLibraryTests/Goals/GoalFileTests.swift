import Autodidact
import TaskLibrary
import Testing

@Suite("Files of goals")
struct GoalFileTests {
    private func file(_ text: String, named name: String = "goals.jsonl") throws(TaskFileError) -> GoalFile {
        try GoalFile(Array(text.utf8), named: name, fields: RowFields())
    }

    @Test("a recorded episode gives the model's turns, and is kept from the harness and from the verifier's reading")
    func recorded() throws {
        let call = #"{"role": "assistant", "tool_calls": [{"function": {"name": "f", "arguments": "{\"x\": 1}"}}]}"#
        let file = try file(
            """
            {"prompt": "a", "answer": "1", "episode": ["north", "open"]}

            {"prompt": "b", "answer": "2", "episode": [{"role": "user", "content": "b"}, \(call), {"role": "tool", "content": "2"}, "2"]}
            {"prompt": "c", "answer": "3", "episode": 7}
            """)
        #expect(file.goals[1]?.episode == ["north", "open"] && file.goals[1]?.row == #"{"answer":"1","prompt":"a"}"#)
        #expect(file.goals[3]?.episode == ["<tool_call>\n{\"name\": \"f\", \"arguments\": {\"x\": 1}}\n</tool_call>", "2"])
        #expect(file.goals[4]?.episode == nil && file.goals[4]?.row.contains(#""episode":7"#) == true)
        #expect(try file.task(verifier: AnswerVerifier(.number)).problems.map(\.line) == [1, 3, 4])
    }

    @Test("a faulty episode is refused with its line and field")
    func faulty() {
        let error = #expect(throws: TaskFileError.self) { try file("{\"seed\": 1}\n{\"seed\": 2, \"episode\": [3]}") }
        #expect(error?.description.contains("goals.jsonl:2") == true && error?.description.contains("'episode'") == true)
    }

    @Test("rows that share a prompt, or have none, are goals of their own", arguments: ["", #""prompt": "win", "level": 0, "#])
    func seeds(fields: String) throws {
        let task = try file((1...50).map { "{\(fields)\"seed\": \($0)}" }.joined(separator: "\n")).unverifiedTask()
        #expect(Set(task.problems.map(\.problem.id)).count == 50 && Set(task.problems.map(\.problem.split)).count == 3)
    }

    @Test("a log that repeats its questions has each once, and a test file identifies its goals in the same way")
    func log() throws {
        let lines = (0..<300).map { "{\"id\": \($0), \"question\": \"ask \($0 % 100)\"}" }, log = try file(lines.joined(separator: "\n"))
        #expect(try log.unverifiedTask().problems.count == 100 && log.covers(100) && log.note?.contains("200 rows") == true)
        let seeds = (0..<60).map { "{\"seed\": \($0), \"goal\": \"g\($0 % 20)\"}" }, training = try file(seeds.joined(separator: "\n"))
        let test = try GoalFile(Array(seeds.prefix(20).joined(separator: "\n").utf8), named: "t", fields: RowFields(), testing: training)
        #expect(try test.unverifiedTask().problems.map(\.problem.id) == training.unverifiedTask().problems.prefix(20).map(\.problem.id))
    }

    @Test("a number that rows share is not their prompt")
    func parameter() throws {
        let rooms = try file((0..<200).map { "{\"start\": \($0), \"goal\": \($0 % 50)}" }.joined(separator: "\n"))
        #expect(try rooms.unverifiedTask().problems.count == 200 && rooms.note == nil)
    }

    @Test("a table may have any columns", arguments: ["seed\n1\n2\n", "seed,size\n1,3\n2,3\n"])
    func anyColumns(text: String) throws {
        let goals = try file(text, named: "goals.csv").goals
        #expect(goals.count == 2 && goals[2]?.row.contains("seed") == true)
    }

    @Test("a table gives the goals of the same rows in JSON")
    func table() throws {
        let table = try file("\u{FEFF}goal;city\r\nfly;Köln\r\nswim;Oslo\r\n", named: "goals.csv")
        let lines = try file("\n{\"goal\": \"fly\", \"city\": \"Köln\"}\n{\"city\": \"Oslo\", \"goal\": \"swim\"}")
        #expect(table.goals == lines.goals)
        #expect(try table.unverifiedTask().problems.map(\.problem.prompt) == ["fly", "swim"])
    }
}
