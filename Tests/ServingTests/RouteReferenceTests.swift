import Foundation
import HTTPTypes
import Testing

@testable import Serving

@Suite("The routes in the manual")
struct RouteReferenceTests {
    @Test("exist, with the methods that it states")
    func routes() throws {
        let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
        let page = try String(contentsOf: root.appendingPathComponent("docs/reference/routes.md"), encoding: .utf8)
        var documented: [String: Set<String>] = [:]
        for match in page.matches(of: #/`([A-Z]+) (/[^`]*)`/#) {
            documented[String(match.output.2), default: []].insert(String(match.output.1))
        }
        #expect(documented.count > 20)
        // The responder takes feedback before it asks a router.
        #expect(documented["/v1/feedback"] == ["POST"])
        let model = ServedModelName("NAME", fingerprint: nil, created: 0)
        for (path, methods) in documented where path != "/v1/feedback" {
            if let route = PageRoute(path[...]) {
                let allowed = Set(route.methods.map(\.rawValue)).subtracting(["HEAD"])
                #expect(allowed == methods, "\(path)")
                continue
            }
            for name in methods {
                let method = try #require(HTTPRequest.Method(rawValue: name))
                let head = HTTPRequest(method: method, scheme: "http", authority: "localhost", path: path)
                _ = try APIRoute(head, model: model, encoder: model)
            }
        }
    }
}
