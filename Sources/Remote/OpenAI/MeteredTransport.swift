import Autodidact
import Foundation
import Synchronization

/// A transport that pays for every attempt at a completion from a budget, before it is sent.
///
/// A token covers at least one byte, so a request costs at most its body's bytes, the text that the server adds, and its token limit.
final class MeteredTransport: Transport {
    private let transport: any Transport
    private let meter: SpendingMeter
    /// The most tokens that the server is expected to add to a prompt, such as a system message of its own; it grows if it adds more.
    private let added = Mutex(128)
    /// The seconds of the slowest answer so far.
    private let slowest = Mutex(0.0)

    /// Reports, once, that the endpoint does not count tokens.
    private let tellOfNoUsage: Mutex<(@Sendable () -> Void)?>

    init(_ transport: any Transport, meter: SpendingMeter, tellOfNoUsage: @escaping @Sendable () -> Void) {
        (self.transport, self.meter) = (transport, meter)
        self.tellOfNoUsage = Mutex(tellOfNoUsage)
    }

    private struct Request: Decodable {
        let maxTokens: Int?
        let maxCompletionTokens: Int?
        let n: Int?
    }

    func exchange(_ path: String, body: Data?, head: RequestHeaders, within limit: Duration) async throws -> Reply {
        guard let body else { return try await transport.exchange(path, body: nil, head: head, within: limit) }
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        let request = try decoder.decode(Request.self, from: body)
        let written = (request.maxTokens ?? request.maxCompletionTokens ?? 0) * (request.n ?? 1)
        let most = Spending(calls: 1, tokens: body.count + added.withLock { $0 } + written)
        let result = try await meter.paying(atMost: most) {
            // A request that stalls is given up while there is time to repeat it.
            let (began, known) = (meter.spent.seconds, slowest.withLock { $0 })
            let patience = known > 0 ? min(limit, .seconds(max(1, 10 * known, (meter.ceiling.seconds - began) / 3))) : limit
            let result = try await transport.attempt(path, body: body, head: head, within: patience)
            if case .reply = result { slowest.withLock { $0 = max($0, meter.spent.seconds - began) } }
            return (result, cost(of: result, sent: body.count, written: written) ?? most)
        }
        switch result {
        case .reply(let reply): return reply
        case .fault(let fault): throw fault
        }
    }

    func close() async throws { try await transport.close() }

    /// The cost of an attempt; nil if it is unknown, so that the most has to be assumed.
    private func cost(of result: Attempt.Result, sent bytes: Int, written: Int) -> Spending? {
        switch result {
        case .fault(.notSent), .fault(.impossible): return Spending()
        case .fault: return nil
        case .reply(let reply) where reply.status == 429: return Spending()
        case .reply(let reply) where !(200...299).contains(reply.status):
            return reply.refused?.isOutputLimitReached == true ? nil : Spending(calls: 1)
        case .reply(let reply):
            guard let usage = EndpointUsage.stated(in: reply.body), let prompt = usage.promptTokens else {
                // A gateway may send a provider's failure as a success.
                if case .reply(let meant) = result.asMeant, !(200...299).contains(meant.status) {
                    return cost(of: .reply(meant), sent: bytes, written: written)
                }
                tellOfNoUsage.withLock { $0.take() }?()
                return Spending(calls: 1, tokens: bytes + min(written, reply.body.count))
            }
            let counts = [prompt, usage.completionTokens ?? written, usage.totalTokens ?? 0].map { min(max(0, $0), Spending.unlimited) }
            let tokens = max(counts[0] + counts[1], counts[2])
            added.withLock { $0 = max($0, 2 * (tokens - bytes - written)) }
            return Spending(calls: 1, tokens: tokens)
        }
    }
}
