public import Autodidact

/// The outcome of `improve`: the accuracy of the answers that its user will get, beside the base and cheap baselines, and their errors.
public struct ImprovementResult: Sendable, Hashable, Codable {
    /// The share of some test rows that were answered right.
    public struct Score: Sendable, Hashable, Codable {
        /// The model or baseline that answered, such as `base model` or `linear model on words`.
        public let name: String
        /// The rows that were judged.
        public let n: Int
        /// The share that was right, with Wilson's 95 % interval.
        public let accuracy: Estimate
        /// The improved model's accuracy minus this one's on the same rows, with its paired 95 % interval; nil for the improved model.
        public let difference: Estimate?
        /// The exact two-sided McNemar p-value of that difference.
        public let pValue: Double?
        /// The measures of the job's field; nil if it has only accuracy.
        public package(set) var measures: [MeasuredValue]?

        /// The score of some verdicts; `improved` holds the improved model's on the same rows, or on more that begin with them.
        package init(_ name: String, right: [Bool], improved: [Bool]? = nil) {
            let count = right.count { $0 }, interval = wilsonInterval(successes: count, of: right.count)
            (self.name, n) = (name, right.count)
            accuracy = Estimate(Double(count) / Double(max(1, right.count)), low: interval.low, high: interval.high)
            let pairs = Array(zip(right, improved ?? []))
            difference = pairs.isEmpty ? nil : PairedComparison(PairedOutcomes(shares_P: pairs.map { ($0 ? 1 : 0, $1 ? 1 : 0) })).meanAtK
            pValue = pairs.isEmpty ? nil : McNemarTest.pTwoSided(won: pairs.count { !$0 && $1 }, lost: pairs.count { $0 && !$1 })
        }
    }

    /// One stage: a run of one generation under the gate.
    public struct Stage: Sendable, Hashable, Codable {
        /// The recipe's slug.
        public let recipe: String
        /// The source of the stage's training data, such as `given answers`.
        public let source: String
        /// The stage's run in the store.
        public let runID: String
        /// Whether the gate kept the stage's weights.
        public let isPromoted: Bool
        /// The gate's sentence.
        public let reason: String
        /// The held-out rows that the gate read.
        public let n: Int
        /// Greedy accuracy on those before the stage.
        public let before: Double
        /// Greedy accuracy of the stage's candidate on those.
        public let after: Double
        /// Wall seconds, evaluation included.
        public let seconds: Double
        /// The command that repeats the stage bit for bit, if the commands of the earlier stages ran before it.
        public let command: String
        /// For a stage of notes, whether a candidate won the race on training rows and met the gate; nil for a stage of training.
        public package(set) var hasFinalist: Bool?
        /// For a stage of notes, whether the budget ended its search.
        public package(set) var isCut: Bool?
        /// The primary measure before and after the stage, for people; nil if the gate compared accuracy.
        public package(set) var measureText: String?
        /// The same as numbers; nil in results that were stored without them.
        package var measured: Measured?
        /// The rows for which the stage found a response and kept it for export; nil if there are none.
        public package(set) var foundResponses: Int?

        /// A measure's values before and after a stage.
        package struct Measured: Sendable, Hashable, Codable {
            /// The value of the model that the stage began with.
            package let before: Double
            /// The value of the stage's candidate.
            let after: Double

            package init(before: Double, after: Double) {
                self.before = before
                self.after = after
            }
        }

        /// The figures that the gate compared.
        package var course: String { measureText ?? "\(Figures.percent(before)) → \(Figures.percent(after))" }

        /// Whether the stage wrote notes, and trained no weights.
        package var writesNotes: Bool { hasFinalist != nil }

        /// The gate's decision in a word or two.
        var decision: String { isPromoted ? "kept" : hasFinalist == false ? "no finalist" : "refused" }

        package init(
            recipe: String, source: String, runID: String, generation: GenerationRecord, baseline: EvaluationResult, seconds: Double,
            command: String
        ) {
            (self.recipe, self.source, self.runID, self.seconds, self.command) = (recipe, source, runID, seconds, command)
            (isPromoted, reason) = (generation.decision.outcome == .promoted, generation.decision.explanation)
            (n, before, after) = (baseline.outcomes.count, baseline.greedyAccuracy().value, generation.evaluation.greedyAccuracy().value)
        }
    }

    /// A model that competed on the held-out rows.
    public struct Trial: Sendable, Hashable, Codable {
        /// The model, such as `fine-tuned encoder` or `language model`.
        public let name: String
        /// Its primary measure, or its accuracy.
        public let value: Double
        /// That value for people.
        public let text: String
        /// The held-out rows that it answered.
        public let n: Int
        /// The seconds that it took.
        public let seconds: Double
        /// The optimiser steps of a fine-tuned encoder; nil for other models.
        public let steps: Int?
        /// The round of self-teaching, 0 for the model that it began with; nil for other trials.
        public package(set) var round: Int?
        /// Whether that round's model replaced the best so far; nil for round 0 and for other trials.
        public package(set) var isKept: Bool?

