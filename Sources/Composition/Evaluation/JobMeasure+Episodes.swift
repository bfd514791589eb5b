package import Autodidact
package import Reports
package import TaskLibrary

extension JobMeasure {
    /// The measure of some episodes.
    ///
    /// - Parameter improved: Another model's episodes in the same order of problems; the difference is its value minus this one.
    package func measured(_ episodes: [Episode], improved: [Episode]? = nil) -> MeasuredValue {
        func rows(of list: [Episode]) -> [[Double]] { list.map { statistics(ofApplied: $0) } }
        return measured(rows: rows(of: episodes), improved: improved.map { rows(of: $0) })
    }

    /// The same for the statistics of rows; the difference covers the first rows, which both lists have.
    package func measured(rows: [[Double]], improved: [[Double]]?) -> MeasuredValue {
        func interval(_ range: Estimate) -> String { "[\(number(of: range.low)), \(number(of: range.high))]" }
        let found = estimate(of: rows)
        let after: [[Double]] = Array((improved ?? []).prefix(rows.count))
        let paired = after.isEmpty ? nil : comparison(of: after, with: Array(rows.prefix(after.count)))
        var result = MeasuredValue(
            key: key, name: name, text: text(of: found.value), value: found, difference: paired?.difference, pValue: paired?.pValue)
        result.intervalText = interval(found)
        result.differenceText = result.difference.map { "\($0.value < 0 ? "" : "+")\(number(of: $0.value)) \(interval($0))" }
        return result
    }
}
