public import Autodidact

/// The result of `improve`: the test scores of the improved model, the starting model and simple baselines, and an analysis of errors.
public struct ImprovementResult: Sendable, Hashable, Codable {
    /// The accuracy of a model or baseline on test rows.
    public struct Score: Sendable, Hashable, Codable {
        /// The model or baseline that answered, such as `base model` or `linear model on words`.
        public let name: String
        /// The number of rows that were judged.
        public let n: Int
        /// The share of right answers, with its 95 % Wilson interval.
        public let accuracy: Estimate
        /// The improved model's accuracy minus `accuracy` on the same rows, with a paired 95 % interval; nil for the improved model.
        public let difference: Estimate?
        /// The p-value of `difference`, from an exact two-sided McNemar test.
        public let pValue: Double?
        /// Further measures for this kind of job, such as chrF or F1; nil if the job has only accuracy.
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

    /// One stage of an improvement: a run of one generation, whose result the gate keeps or rejects on held-out rows.
    public struct Stage: Sendable, Hashable, Codable {
        /// The name of the recipe (the training method).
        public let recipe: String
        /// The source of the stage's training data, such as `given answers`.
        public let source: String
        /// The id of the stage's run in the store.
        public let runID: String
        /// Whether the gate kept the stage's weights.
        public let isPromoted: Bool
        /// The gate's explanation of its decision.
        public let reason: String
        /// The number of held-out rows that the gate evaluated.
        public let n: Int
        /// The greedy accuracy on those rows before the stage.
        public let before: Double
        /// The greedy accuracy on those rows after the stage, whether or not the gate kept the result.
        public let after: Double
        /// The wall-clock time of the stage, including evaluation.
        public let seconds: Double
        /// A command that reproduces the stage after those of the earlier stages; without `--device` it does so bit for bit.
        public let command: String
        /// Whether the search on training rows found new notes to submit to the gate; nil for a stage that trains weights.
        public package(set) var hasFinalist: Bool?
        /// Whether the search for notes stopped early because the budget ran out; nil for a stage that trains weights.
        public package(set) var isCut: Bool?
        /// The job's primary measure before and after the stage, formatted for display; nil if the gate compared accuracy.
        public package(set) var measureText: String?
        /// The two values of `measureText` as numbers; nil without `measureText`, and in older results that did not store them.
        package var measured: Measured?
        /// The number of rows without a response for which the stage found one, which `export --problems` writes; nil if there are none.
        public package(set) var foundResponses: Int?

        /// The job's primary measure before the stage, or else the accuracy.
        package var scoreBefore: Double { measured?.before ?? before }
        /// The job's primary measure after the stage, or else the accuracy.
        package var scoreAfter: Double { measured?.after ?? after }

        /// The values of the job's primary measure before and after a stage.
        package struct Measured: Sendable, Hashable, Codable {
            /// The value for the model that the stage began with.
            package let before: Double
            /// The value for the model that the stage produced.
            package let after: Double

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
        /// The model's held-out score: the job's primary measure, or accuracy if the job has none.
        public let value: Double
        /// `value`, formatted for display.
        public let text: String
        /// The number of held-out rows that the model answered.
        public let n: Int
        /// The time spent on this model.
        public let seconds: Double
        /// The number of optimiser steps of a fine-tuned encoder; nil for other models.
        public let steps: Int?
        /// The number of the self-teaching round, with 0 for the model before self-teaching; nil for other trials.
        public package(set) var round: Int?
        /// Whether this round's model replaced the best model so far; nil for round 0 and for other trials.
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
        /// The number of test rows that have the label, or that have the field in either the reference answer or the response.
        public let n: Int
        /// The number of those rows in which the model got this label or field right.
        public let right: Int

        package init(name: String, n: Int, right: Int) { (self.name, self.n, self.right) = (name, n, right) }
    }

    /// A kind of error with its frequency.
    public struct Confusion: Sendable, Hashable, Codable {
        /// The right label, field or answer.
        public let expected: String
        /// The model's answer, or a description of its mistake, such as `field is missing`.
        public let answered: String
        /// The number of test rows with this error.
        public let count: Int

        package init(expected: String, answered: String, count: Int) {
            (self.expected, self.answered, self.count) = (expected, answered, count)
        }
    }

