import Randomness

/// A solver's state for one question: its responses, their check results, and the remaining tokens.
///
/// It enforces the budget for all solvers: an order that could exceed the remainder is a programming error.
package struct Drafts: Sendable {
    /// A response with its check result.
    package struct Draft: Sendable {
        package let completion: Completion
        package let response: String
        /// nil if it was not checked, or could not be.
        package fileprivate(set) var finding: CheckFinding?

        package var certainty: Double? { completion.certainty }
        /// Whether it is neither empty nor truncated.
        var isComplete: Bool { completion.isComplete(as: response) }
    }

    let question: Question
    let prompt: [TokenID]
    package private(set) var all: [Draft] = []
    private(set) var left: Int
    /// The token cost of the most expensive check so far.
    private(set) var dearestCheck = 0
    /// Whether a program could not judge the last response, for example because the question shows no tests.
    fileprivate var isUncheckable = false
    private let budget: Int
    private var trace: [SolvingStep] = []

    /// - Parameter read: The number of prompt tokens beyond the question's own, which count against the budget.
    fileprivate init(_ question: Question, prompt: [TokenID], budget: Int, read: Int = 0) {
        (self.question, self.prompt, self.budget, left) = (question, prompt, budget, budget - read)
    }

    /// Whether the search is over: a response has passed its check, or the last one was empty or could not be checked.
    package var isSettled: Bool {
        isUncheckable || all.contains { $0.finding?.passes == true } || all.last?.completion.tokens.isEmpty == true
    }

    /// The index of the best response by its check, then by completeness, then by the model's own certainty.
    var best: Int { ranked.first ?? 0 }

    /// The indices of all responses in that order, the earlier first on ties.
    package var ranked: [Int] {
        func rank(_ place: Int) -> (Double, Int, Double, Int) {
            (all[place].finding?.chance ?? -1, all[place].isComplete ? 1 : 0, all[place].certainty ?? -1, -place)
        }
        return all.indices.sorted { rank($0) > rank($1) }
    }

    /// The solution that keeps the response at an index.
    func solution(keeping number: Int, confidence: Double?) -> Solution {
        let end: SolvingStep = number == 0 ? .kept(draft: 1) : .changed(from: 1, to: number + 1)
        return Solution(
            response: all[number].response, completion: all[number].completion, confidence: confidence, tokens: budget - left,
            trace: trace + [end])
    }

    /// The solution with the best response by the check, or by the model's certainty if none was checked.
    ///
    /// It has no confidence if a program could not judge it, since the model's certainty would pass for a test's result.
    package var bestSolution: Solution {
        let best = best
        return solution(keeping: best, confidence: all[best].finding?.chance ?? (isUncheckable ? nil : all[best].certainty))
    }

    /// Adds a step to the trace.
    mutating func note(_ step: SolvingStep) { trace.append(step) }

    /// The prefix of an earlier response with which an order's responses begin.
    fileprivate func beginning(of order: DraftOrder) -> Completion? {
        order.beginning.map { all[$0.draft].completion.prefix($0.tokens) }
    }

    fileprivate mutating func add(_ completions: [Completion], to order: DraftOrder, atMost tokens: Int, by policy: any Policy) {
        let beginning = beginning(of: order)
        left -= order.context.count + (beginning?.tokens.count ?? 0)
        for completion in completions {
            // The batch may have been sampled with a higher limit.
            let written = completion.prefix(tokens - (beginning?.tokens.count ?? 0))
            let whole = beginning?.followed(by: written) ?? written
            left -= written.tokens.count
            all.append(Draft(completion: whole, response: policy.response(in: whole.tokens, to: question)))
            note(.drafted(draft: all.count, response: all[all.count - 1].response, tokens: written.tokens.count))
        }
    }

    /// Charges a check to the budget before it runs; false if too few tokens are left.
    fileprivate mutating func pay(_ tokens: Int) -> Bool {
        guard tokens <= left else { return false }
        left -= tokens
        dearestCheck = max(dearestCheck, tokens)
        return true
    }

    fileprivate mutating func add(_ finding: CheckFinding, on number: Int, by judge: String) {
        all[number].finding = finding
        note(.checked(draft: number + 1, by: judge, chance: finding.chance, fault: finding.fault))
    }
}

/// A request for further responses to a question.
package struct DraftOrder: Sendable {
    /// A prefix of an earlier response: its index and the number of tokens.
    package struct Beginning: Sendable, Hashable {
        package let draft: Int
        package let tokens: Int

        package init(draft: Int, tokens: Int) { (self.draft, self.tokens) = (draft, tokens) }
    }

    /// The index of the question.
    package let place: Int
    /// The tokens after the question in the prompt; empty for a fresh attempt.
    let context: [TokenID]
    /// The prefix that the responses continue; nil if they start from scratch.
    let beginning: Beginning?
    let count: Int

    package init(place: Int, context: [TokenID] = [], goingOnFrom beginning: Beginning? = nil, count: Int = 1) {
        (self.place, self.context, self.beginning, self.count) = (place, context, beginning, count)
    }
}

