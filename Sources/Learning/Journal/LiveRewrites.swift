import Autodidact
import Composition
import RunStore
import Serving
import Synchronization
import Systems

/// The rewrites of a running server, which are mined from each application's own requests and never stored.
///
/// They are a function of the journal, so a restart finds them again and forgetting a question or a user removes their evidence.
final class LiveRewrites: Sendable {
    private struct State {
        var all: [ServedRewrite] = []
        /// The active ones, by application and wording.
        var active: [[String]: ServedRewrite] = [:]
        /// Rewritten answers that are not in the log yet.
        var pending: [(answer: RecordedAnswer.ID, target: String)] = []
        /// The journal's revision at the last mining, and the time at which the sessions that were open then have ended.
        var mined: (revision: [Int], settled: Double?)?
        /// The latest mining; each waits for the one before, so that an older result never replaces a newer one.
        var mining: Task<Void, any Error>?
    }

    private let writer: JournalWriter
    private let log: RewriteLog
    private let state = Mutex(State())

    init(_ writer: JournalWriter, log: RewriteLog) { (self.writer, self.log) = (writer, log) }

    /// The active and the withdrawn rewrites, those of most users first.
    var all: [ServedRewrite] { state.withLock { $0.all } }

    /// Returns the active rewrite of a request's question.
    func rewrite(for inquiry: Inquiry) -> ServedRewrite? {
        guard Self.isPlain(inquiry), case let topic = inquiry.topic, topic.standsAlone else { return nil }
        return state.withLock { $0.active[[Audience.application(withSystem: inquiry.system), topic.wording]] }
    }

    /// Notes a rewritten answer for the next `flush`.
    func note(_ rewrite: ServedRewrite, in answer: RecordedAnswer.ID) {
        let target = Topic(rewrite.to, for: Audience()).wording
        state.withLock { $0.pending.append((answer, target)) }
    }

    /// Stores the notes, which must precede their answers: without its note, an answer would count for the question as it was asked.
    func flush() async throws {
        let pending = state.withLock { exchange(&$0.pending, with: []) }
        if !pending.isEmpty { try await writer.write { [log] _ in try log.add(pending) } }
    }

    /// Mines the stored answers, unless nothing has changed; after a failure no request is rewritten.
    func mine(at now: Double) async throws {
        let mining = state.withLock { state in
            let mining = Task { [before = state.mining] in
                // A failure of that mining is reported to its own caller.
                _ = await before?.result
                do {
                    try await self.writer.compute { try self.mine($0, at: now) }
                } catch {
                    self.state.withLock { ($0.all, $0.active, $0.mined) = ([], [:], nil) }
                    throw error
                }
            }
            state.mining = mining
            return mining
        }
        try await mining.value
    }

    private func mine(_ store: UseStore, at now: Double) throws {
        let revision = try store.revision()
        if let mined = state.withLock({ $0.mined }), mined.revision == revision, now <= mined.settled ?? .infinity { return }
        let stored = try store.sharedRequests(last: RewriteLog.window) { Self.isPlain($0.inquiry) ? Self.request(of: $0) : nil }
        let targets = try log.targets()
        var requests: [String: [RewriteMiner.Request]] = [:]
        for (id, application, var request) in stored {
            request.rewrittenTo = targets[id]
            requests[application, default: []].append(request)
        }
        let all = requests.flatMap { application, own in RewriteMiner(own, at: now).rewrites.map { ServedRewrite($0, in: application) } }
            .sorted { ($1.users, $0.application, $0.from, $0.to) < ($0.users, $1.application, $1.from, $1.to) }
        let active = all.filter { $0.state == .active }.map { ([$0.application, $0.question], $0) }
        let settled = stored.map { $0.request.time + RewriteMiner.sessionGap }.filter { $0 >= now }.min()
        state.withLock { ($0.all, $0.active, $0.mined) = (all, Dictionary(active) { first, _ in first }, (revision, settled)) }
    }

    /// Whether a request ends with a user's message and asks for text; tools and formats tie an answer to more than its question.
    private static func isPlain(_ inquiry: Inquiry) -> Bool {
        inquiry.format == nil && inquiry.conversation.tools == nil && inquiry.conversation.turns.last?.speaker == .user
    }

    private static func request(of judged: UseStore.JudgedRequest) -> (id: String, application: String, request: RewriteMiner.Request) {
        let topic = judged.inquiry.topic
        var request = RewriteMiner.Request(user: judged.inquiry.user, time: judged.time, wording: topic.wording, text: topic.question)
        (request.standsAlone, request.verdict) = (topic.standsAlone, judged.isRight)
        return (judged.id, Audience.application(withSystem: judged.inquiry.system), request)
    }
}

extension ServedRewrite {
    fileprivate init(_ mined: RewriteMiner.Rewrite, in application: String) {
        self.init(
            question: mined.source.wording, application: application, from: mined.source.text, to: mined.target.text,
            state: mined.isWithdrawn ? .withdrawn : .active, users: mined.users,
            friction: Friction(from: mined.friction.source, to: mined.friction.target, rewritten: mined.trial?.friction))
    }
}

extension LiveJournal: RewritingJournal {
    var activeRewrites: Int? { rewrites?.all.count { $0.state == .active } }

    func rewrite(for inquiry: Inquiry) -> ServedRewrite? { rewrites?.rewrite(for: inquiry) }

    func note(_ rewrite: ServedRewrite, in answer: RecordedAnswer.ID) { rewrites?.note(rewrite, in: answer) }

    func currentRewrites() async throws -> [ServedRewrite]? {
        guard let rewrites else { return nil }
        try await flush()
        try await rewrites.mine(at: now)
        return rewrites.all
    }

    /// Mines rewrites until the task is cancelled, for at most a twentieth of the time.
    ///
    /// - Parameter notify: Receives a message if the number of rewrites changes, or mining begins to fail.
    func mineRewrites(notify: @Sendable (String) -> Void) async throws {
        var last = "rewrites: 0 active, 0 withdrawn"
        while rewrites != nil {
            let start = ContinuousClock.now, status: String
            do {
                let all = try await currentRewrites() ?? [], active = all.count { $0.state == .active }
                status = "rewrites: \(active) active, \(all.count - active) withdrawn"
            } catch {
                status = "no request is rewritten, since mining failed: \(errorMessage(for: error))"
            }
            setActivity(status)
            if exchange(&last, with: status) != status { notify(status) }
            try await Task.sleep(for: max(.seconds(1), start.duration(to: .now) * 19))
        }
    }
}
