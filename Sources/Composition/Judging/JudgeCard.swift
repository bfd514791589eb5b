public import Autodidact
import Backends
package import Foundation
import LanguageModel
import Reports
package import RunStore
import Systems
import Tensors
import Texts

/// The description of a trained judge that its exported folder carries: its question, its system message and its measured accuracy.
///
/// The properties are the fields of the file. The accuracy is that of greedy judgements on the sealed problems, or without any on the
/// held-out ones, which the gate has read.
public struct JudgeCard: Sendable, Hashable, Codable, VersionedFile {
    /// The version of the file's format.
    public let format: Int
    /// The run that trained the judge.
    public let runID: String
    /// The question that it was trained to answer.
    public let question: JudgeQuestion
    /// The conversation format in which it was asked.
    public let conversation: String
    /// The system message with which it was asked; empty for the format's default.
    public let instruction: String
    /// Its accuracy; nil if that was not measured.
    public let accuracy: JudgeAccuracy?

    /// True if it predicts whether a remark helps, and so cannot judge answers; otherwise nil.
    public private(set) var predictsFeedback: Bool?

    /// The name of the file in a model's folder.
    public static let fileName = "autodidact-judge.json"
    package static let currentFormat = 1

    /// The card of a run's incumbent, or of one of its companions; nil if that is no judge.
    package init?(of run: RunOverview, companion: Companion? = nil, in store: RunStore) throws {
        let manifest = run.manifest
        if let companion {
            guard let asked = companion.question ?? companion.rating.map({ JudgeQuestion($0) }) else { return nil }
            (question, accuracy) = (asked, companion.accuracy)
        } else {
            guard let settings = try manifest.judging else { return nil }
            (question, accuracy) = (settings.asked, try Self.accuracy(of: run, judging: settings, in: store))
            if !settings.feedback.isEmpty { predictsFeedback = true }
        }
        (format, runID) = (Self.currentFormat, run.id)
        conversation = try RecordedAsking(of: manifest).format
        instruction = try manifest.recordedInstruction
    }

    /// The card in a model's folder; nil if it has none.
    ///
    /// - Throws: `BadInput` if the file is damaged or has a newer format.
    package static func read(in folder: URL) throws -> JudgeCard? { try read(in: try CardSource(folder)) }

    /// The same for a source that is open already.
    static func read(in source: CardSource) throws -> JudgeCard? {
        guard let card = try load(from: source) else { return nil }
        guard (0...CountLimits.repetitions).contains(card.question.reasonTokens) else { throw damage(in: source.url) }
        return card
    }

    /// Writes the file into a folder of weights, and adds a section to the model card there.
    package func write(in folder: URL) throws {
        try save(in: folder)
        let disk = SystemDisk()
        let readme = folder.appendingPathComponent(ModelCardFile.fileName)
        try disk.writeAtomically(try disk.read(readme) + Data("\n\(section)\n".utf8), to: readme)
    }

    /// The kind of judgement and the accuracy, as a clause that starts with "gives".
    package var summary: String {
        "gives \(question.summary)\(predictsFeedback == true ? " on whether a remark will help" : ""); "
            + (accuracy?.clause ?? "its accuracy was not measured")
    }

    /// Refuses a predictor of feedback where answers are to be judged.
    func checkJudgesAnswers() throws(BadInput) {
        guard predictsFeedback == true else { return }
        throw BadInput(
            "the model of run \(runID.shown) predicts whether a remark helps, and cannot judge answers; train one with 'run judge'")
    }

    /// The note for a command that uses the judge under this name.
    func note(on name: String) -> String { "note: judge '\(name.shown)' \(summary)" }

    /// The model as a policy that is prompted as the judge was trained.
    func judge(_ model: ResolvedModel, asking question: JudgeQuestion? = nil, environment: RunEnvironment) throws -> (
        judge: ModelJudge, weightsHash: String
    ) {
        try checkJudgesAnswers()
        var options = ResolvedModel.Options(conversation: conversation)
        options.jobInstruction = instruction.isEmpty ? nil : instruction
        let policy = try model.localPolicy(options, environment: environment)
        return (
            ModelJudge(policy, asking: question ?? self.question), model.run?.weightsHash ?? SnapshotForm.hash(of: policy.model.transformer)
        )
    }

    private var section: String {
        let responses = question.comparesTwo ? ["FIRST RESPONSE", "SECOND RESPONSE"] : ["RESPONSE"]
        let prompt = question.prompt(about: responses, to: Question(asking: "PROMPT"))
        let reading =
            question.labels.isEmpty
            ? "Decode greedily, for at most \(question.replyTokens) tokens; the judgement ends the reply."
            : "Its judgement is read from the probabilities of the replies \(question.labels.joined(separator: ", "))."
        let uses = ["`--verifier judge:DIR`", question.comparesTwo ? nil : "`--feedback critic:DIR`", "`--solver rerank --critic DIR`"]
        let use = " Autodidact reads `\(Self.fileName)`, and asks in this way with \(uses.compactMap(\.self).joined(separator: ", "))."
        return [
            "## As a judge", "This model \(summary.replacing("<", with: "&lt;")).",
            accuracy == nil
                ? "To measure it, run `autodidact eval --judging --model DIR --responder MODEL` with your task."
                : "The accuracy holds for responses like those. A policy that is trained against the judge may learn to mislead it.",
            "It is asked:",
            prompt.split(separator: "\n", omittingEmptySubsequences: false).dropLast().map { "    " + $0 }.joined(separator: "\n"),
            reading + (predictsFeedback == true ? " RESPONSE is an attempt followed by the remark on it." : use),
        ].joined(separator: "\n\n")
    }

    /// The accuracy of the incumbent's greedy judgements: on the sealed problems if they were read with it, else on the held-out ones.
    private static func accuracy(of run: RunOverview, judging settings: JudgingSettings, in store: RunStore) throws -> JudgeAccuracy? {
        let (manifest, last) = (run.manifest, run.state == .finished ? try store.summary(of: run.id).after : nil)
        let result = if let last, last.weightsHash == run.weightsHash { last } else { try store.incumbentEvaluation(of: run.id) }
        let judged = result.outcomes.compactMap(\.greedy)
        if judged.isEmpty { return nil }
        let responder = settings.responder.isEmpty ? manifest.parentRun.map { "run " + $0 } ?? manifest.model : settings.responder
        let file = settings.preferences.isEmpty ? nil : URL(fileURLWithPath: settings.preferences).lastPathComponent
        let origin =
            file != nil ? "given preferences" : settings.responses == .rows ? "answers of the rows" : "samples of \(shortName(responder))"
        return JudgeAccuracy(
            right: judged.count { $0 }, of: judged.count, task: file ?? manifest.task,
            problems: result.split == .sealed ? "sealed problems" : "the gate's held-out problems", responses: origin,
            hasNaturalErrors: file == nil ? settings.responses == .samples : nil)
    }
}
