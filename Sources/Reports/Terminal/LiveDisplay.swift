public import Autodidact

/// The live terminal display of a running loop: it receives events and the time, and returns the lines to draw.
///
/// A pure value: time comes in as the reading of any monotonic clock.
public struct LiveDisplay: Sendable {
    /// The text of the first line.
    let title: String
    let started: Duration
    /// The time of the last event; the time between two events belongs to the phase of the later one.
    private(set) var lastEvent: Duration
    private(set) var generation = 0
    private(set) var generations = 0
    private(set) var generationStarted: Duration
    private(set) var phase: PhaseProgress?
    private(set) var baseline: Estimate?
    private(set) var committed: [CommittedGeneration] = []
    private(set) var isFinished = false
    /// The current work and its progress, if it takes long.
    var work: String?
    /// How many generations were committed when the run went on, and the incumbent then.
    private var resumed: (after: Int, incumbent: Estimate)?

    /// One committed generation, as far as the display needs it.
    struct CommittedGeneration: Sendable, Hashable {
        let number: Int
        let candidate: Estimate
        let outcome: GateDecision.Outcome
        let episodes: Int
        let correct: Int
        let seconds: PhaseSeconds
        let alarms: [Alarm]

        init(_ record: GenerationRecord) {
            number = record.number
            candidate = record.evaluation.meanAtK()
            outcome = record.decision.outcome
            episodes = record.episodes
            correct = record.correct
            seconds = record.seconds
            alarms = record.alarms
        }
    }

    /// A display of a run that starts, or resumes, at `now`.
    public init(title: String, at now: Duration) {
        self.title = title
        started = now
        lastEvent = now
        generationStarted = now
    }

    /// A display of the run that a manifest describes.
    public init(_ manifest: RunManifest, at now: Duration) {
        self.init(title: manifest.title, at: now)
    }

    /// Updates the display with an event.
    public mutating func receive(_ event: LoopEvent, at now: Duration) {
        switch event {
        case .baseline(let result):
            note(base: result)
        case .resumed(let records, let result, let incumbent):
            note(base: result)
            committed = records.map(CommittedGeneration.init)
            resumed = (records.count, incumbent.meanAtK())
            generation = records.last?.number ?? 0
        case .generationStarted(let number, let of):
            (generation, generations, generationStarted, phase) = (number, of, now, nil)
        case .progress(let phase, let done, let total, let tokens):
            advance(phase, done: done, total: total, tokens: tokens, at: now)
        case .verdictMissing: return
        case .generationCommitted(let record):
            committed.append(CommittedGeneration(record))
            phase = nil
        case .finished:
            isFinished = true
            phase = nil
        }
        lastEvent = now
    }

    /// The incumbent on the held-out problems.
    var incumbent: Estimate? {
        committed.dropFirst(resumed?.after ?? 0).last { $0.outcome == .promoted }?.candidate ?? resumed?.incumbent ?? baseline
    }

    /// Seconds that are left, from the committed generations and the evaluation that ends the run; nil before the first is committed.
    func secondsLeft(at now: Duration) -> Double? {
        guard !committed.isEmpty, generations > 0, !isFinished else { return nil }
        let count = Double(committed.count)
        let mean = committed.reduce(0) { $0 + $1.seconds.total } / count
        let evaluation = committed.reduce(0) { $0 + $1.seconds[.evaluate] } / count
        let isRunning = generation > (committed.last?.number ?? 0)
        let elapsed = isRunning ? (now - generationStarted) / .seconds(1) : 0
        let remaining = Double(max(0, generations - committed.count))
        // The base and the final incumbent are read once more, on the sealed problems.
        return max(0, remaining * mean - min(elapsed, mean)) + 2 * evaluation
    }

    private mutating func note(base result: EvaluationResult) {
        baseline = result.meanAtK()
        phase = nil
    }

    private mutating func advance(_ phase: Phase, done: Int, total: Int, tokens: Int, at now: Duration) {
        if let current = self.phase, current.phase == phase, current.done <= done {
            self.phase?.advance(done: done, total: total, tokens: tokens, at: now)
        } else {
            self.phase = PhaseProgress(phase, done: done, total: total, tokens: tokens, from: lastEvent, at: now)
        }
    }
}

extension LiveDisplay {
    /// The lines to draw, none wider than `width` columns.
    public func lines(width: Int, at now: Duration, color: TerminalColor) -> [String] {
        styledLines(width: width, at: now).map { $0.cut(to: max(1, width)).rendered(color) }
    }

    /// As `lines`, before colour.
    func styledLines(width: Int, at now: Duration) -> [StyledText] {
        [
            titleLine(width, now), phaseLine(width), paceLine(width, now), accuracyLine(width), gateLine(width), alarmLine(width),
            workLine(width),
        ].filter { !$0.isEmpty }
    }

    private func titleLine(_ width: Int, _ now: Duration) -> StyledText {
        let elapsed = StyledText(Figures.seconds((now - started) / .seconds(1)), .soft)
        let title = StyledText(title, .strong)
        let room = width - elapsed.width - 2
        return room < 12 ? title.cut(to: width) : title.cut(to: room).padded(to: room) + StyledText("  ") + elapsed
    }

