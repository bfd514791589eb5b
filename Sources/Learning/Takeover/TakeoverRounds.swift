import Autodidact
import Composition
import Foundation
import Improvement
import RunStore
import Serving
import TaskLibrary
import Texts

/// Rounds that learn a fallback's job from its answers and from corrections; each trains a new local model and certifies its threshold.
struct TakeoverRounds: LearningRounds {
    let subject = "model"
    let readsAnswers = true
    private let models: LocalModels
    private let learning: LearningRequest
    /// The encoder that the rounds train; nil lets them choose.
    private let embeddings: String?
    private let files: LessonFiles
    /// The job and the rows of the result that the store's servers started from; nil if they started from nothing.
    private let start: (scope: LocalModel.Scope, rows: [RoundCalls.Call])?
    /// The number of answers and feedback before which no round can be due, and the time of the last decision then.
    private var nextLook = (count: 0, since: 0.0)

    /// `start`, unless a rollback has led away from that result, so that the server finds its job anew.
    private var origin: (scope: LocalModel.Scope, rows: [RoundCalls.Call])? {
        let current = models.current
        let isDescendant = current.identifier == models.record.start || current.model.map { $0.origin != nil } ?? true
        return isDescendant && current.identifier != models.first ? start : nil
    }

    /// The latest calls, among which the largest job is found.
    private static let surveyedCalls = 2_000

    /// - Parameter start: The result that the store's servers started from.
    init(_ models: LocalModels, start: SureModel?, learning: LearningRequest, embeddings: String?, runs: RunStore) throws {
        self.models = models
        self.learning = learning
        self.embeddings = embeddings
        files = LessonFiles(folder: runs.folder)
        self.start = try start.map { start in
            let rows = try start.rows(in: models.host.environment).compactMap { row in
                let question = row.asked
                return row.response.map { RoundCalls.Call(request: question, question: question, answer: $0) }
            }
            if rows.isEmpty { models.host.environment.notify("note: an export holds no rows, so new models learn only from new requests") }
            if start.card.job.isLog != true {
                models.host.environment.notify(
                    "note: new models will be certified to agree with the fallback, and not with your own answers")
            }
            return (LocalModel.Scope(start.card), rows)
        }
        if !learning.isPrivate { setSample() }
    }

    mutating func open(in store: UseStore, at time: Double) throws -> RoundOpening {
        if learning.isPrivate { return .waits("trains no model, since --private-memory keeps users' requests from the weights") }
        let tally = try store.tally()
        let since = max(try store.roundTimes().max() ?? 0, models.cascade.history.failedAt ?? 0)
        guard !models.current.isOpening, tally.answers + tally.feedback >= nextLook.count || since != nextLook.since else {
            return .waits(nil)
        }
        let relayed = try store.fallbackAnswers(changedAt: models.cascade.history.failedAt ?? 0)
        let calls = try calls(among: relayed, in: store, since: since)
        let missing = max(calls.missing.calls, calls.missing.sampled)
        guard missing == 0 else {
            // Each look reads all calls, so a large journal is looked at less often.
            nextLook = (tally.answers + tally.feedback + max(missing, relayed.count / 30), since)
            let kind = calls.missing.calls >= calls.missing.sampled ? "relayed" : "sampled"
            return .waits("waits for about \(counted(missing, "more \(kind) request")) with new questions")
        }
        return .opened(
            try store.beginRound(lessons: calls.training.count, at: time) { round in
                try files.removeAll()
                try work(of: round).prepare(calls, sure: models.sure, origin: origin?.scope)
            })
    }

    func continues(_ round: LearningRound, in store: UseStore) throws -> Bool {
        try !learning.isPrivate && work(of: round).isFor(models.sure)
    }

    func start(_ round: LearningRound, after interrupted: RunOverview?, in store: UseStore) throws -> any BackgroundRun {
        let work = work(of: round)
        let incumbent = models.current.model
        let refusals = try store.refusals()
        return InProcessRun { [cascade = models.cascade] in
            // The server's log is no place for progress.
            try await WorkBoard.$current.withValue(nil) { try await work.run(refusals: refusals) { cascade.holds ? incumbent : nil } }
        }
    }

    func decision(on round: LearningRound, run: RunOverview?, in store: UseStore) throws -> RoundDecision? {
        let work = work(of: round)
        guard var verdict = try work.verdict() else { return nil }
        let failedAt = models.cascade.holds ? nil : models.cascade.history.failedAt
        if failedAt ?? 0 > round.opened { verdict = TakeoverRound.Verdict(reason: "the traffic has changed since its test was drawn") }
        if let identifier = verdict.identifier { try models.add(work.export, as: identifier, origin: verdict.origin) }
        let unsure = models.cascade.unsureShare
        try models.change { record in
            record.usualUnsureShare = max(LocalModels.Record.lowUnsureShare, verdict.identifier == nil ? unsure : 0)
            // The API may now give other answers, which the old calls contradict.
            if verdict.identifier == nil, let failedAt, failedAt < round.opened { record.notBefore = failedAt }
        }
        setSample()
        return RoundDecision(source: "round \(round.number)", run: nil, reason: verdict.reason, result: verdict.identifier)
    }

    /// The next round waits for new calls anyway.
    func fail(_ round: LearningRound, in store: UseStore) {}

    func serve(_ identifier: String) { models.serve(identifier) }

    /// Models keep their lessons until a rollback, as weights do.
    func dropForgotten(in store: UseStore) {}

    /// Sets a sample that fills the smallest test within half of the answers that the journal keeps.
    private func setSample() {
        let least = Double(RoundCalls.smallestTest(for: models.sure)) / 50_000
        models.cascade.sample(atLeast: least, beyondUnsureShare: models.record.usualUnsureShare)
    }

    private func work(of round: LearningRound) -> TakeoverRound {
        TakeoverRound(round: round, files: files, runner: learning.runner, embeddings: embeddings, host: models.host)
    }

    /// The calls of the served model's job, or else of the largest one.
    private func calls(among answers: [(answer: RecordedAnswer, isRefuted: Bool, isSampled: Bool)], in store: UseStore, since: Double)
        throws -> RoundCalls
    {
        let notBefore = models.record.notBefore
        let relayed = answers.filter { $0.answer.time >= notBefore && JournalRows.isLearned($0.answer) }
        let question: (Inquiry) -> AskedConversation?
        if let origin {
            question = origin.scope.question
        } else if let served = models.current.model {
            question = { served.question(in: $0) == nil ? nil : $0.conversation }
        } else {
            let template = RequestTemplate(ofLargestJobIn: relayed.suffix(Self.surveyedCalls).map(\.answer.inquiry))
            question = { template?.filling(of: $0) }
        }
        let calls = relayed.compactMap { answer, isRefuted, isSampled in
            question(answer.inquiry).map {
                RoundCalls.Call(
                    request: answer.inquiry.conversation, question: $0, answer: answer.responses[0], time: answer.time,
                    isSampled: isSampled, isRefuted: isRefuted, format: answer.inquiry.format)
            }
        }
        let corrections = try store.topicLessons(last: learning.window).compactMap { taught in
            question(Inquiry(taught.lesson.conversation, format: taught.format)).map {
                RoundCalls.Call(request: taught.lesson.conversation, question: $0, answer: taught.lesson.answer, format: taught.format)
            }
        }
        return RoundCalls(
            (notBefore > 0 ? [] : origin?.rows ?? []) + calls, corrections: corrections, since: since,
            changedAt: models.cascade.history.failedAt ?? 0, sure: models.sure, round: try store.roundTimes().count + 1, learning: learning)
    }
}
