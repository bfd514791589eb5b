public import Systems

/// The Atlas page: a Markdown table of the verdicts of all studies, with links to their cards.
///
/// It is a pure function of the records, so that a test can check that the page in the repository is current.
public enum AtlasPage {
    /// The folder of the plots, beside the page.
    public static let plotFolder = "atlas"

    /// The page as Markdown.
    ///
    /// - Parameters:
    ///   - records: The studies, in any order.
    ///   - users: If given, the page links to the page about simulated users.
    ///   - runs: If there are any, the page links to the page about runs with default settings.
    ///   - folder: The relative link from the page to the folder of the cards: empty, or ending in a slash.
    public static func markdown(
        _ records: [StudyRecord], users: UsersRecord? = nil, runs: [DefaultRun] = [], folder: String = "../Atlas/"
    ) -> String {
        let sorted = records.sorted { $0.slug < $1.slug }
        var others: [String] = []
        if users != nil { others.append("- [Simulated users](\(folder)\(usersPage)): how a served model learns from their feedback.") }
        if !runs.isEmpty { others.append("- [Runs with defaults](\(folder)\(runsPage)): the gain of each recipe under the gate.") }
        let parts = [introduction, count(sorted) + findings(sorted), table(sorted, folder: folder), legend]
        return (parts + (others.isEmpty ? [] : ["## Other measurements", others.joined(separator: "\n")])).joined(separator: "\n\n") + "\n"
    }

    /// The plots of a study by file name.
    public static func plots(_ record: StudyRecord) -> [(name: String, svg: String)] {
        let arms = (armsPlotName(record), ArmsPlot(record).picture.source + "\n")
        return [arms]
            + record.curves.compactMap { quantity in
                CurvesPlot(quantity, of: record).map { (curveName(quantity, record), $0.picture.source + "\n") }
            }
    }

    private static let introduction = """
        # Atlas

        Each study compares a published system with its baselines in miniature, by criteria that are code. A system's name links to its
        card, which has the paper's claim, the criteria, the results, the plots and the commands.

        `autodidact study --atlas` judges the records in `Atlas/` by today's criteria, without training, and generates this page and the
        cards. The records hold everything needed to repeat a study. Do not edit these files by hand.
        """

    private static let legend = """
        A lead is in points, with its 95 % interval; one with three decimals has the unit that the card states. A star marks a baseline
        that was not tuned, which favours the system: tuning could undo a win or a tie, but hardly a loss. An analysis proposes no method,
        and has no lead. The time is that of all arms and seeds, on the machine that ran the study.

        ## Verdicts

        | verdict | meaning |
        |---|---|
        | reproduced | Every check that counts holds, and every clause of the claim is tested. |
        | partly | A core check holds, but another check that counts does not, a clause is untested, or a baseline was handicapped. |
        | not reproduced | Every core check fails, and none is open; or every tested clause fails. |
        | undecided | No core check holds and one is open, or a presupposed check is open. |
        | out of reach | The model lacks an ability that the claim presupposes, or the baseline does not behave as presupposed. |
        | ours | As reproduced, but the source states no result, so the claim is ours. |

        A study stays undecided if its seeds vary too much for its effect. Those out of reach need a model that can judge or revise,
        or a baseline that learns or forgets.

        A verdict is about the paper's claim. The first of these *findings* that applies follows it:

        | finding | meaning |
        |---|---|
        | loses | The best plain baseline is ahead by the smallest effect, and the interval excludes 0. |
        | fails in part | A core check fails, although the verdict is *partly* or *undecided*. |
        | holds in miniature | Every check that counts holds, no baseline was handicapped, and only scale or images are untested. |

        A verdict *by earlier rules* belongs to a record that today's study cannot judge, for example because its arms have changed.

        ## Rules

        - Each clause of a claim has checks that vote on it, or is marked as untested.
        - Beating the untrained base, or one plain sample, is never the claim. Such a check is never core, so it cannot give *partly*.
        - An effect passes if its 95 % interval excludes 0, or the stated bound, and its estimate exceeds that by the smallest effect.
          The smallest effect is 2 points for shares; the card states it for each check.
        - An arm *holds up* against another if the interval's lower end lies above the tolerated loss. "No gain" needs the upper end below
          the smallest effect.
        - A check that does not hold is *open* if its interval includes a value that would pass, and *fails* otherwise.
        - A study with *at most* so many seeds doubles them in blocks. It stops early if 99 % intervals show that an ability is missing, or
          decide all core checks and the verdict. Each early look adds at most 0.5 points to a check's one-sided error rate of 2.5 %.
          Estimates are not corrected for stopping early.
        - A check that cannot fail has no vote. Intervals are not corrected for the number of checks.
        - A *plain baseline* is the base, or an arm without the system's main idea, an oracle or a larger budget. The one with the best
          mean counts, which is slightly against the system. Most studies named these arms after their run.
        - If only the baseline's learning rate is tuned, the system usually takes that rate too, which favours the baseline.
        - A system *ties* with that baseline if the interval includes 0, or if the difference is below the smallest effect.

        ## How to read a card

        - An *arm* is one of the methods that a study compares. Its figure is the mean over seeds, with the 95 % Student-t interval, which
          for a share is cut at 0 and 100 %.
        - All arms and seeds are tested on the same sealed problems, so that interval does not include the variation between problem sets.
        - A base is evaluated once, and has Wilson's interval over its problems. A comparison with it includes the variation between
          problems. That is paired if the record has both arms' scores by problem (`byProblem`). Otherwise the base's interval is
          included in full, which errs on the wide side.
        - The *planned bar* is the condition for a reproduction that was set before the study was written. The card lists the study's
          departures from it, and says whether the baselines were tuned.
        - If the criteria were revised after the run, the card says so and gives the first verdict. Verdicts of earlier draws are those of
          their own criteria.
        - Curves are measured on held-out problems.
        - If results on the sealed problems had been seen before, the notes say so. A *second draw*, or a later one, uses other problems
          and other seeds.
        - The arms of a study sample equally many tokens for training, unless the card gives a reason.
        """

