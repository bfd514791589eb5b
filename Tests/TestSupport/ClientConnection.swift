import Dispatch
package import WebServer

/// A connection to a server under test, byte by byte.
///
/// Each direction has a thread of its own, so that neither a server that takes nothing nor one that says nothing holds up the test.
package final class ClientConnection: Sendable {
    private let socket: Socket
    private let (writing, reading) = (DispatchQueue(label: "writing"), DispatchQueue(label: "reading"))

    /// Connects at once; throws where nobody listens.
    package init(host: String = "127.0.0.1", port: Int) throws(SocketFault) {
        socket = try Socket.connected(host: host, port: port)
    }

    deinit { socket.close() }

    /// Sends all of a text.
    package func send(_ text: String) async throws { try await send(Array(text.utf8)) }

    /// Sends all bytes; throws where the server takes no more.
    package func send(_ bytes: [UInt8]) async throws { try await perform(on: writing) { try Self.send(bytes, over: $0) } }

    /// Sends bytes while the test goes on; where the server takes no more, reading tells.
    package func post(_ bytes: [UInt8]) { writing.async { [self] in try? Self.send(bytes, over: socket) } }

    /// The next bytes; nil where the server says that no more come.
    ///
    /// - Parameter patience: For how long they are waited for.
    /// - Throws: `SocketFault` where the connection is reset; `NothingCame` where they take longer.
    package func receive(within patience: Duration? = nil) async throws -> [UInt8]? {
        try await perform(on: reading) { socket in
            if let patience, try !socket.isReadable(within: patience) { throw NothingCame() }
            var buffer = [UInt8](repeating: 0, count: 1 << 16)
            let count = try socket.receive(into: &buffer)
            return count == 0 ? nil : Array(buffer[..<count])
        }
    }

    /// What the server says as far as some words, or to its end where they do not come.
    package func answer(endingIn end: String? = nil) async throws -> String {
        var bytes: [UInt8] = []
        while end.map({ !bytes.reversed().starts(with: $0.utf8.reversed()) }) ?? true, let piece = try await receive() { bytes += piece }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Says that no more will be sent, behind what is being sent.
    package func finish() { writing.async { [self] in socket.finish() } }

    /// Ends the connection.
    package func close() { socket.hangUp() }

    private static func send(_ bytes: [UInt8], over socket: Socket) throws(SocketFault) {
        var rest = bytes[...]
        while !rest.isEmpty { rest = rest.dropFirst(try socket.send(rest)) }
    }

    private func perform<Result: Sendable>(
        on queue: DispatchQueue, _ work: @escaping @Sendable (Socket) throws -> Result
    ) async throws -> Result {
        try await withCheckedThrowingContinuation { done in
            // Holds the connection, whose socket must not be closed meanwhile.
            queue.async { [self] in done.resume(with: Swift.Result { try work(socket) }) }
        }
    }
}

/// A server has said nothing for as long as was waited.
package struct NothingCame: Error {}
