import Autodidact
import Randomness
import Texts

/// A request to a model to inject an error into one step of a right solution (arXiv:2410.06638).
struct StepEdit: Sendable {
    let solution: SteppedSolution
    /// The index of the step.
    let place: Int
    /// The error that is asked for; nil leaves the choice to the model.
    let kind: FaultKind?

    /// The figure that `StepFaults.replies` records.
    static let metric = MetricCard(
        "edits/valid", "share", "replies with a changed step that does not admit its error; at 0 none is used", healthy: "above 0.25",
        remedy: "`recipe.editorEpochs=3` or `recipe.editor=program`; in `spc` more `recipe.epochs`")

    /// An edit of a random step, one with a calculation if there is any; nil for an empty solution.
    ///
    /// - Parameter kinds: The kinds that are drawn from for a step with a calculation; empty leaves the choice to the model.
    init?(in solution: SteppedSolution, kinds: [FaultKind], key: SeedTree) {
        let calculating = solution.steps.indices.filter { WrittenCalculation(in: solution.steps[$0]) != nil }
        guard let place = (calculating.isEmpty ? Array(solution.steps.indices) : calculating).shuffled(by: key("step")).first else {
            return nil
        }
        (self.solution, self.place) = (solution, place)
        kind = kinds.shuffled(by: key("kind")).first.map { calculating.isEmpty ? .other : $0 }
    }

    /// The question, the solution up to the step, and the instruction.
    var request: String {
        EpisodeText.lines(solution.problem.prompt) + solution.text(before: place + 1)
            + "Write only the last line again, with \(kind?.inWords ?? "a subtle error").\n"
    }

    /// The edit that a program makes; nil if the step has no place for the error.
    func planted(key: SeedTree) -> StepFault? {
        var generator = key.generator
        let kinds = kind.map { [$0] } ?? FaultKind.withinStep.shuffled(by: key("kind")) + [.other]
        return kinds.compactMap { solution.planting($0, at: place, using: &generator) }.first.map {
            StepFault($0.step, at: place, of: solution)
        }
    }

    /// The example that teaches a model the program's edit; nil if there is none.
    ///
    /// - Throws: The policy's error in encoding a text.
    func demonstration(key: SeedTree, for policy: any Policy) throws -> TrainingExample? {
        try planted(key: key).map {
            TrainingExample(
                question: solution.problem.question,
                sequence: TrainingSequence(context: try policy.prompt(for: request), targets: try policy.turn(saying: $0.step)))
        }
    }

    /// The edit in a reply, which is its line nearest to the step; nil if that is the step itself, admits the error, or is too far.
    ///
    /// - Parameter limit: The largest edit distance, as a share of the longer line.
    func change(in reply: String, within limit: Double) -> StepFault? {
        let step = solution.steps[place], admissions = Self.admissions.subtracting(step.lowercasedWords)
        let lines = SteppedSolution(JudgedResponse(reply)?.text ?? "", to: solution.problem).steps
        guard let (line, distance) = lines.map({ ($0, normalizedEditDistance($0, step)) }).min(by: { $0.1 < $1.1 }), distance <= limit,
            line.withoutOuterSpace != step.withoutOuterSpace, admissions.isDisjoint(with: line.lowercasedWords),
            Retraction.marks(in: line).isEmpty
        else { return nil }
        return StepFault(line, at: place, of: solution)
    }

    private static let admissions: Set = ["wrong", "wrongly", "incorrect", "incorrectly", "mistake", "mistakenly", "error"]
}

extension FaultKind {
    /// The kinds that change a calculation without a look at the next one.
    static let withinStep: [FaultKind] = [.calculation, .operand, .operation]
}

extension StepFaults {
    /// A model's reply to a request for an edit, and the changed step in it, which is not yet known to be wrong.
    typealias EditReply = (prompt: [TokenID], completion: Completion, change: StepFault?)

    /// An editor's replies to each request.
    ///
    /// - Parameter limit: The largest edit distance, as a share of the longer line.
    /// - Throws: Any error of sampling.
    func replies(to edits: [StepEdit], by editor: any Policy, samples: Int = 1, within limit: Double = 1) async throws -> [[EditReply]] {
        let requests = try edits.enumerated().map {
            SamplingRequest(prompt: try editor.prompt(for: $1.request), count: samples, key: workshop.seed("edit", $0))
        }
        let completions_N = try await sampled(requests, options: workshop.sampling(temperature: 1), by: editor)
        let replies_N: [[EditReply]] = edits.indices.map { index in
            completions_N[index].map { completion in
                var text = editor.decode(completion.tokens)
                // A line that is cut off would pass for an edit.
                if completion.stopReason == .length { text = String(text[..<(text.lastIndex(where: \.isNewline) ?? text.startIndex)]) }
                return (requests[index].prompt, completion, edits[index].change(in: text, within: limit))
            }
        }
        for reply in replies_N.joined() { await workshop.record(StepEdit.metric.name, reply.change == nil ? 0 : 1) }
        return replies_N
    }
}
