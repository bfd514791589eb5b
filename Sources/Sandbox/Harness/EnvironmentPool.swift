import Synchronization

/// The processes of a user's environment, of which each is idle, at work on a request, or parked between two steps of an episode.
///
/// A parked process of a repeatable environment is taken away if another episode needs one, so any number of states can be held. That of
/// another environment stays with its episode, and further episodes wait for a limited time.
final class EnvironmentPool: Sendable {
    /// The name of a parked process in one state of an episode; it is valid once, so only one copy of that state gets the process.
    typealias Ticket = Int

    private struct State {
        var idle: [EnvironmentProcess] = []
        /// The oldest is first.
        var parked: [(ticket: Ticket, process: EnvironmentProcess)] = []
        var all: [EnvironmentProcess] = []
        var tickets = 0
        var isClosed = false

        mutating func unpark(_ ticket: Ticket?) -> EnvironmentProcess? {
            parked.firstIndex { $0.ticket == ticket }.map { parked.remove(at: $0).process }
        }
    }

    /// The properties of the environment.
    let declared: EnvironmentDescription
    /// The most processes.
    let size: Int

    private let patience: Duration
    private let start: @Sendable () -> EnvironmentProcess
    /// One permit for each process that cannot be given to another episode.
    private let permits: AsyncSemaphore
    private let state: Mutex<State>

    /// A pool that begins with the process that has described the environment.
    ///
    /// - Parameter patience: The longest wait for the end of another episode.
    init(
        first: EnvironmentProcess, declared: EnvironmentDescription, size: Int, patience: Duration,
        start: @escaping @Sendable () -> EnvironmentProcess
    ) {
        (self.declared, self.size, self.patience, self.start) = (declared, size, patience, start)
        permits = AsyncSemaphore(size)
        state = Mutex(State(idle: [first], all: [first]))
    }

    deinit {
        state.withLock { for process in $0.all { process.stop() } }
    }

    /// The process of a ticket, or else any process; the caller passes it on to `park` or `discard`.
    ///
    /// - Parameter ticket: Nil for a new episode.
    /// - Returns: The process, and whether it is in the ticket's state.
    func take(_ ticket: Ticket?) async throws(EnvironmentFault) -> (process: EnvironmentProcess, isInPlace: Bool) {
        if ticket != nil && !declared.isRepeatable {
            if let process = state.withLock({ $0.unpark(ticket) }) { return (process, true) }
            throw EnvironmentFault(
                #"cannot continue an earlier or closed state; if it is deterministic, reply to 'describe' with {"repeatable": true}"#)
        }
        try await enter()
        let taken = state.withLock { state -> (EnvironmentProcess, Bool)? in
            if state.isClosed { return nil }
            if let process = state.unpark(ticket) { return (process, true) }
            if let process = state.idle.popLast() { return (process, false) }
            // With this permit in hand, a full pool without an idle process has a parked one that holds none.
            if state.all.count >= size { return (state.parked.removeFirst().process, false) }
            let process = start()
            state.all.append(process)
            return (process, false)
        }
        guard let taken else {
            permits.leave()
            throw Self.closed
        }
        return taken
    }

    /// Ends a process that was taken, and takes a new one in its place.
    func replace(_ process: EnvironmentProcess) async -> EnvironmentProcess? {
        await process.end()
        return state.withLock { state in
            guard let place = state.all.firstIndex(where: { $0 === process }) else { return nil }
            state.all[place] = start()
            return state.all[place]
        }
    }

    /// Keeps a process for the next step of its episode.
    func park(_ process: EnvironmentProcess) -> Ticket {
        defer { if declared.isRepeatable { permits.leave() } }
        return state.withLock { state in
            state.tickets += 1
            if !state.isClosed { state.parked.append((state.tickets, process)) }
            return state.tickets
        }
    }

    /// Ends a process that was taken.
    func discard(_ process: EnvironmentProcess) async {
        await process.end()
        state.withLock { $0.all.removeAll { $0 === process } }
        permits.leave()
    }

    /// Frees the process of a ticket for other episodes; it does nothing if the ticket is spent.
    func release(_ ticket: Ticket) async {
        // If the work is cancelled, the process stays parked until it is taken away or the pool is closed.
        if declared.isRepeatable, await !permits.enter() { return }
        guard let process = state.withLock({ $0.unpark(ticket) }) else {
            if declared.isRepeatable { permits.leave() }
            return
        }
        do { if declared.wantsClose { try await process.closeEpisode() } } catch {
            // The episode has its verdict, and the end of the process frees its resources too.
            return await discard(process)
        }
        state.withLock { if !$0.isClosed { $0.idle.append(process) } }
        permits.leave()
    }

    /// Ends all processes and waits until they are gone; those without a request may first exit by themselves.
    func close() async {
        let ended = state.withLock { state in
            defer { state = State(isClosed: true) }
            return state
        }
        let waiting = ended.idle + ended.parked.map(\.process)
        if !declared.isRepeatable { for _ in ended.parked { permits.leave() } }
        await withTaskGroup { tasks in
            for process in ended.all {
                let isWaiting = waiting.contains { $0 === process }
                tasks.addTask { isWaiting ? await process.dismiss() : await process.end() }
            }
        }
    }

    private static let closed = EnvironmentFault("was closed")

    private func enter() async throws(EnvironmentFault) {
        let entry = Task { [permits] in await permits.enter() }
        // The caller itself may hold the episodes that it waits for.
        let timer = Task { [patience, declared] in
            if declared.isRepeatable { return }
            try await Task.sleep(for: patience)
            entry.cancel()
        }
        defer { timer.cancel() }
        if await withTaskCancellationHandler(operation: { await entry.value }, onCancel: entry.cancel) { return }
        if Task.isCancelled { throw .cancelled }
        throw EnvironmentFault("is at its limit of open episodes (\(size)), and none ended within \(patience) (--step-timeout)")
    }
}