        /// The name, with the decision if a round was refused.
        package var title: String { isKept == false ? "\(name) (refused)" : name }

        package init(name: String, value: Double, text: String, n: Int, seconds: Double, steps: Int?) {
            self.name = name
            self.value = value
            self.text = text
            self.n = n
            self.seconds = seconds
            self.steps = steps
        }
    }

    /// The accuracy for one label, or for one field of an object.
    public struct Part: Sendable, Hashable, Codable {
        /// The label or field.
        public let name: String
        /// The test rows that have the label, or in which either the given answer or the response has the field.
        public let n: Int
        /// How many of them were right in it.
        public let right: Int

        package init(name: String, n: Int, right: Int) { (self.name, self.n, self.right) = (name, n, right) }
    }

    /// A kind of error with its frequency.
    public struct Confusion: Sendable, Hashable, Codable {
        /// The right label, field or answer.
        public let expected: String
        /// The model's answer, or the way in which it was wrong.
        public let answered: String
        /// The test rows with this error.
        public let count: Int

        package init(expected: String, answered: String, count: Int) {
            (self.expected, self.answered, self.count) = (expected, answered, count)
        }
    }

    /// A row in which the given answer and another one differ.
    public struct Row: Sendable, Hashable, Codable {
        /// The file and the row's line or number in it.
        public let place: String
        /// The row's prompt.
        public let prompt: String
        /// The answer that the file gives.
        public let given: String
        /// The other answer.
        public let answered: String
        /// The verifier's feedback, or the reason to doubt the given answer.
        public let remark: String

        package init(place: String, prompt: String, given: String, answered: String, remark: String) {
            (self.place, self.prompt, self.given, self.answered, self.remark) = (place, prompt, given, answered, remark)
        }
    }

    /// The verdict of one test row, for paired comparisons with other systems.
    public struct Outcome: Sendable, Hashable, Codable {
        /// The row's line or number in its file.
        public let line: Int
        /// Whether the improved model's answer was right.
        public let isRight: Bool

        package init(line: Int, isRight: Bool) { (self.line, self.isRight) = (line, isRight) }
    }

    /// The time that an improvement was given, and its use.
    public struct Seconds: Sendable, Hashable, Codable {
        /// The time limit.
        public let limit: Double
        /// All time spent, without the download of a model.
        public let total: Double
        /// The part of it that went into the gate, the test, calibration and baselines.
        public let evaluate: Double

        package init(limit: Double, total: Double, evaluate: Double) { (self.limit, self.total, self.evaluate) = (limit, total, evaluate) }
    }

    /// The improvement's name in the store.
    public var id = ""
    /// The run whose incumbent is the improved language model, even if that did not win; empty if none was trained.
    public var runID = ""
    /// SHA-256 of the improved language model's trained weights; empty if none was trained.
    public var weightsHash = ""
    /// The base model as it was named.
    public var model = ""
    /// The precision of all stages and of the test, `exact` or `fastest`; nil at a service, and for results of earlier releases, all exact.
    public var precision: String?
    /// The arithmetic of the test's matrix products, such as `bf16`; nil if `precision` is.
    public var arithmetic: String?
    /// The user's file as it was named.
    public var file = ""
    /// The kind of job, as `--kind` names it.
    public var kind = ""
    /// The job as it was recognised, in one sentence.
    public var job = ""
    /// The meaning of "right" and of the answers that were measured.
    public var measure = ""
    /// The improved model on the test rows.
    public var after: Score
    /// The base model on the same rows, or on a random part of them if it answers slowly.
    public var before: Score
    /// Cheap baselines on the same rows.
    public var baselines: [Score] = []
    /// All test rows, of which `after.n` were answered within the time.
    public var testRows = 0
    /// The stages in order.
    public var stages: [Stage] = []
    /// The reason why no further stage ran.
    public var ending = ""
    /// Accuracy by label or field, the lowest first.
    public var parts: [Part] = []
    /// The commonest errors.
    public var confusions: [Confusion] = []
    /// Up to twenty test rows that the improved model got wrong.
    public var errors: [Row] = []
    /// Rows whose given answer looks wrong.
    public var suspects: [Row] = []
    /// The verdict of each test row that was answered.
    public var outcomes: [Outcome] = []
    /// The expected calibration error of `apply`'s confidence on the test rows; nil if there is no confidence.
    public var calibrationError: Double?
    /// Remarks on the rows: guesses, omissions and twins.
    public var notes: [String] = []
    /// The improved model on the test rows without the constraint to labels, as `serve` and exports answer; nil for jobs without labels.
    public var unconstrained: Tally?