    /// Generation, phase, bar and count, in that order of importance.
    private func phaseLine(_ width: Int) -> StyledText {
        let place =
            isFinished
            ? "finished"
            : generation == 0 ? "base model" : "generation \(generation)" + (generations > 0 ? " of \(generations)" : "")
        let head = StyledText(place, .accent)
        guard let phase else { return isFinished ? head : [head, StyledText("starting", .soft)].fitted(to: width) }
        let doing = StyledText(phase.words.doing)
        let count = StyledText("\(phase.done)/\(phase.total)", .soft)
        let room = width - head.width - doing.width - count.width - 6
        let bar = room >= 6 ? StyledText(progressBar(phase.share, width: min(room, 40)), .accent) : StyledText()
        return (bar.isEmpty ? [head, doing, count] : [head, doing, bar, count]).fitted(to: width)
    }

    private func paceLine(_ width: Int, _ now: Duration) -> StyledText {
        var parts: [StyledText] = []
        if let left = secondsLeft(at: now) { parts.append(StyledText("about \(Figures.seconds(left)) left")) }
        if let rate = phase?.tokensPerSecond { parts.append(StyledText("\(Figures.count(rate)) tokens/s")) }
        if let phase, let rate = phase.unitsPerSecond { parts.append(StyledText("\(Figures.count(rate)) \(phase.words.unit)/s")) }
        if let last = committed.last, last.episodes > 0 {
            let share = Double(last.correct) / Double(last.episodes)
            parts.append(StyledText("\(Figures.percent(share)) of training episodes solved in generation \(last.number)", .soft))
        }
        return parts.isEmpty ? StyledText() : parts.fitted(to: width, separator: " · ")
    }

    private func accuracyLine(_ width: Int) -> StyledText {
        guard let baseline, let incumbent else { return StyledText() }
        let course = [baseline.value] + committed.map(\.candidate.value)
        let figure = "accuracy \(Figures.percent(incumbent.value))"
        return [
            StyledText("held-out", .soft), StyledText(sparkline(course, limit: max(8, width / 4)), .accent), StyledText(figure, .strong),
            StyledText(Figures.interval(incumbent), .soft), StyledText("from \(Figures.percent(baseline.value))", .soft),
        ].fitted(to: width)
    }

    /// The alarms of the last generation; those of earlier ones are counted at the end.
    private func alarmLine(_ width: Int) -> StyledText {
        guard let last = committed.last, let first = last.alarms.first else { return StyledText() }
        let more = last.alarms.count > 1 ? " (and \(last.alarms.count - 1) more)" : ""
        return [StyledText("alarm   ", .bad), StyledText("\(first.name)\(more): \(PlainWords.sentence(first.finding))")].fitted(to: width)
    }

    private func workLine(_ width: Int) -> StyledText {
        guard let work, !isFinished else { return StyledText() }
        return [StyledText("now     ", .soft), StyledText(work)].fitted(to: width)
    }

    private func gateLine(_ width: Int) -> StyledText {
        guard !committed.isEmpty else { return StyledText() }
        let promoted = committed.count { $0.outcome == .promoted }
        let shown = committed.suffix(max(8, width / 4))
        let marks = shown.reduce(StyledText()) {
            $0 + ($1.outcome == .promoted ? StyledText("●", .good) : StyledText("◇", .bad))
        }
        let counts = "\(promoted) promoted, \(committed.count - promoted) rolled back"
        return [StyledText("updates ", .soft), marks, StyledText(counts)].fitted(to: width)
    }
}

/// How far the present phase has come, and how fast it goes.
struct PhaseProgress: Sendable, Hashable {
    let phase: Phase
    private(set) var done: Int
    private(set) var total: Int
    private(set) var tokens: Int
    /// When the phase began.
    private let from: Duration
    private var latest: Duration

    /// A phase that began at `from` and has reported for the first time.
    init(_ phase: Phase, done: Int, total: Int, tokens: Int, from: Duration, at now: Duration) {
        self.phase = phase
        self.done = done
        self.total = total
        self.tokens = tokens
        self.from = from
        latest = now
    }

    /// A later report.
    mutating func advance(done: Int, total: Int, tokens: Int, at now: Duration) {
        (self.done, self.total, self.tokens, latest) = (done, total, tokens, now)
    }

    /// 0...1.
    var share: Double { total > 0 ? min(1, Double(done) / Double(total)) : 0 }

    /// Units for each second since the phase began; nil if no time has passed.
    var unitsPerSecond: Double? { rate(done) }

    /// Tokens for each second since the phase began.
    var tokensPerSecond: Double? { rate(tokens) }

    /// The phase's activity, and the unit that it counts.
    var words: (doing: String, unit: String) {
        switch phase {
        case .sample: ("sampling", "samples")
        case .verify: ("judging", "responses")
        case .train: ("training", "sequences")
        case .evaluate: ("evaluating", "responses")
        case .write: ("writing", "items")
        }
    }

