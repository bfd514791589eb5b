import Autodidact
import Composition
import Foundation
import RunStore
import Synchronization
import Texts

/// The journal of a running server: its answers, users' feedback, its memory, and the weights that it served.
final class LiveJournal: ConversationJournal {
    /// Returns whether a response to a question is correct, or nil if that is unknown.
    typealias Judge = @Sendable (_ response: String, _ question: String) async -> Bool?

    /// The work that the learner does for the journal.
    struct LearnerActions: Sendable {
        /// Restores the previous weights, and returns their hash.
        let rollBack: @Sendable () async throws -> String?
        /// Does the purge that is due, in the journal and in the training runs.
        let purge: @Sendable () async throws -> Void
    }

    private struct State {
        /// Answers that are not stored yet.
        var pending: [PendingAnswer] = []
        /// The answers that are being streamed.
        var begun: Set<RecordedAnswer.ID> = []
        /// The task that stores the previous batch.
        var writing: Task<Void, any Error>?
        var limit = FeedbackLimit()
        var activity = "waits for feedback"
        /// The calibration for each effort, with the number of answers at which it was computed.
        var calibrations: [Effort: (answers: Int, calibration: Calibration?)] = [:]
        var recorded = 0
        /// The cached plot, with the number of answers and feedback at which it was computed.
        var plot: (size: Int, accuracy: [UseReport.Accuracy])?
        var learner: LearnerActions?
        var rewrites: LiveRewrites?
    }

    let search: MemorySearch
    /// Extracts the answer from a response as the task does.
    let answers: SolvingMeans.AnswerReader
    private let judge: Judge
    private let clock: any WorldClock
    private let model: String
    private let access: [String]
    let recalls: Bool
    private let throttle: TrainingThrottle
    private let state = Mutex(State())
    /// Signals that there are answers to store.
    private let news: AsyncStream<Void>
    private let arrival: AsyncStream<Void>.Continuation

    /// The judged answers that a calibration needs and uses, and the answers after which it is renewed or, if too few, tried again.
    private static let calibration = (fewest: 50, most: 2000, renewed: 100, awaited: 5)
    /// The judged answers in the plot, and its points.
    private static let plotted = (answers: 20_000, points: 40)
    /// The growth after which the plot is computed again.
    ///
    /// Every open page requests it each second.
    private static let visibleShare = 0.005
    /// The items of each list in a report.
    private static let listed = 50

