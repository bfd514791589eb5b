import Autodidact
import Composition
import Dispatch
import Foundation
import Reports
import Synchronization
import Texts

/// The two streams of a command: results on stdout, everything else for people on stderr.
struct Console: Sendable {
    /// Whether the result is printed as JSON.
    let isJSON: Bool
    private let isPlain: Bool

    init(isJSON: Bool, isPlain: Bool = false) {
        self.isJSON = isJSON
        self.isPlain = isPlain
    }

    /// The colour of what `show` prints.
    var color: TerminalColor { color(of: isJSON ? .error : .output) }

    /// The colour of what `note` prints.
    var noteColor: TerminalColor { color(of: .error) }

    /// The columns that tables on stdout may take: no limit where it is not a terminal.
    var width: Int? { Terminal.output.isTerminal ? Terminal.output.width : nil }

    /// Whether stderr is a terminal that can be redrawn.
    var redraws: Bool { Terminal.errorsRedraw }

    /// Prints a result: `value` as JSON on stdout where that was asked for, else `text`.
    func show(_ value: some Encodable, text: @autoclosure () -> String) throws {
        try write(isJSON ? try jsonText(value) : text(), to: .standardOutput)
    }

    /// Prints a part of a result for people on stdout.
    func print(_ text: String) throws { try write(text, to: .standardOutput) }

    /// Prints a remark for people on stderr; one that cannot be printed is not worth failing for.
    func note(_ text: String) { StatusLine.shared.note(text) }

    private func write(_ text: String, to stream: FileHandle) throws {
        StatusLine.shared.clear()
        do {
            try stream.write(contentsOf: Data((text + "\n").utf8))
        } catch {
            throw WorkFailed("the result cannot be written: \(error.localizedDescription)")
        }
    }

    private func color(of terminal: Terminal) -> TerminalColor {
        .chosen(isTerminal: terminal.isTerminal, environment: ProcessInfo.processInfo.environment, isRefused: isPlain)
    }
}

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

/// What the argument parser and the system say, told as this program tells its own errors.
enum ParserMessage {
    private static let unknownOption = "Unknown option '"
    private static let suggestion = "'. Did you mean '"

    /// A message of the argument parser; a suggestion stands only where it is near, which the parser does not ask of short options.
    static func text(_ message: String) -> String {
        let parts = message.components(separatedBy: suggestion)
        guard parts.count == 2, parts[0].hasPrefix(unknownOption), parts[1].hasSuffix("'?") else { return lowercased(message) }
        let option = parts[0].dropFirst(unknownOption.count), known = parts[1].dropLast(2)
        let isNear = nearestName(to: bare(option), among: [bare(known)]) != nil
        return lowercased(parts[0]) + (isNear ? "'; did you mean '\(known)'?" : "'")
    }

    /// A message about something that is missing, with what that is: the parser's whole text says so in a line of help.
    static func explained(_ message: String, by whole: String) -> String {
        let mark = "Help:  "
        guard message.hasPrefix("missing "), let help = whole.split(separator: "\n").first(where: { $0.hasPrefix(mark) }),
            let name = help.range(of: ">  ")
        else { return message }
        let meaning = help[name.upperBound...].trimmingCharacters(in: .whitespaces)
        return meaning.isEmpty ? message : message + ", " + lowercased(meaning.hasSuffix(".") ? String(meaning.dropLast()) : meaning)
    }

    /// A sentence that begins with a word of prose, with a small first letter; for what never begins with a name or a path.
    static func lowercased(_ sentence: String) -> String {
        guard let first = sentence.first, let second = sentence.dropFirst().first, second.isLowercase || second == " " else {
            return sentence
        }
        return first.lowercased() + sentence.dropFirst()
    }

    /// An option without its dashes, which all options share.
    private static func bare(_ option: Substring) -> String { String(option.drop { $0 == "-" }) }
}
