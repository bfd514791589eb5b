import Autodidact
import Foundation
import RunStore
package import TaskLibrary
import Texts

/// The facts about the model and the command that decide how a task's file is read and split.
package struct TaskReading: Sendable {
    /// The rows that the models know; they keep their splits.
    package var known = KnownRows()
    /// The job that the model has learned, as which the rows are read; nil to recognise them anew.
    package var learned: JobCard?
    /// The user's description of the task.
    package var instruction: String?
    package var isAtEndpoint = false
    /// The job to take from a log, by its place in the order of size, from 1; nil for the largest.
    package var loggedJob: Int?
    /// Whether the requests of a log lose their constant text, since weights are trained on them.
    package var removesTemplate = false
    /// Whether the model can learn from its own votes, and so needs no training row with an answer.
    package var learnsByVotes = false
    /// A teacher's answers to rows that have none.
    package var taught: TeacherAnswers?
    /// The time limit of the whole work; nil for none.
    package var seconds: Double?
    /// Whether the file is only measured on.
    var isTestOnly = false
    /// Whether the user is told at once which job was recognised.
    package var reportsJob = true
    /// Whether the job's hash names a comparison, which must be found again if an earlier release began it.
    package var keepsHash = false
    /// Whether a named reward is a user's program, which gets whole rows as such a verifier does.
    var hasProgramReward = false
    /// Whether training continues a result, whose rows are rehearsed.
    private(set) var continues = false
    private(set) var rehearsed: [Job.Row] = []
    /// The content hash of the file that the only model was trained on, if that is a job file and so states its splits.
    private(set) var ownJobHash: String?
    /// The job of a continued result that has no language model, and so no card.
    private var predictorJob: Job.Header?

    private var learnedJob: Job.Header? { learned?.job ?? predictorJob }

    /// A reading for these models; if they know a row in different splits, the first decides, unless another was trained on it.
    package init(for results: [TrainedResult?] = []) throws {
        let results = results.compactMap(\.self)
        for result in results.reversed() { known = known.merging(try result.knownRows()) }
        if results.count == 1, case .stored(let run, let store) = results[0], store.jobFile(of: run.manifest) != nil {
            ownJobHash = run.manifest.taskFile?.contentHash
        }
    }

    /// A reading that continues a result.
    package init(continuing result: TrainedResult) throws {
        try self.init(for: [result])
        continues = true
        learned = try result.card()
        if let job = try result.job() { rehearse(job.rows, of: job.header) }
    }

    /// A reading that continues a result without a language model.
    package init(continuing header: Job.Header, rows: [Job.Row], known: KnownRows) {
        self.known = known
        continues = true
        predictorJob = header
        rehearse(rows, of: header)
    }

    private mutating func rehearse(_ rows: [Job.Row], of header: Job.Header) {
        rehearsed = rows
        for index in rehearsed.indices where rehearsed[index].file == nil { rehearsed[index].file = header.name + " (earlier)" }
    }

    /// A warning that some of the model's training rows cannot be told from others; nil if all can.
    package var warning: String? {
        known.isComplete
            ? nil
            : "warning: an earlier release made this model and kept no record of its rows, so it may have been trained on some of these"
    }

    /// The request with the learned job's verifier and database, unless it names its own.
    func completing(_ request: TaskRequest) throws(BadInput) -> TaskRequest {
        guard let job = learnedJob else { return request }
        var request = request
        if continues { request.harness = request.harness ?? job.harness }
        guard request.verifier == nil, request.kind == nil else { return request }
        if job.verifier == JobCard.externalVerifier {
            throw BadInput("a program or a judge checked this model's answers, and an export does not name it; name it with --verifier")
        }
        request.verifier = job.verifier
        request.rubric = request.rubric ?? job.rubric?.path
        request.database = request.database ?? job.database?.path
        return request
    }

    /// The kind that a request names, directly or by its verifier, and the options of the job's reader.
    func readerOptions(for request: TaskRequest, host: ProgramHost) throws -> (kind: JobKind?, options: JobReader.Options) {
        let name = try request.verifier.map(VerifierName.init(word:))
        let implied = name.flatMap { JobKind(verifier: $0.description) }
        if implied != nil || name == nil { try request.checkJudge(nil, keyFile: host.environment.judgeKeyFile) }
        if let name, request.database != nil, implied != .queries {
            throw BadInput("--database would have no effect: it is for verifier sql, not \(name)")
        }
        let recognised = learned?.isRecognised == false ? nil : learnedJob
        // The kind of a job means nothing if its harness gives all verdicts.
        let kind = request.kind ?? (recognised?.isUnverified == true ? nil : recognised?.kind) ?? implied
        var options = JobReader.Options()
        options.verifier = implied != nil && implied == kind ? nil : name
        options.keepsColumns = hasProgramReward || name?.kind.card.judge == .program
        options.known = known
        options.rehearsed = rehearsed
        options.isTestOnly = isTestOnly
        options.seconds = seconds
        options.loggedJob = loggedJob
        options.taught = taught
        options.removesTemplate = removesTemplate
        options.learnsByVotes = learnsByVotes
        options.readsLabelNames = !keepsHash
        guard let job = recognised else { return (kind, options) }
        let isSameKind = kind == nil || kind == job.kind
        // Rehearsed rows hold their references in the form of their own verifier.
        if !rehearsed.isEmpty, !isSameKind || options.verifier?.kind != job.verifier.flatMap({ VerifierName($0)?.kind }) {
            throw BadInput(
                "--from continues a job of \(job.kind.rawValue) with verifier \(job.verifierName.shown); leave --kind and "
                    + "--verifier out, or export the model and name its folder with --model")
        }
        if isSameKind { options.learned = job }
        return (kind, options)
    }
}
