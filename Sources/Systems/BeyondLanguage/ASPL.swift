public import Autodidact
import Foundation
import Randomness

/// Active self-paced learning: an annotator labels the most doubtful rows, and the model labels the easy ones itself.
///
/// The guesses are the policy's, or those of a classifier on sentence embeddings, which learns each answer at once. Self-made labels are
/// admitted easiest first, with the weight v = max(0, 1 − ℓ/λ), and the age λ rises from round to round.
public struct ASPL: Recipe {
    public static let card = RecipeCard(
        slug: "aspl", name: "ASPL", family: "BeyondLanguage",
        paper: "Active Self-Paced Learning for Cost-Effective and Progressive Face Identification (Lin et al.)", arxiv: "1701.03555",
        summary: "ask for the labels of the most doubtful rows, and label the easy ones itself", needs: [.training, .snapshots],
        feedback: .labels)

    public static let departures = [
        "The rows are texts. Guesses are the policy's, or those of kernel ridge regression on sentence embeddings, whose labels the "
            + "policy then learns; the paper has linear SVMs on the features of a network that it fine-tunes.",
        "With embeddings, a row's doubt is weighted by that of the rows near it, and the classifier never learns its own labels.",
        "The loss ℓ of a self-made label is its negative log-probability, and λ is a quantile of the losses that rises linearly. In the "
            + "authors' code (kezewang/ASPL), λ is a limit on the hinge loss that starts at 0.12 and rises by 0.08 in every fifth "
            + "iteration, up to 0.9.",
        "An answer is never questioned again; the paper lets the annotator check labels that the model contradicts.",
        "Without a person, the hidden answers of training problems or the verifier stand in, and each generation pays for new labels.",
    ]

    public static let metrics = [
        MetricCard("labels/asked", "count", "rows that the annotator was asked about in this generation: the paid labels"),
        MetricCard("labels/self_made", "count", "rows whose self-made label had a positive weight in the last round"),
    ]

    /// The rule by which rows are chosen for the annotator.
    public enum Selection: String, Sendable, Hashable, Codable, CaseIterable { case doubtful, random }

    public struct Settings: AnnealedSettings {
        @Setting("rows that a generation asks about; a person's earlier answers count", 0...ASPL.mostLabels) public var labels = 100
        @Setting("the rows that are asked about: doubtful or random") public var selection = Selection.doubtful
        @Setting("absolute path of the file that keeps a person's answers, which --answers sets; empty = hidden answers stand in")
        public var answers = ""
        @Setting("encoder of the classifier that guesses labels, named as for --embeddings, or 'words'; empty = the policy guesses")
        public var embeddings = ""
        @Setting("most rows without a label in the pool", 1...ASPL.largestPool) public var problems = 1000
        @Setting("responses from which the policy's guesses at a row are read", 2...CountLimits.samples) public var samplesPerProblem = 4
        @Setting("rounds of asking and self-labelling; the first has no self-made labels", 2...100) public var rounds = 4
        @Setting("optimiser steps of a round; the last one lasts to the end", 1...CountLimits.items) public var stepsPerRound = 25
        @Setting("share of the pool with a self-made label in the last round, the easiest of each label; 0 = none", 0...1)
        public var keptShare = 0.6
        @Setting("optimiser steps of all rounds", 1...CountLimits.items) public var steps = 150
        @Setting(.sequencesPerStep) public var sequencesPerStep = 8
        @Setting(.learningRate) public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps) public var warmUpSteps = 10
        @Setting(.decaySteps) public var decaySteps = 0
        @Setting(.stopAfter) public var stopAfter = 0

        public init() {}

        public static var run: RunSettings { RunSettings(generations: 1, safety: .withoutCollapseAlarms) }

        /// The steps of a round: fewer than `stepsPerRound` if the rounds in which the policy asks would not all take place.
        var roundLength: Int { embeddings.isEmpty && steps <= (rounds - 1) * stepsPerRound ? max(1, steps / rounds) : stepsPerRound }

