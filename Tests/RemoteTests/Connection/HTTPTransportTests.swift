import Autodidact
import Foundation
import Synchronization
import TestSupport
import Testing

@testable import Remote

/// Over real sockets, on free ports of loopback.
@Suite("Requests over HTTP")
struct HTTPTransportTests {
    /// Reached only where something hangs: a busy machine answers late.
    private let patience = Duration.seconds(3600)

    private func withTransport<Result: Sendable>(
        _ faults: [Fault] = [], key: String? = nil, presenting presented: String? = nil,
        service: FakeService = FakeService(), _ body: @escaping @Sendable (HTTPTransport) async throws -> Result
    ) async throws -> Result {
        let server = FakeTinkerServer(service: service, faults: FaultPlan(faults), key: key)
        let secret = try presented.map { try Secret($0, from: .environment("KEY")) }
        return try await server.serving { url in
            let transport = HTTPTransport(to: url, key: secret)
            let result: Swift.Result<Result, any Error>
            do { result = .success(try await body(transport)) } catch { result = .failure(error) }
            try await transport.close()
            return try result.get()
        }
    }

    private let beat = Data(#"{"session_id":"s","type":"session_heartbeat"}"#.utf8)

    @Test("are answered, with and without a body")
    func answered() async throws {
        try await withTransport { transport in
            let capabilities = try await transport.exchange(ServerCapabilities.path, body: nil, within: patience)
            #expect(capabilities.status == 200 && String(decoding: capabilities.body, as: UTF8.self).contains("letters"))
            #expect(try await transport.exchange(SessionHeartbeat.path, body: beat, within: patience).status == 200)
            let none = try await transport.exchange("nowhere", body: beat, within: patience)
            #expect(none.status == 404 && none.refusal == "Not Found")
        }
    }

    @Test("have let go of all connections when they are closed, so that a program may end")
    func closed() async throws {
        try await FakeTinkerServer(service: FakeService(), faults: FaultPlan(), key: nil).serving { (url: String) async throws in
            let client = WebClient(connections: 2)
            #expect(try await client.answer(to: WebClient.Request(url: url)).status >= 200)
            #expect(client.isRunning)
            client.close()
            #expect(!client.isRunning)
            client.close()
            await #expect(throws: TransportFault.self) { try await client.answer(to: WebClient.Request(url: url)) }
        }
    }

    @Test("carry the key, which is shown nowhere", arguments: [("planted-key", 200), ("other", 401)])
    func key(presented: String, status: Int) async throws {
        try await withTransport(key: "planted-key", presenting: presented) { transport in
            let reply = try await transport.exchange(SessionHeartbeat.path, body: beat, within: patience)
            #expect(reply.status == status)
            #expect(!"\(transport)".contains(presented))
        }
    }

    @Test("say how long to wait, and do not follow to another place")
    func headers() async throws {
        let faults = [
            Fault(path: SessionHeartbeat.path, kind: .status(429, retryAfter: .seconds(7))),
            Fault(path: SessionHeartbeat.path, at: 2, kind: .status(302)),
        ]
        try await withTransport(faults) { transport in
            let busy = try await transport.exchange(SessionHeartbeat.path, body: beat, within: patience)
            #expect(busy.status == 429 && busy.retryAfter == .seconds(7))
            #expect(try await transport.exchange(SessionHeartbeat.path, body: beat, within: patience).status == 302)
        }
    }

    @Test("whose answer is cut are told from those that never got there")
    func faults() async throws {
        try await withTransport([Fault(path: SessionHeartbeat.path, kind: .cutAfter)]) { transport in
            let fault = await #expect(throws: TransportFault.self) {
                try await transport.exchange(SessionHeartbeat.path, body: beat, within: patience)
            }
            guard case .cut = fault else {
                Issue.record("\(String(describing: fault))")
                return
            }
        }
        // Nobody listens at the port of a server that has ended.
        let server = FakeTinkerServer(service: FakeService(), faults: FaultPlan())
        let url = try await server.serving { $0 }
        let transport = HTTPTransport(to: url, key: nil)
        let fault = await #expect(throws: TransportFault.self) {
            try await transport.exchange(SessionHeartbeat.path, body: beat, within: patience)
        }
        try await transport.close()
        #expect(fault == .notSent("connection refused"))
    }

    @Test("fetch a file, with the key from the service alone, and tell what is none")
    func download() async throws {
        let service = FakeService()
        let content = Data((0..<3_000_000).map { UInt8(truncatingIfNeeded: $0) })
        service.state.withLock { $0.files = ["archive": content] }
        let store = FakeTinkerServer(service: service, faults: FaultPlan(), refusesKeys: true)
        try await withTransport(key: "planted-key", presenting: "planted-key", service: service) { transport in
            try await store.serving { elsewhere in
                try await FakeAdapter.withFolder { folder in
                    let file = folder.appendingPathComponent("file")
                    let own = transport.address(of: "files/archive")
                    for url in [own, "\(elsewhere)/api/v1/files/archive"] {
                        let reply = try await transport.download(url, to: file, limit: content.count, within: patience)
                        #expect(try reply.status == 200 && Data(contentsOf: file) == content, "\(url)")
                    }
                    #expect(try await transport.download(own + "s", to: file, limit: 1, within: patience).status == 404)
                    for (place, limit, said) in [
                        (file, 1000, "larger than 1000 bytes"), (file.appendingPathComponent("x"), 1 << 30, "cannot be written"),
                    ] {
                        let error = await #expect(throws: TinkerError.self) {
                            try await transport.download(own, to: place, limit: limit, within: patience)
                        }
                        #expect(error?.description.contains(said) == true, "\(String(describing: error))")
                    }
                }
            }
        }
    }

    @Test("train a policy from end to end, through cuts and refusals")
    func endToEnd() async throws {
        let service = FakeService()
        let faults = FaultPlan()
        try await FakeTinkerServer(service: service, faults: faults).serving { url in
            let address = ServiceAddress(url: url, baseModel: FakeService.baseModel)
            var pacing = FakeWorld().pacing
            pacing.attempt = patience
            let policy = try await TinkerPolicy.open(address, key: nil, text: BigramText(), options: TinkerOptions(), pacing: pacing)
            faults.plan([
                Fault(path: ForwardBackward.path, kind: .cutAfter), Fault(path: OptimStep.path, kind: .cutAfter),
                Fault(path: RetrieveFuture.path, at: 3, kind: .status(503)), Fault(path: Sample.path, kind: .status(429)),
            ])
            #expect(try await PolicyLaws.violations(ofTrainable: policy, prompts: ["1A", "2B"]) == [])
            try await policy.close()
        }
        #expect(service.loadedModels == 0)
    }

    @Test("carry no key in clear to another machine")
    func inClear() async throws {
        let address = ServiceAddress(url: "http://service.example", baseModel: "m")
        let key = try Secret("planted-key", from: .environment("KEY"))
        let error = await #expect(throws: TinkerError.self) {
            try await TinkerPolicy.open(
                address, key: key, text: BigramText(), options: TinkerOptions(), pacing: FakeWorld().pacing)
        }
        #expect(error == .keyInClear(url: "http://service.example") && error?.description.contains("planted") == false)
    }
}