    /// The episodes of the test; nil unless the rows were played in a harness.
    public var play: Play?

    /// The notes; nil if only weights were trained.
    public var notebook: Notes?
    /// The calls and tokens of an improvement by notes alone; nil for others.
    public var budget: Budget?
    /// The run or the export that was continued, which `before` then measures; nil if the base model was the start.
    public var from: String?
    /// The old and the new test rows apart, and the old and the new labels if some were added; nil unless a result was continued.
    public var groups: [Group]?

    /// The predictor that won on the held-out rows, and that `after` measures; nil if the language model answers.
    public var winner: String?
    /// The models that competed, in order; nil if only a language model was improved.
    public var trials: [Trial]?
    /// The quality given up and the work saved by `--prefer speed`; nil without it, and unless a new predictor answers.
    public var tradeoff: Tradeoff?
    /// True if the winner is the predictor of the continued result.
    public var keepsEarlier: Bool?
    /// The key of the measure that carries the claim; nil for accuracy.
    public var primaryMeasure: String?
    /// Whether the test shows a gain over `before` at the two-sided level of 5 %; nil in results of earlier releases.
    public var isProved: Bool?
    /// The strongest trivial baseline, if it is ahead of `before` or level with the improved model; the headline compares with it.
    public var rival: String?
    /// The test rows that would show a difference of the measured size four times in five; nil if it is significant or zero.
    public var rowsToDecide: Int?
    /// The command that trains cheap models on the same rows; nil if they have competed, or cannot.
    public var encoderCommand: String?
    /// The gain from the model's own answers; nil if it learned none and nearly all training rows have a given answer.
    public var selfTeaching: SelfTeaching?
    /// The frequency penalty with which the improved model writes greedy responses; nil for none.
    public var frequencyPenalty: Double?
    /// The threshold for sure answers; nil without `--sure`.
    public var sure: Sure?
    /// True if the given answers are a model's, from a log, so that every accuracy is the agreement with that model.
    public var isAgreement: Bool?

    /// A part of the test rows of a continued improvement.
    public struct Group: Sendable, Hashable, Codable {
        /// `old rows`, `new rows`, `old labels` or `new labels`.
        public let name: String
        /// The improved model on those rows.
        public let after: Score
        /// The earlier result on those of them that it has answered.
        public let before: Score

        package init(name: String, after: Score, before: Score) {
            self.name = name
            self.after = after
            self.before = before
        }
    }

    /// The episodes of an improvement with an agent, an environment or tools.
    public struct Play: Sendable, Hashable, Codable {
        /// The user's programs.
        public let harness: Harness
        /// The model calls of the improved model's test episodes; nil for an environment.
        public let calls: CallCounts?
        /// The seconds, since the last start or resumption, in which at least one episode was in the harness and not in the model.
        public let seconds: Double
        /// Test episodes of the base and of the improved model.
        public let examples: [ExamplePair]

        package init(harness: Harness, calls: CallCounts?, seconds: Double, examples: [ExamplePair]) {
            (self.harness, self.calls, self.seconds, self.examples) = (harness, calls, seconds, examples)
        }
    }

    /// A number of right answers.
    public struct Tally: Sendable, Hashable, Codable {
        /// The right answers.
        public let right: Int
        /// All answers.
        public let n: Int

        /// A tally.
        public init(right: Int, n: Int) { (self.right, self.n) = (right, n) }
    }

    /// The caveat that only `apply` holds answers to the labels, with the figure without that; nil for jobs without labels.
    public var constraintCaveat: String? {
        unconstrained.map {
            "The test, like apply, allows only the labels as answers. In serve and in exports the model writes freely, and is then right "
                + "on \(Figures.percent(Double($0.right) / Double(max(1, $0.n)))) of the same \($0.n) rows."
        }
    }
    /// The time spent.
    public var seconds = Seconds(limit: 0, total: 0, evaluate: 0)
    /// The path of the HTML report.
    public var report = ""

    /// The primary measure or the accuracy, before and after.
    package var course: String {
        let values = [before, after].compactMap { $0.measures?.first { $0.key == primaryMeasure } }
        guard values.count == 2 else { return "\(Figures.percent(before.accuracy.value)) → \(Figures.percent(after.accuracy.value))" }
        return "\(values[0].name) \(values[0].text) → \(values[1].text)"
    }

    package init(after: Score, before: Score) { (self.after, self.before) = (after, before) }

    /// Whether a new predictor won, or else any stage passed the gate.
    public var isChanged: Bool { winner == nil ? stages.contains(where: \.isPromoted) : keepsEarlier != true }
}
