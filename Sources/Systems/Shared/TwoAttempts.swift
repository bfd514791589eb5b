// Code shared by systems in which the policy answers, is asked to check its answer without being given a verdict, and answers again.

public import Autodidact
import Randomness

/// A recipe that makes two attempts at each problem, in rollouts and in evaluation; only the second counts.
public protocol RevisingRecipe: Recipe {}

extension RevisingRecipe {
    public func usage(of family: any TaskFamily) -> PolicyUsage { .twoAttempts(at: family, request: FeedbackPrompts.revision) }
}

extension Workshop {
    /// The policy's second answers after a request to look again, recast as direct answers to the question.
    ///
    /// nil if the conversation has no room for a second answer.
    func revisions(of first_N: [Episode], options: SamplingOptions) async throws -> [Episode?] {
        let prompt_N = try first_N.map {
            $0.turns.flatMap(\.tokens) + (try policy.followUp(to: FeedbackPrompts.revision, isClosed: $0.stopReason == .endOfText))
        }
        let open = first_N.indices.filter { prompt_N[$0].count < policy.contextLength }
        if open.count < first_N.count { countTooLong(first_N.count - open.count, as: .feedback) }
        let requests = open.map { i in
            let origin = first_N[i].origin
            let key = seed("revision", origin.member, Int(truncatingIfNeeded: origin.key))
            return SamplingRequest(prompt: prompt_N[i], count: 1, key: key)
        }
        let said = try await continuations(of: requests, options: options).joined()
        let texts = zip(open, said).map { policy.response(in: $1.tokens, to: first_N[$0].problem.question) }
        let verdicts = try await self.verdicts(on: zip(open, texts).map { (first_N[$0].problem, $1) })
        var second_N = [Episode?](repeating: nil, count: first_N.count)
        for (i, (completion, (text, verdict))) in zip(open, zip(said, zip(texts, verdicts))) {
            let first = first_N[i]
            second_N[i] = Episode(
                problem: first.problem, turns: [first.turns[0], .policy(completion)], response: text, stopReason: completion.stopReason,
                verdict: verdict, origin: first.origin)
        }
        return second_N
    }
}

extension SpanSample {
    /// The first attempt and the request as they went, both read alone, then a second attempt to learn.
    init(_ episode: Episode, revisedTo second: Turn) {
        let first = episode.turns[1]
        let kind: SpanKind = episode.attempts[0].isCorrect ? .own : .wrong
        self.init(
            question: episode.problem.question,
            spans: [
                Span(episode.turns[0]), Span(kind, first.tokens, behavior: first.logprobs, isTrained: false), Span(episode.turns[2]),
                Span(second, as: .repair),
            ])
    }

    /// Each wrong first attempt at a problem with a right response to it, drawn at random from all first and second attempts.
    static func corrections(in episodes: [Episode], key: SeedTree) -> [SpanSample] {
        let right = episodes.flatMap { episode in
            zip([episode.turns[1], episode.turns[3]], episode.attempts).filter { $1.isCorrect }.map(\.0)
        }
        guard !right.isEmpty else { return [] }
        return episodes.filter { !$0.attempts[0].isCorrect }.map { episode in
            var generator = key(named: episode.problem.id)("member", episode.origin.member).generator
            return SpanSample(episode, revisedTo: right[generator.index(below: right.count)])
        }
    }
}

extension StudyTrack {
    /// The track measured by two attempts, with `measureTransitions` on this many sealed problems at the end.
    func revising(problems: Int) -> StudyTrack {
        let usage = StudyUsage("two attempts", .twoAttempts(at: family, request: FeedbackPrompts.revision))
        return with { track in
            track.usage = usage
            track.atEnd = { [family, levels] bench, measurements in
                let count = bench.scale.pick(problems, quick: 10)
                try await bench.measureTransitions(of: family, levels: levels, usage: usage, problems: count, into: &measurements)
            }
        }
    }
}

extension StudyBench {
    /// First and second attempts, four pairs at temperature 1, on sealed problems: `acc_t1`, `acc_t2`, `delta`, the flows, how much the
    /// text changed, and CL, CS and RSS.
    func measureTransitions(
        of family: any TaskFamily, levels: [Int], usage: StudyUsage, problems count: Int, into measurements: inout Measurements
    ) async throws {
        let episodes = try await attempts(
            on: try problems(count, of: family, levels: levels), of: family, usage: usage, samplesPerProblem: 4,
            options: sampling(family, temperature: 1))
        var meter = TransitionMeter()
        for episode in episodes.joined() where episode.hasTwoAttempts { meter.add(episode) { policy.decode($0) } }
        let names = [
            "acc_t1": meter.firstAccuracy, "acc_t2": meter.secondAccuracy, "delta": meter.gain, "incorrect_to_correct": meter.fixedShare,
            "correct_to_incorrect": meter.brokenShare, "identical": meter.identicalShare, "edit_distance": meter.meanDistance,
            "confidence": meter.confidence, "critique": meter.critique, "rss": meter.relativeScore,
        ]
        measurements.rest(onProblems: count)
        for (name, value) in names { if let value { measurements[name] = value } }
        let revised: [Episode] = episodes.joined().filter(\.hasTwoAttempts)
        measurements.keep(revised.map { ($0.problem.id, $0.verdict.isCorrect ? 1 : 0) }, behind: "acc_t2")
    }
}
