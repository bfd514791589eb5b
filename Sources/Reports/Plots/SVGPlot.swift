import Foundation

/// The parts that all plots are drawn from.
///
/// Everything is a pure function from numbers to markup; colours are CSS classes.
enum SVGPlot {
    /// A point in pixels.
    typealias Point = (x: Double, y: Double)

    /// A picture with a title and a description for screen readers.
    static func picture(
        width: Double, height: Double, margin: Double = 0, title: String, summary: String, style: Markup = .empty,
        @MarkupBuilder _ content: () -> Markup
    ) -> Markup {
        let (outerWidth, outerHeight) = (pixels(width + 2 * margin), pixels(height + 2 * margin))
        return tag(
            "svg",
            [
                "xmlns": "http://www.w3.org/2000/svg", "viewBox": "\(pixels(-margin)) \(pixels(-margin)) \(outerWidth) \(outerHeight)",
                "width": outerWidth, "height": outerHeight, "role": "img", "class": "plot",
            ]
        ) {
            tag("title") { Markup(text: title) }
            tag("desc") { Markup(text: summary) }
            style
            content()
        }
    }

    /// A small picture inside a table, whose row shows the same in figures.
    static func ornament(width: Double, height: Double, @MarkupBuilder _ content: () -> Markup) -> Markup {
        tag(
            "svg",
            [
                "xmlns": "http://www.w3.org/2000/svg", "viewBox": "0 0 \(pixels(width)) \(pixels(height))", "width": pixels(width),
                "height": pixels(height), "aria-hidden": "true", "class": "plot",
            ],
            content
        )
    }

    /// A straight line.
    static func line(_ a: Point, _ b: Point, class style: String) -> Markup {
        tag("line", ["x1": pixels(a.x), "y1": pixels(a.y), "x2": pixels(b.x), "y2": pixels(b.y), "class": style])
    }

    /// A line through points; nothing for fewer than two.
    static func polyline(_ points: [Point], class style: String) -> Markup {
        points.count < 2 ? .empty : tag("polyline", ["points": list(points), "class": style])
    }

    /// The area between two lines over the same places.
    static func band(_ upper: [Point], _ lower: [Point], class style: String) -> Markup {
        upper.count < 2 ? .empty : tag("polygon", ["points": list(upper + lower.reversed()), "class": style])
    }

    /// A box; one without area is not drawn.
    static func bar(x: Double, y: Double, width: Double, height: Double, class style: String, note: String? = nil) -> Markup {
        guard width > 0 && height > 0 else { return .empty }
        return tag("rect", ["x": pixels(x), "y": pixels(y), "width": pixels(width), "height": pixels(height), "class": style]) {
            if let note { tag("title") { Markup(text: note) } }
        }
    }

    /// A filled or hollow dot, by its class.
    static func dot(_ center: Point, radius: Double, class style: String, note: String? = nil) -> Markup {
        tag("circle", ["cx": pixels(center.x), "cy": pixels(center.y), "r": pixels(radius), "class": style]) {
            if let note { tag("title") { Markup(text: note) } }
        }
    }

    /// A square on its corner, distinguishable from a dot without colour.
    static func diamond(_ center: Point, radius: Double, class style: String, note: String? = nil) -> Markup {
        let corners = [
            (center.x, center.y - radius), (center.x + radius, center.y), (center.x, center.y + radius), (center.x - radius, center.y),
        ]
        return tag("polygon", ["points": list(corners), "class": style]) {
            if let note { tag("title") { Markup(text: note) } }
        }
    }

    /// Text at a point; `anchor` is `start`, `middle` or `end`.
    static func label(_ text: String, at point: Point, anchor: String = "start", class style: String = "tick") -> Markup {
        tag("text", ["x": pixels(point.x), "y": pixels(point.y), "text-anchor": anchor, "class": style]) { Markup(text: text) }
    }

    /// A length in pixels with at most two decimals; never an exponent, never "nan".
    static func pixels(_ value: Double) -> String {
        guard value.isFinite else { return "0" }
        let hundredths = Int((min(max(value, -1e6), 1e6) * 100).rounded())
        let (whole, rest) = (abs(hundredths) / 100, abs(hundredths) % 100)
        let fraction = rest == 0 ? "" : rest % 10 == 0 ? ".\(rest / 10)" : rest < 10 ? ".0\(rest)" : ".\(rest)"
        return (hundredths < 0 ? "-" : "") + "\(whole)" + fraction
    }

