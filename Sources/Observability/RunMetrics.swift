public import Autodidact
public import CoreMetrics
import Synchronization
import Texts

/// A recorder that turns the events of a loop into metrics.
///
/// Counters are sums over the run's committed generations, including those before a resume, so they are exact and do not reset with the
/// process.
public struct RunMetrics: Sendable {
    private let registry: MetricsRegistry
    private let clock: any WorldClock

    /// Writes into a registry, which must have the definitions of `RunMetric`.
    public init(_ registry: MetricsRegistry, clock: any WorldClock) {
        (self.registry, self.clock) = (registry, clock)
    }

    /// Initialises the metrics at the start of a run.
    public func begin(_ manifest: RunManifest, generations: Int) {
        let labels = [
            ("run_id", manifest.runID), ("recipe", manifest.recipe), ("task", manifest.task), ("model", manifest.model),
            ("seed", "\(manifest.seed)"), ("gated", "\(manifest.isGated)"), ("version", manifest.versions["autodidact"] ?? ""),
        ]
        set(.info, 1, labels.map { ($0.0, $0.1.shown) })
        set(.generation, 0)
        set(.generations, Double(generations))
        set(.finished, 0)
        // Start each counter at zero, so that its first increase is visible.
        for metric in [
            RunMetric.episodes, .correct, .unscorable, .tokensSampled, .tokensTrained, .steps, .skippedSteps, .promotions, .rollbacks,
        ] {
            add(metric, 0)
        }
        setPauses([])
        touch()
    }

    /// Records a loop event.
    public func receive(_ event: LoopEvent) {
        switch event {
        case .baseline(let result):
            for weights in ["base", "incumbent"] { set(.heldOut, result, weights) }
        case .resumed(let committed, let baseline, let incumbent):
            for record in committed { add(record) }
            set(.generation, Double(committed.count))
            set(.heldOut, baseline, "base")
            set(.heldOut, incumbent, "incumbent")
        case .generationStarted(let number, let total):
            set(.generation, Double(number))
            set(.generations, Double(total))
        case .progress(let phase, let done, let total, let tokens):
            let label = [("phase", phase.rawValue)]
            set(.phaseDone, Double(done), label)
            set(.phasePlanned, Double(total), label)
            set(.phaseTokens, Double(tokens), label)
        case .verdictMissing: break
        case .generationCommitted(let record):
            add(record)
            if record.decision.outcome == .promoted { set(.heldOut, record.evaluation, "incumbent") }
        case .finished(let summary):
            if summary.after.split == .sealed {
                set(.sealed, summary.before, "base")
                set(.sealed, summary.after, "incumbent")
            }
            set(.finished, 1)
        }
        touch()
    }

    private func add(_ record: GenerationRecord) {
        add(.episodes, Double(record.episodes))
        add(.correct, Double(record.correct))
        add(.unscorable, Double(record.unscorable))
        add(.tokensSampled, Double(record.tokensSampled))
        add(.tokensTrained, Double(record.tokensTrained))
        add(.steps, count("train/steps", of: record))
        add(.skippedSteps, count("train/skipped_steps", of: record))
        add(record.decision.outcome == .promoted ? .promotions : .rollbacks, 1)
        for alarm in record.alarms { add(.alarms, 1, [("alarm", alarm.name)]) }
        setPauses(record.pauses)
        for phase in Phase.allCases {
            Recorder(
                label: RunMetric.phaseSeconds.rawValue, dimensions: [("phase", phase.rawValue)], aggregate: true, factory: registry
            ).record(record.seconds[phase])
        }
        for (name, value) in record.metrics { set(.figure, value, [("name", name)]) }
        set(.heldOut, record.evaluation, "candidate")
    }

