package import Autodidact
package import Reports
package import TaskLibrary

extension JobMeasure {
    /// The measure of some episodes.
    ///
    /// - Parameter improved: Another model's episodes; the difference is its value minus that of `episodes`, on the problems of both.
    package func measured(_ episodes: [Episode], improved: [Episode]? = nil) -> MeasuredValue {
        func row(of episode: Episode) -> [Double] {
            statistics(of: episode.response, reference: episode.problem.reference, prompt: episode.problem.prompt)
        }
        let rows = episodes.map { row(of: $0) }
        let others = Dictionary((improved ?? []).map { ($0.problem.id, $0) }) { first, _ in first }
        var before: [[Double]] = []
        var after: [[Double]] = []
        for (episode, own) in zip(episodes, rows) {
            guard let other = others[episode.problem.id] else { continue }
            before.append(own)
            after.append(row(of: other))
        }
        let estimated = estimate(of: rows)
        let paired = after.isEmpty ? nil : comparison(of: after, with: before)
        return MeasuredValue(
            key: key, name: name, text: text(of: estimated.value), value: estimated, difference: paired?.difference, pValue: paired?.pValue)
    }
}
