import Autodidact

extension CompareResult {
    /// The conclusion, in one sentence.
    public var headline: String {
        if let winner { return "\(winner) wins: it beats the base model and every other contestant" }
        guard leaders.count > 1 else { return "No winner: the base model beats every contestant" }
        return "No winner: \(Self.list(leaders)) cannot be told apart on \(n) rows"
    }

    /// The limits of the result, a sentence or two each.
    public var caveats: [String] {
        let contestants = standings.filter { $0.kind != .base }, kinds = Set(contestants.filter(\.spendsTokens).map(\.kind))
        var caveats = failures.map { "\($0.name) failed, and is left out: \($0.reason)" }
        if winner == nil {
            caveats.append(
                detectableDifference < 1
                    ? "These rows can show a difference of about \(Figures.fixed(100 * detectableDifference, 0)) points; half of that "
                        + "takes four times as many." : "These rows are too few to show any difference reliably.")
        }
        if let measure = standings[0].measure { caveats.append("Ranks and tests are by \(measure.name), in points of at most 100.") }
        if unjudged > 0 { caveats.append("Left out because a verdict is missing: \(counted(unjudged, "row")).") }
        let spent = contestants.filter(\.spendsTokens).map { Double($0.tokens) }
        if let least = spent.min(), let most = spent.max(), most > 1.1 * least {
            let isFrugal = contestants.contains { $0.kind == .solver && !$0.isCutShort && Double($0.tokens) < 0.95 * Double(tokens) }
            caveats.append(
                "The tokens differ by more than 10 %, from \(Figures.count(least)) to \(Figures.count(most))."
                    + (isFrugal ? " A solver that stops early, or has a fixed number of attempts, needs fewer." : ""))
        }
        let late = contestants.filter(\.isCutShort).map(\.name), idle = contestants.filter { $0.optimizerSteps == 0 }.map(\.name)
        if !late.isEmpty { caveats.append("The time limit cut \(Self.list(late)) short; the command that repeats this has no limit.") }
        if !idle.isEmpty {
            caveats.append(
                "\(Self.list(idle)) took no optimiser step: there was nothing to learn from, as with a model that is never right, or the "
                    + "tokens ran out first.")
        }
        for standing in contestants {
            guard let predictor = standing.predictor else { continue }
            caveats.append(
                "\(standing.name) uses no tokens, so it got the seconds in its settings; the clock may change its result. It chose the "
                    + "\(predictor) on the held-out rows, on which no contestant is tested.")
        }
        if kinds.isSuperset(of: [.recipe, .solver]) {
            caveats.append(
                "A recipe spent its tokens once, on training. A solver spent them on these rows, and pays again for each later one.")
        }
        if standings[0].kind == .solver, let instruction {
            caveats.append("For the same answers, clients must send this system message: \(instruction)")
        }
        if kinds.contains(.recipe) {
            caveats.append("Each recipe was trained once, with seed \(seed); the intervals cover the choice of rows, not that of the seed.")
        }
        return caveats
    }

    /// The plot, as the content of an SVG file.
    public var svg: String { ComparePlot(self).picture.source + "\n" }

    /// The result for a terminal.
    public func text(color: TerminalColor = .none) -> String {
        func columns(_ names: String..., figures: Set<Int> = []) -> [TextColumn] {
            names.enumerated().map { TextColumn($1, isRightAligned: figures.contains($0)) }
        }
        func points(_ difference: Estimate) -> [String] { [Figures.signed(difference.value), Figures.interval(difference)] }
        let ranking = standings.map { standing -> [String] in
            let gain: Estimate? = standing.measure?.difference ?? standing.gain
            let spent: String = standing.spendsTokens ? Figures.count(standing.tokens) : ""
            let perAnswer: String = standing.predictor != nil ? "" : Figures.count(standing.tokensPerAnswer.rounded())
            return [standing.name, standing.scoreText, Figures.interval(standing.score)]
                + (gain.map(points) ?? ["", ""])
                + [spent, perAnswer, Figures.seconds(standing.seconds)]
        }
        let tests = pairs.map { pair -> [String] in
            let verdict = PlainWords.verdict(isSignificant: pair.isSignificant, beside: pair.difference)
            return ["\(pair.first) − \(pair.second)"] + points(pair.difference) + [verdict]
        }
        let settings = standings.filter { !$0.settings.isEmpty }.map { standing in
            [standing.name, standing.settings.map { $0.replacing(/^(recipe|solver|predictor)\./, with: "") }.joined(separator: " ")]
        }
        let time = Figures.seconds(seconds) + (timeLimit.map { " of \(Figures.seconds($0))" } ?? "")
        let use = standings[0].command.map { [winner == nil ? "use the first" : "use it", $0] }
        let facts = [["time", time], ["plot", plot], ["repeat it", command], use ?? ["next", Self.advice]]
        let blocks = [
            visibleLine(headline) + "\n" + visibleLine(basis),
            table(
                columns: columns("", scoreName, "interval", "gain", "interval", "tokens", "per answer", "time", figures: [1, 3, 5, 6, 7]),
                rows: ranking,
                color: color),
            table(columns: columns("pair", "lead", "interval", "", figures: [1]), rows: tests, color: color),
            ([Self.legend] + caveats.map(visibleLine))
                .joined(separator: "\n"),
            settings.isEmpty ? "" : table(columns: columns("", "settings"), rows: settings, color: color),
            table(columns: columns("", ""), rows: facts, color: color),
        ]
        return blocks.filter { !$0.isEmpty }.joined(separator: "\n\n")
    }

    /// The name of the figure that ranks.
    var scoreName: String { standings[0].measure?.name ?? "accuracy" }

    /// The model, the task and the sizes, in one line.
    var basis: String {
        let each = standings.contains { $0.predictor != nil } ? "recipe or solver" : "contestant"
        return "\(shortName(model)) on \(shortName(task)): \(n) test rows, \(Figures.count(tokens)) tokens for each \(each)"
    }

    private static let legend = """
        Gain (over the base model) and lead are in points, and intervals are 95 %. 'Beyond the noise' allows for the number of \
        pairs; --json has the tests.
        """
    private static let advice = "no contestant is ahead of the base model; give it more --time, or compare others"

    private static func list(_ names: [String]) -> String {
        names.count == 1 ? names[0] : names.dropLast().joined(separator: ", ") + " and " + names[names.count - 1]
    }
}

extension CompareResult.Standing {
    /// The figure by which it ranks, in percent or in points.
    var scoreText: String { measure == nil ? Figures.percent(score.value) : Figures.fixed(100 * score.value, 1) }
}

extension CompareResult.Standing {
    /// Whether it got the token budget.
    var spendsTokens: Bool { kind != .base && predictor == nil }
}
