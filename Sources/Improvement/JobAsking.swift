import Autodidact
import Composition
import Foundation
import Randomness
import Reports
import Systems
import TaskLibrary
import Texts

/// The start of an improvement with active learning: it asks for the labels that matter most, and adds the answers to the job.
struct JobAsking {
    /// The encoder with the embeddings of the rows, which the stage `aspl` needs again.
    let encoder: LabelEncoder
    private let request: ImprovementRequest
    private let file: LabelFile?
    private let environment: RunEnvironment

    /// Checks the job and the file of answers, and opens the encoder off the clock; nil if the request has none of the options.
    init?(_ request: ImprovementRequest, for prepared: PreparedJob, environment: RunEnvironment, pausing watch: inout Stopwatch)
        async throws
    {
        guard let option = request.askingOption, let name = request.encoderName else { return nil }
        let (job, rows) = (prepared.job, prepared.files.rows)
        let labelsRows = request.means != .encoder && job.header.kind == .labels && job.rows.contains { $0.reference == nil }
        // The option then names only the predictors' encoder.
        if option == "--embeddings" && !labelsRows && request.contestedCodec(of: job) != nil { return nil }
        guard job.header.kind == .labels, job.header.harness == nil else {
            let remedy = job.header.kind == .shortAnswers && job.header.harness == nil ? "add --kind labels if they are, or " : ""
            throw BadInput("\(option) is for labels, and the answers of \(rows) were not taken for labels; \(remedy)leave it out")
        }
        guard job.rows.contains(where: { $0.reference == nil }) else {
            throw BadInput("\(option) would have no effect: every row of \(rows) has a label; add rows without one, or leave it out")
        }
        if let path = request.answersPath,
            URL(fileURLWithPath: path).resolvingSymlinksInPath() == URL(fileURLWithPath: rows).resolvingSymlinksInPath()
        {
            throw BadInput("--answers names the file of rows, which is never changed; name another file")
        }
        if request.ask != nil { _ = try environment.requiredAnnotator(for: "--ask") }
        file = try request.answersPath.map { request.ask == nil ? LabelFile(reading: $0) : try LabelFile(extending: $0) }
        _ = try file?.answers()
        (self.request, self.environment) = (request, environment)
        let spent = watch.seconds
        if job.header.hasImages {
            encoder = try await LabelEncoder(ofImages: request.embeddings, environment: environment)
        } else {
            encoder = try await LabelEncoder(named: name, environment: environment)
        }
        watch = Stopwatch(clock: environment.world.clock, from: spent)
    }

    /// Asks until the file has as many answers as the request wants, while the clock is stopped, and adds them all to the job.
    func label(_ prepared: inout PreparedJob, pausing watch: inout Stopwatch) async throws {
        guard let file else { return }
        if let goal = request.ask { try await ask(until: goal, about: prepared, keepingIn: file, pausing: &watch) }
        prepared.add(try file.answers(), from: file.path)
        environment.notify(prepared.job.plainSummary)
    }

    private func ask(until goal: Int, about prepared: PreparedJob, keepingIn file: LabelFile, pausing watch: inout Stopwatch) async throws {
        let job = prepared.job, unlabelled = job.rows.filter { $0.reference == nil }
        let questions = unlabelled.map { job.problem(of: $0).question }
        var session = try LabelSession(
            given: job.answered(.train).map { (job.problem(of: $0).question, $0.shownAnswer) }, unlabelled: questions,
            poolSize: ASPL.largestPool, record: file, admitsNewLabels: true, key: SeedTree(root: request.seed)("asking")
        ) { _ in job.header.labels }
        guard session.answered < goal else {
            return environment.notify("\(file.path) has \(counted(session.answered, "answer")) already; raise --ask to give more.")
        }
        session.places = Dictionary(zip(questions.map(\.id), unlabelled.map(prepared.files.place))) { first, _ in first }
        var guesser = try await encoder.classifier(of: session.questions.map(\.prompt))
        try session.teach(&guesser)
        let (spent, total) = (watch.seconds, min(goal, session.answered + session.openRows.count))
        environment.notify("Each answer is kept in \(file.path) at once. If you are interrupted, the same command continues.")
        try await session.ask(try environment.requiredAnnotator(for: "--ask"), until: total, of: total, guidedBy: &guesser)
        watch = Stopwatch(clock: environment.world.clock, from: spent)
    }
}

extension ImprovementRequest {
    /// The first option of active learning that is given; nil if there is none.
    var askingOption: String? { ask != nil ? "--ask" : answers != nil ? "--answers" : embeddings != nil ? "--embeddings" : nil }

    /// The encoder of the stage `aspl`; nil if the improvement has no such stage.
    var encoderName: String? { askingOption == nil ? nil : embeddings ?? LabelEncoder.defaultName }

    /// The file of answers; nil if none is read.
    var answersPath: String? {
        answers == nil && ask != nil ? path(beside: JobFiles.answersSuffix) : answers
    }

    /// The path of the file or folder of rows with a suffix.
    func path(beside suffix: String) -> String {
        let isFolder = FileManager.default.fileExists(atPath: file + "/")
        return (isFolder ? URL(fileURLWithPath: file).standardizedFileURL.path : file) + suffix
    }
}
