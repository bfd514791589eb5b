import Foundation
import Testing

extension CommandLineTests {
    @Suite("The primary measure of a job in check and eval")
    struct PrimaryMeasureTests {
        @Test("chrF comes before accuracy, and a solver's greedy baseline has the value of a plain evaluation")
        func text() async throws {
            try await Workplace.with { place in
                let rows: [String] = (0..<120).map { "day \($0),it rained on day \($0)" }
                let content = "text,summary\n" + rows.joined(separator: "\n")
                try Data(content.utf8).write(to: place.folder.appendingPathComponent("rows.csv"))
                let options = ["rows.csv", "--kind", "text", "--model", "seedling", "--problems", "3", "--maximum-tokens", "12"]
                func output(_ words: [String]) async throws -> String {
                    let outcome = try await Program.run(words + options, in: place.folder)
                    try #require(outcome.code == 0, "\(words) \(outcome)")
                    return outcome.output
                }
                let checked = try await output(["check"])
                #expect(checked.components(separatedBy: "of samples")[0].contains("chrF"), "\(checked)")
                let solved = try await output(["eval", "--effort", "medium", "--task"])
                #expect(solved.components(separatedBy: "\n\n")[1].contains("chrF"), "\(solved)")

                let plain = try json(try await output(["eval", "--json", "--task"])) as? [String: Any]
                let ways = try json(try await output(["eval", "--json", "--effort", "medium", "--task"])) as? [String: Any]
                let greedy = ways?["greedy"] as? [String: Any]
                let expected = try #require((plain?["jobMeasures"] as? [[String: Any]])?.first)
                let found = try #require((greedy?["jobMeasures"] as? [[String: Any]])?.first)
                #expect(found["text"] as? String == expected["text"] as? String)
                #expect(ways?["primaryMeasure"] as? String == "chrF")
            }
        }
    }
}