    private static func count(_ records: [StudyRecord]) -> String {
        let judged = records.filter(\.isJudged), earlier = records.count(where: \.hasEarlierVerdict)
        let verdicts = StudyVerdict.allCases.compactMap { verdict in
            let count = judged.count { $0.verdict == verdict }
            return count == 0 ? nil : "\(count) \(verdict.rawValue)"
        }
        let known = Set(records.map(\.slug))
        let waiting = StudyCatalogue.known.map { $0.card.slug }.filter { !known.contains($0) }.map { "`\($0)`" }
        return "Of \(judged.count) systems: \(verdicts.joined(separator: ", "))."
            + (earlier == 0 ? "" : " Judged by earlier rules: \(earlier) of these.")
            + (waiting.isEmpty ? "" : " Studies that have not run yet: \(waiting.joined(separator: ", ")).")
    }

    /// The paragraph that counts leads and findings; empty without any lead.
    private static func findings(_ records: [StudyRecord]) -> String {
        let leads = records.compactMap(\.lead)
        if leads.isEmpty { return "" }
        let wins = leads.filter(\.wins)
        let holding = records.count { $0.finding == .holdsInMiniature }
        return "\n\nOf \(leads.count) methods, \(wins.count) clearly beat their best plain baseline, "
            + "\(wins.count(where: \.isBaselineUntuned)) of them an untuned one, and \(leads.count(where: \.loses)) clearly lose to it. "
            + "Claims that hold in miniature: \(holding). All studies use toy models."
    }

    private static func table(_ records: [StudyRecord], folder: String) -> String {
        let head = "| system | verdict | lead over the best plain baseline | time |\n|---|---|---|---:|"
        let rows: [String] = records.map { record in
            let system = "[\(cell(record.title))](\(folder)\(AtlasCard.name(record)))"
            let verdict = "**\(record.outcome)**" + (record.hasEarlierVerdict ? " by earlier rules" : "")
            let lead: String = record.lead.map { $0.figures + ($0.isBaselineUntuned ? "\\*" : "") } ?? "–"
            return "| \(system) | \(verdict) | \(lead) | \(Figures.seconds(record.measuredSeconds)) |"
        }
        return ([head] + rows).joined(separator: "\n")
    }

    private static func armsPlotName(_ record: StudyRecord) -> String { "\(record.slug).svg" }

    private static func curveName(_ quantity: StudyQuantity, _ record: StudyRecord) -> String {
        let name = quantity.measurement.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? String($0) : "-" }.joined()
        return "\(record.slug)-\(name).svg"
    }

    /// The Markdown that shows a plot, on a page whose relative link to the Atlas page is `page`.
    static func image(_ name: String, page: String) -> String {
        let folder = page.lastIndex(of: "/").map { page[...$0] } ?? ""
        return "![\(name)](\(folder)\(plotFolder)/\(name))"
    }

    /// Text escaped for a cell of a Markdown table.
    static func cell(_ text: String) -> String { text.replacing("|", with: "\\|").replacing("\n", with: " ") }
}
