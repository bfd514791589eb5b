import Autodidact
import Testing

@testable import TaskLibrary

@Suite("The deadline of a harness")
struct HarnessStopwatchTests {
    private struct StoppedClock: WorldClock {
        func monotonic() -> Duration { .zero }
        func secondsSince1970() -> Double { 0 }
    }

    @Test("cancels a step that never ends, and no step before it is reached")
    func hangingStep() async {
        let expired = HarnessStopwatch(StoppedClock())
        expired.setDeadline(inSeconds: 0)
        let (silence, speaker) = AsyncStream.makeStream(of: Int.self)
        let hung = await expired.measuring { await silence.first { _ in true } }
        speaker.finish()
        #expect(hung.isLate && hung.value == nil)

        let distant = HarnessStopwatch(StoppedClock())
        distant.setDeadline(inSeconds: 86_400)
        let ended = await distant.measuring { 7 }
        #expect(!ended.isLate && ended.value == 7)
    }
}
