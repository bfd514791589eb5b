import Autodidact
import Composition
import Foundation
import RunStore
import Synchronization
import Texts

/// The journal of a running server: its answers, users' feedback, its memory, and the weights that it served.
final class LiveJournal: UseJournal {
    /// Returns whether a response to a question is correct, or nil if that is unknown.
    typealias Judge = @Sendable (_ response: String, _ question: String) async -> Bool?

    private struct State {
        /// Answers that are not stored yet.
        var pending: [RecordedAnswer] = []
        /// The task that stores the previous batch.
        var writing: Task<Void, any Error>?
        /// The times of each user's feedback within the last minute.
        var said: [String: [Double]] = [:]
        var activity = "waits for feedback"
        /// The calibration for each effort, with the number of answers at which it was computed.
        var calibrations: [Effort: (answers: Int, calibration: Calibration?)] = [:]
        var recorded = 0
        /// The time at which users began to want different answers; nil if they never did.
        var turn: Double?
        /// The cached plot, with the number of answers and feedback at which it was computed.
        var plot: (size: Int, accuracy: [UseReport.Accuracy])?
    }

    let store: UseStore
    /// Extracts the answer from a response as the task does.
    let answers: SolvingMeans.AnswerReader
    private let clock: any WorldClock
    private let model: String
    private let recalls: Bool
    private let throttle: TrainingThrottle
    private let state = Mutex(State())
    private let writer: JournalWriter
    /// Signals that there are answers to store.
    private let news: AsyncStream<Void>
    private let arrival: AsyncStream<Void>.Continuation
    /// Restores the previous weights; set once, by the learner.
    private let rollingBack = Mutex<(@Sendable () async throws -> String?)?>(nil)

    /// The rate limit of one user's feedback, far above anything that a person does by hand.
    private static let statementsAMinute = 600
    /// The most entries that are recalled for a question.
    private static let mostRecalled = 4
    /// How many entries are read to find them.
    private static let mostAlike = 8
    /// The judged answers that a calibration needs and uses, and the answers after which it is renewed or, if too few, tried again.
    private static let calibration = (fewest: 50, most: 2000, renewed: 100, awaited: 5)
    /// The judged answers in the plot, and its points.
    private static let plotted = (answers: 20_000, points: 40)
    /// The growth after which the plot is computed again.
    ///
    /// Every open page requests it each second.
    private static let visibleShare = 0.005

