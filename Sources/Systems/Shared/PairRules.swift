// Ways to make preference pairs besides the best and the worst response of a group: of two pools, of a search tree, at a first error.

import Autodidact
import Randomness

// MARK: - Two pools

/// A response with a judge's score.
typealias ScoredAttempt = (attempt: Attempt, score: Double)

extension PreferencePair {
    /// The best of some responses over the worst of others, of equal ones the first; nil unless it scores higher.
    init?(bestOf some: [ScoredAttempt], overWorstOf others: [ScoredAttempt]) {
        guard let best = some.max(by: { $0.score < $1.score }), let worst = others.min(by: { $0.score < $1.score }),
            best.score > worst.score
        else { return nil }
        self.init(TrainingExample(best.attempt), reward: Float(best.score), TrainingExample(worst.attempt), reward: Float(worst.score))
    }
}

// MARK: - Search trees

extension SearchTree<TextState> {
    /// The best and the worst next step after each beginning on the most visited path; the more the worst was visited, the less sure.
    var stepPairs: [PreferencePair] {
        var path = [0]
        while let next = nodes[path[path.count - 1]].children.max(by: { nodes[$0].statistics.visits < nodes[$1].statistics.visits }) {
            path.append(next)
        }
        return siblingPairs(below: path).map { pair in
            let (better, worse) = (nodes[pair.better], nodes[pair.worse])
            var steps = PreferencePair(
                better.state.lastStep, reward: Float(better.statistics.value), worse.state.lastStep, reward: Float(worse.statistics.value))
            let (won, lost) = (Float(better.statistics.visits), Float(worse.statistics.visits))
            steps.doubt = min(lost / (won + lost), 0.5)  // 1 − 1 / (1 + N_l / N_w), at most ½
            return steps
        }
    }

    /// The different answers that the search finished, the best with the worst, the second best with the second worst, and so on.
    var answerPairs: [PreferencePair] {
        let ends = imitable(bar: 0, count: nodes.count + rollouts.count, name: \.response)
        return zip(ends, ends.reversed()).prefix { $0.score > $1.score }.map {
            PreferencePair($0.state.example, reward: Float($0.score), $1.state.example, reward: Float($1.score))
        }
    }
}

extension TextState {
    /// The last step, after all that led to it.
    fileprivate var lastStep: TrainingExample {
        let (tokens, last) = (responseTokens, steps.last?.tokens ?? [])
        return TrainingExample(
            question: question, sequence: TrainingSequence(context: prompt + tokens.dropLast(last.count), targets: last))
    }
}

// MARK: - First errors

/// A wrong answer by its steps.
struct WrongAnswer {
    /// Its beginnings, each a step longer than the one before; the last is the whole.
    let steps: [ResponsePrefix]
    /// A right answer to the same problem, if one was sampled.
    let right: [TokenID]?

    /// The place of the first step after which the value is lowest (arXiv:2406.14532).
    ///
    /// The answer is wrong after the last step, so the lowest value is 0; a step that could not be judged is not a pit.
    func pit(value: (ResponsePrefix) -> Double?) -> Int { steps.dropLast().firstIndex { value($0) == 0 } ?? steps.count - 1 }

    /// A right answer preferred to this one, from before the pit on or as a whole; nil if no right one is known.
    ///
    /// - Parameter way: A continuation from the steps before the pit to a right answer, if there are such steps.
    func pair(pit: Int, way: [TokenID]?, blamesStep: Bool) -> PreferencePair? {
        let beginning = pit == 0 ? [] : steps[pit - 1].tokens
        guard let way = pit == 0 ? right : way else { return nil }
        let shared = blamesStep ? beginning.count : 0
        func example(_ answer: [TokenID]) -> TrainingExample {
            let (context, targets) = (steps[0].prompt + answer.prefix(shared), Array(answer.dropFirst(shared)))
            return TrainingExample(question: steps[0].problem.question, sequence: TrainingSequence(context: context, targets: targets))
        }
        let good = (blamesStep ? nil : right) ?? beginning + way
        return PreferencePair(example(good), reward: 1, example(steps[blamesStep ? pit : steps.count - 1].tokens), reward: 0)
    }
}

extension Workshop {
    /// Different wrong answers to each problem, each with its pit and a right way on from before it.
    ///
    /// A step is a line, and its value the share of the given number of continuations that end right.
    func firstPits(
        in groups_P: [[Episode]], perProblem: Int, continuations: Int, options: SamplingOptions
    ) async throws -> [(answer: WrongAnswer, pit: Int, way: [TokenID]?)] {
        let lines = StepSegmenter.line(maximumTokens: options.maximumTokens)
        let wrong_N = groups_P.flatMap { group in
            let wrong = group.filter { $0.verdict.reward != nil && !$0.verdict.isCorrect }
            let right = group.first(where: \.verdict.isCorrect)?.attempt.completion
            return selectDistinct(from: wrong, count: perProblem, key: seed("wrong")).map {
                WrongAnswer(steps: ResponsePrefix.all(of: $0, by: lines, decode: policy.decode), right: right)
            }
        }
        let beginnings = wrong_N.flatMap(\.steps).filter { !$0.isWhole }.uniqued()
        let ways = try await judgedContinuations(of: beginnings, samples: continuations, options: options, key: seed("value"))
        let known = Dictionary(zip(beginnings, ways)) { first, _ in first }
        return wrong_N.map { answer in
            let pit = answer.pit { successRate(of: known[$0]?.map(\.verdict) ?? []) }
            return (answer, pit, pit == 0 ? nil : known[answer.steps[pit - 1]]?.first(where: \.verdict.isCorrect)?.continuation?.tokens)
        }
    }
}