        public func validateTogether() throws(SettingsError) {
            if !embeddings.isEmpty { try refuseChanges(of: "samplesPerProblem", because: "the classifier on embeddings guesses") }
            if labels == 0 { try refuseChanges(of: "selection", because: "no row is asked about") }
        }
    }

    /// The most rows that are asked about, and the most of a pool: a classifier's memory grows with their product.
    package static let mostLabels = 5_000, largestPool = 10_000

    package let settings: Settings
    /// The person and the record that `answers` names; the caller that composes the run sets it.
    package var person: (annotator: any Annotator, record: any AnswerRecord)?
    /// Makes the classifier that `embeddings` names for a list of prompts; the caller that composes the run sets it.
    package var classifier: (@Sendable ([String]) async throws -> any LabelGuesser)?

    public init(settings: Settings) { self.settings = settings }

    public func taskDefaults(on family: any TaskFamily, levels: [Int]) -> [TaskDefault] {
        guard settings.answers.isEmpty && !family.unlabelledProblems.isEmpty else { return [] }
        return [TaskDefault("recipe.labels", "0", because: "only a person can label rows without an answer, and --answers is not given")]
    }

    public func checkSettings(on family: any TaskFamily, levels: [Int]) throws(SettingsError) {
        if settings.labels > 0 && settings.answers.isEmpty && !family.unlabelledProblems.isEmpty {
            throw .noEffect(key: "recipe.labels", because: "only a person can label rows without an answer, and --answers is not given")
        }
        if settings.labels == 0 && settings.answers.isEmpty && family.unlabelledProblems.isEmpty {
            throw .outOfRange(key: "recipe.labels", value: "0", allowed: "1 or more, since the task's own answers are hidden")
        }
        if !settings.embeddings.isEmpty && !Self.hasLabels(family, levels: levels) {
            throw .noEffect(key: "recipe.embeddings", because: "the rows of the task share no set of labels")
        }
    }

    public var budget: GenerationBudget {
        let readings = settings.embeddings.isEmpty ? settings.rounds * settings.problems * settings.samplesPerProblem : 0
        return GenerationBudget(problems: settings.problems, continuations: readings)
            + settings.training(sequencesPerBatch: settings.sequencesPerStep)
    }

    // swift-format-ignore
    public func improve(in workshop: Workshop) async throws {
        guard settings.answers.isEmpty == (person == nil), settings.embeddings.isEmpty == (classifier == nil) else {
            throw AskingError(description: "recipe.answers and recipe.embeddings are opened by a RunRequest; use one, or leave them empty")
        }
        let (family, unlabelled) = (workshop.family, workshop.family.unlabelledProblems)
        let hidden = unlabelled.isEmpty ? try await workshop.problems(settings.problems) : []
        let given = unlabelled.isEmpty ? [] : family.searchedProblems(levels: workshop.levels).compactMap { problem in
            family.knownTurns(for: problem).first.map { (question: problem.question, label: $0) }
        }
        var session = try LabelSession(
            given: given, unlabelled: (hidden + unlabelled).map(\.question), poolSize: settings.problems, record: person?.record,
            admitsNewLabels: false, key: workshop.seed("asking")) { family.choices(in: $0) }
        let annotator = person?.annotator ?? StandInAnnotator(knowing: hidden, in: workshop)
        let (earlier, total) = (session.answered, settings.labels * (person == nil ? 1 : workshop.generation))
        var guesser = try await classifier?(session.questions.map(\.prompt)) ?? PolicyGuesses([:])
        try session.teach(&guesser)
        let isByLabel = Self.hasLabels(family, levels: workshop.levels)
        var (batches, learned) = (MixedBatches(labelled: [], selfMade: [], key: workshop.seed), Set<WeightedLabel>())

        try await workshop.fineTune(by: settings.plan, isOffline: classifier != nil) { step in
            if case let round = step / settings.roundLength, step % settings.roundLength == 0, round < settings.rounds {
                // A classifier need not wait for the policy, so the person is asked in one sitting.
                let goal = classifier != nil ? total : earlier + ((total - earlier) * (round + 1) + settings.rounds - 1) / settings.rounds
                let share = settings.keptShare * Double(round) / Double(settings.rounds - 1)
                if classifier == nil, share > 0 || goal > session.answered && !session.isStopped {
                    guesser = try await PolicyGuesses(
                        of: session.openRows, among: session.questions, samples: settings.samplesPerProblem,
                        key: workshop.seed("guess", round), in: workshop)
                }
                try await session.ask(                                                            // Ω ← Ω ∪ the most doubtful
                    annotator, until: goal, of: total, guidedBy: &guesser, atRandom: settings.selection == .random)
                let answers = session.answers.compactMap { row, label in label.map { (question: session.questions[row], label: $0) } }
                let best = share == 0 ? [] : session.openRows.compactMap { row in                 // y ← argmax p(y|x)
                    guesser.guesses(for: row, atMost: 1).first.map { (question: session.questions[row], guess: $0) }
                }
                let weight_N = Self.weights(of: best.map(\.guess), share: share, isByLabel: isByLabel)   // v = max(0, 1 − ℓ/λ)
                batches = MixedBatches(
                    labelled: (given + answers).map { WeightedLabel(question: $0.question, label: $0.label, weight: nil) },
                    selfMade: zip(best, weight_N).filter { $1 > 0 }.map {
                        WeightedLabel(question: $0.question, label: $0.guess.label, weight: $1)
                    },
                    key: workshop.seed("batches", round))
            }
            let batch = batches.next(settings.sequencesPerStep)
            learned.formUnion(batch.filter { $0.weight != nil }.map { WeightedLabel(question: $0.question, label: $0.label, weight: 1) })
            return try batch.map { try $0.example(for: workshop.policy) }                         // θ ← θ − η ∇ Σ v ℓ
        }
        await workshop.count("labels/asked", session.answered - earlier)
        await workshop.count("labels/self_made", batches.selfMadeCount)
        try await workshop.audit(.labels, learned.map { ($0.label, $0.question) })
    }

    /// The self-paced weight of each guess, 0…1; λ is the loss that `share` of the guesses stay below, for each label if `isByLabel`.
    static func weights(of guesses: [LabelGuess], share: Double, isByLabel: Bool) -> [Float] {
        func loss(_ guess: LabelGuess) -> Double { -log(max(guess.probability, .leastNormalMagnitude)) }
        let ages = Dictionary(grouping: guesses) { isByLabel ? $0.label : "" }.mapValues { group in
            group.map(loss).sorted().dropFirst(Int((share * Double(group.count)).rounded(.up))).first ?? .infinity
        }
        return guesses.map { guess in
            let age = ages[isByLabel ? guess.label : ""] ?? 0
            return share == 0 ? 0 : loss(guess) == 0 ? 1 : Float(max(0, 1 - loss(guess) / age))
        }
    }

    /// Whether the questions of a task all offer the same labels.
    private static func hasLabels(_ family: any TaskFamily, levels: [Int]) -> Bool {
        let offered = Set(family.searchedProblems(levels: levels).prefix(50).map { family.choices(in: $0.question) })
        return offered.count == 1 && offered.allSatisfy { $0.count > 1 }
    }
}