    /// A row whose answer in the file differs from another answer, usually the model's.
    public struct Row: Sendable, Hashable, Codable {
        /// The file's name, with the row's line number or row number.
        public let place: String
        /// The row's prompt.
        public let prompt: String
        /// The answer that the file gives.
        public let given: String
        /// The answer that differs from `given`.
        public let answered: String
        /// The verifier's feedback, or the reason to doubt `given`.
        public let remark: String

        package init(place: String, prompt: String, given: String, answered: String, remark: String) {
            (self.place, self.prompt, self.given, self.answered, self.remark) = (place, prompt, given, answered, remark)
        }
    }

    /// The verdict of one test row, for paired comparisons with other systems.
    public struct Outcome: Sendable, Hashable, Codable {
        /// The row's line number in its file, or its row number in formats without lines.
        public let line: Int
        /// Whether the improved model's answer was right.
        public let isRight: Bool

        package init(line: Int, isRight: Bool) { (self.line, self.isRight) = (line, isRight) }
    }

    /// The time limit of an improvement, and the time that it used.
    public struct Seconds: Sendable, Hashable, Codable {
        /// The time limit.
        public let limit: Double
        /// The total time spent, not counting model downloads.
        public let total: Double
        /// The part of `total` that was spent on the gate's evaluations, the final test, calibration and baselines.
        public let evaluate: Double

        package init(limit: Double, total: Double, evaluate: Double) { (self.limit, self.total, self.evaluate) = (limit, total, evaluate) }
    }

    /// The improvement's name in the store.
    public var id = ""
    /// The run that holds the improved language model, even if a predictor won; empty if no language model was trained.
    public var runID = ""
    /// The SHA-256 of the improved language model's trained weights; empty if no language model was trained.
    public var weightsHash = ""
    /// The base model, as the user named it.
    public var model = ""
    /// The precision of the language model in all stages and in the test, `exact` or `fastest`.
    ///
    /// Nil for a remote model or one on a `device`, if only predictors were trained, and in results of earlier releases, which
    /// always used `exact`.
    public var precision: String?
    /// The number format of the matrix products in the test, such as `bf16`; nil if `precision` is nil.
    public var arithmetic: String?
    /// The `--device` on which PyTorch computed the language model, such as `cuda`; nil if it did not.
    public var device: String?
    /// The file of rows, as the user named it.
    public var file = ""
    /// The kind of job, as `--kind` names it.
    public var kind = ""
    /// A one-sentence description of the job that was recognised in the file.
    public var job = ""
    /// The columns that the model reads; nil or empty if they are not known, as in results of earlier releases.
    package var inputColumns: [String]?
    /// The columns whose values the model has learned to give; nil or empty if there are none, or they are not known.
    package var answerColumns: [String]?
    /// The labels that the model chooses from, or its entity types; nil or empty if the job has none, or they are not known.
    package var labels: [String]?
    /// A description of how the test answers were produced and judged.
    public var measure = ""
    /// The improved model's score on the test rows.
    public var after: Score
    /// The starting model's score on the same rows, or on a random subset of them if that model is slow.
    ///
    /// The starting model is the base model, or the result that `from` names. If there is none, the first baseline takes its place.
    public var before: Score
    /// The scores of simple baselines on the same rows.
    public var baselines: [Score] = []
    /// The total number of test rows; `after.n` says how many of them were answered within the budget.
    public var testRows = 0
    /// The stages in order.
    public var stages: [Stage] = []
    /// The reason why no further stage was run.
    public var ending = ""
    /// The accuracy for each label or field, the lowest first.
    public var parts: [Part] = []
    /// The most frequent kinds of error.
    public var confusions: [Confusion] = []
    /// Up to twenty test rows that the improved model got wrong.
    public var errors: [Row] = []
    /// Rows whose answer in the file is probably wrong.
    public var suspects: [Row] = []
    /// The verdict of each test row that was answered.
    public var outcomes: [Outcome] = []
    /// The expected calibration error, on the test rows, of the confidence that `apply` reports; nil if it reports none.
    public var calibrationError: Double?
    /// Remarks on the rows, such as guesses about their format, rows that were left out, and near-duplicates.
    public var notes: [String] = []
    /// The improved model's test result if it may write any text, as in `serve` and exports, and not only one of the labels.
    ///
    /// Nil if the job has no labels, or if a predictor or a model behind an API answers.
    public var unconstrained: Tally?

