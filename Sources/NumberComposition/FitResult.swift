public import Autodidact
public import NumberSystems
public import Reports
import Systems

/// The measurement of a `FitRequest`, as `result.json` and `--json` hold it.
public struct FitResult: Sendable, Encodable {
    /// The system or a baseline.
    public struct Contestant: Sendable, Hashable, Encodable {
        /// Its name.
        public let name: String
        /// The mean of its figure over the held-out cases, with a 95 % interval.
        public let mean: Estimate
        /// The system's figure minus this one's, paired by case; nil for the system itself.
        public let difference: Estimate?
    }

    /// The request.
    public let request: FitRequest
    /// All settings with their values.
    public let settings: [String: String]
    /// The folder that was written.
    public let folder: String
    /// The kind of the model in it.
    public let kind: String
    /// The figure.
    public let measure: Fit.Measure
    /// The held-out cases in words.
    public let cases: String
    /// Their number.
    public let count: Int
    /// The system, then its baselines.
    public let contestants: [Contestant]
    /// One sentence on the system against its best baseline.
    public let conclusion: String
    /// Sentences that a reader needs to judge the figures.
    public let notes: [String]

    static let reportName = "report.html"

    /// The means and paired differences of a fit, with intervals by Student's t, or by Wilson's for right and wrong.
    init(_ fit: Fit, of request: FitRequest, settings: [String: String], folder: String) throws(NumberError) {
        let own = fit.contestants[0].values
        precondition(fit.contestants.count > 1 && fit.contestants.allSatisfy { $0.values.count == own.count }, "cases must be paired")
        guard own.count > 1 else { throw NumberError("only \(own.count) of the \(fit.cases) could be measured; add rows") }
        if let diverged = fit.contestants.first(where: { !$0.values.allSatisfy(\.isFinite) }) {
            throw NumberError("the training of '\(diverged.name)' has diverged; lower the learning rate")
        }
        (self.request, self.settings, self.folder, kind) = (request, settings, folder, type(of: fit.model).kind)
        (measure, cases, count, notes) = (fit.measure, fit.cases, own.count, fit.notes)
        contestants = fit.contestants.enumerated().map { place, other in
            Contestant(
                name: other.name, mean: Self.estimate(other.values, isShare: fit.measure.isShare),
                difference: place == 0 ? nil : Self.difference(zip(own, other.values).map { $0 - $1 }, ofShares: fit.measure.isShare))
        }
        conclusion =
            Self.conclusion(on: contestants, isHigherBetter: fit.measure.isHigherBetter)
            + (fit.measure.isEstimate ? " This is only a fitted model's estimate, whose own error is unknown and can reverse it." : "")
    }

    /// The result for a terminal.
    public func text(color: TerminalColor = .none) -> String {
        let columns = [TextColumn("")] + titles.map { TextColumn($0, isRightAligned: true) }
        let rows = contestants.map { [$0.name] + cells(of: $0).map { "\($0.value)  \($0.interval)" } }
        let table = table(columns: columns, rows: rows.map { $0.count < 3 ? $0 + [""] : $0 }, color: color)
        let places = "model  \(folder)\nreport \(folder)/\(Self.reportName)"
        return ["\(count) \(cases)", table, conclusion, notes.map(visibleLine).joined(separator: "\n"), places].filter { !$0.isEmpty }
            .joined(separator: "\n\n")
    }

    /// The report as a page without scripts.
    func html(with pictures: [NumberPicture]) -> String {
        let title = "\(request.system) on \(request.rows ?? request.environment ?? "")"
        let rows = contestants.map { [Markup(text: $0.name)] + cells(of: $0).map { HTMLReport.figure($0.value, $0.interval) } + [.empty] }
        let all = [("seed", "\(request.seed)")] + settings.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        let root = tag("html", ["xmlns": "http://www.w3.org/1999/xhtml", "lang": "en"]) {
            HTMLReport.head(titled: title)
            tag("body") {
                tag("main") {
                    tag("p", class: "kicker") { Markup(text: "Autodidact · \(title)") }
                    tag("h1") { Markup(text: conclusion) }
                    tag("p", class: "note") { Markup(text: "\(count) \(cases), with 95 % intervals; one training run of each.") }
                    HTMLReport.table([.text(.empty)] + titles.map { .figures(Markup(text: $0)) }, rows: rows)
                    notes.map { note in tag("p", class: "notice") { Markup(text: note) } }
                    if !pictures.isEmpty { HTMLReport.section("Pictures") { pictures.map(\.markup) } }
                    HTMLReport.section("Settings") {
                        HTMLReport.table([.text("key"), .figures("value")], rows: all.map { [Markup(text: $0), Markup(text: $1)] })
                    }
                }
            }
        }
        return Markup.document(root)
    }

    private var titles: [String] {
        [measure.name + (measure.isHigherBetter ? "" : " (lower is better)"), "\(contestants[0].name) minus this"]
    }

    private func cells(of contestant: Contestant) -> [(value: String, interval: String)] {
        func plain(_ estimate: Estimate) -> (String, String) {
            (Figures.plain(estimate.value), "[\(Figures.plain(estimate.low)), \(Figures.plain(estimate.high))]")
        }
        let (mean, difference) = (contestant.mean, [contestant.difference].compactMap(\.self))
        guard measure.isShare else { return ([mean] + difference).map(plain) }
        return [(Figures.percent(mean.value), Figures.interval(mean))] + difference.map { (Figures.signed($0.value), Figures.interval($0)) }
    }

    /// The mean of paired differences; shares that differ equally on all cases may still differ otherwise on new ones.
    private static func difference(_ values: [Double], ofShares: Bool) -> Estimate {
        guard ofShares, values.allSatisfy({ $0 == values[0] && abs($0) <= 1 }) else { return estimate(values, isShare: false) }
        let interval = Bootstrap.interval(ofMean: values, within: -1...1)
        return Estimate(values[0], low: interval.low, high: interval.high)
    }

    private static func estimate(_ values: [Double], isShare: Bool) -> Estimate {
        let mean = values.mean
        if isShare, values.allSatisfy({ $0 == 0 || $0 == 1 }) {
            let (low, high) = wilsonInterval(successes: values.count { $0 == 1 }, of: values.count)
            return Estimate(mean, low: low, high: high)
        }
        let variance = values.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / Double(values.count - 1)
        // Beyond 1,000 cases the quantile changes only in its fourth digit.
        let capped = min(values.count, 1000), quantile = StudentT.halfWidth(seeds: capped) * Double(capped).squareRoot()
        let half = quantile * (variance / Double(values.count)).squareRoot()
        return Estimate(mean, low: isShare ? max(0, mean - half) : mean - half, high: isShare ? min(1, mean + half) : mean + half)
    }

    /// The system is called better only if it beats every baseline.
    private static func conclusion(on contestants: [Contestant], isHigherBetter: Bool) -> String {
        let leads = contestants.compactMap { other in
            other.difference.map { (name: other.name, low: isHigherBetter ? $0.low : -$0.high, high: isHigherBetter ? $0.high : -$0.low) }
        }
        let own = "'\(contestants[0].name)'"
        if let lost = leads.filter({ $0.high < 0 }).min(by: { $0.high < $1.high }) { return "The baseline '\(lost.name)' beats \(own)." }
        if let open = leads.first(where: { $0.low <= 0 }) { return "\(own) is not shown to be better than '\(open.name)'." }
        return "\(own) beats " + leads.map { "'\($0.name)'" }.joined(separator: " and ") + "."
    }
}
