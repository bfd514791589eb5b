import Autodidact
import Reports
import Systems

/// Decides which stage of notes comes next and how much of the budget it gets: verified examples first, then written notes.
struct NotePlanner: Sendable {
    /// The part of the budget, counted from its start, that the stages and the test may reach.
    let limit: Spending
    /// The cost of one call without notes.
    let call: Spending
    /// The mean tokens of a row as an example, and the most examples that a prompt may get.
    let exampleTokens: Int, mostRetrieved: Int
    let heldOut: Int
    /// The rows of the final test; 0 if training follows, and has its own test.
    let testRows: Int
    /// Whether a stage of examples is wanted, and stages of written notes.
    let triesExamples: Bool, writes: Bool
    /// Whether examples may be retrieved for each question; otherwise all notes fit into one system message.
    let retrieves: Bool
    /// The most tokens that notes add to a prompt.
    let noteTokens: Int

    static let examples = "verified examples", written = "written notes"

    /// The calls of the smallest race, the gate's first look and the smallest test.
    private static let fewestCalls = (race: 64.0, gate: 32.0, test: 32.0)

    /// The cost of a call whose prompt has so many further tokens.
    private func call(adding tokens: Int) -> Spending {
        Spending(
            seconds: call.seconds * Double(call.tokens + tokens) / Double(max(1, call.tokens)), calls: call.calls,
            tokens: call.tokens + tokens)
    }

    /// The examples in a prompt: as many as leave the budget enough for a race, a gate and a test of twice the smallest size.
    private var retrieved: Int {
        func fits(_ count: Int) -> Bool {
            let needed = 100 * call + 150 * call(adding: count * exampleTokens)
            return needed.tokens <= limit.tokens && needed.seconds <= limit.seconds
        }
        return (1...max(1, mostRetrieved)).last(where: fits) ?? 1
    }

    /// The most that a call with notes is expected to cost: with its examples, and with written notes of a usual length.
    private var dearest: Spending { call(adding: min(noteTokens, (triesExamples ? retrieved * exampleTokens : 0) + 200)) }

    /// The cost of a row that is answered with and without examples.
    private var pair: Spending { call + call(adding: min(noteTokens, retrieved * exampleTokens)) }

    /// The part of the budget that is kept for the final test: a fifth, unless all rows cost less.
    var test: Spending {
        let (all, least) = (1.2 * Double(testRows) * (call + dearest), Self.fewestCalls.test / 2 * pair)
        return testRows == 0 ? Spending() : all.combined(with: (0.2 * limit).combined(with: least, by: max), by: min)
    }

    /// The least budget for one small stage and the smallest test, after preparation has spent so much.
    func least(after spent: Spending) -> Spending {
        let calls = Self.fewestCalls.race + Self.fewestCalls.gate + Self.fewestCalls.test
        // Half of the calls have one example; the reservations of open calls need room too.
        var needed = 1.5 * (calls / 2) * (call + call(adding: exampleTokens))
        needed.calls = Int(calls) * call.calls
        return spent + needed
    }

    /// The next stage, or the reason why there is none.
    func next(after stages: [ImprovementResult.Stage], spent: Spending) -> Result<StagePlan, StagePlanner.Ending> {
        func end(_ reason: String) -> Result<StagePlan, StagePlanner.Ending> { .failure(.init(reason: reason)) }
        if let kept = stages.last(where: \.isPromoted), kept.after == 1, kept.n == heldOut {
            return end("it stopped because every held-out row is answered right")
        }
        let isExamples = stages.isEmpty && triesExamples
        guard isExamples || writes else { return end("all stages have run") }
        if let last = stages.last, last.source == Self.written, !last.isPromoted {
            return end(
                last.isCut == true
                    ? "the budget ended the search before further notes helped" : "it stopped because no further notes helped")
        }
        let left = limit - test - spent, mean = 1 / Double(max(1, spent.calls)) * spent
        let calls = left.multiple(of: Spending(seconds: mean.seconds, calls: 1, tokens: mean.tokens))
        let least = (Self.fewestCalls.race + Self.fewestCalls.gate) * Double(call.calls)
        guard stages.isEmpty || calls >= least else { return end("too little of the budget was left for another stage") }

        // A lucky finalist among the examples must not use up the budget of written notes; a real gain is large, and is soon proved.
        let smallest = (Self.fewestCalls.race + Self.fewestCalls.gate) * pair
        let whole = isExamples && writes ? (0.45 * left).combined(with: 0.625 * smallest, by: max).combined(with: left, by: min) : left
        let gate = (1.2 * Double(heldOut) * (dearest + dearest)).combined(with: 0.35 * whole, by: min)
            .combined(with: 0.625 * Self.fewestCalls.gate * pair, by: max)
        let responses = calls / Double(call.calls) * (isExamples ? 0.1 : 0.3)
        var settings = [
            "recipe.problems": "\(Int(min(isExamples ? 64 : 128, max(isExamples ? 16 : 32, responses))))",
            "evaluation.problems": "\(heldOut)",
        ]
        settings.merge(isExamples ? ["recipe.rounds": "0"] : ["recipe.examples": "0", "recipe.rounds": "8"]) { $1 }
        if isExamples { settings["recipe.retrieved"] = "\(retrieves && mostRetrieved > 0 ? retrieved : 0)" }
        // Given answers cost the writer tokens but no calls, so it sees more of them if calls are the scarce part.
        if !isExamples && left.multiple(of: call(adding: 100)) * Double(call.calls) >= Double(left.calls) {
            settings["recipe.answers"] = "60"
        }
        settings["gate.confidence"] = StagePlanner.confidence(after: stages)
        var plan = StagePlan(recipe: PromptNotes.card.slug, source: isExamples ? Self.examples : Self.written, settings: settings)
        plan.ceilings = StagePlan.Ceilings(search: spent + (whole - gate), gate: spent + whole)
        return .success(plan)
    }
}
