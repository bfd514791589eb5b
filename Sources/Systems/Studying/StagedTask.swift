import Autodidact
import Randomness
import TaskLibrary

/// A pipeline of three model calls whose middle stage is weak, and whose feedback names the first wrong call.
///
/// Each line of a prompt is a problem of a built-in task, and is asked in a conversation of its own. All of them belong to the split of
/// the whole.
struct StagedTask: TaskFamily {
    /// A built-in task at one level.
    typealias Stage = (family: any TaskFamily, level: Int)

    /// The first and the last stage.
    let sound: Stage = (ArithmeticFamily(), 1)
    /// The middle stage.
    let weak: Stage = (TranslationFamily(), 2)

    /// The number of problems in a split.
    private static let size = 400
    /// The text between the references of the stages.
    private static let separator = "\0"

    var card: TaskCard {
        TaskCard(
            slug: "staged", summary: "Answer a sum, a translation and another sum in three calls.", levels: [TaskLevel(1, "three stages")],
            defaultLevels: [1], maximumResponseTokens: weak.family.card.maximumResponseTokens, maximumTurns: stages.count)
    }

    var verifier: any Verifier { LastStageVerifier(task: self) }

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        var streams = stages.enumerated().map { $1.family.problems(split, levels: [$1.level], key: key("stage", $0)) }
        let problems = (0..<Self.size).map { _ in
            let parts = streams.indices.flatMap { streams[$0].next(1) }, prompt = parts.map(\.prompt).joined()
            let id = Problem(task: card.slug, canonical: prompt, prompt: prompt, reference: "", level: 1).id
            let reference = parts.map(\.reference).joined(separator: Self.separator)
            return Problem(id: id, task: card.slug, prompt: prompt, reference: reference, level: 1, split: split)
        }
        return ProblemStream(of: problems, recycles: split == .train, key: key)
    }

    func environment(for problem: Problem) -> any Environment { Pipeline(parts: parts(of: problem)) }

    /// The problem of each stage, with its verifier.
    fileprivate func parts(of problem: Problem) -> [(problem: Problem, verifier: any Verifier)] {
        zip(stages, zip(problem.prompt.split(separator: "\n"), problem.reference.split(separator: Self.separator))).map { stage, texts in
            let (slug, prompt) = (stage.family.card.slug, texts.0 + "\n")
            return (
                Problem(task: slug, canonical: String(prompt), prompt: String(prompt), reference: String(texts.1), level: stage.level),
                stage.family.verifier
            )
        }
    }

    private var stages: [Stage] { [sound, weak, sound] }
}

/// The verifier of a pipeline's final response.
private struct LastStageVerifier: Verifier {
    let task: StagedTask

    var version: String { "staged 1 of \(task.sound.family.verifier.version) and \(task.weak.family.verifier.version)" }

    func verdict(on response: String, for problem: Problem) async -> Verdict {
        guard let last = task.parts(of: problem).last else { return .unscorable(reason: "problem \(problem.id) has no stages") }
        return await last.verifier.verdict(on: response, for: last.problem)
    }
}

/// An episode that runs all stages, also after a wrong one, as an agent does that cannot check them.
private struct Pipeline: ExternalEnvironment {
    let parts: [(problem: Problem, verifier: any Verifier)]
    var verdicts: [Verdict] = []

    /// No process stands behind an episode, so a whole batch may run at once.
    var episodesAtOnce: Int? { 1024 }

    mutating func reset() async -> Transition { next }

    mutating func step(_ action: Action) async -> Transition {
        let part = parts[verdicts.count]
        verdicts.append(await part.verifier.verdict(on: action.text, for: part.problem))
        return next
    }

    private var next: Transition {
        if verdicts.count < parts.count {
            return .call(ModelCall(AskedConversation([ConversationTurn(.user, parts[verdicts.count].problem.prompt)])))
        }
        if let unscorable = verdicts.first(where: { $0.reward == nil }) { return .outcome(unscorable) }
        guard let fault = verdicts.firstIndex(where: { !$0.isCorrect }) else { return .outcome(.correct) }
        return .outcome(.wrong("call \(fault + 1): \(verdicts[fault].feedback)"))
    }
}
