import Autodidact
import Foundation
import Randomness
import Synchronization

/// A task in an external environment: walk from place 0 to place 3 of a corridor within seven turns.
///
/// Observations, such as `at 1`, end without a line break. Every action but `left` and `right` changes nothing.
struct CorridorTask: ProceduralFamily {
    /// The episodes that are open, and the most that ever were.
    final class Sessions: Sendable {
        fileprivate let state = Mutex((open: Set<Int>(), started: 0, most: 0))

        var open: Int { state.withLock { $0.open.count } }
        var most: Int { state.withLock { $0.most } }
        var started: Int { state.withLock { $0.started } }
    }

    static let (exit, turns, episodesAtOnce) = (3, 7, 4)

    let sessions = Sessions()
    var isRepeatable = true
    /// Whether the environment asks by model calls, in which it answers as this speaker.
    var speaker: ConversationTurn.Speaker?

    var card: TaskCard {
        TaskCard(
            slug: "corridor", summary: "walk to the exit", levels: [TaskLevel(1, "four places")], defaultLevels: [1],
            maximumResponseTokens: 6, maximumTurns: Self.turns)
    }

    var verifier: any Verifier { CorridorVerifier() }

    /// The place after actions, none of which leads below 0.
    static func place(after actions: some Sequence<some StringProtocol>) -> Int {
        actions.reduce(0) { max(0, $0 + ($1 == "right" ? 1 : $1 == "left" ? -1 : 0)) }
    }

    func environment(for problem: Problem) -> any Environment { CorridorEnvironment(task: self, prompt: problem.prompt) }

    func problem(level: Int, using generator: inout KeyedGenerator) -> Problem {
        let name = "corridor \(generator.index(below: 100_000))"
        return Problem(task: card.slug, canonical: name, prompt: name + " at 0", reference: "right\nright\nright", level: level)
    }

    func demonstration(for problem: Problem, using generator: inout KeyedGenerator) -> String { problem.reference }
    func difficulty(of problem: Problem) -> Double { 1 }
    func oracleResponse(for problem: Problem) -> String { problem.reference }
    func cheatResponses(for problem: Problem) -> [(name: String, response: String)] { [] }
    func auditItems(count: Int, using generator: inout KeyedGenerator) -> [AuditItem] { [] }
}

private struct CorridorVerifier: Verifier {
    var version: String { "corridor 1" }

    func verdict(on response: String, for problem: Problem) -> Verdict {
        CorridorTask.place(after: response.split(separator: "\n")) == CorridorTask.exit ? .correct : .wrong("not at the exit")
    }
}

private struct CorridorEnvironment: ExternalEnvironment {
    let task: CorridorTask
    let prompt: String
    var session = 0
    var actions: [String] = []
    var messages: [ConversationTurn] = []

    var episodesAtOnce: Int? { CorridorTask.episodesAtOnce }

    mutating func reset() -> Transition {
        session = task.sessions.state.withLock { state in
            state.started += 1
            return state.started
        }
        open()
        return answer(prompt, as: .user)
    }

    mutating func step(_ action: Action) -> Transition {
        open()
        actions.append(action.text)
        messages.append(ConversationTurn(.assistant, action.text))
        let place = CorridorTask.place(after: actions)
        if place == CorridorTask.exit { return .outcome(.correct) }
        return actions.count == CorridorTask.turns ? .outcome(.wrong("too slow")) : answer("at \(place)", as: task.speaker ?? .user)
    }

    func close() { task.sessions.state.withLock { _ = $0.open.remove(session) } }

    private func open() {
        task.sessions.state.withLock { state in
            state.open.insert(session)
            state.most = max(state.most, state.open.count)
        }
    }

    private mutating func answer(_ text: String, as speaker: ConversationTurn.Speaker) -> Transition {
        messages.append(ConversationTurn(speaker, text))
        return task.speaker == nil ? .observation(text) : .call(ModelCall(AskedConversation(messages)))
    }
}

