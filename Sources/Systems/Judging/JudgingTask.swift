package import Autodidact
package import Randomness

/// The task of judging responses to the problems of another task.
///
/// A case has the split of the problem that it judges. The two sides of the truth (right and wrong, or A and B) come up in turn, so a
/// judge that ignores the responses scores ½. Held-out and sealed problems give one case each, which keeps the outcomes that the gate
/// tests independent.
package struct JudgingTask: WrappingTask {
    /// The task whose responses are judged.
    package let base: any TaskFamily
    package let question: JudgeQuestion
    /// The cases of training in pairs, one of each side: a better and a worse response to a problem, or both orders of the two.
    package let contrasts: [[JudgingCase]]
    package let card: TaskCard
    package let verifier: any Verifier
    /// Whether a judgement without reasons is held to its labels, which needs logprobs.
    package var isConstrained = true
    /// The problems of all splits, by the side of their truth.
    private let sides: [[Problem]]

    /// The most contrasts of a training problem, unless a caller names another number.
    package static let usualContrasts = 4
    private static let key = SeedTree(root: 0)("judging")

    /// A task of given cases, which are not balanced and form no contrasts; they may ask other questions than `question`.
    package init(_ base: any TaskFamily, asking question: JudgeQuestion, cases: [JudgingCase]) {
        self.init(base, question: question, contrasts: [], sides: [cases])
        isConstrained = cases.allSatisfy { $0.question.labels == question.labels }
    }

    /// A task of balanced cases.
    ///
    /// Training cases contrast responses to the same problem, so that its difficulty says nothing about the truth. Only if no problem has
    /// such a pair, responses to different problems are paired.
    /// - Parameter contrasts: The most pairs of a better and a worse response to a training problem.
    package init(
        _ base: any TaskFamily, asking question: JudgeQuestion, about responses: [JudgedResponses], contrasts: Int = usualContrasts
    ) {
        self.init(base, asking: question, about: responses, contrasts: contrasts) { _ in true }
    }

    /// The same with only those cases for which the judge has room.
    package init(
        _ base: any TaskFamily, asking question: JudgeQuestion, about responses: [JudgedResponses], contrasts: Int = usualContrasts,
        fits: (JudgingCase) throws -> Bool
    ) rethrows {
        let isGraded = question.kind != .verdict && responses.contains { $0.responses.contains { $0.reward > 0 && $0.reward < 1 } }
        let offers = try responses.map {
            try Offer($0, asking: question, contrasts: contrasts, byReward: isGraded || question.comparesTwo, key: Self.key, fits: fits)
        }
        let training = offers.filter { $0.problem.split == .train }, paired = training.flatMap(\.contrasts)
        let taught = paired.isEmpty ? Offer.balanced(training) : paired
        let all = taught + [Split.heldOut, .sealed].flatMap { split in Offer.balanced(offers.filter { $0.problem.split == split }) }
        self.init(base, question: question, contrasts: taught, sides: [all.map { $0[0] }, all.map { $0[1] }])
    }

    private init(_ base: any TaskFamily, question: JudgeQuestion, contrasts: [[JudgingCase]], sides: [[JudgingCase]]) {
        (self.base, self.question, self.contrasts) = (base, question, contrasts)
        var seen: Set<Problem.ID> = []
        self.sides = sides.map { $0.map(\.problem).filter { seen.insert($0.id).inserted } }
        let card = base.card
        self.card = TaskCard(
            slug: card.slug, summary: "Judge responses to \(card.slug) by \(question.summary).", levels: card.levels,
            defaultLevels: card.defaultLevels,
            maximumResponseTokens: sides.joined().reduce(question.replyTokens) { max($0, $1.question.replyTokens) })
        let digest = ContentHash.hexadecimal(of: self.sides.joined().map(\.reference).joined(separator: "\n"))
        verifier = JudgementVerifier(version: "judging/1 of cases \(digest.prefix(16))")
    }

    /// The cases of a split, on all levels.
    package func cases(_ split: Split) -> [JudgingCase] { sides.joined().filter { $0.split == split }.compactMap(JudgingCase.init) }

    /// The number of cases in a split.
    package func count(_ split: Split) -> Int { sides.joined().count { $0.split == split } }

    package func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        ProblemStream(
            alternating: sides.enumerated().map { side, problems in
                ProblemStream(
                    of: problems.filter { $0.split == split && (levels.isEmpty || levels.contains($0.level)) }, recycles: split == .train,
                    key: key("side", side))
            })
    }

    /// The right judgement, without reasons.
    package func knownTurns(for problem: Problem) -> [String] { JudgingCase(problem).map { [$0.rightReply] } ?? [] }

    /// The judgement of a reply without its reasons, so that replies can vote.
    package func answer(in response: String, to question: Question) -> String? {
        self.question.reading(of: response).map { self.question.reply(giving: $0.scores) }
    }

    package func choices(in question: Question) -> [String] { self.question.labels }

    package var responseSpace: ResponseSpace { isConstrained && !question.labels.isEmpty ? .labels(question.labels) : .open }

    package var caveats: [String] {
        base.caveats + ["The model judges responses by \(question.summary), so the figures are shares of right judgements, not of answers"]
    }

    // The other properties of the base describe its own problems and responses.
    package var auditor: (any Verifier)? { nil }
    package var measures: [EpisodeMeasure] { [] }
    package var questionCheck: ResponseCheck<FromQuestion>? { nil }
    package var unlabelledProblems: [Problem] { [] }
    package var toolbox: (any Toolbox)? { nil }

    package func caveats(on result: EvaluationResult) -> [String] { [] }
    package func states(in response: String, to problem: Problem) -> [String] { [] }
    package func problem(asking text: String) -> Problem? { nil }
    package func environment(for problem: Problem) -> any Environment { SingleTurnEnvironment(problem: problem, verifier: verifier) }
}

