import Foundation

/// Checks of the URL in a remote model's name: scheme, host, port and path.
enum WebAddress {
    static let schemes = ["http://", "https://"]

    /// The URL without a trailing slash; nil if its host or port is invalid, or it has parts other than host, port and path.
    static func url(scheme: String, place: Substring) -> String? {
        let place = place.hasSuffix("/") ? place.dropLast() : place
        let isPlain = place.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "@") && $0 != UInt8(ascii: "?") }
        guard isPlain, hasUsablePort(place), let host = URLComponents(string: scheme + place)?.host, !host.isEmpty else { return nil }
        return scheme + place
    }

    /// Whether the port, if there is one, is valid: HTTP clients crash on invalid ports.
    private static func hasUsablePort(_ place: Substring) -> Bool {
        let machine = place.prefix { $0 != "/" }
        // Colons within brackets are those of an IPv6 address.
        guard let colon = machine.lastIndex(of: ":"), !machine[colon...].contains("]") else { return true }
        return UInt16(machine[machine.index(after: colon)...]).map { $0 > 0 } ?? false
    }

    /// Whether a URL that a service has named may be downloaded: it is HTTP or HTTPS, and cleartext only if the service is.
    static func isDownloadable(_ address: String, namedBy service: String) -> Bool {
        guard let url = URL(string: address), let scheme = url.scheme, schemes.contains(scheme + "://"), url.host?.isEmpty == false,
            scheme == "https" || !service.hasPrefix("https://")
        else { return false }
        // HTTP clients crash on invalid ports.
        return url.port.map { 1...Int(UInt16.max) ~= $0 } ?? true
    }

    /// Whether requests are sent in cleartext: plain HTTP to another machine.
    static func isCleartext(_ url: String) -> Bool { url.hasPrefix("http://") && !isLoopback(url) }

    /// Whether the URL's host is a loopback address.
    static func isLoopback(_ url: String) -> Bool {
        guard let host = URLComponents(string: url)?.host else { return false }
        return host == "localhost" || host == "::1" || host == "[::1]" || host.hasPrefix("127.")
    }
}
