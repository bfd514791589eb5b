import Composition
import Foundation
import Reports

/// The two streams of a command: results on stdout, notes and progress on stderr.
struct Console: Sendable {
    /// Whether the result is printed as JSON.
    let isJSON: Bool
    private let isPlain: Bool

    init(isJSON: Bool, isPlain: Bool = false) {
        self.isJSON = isJSON
        self.isPlain = isPlain
    }

    /// The colours for `show`.
    var color: TerminalColor { color(of: isJSON ? .error : .output) }

    /// The colours for `note`.
    var noteColor: TerminalColor { color(of: .error) }

    /// The columns that tables on stdout may take: no limit if it is not a terminal.
    var width: Int? { Terminal.output.isTerminal ? Terminal.output.width : nil }

    /// Whether stderr is a terminal that can be redrawn.
    var redraws: Bool { Terminal.errorsRedraw }

    /// Prints a result on stdout: `value` as JSON with `--json`, else `text`.
    func show(_ value: some Encodable, text: @autoclosure () -> String) throws {
        try write(isJSON ? try jsonText(value) : text(), to: .standardOutput)
    }

    /// Prints a part of a text result on stdout.
    func print(_ text: String) throws { try write(text, to: .standardOutput) }

    /// Prints a note on stderr; a failure to print it is ignored.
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