    /// Details of the test episodes; nil unless the rows were played in a harness (an agent, an environment or tools).
    public var play: Play?

    /// The notes, such as examples and rules, that are added to the improved model's prompts; nil if only weights were trained.
    public var notebook: Notes?
    /// The limits and the use of model calls and tokens; nil unless the improvement only wrote notes and trained no weights.
    public var budget: Budget?
    /// The earlier run or export that this improvement continued, and that `before` measures; nil if it began with the base model.
    public var from: String?
    /// Separate scores for old and new test rows, and for old and new labels if labels were added; nil unless a result was continued.
    public var groups: [Group]?

    /// The name of the predictor that won on the held-out rows, and that `after` measures; nil if the language model won.
    public var winner: String?
    /// The models that were compared on the held-out rows, in the order tried; nil if only a language model was improved.
    public var trials: [Trial]?
    /// The quality lost and the computation saved by `--prefer speed`; nil unless that option was given and a new predictor won.
    public var tradeoff: Tradeoff?
    /// True if the predictor of the earlier result, which this improvement continued, is still the winner; otherwise nil.
    public var keepsEarlier: Bool?
    /// The key of the primary measure, by which the model was chosen and its gain was tested; nil if that measure is accuracy.
    public var primaryMeasure: String?
    /// Whether the gain of `after` over `before` is significant in a two-sided test at the 5 % level; nil in results of earlier releases.
    public var isProved: Bool?
    /// The name of the best trivial baseline, such as always giving the commonest answer.
    ///
    /// It is present only if that baseline beats `before` or is at least as good as `after`. The printed headline then compares the
    /// improved model with that baseline.
    public var rival: String?
    /// The estimated number of test rows needed to detect the measured difference between `after` and `before` with 80 % power.
    ///
    /// Nil if the difference is already significant, or is zero.
    public var rowsToDecide: Int?
    /// A command that trains predictors on the same rows; nil if predictors were already tried, or cannot be used for this job.
    public var encoderCommand: String?
    /// The held-out gain from numbers and categories that the prompts lack, with the option that adds them; nil if none was shown.
    public var columnAdvice: String?
    /// The data for measuring the gain from self-teaching, in which the model trains on its own answers.
    ///
    /// Nil if no self-teaching stage ran and nearly all training rows have an answer in the file.
    public var selfTeaching: SelfTeaching?
    /// The frequency penalty that the improved model uses in greedy decoding; nil if it uses none.
    public var frequencyPenalty: Double?
    /// The result of calibrating a confidence threshold for `--sure`; nil without that option.
    public var sure: Sure?
    /// True if the file's answers come from a log of another model, so that every accuracy measures agreement with that model.
    public var isAgreement: Bool?

    /// The scores on one subset of the test rows, for an improvement that continued an earlier result.
    public struct Group: Sendable, Hashable, Codable {
        /// `old rows`, `new rows`, `old labels` or `new labels`.
        public let name: String
        /// The improved model's score on these rows.
        public let after: Score
        /// The earlier result's score on these rows, or on as many of them as it answered.
        public let before: Score

        package init(name: String, after: Score, before: Score) {
            self.name = name
            self.after = after
            self.before = before
        }
    }

    /// The test episodes of an improvement that used an agent, an environment or tools.
    public struct Play: Sendable, Hashable, Codable {
        /// The user's agent, environment or tools.
        public let harness: Harness
        /// The counts of model calls in the improved model's test episodes; nil for an environment.
        public let calls: CallCounts?
        /// The time during which at least one episode was waiting for the harness, since the improvement was last started or resumed.
        public let seconds: Double
        /// Example test episodes, each played by both the base model and the improved model.
        public let examples: [ExamplePair]

        package init(harness: Harness, calls: CallCounts?, seconds: Double, examples: [ExamplePair]) {
            (self.harness, self.calls, self.seconds, self.examples) = (harness, calls, seconds, examples)
        }
    }

    /// A count of right answers out of a total.
    public struct Tally: Sendable, Hashable, Codable {
        /// The number of right answers.
        public let right: Int
        /// The total number of answers.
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
