/// The results after each attempt, for an evaluation in which the model may retry a problem after feedback.
public struct AttemptReport: Sendable, Hashable, Codable {
    /// The kind of feedback, as `--feedback` names it.
    public let feedback: String
    /// A sentence for each way in which the attempts used information that is unavailable for a new question, such as the right answer.
    ///
    /// The list is empty if they used no such information.
    public let oracles: [String]
    /// The results of the episodes with sampled responses.
    public internal(set) var sampled: Course
    /// The results of the episodes with greedy responses; nil if no separate greedy episodes were played.
    public internal(set) var greedy: Course?

    /// The results of a set of episodes, attempt by attempt.
    public struct Course: Sendable, Hashable, Codable {
        /// The number of episodes in which every attempt got a verdict.
        public let episodes: Int
        /// The results after each attempt, in order.
        public let turns: [AttemptFigures]
        /// A control that spends the tokens of the later attempts on fresh samples; nil if it was not run, as in the gate's evaluations.
        public internal(set) var newSamples: NewSamples?
    }

    /// The results of one attempt, such as the second, over all episodes.
    public struct AttemptFigures: Sendable, Hashable, Codable {
        /// The number of episodes that made this attempt.
        public let made: Int
        /// The number of episodes in which this attempt was right and the previous one wrong.
        public let fixed: Int
        /// The number of episodes in which this attempt was wrong and the previous one right.
        public let broken: Int
        /// The accuracy after this attempt, with its interval over problems; an episode that ended earlier counts with its last attempt.
        public let accuracy: Estimate
    }

    /// A control in which each episode keeps its first attempt, and spends the later attempts' tokens on fresh samples without feedback.
    public struct NewSamples: Sendable, Hashable, Codable {
        /// The rule by which the control chooses one of its responses, such as `majority vote`.
        public let rule: String
        /// The share of the chosen responses that are right.
        public let accuracy: Estimate
        /// The mean number of fresh samples in an episode.
        public let samples: Double
        /// The mean number of tokens that the control spent on an episode, including a critic's tokens.
        public let tokens: Double
        /// The mean number of tokens that the attempts spent on an episode, including the tokens of feedback and of a critic.
        public let attemptTokens: Double
        /// The accuracy of the attempts minus that of the control, paired by problem.
        public let difference: Estimate
        /// The two-sided p-value of that difference.
        public let pValue: Double
    }

    init(of task: AttemptsTask, samples: [[Episode]], greedy: [Episode]) {
        (feedback, oracles) = (task.feedback.name, task.oracles)
        sampled = Course(samples, attempts: task.count)
        self.greedy = greedy.isEmpty ? nil : Course(greedy.map { [$0] }, attempts: task.count)
    }
}

extension AttemptReport.Course {
    fileprivate init(_ groups_P: [[Episode]], attempts: Int) {
        let right_PEA = groups_P.judgedThroughout.map { $0.map { $0.judgedAttempts.map(\.verdict.isCorrect) } }
        episodes = right_PEA.joined().count
        turns = (0..<attempts).map { turn in
            let made = right_PEA.joined().filter { $0.count > turn }
            let share_P = right_PEA.map { Double($0.count { $0[min(turn, $0.count - 1)] }) / Double($0.count) }
            return AttemptReport.AttemptFigures(
                made: made.count, fixed: made.count { turn > 0 && !$0[turn - 1] && $0[turn] },
                broken: made.count { turn > 0 && $0[turn - 1] && !$0[turn] }, accuracy: Estimate(meanOf: share_P))
        }
    }
}

extension [[Episode]] {
    /// The episodes that have a verdict, without the problems that have none.
    var judgedThroughout: [[Episode]] {
        map { $0.filter { $0.verdict.reward != nil && !$0.judgedAttempts.isEmpty } }.filter { !$0.isEmpty }
    }
}