/// The cases that the responses to one problem offer.
private struct Offer {
    let problem: Problem
    /// Pairs of cases, one of each side.
    let contrasts: [[JudgingCase]]
    /// A case of each side, if the problem has one.
    let single: [JudgingCase?]

    init(
        _ pool: JudgedResponses, asking question: JudgeQuestion, contrasts count: Int, byReward: Bool, key: SeedTree,
        fits: (JudgingCase) throws -> Bool
    ) rethrows {
        func shown(_ responses: KnownResponse...) -> JudgingCase { JudgingCase(responses, to: pool.problem, asking: question) }
        problem = pool.problem
        contrasts = try pool.contrasts(count, byReward: byReward, key: key).map { better, worse in
            question.comparesTwo ? [shown(better, worse), shown(worse, better)] : [shown(better), shown(worse)]
        }.filter { try $0.allSatisfy(fits) }
        single =
            byReward
            ? [contrasts.first?[0], contrasts.first?[1]]
            : try [true, false].map { try pool.responses(areCorrect: $0, key: key).map { shown($0) }.first(where: fits) }
    }

    /// One case of as many problems as allow equally many of each side, in pairs of both sides.
    static func balanced(_ offers: [Offer]) -> [[JudgingCase]] {
        let offered = offers.filter { $0.single != [nil, nil] }.uniqued(on: \.problem.id).sorted { $0.problem.id < $1.problem.id }
        var sides = [0, 1].map { side in offered.filter { $0.single[1 - side] == nil }.compactMap { $0.single[side] } }
        for offer in offered where !offer.single.contains(nil) {
            let side = sides[0].count <= sides[1].count ? 0 : 1
            sides[side] += [offer.single[side]].compactMap(\.self)
        }
        return zip(sides[0], sides[1]).map { [$0, $1] }
    }
}

extension Workshop {
    /// The task of a run with `--judging`.
    ///
    /// - Throws: `SettingsError` in any other run.
    package nonisolated var judging: JudgingTask {
        get throws(SettingsError) {
            guard let task = family.layer(JudgingTask.self) else {
                throw .outOfRange(key: "judging.enabled", value: "false", allowed: "true, since the recipe trains a judge")
            }
            return task
        }
    }
}
