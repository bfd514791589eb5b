import Autodidact
import Composition
import RunStore
import TaskLibrary
import Texts

/// The calls from which a round learns, and those on which it is tested.
///
/// Most relayed requests are those that the local model found hard. So only the random sample can test a promise about all requests,
/// and each round takes a sample that no earlier round has seen.
struct RoundCalls {
    /// A request of the job with the answer to learn.
    struct Call {
        /// The request as the client sent it, and as the round reads it.
        let request: AskedConversation
        let question: AskedConversation
        var answer: String
        /// Seconds since 1970; 0 for an earlier result's row.
        var time = 0.0
        var isSampled = false
        /// Whether a user has called the answer wrong, so that it only tests.
        var isRefuted = false
        /// As `Inquiry.format`.
        var format: String?
    }

    let training: [Call]
    let test: [Call]
    /// The users' answers among the training calls.
    let corrections: [Call]
    /// The different requests that are missing for a round, and those that are missing from its sample.
    let missing: (calls: Int, sampled: Int)

    /// The test has a quarter of the calls, up to this number.
    private static let largestTest = 1_000
    /// A round needs half as many new calls as there are old ones, up to this number.
    private static let mostNew = 2_000
    /// The new calls after which the smallest test is enough, since the journal drops old answers.
    private static let longestWait = 5_000

    /// - Parameters:
    ///   - calls: The oldest first; of equal questions the last answer counts.
    ///   - corrections: Users' answers, which replace those of the calls.
    ///   - since: The time after which calls are new.
    ///   - changedAt: The time at which the traffic last changed, after which a question is new again.
    ///   - round: The number of the round in its store, from 1.
    init(_ calls: [Call], corrections: [Call], since: Double, changedAt: Double, sure: Double, round: Int, learning: LearningRequest) {
        let answers = Dictionary((calls.filter { !$0.isRefuted } + corrections).map { ($0.question, $0.answer) }) { $1 }
        // A question is as old as its first call, so the frequent ones are learned, and the promise is about new ones.
        let recent = calls.filter { $0.time >= changedAt }.uniqued(on: \.question)
        let asked = Set(recent.map(\.question))
        let earlier = (calls.filter { $0.time < changedAt } + corrections).uniqued(on: \.question).filter { !asked.contains($0.question) }
        let all = (earlier + recent).map { call in
            var call = call
            call.answer = answers[call.question] ?? call.answer
            return call
        }
        let new = all.filter { $0.time > since }
        let count = min(all.count, learning.window)
        let smallest = min(Self.smallestTest(for: sure, risk: Self.risk(ofRound: round)), learning.window / 2)
        let size = max(smallest, min(Self.largestTest, count / 4))
        let needed = max(learning.lessonsPerRound, min(min(count, all.count - new.count) / 2, Self.mostNew))
        let test = Array(new.filter(\.isSampled).suffix(size))
        let tested = Set(test.map(\.question))
        let corrected = Set(corrections.map(\.question))
        let usable = all.filter { answers[$0.question] != nil && !tested.contains($0.question) }
        // A corrected local answer has no call, so it would count as the oldest.
        let learned = (usable.filter { !corrected.contains($0.question) } + usable.filter { corrected.contains($0.question) })
            .suffix(learning.window)
        // A model keeps its labels as text, and an answer that only one request has may be personal.
        let texts = learned.map(\.answer)
        let given = ModelAnswers(texts)
        let uses = given.areLabels || given.areObjectLabels || given.areCallLabels ? texts.map(ModelAnswers.value).tally : [:]
        self.test = test
        training = uses.isEmpty ? Array(learned) : learned.filter { uses[ModelAnswers.value(of: $0.answer)] != 1 }
        self.corrections = training.filter { corrected.contains($0.question) }
        missing = (max(0, needed - new.count, 2 * size - count), max(0, (new.count < Self.longestWait ? size : smallest) - test.count))
    }

    /// Three times the rows that certify without an error, which leaves room for a few errors, or for unsure rows.
    static func smallestTest(for sure: Double, risk: Double = LearnThenTest.level) -> Int {
        3 * LearnThenTest(accuracy: sure, risk: risk).fewestAnswers
    }

    /// The chance of a false certificate that the k-th round of a store may take, 5 % · 6 / (πk)², so that all together take 5 %.
    static func risk(ofRound number: Int) -> Double { Gate().level(ofLook: number) }

    /// Calls as a log that `improve` reads.
    static func log(of calls: [Call], withFormats: Bool) -> String {
        let lines = calls.map {
            JournalRows.line(asking: Inquiry($0.question, format: withFormats ? $0.format : nil), answer: $0.answer, time: $0.time)
        }
        return lines.map { $0 + "\n" }.joined()
    }
}
