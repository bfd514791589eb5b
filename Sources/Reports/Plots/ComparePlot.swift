import Autodidact

/// The accuracy or primary measure of each contestant of a comparison with its interval, beside the base's.
struct ComparePlot: Sendable {
    private let result: CompareResult
    private let width = 800.0, rowHeight = 34.0
    /// The most characters of a name and of a title that are drawn, and the assumed pixels of one.
    private static let longestName = 40, longestTitle = 110, characterWidth = 7.0

    init(_ result: CompareResult) { self.result = result }

    /// The plot as a file of its own.
    var picture: Markup {
        let standings = result.standings, height = 112 + rowHeight * Double(standings.count)
        let ticks = niceTicks(from: standings.map(\.score.low).min() ?? 0, to: standings.map(\.score.high).max() ?? 1, about: 6)
        let names = Double(min(Self.longestName, standings.map(\.name.count).max() ?? 0))
        let frame = PlotFrame(
            width: width, height: height, left: 24 + Self.characterWidth * names, right: 160, top: 48, bottom: 64,
            x: (ticks[0], ticks[ticks.count - 1]), y: (0, 1))
        let summary = standings.map { "\($0.name) \(figures(of: $0))" }.joined(separator: "; ") + "."
        let unit = standings[0].measure == nil ? "%" : "points"
        func rule(at share: Double, class style: String) -> Markup {
            SVGPlot.line((frame.x(share), frame.y.end), (frame.x(share), frame.y.start), class: style)
        }
        return SVGPlot.picture(
            width: width, height: height, margin: 16, title: result.headline, summary: summary, style: PlotStyle.standalone
        ) {
            SVGPlot.label(cut(result.headline, to: Self.longestTitle), at: (0, 14), class: "strong")
            SVGPlot.label(cut(result.basis, to: Self.longestTitle), at: (0, 32))
            ticks.map { rule(at: $0, class: "grid") }
            standings.filter { $0.kind == .base }.map { rule(at: $0.score.value, class: "zero") }
            frame.horizontalAxis(ticks, title: "\(result.scoreName) in \(unit), with 95 % intervals") {
                Figures.fixed(100 * $0, decimals(for: ticks.map { 100 * $0 }))
            }
            SVGPlot.label(
                "filled: not beaten by the first in a paired test with Holm's correction; dashed: the base model", at: (0, height - 4))
            standings.enumerated().map { row($0.element, at: frame.y.end + rowHeight * (Double($0.offset) + 0.5), in: frame) }
        }
    }

    private func row(_ standing: CompareResult.Standing, at y: Double, in frame: PlotFrame) -> Markup {
        let score = standing.score
        let leads = result.leaders.contains(standing.name)
        let style = leads ? "" : "before"
        let tokens = standing.spendsTokens ? "\(Figures.count(standing.tokens)) tokens" : ""
        return Markup([
            SVGPlot.label(cut(standing.name, to: Self.longestName), at: (frame.x.start - 14, y + 4), anchor: "end"),
            SVGPlot.line((frame.x(score.low), y), (frame.x(score.high), y), class: "whisker \(style)"),
            SVGPlot.dot(
                (frame.x(score.value), y), radius: 5, class: "mark \(style)", note: "\(standing.name): \(figures(of: standing))"),
            SVGPlot.label(standing.scoreText, at: (frame.x.end + 64, y + 4), anchor: "end", class: leads ? "after" : "before"),
            SVGPlot.label(tokens, at: (width, y + 4), anchor: "end"),
        ])
    }

    private func figures(of standing: CompareResult.Standing) -> String {
        "\(standing.scoreText) \(Figures.interval(standing.score))"
    }

    private func cut(_ text: String, to length: Int) -> String { text.count > length ? text.prefix(length - 1) + "…" : text }
}
