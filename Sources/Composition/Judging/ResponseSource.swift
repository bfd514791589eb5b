import Autodidact
import Foundation
import Randomness
import Reports
import Systems
import TaskLibrary
import Texts

/// The origin of the responses that a judge is shown: a model's samples, the rows' answers, or a file of preferences.
struct ResponseSource: Sendable {
    /// The task whose responses are judged.
    let task: OpenedTask
    let settings: JudgingSettings
    /// The task that the responder plays: two attempts if feedback is judged.
    private let played: any TaskFamily
    private let preferences: [JudgedResponses]?

    /// The problems that are sampled between two writes of the cache.
    private static let problemsTogether = 256
    private static let key = SeedTree(root: 0)("responses")

    /// - Throws: `BadInput` or `TaskFileError` if the preferences or the source of feedback cannot be used.
    init(of task: OpenedTask, as settings: JudgingSettings, programs: ProgramHost) throws {
        (self.task, self.settings) = (task, settings)
        let attempts = AttemptSettings().with { ($0.count, $0.feedback) = (2, settings.feedback) }
        played = settings.feedback.isEmpty ? task.family : try task.attempted(as: attempts, programs: programs).family
        guard !settings.preferences.isEmpty else {
            preferences = nil
            return
        }
        let file = try PreferenceFile(try OpenedPreferences.bytes(of: settings.preferences), named: settings.preferences)
        if settings.asked.comparesTwo && !file.preferences.contains(where: \.isPair) {
            throw BadInput("\(file.file.shown) has no row with 'chosen' and 'rejected' to compare; add --set judging.question=verdict")
        }
        if let note = file.note { programs.environment.notify(note) }
        // A job splits its rows in its own way, and trims their prompts.
        let rows = (task.rows as? JobTask)?.problems ?? []
        let splits = Dictionary(rows.map { ($0.prompt.withoutOuterSpace, $0.split) }) { first, _ in first }
        let level = task.family.card.defaultLevels.first ?? 1
        preferences = [JudgedResponses](file.preferences) {
            let split = splits[$0.prompt.withoutOuterSpace] ?? $0.split
            return Problem(id: $0.id, task: $0.task, prompt: $0.prompt, reference: "", level: level, split: split)
        }
    }

    /// Whether a model writes the responses.
    var needsResponder: Bool { preferences == nil && settings.responses == .samples }

    /// Responses of about the real ones' length to some training problems of each level, which need neither model nor verifier.
    var standIns: [JudgedResponses] {
        preferences
            ?? task.family.card.levels.flatMap { task.family.searchedProblems(levels: [$0.number]).prefix(32) }.map { problem in
                let text = task.family.knownTurns(for: problem).first ?? "0"
                return JudgedResponses([KnownResponse(text, isCorrect: true), KnownResponse(text + "0", isCorrect: false)], to: problem)
            }
    }

    /// A digest of all that decides the samples of a responder.
    func digest(ofResponder identity: String) -> String {
        let parts = [
            identity, task.file?.contentHash ?? task.family.card.slug, task.family.verifier.version, task.file?.options ?? "",
            "\(task.family.card.maximumResponseTokens) \(settings.samples) \(settings.temperature)", settings.feedback,
        ]
        return String(ContentHash.hexadecimal(of: parts.joined(separator: "\u{0}")).prefix(16))
    }