    private static func list(_ points: [Point]) -> String {
        points.map { pixels($0.x) + "," + pixels($0.y) }.joined(separator: " ")
    }
}

/// The axes of a plot: the mapping of values to positions, with grid and labels.
struct PlotFrame: Sendable, Hashable {
    /// From values to pixels, left to right.
    let x: LinearScale
    /// From values to pixels, bottom to top.
    let y: LinearScale

    /// A frame that leaves `left`, `right`, `top` and `bottom` pixels around the plotting area of a picture.
    init(
        width: Double, height: Double, left: Double, right: Double, top: Double, bottom: Double, x: (Double, Double),
        y: (Double, Double)
    ) {
        self.x = LinearScale(x.0, x.1, onto: left, width - right)
        self.y = LinearScale(y.0, y.1, onto: height - bottom, top)
    }

    /// The pixel of a pair of values.
    func point(_ xValue: Double, _ yValue: Double) -> SVGPlot.Point { (x(xValue), y(yValue)) }

    /// A grid line and a label for each tick of the vertical axis.
    func verticalAxis(_ ticks: [Double], label: (Double) -> String) -> Markup {
        Markup(
            ticks.map { tick in
                Markup([
                    SVGPlot.line((x.start, y(tick)), (x.end, y(tick)), class: "grid"),
                    SVGPlot.label(label(tick), at: (x.start - 8, y(tick) + 4), anchor: "end"),
                ])
            }
        )
    }

    /// A base line with a label for each tick, and the title of the axis.
    func horizontalAxis(_ ticks: [Double], title: String = "", label: (Double) -> String) -> Markup {
        Markup(
            [SVGPlot.line((x.start, y.start), (x.end, y.start), class: "axis")]
                + ticks.map { SVGPlot.label(label($0), at: (x($0), y.start + 17), anchor: "middle") }
                + [SVGPlot.label(title, at: ((x.start + x.end) / 2, y.start + 36), anchor: "middle", class: "caption")]
        )
    }
}

/// The colours and strokes of all plots, light and dark.
///
/// Blue, orange and grey are distinguishable with every kind of colour vision, and every distinction that they carry is also one of shape,
/// position or text.
enum PlotStyle {
    /// Custom properties on the root element, so that a plot looks alike inside the report and on its own.
    static let palette = """
        :root{--paper:#fcfbf8;--card:#f5f3ed;--ink:#1d2127;--soft:#565e69;--rule:#dedad0;--grid:#e9e6de;
        --after:#1b5a9c;--after-band:#1b5a9c26;--before:#767c86;--before-fill:#767c8640;--refused:#a8480b;
        --sample:#1b5a9c;--verify:#6aa5d8;--train:#b85410;--evaluate:#dd9f57;--write:#767c86}
        @media (prefers-color-scheme:dark){:root{--paper:#14171b;--card:#1c2026;--ink:#e9e6df;--soft:#a6adb7;--rule:#343a43;--grid:#272c33;
        --after:#79b4f2;--after-band:#79b4f22e;--before:#9097a1;--before-fill:#9097a14d;--refused:#f0a25e;
        --sample:#79b4f2;--verify:#3f6f9f;--train:#f0a25e;--evaluate:#a8682c;--write:#9097a1}}
        @media print{:root{--paper:#fff;--card:#f6f6f4;--ink:#111;--soft:#444;--rule:#bbb;--grid:#ddd;
        --after:#1b5a9c;--after-band:#1b5a9c26;--before:#6a6f78;--before-fill:#767c8640;--refused:#a8480b;
        --sample:#1b5a9c;--verify:#6aa5d8;--train:#b85410;--evaluate:#dd9f57;--write:#767c86}}
        """