/// A row with the label that is learned for it.
private struct WeightedLabel: Hashable {
    let question: Question
    let label: String
    /// The weight of a self-made label; nil for a given one or an annotator's, which has the weight 1.
    let weight: Float?

    func example(for policy: any Policy) throws -> TrainingExample {
        var example = try TrainingExample(answering: question, with: label, for: policy)
        example.sequence.weight = weight ?? 1
        return example
    }
}

/// Endless batches of labelled and self-labelled rows, in proportion to their numbers, but at least a quarter of them labelled.
private struct MixedBatches {
    private let sources: [[WeightedLabel]]
    private let key: SeedTree
    private var waiting: [[WeightedLabel]] = [[], []]
    private var passes = 0

    init(labelled: [WeightedLabel], selfMade: [WeightedLabel], key: SeedTree) { (sources, self.key) = ([labelled, selfMade], key) }

    var selfMadeCount: Int { sources[1].count }

    mutating func next(_ count: Int) -> [WeightedLabel] {
        let share = Double(sources[0].count) / Double(max(1, sources[0].count + sources[1].count))
        let labelled = sources[0].isEmpty ? 0 : Int((max(0.25, share) * Double(count)).rounded(.up))
        return (0..<count).compactMap { place in
            let source = place < labelled ? 0 : 1
            if waiting[source].isEmpty { (waiting[source], passes) = (sources[source].shuffled(by: key("pass", passes)), passes + 1) }
            return waiting[source].popLast()
        }
    }
}

