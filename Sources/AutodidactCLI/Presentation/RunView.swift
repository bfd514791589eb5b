import Autodidact
import Composition
import Foundation
import Reports
import Synchronization
import Texts

/// A run's progress on stderr: a live display, plain lines, or one line for each progress event.
final class RunView: Sendable {
    /// The form of the display.
    enum Style: Sendable {
        case live
        case lines
        /// For scripts: every progress event as a line, between the plain ones.
        case everything
    }

    private let console: Console
    private let clock: any WorldClock
    private let writer: TerminalWriter?
    private let log: Mutex<PlainLog>
    private let style: Style
    private let advise: @Sendable (EvaluationResult) -> String?

    /// A view of the run that `title` describes; nothing is shown before the first event or the first quarter of a second.
    ///
    /// - Parameter advise: The advice for a baseline evaluation in which the model solves nothing.
    init(
        title: String, style: Style, console: Console, clock: any WorldClock,
        advise: @escaping @Sendable (EvaluationResult) -> String? = { _ in nil }
    ) {
        (self.style, self.console, self.clock, self.advise) = (style, console, clock, advise)
        let now = clock.monotonic()
        log = Mutex(PlainLog(at: now))
        let display = LiveDisplay(title: title, at: now)
        writer =
            style == .live
            ? TerminalWriter(display: display, color: console.noteColor) { text in
                // A terminal that has gone away must not end a run.
                try? FileHandle.standardError.write(contentsOf: Data(text.utf8))
            } : nil
        guard let writer else { return }
        StatusLine.shared.lend(
            to: StatusLine.Display(
                show: { writer.tick(at: clock.monotonic(), width: Terminal.error.width, work: $0) },
                note: { writer.note($0, at: clock.monotonic(), width: Terminal.error.width) }))
    }

    /// Shows an event of the loop.
    func receive(_ event: LoopEvent) {
        let now = clock.monotonic()
        let advice = if case .baseline(let result) = event { advise(result) } else { nil as String? }
        let notice = Notice.line(on: event, advice: advice)
        if let writer {
            writer.receive(event, at: now, width: Terminal.error.width)
            if let notice { writer.note(notice, at: now, width: Terminal.error.width) }
            return
        }
        // The lock keeps the lines in the order of the events.
        log.withLock { log in
            if style == .everything, case .progress(let phase, let done, let total, _) = event {
                console.note("progress \(phase.rawValue) \(done)/\(total)")
            }
            if let line = log.line(for: event, at: now) { console.note(line) }
            if let notice { console.note(notice) }
        }
    }

    /// Shows a line that stays.
    func note(_ line: String) {
        if let writer { writer.note(line, at: clock.monotonic(), width: Terminal.error.width) } else { console.note(line) }
    }

    /// Draws the last state and lets go of the terminal.
    func close() {
        guard let writer else { return }
        writer.close(at: clock.monotonic(), width: Terminal.error.width)
        StatusLine.shared.takeBack()
    }
}

extension RunView {
    /// A view of the run that a manifest describes.
    convenience init(_ manifest: RunManifest, style: Style, console: Console, clock: any WorldClock) {
        self.init(title: manifest.title, style: style, console: console, clock: clock) { baseline in
            Advice.cutOff(baseline, manifest) ?? Advice.nothingSolved(manifest)
        }
    }
}

/// Warnings and notes on loop events, which are shown at once.
enum Notice {
    /// The line about an event; nil for most.
    ///
    /// - Parameter advice: The advice for a model that solves nothing.
    static func line(on event: LoopEvent, advice: String?) -> String? {
        switch event {
        case .verdictMissing(let phase, let cause):
            "warning: a response could not be judged: \(cause.shown); the work stops if that happens to at least five responses "
                + "and to more than 2 % of \(phase == .evaluate ? "an evaluation" : "a generation")"
        case .baseline(let result) where result.outcomes.allSatisfy { $0.correct == 0 && $0.greedy != true }:
            "note: no response of the base to the held-out problems was judged right" + (advice.map { "; \($0)" } ?? "")
        case .generationCommitted(let record): notes(on: record.metrics)
        default: nil
        }
    }

    /// The lines about a generation's metrics; nil for most.
    private static func notes(on metrics: [String: Double]) -> String? {
        let noTemplates =
            "warning: no thought template was kept, so plain solutions were learned; give worked solutions with one step a line, "
            + "allow longer responses with --maximum-tokens, or let a --teacher write the templates"
        let lines: [String] = [metrics["templates/kept"] == 0 ? noTemplates : nil, mismatch(in: metrics)].compactMap(\.self)
        return lines.isEmpty ? nil : lines.joined(separator: "\n")
    }

    /// The logprob mismatch between a service's sampler and trainer; nil for other models.
    private static func mismatch(in metrics: [String: Double]) -> String? {
        guard let mean = metrics["mismatch/mean"], let largest = metrics["mismatch/largest"], let k3 = metrics["mismatch/k3"] else {
            return nil
        }
        return "sampler and trainer: mean |Δ| \(Figures.plain(mean)), largest \(Figures.plain(largest)), "
            + "k3 \(Figures.plain(k3)) nats"
    }
}
