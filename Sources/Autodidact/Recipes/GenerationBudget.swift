/// An upper bound on a generation's sampling, scoring and training; actual usage is counted in the same units.
///
/// A recipe derives it from its settings alone, as if every sample were kept, every search used all it may, and no task ran out of
/// problems. How many turns an episode may have is not in it: that is the recipe's `PolicyUsage`.
public struct GenerationBudget: Sendable, Hashable, Codable {
    /// Problems drawn.
    public var problems: Int
    /// Episodes made, those that searches come upon included.
    public var episodes: Int
    /// Of the episodes, those that searches come upon: their turns are among the continuations.
    public var searchedEpisodes: Int
    /// Sequences sampled outside rollouts, each at most one turn: of searches, of steps that are continued, of the base.
    public var continuations: Int
    /// Scores that judges write, each of at most `BlindWorkshop.longestWrittenScore` tokens.
    public var writtenScores: Int
    /// Sequences whose logprobs a reference policy gives.
    public var referenceSequences: Int
    /// Sequences whose logprobs judges give: one for each label of each probe.
    public var probeSequences: Int
    /// Sequences that pass through the policy's trainer, epochs counted.
    public var trainedSequences: Int
    /// Optimiser steps of the policy.
    public var optimizerSteps: Int
    /// Sequences that pass through critics' trainers, epochs counted.
    public var criticSequences: Int
    /// Optimiser steps of critics.
    public var criticSteps: Int
    /// Copies of the policy that do not learn, held at the same time.
    public var references: Int
    /// Copies of the policy that learn, held at the same time.
    public var critics: Int

    /// The number of samples: episodes of rollouts, and continuations, which include the turns of episodes that searches find.
    var samples: Int { episodes - searchedEpisodes + continuations }

    /// A budget; omitted counts are 0.
    public init(
        problems: Int = 0, episodes: Int = 0, trainedSequences: Int = 0, optimizerSteps: Int = 0, searchedEpisodes: Int = 0,
        continuations: Int = 0, writtenScores: Int = 0, referenceSequences: Int = 0, probeSequences: Int = 0, criticSequences: Int = 0,
        criticSteps: Int = 0, references: Int = 0, critics: Int = 0
    ) {
        self.problems = problems
        self.episodes = episodes
        self.trainedSequences = trainedSequences
        self.optimizerSteps = optimizerSteps
        self.searchedEpisodes = searchedEpisodes
        self.continuations = continuations
        self.writtenScores = writtenScores
        self.referenceSequences = referenceSequences
        self.probeSequences = probeSequences
        self.criticSequences = criticSequences
        self.criticSteps = criticSteps
        self.references = references
        self.critics = critics
    }
}

extension GenerationBudget {
    /// Episodes on problems, each answered `samples` times.
    public static func rollouts(problems: Int, samples: Int) -> Self { Self(problems: problems, episodes: problems * samples) }

    /// Training on at most this many sequences.
    public static func training(_ sequences: Int, by plan: TrainingPlan) -> Self {
        Self(trainedSequences: sequences * plan.epochs, optimizerSteps: plan.stepsPerEpoch(examples: sequences) * plan.epochs)
    }

    /// A reference policy that scores this many sequences; no policy if the count is 0.
    public static func reference(scoring sequences: Int) -> Self { Self(referenceSequences: sequences, references: sequences > 0 ? 1 : 0) }

    /// Questions whose answer is read from the logprobs of two labels, such as yes and no.
    public static func probes(_ questions: Int) -> Self { Self(probeSequences: questions * LabelProbe.labelsOfTwo) }

    /// Responses whose score is read as the expectation over the labels of a scale.
    public static func scores(_ responses: Int) -> Self { Self(probeSequences: responses * FeedbackPrompts.scoreAnswers.count) }

    /// A critic that is copied from the policy and learns from this many sequences.
    public static func critic(_ sequences: Int, by plan: TrainingPlan) -> Self {
        let training = training(sequences, by: plan)
        return Self(criticSequences: training.trainedSequences, criticSteps: training.optimizerSteps, critics: 1)
    }

    /// Everything that both parts of a generation spend; copies of the policy are held at the same time.
    public static func + (first: Self, second: Self) -> Self {
        Self(
            problems: first.problems + second.problems, episodes: first.episodes + second.episodes,
            trainedSequences: first.trainedSequences + second.trainedSequences,
            optimizerSteps: first.optimizerSteps + second.optimizerSteps,
            searchedEpisodes: first.searchedEpisodes + second.searchedEpisodes,
            continuations: first.continuations + second.continuations, writtenScores: first.writtenScores + second.writtenScores,
            referenceSequences: first.referenceSequences + second.referenceSequences,
            probeSequences: first.probeSequences + second.probeSequences, criticSequences: first.criticSequences + second.criticSequences,
            criticSteps: first.criticSteps + second.criticSteps, references: first.references + second.references,
            critics: first.critics + second.critics)
    }
}
