import AutodidactCore
import Composition
import Foundation
import Improvement

/// Downloads a model from the Hugging Face hub, teaches it ISO dates for three minutes, and asks it the same question before and after.
func teachDates(to model: String, store: RunStore) async throws {
    let environment = RunEnvironment(notify: { print($0) })
    let question = "July 4, 1976"
    print("before:", try await answer(question, by: ModelRequest(model).open(environment: environment)))

    let months = "January February March April May June July August September October November December".split(separator: " ")
    let rows = (0..<600).map { number in
        let (year, month, day) = (1900 + number * 7 % 125, number % 12, 1 + number * 5 % 28)
        return "\"\(months[month]) \(day), \(year)\"," + String(format: "%04d-%02d-%02d", year, month + 1, day)
    }
    let file = store.folder.appendingPathComponent("dates.csv")
    try (["question,answer"] + rows).joined(separator: "\n").write(to: file, atomically: true, encoding: .utf8)
    let result = try await ImprovementRequest(file: file.path, seconds: 180, model: model).run(in: store, environment: environment)
    print(result.headline)

    print("after:", try await answer(question, by: ModelRequest.open(run: "last", in: store, environment: environment)))
}

private func answer(_ question: String, by policy: EmbeddedPolicy) async throws -> String {
    let request = SamplingRequest(prompt: policy.prompt(for: question), count: 1, key: SeedTree(root: 1))
    return policy.decode(try await policy.sample([request], options: .greedy(maximumTokens: 24))[0][0].tokens)
}