    /// The responses to at most so many problems of each split; preferences are not limited.
    func responses(
        to counts: [Split: Int], levels: [Int], cache: URL?, environment: RunEnvironment, responder: () async throws -> any Policy
    ) async throws -> [JudgedResponses] {
        if let preferences { return preferences }
        let problems = Split.allCases.compactMap { split in counts[split].map { self.problems($0, of: split, levels: levels) } }
        guard needsResponder else {
            var responses: [JudgedResponses] = []
            for problems in problems { responses += try await answers(to: problems) }
            return responses
        }
        var (known, policy) = (try cache.map { try Self.read($0, from: environment.world.disk) } ?? [:], (any Policy)?.none)
        for missing in problems.map({ $0.filter { known[$0.id] == nil } }) {
            for first in stride(from: 0, to: missing.count, by: Self.problemsTogether) {
                let sampler = if let policy { policy } else { try await responder() }
                policy = sampler
                for pool in try await samples(of: sampler, on: Array(missing[first...].prefix(Self.problemsTogether)), in: environment) {
                    known[pool.problem.id] = pool.responses
                }
                if let cache { try Self.write(known, to: cache, on: environment.world.disk) }
            }
        }
        return problems.joined().map { JudgedResponses(withAnswer(known[$0.id] ?? [], to: $0), to: $0) }
    }

    private func problems(_ count: Int, of split: Split, levels: [Int]) -> [Problem] {
        var (stream, seen) = (task.family.problems(split, levels: levels, key: Self.key), Set<Problem.ID>())
        return stream.next(count).filter { seen.insert($0.id).inserted }
    }

    private func samples(of policy: any Policy, on problems: [Problem], in environment: RunEnvironment) async throws -> [JudgedResponses] {
        try await environment.interruptible(notice: "stopping") {
            let view = environment.display(titled: "\(shortName(policy.name)) writes responses to judge")
            defer { view.close() }
            return try await [JudgedResponses](
                sampling: policy, on: problems, of: played, samples: settings.samples, temperature: settings.temperature,
                clock: environment.world.clock, events: { view.receive($0) },
                known: { settings.feedback.isEmpty ? KnownResponse($0) : KnownResponse(feedbackIn: $0) })
        }
    }

    /// The samples, with the given answer of a training problem if none of them is right and it is not far shorter than all of them.
    private func withAnswer(_ samples: [KnownResponse], to problem: Problem) -> [KnownResponse] {
        guard settings.addsAnswers, settings.feedback.isEmpty, problem.split == .train, !samples.contains(where: \.isCorrect) else {
            return samples
        }
        // A bare final answer among worked solutions would teach the judge that brevity is right.
        let shortest = samples.map(\.text.count).min() ?? 0
        return task.family.knownTurns(for: problem).filter { 2 * $0.count >= shortest }.map { KnownResponse($0, isCorrect: true) } + samples
    }

    /// The answer of each problem and those of the next ones, each with the verifier's verdict.
    private func answers(to problems: [Problem]) async throws -> [JudgedResponses] {
        let solved = problems.compactMap { problem in task.family.knownTurns(for: problem).first.map { (problem: problem, answer: $0) } }
        var pools: [JudgedResponses] = []
        for (place, own) in solved.enumerated() {
            var responses: [KnownResponse] = []
            for offset in 0..<min(max(2, settings.samples), solved.count) {
                let answer = solved[(place + offset) % solved.count].answer
                let verdict = await task.family.verifier.verdict(on: answer, for: own.problem)
                responses += [KnownResponse(answer, verdict: verdict)].compactMap(\.self)
            }
            try Task.checkCancellation()  // a cancelled verifier's verdict is invalid
            pools.append(JudgedResponses(responses, to: own.problem))
        }
        try task.family.verifier.confirm()
        return pools
    }

    private static func read(_ file: URL, from disk: any Disk) throws -> [Problem.ID: [KnownResponse]] {
        guard disk.exists(file) else { return [:] }
        do { return try JSONDecoder().decode([Problem.ID: [KnownResponse]].self, from: try disk.read(file)) } catch is DecodingError {
            throw BadInput("the responses in '\(file.path.shown)' are damaged; delete the file, and they are sampled again")
        }
    }

    private static func write(_ responses: [Problem.ID: [KnownResponse]], to file: URL, on disk: any Disk) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        try disk.createDirectory(file.deletingLastPathComponent())
        try disk.writeAtomically(try encoder.encode(responses), to: file)
    }
}
