import Foundation
import Logging
import Texts
import WebServer

/// An `HTTPServer` whose faults and notices become messages for the operator.
struct HostedApplication: Sendable {
    let address: ListenAddress
    let limits: ServerLimits
    /// How long requests that are open at the end of the work may take to drain.
    let patience: Duration
    let logger: Logger
    let respond: HTTPServer.Responder

    /// Serves requests while `work` runs; the server has shut down when this returns or throws.
    ///
    /// - Parameters:
    ///   - failed: Called with the reason if the server fails before the work ends; the work continues.
    ///   - work: Starts once the server listens, and receives the address with the bound port.
    /// - Returns: The result of the work, and whether every open request was answered completely.
    /// - Throws: `ListeningError.cannotListen` before the work starts; otherwise the error of the work.
    func serving<Result: Sendable>(
        failed: @escaping @Sendable (String) -> Void, perform work: (ListenAddress) async throws -> Result
    ) async throws -> (result: Result, isDrained: Bool) {
        var server = HTTPServer(respond: respond)
        (server.host, server.port, server.limits, server.patience) = (address.host, address.port, limits, patience)
        server.notice = { [logger] notice in
            switch notice {
            case .shortage(let fault): logger.warning("cannot accept connections for now: \(fault.reason)")
            case .failure(let type): logger.error("a request failed with status 500, because of an error of type \(type)")
            }
        }
        // An error of the work is passed on unchanged, even if it is a `SocketFault`.
        let outcome: (result: Swift.Result<Result, any Error>, isDrained: Bool)
        do {
            outcome = try await server.serving(failed: { failed($0.reason) }) { port in
                let taken = ListenAddress(host: address.host, port: port)
                do { return .success(try await work(taken)) } catch { return .failure(error) }
            }
        } catch let fault as SocketFault {
            throw ListeningError.cannotListen(address, reason: fault.reason)
        }
        return (try outcome.result.get(), outcome.isDrained)
    }
}

extension SocketFault {
    /// The system's message, with a remedy if one is known.
    fileprivate var reason: String {
        switch self {
        case .unknownHost(let said): return "no such host (\(said.shown)); check its name"
        case .other(let description): return description.shown
        case .system(let number):
            let code = POSIXErrorCode(rawValue: number)
            switch code {
            case .EADDRINUSE: return "Address already in use; choose another port, or 0 for a free one"
            case .EADDRNOTAVAIL: return "Cannot assign requested address; name an address of this machine"
            case .EACCES: return "Permission denied; choose a port from 1024 up"
            default: return code.map { POSIXError($0).localizedDescription } ?? "error \(number)"
            }
        }
    }
}
