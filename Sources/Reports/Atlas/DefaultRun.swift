import Autodidact
import Systems

/// What a recipe's defaults gave under the gate: what `Scripts/default-runs` keeps of `run --json`.
public struct DefaultRun: Sendable, Hashable, Decodable {
    /// The recipe's slug.
    public let recipe: String
    /// The built-in task.
    public let task: String
    /// Its levels; the task's own choice where nil.
    public let level: String?
    /// The run's seed.
    public let seed: UInt64
    /// Samples for each problem.
    public let k: Int
    /// Sealed problems compared.
    public let n: Int
    /// The base model.
    public let before: RunResultJSON.Side
    /// The last model that was kept.
    public let after: RunResultJSON.Side
    /// The paired difference of mean@k.
    public let difference: RunResultJSON.Difference
    /// Problems whose greedy answer became correct.
    public let won: Int
    /// Problems whose greedy answer became wrong.
    public let lost: Int
    /// Generations that the gate kept.
    public let promotions: Int
    /// Generations that it refused.
    public let rollbacks: Int
    /// Every question that a candidate did not pass, in order.
    public let refusals: [RunResultJSON.Check]
    /// Where the time went.
    public let seconds: RunResultJSON.Seconds
}

extension DefaultRun {
    private var generations: Int { promotions + rollbacks }

    var command: String {
        "autodidact run \(recipe) --task \(task)\(level.map { " --level " + $0 } ?? "") --generations \(generations) --seed \(seed)"
    }

    private var gain: String {
        let interval = Figures.interval(Estimate(difference.estimate, low: difference.low, high: difference.high))
        let (from, to) = (Figures.percent(before.meanAtK), Figures.percent(after.meanAtK))
        return "\(from) → \(to), \(Figures.signed(difference.estimate)) \(interval)"
    }

    /// Why the gate kept nothing; nil where it kept something.
    private var refusal: String? { promotions == 0 ? firstRefusal : nil }

    /// That the gain is not the method's: a seeded recipe learns given answers until a generation is kept.
    private var caveat: String? {
        let isSeeded = RecipeCatalogue.all.contains { $0.card.slug == recipe && $0 is any SeededPreferenceRecipe.Type }
        return isSeeded && promotions == 1 ? "The gain is that of the given answers alone: no generation of its own pairs was kept." : nil
    }

    private var firstRefusal: String? {
        guard let check = refusals.first?.check else { return nil }
        let finding = check.finding.replacing(#/, one-sided p = [^;]*/#, with: "")
        return check.stage == .target ? finding : "\(check.name): \(finding)"
    }

    /// For the system's card.
    var sentence: String {
        let came =
            refusal.map { "the gate kept none of \(counted(generations, "generation")) (\($0))" }
                ?? """
                the gate kept \(promotions) of \(counted(generations, "generation")); mean@\(k) \(gain), greedy answers \(won) won and \
                \(lost) lost, on \(counted(n, "sealed problem"))
                """
        let refused = promotions == 0 ? nil : firstRefusal.map { "Its first refusal: \($0)." }
        return ["**With its defaults**, \(came), in \(Figures.seconds(seconds.total)): `\(command)`.", refused, caveat].compactMap(\.self)
            .joined(separator: " ")
    }

    fileprivate var row: String {
        let cells = [
            "`\(recipe)`", task + (level.map { " " + $0 } ?? ""), "\(promotions) of \(generations)", promotions == 0 ? "" : gain,
            promotions == 0 ? "" : "\(won) / \(lost)",
            Figures.seconds(seconds.total), refusal ?? caveat ?? "",
        ]
        return "| \(cells.map(AtlasPage.cell).joined(separator: " | ")) |"
    }
}

extension AtlasPage {
    /// Where the runs with defaults lie, from the folder of the Atlas.
    public static let runsFile = "use/runs.json"

    /// The section about runs with defaults.
    static func section(_ runs: [DefaultRun]) -> String {
        let rows = runs.sorted { $0.recipe < $1.recipe }.map(\.row)
        let counts = Set(runs.map(\.n)).sorted().map(String.init).joined(separator: " or ")
        return """
            <a id="defaults"></a>

            ## Runs with defaults

            What `autodidact run NAME --task TASK` gives on the built-in model where nothing is set but generations and levels, one run \
            each. Studies have no gate; here it decides what is kept. Figures are those of \(counts) sealed problems, before and after, \
            with the 95 % interval of the difference in points. Tasks and numbers of generations differ, so the rows are no ranking.

            | recipe | task | generations kept | mean@k | greedy answers won / lost | time | remark |
            |---|---|---:|---|---:|---:|---|
            \(rows.joined(separator: "\n"))

            Again: `Scripts/default-runs NAME …`, then `autodidact study --atlas`
            """
    }
}
