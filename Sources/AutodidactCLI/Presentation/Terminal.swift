import Foundation
import Reports

/// One of the standard streams, as far as it may be a terminal.
struct Terminal: Sendable {
    static let output = Terminal(descriptor: STDOUT_FILENO)
    static let error = Terminal(descriptor: STDERR_FILENO)

    /// Whether stderr is a terminal that can be redrawn.
    static var errorsRedraw: Bool {
        TerminalColor.redraws(isTerminal: error.isTerminal, environment: ProcessInfo.processInfo.environment)
    }

    private let descriptor: Int32

    var isTerminal: Bool { isatty(descriptor) == 1 }

    /// The columns now: as the terminal says, else as COLUMNS says, else 80.
    var width: Int {
        var size = winsize()
        if unsafe ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0 && size.ws_col > 0 { return Int(size.ws_col) }
        return ProcessInfo.processInfo.environment["COLUMNS"].flatMap { Int($0) }.map { max(1, $0) } ?? 80
    }
}
