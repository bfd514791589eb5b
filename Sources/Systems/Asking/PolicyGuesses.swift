import Autodidact
import Foundation
import Randomness

/// A policy's guesses at some rows, read from its samples; they stay the same when a label becomes known.
struct PolicyGuesses: LabelGuesser {
    private let ranked: [Int: [LabelGuess]]
    /// The rows by the lead of their best guess over the second, the smallest first.
    private let order: [Int]

    init(_ ranked: [Int: [LabelGuess]]) {
        self.ranked = ranked
        let margins = ranked.map { (($1.first?.probability ?? 0) - ($1.dropFirst().first?.probability ?? 0), $0) }
        order = margins.sorted { $0 < $1 }.map(\.1)
    }

    /// Samples responses to these rows; no verifier sees them.
    init(of rows: [Int], among questions: [Question], samples: Int, key: SeedTree, in workshop: Workshop) async throws {
        let groups = try await workshop.unjudgedResponses(to: rows.map { questions[$0] }, count: samples, key: key)
        self.init(Dictionary(uniqueKeysWithValues: zip(rows, groups).map { ($0, Self.guesses(in: $1, to: questions[$0], in: workshop)) }))
    }

    func guesses(for row: Int, atMost count: Int) -> [LabelGuess] { Array(ranked[row, default: []].prefix(count)) }

    func mostInformativeRow(excluding excluded: Set<Int>) -> Int? { order.first { !excluded.contains($0) } }

    func learn(_ label: String?, of row: Int) {}

    func unlearn() {}

    /// The answers of a group, without those that the question does not offer.
    ///
    /// Confidence is the mean of an answer's share of the samples and of the probability of its distinct responses: the first alone has
    /// many ties, and the second vanishes for long responses.
    private static func guesses(in group: [Completion], to question: Question, in workshop: Workshop) -> [LabelGuess] {
        let choices = workshop.choices(in: question)
        let responses = group.filter { $0.stopReason != .length && $0.missing == nil }.map {
            (text: workshop.policy.response(in: $0.tokens, to: question), probability: exp($0.logprobs.sum))
        }
        let guesses = Dictionary(grouping: responses) { workshop.answer(in: $0.text, to: question) }.compactMap { answer, alike in
            let likeliest = alike.max { $0.probability < $1.probability }?.text
            let label = choices.isEmpty ? likeliest : choices.first { workshop.answer(in: $0, to: question) == answer }
            guard answer != nil, let label else { return nil as LabelGuess? }
            let mass = alike.uniqued(on: \.text).reduce(0) { $0 + $1.probability }
            return LabelGuess(label, probability: (Double(alike.count) / Double(group.count) + min(1, mass)) / 2)
        }
        return guesses.sorted { ($1.probability, $0.label) < ($0.probability, $1.label) }
    }
}

/// The annotator of a run without a person: a problem's hidden answer, or else the first guess that the verifier accepts.
struct StandInAnnotator: Annotator {
    private let problems: [Problem.ID: Problem]
    private let workshop: Workshop

    init(knowing problems: [Problem], in workshop: Workshop) {
        (self.problems, self.workshop) = (Dictionary(problems.map { ($0.id, $0) }) { first, _ in first }, workshop)
    }

    func reply(to query: LabelQuery) async throws -> LabelReply {
        guard let problem = problems[query.question.id] else { return .stop }
        if let answer = workshop.family.knownTurns(for: problem).first {
            // A question with choices admits only those, and its solution may be spelled otherwise.
            let stated = workshop.answer(in: answer, to: query.question)
            let choice = query.labels.spelling(of: answer) ?? query.labels.first { workshop.answer(in: $0, to: query.question) == stated }
            return query.labels.isEmpty ? .label(answer) : choice.map(LabelReply.label) ?? .skip
        }
        let verdicts = try await workshop.verdicts(on: query.guesses.map { (problem, $0.label) })
        return zip(query.guesses, verdicts).first { $1.isCorrect }.map { .label($0.0.label) } ?? .skip
    }
}
