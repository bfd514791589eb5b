import Autodidact
import Tensors
import Testing

@testable import Predictors
@testable import TaskLibrary

@Suite("Early stopping of a fine-tuning")
struct EarlyStoppingTests {
    /// The choice among checkpoints, 100 steps apart, that each get so many of 100 validation rows wrong.
    private func stopping(afterErrors counts: [Int]) throws -> EarlyStopping {
        let labels = ["ex", "why"]
        let rows = (0..<100).map { row in
            Job.Row(line: row, prompt: "row \(row)", reference: labels[row % 2], response: labels[row % 2], split: .heldOut)
        }
        let job = Job(header: Job.Header(name: "letters", kind: .labels, columns: JobColumns(), labels: labels), rows: rows)
        let space = OutputSpace(.label, names: labels, training: [])
        let board = Leaderboard(job: job, codec: try #require(AnswerCodec(job)), space: space, cores: Cores(1))
        let member = WordModel(training: board.examples, in: space)
        var stopping = EarlyStopping()
        for (index, errors) in counts.enumerated() {
            let logits: [[Float]] = (0..<100).map { row in row.isMultiple(of: 2) == (row >= errors) ? [2, 0] : [0, 2] }
            try stopping.add(Leaderboard.Entry(member, kind: "model", logits: logits), afterSteps: 100 * (index + 1), on: board)
        }
        return stopping
    }

    @Test("the last checkpoint is kept, even if it is a little worse")
    func noise() throws {
        let stopping = try stopping(afterErrors: [20, 10, 12])
        #expect(!stopping.hasOverfitted)
        #expect(stopping.chosen?.steps == 300)
    }

    @Test("the best checkpoint is kept once the loss has risen beyond the noise, also in small steps")
    func overfitting() throws {
        let stopping = try stopping(afterErrors: [20, 10, 12, 14, 16, 18, 20])
        #expect(stopping.hasOverfitted)
        #expect(stopping.chosen?.steps == 200)
    }
}