    /// Sets a series for every alarm that can pause, so that the end of a pause is visible.
    private func setPauses(_ pauses: [AlarmPause]) {
        let standing = Set(pauses.map(\.alarm.name))
        for name in standing.union(AlarmPause.names) { set(.paused, standing.contains(name) ? 1 : 0, [("alarm", name)]) }
    }

    /// A count from a record's metrics; 0 if it is missing, negative or not finite.
    private func count(_ name: String, of record: GenerationRecord) -> Double {
        guard let count = record.metrics[name], count.isFinite else { return 0 }
        return max(0, count)
    }

    private func touch() { set(.lastEvent, clock.secondsSince1970()) }

    /// Sets the mean@k of an evaluation, or NaN if none of its responses could be judged.
    private func set(_ metric: RunMetric, _ result: EvaluationResult, _ weights: String) {
        let isKnown = result.outcomes.contains { $0.judged > 0 }
        set(metric, isKnown ? result.meanAtK().value : .nan, [("weights", weights)])
    }

    private func set(_ metric: RunMetric, _ value: Double, _ labels: [(String, String)] = []) {
        Meter(label: metric.rawValue, dimensions: labels, factory: registry).set(value)
    }

    private func add(_ metric: RunMetric, _ amount: Double, _ labels: [(String, String)] = []) {
        FloatingPointCounter(label: metric.rawValue, dimensions: labels, factory: registry).increment(by: amount)
    }
}

/// The metrics of a run; `docs/METRICS.md` has the same table, and a test keeps the two in sync.
///
/// Names, labels and meanings are stable.
public enum RunMetric: String, CaseIterable, Sendable {
    /// Always 1; its labels describe the run.
    case info = "autodidact_run_info"
    /// Generations.
    case generation = "autodidact_generation"
    case generations = "autodidact_generations"
    /// The progress of the current phase.
    case phaseDone = "autodidact_phase_done"
    case phasePlanned = "autodidact_phase_planned"
    case phaseTokens = "autodidact_phase_tokens"
    case phaseSeconds = "autodidact_phase_seconds"
    /// Sums over committed generations.
    case episodes = "autodidact_episodes_total"
    case correct = "autodidact_correct_episodes_total"
    case unscorable = "autodidact_unscorable_verdicts_total"
    case tokensSampled = "autodidact_tokens_sampled_total"
    case tokensTrained = "autodidact_tokens_trained_total"
    case steps = "autodidact_optimizer_steps_total"
    case skippedSteps = "autodidact_skipped_steps_total"
    case promotions = "autodidact_promotions_total"
    case rollbacks = "autodidact_rollbacks_total"
    case alarms = "autodidact_alarms_total"
    case paused = "autodidact_promotion_paused"
    /// Evaluations.
    case heldOut = "autodidact_heldout_mean_at_k"
    case sealed = "autodidact_sealed_mean_at_k"
    case figure = "autodidact_generation_metric"
    /// The status of the run.
    case finished = "autodidact_run_finished"
    case lastEvent = "autodidact_last_event_timestamp_seconds"

