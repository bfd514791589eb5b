import Autodidact
import Foundation
import Randomness
import Synchronization
import TaskLibrary
import TestSupport
import Testing

@testable import Systems

@Suite("Searches and marks in episodes of an external environment")
struct EpisodeAnalysisTests {
    private static func findings(_ slug: String, of policy: any Policy, on task: LockTask = LockTask()) async throws -> AnalysisFindings {
        let analysis = try #require(SystemCatalogue.system(named: slug)?.analysis)
        let bench = try AnalysisBench(policy, on: task, problems: 24, samples: 3, playsEpisodes: true, clock: ManualClock())
        defer { #expect(task.episodes.counts.open == 0 && task.episodes.counts.most <= LockTask.episodesAtOnce) }
        return try await analysis.findings(on: bench)
    }

    private static func value(_ found: AnalysisFindings, _ subject: String, _ quantity: String) throws -> Double {
        try #require(found.figures.first { $0.subject == subject && $0.quantity == quantity }?.estimate).value
    }

    private static func tree(
        in task: LockTask = LockTask(), _ configure: (inout JudgedSearch) -> Void = { _ in }, judge: JudgedSearch.Judge
    ) async throws -> SearchTree<InteractionState> {
        let policy = LockPolicy()
        var search = try JudgedSearch(in: task, by: policy)
        (search.width, search.budget, search.resamples) = (.fixed(2, childrenPerVisit: 2), SearchBudget(rounds: 100), 30)
        configure(&search)
        let trees = try await search.trees(on: Array(task.searchedProblems(levels: []).prefix(1)), key: SeedTree(root: 1)) {
            try await InteractionState(starting: $0, environment: task.environment(for: $0), policy: policy)
        } sample: {
            try policy.sample($0.map(\.request), options: SamplingOptions(maximumTokens: 4))
        } judge: {
            try await judge($0)
        }
        #expect(task.episodes.counts.open == 0)
        return trees[0]
    }

    @Test("a finished episode scores its reward, or else the judge's value", arguments: [true, false])
    func ends(readsOutcomes: Bool) async throws {
        let tree = try await Self.tree {
            $0.readsOutcomes = readsOutcomes
        } judge: {
            $0.map { _ in 0.25 }
        }
        #expect(tree.nodes.count == 31 && tree.terminals().count == 16)
        for end in tree.terminals() { #expect(end.score == (readsOutcomes ? end.state.outcome?.reward : 0.25)) }
    }

    @Test("a state that the judge cannot read is not expanded")
    func unread() async throws {
        let tree = try await Self.tree { $0.map { $0.actions.last == "a" ? 1 : nil } }
        #expect(tree.nodes.count == 9 && tree.nodes.allSatisfy { !$0.state.actions.dropLast().contains("b") })
    }

    @Test("a crashed episode gets no score", arguments: [true, false])
    func crash(readsOutcomes: Bool) async throws {
        let tree = try await Self.tree(in: LockTask(crashesAt: "b")) {
            $0.readsOutcomes = readsOutcomes
        } judge: {
            $0.map { _ in 1 }
        }
        #expect(tree.nodes.count == 9 && tree.terminals().map(\.state.actions) == [["a", "a", "a", "a"]])
    }

    @Test("swe-search: a perfect judge beats rollouts, and hindsight mends every wrong step at once")
    func perfectJudge() async throws {
        let found = try await Self.findings("swe-search", of: LockPolicy())
        #expect(try Self.value(found, "tree with hindsight", "right") == 1)
        #expect(try Self.value(found, "tree", "against the rollouts") > 0.3 && found.conclusion.contains("better spent on the tree"))
        #expect(try Self.value(found, "3 rollouts", "right") == Self.value(found, "3 rollouts", "any episode right"))
        #expect(try Self.value(found, "3 rollouts", "steps") == 12 && abs(Self.value(found, "tree", "steps") - 12) <= 2)
        #expect(found.episodes?.count == 72 && found.episodes?.allSatisfy { $0.actions.count == 4 } == true)
    }

    @Test("swe-search: outcomes reach only the oracle's table, and every problem gets a finished episode")
    func contraryJudge() async throws {
        let found = try await Self.findings("swe-search", of: LockPolicy(chance: 0.8, liked: "b"))
        #expect(try Self.value(found, "3 rollouts", "right") < Self.value(found, "3 rollouts", "any episode right") - 0.3)
        #expect(found.conclusion.contains("not shown to beat") && found.episodes?.count == 72)
        #expect(found.figures.filter { $0.quantity == "any episode right" }.allSatisfy { $0.section.contains("oracle") })
    }

    @Test("swe-search: steps without a value are counted, and their episodes still end")
    func shortContext() async throws {
        let found = try await Self.findings("swe-search", of: LockPolicy(contextLength: 40))
        #expect(found.notes.contains { $0.contains("gave no value") } && found.episodes?.count == 72)
    }

    @Test("swe-search: a model without logprobs judges by written answers")
    func writtenValues() async throws {
        let found = try await Self.findings("swe-search", of: LockPolicy(capabilities: []))
        #expect(try Self.value(found, "tree with hindsight", "right") == 1 && found.notes.contains { $0.contains("written yes or no") })
    }

    @Test("a search refuses a task that is not repeatable, and surprise a model without logprobs")
    func refusals() async throws {
        let search = await #expect(throws: AnalysisRefusal.self) {
            try await Self.findings("swe-search", of: LockPolicy(), on: LockTask(isRepeatable: false))
        }
        let surprise = await #expect(throws: AnalysisRefusal.self) { try await Self.findings("ti-prego", of: LockPolicy(capabilities: [])) }
        #expect(search?.description.contains("cannot be repeated") == true && surprise?.description.contains("logprobs") == true)
    }

    @Test("ti-prego: the mark is on the first wrong step, in own and in recorded episodes")
    func marks() async throws {
        let found = try await Self.findings("ti-prego", of: LockPolicy(chance: 0.8), on: LockTask(isRepeatable: false))
        let episodes = try #require(found.episodes)
        for episode in episodes { #expect(episode.markedStep == episode.actions.firstIndex(of: "b").map { $0 + 1 }) }
        #expect(episodes.count == 96 && episodes.contains { $0.subject == "recorded episodes" && $0.markedStep == 3 })
        for kind in ["own episodes", "recorded episodes"] {
            #expect(try Self.value(found, kind, "right ones marked") == 0 && Self.value(found, kind, "wrong ones marked") == 1)
            #expect(try Self.value(found, kind, "planted slips found") == 1 && Self.value(found, kind, "AUROC") == 1)
        }
    }

    @Test("ti-prego: nothing is marked without a right episode, or by a model that expects every action", arguments: [0, 0.5])
    func noMarks(chance: Double) async throws {
        let found = try await Self.findings("ti-prego", of: LockPolicy(chance: chance))
        #expect(found.episodes?.filter { $0.subject == "own episodes" }.allSatisfy { $0.markedStep == nil } == true)
        #expect(found.conclusion.contains(chance == 0 ? "No step of the own episodes is marked" : "do not rely"))
    }

    @Test("ti-prego: the threshold is the conformal quantile of the episodes' peaks", arguments: [(1, 1.0), (9, 9), (19, 18), (100, 91)])
    func threshold(episodes: Int, expected: Double) {
        #expect(TIPREGO(calibratedOn: (1...episodes).map { [0, Double($0), nil] })?.threshold == expected)
    }

    @Test("ti-prego: only the last action of a planted episode is a mistake")
    func slips() {
        let family = KeydoorFamily()
        for problem in family.searchedProblems(levels: [2]).prefix(20) {
            let turns = family.turns(of: TIPREGOStudy.slip(on: problem, key: SeedTree(root: 0)(named: problem.id)), on: problem)
            #expect(turns.firstIndex { !$0.isGood } == turns.count - 1)
        }
    }
}

/// A task that four times `a` solves; every third recorded episode has a `b` as its third step.
private struct LockTask: TaskFamily, Verifier {
    static let episodesAtOnce = 3

    let card = TaskCard(
        slug: "lock", summary: "Say a.", levels: [TaskLevel(1, "all")], defaultLevels: [1], maximumResponseTokens: 4, maximumTurns: 4)
    let version = "lock/1"
    let episodes = OpenEpisodes()
    var isRepeatable = true
    var crashesAt: String?
    var verifier: any Verifier { self }

    func verdict(on response: String, for problem: Problem) -> Verdict { response == "aaaa" ? .correct : .wrong("locked") }

    func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        let all = (0..<600).map {
            Problem(task: "lock", canonical: "\($0)", prompt: "\($0)\n", reference: $0 % 3 == 0 ? "b" : "a", level: 1)
        }
        return ProblemStream(of: all.filter { $0.split == split }, recycles: false, key: key)
    }

    func knownTurns(for problem: Problem) -> [String] { ["a", "a", problem.reference, "a"] }

    func environment(for problem: Problem) -> any Environment { Lock(task: self, problem: problem) }

    private struct Lock: ExternalEnvironment {
        let task: LockTask
        let problem: Problem
        var typed = ""
        var id = UUID()
        var episodesAtOnce: Int? { LockTask.episodesAtOnce }

        mutating func reset() async -> Transition {
            id = task.episodes.opened(id)
            return .observation(problem.prompt)
        }

        mutating func step(_ action: Action) async -> Transition {
            (id, typed) = (task.episodes.opened(id), typed + action.text)
            if action.text == task.crashesAt { return .outcome(.unscorable(reason: "crashed")) }
            return typed.count < 4 ? .observation("ok\n") : .outcome(task.verdict(on: typed, for: problem))
        }

        func close() async { task.episodes.close(id) }
    }
}

/// The episodes that an environment has open.
private final class OpenEpisodes: Sendable {
    private let state = Mutex((open: Set<UUID>(), most: 0))

