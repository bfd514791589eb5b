/// The facts about a kind of job on which reading, training and reports depend.
///
/// Each kind states its own in its file in `Kinds`, in this order.
package struct KindTraits: Sendable {
    /// The ways in which a program finds responses that have a row's result.
    package enum Search: Sendable {
        /// It enumerates them, and needs neither a given response nor a right sample.
        case byEnumeration
        /// It varies the given responses.
        case byVariation
    }

    /// The name of the verifier that judges responses.
    let verifier: String
    /// The oldest format in which a job file of the kind is written.
    let format: Int

    // MARK: - Answers

    /// Whether a response is near to the answer or far from it, and not right or wrong.
    ///
    /// Its probability then says nothing about its quality, and it has no parts that could be confused.
    package var isGraded = false
    /// Whether responses are judged by running them, so that many different ones are right.
    package var isExecuted = false
    /// Whether a row's answer serves both as the verifier's reference and as the response, without any markup.
    package var hasPlainAnswers = false
    /// Whether the prompt itself may come close to the answer, so that a copy of it is a baseline.
    package var mayResemblePrompt = false
    /// Whether near copies of a prompt have slightly different answers, such as summaries, offsets or ratings.
    var variesAmongCopies = false
    /// Whether answers may state offsets, so that the text of prompts must not be changed.
    var mayStateOffsets = false
    /// Whether all answers are meant to be parts of their prompts.
    var marksSpans = false

    // MARK: - Rows

    /// Whether the kind is recognised if nine answers of ten are numbers, so that the tenth row may be faulty.
    var toleratesNonNumbers = false
    /// Whether the verifier reads further columns than prompt and answer, such as choices or a schema.
    var readsOtherColumns = false
    /// Whether a column of solutions or results is read beside that of the answers.
    package var readsSolutionColumn = false
    /// Whether a response may have steps before its answer, so that a bare answer does not show how long responses are.
    package var mayHaveWorkedSolutions = false
    /// Whether answers are derived in steps, so that a bare result leaves out the way that a model has to learn.
    package var isDerivedInSteps = false

    // MARK: - Training

    /// Whether a model that answers in its own words needs hundreds of tokens.
    package var needsRoomToReason = false
    /// Whether a majority of samples can stand in for all answers.
    var isLearnedByVotes = false
    /// Whether a model soon learns the given answers by heart, so that they get few passes.
    package var isLearnedByHeart = false
    /// Whether greedy responses tend to repeat themselves until the token limit.
    package var mayLoop = false
    /// The search for responses; nil if only a model can find them.
    package var search: Search?
}
