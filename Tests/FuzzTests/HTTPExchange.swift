import TestSupport
import WebServer

/// One connection: what was sent over it is answered by what comes back until it ends.
struct HTTPExchange: Sendable {
    /// All that came back.
    struct Answer: Sendable {
        let bytes: [UInt8]
        /// Whether the server said that no more would come; else the connection was cut.
        let isWhole: Bool
    }

    private let connection: ClientConnection?
    private let answer: Task<Answer, any Error>
    /// An upper bound of the number of HEAD requests that were sent.
    private let heads: Int

    /// Sends some bytes over a connection of their own, while answers are read.
    ///
    /// - Parameter patience: How long the server may say nothing before it is taken to hang.
    init(_ bytes: [UInt8], to port: Int, patience: Duration) {
        heads = bytes.ranges(of: Array("HEAD ".utf8)).count
        do {
            let connection = try ClientConnection(port: port)
            self.connection = connection
            connection.post(bytes)
            answer = Task { try await Self.answer(from: connection, patience: patience) }
        } catch {
            connection = nil
            answer = Task { throw Violation("the server takes no connection: \(error)") }
        }
    }

    /// The codes of all answers, in order.
    ///
    /// - Throws: `Violation` where the connection hangs, or an answer is none.
    var statuses: [Int] {
        get async throws { try HTTPAnswers(await answer.value, heads: heads).statuses }
    }

    /// Says that no more will be sent.
    func finish() { connection?.finish() }

    /// Ends the connection, if it is not over.
    func end() { connection?.close() }

    private static func answer(from connection: ClientConnection, patience: Duration) async throws -> Answer {
        var bytes: [UInt8] = []
        do {
            while let piece = try await connection.receive(within: patience) { bytes += piece }
            connection.close()
            return Answer(bytes: bytes, isWhole: true)
        } catch is SocketFault {
            return Answer(bytes: bytes, isWhole: false)
        } catch {
            throw Violation("hangs: a connection was not ended within \(Int(patience / .milliseconds(1))) ms")
        }
    }
}
