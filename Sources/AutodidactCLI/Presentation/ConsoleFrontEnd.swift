import Autodidact
import Composition

extension RunEnvironment {
    /// The default environment of a command that prints to this console.
    init(_ console: Console) {
        self.init(notify: console.note)
        frontEnd = console
    }
}

extension Console: FrontEnd {
    func interruptible<Result: Sendable>(notice: String, _ work: @escaping @Sendable () async throws -> Result) async throws -> Result {
        try await Interruption.shared.stopping(notice: { note(notice) }, perform: work)
    }

    func display(titled title: String, clock: any WorldClock) -> any ProgressDisplay {
        RunView(title: title, style: redraws ? .live : .lines, console: self, clock: clock)
    }
}

extension RunView: ProgressDisplay {}
