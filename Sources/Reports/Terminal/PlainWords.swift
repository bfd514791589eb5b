package import Autodidact

/// The terminal's wording of statistical results, whose tests and technical terms stay in records, JSON and the details of reports.
package enum PlainWords {
    /// The outcome of a test of a difference.
    package static func verdict(isSignificant: Bool) -> String { isSignificant ? "beyond the noise" : "within the noise" }

    /// The outcome of a test at the 5 % level; NaN shows no difference.
    package static func verdict(pValue: Double) -> String { verdict(isSignificant: pValue < 0.05) }

    /// The outcome of a test beside the interval of its difference.
    ///
    /// An exact test on few problems, or one of several, may show no difference although the interval excludes 0.
    package static func verdict(isSignificant: Bool, beside difference: Estimate?) -> String {
        !isSignificant && difference?.excludesZero == true ? "borderline" : verdict(isSignificant: isSignificant)
    }

    /// The same of a test at the 5 % level.
    package static func verdict(pValue: Double, beside difference: Estimate?) -> String {
        verdict(isSignificant: pValue < 0.05, beside: difference)
    }

    /// Replaces mean@k and pass@k in a study's text by nouns, and leaves the rest, which may quote a paper, as it is.
    package static func measures(in text: String) -> String {
        let plain = text.replacing(#/mean@(?:[0-9]+|k)|pass@1(?![0-9])/#, with: "accuracy")
        return plain.replacing(#/pass@([0-9]+)/#) { match in "success in \(match.output.1) tries" }
    }

    /// Rewords a recorded sentence, such as the reason of a decision or the finding of an alarm.
    ///
    /// Records hold these sentences as text, and not all of their figures as fields, so they cannot be composed anew.
    package static func sentence(_ recorded: String) -> String {
        var text = recorded.replacing(#/ at level [0-9][0-9.e−]*(?: of comparison [0-9]+)?/#, with: "")
        text = text.replacing(#/, (?:one-sided )?p = [0-9][0-9.e−\-]*/#, with: "")
        text = text.replacing(#/ for more than (\+[0-9.]+ points)/#) { match in ", and more than \(match.output.1) are required" }
        text = text.replacing(#/ for a loss of more than ([0-9.]+ points)/#) { match in ", and a loss of \(match.output.1) is allowed" }
        text = text.replacing(#/greedy ([0-9]+) won, ([0-9]+) lost/#) { match in
            "greedy answers: \(match.output.1) became right, \(match.output.2) became wrong"
        }
        text = text.replacing(#/ by [^ ]+ standard errors/#, with: "")
        text = text.replacing(#/mean@(?:[0-9]+|k)/#, with: "accuracy")
        text = text.replacing(#/pass@([0-9]+)/#) { match in "solved in \(match.output.1) tries" }
        for (term, plain) in terms { text = text.replacing(term, with: plain) }
        return text
    }

    /// Rewords a recorded sentence on a user's file, whose problems are its rows.
    package static func aboutRows(_ recorded: String) -> String {
        recorded.replacing(#/ problem(s?)\b/#) { match in " row\(match.output.1)" }
    }

    private static let terms: [(String, String)] = [
        ("the incumbent", "the current model"), ("an incumbent", "a current model"), ("previous incumbent", "previous model"),
        ("base and incumbent", "the base and the current model"), ("held out for the gate", "held out for validation"),
        ("rows for the gate", "rows for validation"), ("one more gate", "one more validation"), ("reached its gate", "was validated"),
    ]
}
