import Autodidact

/// The held-out result of an improvement before self-teaching, and after each of its rounds.
struct RoundsPlot: Sendable {
    struct Round: Sendable {
        /// A share, from 0 to 1.
        let value: Double
        let text: String
        let isKept: Bool
    }

    /// The first is the model before self-teaching.
    let rounds: [Round]
    let measure: String
    /// The held-out rows.
    let n: Int

    /// The plot, whose line joins the rounds that were kept.
    var picture: Markup {
        let percents: [Double] = rounds.map { 100 * $0.value }
        let ticks = niceTicks(from: max(0, (percents.min() ?? 0) - 1), to: min(100, (percents.max() ?? 0) + 1))
        let frame = PlotFrame(
            width: 800, height: 300, left: 52, right: 24, top: 44, bottom: 52, x: (0, Double(rounds.count - 1)),
            y: (ticks[0], ticks[ticks.count - 1]))
        let points: [SVGPlot.Point] = percents.enumerated().map { frame.point(Double($0), $1) }
        let kept: [SVGPlot.Point] = rounds.indices.filter { rounds[$0].isKept }.map { points[$0] }
        let summary = rounds.indices.map(note).joined(separator: "; ")
        return SVGPlot.picture(width: 800, height: 300, title: "Held-out \(measure) by round", summary: summary) {
            legend
            frame.verticalAxis(ticks) { Figures.fixed($0, decimals(for: ticks)) }
            frame.horizontalAxis(wholeTicks(from: 0, to: rounds.count - 1).map(Double.init), title: "round") { Figures.fixed($0, 0) }
            SVGPlot.polyline(kept, class: "line")
            rounds.indices.map { mark(of: $0, at: points[$0]) }
        }
    }

    private var legend: Markup {
        Markup([
            SVGPlot.label("\(measure) on at least \(counted(n, "held-out row"))", at: (0, 20), class: "strong"),
            SVGPlot.dot((300, 16), radius: 5, class: "mark"),
            SVGPlot.label("kept", at: (311, 20)),
            SVGPlot.diamond((366, 16), radius: 6, class: "mark refused"),
            SVGPlot.label("refused", at: (378, 20)),
        ])
    }

    private func mark(of round: Int, at point: SVGPlot.Point) -> Markup {
        guard rounds[round].isKept else { return SVGPlot.diamond(point, radius: 6.5, class: "mark refused", note: note(on: round)) }
        return SVGPlot.dot(point, radius: 5.5, class: round == 0 ? "mark before" : "mark", note: note(on: round))
    }

    private func note(on round: Int) -> String {
        let name = round == 0 ? "before self-teaching" : "round \(round), \(rounds[round].isKept ? "kept" : "refused")"
        return "\(name): \(rounds[round].text)"
    }
}
