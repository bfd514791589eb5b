import Autodidact
import Testing

@testable import Sandbox

@Suite("A user's own program that repairs responses")
struct RepairProgramTests {
    private static let question = Question(asking: "Say it.")

    @Test("keeps the lines and the order of its repairs, and is started again if it has ended")
    func replies() async throws {
        let program = try RepairProgram(#"read -r line; printf '%s\n' '{"repairs": ["a\n  b", "c"]}'"#)
        for _ in 1...2 { #expect(try await program.repairs(of: "x", to: Self.question, feedback: "") == ["a\n  b", "c"]) }
    }

    @Test("fails if it never replies")
    func late() async throws {
        let program = try RepairProgram("sleep 600", limits: CommandLimits(verdict: .milliseconds(20), start: .zero))
        let error = await #expect(throws: HarnessError.self) { try await program.repairs(of: "x", to: Self.question, feedback: "") }
        #expect(error?.description.contains("gave no reply within") == true)
    }

    @Test(
        "a line that is not understood as a whole is no reply",
        arguments: ["", "[]", "{}", #"{"repairs": "a"}"#, #"{"repairs": ["a", 1]}"#, #"{"repairs": [], "id": "8"}"#, #"{"correct": true}"#])
    func refused(line: String) {
        #expect(throws: CommandAnswerError.self) { try RepairReply(Array(line.utf8), id: "7") }
    }
}
