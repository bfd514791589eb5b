/// A solver in which the model checks its own response, tries again if in doubt, and keeps the better attempt by the same check.
///
/// Models rarely fix an answer without an external signal (arXiv:2310.01798), so this is worth its tokens only for models that are known
/// to judge well.
public struct CheckAndRevise: Solver {
    /// The way in which the second attempt is made.
    public enum SecondAttempt: String, Sendable, Hashable, Codable, CaseIterable {
        /// As if there had been no first.
        case afresh
        /// After the first, with a request to correct any mistake in it (`FeedbackPrompts.revision`).
        case revision
    }

    /// How the second attempt is made.
    public let second: SecondAttempt

    /// Creates a solver with the given kind of second attempt.
    public init(_ second: SecondAttempt = .revision) { self.second = second }

    /// `check and revise`, or `check and retry`.
    public var name: String { second == .revision ? "check and revise" : "check and retry" }

    /// The response that the model considers more likely to be right; the confidence is its P(yes).
    public func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution] {
        var drafts = try means.begin(questions)
        let first = drafts.indices.map { DraftOrder(place: $0) }
        try await means.write(first, to: &drafts)
        try await means.check(first, by: .itself, in: &drafts)
        let again = try drafts.indices.compactMap { place -> DraftOrder? in
            guard drafts[place].all[0].finding != nil, !drafts[place].isSettled else { return nil }
            if second == .revision { return try means.again(at: place, after: FeedbackPrompts.revision, in: drafts) }
            let order = DraftOrder(place: place)
            return means.allows(order, in: drafts) ? order : nil
        }
        try await means.write(again, to: &drafts)
        try await means.check(again, by: .itself, in: &drafts)
        return drafts.map(\.bestSolution)
    }
}

/// A solver that samples until a response passes a check or the budget is spent, and returns the best response by that check.
///
/// With a programmatic check that needs only the question, this is the most reliable use of additional tokens.
public struct CriticSearch<Knowledge: CheckKnowledge>: Solver {
    /// The check that scores responses.
    public let check: ResponseCheck<Knowledge>
    /// The number of responses sampled at once; a larger number is faster, but wastes some samples.
    public let together: Int

    /// A search by a check.
    public init(by check: ResponseCheck<Knowledge>, together: Int = 1) {
        precondition(together > 0, "\(together) responses at once")
        (self.check, self.together) = (check, together)
    }

    /// The solver's name, which includes that of its check.
    public var name: String { "search by \(check.name)" }

    /// The best response by the check; the confidence is the check's.
    public func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution] {
        var drafts = try means.begin(questions)
        var orders = drafts.indices.compactMap { order(at: $0, in: drafts, with: means) }
        while !orders.isEmpty {
            try await means.write(orders, to: &drafts)
            try await means.check(orders, by: check, in: &drafts)
            orders = orders.compactMap { drafts[$0.place].isSettled ? nil : order(at: $0.place, in: drafts, with: means) }
        }
        return drafts.map(\.bestSolution)
    }

    /// An order for up to `together` responses, as many as the budget allows; nil if it allows none.
    private func order(at place: Int, in drafts: [Drafts], with means: SolvingMeans) -> DraftOrder? {
        (1...min(together, means.wholeResponses)).reversed().lazy.map { DraftOrder(place: place, count: $0) }.first {
            means.allows($0, in: drafts)
        }
    }
}

/// A solver that revises a rejected response with the check's feedback, until a response passes or the budget is spent.
///
/// For tasks whose check describes the fault without revealing the answer, such as a program's error message. Each attempt sees only the
/// one before it.
public struct RefineAgainstErrors<Knowledge: CheckKnowledge>: Solver {
    /// The check that supplies the feedback.
    public let check: ResponseCheck<Knowledge>
    /// Whether the model is shown the feedback, or only that its response is wrong.
    public let tellsFault: Bool

    /// Creates a solver that uses a check.
    public init(by check: ResponseCheck<Knowledge>, tellsFault: Bool = true) { (self.check, self.tellsFault) = (check, tellsFault) }

    /// The solver's name, which includes that of its check.
    public var name: String { "refinement by \(check.name)" }

    /// The best response by the check; the confidence is the check's.
    public func solutions(to questions: [Question], with means: SolvingMeans) async throws -> [Solution] {
        var drafts = try means.begin(questions)
        var orders = drafts.indices.map { DraftOrder(place: $0) }
        while !orders.isEmpty {
            try await means.write(orders, to: &drafts)
            try await means.check(orders, by: check, in: &drafts)
            orders = try orders.compactMap { order in
                let asked = drafts[order.place]
                if asked.isSettled { return nil }
                if let finding = asked.all.last?.finding {
                    let remark = FeedbackPrompts.correction(of: tellsFault ? finding.fault : "")
                    if let again = try means.again(at: order.place, after: remark, in: drafts) { return again }
                }
                let afresh = DraftOrder(place: order.place)
                return means.allows(afresh, in: drafts) ? afresh : nil
            }
        }
        return drafts.map(\.bestSolution)
    }
}
