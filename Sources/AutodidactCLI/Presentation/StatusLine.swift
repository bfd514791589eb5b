import Dispatch
import Foundation
import Reports
import Synchronization
import Texts

/// What a command is at, on stderr, once it takes longer than two seconds: how much is done, and the time that is left.
///
/// On a terminal it is one line that is rewritten and makes way for all else that is printed; elsewhere a line now and then.
final class StatusLine: Sendable {
    static let shared = StatusLine()

    /// A command that ends before says nothing of what it is at.
    static let patience = Duration.seconds(2)

    private struct State {
        var course = WorkProgress()
        var pace = Pace()
        /// Whether the line stands on the terminal.
        var isDrawn = false
        /// A display that has the terminal, and shows what would stand in the line.
        var display: Display?
    }

    /// What takes the terminal for a while.
    struct Display: Sendable {
        /// Shows what is being done.
        let show: @Sendable (_ work: String?) -> Void
        /// Shows a line that stays.
        let note: @Sendable (_ text: String) -> Void
    }

    private let board = WorkBoard()
    private let redraws = Terminal.errorsRedraw
    private let began = ContinuousClock.now
    private let queue = DispatchQueue(label: "autodidact.status")
    private let state = Mutex(State())

    private init() {}

    /// Does a command's work, and shows what it is at.
    func during<Result: Sendable>(_ work: @Sendable () async throws -> Result) async throws -> Result {
        // Not a task: the threads of tasks are busy with what is to be shown.
        let timer = DispatchSource.makeTimerSource(queue: queue)
        timer.schedule(deadline: .now(), repeating: .milliseconds(250))
        timer.setEventHandler { [self] in tick() }
        timer.resume()
        defer {
            timer.cancel()
            // What is being drawn just now is taken away too.
            queue.sync {}
            clear()
        }
        return try await WorkBoard.$current.withValue(board) { try await work() }
    }

    /// Prints a line on stderr that stays, in the display that has the terminal if one does.
    func note(_ text: String) {
        let display = state.withLock { state in
            if state.display == nil {
                erase(&state)
                state.pace.told(at: ContinuousClock.now - began)
                Self.write(text + "\n")
            }
            return state.display
        }
        display?.note(text)
    }

    /// Takes the line away, before something else is printed.
    func clear() { state.withLock { erase(&$0) } }

    /// Has a display that takes the terminal show four times a second what would stand in the line.
    func lend(to display: Display) {
        state.withLock { state in
            erase(&state)
            state.display = display
        }
    }

    /// The display has let go of the terminal.
    func takeBack() { state.withLock { $0.display = nil } }

    private func tick() {
        let now = ContinuousClock.now - began
        let (display, text) = state.withLock { state in
            state.course.see(board.all, at: now)
            let text = now < Self.patience ? nil : state.course.text(at: now)
            if state.display == nil { show(text, &state, at: now) }
            return (state.display, text)
        }
        display?.show(text)
    }

    private func show(_ text: String?, _ state: inout State, at now: Duration) {
        guard let text else { return erase(&state) }
        if redraws {
            // One column stays free: in the last one some terminals wrap.
            Self.write("\r\u{1B}[2K" + text.prefix(max(1, Terminal.error.width - 1)))
            state.isDrawn = true
        } else if state.pace.isDue(at: now) {
            state.pace.told(at: now)
            Self.write(text + "\n")
        }
    }

    private func erase(_ state: inout State) {
        guard state.isDrawn else { return }
        Self.write("\r\u{1B}[2K")
        state.isDrawn = false
    }

    /// What cannot be printed is not worth failing for.
    private static func write(_ text: String) { try? FileHandle.standardError.write(contentsOf: Data(text.utf8)) }

    /// When a line is due where nothing can be rewritten: after two seconds of silence, then ever more rarely, at least once a minute.
    struct Pace: Sendable {
        private var last = Duration.zero
        private var pause = StatusLine.patience

        /// Whether nothing has been said for so long that people wonder.
        func isDue(at now: Duration) -> Bool { now - last >= pause }

        /// Something was said.
        mutating func told(at now: Duration) {
            if isDue(at: now) { pause = min(pause * 2, .seconds(60)) }
            last = now
        }
    }
}

/// How far the long works of a command have come, in words, with the time that is left; time comes in as the reading of any clock.
struct WorkProgress: Sendable {
    /// What is known of one work since it was first seen.
    private struct Sight: Sendable {
        let work: LongWork
        let at: Duration
        let done: Double

        /// What is done, how much of it, and how long the rest takes at the pace so far.
        func text(at now: Duration) -> (state: String, left: String?) {
            let present = work.done, total = Double(work.total)
            let amount =
                work.unit.map { "\(Int(present)) of \(work.total) \($0)" }
                ?? (total > 0 ? "\(Int(100 * present / total)) %" : nil)
            let state = work.name + (amount.map { ": " + $0 } ?? "")
            guard present > done, present < total else { return (state, nil) }
            let pace = (present - done) / ((now - at) / .seconds(1)), left = (total - present) / pace
            // Of what comes over a network people know how fast it can be.
            let speed = work.unit == "MB" ? "\(Figures.plain(pace.rounded())) MB/s" : nil
            let words = [speed, left < 1 ? nil : "about \(Figures.seconds(left)) left"].compactMap(\.self)
            return (state, words.isEmpty ? nil : words.joined(separator: ", "))
        }
    }

    private var sights: [Sight] = []

    /// Takes in what is under way now, outermost first.
    mutating func see(_ works: [LongWork], at now: Duration) {
        sights = works.map { work in sights.first { $0.work === work } ?? Sight(work: work, at: now, done: work.done) }
    }

    /// The outermost work and the innermost, and the time that is left for the outermost of which it is known; nil where nothing is under
    /// way.
    func text(at now: Duration) -> String? {
        guard let first = sights.first, let last = sights.last else { return nil }
        let texts = (sights.count > 1 ? [first, last] : [first]).map { $0.text(at: now) }
        let known = texts.firstIndex { $0.left != nil }
        return texts.indices.map { texts[$0].state + (($0 == known ? texts[$0].left : nil).map { ", " + $0 } ?? "") }
            .joined(separator: "; ")
    }
}