extension Completion {
    /// The first `count` tokens, marked as truncated if any were dropped.
    fileprivate func prefix(_ count: Int) -> Completion {
        if count >= tokens.count { return self }
        return Completion(
            tokens: Array(tokens.prefix(count)), logprobs: Logprobs(Array(logprobs.values.prefix(count))),
            drawnLogprobs: Logprobs(Array(drawnLogprobs.values.prefix(count))), stopReason: .length)
    }

    /// This completion followed by another; if the other is missing, so is the result.
    fileprivate func followed(by rest: Completion) -> Completion {
        if rest.missing != nil { return rest }
        return Completion(
            tokens: tokens + rest.tokens, logprobs: Logprobs(logprobs.values + rest.logprobs.values),
            drawnLogprobs: Logprobs(drawnLogprobs.values + rest.drawnLogprobs.values), stopReason: rest.stopReason)
    }
}

extension SolvingMeans {
    /// Creates the empty state for each question.
    ///
    /// - Throws: `RolloutError.promptTooLong`, or the policy's error in encoding a question.
    package func begin(_ questions: [Question]) throws -> [Drafts] {
        try questions.map { Drafts($0, prompt: try policy.promptWithRoom(asking: $0), budget: tokens) }
    }

    /// Creates states with longer prompts than the bare questions; the extra tokens count against the budget.
    func begin(_ questions: [Question], reading prompt: (Question) throws -> [TokenID]) throws -> [Drafts] {
        try begin(questions).map { bare in
            let longer = try prompt(bare.question)
            return Drafts(bare.question, prompt: longer, budget: tokens, read: longer.count - bare.prompt.count)
        }
    }

    /// Whether budget and context have room for the longest responses that an order may bring, with a check of each.
    package func allows(_ order: DraftOrder, in drafts: [Drafts]) -> Bool {
        let asked = drafts[order.place]
        return asked.all.count + order.count <= attempts
            && order.context.count + order.count * (options.maximumTokens + asked.dearestCheck) <= asked.left
            && asked.prompt.count + order.context.count < policy.contextLength
    }

    /// An order for another response after the last one and a remark on it; nil if there is no room.
    func again(at place: Int, after remark: String, in drafts: [Drafts]) throws -> DraftOrder? {
        drafts[place].all.isEmpty ? nil : try again(at: place, showing: [drafts[place].all.count - 1], in: drafts) { _ in remark }
    }

    /// An order for another response after the earlier ones at the given indices, each with a remark; nil if there is no room.
    ///
    /// The earlier responses have to be read again, so their tokens count too.
    package func again(
        at place: Int, showing shown: [Int], in drafts: [Drafts], remark: (Drafts.Draft) -> String
    ) throws -> DraftOrder? {
        let context = try shown.flatMap { number in
            let draft = drafts[place].all[number], isClosed = draft.completion.stopReason == .endOfText
            return draft.completion.tokens + (try policy.followUp(to: remark(draft), isClosed: isClosed))
        }
        let order = DraftOrder(place: place, context: context)
        return allows(order, in: drafts) ? order : nil
    }

    /// Samples all orders in one batch.
    ///
    /// - Throws: `RolloutError.wrongNumberOfCompletions`, `CancellationError`, or any error of the policy.
    package func write(_ orders: [DraftOrder], to drafts: inout [Drafts]) async throws {
        guard !orders.isEmpty else { return }
        let requests = orders.map { order in
            let asked = drafts[order.place]
            precondition(order.context.count + order.count * options.maximumTokens <= asked.left, "a solver asks for more than is left")
            return SamplingRequest(
                prompt: asked.prompt + order.context + (asked.beginning(of: order)?.tokens ?? []), count: order.count,
                key: key(named: asked.question.id)("draft", asked.all.count))
        }
        try Task.checkCancellation()
        // A restriction applies to whole responses, not to the rest of one.
        let written = try await (orders.contains { $0.beginning != nil } ? Decoding() : decoding).completions(
            of: requests, asking: orders.map { drafts[$0.place].question }, options: options, by: policy)
        for (index, order) in orders.enumerated() {
            let got = index < written.count ? written[index].count : 0
            guard got == order.count else {
                throw RolloutError.wrongNumberOfCompletions(problem: drafts[order.place].question.id, wanted: order.count, got: got)
            }
            drafts[order.place].add(written[index], to: order, atMost: options.maximumTokens, by: policy)
        }
    }

    /// Checks the newest responses of the orders, as far as their budgets allow.
    ///
    /// - Throws: `CancellationError`, or any error of the checking model.
    package func check<Knowledge>(_ orders: [DraftOrder], by check: ResponseCheck<Knowledge>, in drafts: inout [Drafts]) async throws {
        var asked: [(place: Int, number: Int)] = []
        for order in orders {
            let all = drafts[order.place].all
            asked += all.indices.suffix(order.count).filter { all[$0].completion.missing == nil }.map { (order.place, $0) }
        }
        let responses = asked.map { (response: drafts[$0.place].all[$0.number].response, question: drafts[$0.place].question) }
        let findings = try await check.findings(on: responses, by: policy) { index, tokens in drafts[asked[index].place].pay(tokens) }
        for (asked, finding) in zip(asked, findings) {
            if let finding { drafts[asked.place].add(finding, on: asked.number, by: check.name) }
            if check.isProgram { drafts[asked.place].isUncheckable = finding == nil }
        }
    }
}