    private func rate(_ count: Int) -> Double? {
        let seconds = (latest - from) / .seconds(1)
        return seconds > 0 && count > 0 ? Double(count) / seconds : nil
    }
}

/// A plain-text log of a run, for files, pipes and terminals that cannot redraw: one line for each notable event.
public struct PlainLog: Sendable {
    private let started: Duration
    private var generation = 0
    private var hasReportedSampling = false
    private var sampled: (done: Int, tokens: Int)?

    /// A log that starts at `now`.
    public init(at now: Duration) {
        started = now
    }

    /// The line that an event is worth, without a line end; nil for most progress.
    public mutating func line(for event: LoopEvent, at now: Duration) -> String? {
        text(for: event).map { visibleLine("[\(Figures.seconds((now - started) / .seconds(1)))] \($0)") }
    }

    private mutating func text(for event: LoopEvent) -> String? {
        switch event {
        case .baseline(let result):
            return "base on \(counted(result.outcomes.count, "held-out problem")): \(accuracy(result))"
        case .resumed(let records, let base, let incumbent):
            return "resumed after \(counted(records.count, "committed generation")); base on held-out problems: \(accuracy(base))"
                + (incumbent == base ? "" : ", current model: \(accuracy(incumbent))")
        case .generationStarted(let number, let of):
            (generation, hasReportedSampling, sampled) = (number, false, nil)
            return "generation \(number) of \(of)"
        case .progress(let phase, let done, let total, let tokens):
            return samplingDone(phase, done: done, total: total, tokens: tokens)
        case .verdictMissing: return nil
        case .generationCommitted(let record):
            // An alarm that paused the promotion is in the reason already.
            let told = record.alarms.filter { !record.decision.reason.contains($0.finding) }.map { "; alarm '\($0.name)': \($0.sentence)" }
            return "generation \(record.number) \(record.decision.outcome.rawValue): "
                + PlainWords.sentence(record.decision.reason + told.joined())
        case .finished(let summary):
            return
                "finished: \(summary.after.split.rawValue) problems \(accuracy(summary.before)) → \(accuracy(summary.after)), difference "
                + differenceText(summary.comparison)
        }
    }

    /// Sampling is done when all that was planned is there, or when something else begins.
    private mutating func samplingDone(_ phase: Phase, done: Int, total: Int, tokens: Int) -> String? {
        if phase == .sample { sampled = (done, tokens) }
        guard let sampled, generation > 0, !hasReportedSampling, phase != .sample || done >= total else { return nil }
        hasReportedSampling = true
        return "generation \(generation) drew its first \(counted(sampled.done, "sample")), \(Figures.count(sampled.tokens)) tokens"
    }

    private func accuracy(_ result: EvaluationResult) -> String {
        // The summary's first figure, so that both show one interval.
        let estimate = result.isOnlyGreedy ? result.greedyAccuracy() : result.meanAtK()
        return "accuracy \(Figures.percent(estimate.value)) \(Figures.interval(estimate))"
    }
}

extension RunManifest {
    /// The title of a running run, with its caveats.
    package var title: String {
        "\(recipe) on \(task) · \(model) · seed \(seed)" + (isGated ? "" : " · ungated") + (isUnconfined ? " · unconfined" : "")
            + (votedBy == nil ? "" : " · voted answers")
    }
}

extension ModelSource {
    /// Which files they are, short enough for a line: the model with its commit, and how the hashes of its weights begin.
    package var inWords: String {
        let hashes = weights.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value.prefix(12))" }
        let more = hashes.count > 2 ? ", and \(hashes.count - 2) more" : ""
        return "\(name), \(hashes.prefix(2).joined(separator: ", "))\(more)"
    }
}

/// Values as a row of bars of eight heights, `▁▂▃▄▅▆▇█`, from the lowest to the highest of them; a blank for each value that is not a
/// number.
///
/// Equal values are drawn at middle height. If there are more than `limit` values, the last ones are shown.
func sparkline(_ values: [Double], limit: Int = .max) -> String {
    let shown = values.suffix(max(0, limit))
    let known = shown.filter(\.isFinite)
    guard let low = known.min(), let high = known.max() else { return String(repeating: " ", count: shown.count) }
    let bars = Array("▁▂▃▄▅▆▇█")
    return String(
        shown.map { value in
            guard value.isFinite else { return " " }
            guard high > low else { return bars[3] }
            return bars[min(7, Int((value - low) / (high - low) * 8))]
        }
    )
}

/// A bar of `width` columns, filled up to `share` (0...1) in eighths of a column.
func progressBar(_ share: Double, width: Int) -> String {
    let eighths = Int(((share.isFinite ? min(max(share, 0), 1) : 0) * Double(max(0, width) * 8)).rounded(.down))
    let parts = ["", "▏", "▎", "▍", "▌", "▋", "▊", "▉"]
    let drawn = String(repeating: "█", count: eighths / 8) + parts[eighths % 8]
    return drawn + String(repeating: "░", count: max(0, width - drawn.count))
}
