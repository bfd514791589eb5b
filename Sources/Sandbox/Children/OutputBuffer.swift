import Synchronization

/// A bounded buffer of a child's output, for one reader at a time.
///
/// Memory is bounded by the limit, however much the child writes.
final class OutputBuffer: Sendable {
    /// The result of a read.
    enum Reading: Sendable, Hashable {
        /// The next line, without its newline.
        case line([UInt8])
        /// The child has ended, or closed its output, before another line was complete.
        case closed
        /// The child wrote more than it may.
        case flooded
        /// Nothing came in time.
        case late
    }

    private struct State {
        var bytes: [UInt8] = []
        var total = 0
        var isClosed = false
        var isFlooded = false
        /// The index at which the search for a newline resumes.
        var searched = 0
        var reader: (id: Int, continuation: CheckedContinuation<Reading, Never>, wantsLine: Bool)?
        var nextID = 0
    }

    /// The quantity that a limit bounds.
    private enum Limit {
        /// All that was ever written; more is a flood.
        case written(Int)
        /// The unread bytes; more is a flood.
        case unread(Int)
        /// The retained bytes; the oldest are dropped when more arrive.
        case latest(Int)
    }

    private let limit: Limit
    private let state = Mutex(State())

    /// A buffer for at most `limit` bytes in all.
    init(limit: Int) { self.limit = .written(limit) }

    /// A buffer for at most so many bytes at a time, for a child that lives on.
    init(unread limit: Int) { self.limit = .unread(limit) }

    /// A buffer that never floods and keeps the last bytes only.
    init(latest count: Int) { limit = .latest(count) }

    /// Appends bytes; false if the limit is passed.
    func append(_ piece: [UInt8]) -> Bool {
        wake { state in
            let room: Int
            switch limit {
            case .written(let count): room = max(0, count - state.total)
            case .unread(let count): room = max(0, count - state.bytes.count)
            case .latest(let count):
                state.bytes = Array((state.bytes + piece.suffix(count)).suffix(count))
                state.total += piece.count
                state.searched = 0
                return true
            }
            state.bytes += piece.prefix(room)
            state.total += piece.count
            if piece.count > room { state.isFlooded = true }
            return !state.isFlooded
        }
    }

    /// Nothing more will come.
    func close() {
        wake { $0.isClosed = true }
    }

    /// The next line, if it comes in time.
    func line(within limit: Duration) async -> Reading { await read(wantsLine: true, within: limit) }

    /// Waits for the end of the output.
    func end(within limit: Duration) async -> Reading { await read(wantsLine: false, within: limit) }

    /// The output that has not been read as lines.
    var text: String { String(decoding: state.withLock { $0.bytes }, as: UTF8.self) }

    /// Whether something was written that has not been read.
    var hasUnread: Bool { state.withLock { !$0.bytes.isEmpty } }

    /// How many bytes were written so far.
    var written: Int { state.withLock { $0.total } }

    /// Whether the child has ended, or closed its output.
    var isClosed: Bool { state.withLock { $0.isClosed } }

    /// Whether more than the limit was written.
    var isFlooded: Bool { state.withLock { $0.isFlooded } }

    private func read(wantsLine: Bool, within limit: Duration) async -> Reading {
        let id = state.withLock { state in
            state.nextID += 1
            return state.nextID
        }
        let timer = Task { [weak self] in
            try? await Task.sleep(for: limit)
            self?.expire(id)
        }
        defer { timer.cancel() }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                wake { state in
                    precondition(state.reader == nil, "an output has one reader at a time")
                    state.reader = (id, continuation, wantsLine)
                }
                if Task.isCancelled { expire(id) }
            }
        } onCancel: {
            expire(id)
        }
    }

    /// Notifies the reader of that number, if it still waits, that time is up.
    private func expire(_ id: Int) {
        let reader = state.withLock { state in
            guard state.reader?.id == id else { return nil as CheckedContinuation<Reading, Never>? }
            defer { state.reader = nil }
            return state.reader?.continuation
        }
        reader?.resume(returning: .late)
    }

    /// Changes the state, and resumes the reader if its result is now available.
    @discardableResult
    private func wake<Value: Sendable>(_ change: (inout sending State) -> Value) -> Value {
        let (value, answer) = state.withLock { state in
            let value = change(&state)
            var answer: (CheckedContinuation<Reading, Never>, Reading)?
            if let reader = state.reader, let reading = Self.reading(&state, wantsLine: reader.wantsLine) {
                answer = (reader.continuation, reading)
                state.reader = nil
            }
            return (value, answer)
        }
        answer?.0.resume(returning: answer?.1 ?? .closed)
        return value
    }

    private static func reading(_ state: inout State, wantsLine: Bool) -> Reading? {
        // Lines from before a flood are still delivered, such as the one that says that a sandbox is ready.
        if wantsLine, let place = state.bytes[state.searched...].firstIndex(of: UInt8(ascii: "\n")) {
            let line = Array(state.bytes[..<place])
            state.bytes.removeSubrange(...place)
            state.searched = 0
            return .line(line)
        }
        state.searched = state.bytes.count
        return state.isFlooded ? .flooded : state.isClosed ? .closed : nil
    }
}
