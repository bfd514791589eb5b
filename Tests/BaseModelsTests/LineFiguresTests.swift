import Autodidact
import Testing

@testable import BaseModels

@Suite("Figures of checked lines")
struct LineFiguresTests {
    /// Outcomes of solutions with two or three lines, as (lines, first wrong line, what the model says).
    private func figures(_ outcomes: [(lines: Int, firstWrong: Int, said: Int?)]) -> LineFigures {
        LineFigures(
            outcomes.map {
                LineFigures.Outcome(task: "countdown", level: $0.lines - 1, lines: $0.lines, firstWrong: $0.firstWrong, said: $0.said)
            })
    }

    @Test("count an answer only where it is exact, apart for solutions with and without an error")
    func accuracies() throws {
        let all = try #require(figures([(2, 1, 1), (2, 2, 1), (2, 2, 0), (2, 1, nil), (2, 0, 0), (2, 0, 2)]).groups.first)
        #expect(all.solutions == "all" && all.n == 6)
        #expect(abs(all.accuracy.value - 2.0 / 6) < 1e-12)
        let (wrong, right, f1) = (try #require(all.withError), try #require(all.withoutError), try #require(all.f1))
        #expect(wrong.value == 0.25 && right.value == 0.5 && abs(f1.value - 1.0 / 3) < 1e-12)
        // Wilson's interval of 1 in 4.
        #expect(abs(wrong.low - 0.0456) < 1e-4 && abs(wrong.high - 0.6994) < 1e-4)
        #expect(f1.low < f1.value && f1.value < f1.high && f1.low > wrong.low && f1.high < right.high)
    }

    @Test("of who always gives the most common answer are those of the best constant, with an F1 of 0")
    func constant() throws {
        let all = try #require(figures([(2, 0, 0), (2, 0, 0), (2, 0, 0), (2, 1, 0), (2, 2, 0)]).groups.first)
        #expect(all.accuracy.value == 0.6 && all.bestConstant == 0.6 && all.f1?.value == 0)
    }

    @Test("are of all solutions, then of each number of lines and of each level")
    func groups() {
        let figures = figures([(3, 3, 3), (2, 0, 0), (2, 1, 1), (2, 0, 1)])
        #expect(figures.groups.map(\.solutions) == ["all", "2 lines", "3 lines", "countdown level 1", "countdown level 2"])
        #expect(figures.groups.map(\.n) == [4, 3, 1, 3, 1])
        // Of three lines no solution is right: there is no accuracy on such, and no mean with it.
        #expect(figures.groups[2].withoutError == nil && figures.groups[2].f1 == nil && figures.groups[2].withError?.value == 1)
        #expect(figures.rows.allSatisfy { $0.count == LineFigures.heads.count } && figures.rows[2].count { $0 == "–" } == 2)
    }
}
