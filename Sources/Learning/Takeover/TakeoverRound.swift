import Autodidact
import Composition
import Foundation
import Improvement
import Reports
import RunStore
import TaskLibrary
import Tensors
import Texts

/// The work of one round of a takeover: `improve --sure` on its calls, and the gate.
///
/// All its files, its own store among them, are with the lessons. So a kill loses nothing, and the end of the round removes all words.
struct TakeoverRound: Sendable {
    /// The decision of the gate.
    struct Verdict: Sendable, Codable {
        /// The name under which the export is to be served; nil if it was refused.
        var identifier: String?
        var origin: LocalModel.Scope?
        let reason: String
    }

    /// The input beside the logs.
    private struct Plan: Codable {
        let sure: Double
        let origin: LocalModel.Scope?
        let trainingCalls: Int
        /// The requests of the test.
        let tested: [AskedConversation]
        /// The requests that users have corrected, and their answers.
        let corrected: [AskedConversation]
        let corrections: [String]
        /// The commonest response format of the test.
        let format: String?
        /// The round's share of the risk of a false certificate; nil if an earlier release has opened it.
        let risk: Double?
    }

    let round: LearningRound
    let files: LessonFiles
    let runner: LearningRequest.Runner
    let embeddings: String?
    let host: ProgramHost

    /// The time that a predictor gets: at least a minute, and this for each call.
    private static let secondsPerCall = 0.04
    /// The level at which a model that follows more corrections is refused for being sure of fewer requests.
    private static let lossLevel = 0.05

    /// The folder of the new model.
    var export: URL { files.file("model", "d", of: round) }
    private var training: URL { files.file("calls", "jsonl", of: round) }
    private var test: URL { files.file("sample", "jsonl", of: round) }
    private var plan: NoteFile<Plan> { NoteFile(files.file("plan", "json", of: round)) }
    private var decided: NoteFile<Verdict> { NoteFile(files.file("verdict", "json", of: round)) }

    /// An environment without the fallback's key, and without the progress of `improve`.
    private var environment: RunEnvironment {
        var environment = host.environment
        environment.keyFile = nil
        environment.notify = { _ in }
        return environment
    }

    func prepare(_ calls: RoundCalls, sure: Double, origin: LocalModel.Scope?) throws {
        try SystemDisk().writeAtomically(Data(RoundCalls.log(of: calls.training, withFormats: origin == nil).utf8), to: training)
        try SystemDisk().writeAtomically(Data(RoundCalls.log(of: calls.test, withFormats: origin == nil).utf8), to: test)
        let formats = calls.test.map(\.format).tally
        let commonest = formats.max { ($0.value, $0.key ?? "") < ($1.value, $1.key ?? "") }
        try plan.write(
            Plan(
                sure: sure, origin: origin, trainingCalls: calls.training.count, tested: calls.test.map(\.request),
                corrected: calls.corrections.map(\.request), corrections: calls.corrections.map(\.answer), format: commonest.flatMap(\.key),
                risk: RoundCalls.risk(ofRound: round.number)))
    }

    /// Whether it was prepared for this promise.
    func isFor(_ sure: Double) throws -> Bool { try plan.exists && plan.read().sure == sure }

    /// Nil until `run` has ended.
    func verdict() throws -> Verdict? { decided.exists ? try decided.read() : nil }

