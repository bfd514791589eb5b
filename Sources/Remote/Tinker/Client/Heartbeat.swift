import Synchronization

/// Keeps a session alive in the background, and detects its loss.
///
/// A service unloads the models of a session that falls silent, also while the client waits for a long result.
final class Heartbeat: Sendable {
    private struct State {
        var task: Task<Void, Never>?
        /// The number of consecutive failed heartbeats.
        var lost = 0
        var failure: TinkerError?
    }

    /// The session counts as lost after this many consecutive failures; a service tolerates more than one.
    private static let mostLost = 3

    private let connection: TinkerConnection
    private let sessionID: String
    private let state = Mutex(State())

    init(of sessionID: String, over connection: TinkerConnection) {
        (self.sessionID, self.connection) = (sessionID, connection)
    }

    /// Beats at the connection's pace until `stop`; without a pace never.
    func start() {
        guard let interval = connection.pacing.heartbeat else { return }
        let task = Task { [weak self, pause = connection.pacing.pause] in
            while let self, await beat() {
                do { try await pause(interval) } catch { return }
            }
        }
        state.withLock { $0.task = task }
    }

    /// Sends one heartbeat; returns false if the session is lost, so that heartbeats can stop.
    func beat() async -> Bool {
        do {
            _ = try await connection.ask(SessionHeartbeat(sessionID: sessionID))
            state.withLock { $0.lost = 0 }
            return true
        } catch let error as TinkerError {
            return state.withLock { state in
                // 410 is a session that has finished.
                if case .refused(let url, let status, _) = error, status == 404 || status == 410 {
                    state.failure = .forgotten(url: url, what: "session \(sessionID)")
                } else {
                    state.lost += 1
                    if state.lost >= Self.mostLost { state.failure = error }
                }
                return state.failure == nil
            }
        } catch {
            // Cancelled: the session is being closed.
            return false
        }
    }

    /// Throws if the session is lost, which the service may not report for pending requests.
    func check() throws(TinkerError) {
        if let failure = state.withLock({ $0.failure }) { throw failure }
    }

    /// The last beat has been sent.
    func stop() {
        let task = state.withLock { state in
            defer { state.task = nil }
            return state.task
        }
        task?.cancel()
    }

    deinit { stop() }
}
