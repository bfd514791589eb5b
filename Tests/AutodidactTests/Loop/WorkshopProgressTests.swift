import Autodidact
import Synchronization
import TestSupport
import Testing
import Texts

@Suite("The progress of a workshop")
struct WorkshopProgressTests {
    @Test("counts each episode once, even if the policy counts nothing", arguments: [1, 3])
    func episodes(maximumTurns: Int) async throws {
        let fixture = try await WorkshopFixture()
        let problems = try await fixture.workshop.problems(3)
        let board = WorkBoard()
        let seen = Mutex<LongWork?>(nil)
        let usage = PolicyUsage(maximumTurns: maximumTurns) { problem in
            seen.withLock { $0 = board.all.last }
            return LetterTask().environment(for: problem)
        }
        _ = try await WorkBoard.$current.withValue(board) {
            try await fixture.workshop.episodes(as: "player", usage: usage, on: problems, samplesPerProblem: 2, options: fixture.options)
        }
        let done = seen.withLock { $0?.done }
        #expect(done == 6)
        #expect(board.all.isEmpty)
    }
}
