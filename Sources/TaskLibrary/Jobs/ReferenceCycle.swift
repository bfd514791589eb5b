package import Autodidact

/// The responses of a job's rows in turn, so that training sees all references of a prompt.
package struct ReferenceCycle: Sendable {
    private let task: JobTask
    private var visits: [Problem.ID: Int] = [:]

    /// Nil if no training row has several responses.
    package init?(_ task: JobTask) {
        guard task.job.rows.contains(where: { $0.split == .train && $0.alternatives != nil }) else { return nil }
        self.task = task
    }

    /// Each problem once for each of its responses.
    package func repeating(_ problems: [Problem]) -> [Problem] {
        problems.flatMap { [Problem](repeating: $0, count: task.row(of: $0)?.responses.count ?? 1) }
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
