public import Foundation
import Synchronization

/// A destination for log lines, which serialises writes.
///
/// A logging failure must not end the work being logged. The first failure is reported, and later lines are still attempted, so logging
/// resumes if a full disk gets space again.
public final class LogSink: Sendable {
    private let firstFailure = Mutex<(any Error)?>(nil)
    private let write: @Sendable (Data) throws -> Void
    private let failed: @Sendable (any Error) -> Void

    /// A sink.
    ///
    /// - Parameters:
    ///   - write: Writes the bytes of one line, including its newline.
    ///   - failed: Called with the first failure only.
    public init(write: @escaping @Sendable (Data) throws -> Void, failed: @escaping @Sendable (any Error) -> Void) {
        (self.write, self.failed) = (write, failed)
    }

    /// The first failure; nil if every line was written.
    public var failure: (any Error)? { firstFailure.withLock { $0 } }

    /// Writes a line and appends a newline.
    func append(_ line: String) { append(bytes: Data((line + "\n").utf8)) }

    /// Adds bytes as they are.
    package func append(bytes: Data) {
        firstFailure.withLock { firstFailure in
            do {
                try write(bytes)
            } catch {
                if firstFailure == nil { failed(error) }
                firstFailure = firstFailure ?? error
            }
        }
    }
}
