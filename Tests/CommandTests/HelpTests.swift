import Foundation
import Testing

@testable import AutodidactCLI

extension CommandLineTests {
    /// `Scripts/reference --check` compares the texts with those in the manual.
    @Suite("help")
    struct HelpTests {
        static let commands = [
            "", "improve", "compare", "solvers", "apply", "run", "plan", "check", "vote", "eval", "recipes", "recipes show", "tasks",
            "tasks show", "models",
            "models show",
            "models fetch", "runs", "runs show", "runs verify", "runs compare", "runs archive", "runs delete", "rollback", "report",
            "export", "serve", "study",
            "pretrain", "fit", "bench", "doctor",
        ]

        @Test("is printed, and has --conversation if that is recommended for the command", arguments: commands)
        func printed(command: String) async throws {
            let words = command.split(separator: " ").map(String.init)
            let outcome = try await Workplace.with { try await Program.run(words + ["--help"], in: $0.folder) }
            #expect(outcome.code == 0 && outcome.errors.isEmpty)
            #expect(outcome.output.contains("USAGE: autodidact \(command)"))
            #expect(outcome.output.contains("--conversation") == ConversationHelp.commands.contains(command))
        }
    }
}
