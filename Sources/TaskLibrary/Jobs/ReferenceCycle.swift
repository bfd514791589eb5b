package import Autodidact
package import Randomness

/// The responses of a job's rows in turn, so that training sees all references of a prompt.
package struct ReferenceCycle: Sendable {
    private let task: JobTask
    private var visits: [Problem.ID: Int] = [:]
    /// The rest of the current pass.
    private var queue: [Problem] = []
    private var passes = 0

    /// Nil if no training row has several responses.
    package init?(_ task: JobTask) {
        guard task.job.rows.contains(where: { $0.split == .train && $0.alternatives != nil }) else { return nil }
        self.task = task
    }

    /// The next problems of shuffled passes, in which each occurs once for each of its responses.
    ///
    /// A `ProblemStream` orders by id, and so would put all responses to a prompt into one batch.
    package mutating func draw(_ count: Int, from problems: [Problem], key: SeedTree) -> [Problem] {
        while queue.count < count && !problems.isEmpty {
            let all: [Problem] = problems.flatMap { [Problem](repeating: $0, count: max(1, task.row(of: $0)?.responses.count ?? 1)) }
            var generator = key("pass", passes).generator
            let order = all.map { _ in generator.uniform() }
            let shuffled: [Problem] = all.indices.sorted { order[$0] < order[$1] }.map { all[$0] }
            queue = shuffled + queue
            passes += 1
        }
        let drawn = Array(queue.suffix(count))
        queue.removeLast(drawn.count)
        return drawn
    }

    /// The next response to each problem; nil if one is not a row of the job that has a response.
    package mutating func next(for problems: [Problem]) -> [String]? {
        var chosen: [String] = []
        for problem in problems {
            guard let responses = task.row(of: problem)?.responses, !responses.isEmpty else { return nil }
            chosen.append(responses[visits[problem.id, default: 0] % responses.count])
            visits[problem.id, default: 0] += 1
        }
        return chosen
    }
}
