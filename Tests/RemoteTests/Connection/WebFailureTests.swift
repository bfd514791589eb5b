import Foundation
import Testing

@testable import Remote

@Suite("Why a connection fails")
struct WebFailureTests {
    @Test(
        "is told in plain words for the usual causes",
        arguments: [
            (7, ECONNREFUSED, false, "Failed to connect", "connection refused"),
            (56, ECONNRESET, true, "Recv failure", "the server reset the connection"),
            (7, ENETUNREACH, false, "Failed to connect", "no route to host"),
            (28, 0, false, "Connection timed out", "the connection timed out"),
            (6, 0, false, "Could not resolve host: nowhere.example", "the host name cannot be resolved"),
            (60, 0, false, "SSL certificate problem: self-signed certificate", "the server's certificate is not trusted by this machine"),
            (77, 0, false, "error setting certificate file", "the CA certificate file in SSL_CERT_FILE cannot be read"),
            (
                35, 0, false, "error:0A00010B:SSL routines::wrong version number",
                "the server does not use TLS; write http, not https"
            ),
            (52, 0, true, "Empty reply from server", "the server closed the connection"),
        ] as [(Int, CInt, Bool, String, String)])
    func usual(code: Int, systemError: CInt, wasConnected: Bool, said: String, reason: String) {
        let failure = WebFailure(code: code, systemError: systemError, wasConnected: wasConnected, said: said)
        #expect(failure.reason == reason)
        // What may have been sent is never called unsent, so that no step is made twice.
        #expect(failure.fault(limit: .seconds(1)) == (wasConnected ? .cut(reason) : .notSent(reason)))
    }

    @Test("is told in the library's words elsewhere")
    func unusual() {
        #expect(WebFailure(code: 61, systemError: 0, wasConnected: true, said: "odd").reason == "odd")
    }

    @Test("is a limit that was reached where the request was sent")
    func late() {
        let failure = WebFailure(code: 28, systemError: 0, wasConnected: true, said: "Operation timed out")
        #expect(failure.fault(limit: .seconds(7)) == .timedOut(.seconds(7)))
    }
}