    /// - Parameters:
    ///   - access: The rules for who can see and teach what, which reports show.
    ///   - recalls: Whether the memory answers questions and gives examples.
    ///   - throttle: Pauses training while answers are generated.
    init(
        _ search: MemorySearch, model: String, access: [String] = [], recalls: Bool, throttle: TrainingThrottle = TrainingThrottle(),
        clock: any WorldClock, answers: @escaping SolvingMeans.AnswerReader, judge: @escaping Judge
    ) {
        (self.answers, self.judge, self.throttle, self.access) = (answers, judge, throttle, access)
        (self.search, self.model, self.recalls, self.clock) = (search, model, recalls, clock)
        (news, arrival) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    var writer: JournalWriter { search.writer }
    var store: UseStore { writer.store }
    var isPrivate: Bool { search.isPrivate }
    /// Seconds since 1970.
    var now: Double { clock.secondsSince1970() }

    func answering() -> (any AnyObject & Sendable)? { throttle.answering() }

    func begin(_ answer: RecordedAnswer) {
        state.withLock {
            $0.begun.insert(answer.id)
            $0.pending.append(PendingAnswer(answer))
        }
        arrival.yield()
    }

    func record(_ answer: RecordedAnswer) {
        state.withLock {
            let completes = $0.begun.remove(answer.id) != nil
            $0.pending.append(PendingAnswer(answer, completes: completes))
            $0.recorded += 1
        }
        arrival.yield()
    }

    /// Stores answers as they arrive, until the task is cancelled.
    ///
    /// - Parameter notify: Receives a message if answers cannot be stored.
    func run(notify: @escaping @Sendable (String) -> Void) async {
        for await _ in news {
            do { try await flush() } catch { notify("answers could not be stored: \(errorMessage(for: error))") }
            // Batches a tenth of a second, because each write waits for the disk.
            try? await Task.sleep(for: .milliseconds(100))
        }
    }

    /// Stores all answers recorded so far, and waits for writes that other callers began.
    func flush() async throws {
        let writing = state.withLock { state in
            let (answers, before) = (state.pending, state.writing)
            state.pending = []
            let writing = Task {
                // A failure of that write is reported to its own caller.
                _ = await before?.result
                if !answers.isEmpty { try await self.keep(answers) }
            }
            state.writing = writing
            return writing
        }
        try await writing.value
    }

    private func keep(_ answers: [PendingAnswer]) async throws {
        try await rewrites?.flush()
        var judged = answers
        for (place, pending) in answers.enumerated() {
            guard let response = pending.answer.responses.first, !response.isEmpty else { continue }
            judged[place].verdict = await judge(response, pending.answer.question)
        }
        try await writer.write { [judged] in try $0.add(judged, learning: true) }
    }

    func answer(_ id: RecordedAnswer.ID) async throws(FeedbackRefusal) -> RecordedAnswer? {
        try await refusing {
            try await flush()
            return try store.answer(id)
        }
    }

    @discardableResult
    func take(_ feedback: Feedback) async throws(FeedbackRefusal) -> Bool? {
        guard let recorded = try await answer(feedback.answer) else { throw .unknownAnswer(feedback.answer) }
        return try await receive(feedback, on: recorded).isConfirmed
    }

    func receive(_ feedback: Feedback, on answer: RecordedAnswer) async throws(FeedbackRefusal) -> FeedbackReceipt {
        let now = now
        if let wait = state.withLock({ $0.limit.admit(feedback.user, at: now) }) { throw .tooMuch(retryAfter: wait) }
        do throws(FeedbackRefusal) {
            guard answer.responses.indices.contains(feedback.choice) else { throw .noChoice(feedback.choice, of: answer.responses.count) }
            if feedback.statement == .preference, answer.responses.count == 1 { throw .nothingToPrefer }
            return try await refusing { try await keep(feedback, on: answer) }
        } catch {
            state.withLock { $0.limit.refund(feedback.user, at: now) }
            throw error
        }
    }

    private func keep(_ feedback: Feedback, on answer: RecordedAnswer) async throws -> FeedbackReceipt {
        let response = answer.responses[feedback.choice]
        var verdicts = FeedbackVerdicts(response: response.isEmpty ? nil : await judge(response, answer.question))
        var endorsed = feedback.statement.isRight == true ? response : nil
        if case .correction(let text) = feedback.statement { (verdicts.correction, endorsed) = (await judge(text, answer.question), text) }
        // The answer may have been forgotten meanwhile.
        guard try await writer.write({ [verdicts] in try $0.learn(from: feedback, verdicts: verdicts) }) else {
            throw FeedbackRefusal.unknownAnswer(feedback.answer)
        }
        var receipt = FeedbackReceipt(isConfirmed: feedback.isConfirmed(by: verdicts))
        // If the verifier disagrees, that is the whole reason.
        guard let endorsed, receipt.isConfirmed != false else { return receipt }
        let (exact, source) = (
            try search.exactEntries(for: answer.inquiry), answer.details?.isFromMemory == true ? answer.recalled.first : nil
        )
        let entry = try exact.first { $0.format == answer.inquiry.format } ?? exact.first ?? source.flatMap(store.entry)
        receipt.isRemembered = recalls && entry?.answer.collapsingSpace == endorsed.collapsingSpace
        receipt.note =
            if receipt.isRemembered == true {
                entry?.dialogue == nil ? nil : "it may depend on the earlier turns, so it answers only after the same ones"
            } else if !recalls {
                "the server has --no-memory"
            } else if entry?.isOwners == true {
                "the owner has written another answer"
            } else if endorsed == response && !answer.isWhole(feedback.choice) {
                "the answer was cut short"
            } else {
                "other feedback contradicts it, or has contradicted its user too often"
            }
        return receipt
    }

    func recollection(for inquiry: Inquiry) async -> Recollection {
        guard recalls else { return Recollection() }
        var found = await search.recollection(for: inquiry)
        // A task may tell apart questions that differ only in case or punctuation, or that mean nearly the same.
        for match in found.matches where match.entry.question.collapsingSpace != inquiry.question.collapsingSpace {
            if await judge(match.entry.answer, inquiry.joined) == false { found.matches.removeAll { $0 == match } }
        }
        return found
    }

    func recall(for question: String) async -> [MemoryEntry] {
        let found = await recollection(for: Inquiry(joined: question))
        return found.matches.first.map { [$0.entry] } ?? found.examples
    }

    func overwrite(_ entry: MemoryEntry.ID, with answer: String?) async throws(FeedbackRefusal) -> Bool {
        try await refusing {
            try await flush()
            if let answer { return try await writer.write { [now] in try $0.overwrite(entry, with: answer, at: now) } }
            do { _ = try await forget(.entry(entry)) } catch MemoryRefusal.notFound { return false }
            return true
        }
    }

    func memory(
        with words: String?, before earlier: MemoryEntry.ID?, atMost count: Int
    ) async throws(FeedbackRefusal) -> [MemoryEntry] {
        try await refusing { try store.entries(last: count, before: earlier, with: words) }
    }

    func chance(of confidence: Double, effort: Effort) -> Double? {
        let (recorded, known) = state.withLock { ($0.recorded, $0.calibrations[effort]) }
        if let known, recorded < known.answers + (known.calibration == nil ? Self.calibration.awaited : Self.calibration.renewed) {
            return known.calibration?.chance(of: confidence)
        }
        // Without readable records there is no calibration.
        let judged = try? store.certainty(of: effort, last: Self.calibration.most)
        let calibration = judged.flatMap { $0.truths.count < Self.calibration.fewest ? nil : Calibration($0) }
        state.withLock { $0.calibrations[effort] = (recorded, calibration) }
        return calibration?.chance(of: confidence)
    }

    /// Sets the learner's status, which reports show.
    func setActivity(_ activity: String) { state.withLock { $0.activity = activity } }

    /// Sets the learner's actions, once.
    func attach(_ learner: LearnerActions) { state.withLock { $0.learner = learner } }

    /// Lets the journal rewrite requests.
    func attach(_ rewrites: LiveRewrites) { state.withLock { $0.rewrites = rewrites } }

    /// The rewrites; nil if requests are not rewritten.
    var rewrites: LiveRewrites? { state.withLock { $0.rewrites } }

    func rollBack() async throws(FeedbackRefusal) -> String? { try await refusing { try await state.withLock { $0.learner }?.rollBack() } }

    /// Removes forgotten words from the disk.
    func purge() async throws {
        if let learner = state.withLock({ $0.learner }) { try await learner.purge() } else { try await writer.write { try $0.purge() } }
    }

    func report() async -> UseReport {
        var report = UseReport(model: model, weights: "")
        (report.activity, report.access, report.warning) = (state.withLock { $0.activity }, access, search.warning)
        do {
            try await flush()
            let tally = try store.tally()
            (report.answers, report.feedback, report.waiting, report.disputed) = (
                tally.answers, tally.feedback, tally.waiting, tally.disputed
            )
            (report.entries, report.proposals) = (tally.entries, tally.proposals)
            report.decisions = try store.decisions(last: Self.listed)
            report.canRollBack = try store.servedBefore() != nil
            // Read after the decisions, so that a report never shows a promotion with the old weights.
            report.weights = try store.serving(first: "", at: now).weights
            report.disputes = try store.disputedQuestions(last: Self.listed)
            report.lessons = try store.lessons(last: Self.listed)
            report.memory = try store.entries(last: Self.listed)
            report.accuracy = try accuracy(after: tally.answers + tally.feedback)
        } catch {
            report.activity = "cannot read its records: \(errorMessage(for: error))"
        }
        return report
    }

    /// Runs `body`, and turns any other error than a refusal into one.
    private func refusing<Result>(_ body: () async throws -> Result) async throws(FeedbackRefusal) -> Result {
        do { return try await body() } catch { throw error as? FeedbackRefusal ?? .failed(errorMessage(for: error)) }
    }

    /// Returns the plot, given the total number of answers and feedback.
    private func accuracy(after size: Int) throws -> [UseReport.Accuracy] {
        if let known = state.withLock({ $0.plot }), Double(abs(size - known.size)) <= Self.visibleShare * Double(known.size) {
            return known.accuracy
        }
        let accuracy = Self.accuracy(of: try store.judged(last: Self.plotted.answers))
        state.withLock { $0.plot = (size, accuracy) }
        return accuracy
    }

    /// Returns the accuracy in bins of equally many answers.
    private static func accuracy(of judged: [(time: Double, isRight: Bool, weights: String)]) -> [UseReport.Accuracy] {
        let size = max(20, (judged.count + plotted.points - 1) / plotted.points)
        return stride(from: 0, to: judged.count, by: size).compactMap { start in
            let part = judged[start..<min(start + size, judged.count)]
            guard let last = part.last else { return nil }
            let right = part.count(where: \.isRight)
            let (low, high) = wilsonInterval(successes: right, of: part.count)
            return UseReport.Accuracy(
                time: last.time, judged: part.count, estimate: Double(right) / Double(part.count), low: low, high: high,
                weights: last.weights)
        }
    }
}
