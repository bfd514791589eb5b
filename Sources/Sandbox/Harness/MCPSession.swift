import Autodidact
import Texts

/// One process of an MCP server, after the negotiation of the protocol's revision.
///
/// Revision 2026-07-28 states itself in every request; the earlier ones begin with the handshake `initialize`.
struct MCPSession: Sendable {
    let connection: RPCConnection
    /// Whether the revision is 2026-07-28.
    let isStateless: Bool

    private static let statelessRevision = "2026-07-28"
    private static let handshakeRevisions = ["2024-11-05", "2025-03-26", "2025-06-18", "2025-11-25"]
    private static let client = JSONNode.object(["name": .string("autodidact"), "version": .string("1")])
    private static let envelope: [String: JSONNode] = [
        "_meta": .object([
            "io.modelcontextprotocol/protocolVersion": .string(statelessRevision), "io.modelcontextprotocol/clientInfo": client,
            "io.modelcontextprotocol/clientCapabilities": .object([:]),
        ])
    ]
    /// The time after which a server that ignores `server/discover` gets the handshake.
    private static let probeLimit = Duration.seconds(10)

    /// Starts a server and agrees on a revision; after a fault no process is left.
    ///
    /// - Parameter probes: Whether to try `server/discover` first, as the specification recommends for stdio.
    static func open(probes: Bool, within limit: Duration, start: () -> RPCConnection) async throws(RPCConnection.Fault) -> MCPSession {
        var connection = start()
        do throws(RPCConnection.Fault) {
            if probes, try await discovers(connection, within: min(limit, probeLimit)) {
                return MCPSession(connection: connection, isStateless: true)
            }
            // Some older servers crash on a method that they do not know.
            if probes && !connection.isOpen {
                await connection.close()
                connection = start()
            }
            do throws(RPCConnection.Fault) {
                try await initialize(connection, within: limit)
                return MCPSession(connection: connection, isStateless: false)
            } catch {
                // A server that starts slowly takes the probe after its time limit, and then refuses the handshake.
                guard case .refused = error, try await discovers(connection, within: limit) else { throw error }
                return MCPSession(connection: connection, isStateless: true)
            }
        } catch {
            await connection.abort(because: error.description)
            throw error
        }
    }

    /// The result of a request as it is written.
    func request(_ method: String, _ parameters: [String: JSONNode], within limit: Duration) async throws(RPCConnection.Fault) -> String {
        try await connection.request(method, parameters.merging(isStateless ? Self.envelope : [:]) { $1 }, within: limit)
    }

    /// Whether the server states the stateless revision; any other reaction is that of an older server.
    private static func discovers(_ connection: RPCConnection, within limit: Duration) async throws(RPCConnection.Fault) -> Bool {
        let result: String
        do { result = try await connection.request("server/discover", envelope, within: limit) } catch {
            if error == .cancelled { throw error }
            return false
        }
        let revisions = JSONNode.member("supportedVersions", of: result).flatMap(JSONNode.parts(of:)) ?? []
        return revisions.contains { $0.text == JSONNode.string(statelessRevision).text }
    }

    private static func initialize(_ connection: RPCConnection, within limit: Duration) async throws(RPCConnection.Fault) {
        let offer = ["protocolVersion": .string(handshakeRevisions.last ?? ""), "capabilities": .object([:]), "clientInfo": client]
        let revision = JSONNode.member("protocolVersion", of: try await connection.request("initialize", offer, within: limit))
        guard handshakeRevisions.contains(where: { JSONNode.string($0).text == revision }) else {
            let known = (handshakeRevisions + [statelessRevision]).joined(separator: ", ")
            throw .ended("states the protocol revision \(revision?.shown ?? "null"), and the supported ones are \(known)")
        }
        connection.notify("notifications/initialized")
    }
}
