package import Autodidact

/// The verdicts on a contestant's answers to the test rows, with their tokens.
package struct TestAnswers: Sendable, Hashable, Codable {
    /// Whether each answer was right; nil if it could not be judged.
    package private(set) var verdicts: [Bool?]
    package private(set) var tokens: Int
    /// The statistics of each answer for the job's primary measure; nil if accuracy ranks.
    package private(set) var statistics: [[Double]]?

    package init(_ verdicts: [Verdict] = [], tokens: Int = 0, statistics: [[Double]]? = nil) {
        self.verdicts = verdicts.map { $0.reward == nil ? nil : $0.isCorrect }
        self.tokens = tokens
        self.statistics = statistics
    }

    /// The share of the judged answers that were right; 0 if there are none.
    package var accuracy: Double { Double(verdicts.count { $0 == true }) / Double(max(1, verdicts.count { $0 != nil })) }

    /// Adds the answers to further rows.
    package mutating func append(_ more: TestAnswers) {
        verdicts += more.verdicts
        tokens += more.tokens
        if let added = more.statistics { statistics = (statistics ?? []) + added }
    }
}

/// A job's primary measure: the value of some rows' statistics, and its paired lead over those of a rival.
package typealias RankingMeasure = (_ rows: [[Double]], _ rival: [[Double]]?) -> MeasuredValue

/// The measurements of one contestant, before it is compared with others.
///
/// The properties are those of `CompareResult.Standing`.
package struct ContestantOutcome: Sendable, Hashable, Codable {
    package let name: String
    package let kind: CompareResult.Kind
    package var answers: TestAnswers
    package var tokens = 0
    package var optimizerSteps: Int?
    package var predictor: String?
    package var seconds = 0.0
    package var isCutShort = false
    package var settings: [String] = []
    package var command: String?

    package init(name: String, kind: CompareResult.Kind, answers: TestAnswers) {
        (self.name, self.kind, self.answers) = (name, kind, answers)
    }
}