    /// Kind, labels and help.
    public var definition: MetricDefinition {
        switch self {
        case .info:
            metric(.gauge, "Always 1; the labels describe the run.", ["run_id", "recipe", "task", "model", "seed", "gated", "version"])
        case .generation: metric(.gauge, "The most recently started generation; 0 before the first.")
        case .generations: metric(.gauge, "The planned number of generations.")
        case .phaseDone: metric(.gauge, "Units of the phase that are done: episodes, sequences or responses.", ["phase"])
        case .phasePlanned: metric(.gauge, "Units of the phase that are planned.", ["phase"])
        case .phaseTokens: metric(.gauge, "Tokens of the phase so far.", ["phase"])
        case .phaseSeconds: metric(.summary, "Seconds that committed generations spent in the phase.", ["phase"])
        case .episodes: metric(.counter, "Episodes made for training.")
        case .correct: metric(.counter, "Training episodes that were correct.")
        case .unscorable: metric(.counter, "Training episodes that could not be judged.")
        case .tokensSampled: metric(.counter, "Tokens sampled for training.")
        case .tokensTrained: metric(.counter, "Tokens that passed through the trainer.")
        case .steps: metric(.counter, "Optimiser steps that were applied.")
        case .skippedSteps: metric(.counter, "Optimiser steps that were skipped for a gradient that is not finite.")
        case .promotions: metric(.counter, "Candidates that replaced the incumbent.")
        case .rollbacks: metric(.counter, "Candidates that were discarded.")
        case .alarms: metric(.counter, "Alarms that were raised.", ["alarm"])
        case .paused:
            metric(.gauge, "1 while the last committed generation leaves promotion paused by the alarm, else 0.", ["alarm"])
        case .heldOut: metric(.gauge, "mean@k on the held-out problems, 0 to 1; weights: base, incumbent, candidate.", ["weights"])
        case .sealed: metric(.gauge, "mean@k on the sealed problems, read once at the end; weights: base, incumbent.", ["weights"])
        case .figure: metric(.gauge, "A named metric, from the last committed generation that recorded it.", ["name"])
        case .finished: metric(.gauge, "1 once the run is finished, else 0.")
        case .lastEvent: metric(.gauge, "Time of the loop's last event, in seconds since 1970.")
        }
    }

    /// The definitions of all metrics.
    public static var definitions: [MetricDefinition] { allCases.map(\.definition) }

    private func metric(_ kind: MetricDefinition.Kind, _ help: String, _ labels: [String] = []) -> MetricDefinition {
        MetricDefinition(rawValue, kind, labels: labels, help: help)
    }
}

/// The definition of a metric: its name, kind, labels and help text.
public struct MetricDefinition: Sendable, Hashable {
    /// The Prometheus metric types that are used here.
    public enum Kind: String, Sendable, Hashable {
        /// Only grows while the program runs.
        case counter
        /// Goes up and down.
        case gauge
        /// A count and a sum; no quantiles are kept.
        case summary
    }

    /// A valid Prometheus name: letters, digits, underscores and colons, not starting with a digit.
    public let name: String
    /// Its metric type.
    public let kind: Kind
    /// The names of its labels.
    public let labels: [String]
    /// A one-sentence description, with the unit.
    public let help: String

    /// A definition.
    public init(_ name: String, _ kind: Kind, labels: [String] = [], help: String) {
        (self.name, self.kind, self.labels, self.help) = (name, kind, labels, help)
    }
}

/// One series of a metric: the values of one combination of labels.
protocol MetricSeries: AnyObject, Sendable {
    static var kind: MetricDefinition.Kind { get }

    init()

    /// The current values, each with the suffix for the metric's name.
    var samples: [(suffix: String, value: Double)] { get }
}

/// A counter's series; whole numbers are exact up to 2⁵³.
final class CounterSeries: MetricSeries, CounterHandler, FloatingPointCounterHandler {
    static let kind = MetricDefinition.Kind.counter
    private let total = Mutex(0.0)

    var samples: [(suffix: String, value: Double)] { [("", total.withLock { $0 })] }

    func increment(by amount: Int64) { increment(by: Double(amount)) }

    func increment(by amount: Double) {
        precondition(amount >= 0, "a counter was increased by \(amount); counters only grow")
        total.withLock { $0 += amount }
    }

    func reset() { total.withLock { $0 = 0 } }
}

/// A gauge's series, which holds the last value.
final class GaugeSeries: MetricSeries, MeterHandler, RecorderHandler {
    static let kind = MetricDefinition.Kind.gauge
    private let value = Mutex(0.0)

    var samples: [(suffix: String, value: Double)] { [("", value.withLock { $0 })] }

    func set(_ new: Int64) { set(Double(new)) }

    func set(_ new: Double) { value.withLock { $0 = new } }

    func increment(by amount: Double) { value.withLock { $0 += amount } }

