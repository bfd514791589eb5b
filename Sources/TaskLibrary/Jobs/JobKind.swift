/// The kinds of job that `improve` recognises in a file's rows.
public enum JobKind: String, Sendable, Hashable, Codable, CaseIterable {
    /// Each answer is one of a fixed set of labels.
    case labels
    /// Names, dates and other short texts.
    case shortAnswers = "short-answers"
    /// JSON objects or lists, compared by value.
    case objects
    /// Numbers, with or without a worked solution.
    case numbers
    /// Mathematical expressions, with or without a worked solution.
    case math
    /// Multiple choice.
    case choices
    /// SQL queries, compared by the rows that they return.
    case queries
    /// Python programs with tests.
    case programs
    /// Pairs of a chosen and a rejected response.
    case preferences
    /// Calls of tools, among which some rows may answer in words.
    case toolCalls = "tool-calls"
    /// Free text, such as summaries, replies and translations, compared with one or several references.
    case text
    /// Any number of labels from a fixed set, in any order.
    case labelSets = "label-sets"
    /// Numbers on a scale, of which a close one is better than a distant one.
    case scores
    /// Typed parts of the prompt, as spans or as a tag for each token.
    case entities
    /// Questions on a passage, of which some may have no answer.
    case passages
    /// Numbers for which the model writes an arithmetic expression.
    case calculations
    /// Texts that must be equal character by character.
    case exact

    /// The name of the verifier that judges responses.
    public var verifier: String { traits.verifier }

    /// The facts by which jobs of this kind are read, trained and measured.
    package var traits: KindTraits { definition.traits }

    /// The kind's own code, from its file in `Kinds`.
    var definition: any KindDefinition {
        switch self {
        case .labels: LabelKind()
        case .shortAnswers: ShortAnswerKind()
        case .objects: ObjectKind()
        case .numbers: NumberKind()
        case .math: MathKind()
        case .choices: ChoiceKind()
        case .queries: QueryKind()
        case .programs: ProgramKind()
        case .preferences: PreferenceKind()
        case .toolCalls: ToolCallKind()
        case .text: TextKind()
        case .labelSets: LabelSetKind()
        case .scores: ScoreKind()
        case .entities: EntityKind()
        case .passages: PassageKind()
        case .calculations: CalculationKind()
        case .exact: ExactKind()
        }
    }
}