/// A policy for `CorridorTask` that acts at random, judges only `right` good and predicts the corridor; a token is a character, 0 the end.
///
/// It learns nothing: its weights count its optimiser steps, and it keeps what it and its copies were trained on.
final class CorridorPolicy: TrainablePolicy {
    /// The training sequences, with each learned turn in angle brackets and `|` for the end of a turn.
    final class Lessons: Sendable {
        fileprivate let state = Mutex((own: [String](), copies: [String]()))

        var own: [String] { state.withLock { $0.own } }
        var ofCopies: [String] { state.withLock { $0.copies } }
    }

    let name = "corridor"
    let capabilities = Set(Capability.allCases)
    let contextLength = 1024
    let lessons: Lessons
    private let imaginedExit: Int
    private let isCopy: Bool
    private let steps = Mutex(0)

    /// A policy that, as a world model, announces success at `imaginedExit`.
    init(imaginedExit: Int = CorridorTask.exit, sharing lessons: Lessons? = nil) {
        (self.imaginedExit, self.lessons, isCopy) = (imaginedExit, lessons ?? Lessons(), lessons != nil)
    }

    var endOfTurn: TokenID? { 0 }

    func encode(_ text: String) -> [TokenID] { text.utf8.map(TokenID.init) }

    func decode(_ tokens: [TokenID]) -> String { String(decoding: tokens.filter { $0 > 0 }.map(UInt8.init), as: UTF8.self) }

    func sample(_ requests: [SamplingRequest], options: SamplingOptions) -> [[Completion]] {
        requests.map { request in
            (0..<request.count).map { member in
                var generator = request.key("sample", member).generator
                let tokens = encode(isCopy ? reply(to: request.prompt) : generator.uniform() < 0.55 ? "right" : "left") + [0]
                let logprobs = tokens.map { _ in Float(-0.1) }
                return Completion(tokens: tokens, logprobs: Logprobs(logprobs), drawnLogprobs: Logprobs(logprobs), stopReason: .endOfText)
            }
        }
    }

    func logprobs(of sequences: [ScoredSequence]) -> [Logprobs<FullVocabulary>] {
        sequences.map { sequence in
            let action = decode(sequence.context).split(separator: "\n").last { ["left", "right"].contains($0) }
            let isTrue = (action == "right") == (decode(sequence.targets) == FeedbackPrompts.stepAnswers.good)
            return Logprobs(sequence.targets.indices.map { $0 == 0 ? log(isTrue ? 0.9 : 0.1) : 0 })
        }
    }

    func accumulateGradients(_ batch: TrainingBatch, objective: any Objective) -> ObjectiveReport {
        let texts = batch.sequences.map { sequence in
            let isLearned = sequence.context.map { _ in false } + (sequence.mask ?? sequence.targets.map { _ in true })
            let marked = zip(sequence.context + sequence.targets, isLearned).map { token, isLearned in
                let character = token == 0 ? "|" : decode([token])
                return isLearned ? "<\(character)>" : character
            }
            return marked.joined().replacing("><", with: "")
        }
        lessons.state.withLock { if isCopy { $0.copies += texts } else { $0.own += texts } }
        return ObjectiveReport(loss: 0, metrics: [:], tokens: batch.tokens)
    }

    func optimizerStep(_ parameters: OptimizerParameters) -> OptimizerReport {
        steps.withLock { $0 += 1 }
        return OptimizerReport(gradientNorm: 0, applied: true)
    }

    func snapshot() -> PolicySnapshot { PolicySnapshot(weights: Array(repeating: 1, count: steps.withLock(\.self)), optimizer: []) }
    func restore(_ snapshot: PolicySnapshot) { steps.withLock { $0 = snapshot.weights.count } }
    func frozen() -> any Policy { copy() }

    func copy() -> any TrainablePolicy {
        let copy = CorridorPolicy(imaginedExit: imaginedExit, sharing: lessons)
        copy.restore(snapshot())
        return copy
    }

    private func reply(to prompt: [TokenID]) -> String {
        let lines = prompt.split { $0 == 0 || $0 == 10 }.map { decode(Array($0)) }
        let place = CorridorTask.place(after: lines)
        if place == imaginedExit { return "[success]" }
        return lines.count(where: ["left", "right"].contains) == CorridorTask.turns ? "[failure]" : "at \(place)"
    }
}