    func decrement(by amount: Double) { value.withLock { $0 -= amount } }

    func record(_ new: Int64) { set(new) }

    func record(_ new: Double) { set(new) }
}

/// A summary's series: the count and sum of its values, with durations in seconds.
final class SummarySeries: MetricSeries, RecorderHandler, TimerHandler {
    static let kind = MetricDefinition.Kind.summary
    private let state = Mutex((sum: 0.0, count: 0.0))

    var samples: [(suffix: String, value: Double)] {
        let (sum, count) = state.withLock { ($0.sum, $0.count) }
        return [("_sum", sum), ("_count", count)]
    }

    func record(_ value: Int64) { record(Double(value)) }

    func record(_ value: Double) {
        state.withLock { $0 = ($0.sum + value, $0.count + 1) }
    }

    func recordNanoseconds(_ duration: Int64) { record(Double(duration) / 1_000_000_000) }
}

/// An in-memory swift-metrics backend whose values `text` exposes in the Prometheus format.
///
/// Pass it to counters and gauges explicitly (`factory:`) instead of bootstrapping it globally, so that runs or tests in one process do
/// not share it.
public final class MetricsRegistry: MetricsFactory, Sendable {
    /// A metric with its series by labels, which are sorted by name.
    struct Family {
        var kind: MetricDefinition.Kind
        var help: String?
        var series: [[MetricLabel]: any MetricSeries] = [:]
    }

    private let families: Mutex<[String: Family]>

    /// Creates a registry with help texts from these definitions; a metric is not exposed before its first value.
    public init(_ definitions: [MetricDefinition] = []) {
        let known = definitions.map { ($0.name, Family(kind: $0.kind, help: $0.help)) }
        families = Mutex(Dictionary(uniqueKeysWithValues: known))
    }

    /// All current values, in the Prometheus text format, version 0.0.4.
    public var text: String { PrometheusText.text(of: families.withLock { $0 }) }

    /// The series of a counter.
    public func makeCounter(label: String, dimensions: [(String, String)]) -> any CounterHandler {
        series(CounterSeries.self, label, dimensions)
    }

    /// The series of a counter of fractions.
    public func makeFloatingPointCounter(label: String, dimensions: [(String, String)]) -> any FloatingPointCounterHandler {
        series(CounterSeries.self, label, dimensions)
    }

    /// The series of a gauge.
    public func makeMeter(label: String, dimensions: [(String, String)]) -> any MeterHandler {
        series(GaugeSeries.self, label, dimensions)
    }

    /// The series of a gauge or, if values are aggregated, of a summary.
    public func makeRecorder(label: String, dimensions: [(String, String)], aggregate: Bool) -> any RecorderHandler {
        if aggregate { series(SummarySeries.self, label, dimensions) } else { series(GaugeSeries.self, label, dimensions) }
    }

    /// The series of a summary of seconds.
    public func makeTimer(label: String, dimensions: [(String, String)]) -> any TimerHandler {
        series(SummarySeries.self, label, dimensions)
    }

    /// Forgets a series.
    public func destroyCounter(_ handler: any CounterHandler) { remove(handler) }

    /// Forgets a series.
    public func destroyFloatingPointCounter(_ handler: any FloatingPointCounterHandler) { remove(handler) }

    /// Forgets a series.
    public func destroyMeter(_ handler: any MeterHandler) { remove(handler) }

    /// Forgets a series.
    public func destroyRecorder(_ handler: any RecorderHandler) { remove(handler) }

    /// Forgets a series.
    public func destroyTimer(_ handler: any TimerHandler) { remove(handler) }

