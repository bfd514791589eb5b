import Autodidact
import Foundation
import TestSupport
import Testing

@testable import Remote

@Suite("Requests to an endpoint that fails")
struct EndpointFaultTests {
    private static let path = "completions"
    private static let place = "http://127.0.0.1:8000/v1/completions"

    private func error(_ world: EndpointWorld) async -> OpenAIError? {
        await #expect(throws: OpenAIError.self) { try await world.connection().ask(EndpointWorld.request()) }
    }

    @Test(
        "are made again until it answers",
        arguments: [
            Fault.Kind.status(429, retryAfter: .seconds(2)), .status(408), .status(500), .status(502), .status(503), .unreached, .cutBefore,
            .cutAfter, .stall, .stallAfter, .garbled,
        ])
    func recovered(kind: Fault.Kind) async throws {
        let world = EndpointWorld()
        world.faults.plan([Fault(path: Self.path, count: 2, kind: kind)])
        #expect(try await world.connection().ask(EndpointWorld.request()).choices.count == 1)
        #expect(world.faults.log.count == 3)
    }

    @Test("wait as long as it asks for")
    func retryAfter() async throws {
        let world = EndpointWorld()
        world.faults.plan([Fault(path: Self.path, kind: .status(429, retryAfter: .seconds(42)))])
        _ = try await world.connection().ask(EndpointWorld.request())
        #expect(world.clock.monotonic() == .seconds(42))
    }

    @Test("end where it asks for longer than there is patience")
    func tooLongAWait() async {
        let world = EndpointWorld()
        world.faults.plan([Fault(path: Self.path, kind: .status(429, retryAfter: .seconds(86_400)))])
        #expect(await error(world) == .refused(url: Self.place, status: 429, said: "fault"))
        #expect(world.clock.monotonic() == .zero)
    }

    @Test("end once patience is used up, with what went wrong")
    func givenUp() async {
        let world = EndpointWorld()
        world.faults.plan([Fault(path: Self.path, count: .max - 1, kind: .unreached)])
        #expect(await error(world) == .unreachable(url: Self.place, reason: "refused, tried for 8 s"))
        #expect(world.clock.monotonic() <= world.pacing.firstContact, "nothing has ever listened there")
        world.faults.plan([Fault(path: Self.path, count: .max - 1, kind: .stall)])
        #expect(await error(world) == .timedOut(url: Self.place, after: world.pacing.attempt))
        world.faults.plan([Fault(path: Self.path, count: .max - 1, kind: .status(503))])
        #expect(await error(world) == .refused(url: Self.place, status: 503, said: "fault"))
    }

    @Test("that are refused are not made again", arguments: [400, 403, 404, 413, 422])
    func refused(status: Int) async {
        let world = EndpointWorld()
        world.faults.plan([Fault(path: Self.path, kind: .status(status))])
        let error = await error(world)
        #expect(error == .refused(url: Self.place, status: status, said: "fault") && world.faults.log.count == 1)
        #expect(error?.description.contains(";") == true)
    }

    /// A connection to what says one thing to everything.
    private func connection(_ reply: Reply, in world: EndpointWorld) -> EndpointConnection {
        EndpointConnection(
            to: EndpointWorld.address.url, form: .text, over: FakeTransport(to: Answering(reply), faults: world.faults, clock: world.clock),
            pacing: world.pacing, budget: TokenBudget(0))
    }

    @Test("are not made again where the account has no credit, though that has the status of a busy server")
    func noCredit() async {
        let world = EndpointWorld()
        let connection = connection(.said(429, "You exceeded your current quota", code: "insufficient_quota"), in: world)
        let error = await #expect(throws: OpenAIError.self) { try await connection.ask(EndpointWorld.request()) }
        #expect(error == .noCredit(url: Self.place, status: 429, said: "You exceeded your current quota"))
        #expect(world.clock.monotonic() == .zero)
    }