    /// The CSS rules for the classes that plots use.
    static let rules = """
        .plot{font-family:-apple-system,"Segoe UI",Inter,"Liberation Sans",Roboto,"Helvetica Neue",Arial,sans-serif;
        font-variant-numeric:tabular-nums;overflow:visible}
        .plot text{fill:var(--soft);font-size:12px}.plot text.caption{font-size:12px}.plot text.strong{fill:var(--ink);font-weight:600}
        .plot text.after{fill:var(--after);font-weight:600}.plot text.before{fill:var(--soft)}
        .plot .grid{stroke:var(--grid);stroke-width:1}.plot .axis{stroke:var(--soft);stroke-width:1}
        .plot .zero{stroke:var(--soft);stroke-width:1;stroke-dasharray:2 3}
        .plot .line{fill:none;stroke:var(--after);stroke-width:2.25;stroke-linejoin:round;stroke-linecap:round}
        .plot .band{fill:var(--after-band);stroke:none}
        .plot .whisker{stroke:var(--after);stroke-width:1.75}.plot .whisker.before{stroke:var(--before)}
        .plot .whisker.refused{stroke:var(--refused)}.plot .trial{stroke:var(--refused);stroke-width:1.25;stroke-dasharray:3 3}
        .plot .mark{fill:var(--after);stroke:var(--paper);stroke-width:1.5}
        .plot .mark.before{fill:var(--paper);stroke:var(--before);stroke-width:2}
        .plot .mark.refused{fill:var(--paper);stroke:var(--refused);stroke-width:2}
        .plot .point{fill:var(--after);stroke:none}
        .plot .fill{fill:var(--after-band);stroke:var(--after);stroke-width:1.25}
        .plot .outline{fill:none;stroke:var(--before);stroke-width:1.75;stroke-dasharray:4 2.5}
        .plot .sample{fill:var(--sample)}.plot .verify{fill:var(--verify)}.plot .train{fill:var(--train)}
        .plot .evaluate{fill:var(--evaluate)}.plot .write{fill:var(--write)}
        .plot .idle{fill:none;stroke:var(--before);stroke-width:1;stroke-dasharray:2 2}
        """

    /// The style sheet of a standalone plot.
    static let standalone = Markup.styleSheet(palette + rules + "svg{background:var(--paper)}")
}

/// Maps values onto pixels along one axis.
struct LinearScale: Sendable, Hashable {
    /// The value at the beginning of the axis.
    let low: Double
    /// The value at its end; differs from `low`.
    let high: Double
    /// The pixel of `low`.
    let start: Double
    /// The pixel of `high`.
    let end: Double

    /// A scale; a range of no width is given one.
    init(_ low: Double, _ high: Double, onto start: Double, _ end: Double) {
        self.low = low
        self.high = high > low ? high : low + 1
        self.start = start
        self.end = end
    }

    /// The pixel of a value, kept within the axis.
    func callAsFunction(_ value: Double) -> Double {
        let place = (value - low) / (high - low)
        return start + min(max(place.isFinite ? place : 0, 0), 1) * (end - start)
    }
}

/// Round numbers at equal steps of 1, 2, 2.5 or 5 times a power of ten, from at or below `low` to at or above `high`.
///
/// A range of no width is widened, one that is not a range of numbers becomes 0...1; the result has at least two ticks.
func niceTicks(from low: Double, to high: Double, about count: Int = 5) -> [Double] {
    // The doubled range too must be a number: ticks lie around the limits.
    guard (2 * (high - low)).isFinite && (2 * low).isFinite && (2 * high).isFinite && low <= high && count > 0 else {
        return niceTicks(from: 0, to: 1)
    }
    let least = max(abs(low), abs(high), 1e-12) * 1e-9
    guard high - low > least else {
        let margin = low == 0 ? 0.5 : abs(low) / 2
        return niceTicks(from: low - margin, to: high + margin, about: count)
    }
    let step = niceStep((high - low) / Double(count))
    // The slack keeps a limit that is a tick up to rounding from gaining a step.
    let first = (low / step + 1e-9).rounded(.down)
    let last = (high / step - 1e-9).rounded(.up)
    return stride(from: first, through: last, by: 1).map { $0 * step }
}

/// As `niceTicks`, in whole numbers that do not leave the range: for counts such as generations.
func wholeTicks(from low: Int, to high: Int, about count: Int = 10) -> [Int] {
    guard low < high else { return [low] }
    let step = max(1, Int(niceStep(Double(high - low) / Double(count)).rounded(.up)))
    return Array(stride(from: (low + step - 1) / step * step, through: high, by: step))
}

private func niceStep(_ rough: Double) -> Double {
    let magnitude = pow(10, log10(rough).rounded(.down))
    let factor = [1, 2, 2.5, 5].first { $0 * magnitude >= rough * (1 - 1e-9) } ?? 10
    return factor * magnitude
}

/// The number of decimals that distinguishes neighbouring ticks.
func decimals(for ticks: [Double]) -> Int {
    guard ticks.count > 1 else { return 0 }
    let step = ticks[1] - ticks[0]
    return (0...6).first { abs((step * pow(10, Double($0))).remainder(dividingBy: 1)) < 1e-6 } ?? 6
}
