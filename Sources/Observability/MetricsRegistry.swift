public import CoreMetrics
import Synchronization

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