    @Test(
        "end at once where the account has no credit or the key is wrong, whatever the status, in the provider's words",
        arguments: [
            (402, #"{"error":{"message":"Insufficient credits. Add more","code":402}}"#, true),
            (
                400, #"{"type":"error","error":{"type":"invalid_request_error","message":"Your credit balance is too low to access it"}}"#,
                true
            ),
            (400, #"[{"error":{"code":400,"message":"API key not valid. Please pass a valid one.","status":"INVALID_ARGUMENT"}}]"#, false),
            (403, #"{"error":"Invalid API key"}"#, false), (401, "", false),
        ])
    func account(status: Int, body: String, isOutOfCredit: Bool) async throws {
        let world = EndpointWorld()
        let connection = connection(Reply(status: status, body: Data(body.utf8)), in: world)
        let error = await #expect(throws: OpenAIError.self) { try await connection.ask(EndpointWorld.request()) }
        switch error {
        case .noCredit(_, status, let said): #expect(isOutOfCredit && said.lowercased().contains("credit"))
        case .unauthorized(_, false, let said): #expect(!isOutOfCredit && (body.isEmpty || said.contains("API key")))
        default: Issue.record("\(String(describing: error))")
        }
        #expect(world.faults.log.count == 1 && world.clock.monotonic() == .zero)
    }

    @Test("whose answer is a provider's failure that was sent as a success are treated by what it stands for")
    func hiddenFailure() async throws {
        let busy = #"{"error":{"message":"Provider returned error","code":502,"metadata":{"raw":"{\"error\":\"upstream is down\"}"}}}"#
        let moderated = #"{"choices":[{"finish_reason":"error","text":"","error":{"code":403,"message":"the input was flagged"}}]}"#
        for (body, attempts, said) in [(busy, 2..., "Provider returned error: upstream is down"), (moderated, 1..., "flagged")] {
            let world = EndpointWorld()
            let connection = connection(Reply(status: 200, body: Data(body.utf8)), in: world)
            let error = await #expect(throws: OpenAIError.self) { try await connection.ask(EndpointWorld.request()) }
            #expect(error?.description.contains(said) == true, "\(String(describing: error))")
            #expect(attempts.contains(world.faults.log.count) && (attempts.lowerBound > 1 || world.faults.log.count == 1))
        }
        // A cause that no waiting helps is told at once, in whatever form.
        for (body, said) in [
            (#"{"error":{"code":"invalid_api_key","message":"bad key"}}"#, "bad key"),
            (#"{"error":{"code":"model_not_found","message":"none of that name"}}"#, "none of that name"),
            (#"{"object":"error","message":"no such model here","code":40401}"#, "no such model here"),
        ] {
            let world = EndpointWorld(), connection = connection(Reply(status: 200, body: Data(body.utf8)), in: world)
            let error = await #expect(throws: OpenAIError.self) { try await connection.ask(EndpointWorld.request()) }
            #expect(error?.description.contains(said) == true && world.clock.monotonic() == .zero, "\(String(describing: error))")
        }
        // One that says that there was none is an answer.
        let calm = Reply(status: 200, body: Data(#"{"error":null,"choices":[{"text":"a","finish_reason":"stop"}]}"#.utf8))
        #expect(try await connection(calm, in: EndpointWorld()).ask(EndpointWorld.request()).choices.count == 1)
    }

    @Test("are made again for as long as a busy place answers others")
    func steadyLimit() async throws {
        let world = EndpointWorld()
        let connection = world.connection()
        _ = try await connection.ask(EndpointWorld.request())
        // Twenty times as long as there is patience for a place that answers nobody.
        for _ in 0..<60 {
            world.faults.plan([Fault(path: Self.path, count: 8, kind: .status(429))])
            _ = try await connection.ask(EndpointWorld.request())
        }
        #expect(world.clock.monotonic() > world.pacing.patience * 10)
        world.faults.plan([Fault(path: Self.path, count: .max - 1, kind: .status(429))])
        let error = await #expect(throws: OpenAIError.self) { try await connection.ask(EndpointWorld.request()) }
        #expect(error == .refused(url: Self.place, status: 429, said: "fault"))
    }

    @Test("wait for as long as is asked for in words")
    func waitInWords() async throws {
        let world = EndpointWorld()
        let connection = connection(.said(429, "Rate limit reached. Please try again in 1m2.5s."), in: world)
        await #expect(throws: OpenAIError.self) { try await connection.ask(EndpointWorld.request()) }
        #expect(world.faults.log.count == 5, "four waits of 62.5 s fit into 300")
    }

    @Test("whose answer has too few completions, or one that ended for no reason, are made again a few times")
    func senseless() async throws {
        for body in [#"{"choices":[]}"#, #"{"choices":[{"text":"a","finish_reason":"error"}]}"#] {
            let world = EndpointWorld()
            let connection = connection(Reply(status: 200, body: Data(body.utf8)), in: world)
            let reader = ChoiceReader(
                text: EndpointText(form: .text), url: "u", options: SamplingOptions(maximumTokens: 8), isOwn: true)
            let error = await #expect(throws: OpenAIError.self) {
                try await connection.ask(EndpointWorld.request()) { answer in
                    try answer.choices.map { try reader.completion(of: $0, counted: nil) }
                }
            }
            guard case .inconsistent = error else {
                Issue.record("\(String(describing: error))")
                return
            }
            #expect(world.faults.log.count == 4 && world.clock.monotonic() < .seconds(10))
        }
    }

    @Test(
        "whose answer cannot be read say where in it, after a few attempts",
        arguments: [("{", "the response body"), (#"{"usage":{}}"#, "choices")])
    func unreadable(body: String, field: String) async {
        let connection = connection(Reply(status: 200, body: Data(body.utf8)), in: EndpointWorld())
        let error = await #expect(throws: OpenAIError.self) { try await connection.ask(EndpointWorld.request()) }
        guard case .unreadable(Self.place, field, _) = error else {
            Issue.record("\(String(describing: error))")
            return
        }
    }

    @Test("follow no redirection")
    func redirected() async {
        let world = EndpointWorld()
        world.faults.plan([Fault(path: Self.path, kind: .status(302))])
        #expect(await error(world) == .refused(url: Self.place, status: 302, said: "fault"))
    }

    @Test("are not made again once the task is cancelled")
    func cancelled() async {
        let world = EndpointWorld()
        world.faults.plan([Fault(path: Self.path, count: .max - 1, kind: .unreached)])
        let task = Task {
            unsafe withUnsafeCurrentTask { task in unsafe task?.cancel() }
            return try await world.connection().ask(EndpointWorld.request())
        }
        await #expect(throws: CancellationError.self) { try await task.value }
    }

    @Test("end before the next one where the budget of tokens is used up, and count what servers do not")
    func budget() async throws {
        let world = EndpointWorld()
        let connection = world.connection(budget: 8)
        _ = try await connection.ask(EndpointWorld.request(tokens: 6))
        let used = connection.budget.used
        #expect(used > 0)
        connection.budget.add(8)
        let error = await #expect(throws: OpenAIError.self) { try await connection.ask(EndpointWorld.request()) }
        #expect(error == .budgetSpent(url: EndpointWorld.address.url, used: used + 8, budget: 8))
        #expect(world.faults.log.count == 1)
        connection.budget.add(.max)
        #expect(connection.budget.used == .max)
        let uncounted = EndpointWorld(FakeEndpointTraits(counts: false)).connection(budget: 100)
        _ = try await uncounted.ask(EndpointWorld.request("abcd", tokens: 0))
        #expect(uncounted.budget.used == 4)
    }

    /// Says one thing to everything.
    private struct Answering: FakeAnswering {
        let reply: Reply

        init(_ reply: Reply) { self.reply = reply }

        func answer(_ path: String, _ body: Data?) -> Reply { reply }
    }
}
