import HTTPTypes
import Texts

/// A guard against cross-site request forgery and DNS rebinding.
///
/// A page of another site can make its visitor's browser send requests to this server. Clients other than browsers pass the origin check,
/// because they send neither `Origin` nor `Sec-Fetch-Site`.
struct SiteGuard: Sendable {
    /// Whether the server listens on loopback, and so may have no token.
    let isLocal: Bool
    let origins: AllowedOrigins

    /// Checks that `Host` names this machine or an allowed origin, if the server listens on loopback.
    ///
    /// The owner of a site can make its name resolve to 127.0.0.1. The browser then treats this server as part of that site, and lets the
    /// site's pages read all responses. A route that needs a token is safe without this check.
    func checkHost(of head: HTTPRequest) throws(Refused) {
        guard isLocal else { return }
        let authority = head.authority ?? ""
        let host = String(authority.hasPrefix("[") ? authority.dropFirst().prefix { $0 != "]" } : authority.prefix { $0 != ":" })
        guard host.lowercased() == "localhost" || ListenAddress(host: host, port: 0).isLoopback || origins.includes(host: host) else {
            let names = "use localhost or 127.0.0.1, or give the server a token or this site as --allow-origin"
            throw Refused(
                .invalid("the Host header '\(host.shown)' is not allowed; \(names)", code: "unknown_host", status: .misdirectedRequest))
        }
    }

    /// Checks `Host` for a browser's request from an origin that is not allowed; other clients may come through any proxy.
    func checkHost(ofBrowser head: HTTPRequest) throws(Refused) {
        let isBrowser = head.headerFields[.origin] != nil || !head.values(of: "sec-fetch-site").isEmpty
        if isBrowser, origins.allowed(head) == nil { try checkHost(of: head) }
    }

    /// Checks that a request which changes something does not come from a page of another site.
    ///
    /// `Sec-Fetch-Site` is the browser's own judgement, and holds behind proxies too. Without TLS browsers send only `Origin`, which
    /// differs from `Host` behind a proxy. So the server's own page adds `X-Requested-With`, which a page of another site cannot send
    /// without a preflight request.
    func checkOrigin(of head: HTTPRequest) throws(Refused) {
        let sites = head.values(of: "sec-fetch-site")
        let origin = head.headerFields[.origin]
        let own = ["http://", "https://"].map { $0 + (head.authority ?? "").lowercased() }
        guard sites.isEmpty ? head.isOfOwnPage || origin.map({ own.contains($0.lowercased()) }) ?? true : sites == ["same-origin"] else {
            throw Refused(
                .invalid(
                    "cross-origin request from \(origin?.shown ?? "another site"); only the server's own page may change the memory, and "
                        + "only pages of an --allow-origin may send feedback",
                    code: "foreign_origin",
                    status: .forbidden))
        }
    }
}