    /// The series of these labels, the same at every call; a label that is given twice has its last value.
    private func series<S: MetricSeries>(_ type: S.Type, _ name: String, _ dimensions: [(String, String)]) -> S {
        let byName = Dictionary(dimensions, uniquingKeysWith: { $1 })
        let labels = byName.keys.sorted().map { MetricLabel(name: PrometheusText.labelName($0), value: byName[$0] ?? "") }
        let name = PrometheusText.metricName(name)
        return families.withLock { families in
            var family = families[name] ?? Family(kind: S.kind)
            precondition(family.kind == S.kind, "metric \(name) is a \(family.kind.rawValue) and was asked for as a \(S.kind.rawValue)")
            if let known = family.series[labels] as? S { return known }
            let new = S()
            family.series[labels] = new
            families[name] = family
            return new
        }
    }

    private func remove(_ handler: AnyObject) {
        families.withLock { families in
            families = families.mapValues { family in
                var family = family
                family.series = family.series.filter { $0.value !== handler }
                return family
            }
        }
    }
}

/// A label of a series.
struct MetricLabel: Hashable, Sendable {
    let name: String
    let value: String
}

/// The text exposition format of Prometheus, version 0.0.4.
///
/// Metrics are sorted by name and their series by labels, so the same values always give the same text.
enum PrometheusText {
    /// All metrics that have values.
    static func text(of families: [String: MetricsRegistry.Family]) -> String {
        families.filter { !$0.value.series.isEmpty }.sorted { $0.key < $1.key }.map { lines(of: $0.value, named: $0.key) }.joined()
    }

    private static func lines(of family: MetricsRegistry.Family, named name: String) -> String {
        let help = family.help.map { "# HELP \(name) \(escaped($0))\n" } ?? ""
        let series = family.series.map { (labels: labelText($0.key), samples: $0.value.samples) }.sorted { $0.labels < $1.labels }
        let values = series.flatMap { series in
            series.samples.map { "\(name)\($0.suffix)\(series.labels) \(number($0.value))\n" }
        }
        return help + "# TYPE \(name) \(family.kind.rawValue)\n" + values.joined()
    }

    private static func labelText(_ labels: [MetricLabel]) -> String {
        guard !labels.isEmpty else { return "" }
        return "{\(labels.map { "\($0.name)=\"\(escaped($0.value, quotes: true))\"" }.joined(separator: ","))}"
    }

    /// A value as Go's `ParseFloat` reads it: whole numbers without a fraction, `NaN`, `+Inf`, `-Inf`.
    static func number(_ value: Double) -> String {
        if value.isNaN { return "NaN" }
        if value.isInfinite { return value > 0 ? "+Inf" : "-Inf" }
        if value == value.rounded() && value.magnitude < 9_007_199_254_740_992 { return "\(Int64(value))" }
        return "\(value)"
    }

    /// Escapes backslashes and newlines, and in label values also quotes.
    private static func escaped(_ text: String, quotes: Bool = false) -> String {
        var result = String.UnicodeScalarView()
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\\": result.append(contentsOf: "\\\\".unicodeScalars)
            case "\n": result.append(contentsOf: "\\n".unicodeScalars)
            case "\"" where quotes: result.append(contentsOf: "\\\"".unicodeScalars)
            default: result.append(scalar)
            }
        }
        return String(result)
    }

    /// A valid metric name, with each disallowed character replaced by an underscore.
    static func metricName(_ name: String) -> String { allowed(name, colons: true) }

    /// A valid label name, which also excludes colons.
    static func labelName(_ name: String) -> String { allowed(name, colons: false) }

    private static func allowed(_ name: String, colons: Bool) -> String {
        var result = String.UnicodeScalarView()
        for scalar in name.unicodeScalars {
            let isDigit = ("0"..."9").contains(scalar)
            let isAllowed = ("a"..."z").contains(scalar) || ("A"..."Z").contains(scalar) || scalar == "_" || (colons && scalar == ":")
            if isDigit && result.isEmpty { result.append("_") }
            result.append(isAllowed || isDigit ? scalar : "_")
        }
        return result.isEmpty ? "_" : String(result)
    }
}
