import Autodidact
import Foundation
import LanguageModel
import RunStore
public import TaskLibrary

/// A majority vote that labels a file of prompts: the arguments of `autodidact vote`.
///
/// ```swift
/// let outcome = try await VoteRequest(file: "prompts.jsonl", rule: .number, output: "voted.jsonl").run()
/// print(outcome.labelled, "of", outcome.prompts, "prompts have a label")
/// ```
public struct VoteRequest: Sendable, Hashable, Codable {
    /// The path of the prompts.
    public var file: String
    /// The rule by which answers are read from responses and compared.
    public var rule: AnswerRule
    /// The model that votes, named as in `ModelRequest`; nil for `seedling`.
    public var model: String?
    /// The path of a new file for the labelled rows; it must be nil if the rows have answers already.
    public var output: String?
    /// The responses to each prompt.
    public var samples = TaskVote.defaultSamples
    /// The least share of the responses that makes an answer a label, from 0 to 1.
    public var agreement = TaskVote.defaultAgreement
    /// The most tokens of a response; nil for the default of task files.
    public var maximumTokens: Int?
    /// The fields that hold the parts of a row.
    public var fields = RowFields()
    /// The conversation format; `auto` follows the model's chat template.
    public var conversation = ConversationFormat.automatic
    /// Backend settings of a remote model, such as `backend.connections=4`.
    public var settings: [String] = []
    /// Whether the endpoint answers that an interrupted vote has cached are reused.
    public var resumes = false

    /// A request; the other properties can be set afterwards.
    public init(file: String, rule: AnswerRule, model: String? = nil, output: String? = nil) {
        (self.file, self.rule, self.model, self.output) = (file, rule, model, output)
    }

    /// Samples the responses, counts the votes, and writes the labelled rows if `output` is set.
    ///
    /// - Throws: `BadInput` or `TaskFileError` before any sampling; later `CancellationError`, the model's errors, or `WorkFailed` if
    ///   `output` is set and no row gets a label.
    public func run(environment: RunEnvironment = RunEnvironment()) async throws -> VoteOutcome {
        try Self.validate(samples: samples, agreement: agreement, maximumTokens: maximumTokens)
        let destination = try output.map { path throws(BadInput) in try OutputPath.newFile(path, for: "--output") }
        if let output, !output.hasSuffix(".jsonl"), !output.contains("/") {
            throw BadInput("--output: '\(output)' would hold JSON lines; let its name end in .jsonl")
        }
        let vote = try TaskVote(file, rule: rule, fields: fields, samples: samples, agreement: agreement, maximumTokens: maximumTokens)
        if destination != nil { try vote.checkIsUnanswered() }
        let resolved = try await environment.resolve(model ?? RunRequest.defaultModel)
        let name = resolved.base
        try environment.checkKeys(for: [name])
        let answers = try AnswerFile.open(for: "vote \(file)", by: [name], isResumed: resumes, notify: environment.notify)
        return try await ProgramHost.with(in: environment) { host in
            var measured = try await MeasuredPolicy(
                resolved, .init(conversation: conversation),
                settings: try RemoteSettings.resolved(settings, for: [name]), host: host)
            if let answers { measured.keep(answers.answers) }
            try vote.draft().with(maximumTokens: vote.vote.maximumTokens).checkPrompts(for: measured.policy, levels: [])
            if let note = vote.note { environment.notify(note) }
            let (voter, budget) = (measured.policy, measured.budget)
            return try await AnswerFile.keeping(answers, notify: environment.notify) {
                var outcome = try await environment.interruptible(notice: "stopping") {
                    try await vote.outcome(by: voter, within: budget, environment: environment)
                }
                guard let destination else { return outcome }
                guard outcome.labelled > 0 else { throw WorkFailed(outcome.nothing) }
                try World.system.disk.writeAtomically(Data(outcome.content), to: destination)
                outcome.output = output
                return outcome
            }
        }
    }

    /// Refuses numbers that are out of range.
    package static func validate(samples: Int, agreement: Double, maximumTokens: Int?) throws(BadInput) {
        try checkRanges([("samples", samples, 1...CountLimits.samples), TaskRequest(maximumTokens: maximumTokens).tokenLimit])
        guard 0...1 ~= agreement else { throw BadInput("--agreement is \(agreement); allowed: from 0 up to 1") }
    }
}
