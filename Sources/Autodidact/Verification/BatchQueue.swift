/// A queue that combines individual requests into batches: requests that arrive while earlier batches run form the next batch.
///
/// It never waits for a batch to fill. One of the callers runs each batch, so no background task outlives them. A caller whose task is
/// cancelled gets nil, and another caller repeats the work for the rest of its batch.
actor BatchQueue<Item: Sendable, Answer: Sendable> {
    private enum Turn: Sendable {
        case answered(Answer)
        /// It is this caller's turn to run a batch.
        case work
    }

    private typealias Waiting = (item: Item, turn: CheckedContinuation<Turn, Never>)

    private let batches: Int
    private let size: Int
    private let work: @Sendable ([Item]) async throws(CancellationError) -> [Answer]
    private var waiting: [Waiting] = []
    private var underWay = 0

    /// Creates a queue that runs at most `batches` batches at once, each of at most `size` items; `work` returns answers in item order.
    init(batches: Int, size: Int, work: @escaping @Sendable ([Item]) async throws(CancellationError) -> [Answer]) {
        precondition(batches > 0 && size > 0, "\(batches) batches of \(size) items")
        (self.batches, self.size, self.work) = (batches, size, work)
    }

    /// The number of waiting callers.
    var waitingCount: Int { waiting.count }

    /// The answer to an item; nil if the task was cancelled first.
    func answer(to item: Item) async -> Answer? {
        if underWay == batches {
            let turn = await withCheckedContinuation { waiting.append((item, $0)) }
            if case .answered(let answer) = turn { return answer }
        } else {
            underWay += 1
        }
        let company = Task.isCancelled ? [] : Array(waiting.prefix(size - 1))
        waiting.removeFirst(company.count)
        defer { passOn() }
        do {
            try Task.checkCancellation()
            let answers = try await work([item] + company.map(\.item))
            precondition(answers.count == company.count + 1, "\(answers.count) answers to \(company.count + 1) items")
            for (other, answer) in zip(company, answers.dropFirst()) { other.turn.resume(returning: .answered(answer)) }
            return answers[0]
        } catch {
            waiting.insert(contentsOf: company, at: 0)
            return nil
        }
    }

    /// Lets the longest-waiting caller run the next batch.
    private func passOn() {
        if waiting.isEmpty { underWay -= 1 } else { waiting.removeFirst().turn.resume(returning: .work) }
    }
}
