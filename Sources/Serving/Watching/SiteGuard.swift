import HTTPTypes
import Texts

/// A guard against cross-site request forgery and DNS rebinding.
///
/// A page of another site can make its visitor's browser send requests to this server. Clients other than browsers pass the origin check,
/// because they send neither `Origin` nor `Sec-Fetch-Site`.
struct SiteGuard: Sendable {
    /// Whether the server listens on loopback, and so may have no token.
    let isLocal: Bool

    /// Checks that `Host` names this machine, if the server listens on loopback.
    ///
    /// The owner of a site can make its name resolve to 127.0.0.1. The browser then treats this server as part of that site, and lets the
    /// site's pages read all responses.
    func checkHost(of head: HTTPRequest) throws(Refused) {
        guard isLocal else { return }
        let authority = head.authority ?? ""
        let host = String(authority.hasPrefix("[") ? authority.dropFirst().prefix { $0 != "]" } : authority.prefix { $0 != ":" })
        guard host.lowercased() == "localhost" || ListenAddress(host: host, port: 0).isLoopback else {
            let names = "use localhost or 127.0.0.1, or let your proxy send one of these names as Host"
            throw Refused(
                .invalid("the Host header '\(host.shown)' is not allowed; \(names)", code: "unknown_host", status: .misdirectedRequest))
        }
    }

    /// Checks that a request which changes something does not come from a page of another site.
    ///
    /// `Sec-Fetch-Site` is the browser's own judgement, and holds behind proxies too. Browsers that do not send it send `Origin`.
    func checkOrigin(of head: HTTPRequest) throws(Refused) {
        let sites = head.headerFields.filter { $0.name.canonicalName == "sec-fetch-site" }.map(\.value)
        let origin = head.headerFields[.origin]
        let own = ["http://", "https://"].map { $0 + (head.authority ?? "").lowercased() }
        guard sites.isEmpty ? origin.map({ own.contains($0.lowercased()) }) ?? true : sites == ["same-origin"] else {
            throw Refused(
                .invalid(
                    "cross-origin request from \(origin?.shown ?? "another site"); only the server's own page may make changes",
                    code: "foreign_origin",
                    status: .forbidden))
        }
    }
}
