import Synchronization

/// The progress of an operation that may take long, which the worker updates and an observer may display.
///
/// The code that knows the total begins and ends the work; code that does a unit of it, however deep in the calls, counts it in
/// `WorkBoard.current`. Without an observer nothing happens.
///
///     let work = LongWork("reading weights", of: names.count)
///     defer { work.end() }
///     for name in names {
///         read(name)
///         work.advance()
///     }
package final class LongWork: Sendable {
    /// The activity, such as `reading weights`.
    package let name: String
    /// The number of units; 0 if it is unknown.
    package let total: Int
    /// The name of the units, such as `responses`; nil if only the share is meaningful.
    package let unit: String?
    /// In parts of a unit.
    private let finished = Atomic<Int>(0)
    private let board: WorkBoard?
    fileprivate let isCountedBelow: Bool

    /// Work that begins now.
    ///
    /// - Parameter isCountedBelow: Whether nested code counts its units; false if only the code that began it knows when one is done.
    package init(_ name: String, of total: Int, _ unit: String? = nil, isCountedBelow: Bool = true) {
        (self.name, self.total, self.unit, self.isCountedBelow) = (name, total, unit, isCountedBelow)
        board = WorkBoard.current
        board?.begin(self)
    }

    /// How finely units are counted: a response, say, by its tokens.
    package static let partsOfUnit = 1 << 12

    /// How many of its units are done, with the fractions of unfinished ones: 0...total.
    package var done: Double { min(Double(total), Double(finished.load(ordering: .relaxed)) / Double(Self.partsOfUnit)) }

    /// Counts units as done.
    package func advance(by count: Int = 1) { advance(byParts: count * Self.partsOfUnit) }

    /// Counts parts of units as done, `partsOfUnit` for each.
    package func advance(byParts parts: Int) { finished.add(parts, ordering: .relaxed) }

    /// Sets the number of finished units, if the counted ones were only estimates.
    package func reach(_ done: Int) { finished.store(done * Self.partsOfUnit, ordering: .relaxed) }

    /// Says that it is over.
    package func end() { board?.end(self) }
}

/// The long works of one command that are in progress.
package final class WorkBoard: Sendable {
    /// The board that observes the work of this task.
    @TaskLocal package static var current: WorkBoard?

    private let works = Mutex<[LongWork]>([])

    /// An empty board.
    package init() {}

    /// The works that have begun and not ended, each nested in the one before.
    package var all: [LongWork] { works.withLock { $0 } }

    /// The work that was begun last and is not over, if its units are counted by nested code.
    package var underWay: LongWork? { works.withLock(\.last).flatMap { $0.isCountedBelow ? $0 : nil } }

    fileprivate func begin(_ work: LongWork) { works.withLock { $0.append(work) } }

    fileprivate func end(_ work: LongWork) { works.withLock { $0.removeAll { $0 === work } } }
}
