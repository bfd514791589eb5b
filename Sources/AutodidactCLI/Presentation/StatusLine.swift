import Dispatch
import Foundation
import Reports
import Synchronization
import Texts

/// The status line on stderr of a command that takes longer than two seconds: its progress and the remaining time.
///
/// On a terminal it is one line that is redrawn, and erased before other output; otherwise a line is printed now and then.
final class StatusLine: Sendable {
    static let shared = StatusLine()

    /// A command that ends sooner shows no status.
    static let patience = Duration.seconds(2)

    private struct State {
        var course = WorkProgress()
        var pace = Pace()
        /// Whether the line is on the terminal.
        var isDrawn = false
        /// A display that has taken over the terminal, and shows the status itself.
        var display: Display?
    }

    /// A display that takes over the terminal for a while.
    struct Display: Sendable {
        /// Shows the current status.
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

    /// Performs a command's work, and shows its status.
    func during<Result: Sendable>(_ work: @Sendable () async throws -> Result) async throws -> Result {
        // A timer, not a task, since the work itself occupies the cooperative threads.
        let timer = DispatchSource.makeTimerSource(queue: queue)
        timer.schedule(deadline: .now(), repeating: .milliseconds(250))
        timer.setEventHandler { [self] in tick() }
        timer.resume()
        defer {
            timer.cancel()
            // Wait for a redraw in progress, so that it is erased too.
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

    /// Erases the line before other output.
    func clear() { state.withLock { erase(&$0) } }

    /// Hands the status to a display that takes over the terminal, four times a second.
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

    /// Writes to stderr; a failure to print a status is ignored.
    private static func write(_ text: String) { try? FileHandle.standardError.write(contentsOf: Data(text.utf8)) }

    /// The schedule of status lines without a terminal: after two seconds of silence, then ever more rarely, at least once a minute.
    struct Pace: Sendable {
        private var last = Duration.zero
        private var pause = StatusLine.patience

        /// Whether the silence has lasted long enough for the next line.
        func isDue(at now: Duration) -> Bool { now - last >= pause }

        /// Records that a line was printed.
        mutating func told(at now: Duration) {
            if isDue(at: now) { pause = min(pause * 2, .seconds(60)) }
            last = now
        }
    }
}

/// The progress and remaining time of a command's long works, as text; times are readings of any monotonic clock.
struct WorkProgress: Sendable {
    /// A work with the time and the progress at which it was first seen.
    private struct Sight: Sendable {
        let work: LongWork
        let at: Duration
        let done: Double

        /// The work's name and progress, and its remaining time at the pace so far.
        func text(at now: Duration) -> (state: String, left: String?) {
            let present = work.done, total = Double(work.total)
            let state = work.name + (amount(present, at: now).map { ": " + $0 } ?? "")
            guard present > done, present < total else { return (state, nil) }
            let pace = (present - done) / ((now - at) / .seconds(1)), left = (total - present) / pace
            // Downloads also show their speed, which users can judge.
            let speed = work.unit == "MB" ? "\(Figures.plain(pace.rounded())) MB/s" : nil
            let words = [speed, left < 1 ? nil : "about \(Figures.seconds(left)) left"].compactMap(\.self)
            return (state, words.isEmpty ? nil : words.joined(separator: ", "))
        }

        /// The finished units, or their share; until either is above zero, the size of the work and its time so far.
        private func amount(_ present: Double, at now: Duration) -> String? {
            if let unit = work.unit, present >= 1 { return "\(Int(present)) of \(work.total) \(unit)" }
            let percent = work.total > 0 ? Int(100 * present / Double(work.total)) : 0
            if percent > 0 { return "\(percent) %" }
            var parts: [String] = []
            if let unit = work.unit, work.total > 1 { parts.append("\(work.total) \(unit)") }
            let seconds: Double = (now - self.at) / .seconds(1)
            if seconds >= 1 { parts.append("\(Figures.seconds(seconds.rounded(.down))) so far") }
            return parts.isEmpty ? nil : parts.joined(separator: ", ")
        }
    }

    private var sights: [Sight] = []

    /// Updates the works in progress, outermost first.
    mutating func see(_ works: [LongWork], at now: Duration) {
        sights = works.map { work in sights.first { $0.work === work } ?? Sight(work: work, at: now, done: work.done) }
    }

    /// The outermost and the innermost work, with the remaining time of the outermost that has one; nil if no work is in progress.
    func text(at now: Duration) -> String? {
        guard let first = sights.first, let last = sights.last else { return nil }
        let texts = (sights.count > 1 ? [first, last] : [first]).map { $0.text(at: now) }
        let known = texts.firstIndex { $0.left != nil }
        return texts.indices.map { texts[$0].state + (($0 == known ? texts[$0].left : nil).map { ", " + $0 } ?? "") }
            .joined(separator: "; ")
    }
}