    /// Trains a model or continues to, and writes the verdict.
    ///
    /// - Parameters:
    ///   - refusals: The rounds that were refused since the last promotion.
    ///   - incumbent: Returns the model to beat; nil if there is none that keeps its promise.
    func run(refusals: Int, incumbent: () -> LocalModel?) async throws {
        let plan = try plan.read()
        let job: Job.Header
        do { job = try await PreparedJob(TaskRequest(training.path), for: try TaskReading(), host: host).job.header } catch let error
            as JobError
        {
            // Its remedy would name options of `improve`.
            let cause = "\(error)".replacing(training.path + ": ", with: "").prefix { $0 != ";" }
            throw WorkFailed("the fallback's answers make no job yet: \(cause)")
        }
        guard job.isComparable else {
            return try decided.write(Verdict(reason: "the fallback's answers are \(job.kind.rawValue), whose agreement cannot be tested"))
        }
        let store = try RunStore(folder: files.file("store", "d", of: round))
        let result = try await improve(request(for: plan, hasCodec: job.codec != nil), in: store)
        guard let sure = result.sure else { preconditionFailure("the improvement was asked for a threshold") }
        let agreeing = Figures.percent(Double(sure.passed.right) / Double(max(1, sure.passed.n)))
        guard sure.isCertified else {
            let overall = Figures.percent(result.after.accuracy.value)
            let evidence = "\(overall) of its test answers agree, and \(agreeing) of the \(sure.passed.n) most confident"
            let cause =
                sure.rowsLacking == nil
                ? "if later rounds do no better, lower --sure" : "a cut that is chosen in hindsight proves nothing, but more calls may"
            let reason = "no threshold is certified for \(Figures.percent(plan.sure)) yet: \(evidence); \(cause)"
            return try decided.write(Verdict(reason: reason))
        }
        if SystemDisk().exists(export) { try SystemDisk().remove(export) }
        var exporting = ExportRequest(run: result.id)
        exporting.model = export.path
        _ = try await exporting.run(in: store, environment: environment)

        let candidate = try await LocalModel(named: export.path, origin: plan.origin, host: host)
        let served = incumbent()
        let tested = plan.tested.map { Inquiry($0, format: plan.format) }
        let corrected = plan.corrected.map { Inquiry($0, format: plan.format) }
        let coverage = try await compare(candidate, with: served, on: tested) { $1 != nil }
        let heeding = try await compare(candidate, with: served, on: corrected) { $1 == plan.corrections[$0] }
        // Each of the two ways to win gets half of the level, if there are corrections.
        let level = Gate().level(ofLook: 1 + refusals) / (plan.corrected.isEmpty ? 1 : 2)
        let shares = [coverage.new, coverage.old].map { Figures.percent(Double($0) / Double(plan.tested.count)) }
        let heedsMore = heeding.pBetter <= level && coverage.pWorse > Self.lossLevel
        var verdict = Verdict(
            reason: "it is sure of \(shares[0]) of \(plan.tested.count) sampled requests, "
                + "\(coverage.pBetter <= level ? "more" : "not clearly more") than the \(shares[1]) so far, and \(agreeing) of those agree"
                + (heedsMore ? "; it follows \(counted(heeding.new, "correction")), against \(heeding.old)" : ""))
        if coverage.pBetter <= level || heedsMore {
            verdict.identifier = FallbackMarks.localPrefix + Topic.digest([result.id, "\(round.opened)"]).prefix(10)
            verdict.origin = plan.origin
        }
        try Task.checkCancellation()
        try decided.write(verdict)
    }

    /// Counts the requests on which each model succeeds, with the one-sided p-values of McNemar's test.
    ///
    /// - Parameter succeeds: Judges the sure response to the request of an index, or nil if the model is not sure.
    private func compare(
        _ candidate: LocalModel, with incumbent: LocalModel?, on requests: [Inquiry], succeeds: (Int, String?) -> Bool
    ) async throws -> (new: Int, old: Int, pBetter: Double, pWorse: Double) {
        let new = try await candidate.sureResponses(to: requests).enumerated().map(succeeds)
        let old = try await incumbent?.sureResponses(to: requests).enumerated().map(succeeds) ?? new.map { _ in false }
        let won = zip(new, old).count { $0 && !$1 }
        let lost = zip(new, old).count { $1 && !$0 }
        return (new.count { $0 }, old.count { $0 }, McNemarTest.pWorse(won: lost, lost: won), McNemarTest.pWorse(won: won, lost: lost))
    }

    private func request(for plan: Plan, hasCodec: Bool) -> ImprovementRequest {
        var request = ImprovementRequest(file: training.path)
        request.test = test.path
        request.sure = plan.sure
        request.sureRisk = plan.risk
        if hasCodec {
            request.by = .encoder
            request.embeddings = embeddings
            request.seconds = min(ImprovementRequest.defaultSeconds, max(60, Self.secondsPerCall * Double(plan.trainingCalls)).rounded())
        } else {
            // An export keeps its threshold only at this precision.
            request.precision = .exact
        }
        return request
    }

    /// Runs or resumes the store's only improvement.
    private func improve(_ request: ImprovementRequest, in store: RunStore) async throws -> ImprovementResult {
        let begun = try ImprovementFolder.all(in: store).last
        // The improvement of a killed server ends soon.
        while let begun, try store.isLocked(begun.id) { try await Task.sleep(for: .seconds(1)) }
        if case .childProcess(let program) = runner {
            let own = begun.map { ["--resume", $0.id] } ?? request.roundArguments
            let arguments = ["improve"] + own + environment.childOptions(store: store)
            try await ChildRun(program, arguments: arguments, log: files.log(of: round)).finish()
            // Somebody else may have stopped the process, which the learner then starts again.
            struct Progress: Decodable { let result: ImprovementResult? }
            guard try ImprovementFolder.all(in: store).last?.record(as: Progress.self).result != nil else { throw RunOutcome(failure: nil) }
        } else if begun == nil {
            return try await request.run(in: store, environment: environment)
        }
        return try await ImprovementRequest.resume("last", in: store, environment: environment)
    }
}

extension ImprovementRequest {
    /// The arguments of `improve` for the properties that a round sets.
    fileprivate var roundArguments: [String] {
        let options: KeyValuePairs<String, String?> = [
            "--test": test, "--sure": sure.map { "\($0)" }, "--time": "\(Int(seconds))s", "--by": by?.rawValue,
            "--embeddings": embeddings, "--precision": precision?.rawValue, "--sure-risk": sureRisk.map { "\($0)" },
        ]
        return [file] + options.flatMap { name, value in value.map { [name, $0] } ?? [] }
    }
}