extension ASPL: StatesOwnUse {
    static var ownUse: OwnUse {
        let settings = "recipe.labels=100 recipe.embeddings=sentence-transformers/all-MiniLM-L6-v2"
        return OwnUse([
            .init(
                "run aspl --task my.jsonl --verifier label --model DIR --set \(settings)",
                "see how far 100 of your labels go; to label rows yourself, give improve the option --ask"),
            .init("run aspl \(OwnUse.Rows.answers.options) --model DIR", "on other tasks, the model guesses in place of the encoder"),
        ])
    }
}

extension ASPL: Studied {
    public static var study: any Study {
        ComparisonStudy(
            StudyCard(
                of: ASPL.self,
                claim: [
                    .clause("Labels of doubtful rows teach more than as many of random rows.", by: "doubtful rows teach more"),
                    .clause("Self-paced labels of the easy rows add to that.", by: "self-made labels add"),
                    .clause("Together they need far fewer labels than random rows do.", by: "needs half the labels"),
                    .untested("The method is robust to wrong labels.", because: "the annotator of the study makes no mistakes"),
                ],
                planned: ["ASPL reaches 95 % of the accuracy with all labels from 30 to 60 % of the queries of plain active learning."],
                departures: ["There is one number of queries, and the target is twice as many random labels."],
                quantity: StudyQuantity("greedy", title: "accuracy on sealed spellings"), curves: [],
                notes: [
                    "The study does not show faces, a person, or the classifier on embeddings: the policy guesses, and hidden answers "
                        + "stand in.",
                    "A row is one of twelve names with some letters replaced, and the k-th name is k times rarer than the first.",
                    "All arms have the same pool of 300 rows and take the same steps; they ask in six rounds.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.undecided, shows: 0.195, isOtherDesign: true)
            ).comparing("aspl", with: "random").addingSeeds(upTo: 16),
            tuning: .rate("random"),
            criteria: [
                .learns("aspl", on: "greedy"),
                .exceeds("doubtful rows teach more", "doubtful", over: "random", on: "greedy", weight: .core),
                .exceeds("self-made labels add", "aspl", over: "doubtful", on: "greedy", weight: .core),
                .holdsUp("needs half the labels", "aspl", against: "twice as many", on: "greedy", within: 0.02, weight: .core),
                .isPositive("names can be learned", "twice as many", on: "greedy", above: 0.4, weight: .presupposed),
            ]
        ) { scale, learningRate in
            let course = StudyCourse(
                NoisyNameTask(), generations: 1, evaluation: EvaluationSettings(problems: scale.pick(400, quick: 8), samplesPerProblem: 1),
                curve: EvaluationSettings(problems: 8, samplesPerProblem: 1))
            func arm(_ name: String, _ summary: String, labels: Int, _ selection: Selection, keptShare: Double) throws -> StudyArm {
                let settings = Settings().with {
                    ($0.labels, $0.selection, $0.keptShare) = (scale.pick(labels, quick: labels / 12), selection, keptShare)
                    ($0.problems, $0.rounds, $0.stepsPerRound) = scale.pick((300, 6, 12), quick: (12, 2, 1))
                    $0.steps = scale.pick(250, quick: 2)
                    $0.learningRate = learningRate
                }
                return try .training(name, summary, ASPL.self, settings, along: course, budget: .own(because: "labels are its budget"))
            }
            return [
                .base(along: course), try arm("random", "48 labels of random rows", labels: 48, .random, keptShare: 0),
                try arm("twice as many", "96 labels of random rows", labels: 96, .random, keptShare: 0),
                try arm("doubtful", "48 labels of the most doubtful rows", labels: 48, .doubtful, keptShare: 0),
                try arm("aspl", "and self-paced labels of the easy rows", labels: 48, .doubtful, keptShare: 0.6),
            ]
        }
    }
}