    /// - Parameters:
    ///   - recalls: Whether questions are answered with entries of the memory in the prompt.
    ///   - throttle: Pauses training while answers are generated.
    init(
        _ store: UseStore, model: String, recalls: Bool, throttle: TrainingThrottle = TrainingThrottle(), clock: any WorldClock,
        answers: @escaping SolvingMeans.AnswerReader, judge: @escaping Judge
    ) {
        (self.answers, self.throttle) = (answers, throttle)
        (self.store, self.model, self.recalls, self.clock) = (store, model, recalls, clock)
        writer = JournalWriter(store: store, judge: judge)
        (news, arrival) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    func answering() -> (any AnyObject & Sendable)? { throttle.answering() }

    func record(_ answer: RecordedAnswer) {
        state.withLock {
            $0.pending.append(answer)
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
            let writing = Task { [writer] in
                // A failure of that write is reported to its own caller.
                _ = await before?.result
                try await writer.add(answers)
            }
            state.writing = writing
            return writing
        }
        try await writing.value
    }

    @discardableResult
    func take(_ feedback: Feedback) async throws(FeedbackRefusal) -> Bool? {
        let now = clock.secondsSince1970()
        let wait = state.withLock { state -> Int? in
            let recent = (state.said[feedback.user] ?? []).filter { $0 > now - 60 }
            state.said[feedback.user] = recent + [now]
            return recent.count < Self.statementsAMinute ? nil : Int((recent.first ?? now) + 61 - now)
        }
        if let wait { throw .tooMuch(retryAfter: max(1, wait)) }
        do {
            try await flush()
            guard let answer = try store.answer(feedback.answer) else { throw FeedbackRefusal.unknownAnswer(feedback.answer) }
            guard answer.responses.indices.contains(feedback.choice) else {
                throw FeedbackRefusal.noChoice(feedback.choice, of: answer.responses.count)
            }
            if feedback.statement == .preference, answer.responses.count == 1 { throw FeedbackRefusal.nothingToPrefer }
            return try await writer.add(feedback, on: answer)
        } catch let refusal as FeedbackRefusal {
            throw refusal
        } catch {
            throw .failed(errorMessage(for: error))
        }
    }

    func recall(for question: String) async -> [MemoryEntry] {
        if !recalls { return [] }
        // If the memory cannot be read, the model answers without it.
        let turn = state.withLock { $0.turn } ?? 0
        func entries(helpfulSince turn: Double?) -> [MemoryEntry] {
            (try? store.entries(like: question, atMost: Self.mostAlike, helpfulSince: turn)) ?? []
        }
        func isValid(_ entry: MemoryEntry) -> Bool { entry.isLasting || entry.time > turn }
        let alike = entries(helpfulSince: nil)
        // A known answer needs no examples.
        if let own = alike.first(where: { isValid($0) && $0.isAsked(by: question) }) { return [own] }
        // More helpful entries can exist only if the first query reached its limit.
        let candidates = alike.count < Self.mostAlike ? alike : entries(helpfulSince: turn)
        return Array(
            candidates.filter { isValid($0) && $0.standing == .admitted && $0.isLike(question) }.prefix(Self.mostRecalled))
    }

    func overwrite(_ entry: MemoryEntry.ID, with answer: String?) async throws(FeedbackRefusal) -> Bool {
        do {
            if let answer { return try await writer.overwrite(entry, with: answer, at: clock.secondsSince1970()) }
            // Pending answers would otherwise bring the entry back.
            try await flush()
            guard let known = try store.entry(entry) else { return false }
            try await writer.forget(known.question)
            // The open round trains on the entry and must not finish.
            if let round = try store.openRound() { try store.abandon(round.number) }
            return true
        } catch {
            throw .failed(errorMessage(for: error))
        }
    }

    func memory(
        with words: String?, before earlier: MemoryEntry.ID?, atMost count: Int
    ) async throws(FeedbackRefusal) -> [MemoryEntry] {
        do {
            return try store.entries(last: count, before: earlier, with: words)
        } catch {
            throw .failed(errorMessage(for: error))
        }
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

    /// Returns the questions whose correct answers are certain enough to train on.
    func lessons() async throws -> [UseReport.Lesson] {
        let lessons = try await writer.lessons()
        let turn = await writer.weighing.turn
        state.withLock { $0.turn = turn }
        return lessons
    }

    /// Sets the learner's status, which reports show.
    func setActivity(_ activity: String) { state.withLock { $0.activity = activity } }

    /// Sets the action that rolls back.
    ///
    /// It returns the hash of the weights that are served afterwards.
    func rollBack(by action: @escaping @Sendable () async throws -> String?) { rollingBack.withLock { $0 = action } }

    func rollBack() async throws(FeedbackRefusal) -> String? {
        guard let action = rollingBack.withLock({ $0 }) else { return nil }
        do { return try await action() } catch { throw .failed(errorMessage(for: error)) }
    }

    func report() async -> UseReport {
        var report = UseReport(model: model, weights: "")
        report.activity = state.withLock { $0.activity }
        do {
            try await flush()
            let (counts, lessons) = (try store.counts(), try await lessons())
            (report.answers, report.feedback) = counts
            report.decisions = try store.decisions(last: 50)
            report.canRollBack = try store.servedBefore() != nil
            // Read after the decisions, so that a report never shows a promotion with the old weights.
            report.weights = try store.serving(first: "", at: clock.secondsSince1970()).weights
            let learned = try store.lastLearned()
            report.waiting = lessons.count { $0.since > learned }
            let disputes = await writer.disputes
            (report.disputed, report.disputes) = (disputes.count, disputes.suffix(50).reversed())
            report.lessons = Array(lessons.sorted { $0.time > $1.time }.prefix(50))
            report.memory = try store.entries(last: 50)
            report.accuracy = try accuracy(after: counts.answers + counts.feedback)
        } catch {
            report.activity = "cannot read its records: \(errorMessage(for: error))"
        }
        return report
    }

    /// Returns the plot, given the total number of answers and feedback.
    private func accuracy(after size: Int) throws -> [UseReport.Accuracy] {
        if let known = state.withLock({ $0.plot }), Double(size - known.size) <= Self.visibleShare * Double(known.size) {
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
