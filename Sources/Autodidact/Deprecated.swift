/// The earlier name of `ActiveGenerations`.
@available(*, deprecated, renamed: "ActiveGenerations") public typealias RunLine = ActiveGenerations
/// The earlier name of `RunHistory`.
@available(*, deprecated, renamed: "RunHistory") public typealias RunLineage = RunHistory
/// The earlier name of `ResponseStatistics`.
@available(*, deprecated, renamed: "ResponseStatistics") public typealias Conduct = ResponseStatistics
/// The earlier name of `CriticExamples`.
@available(*, deprecated, renamed: "CriticExamples") public typealias CriticLessons = CriticExamples

extension ActiveGenerations {
    /// The earlier name of `reusableGenerations`.
    @available(*, deprecated, renamed: "reusableGenerations") public var lessons: [Int] { reusableGenerations }
}

extension MetricCard {
    /// The earlier name of `trainingData`.
    @available(*, deprecated, renamed: "trainingData") public static var lessons: [MetricCard] { trainingData }
}

extension LabelProbe {
    /// The earlier name of `trainingExample(_:about:for:)`.
    @available(*, deprecated, renamed: "trainingExample(_:about:for:)")
    public func lesson(_ label: Int, about question: Question, for policy: any Policy) throws -> TrainingExample {
        try trainingExample(label, about: question, for: policy)
    }

    /// The earlier name of `trainingExamples(probability:about:for:)`.
    @available(*, deprecated, renamed: "trainingExamples(probability:about:for:)")
    public func lessons(probability: Double, about question: Question, for policy: any Policy) throws -> [TrainingExample] {
        try trainingExamples(probability: probability, about: question, for: policy)
    }

    /// The earlier name of `trainingExamples(_:about:group:weight:for:)`.
    @available(*, deprecated, renamed: "trainingExamples(_:about:group:weight:for:)")
    public func lessons(
        _ distribution: [Double], about question: Question, group: Int, weight: Float = 1, for policy: any Policy
    ) throws -> [TrainingExample] {
        try trainingExamples(distribution, about: question, group: group, weight: weight, for: policy)
    }
}
