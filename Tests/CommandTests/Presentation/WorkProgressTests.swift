import Testing
import Texts

@testable import AutodidactCLI

@Suite("What a command says it is at")
struct WorkProgressTests {
    @Test("names the work, how much of it is done, and the time that is left at the pace since it was first seen")
    func one() {
        let work = LongWork("evaluating", of: 480, "responses")
        var course = WorkProgress()
        course.see([work], at: .seconds(10))
        #expect(course.text(at: .seconds(12)) == "evaluating: 480 responses, 2 s so far")
        work.advance(by: 120)
        #expect(course.text(at: .seconds(30)) == "evaluating: 120 of 480 responses, about 1 min 0 s left")
        work.advance(by: 1_000)
        #expect(course.text(at: .seconds(40)) == "evaluating: 480 of 480 responses")
    }

    @Test("shows a share until the first unit is finished")
    func firstUnit() {
        let work = LongWork("answering", of: 2, "rows")
        var course = WorkProgress()
        course.see([work], at: .zero)
        #expect(course.text(at: .zero) == "answering: 2 rows")
        work.advance(byParts: LongWork.partsOfUnit / 2)
        #expect(course.text(at: .seconds(2)) == "answering: 25 %, about 6 s left")
    }

    @Test("tells the speed of what comes over a network")
    func speed() {
        let work = LongWork("downloading a/b", of: 350, "MB")
        var course = WorkProgress()
        course.see([work], at: .zero)
        work.reach(100)
        #expect(course.text(at: .seconds(4)) == "downloading a/b: 100 of 350 MB, 25 MB/s, about 10 s left")
    }

    @Test("shows a share where units mean nothing, and parts of units count")
    func share() {
        let work = LongWork("reading weights", of: 4)
        var course = WorkProgress()
        course.see([work], at: .zero)
        work.advance()
        work.advance(byParts: LongWork.partsOfUnit / 2)
        #expect(course.text(at: .seconds(3)) == "reading weights: 37 %, about 5 s left")
    }

    @Test("a work that only its beginner counts is not counted by those who do it")
    func countedAbove() {
        let board = WorkBoard()
        WorkBoard.$current.withValue(board) {
            let study = LongWork("study a", of: 4, "cells", isCountedBelow: false)
            #expect(board.underWay == nil && board.all.count == 1)
            let cell = LongWork("evaluating", of: 8)
            #expect(board.underWay === cell)
            cell.end()
            study.end()
        }
        #expect(board.all.isEmpty)
    }

    @Test("of works within works shows the outermost and the innermost, and the longest time that is known")
    func nested() {
        let works = [LongWork("study a", of: 4, "cells"), LongWork("training", of: 10), LongWork("a step", of: 8, "sequences")]
        var course = WorkProgress()
        course.see(works, at: .zero)
        works[2].advance(by: 4)
        #expect(course.text(at: .seconds(2)) == "study a: 4 cells, 2 s so far; a step: 4 of 8 sequences, about 2 s left")
        works[0].advance()
        #expect(course.text(at: .seconds(60)) == "study a: 1 of 4 cells, about 3 min 0 s left; a step: 4 of 8 sequences")
        course.see([], at: .seconds(61))
        #expect(course.text(at: .seconds(61)) == nil)
    }

    @Test("where nothing can be rewritten, a line comes after two seconds of silence, then ever more rarely, at least once a minute")
    func pace() {
        var pace = StatusLine.Pace()
        let told = (0...400).filter { second in
            guard pace.isDue(at: .seconds(second)) else { return false }
            pace.told(at: .seconds(second))
            return true
        }
        #expect(told == [2, 6, 14, 30, 62, 122, 182, 242, 302, 362])
        var interrupted = StatusLine.Pace()
        interrupted.told(at: .seconds(1))
        #expect(!interrupted.isDue(at: .seconds(2)) && interrupted.isDue(at: .seconds(3)))
    }
}
