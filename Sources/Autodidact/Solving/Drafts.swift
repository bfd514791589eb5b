import Randomness

/// What a solver has on a question so far: responses, what was found of them, and the tokens that are left.
///
/// It keeps the budget for all solvers: an order that could take more than is left is a mistake of theirs.
package struct Drafts: Sendable {
    /// A response with what a check says of it.
    package struct Draft: Sendable {
        package let completion: Completion
        package let response: String
        /// nil where it was not checked, or could not be.
        package fileprivate(set) var finding: CheckFinding?

        package var certainty: Double? { completion.certainty }
        /// Whether it says something and was not cut off.
        var isComplete: Bool { completion.isComplete(as: response) }
    }

    let question: Question
    let prompt: [TokenID]
    package private(set) var all: [Draft] = []
    private(set) var left: Int
    /// The most tokens that a check of a response took.
    private(set) var dearestCheck = 0
    private let budget: Int
    private var trace: [SolvingStep] = []

    /// - Parameter read: How many tokens of the prompt are not the question's own, and count.
    fileprivate init(_ question: Question, prompt: [TokenID], budget: Int, read: Int = 0) {
        (self.question, self.prompt, self.budget, left) = (question, prompt, budget, budget - read)
    }

    /// Whether there is nothing to look for any more: a response has passed its check, or none comes.
    package var isSettled: Bool { all.contains { $0.finding?.passes == true } || all.last?.completion.tokens.isEmpty == true }

    /// The response that is most likely right by its check, then by the model's own certainty; cut ones come after whole ones.
    var best: Int { ranked.first ?? 0 }

    /// The places of all responses in this order, the first of equal ones first.
    package var ranked: [Int] {
        func rank(_ place: Int) -> (Double, Int, Double, Int) {
            (all[place].finding?.chance ?? -1, all[place].isComplete ? 1 : 0, all[place].certainty ?? -1, -place)
        }
        return all.indices.sorted { rank($0) > rank($1) }
    }

    /// The answer, once it is clear which response that is.
    func solution(keeping number: Int, confidence: Double?) -> Solution {
        let end: SolvingStep = number == 0 ? .kept(draft: 1) : .changed(from: 1, to: number + 1)
        return Solution(
            response: all[number].response, completion: all[number].completion, confidence: confidence, tokens: budget - left,
            trace: trace + [end])
    }

    /// The answer that the check thinks best of; where none was checked, the model's certainty counts.
    package var bestSolution: Solution {
        let best = best
        return solution(keeping: best, confidence: all[best].finding?.chance ?? all[best].certainty)
    }

    /// Notes a step that changes nothing.
    mutating func note(_ step: SolvingStep) { trace.append(step) }

    /// What stands of an earlier response before those of an order.
    fileprivate func beginning(of order: DraftOrder) -> Completion? {
        order.beginning.map { all[$0.draft].completion.prefix($0.tokens) }
    }

    fileprivate mutating func add(_ completions: [Completion], to order: DraftOrder, atMost tokens: Int, by policy: any Policy) {
        let beginning = beginning(of: order)
        left -= order.context.count + (beginning?.tokens.count ?? 0)
        for completion in completions {
            // Others of its batch may have had more room.
            let written = completion.prefix(tokens - (beginning?.tokens.count ?? 0))
            let whole = beginning?.followed(by: written) ?? written
            left -= written.tokens.count
            all.append(Draft(completion: whole, response: policy.response(in: whole.tokens, to: question)))
            note(.drafted(draft: all.count, response: all[all.count - 1].response, tokens: written.tokens.count))
        }
    }

    /// Pays for a check before it is made; false where too little is left.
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

/// Responses that are to be written to a question.
package struct DraftOrder: Sendable {
    /// So many tokens of an earlier response, by its place.
    package struct Beginning: Sendable, Hashable {
        package let draft: Int
        package let tokens: Int

        package init(draft: Int, tokens: Int) { (self.draft, self.tokens) = (draft, tokens) }
    }

    /// The question's place.
    package let place: Int
    /// What the model reads after the question; nothing where it begins afresh.
    let context: [TokenID]
    /// What the responses begin with, so that the model only goes on; nil where all is its own.
    let beginning: Beginning?
    let count: Int

    package init(place: Int, context: [TokenID] = [], goingOnFrom beginning: Beginning? = nil, count: Int = 1) {
        (self.place, self.context, self.beginning, self.count) = (place, context, beginning, count)
    }
}

extension Completion {
    /// Its first tokens; it is cut off where that is not all.
    fileprivate func prefix(_ count: Int) -> Completion {
        if count >= tokens.count { return self }
        return Completion(
            tokens: Array(tokens.prefix(count)), logprobs: Logprobs(Array(logprobs.values.prefix(count))),
            drawnLogprobs: Logprobs(Array(drawnLogprobs.values.prefix(count))), stopReason: .length)
    }

    /// The same with what was written after it; what did not come has no beginning either.
    fileprivate func followed(by rest: Completion) -> Completion {
        if rest.missing != nil { return rest }
        return Completion(
            tokens: tokens + rest.tokens, logprobs: Logprobs(logprobs.values + rest.logprobs.values),
            drawnLogprobs: Logprobs(drawnLogprobs.values + rest.drawnLogprobs.values), stopReason: rest.stopReason)
    }
}

extension SolvingMeans {
    /// Questions that nothing was written to yet.
    ///
    /// - Throws: `RolloutError.promptTooLong`, or what the policy throws when it encodes one.
    package func begin(_ questions: [Question]) throws -> [Drafts] {
        try questions.map { Drafts($0, prompt: try policy.promptWithRoom(asking: $0), budget: tokens) }
    }

    /// The same where the model reads more than the bare question; what is more counts.
    func begin(_ questions: [Question], reading prompt: (Question) throws -> [TokenID]) throws -> [Drafts] {
        try begin(questions).map { bare in
            let longer = try prompt(bare.question)
            return Drafts(bare.question, prompt: longer, budget: tokens, read: longer.count - bare.prompt.count)
        }
    }

    /// Whether budget and context have room for the longest responses that an order may bring, with a check of each.
    package func allows(_ order: DraftOrder, in drafts: [Drafts]) -> Bool {
        let asked = drafts[order.place]
        return order.context.count + order.count * (options.maximumTokens + asked.dearestCheck) <= asked.left
            && asked.prompt.count + order.context.count < policy.contextLength
    }

    /// An order for another response after the last one and a remark on it; nil where there is no room for it.
    func again(at place: Int, after remark: String, in drafts: [Drafts]) throws -> DraftOrder? {
        drafts[place].all.isEmpty ? nil : try again(at: place, showing: [drafts[place].all.count - 1], in: drafts) { _ in remark }
    }

    /// An order for another response after earlier ones, by their places, each with a remark on it; nil where there is no room for it.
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

    /// Has all that was ordered written in one batch.
    ///
    /// - Throws: `RolloutError.wrongNumberOfCompletions`, `CancellationError`, or what the policy throws.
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
        let written = try await policy.sample(requests, options: options)
        for (index, order) in orders.enumerated() {
            let got = index < written.count ? written[index].count : 0
            guard got == order.count else {
                throw RolloutError.wrongNumberOfCompletions(problem: drafts[order.place].question.id, wanted: order.count, got: got)
            }
            drafts[order.place].add(written[index], to: order, atMost: options.maximumTokens, by: policy)
        }
    }

    /// Has the newest responses of some orders checked, as far as their budgets pay for it.
    ///
    /// - Throws: `CancellationError`, or what a model that checks throws.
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
        }
    }
}
