import Foundation
import Testing

extension CommandLineTests {
    @Suite("the first figure of eval")
    struct LeadingMeasureTests {
        /// Each argument has an answer, the leading measure and a later one.
        @Test("is the measure that judges the job", arguments: [["Bus § is late again.", "chrF", "accuracy"], ["¶", "accuracy", "F1"]])
        func order(job: [String]) async throws {
            try await Workplace.with { place in
                let rows: [String] = (0..<100).map { number -> String in
                    let label = number.isMultiple(of: 2) ? "red" : "blue"
                    return "m\(number)," + job[0].replacing("§", with: "\(number)").replacing("¶", with: label)
                }
                let content = "Input,Output\n" + rows.joined(separator: "\n")
                try Data(content.utf8).write(to: place.folder.appendingPathComponent("rows.csv"))
                let outcome = try await place.run("eval", "--model", "seedling", "--test", "rows.csv", "--problems", "2", "--cores", "1")
                let first = try #require(outcome.output.range(of: job[1]), "\(outcome)")
                let later = try #require(outcome.output.range(of: job[2]), "\(outcome)")
                #expect(first.lowerBound < later.lowerBound, "\(outcome)")
            }
        }
    }
}