    var counts: (open: Int, most: Int) { state.withLock { ($0.open.count, $0.most) } }

    /// The episode itself if it is open, else a new one, as for a replay.
    func opened(_ id: UUID) -> UUID {
        state.withLock { state in
            let id = state.open.contains(id) ? id : UUID()
            state.open.insert(id)
            state.most = max(state.most, state.open.count)
            return id
        }
    }

    func close(_ id: UUID) { state.withLock { _ = $0.open.remove(id) } }
}

/// A policy that says `a` with a given chance, always after hindsight, and calls one action good; a token is a byte, 0 the end.
private struct LockPolicy: Policy {
    let name = "lock"
    var chance = 0.5
    var liked = "a"
    var contextLength = 4096
    var capabilities: Set<Capability> = [.logprobs]
    var endOfTurn: TokenID? { 0 }

    func encode(_ text: String) -> [TokenID] { text.utf8.map(TokenID.init) }

    func decode(_ tokens: [TokenID]) -> String { String(decoding: tokens.filter { $0 > 0 }.map(UInt8.init), as: UTF8.self) }

    func sample(_ requests: [SamplingRequest], options: SamplingOptions) throws -> [[Completion]] {
        requests.map { request in
            let prompt = decode(request.prompt)
            return (0..<request.count).map { member in
                var generator = request.key("sample", member).generator
                let action = prompt.contains("undone") || generator.uniform() < chance ? "a" : "b"
                let text = prompt.contains("yes or no") ? (likes(prompt) ? "yes" : "no") : action
                return Completion(tokens: encode(text) + [0], logprobs: Logprobs([]), drawnLogprobs: Logprobs([]), stopReason: .endOfText)
            }
        }
    }

    func logprobs(of sequences: [ScoredSequence]) -> [Logprobs<FullVocabulary>] {
        sequences.map { sequence in
            let good = likes(decode(sequence.context)) ? 0.9 : 0.1
            let probability = ["a": chance, "b": 1 - chance, "good": good, "bad": 1 - good][decode(sequence.targets), default: 0]
            return Logprobs(sequence.targets.indices.map { $0 == 0 ? Float(log(probability)) : 0 })
        }
    }

    private func likes(_ transcript: String) -> Bool {
        transcript.split(separator: "\n").last { $0 == "a" || $0 == "b" }?.elementsEqual(liked) == true
    }
}
