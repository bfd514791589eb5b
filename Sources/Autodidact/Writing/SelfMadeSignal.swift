/// A signal that models give themselves in place of a verdict, and that the record compares with the truth if that is known.
public enum SelfMadeSignal: String, Sendable, Hashable, CaseIterable {
    /// Responses that are taken as the right answer, such as a majority's.
    case labels
    /// Responses that another player has judged to be right.
    case praise

    /// The metric that counts the responses whose truth was known.
    public var checkedMetric: String { rawValue + "/checked" }
    /// The metric that counts the wrong ones among them.
    public var wrongMetric: String { rawValue + "/wrong" }
}

extension Workshop {
    /// Counts how many of the responses that a recipe takes to be right are wrong; the recipe does not learn which.
    ///
    /// The truth is known for the problems that this workshop has handed out, and for written ones if the task generates its problems and
    /// can read them. Other responses are not counted.
    /// - Throws: `CancellationError`.
    public func audit(_ signal: SelfMadeSignal, _ responses: [(response: String, question: Question)]) async throws {
        defer { meter.charge(.verify) }
        let known = responses.compactMap { response, question in
            (issued[question.id] ?? (family.isGenerated ? family.problem(asking: question.prompt) : nil)).map { (response, $0) }
        }
        let verdicts = await withTaskGroup(of: Verdict.self) { [verifier = family.verifier] tasks in
            for (response, problem) in known { tasks.addTask { await verifier.verdict(on: response, for: problem) } }
            var verdicts: [Verdict] = []
            for await verdict in tasks where verdict.reward != nil { verdicts.append(verdict) }
            return verdicts
        }
        try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
        guard !verdicts.isEmpty else { return }
        count(signal.checkedMetric, verdicts.count)
        count(signal.wrongMetric, verdicts.count { !$0.isCorrect })
    }
}

extension MetricCard {
    /// The metrics of written problems, and of labels and praise that models give themselves.
    public static let selfMade = [
        MetricCard("written/drafts", "count", "problems that a model wrote"),
        MetricCard(DraftFault.invalid.rawValue, "count", "drafts that were empty, cut off, too long or unreadable for the task"),
        MetricCard(DraftFault.repeated.rawValue, "count", "drafts that equal a given problem or an earlier draft"),
        MetricCard(DraftFault.heldOut.rawValue, "count", "drafts that were dropped for being like a held-out or sealed problem"),
        MetricCard("written/too_long", "count", "requests that did not fit into the writer's context; show fewer examples"),
        MetricCard("written/unanswered", "count", "valid drafts for which no answer was found"),
        MetricCard(Workshop.completedMetric, "count", "responses found for rows without one; 'export --problems' writes them"),
        MetricCard("written/kept", "count", "written problems that the generation kept; 'export --problems' writes them"),
        MetricCard(SelfMadeSignal.labels.checkedMetric, "count", "self-made labels whose truth is known"),
        MetricCard(SelfMadeSignal.labels.wrongMetric, "count", "wrong ones among them; a majority can agree on a wrong answer"),
        MetricCard(SelfMadeSignal.praise.checkedMetric, "count", "responses that another player called right, and whose truth is known"),
        MetricCard(SelfMadeSignal.praise.wrongMetric, "count", "wrong ones among them; players can learn to praise each other"),
    ]
}
