import Foundation
import TestSupport
import Testing

@testable import Remote

@Suite("Futures of results")
struct IssuedFuturesTests {
    /// Promises the same result to everybody.
    private struct OnePromise: Transport {
        func exchange(_ path: String, body: Data?, head: RequestHeaders, within limit: Duration) async throws -> Reply {
            .fake(200, ["request_id": "1"])
        }

        func close() async throws {}
    }

    @Test("are refused where another request has them, and taken where the same one is known again")
    func owners() async throws {
        let connection = TinkerConnection(to: "http://127.0.0.1:8000", over: OnePromise(), pacing: Pacing(clock: ManualClock()))
        let request = SaveWeights(modelID: "m", name: "a", seqID: 1)
        for _ in 0..<2 { #expect(try await connection.queue(request).requestID == "1") }
        let error = await #expect(throws: TinkerError.self) {
            try await connection.queue(SaveWeights(modelID: "m", name: "a", seqID: 2))
        }
        #expect(error?.isUncertain == true && error?.description.contains("request id 1") == true)
    }

    @Test("are remembered as long as their results may be waited for, and not for ever")
    func bounded() {
        let futures = IssuedFutures()
        func take(_ id: Int, number: Int) -> Bool { futures.take("\(id)", for: SaveWeights(modelID: "m", name: "a", seqID: number)) }
        for id in 0..<IssuedFutures.most { #expect(take(id, number: id)) }
        #expect(!take(1, number: 0))
        // One more than are remembered takes the place of the oldest.
        #expect(take(IssuedFutures.most, number: 0) && take(0, number: 1) && !take(2, number: 0))
    }
}
