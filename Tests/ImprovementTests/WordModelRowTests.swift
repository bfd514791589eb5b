import Autodidact
import Composition
import Predictors
import TaskLibrary
import Tensors
import TestSupport
import Testing

@Suite("The rows that the linear model on words learns in a short time")
struct WordModelRowTests {
    /// Files with more rows than the first fit takes within a second; `§` is a row's number, and `¶` one of three digits.
    static let files: [(row: String, count: Int)] = [
        (#"{"text": "w§", "label": "l¶"}"#, 3_000), (#"{"premise": "w§", "hypothesis": "v§", "label": "l¶"}"#, 3_000),
        (#"{"text": "w§", "labels": ["all", "l¶"]}"#, 3_000), (#"{"text": "w§", "score": ¶.5§}"#, 3_000),
        (#"{"text": "Ida met us on day §", "entities": {"who": ["Ida"]}}"#, 900),
        (#"{"tokens": ["to", "Oslo", "on", "day", "§"], "tags": ["O", "B-LOC", "O", "O", "O"]}"#, 900),
    ]

    @Test("rows are left out only if the measured pace demands it, and then with a note", arguments: files.indices)
    func pace(index: Int) async throws {
        let (row, count) = Self.files[index]
        let lines = (0..<count).map { row.replacing("§", with: "\($0)").replacing("¶", with: "\($0 % 3)") }
        let job = try await Scratch().job("rows.jsonl", lines).job
        let codec = try #require(job.header.codec)
        func notes(by clock: any WorldClock) throws -> [String] {
            var search = PredictorSearch(job: job, codec: codec, seed: 1, cores: Cores(1), seconds: 1, clock: clock) { _, _ in }
            return try search.run(encoders: [])
        }
        #expect(try notes(by: ManualClock()) == [])
        #expect(try notes(by: TickingClock(tick: .seconds(1))).contains { $0.hasPrefix("the linear model on words learns from") })
    }
}
