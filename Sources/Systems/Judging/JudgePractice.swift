// The steps that recipes which train judges share.
import Autodidact
import Randomness

extension Problem {
    /// Whether a judge is measured on this training problem instead of learning from it; true for the same fifth in all generations.
    var testsJudge: Bool { SeedTree(root: 0)("tests a judge")(named: id).key.isMultiple(of: 5) }
}

extension TrainingExample {
    /// A given reply to a question.
    init(answering question: Question, with reply: String, for policy: any Policy) throws {
        self.init(
            question: question,
            sequence: TrainingSequence(context: try policy.prompt(asking: question), targets: try policy.turn(saying: reply, to: question)))
    }
}

extension Workshop {
    /// The complete replies to each prompt, among `count` samples; a prompt that fills the context has none, and is counted.
    ///
    /// - Parameters:
    ///   - author: The policy that replies; the learner if nil.
    ///   - keepsTruncated: Whether replies that reach the token limit are returned too.
    func replies(
        to prompts: [(tokens: [TokenID], count: Int)], by author: (any Policy)? = nil, options: SamplingOptions, key: SeedTree,
        keepsTruncated: Bool = false
    ) async throws -> [[Completion]] {
        let asked = prompts.indices.filter { prompts[$0].tokens.count < (author ?? policy).contextLength }
        if asked.count < prompts.count { countTooLong(prompts.count - asked.count, as: .feedback) }
        var replies = prompts.map { _ in [Completion]() }
        if asked.isEmpty { return replies }
        let requests = asked.map { SamplingRequest(prompt: prompts[$0].tokens, count: prompts[$0].count, key: key("prompt", $0)) }
        for (index, group) in zip(asked, try await continuations(of: requests, options: options, by: author)) {
            replies[index] = group.filter { $0.missing == nil && (keepsTruncated || $0.stopReason != .length) }
        }
        return replies
    }
}

extension ModelJudge {
    /// The readable ones of `count` judgements of each subject at temperature 1, with the tokens that the judge read and wrote for them.
    ///
    /// Two responses are shown in both orders in turn; their scores are returned in the order of the subject.
    func sampledScores(of subjects: [Subject], count: Int, key: SeedTree) async throws -> [(scores: [[Double]], tokens: Int)] {
        let room = question.replyTokens + 1, counts = question.comparesTwo ? [count - count / 2, count / 2] : [count]
        var asked: [(subject: Int, isReversed: Bool, request: SamplingRequest)] = []
        for (index, subject) in subjects.enumerated() {
            for (order, count) in counts.enumerated() where count > 0 {
                let text = question.prompt(about: order == 0 ? subject.responses : subject.responses.reversed(), to: subject.question)
                let request = SamplingRequest(prompt: try prompt(for: text), count: count, key: key(named: text))
                if request.prompt.count + room <= contextLength { asked.append((index, order == 1, request)) }
            }
        }
        var results = subjects.map { _ in (scores: [[Double]](), tokens: 0) }
        if asked.isEmpty { return results }
        let replies = try await sample(asked.map(\.request), options: SamplingOptions(temperature: 1, maximumTokens: room))
        for (asked, replies) in zip(asked, replies) {
            let readings = replies.filter { $0.stopReason != .length }.compactMap { question.reading(of: decode($0.tokens)) }
            results[asked.subject].scores += readings.map { asked.isReversed ? $0.scores.reversed() : $0.scores }
            results[asked.subject].tokens += replies.reduce(asked.request.prompt.count) { $0 + $1.tokens.count }
        }
        return results
    }
}
