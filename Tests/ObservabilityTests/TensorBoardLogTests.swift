import Autodidact
import Foundation
import Observability
import Synchronization
import Testing

@Suite("event files for TensorBoard")
struct TensorBoardLogTests {
    private func bytes(_ body: (TensorBoardLog) throws -> Void) rethrows -> Data {
        let kept = Mutex(Data())
        try body(TensorBoardLog(time: 1) { record in kept.withLock { $0 += record } })
        return kept.withLock { $0 }
    }

    @Test("a scalar has the bytes that TensorBoard's own writer gives it")
    func record() {
        let record = bytes { $0.add(["a/b": 0.5], step: 300, time: 2) }.dropFirst(bytes { _ in }.count)
        #expect(Data(record).base64EncodedString() == "GgAAAAAAAAASm9gtCQAAAAAAAABAEKwCKgwKCgoDYS9iFQAAAD8TPSas")
    }

    @Test("a resumed run writes what an uninterrupted one does")
    func resumed() throws {
        let (baseline, record) = (Samples.evaluation(correct: 2), try Samples.record())
        let whole = bytes {
            $0.receive(.baseline(baseline), time: 2)
            $0.receive(.generationCommitted(record), time: 2)
        }
        #expect(whole == bytes { $0.receive(.resumed(committed: [record], baseline: baseline, incumbent: record.evaluation), time: 2) })
        #expect(whole.firstRange(of: Data("train/steps".utf8)) != nil)
    }
}
