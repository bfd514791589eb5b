import Autodidact
import Texts

// The recognition of classifiers that are called with a small token limit.
extension LoggedLimit {
    /// The limit of one job's calls; nil unless their answers are labels, of which some are cut off or all have a small limit.
    init?(of calls: [LoggedCall]) {
        let limits = calls.compactMap(\.tokenLimit).filter { $0 <= Self.mostTokens }
        let cut = calls.filter(\.isCut).map(\.reply)
        guard !cut.isEmpty || limits.count >= RequestTemplate.usualCount(among: calls.count),
            ModelAnswers(calls.map(\.reply)).areLabels
        else { return nil }
        // A label may end by itself in a few calls with a higher limit.
        let whole = calls.filter { !$0.isCut }.map(\.reply).tally
        self.init(tokens: Set(limits), cutLabels: Set(cut.tally.filter { $0.value >= whole[$0.key, default: 0] }.keys))
    }

    /// The indices of the calls whose answers were cut off and are no labels, among the calls of any number of jobs.
    ///
    /// - Parameter known: The limit of the job that is wanted, which a few calls may not show.
    static func unfinished(among calls: [LoggedCall], known: LoggedLimit?) -> Set<Int> {
        var unfinished = Set(calls.indices.filter { calls[$0].isCut })
        if unfinished.isEmpty { return [] }
        for group in LoggedJobs.groups(of: calls.map(\.conversation), formats: calls.map(\.format)) {
            let cut = group.filter { calls[$0].isCut }
            let short = cut.filter { mayBeLabel(calls[$0].reply) }
            let recur = short.map { calls[$0].reply }.tally.values.contains { $0 >= LoggedJobs.fewestSharing(among: group.count) }
            let areLabels = recur && 10 * short.count >= 9 * cut.count && ModelAnswers(group.map { calls[$0].reply }).areLabels
            if areLabels || known?.cutLabels.isEmpty == false { unfinished.subtract(short) }
        }
        return unfinished
    }

    /// Whether a text has at most three words, and is not the beginning of JSON, code or a tool call.
    private static func mayBeLabel(_ text: String) -> Bool {
        text.utf8.count <= 40 && text.split(whereSeparator: \.isWhitespace).count <= 3 && !text.contains(where: "{[<`".contains)
    }
}
