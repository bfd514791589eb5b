import Autodidact
import Composition
import Reports
import Texts

extension FactorOutcome {
    /// The result as text.
    func text(noun: ProblemNoun, color: TerminalColor) -> String {
        func tests(_ title: String, against baseline: String, _ test: (Effect) -> Test) -> String {
            let columns =
                [TextColumn("factor"), TextColumn("level")] + ["n", baseline, title, "points"].map { TextColumn($0, isRightAligned: true) }
                + [TextColumn(""), TextColumn("")]
            let rows = effects.map { effect in
                let test = test(effect)
                return [
                    effect.factor.shown, effect.level.shown, "\(effect.n)", Figures.percent(test.baseline), Figures.percent(test.value),
                    Figures.signed(test.difference.value), Figures.interval(test.difference),
                    test.isSignificant ? "effect" : "",
                ]
            }
            return table(columns: columns, rows: rows, color: color)
        }
        let found = effects.count { $0.accuracy.isSignificant || $0.changed.isSignificant }
        return [
            "\(shortName(model)) on \(task): \(noun.count(n)), \(k) samples at each level",
            tests("right", against: "control", \.accuracy), tests("changed", against: "by chance", \.changed),
            "An effect is shown for \(found) of \(counted(effects.count, "level")), at an error rate of \(Figures.percent(Self.errorRate)) "
                + "over all \(2 * effects.count) tests.",
        ].joined(separator: "\n\n")
    }
}
