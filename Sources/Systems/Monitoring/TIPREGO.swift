import Autodidact
import Foundation
import Randomness
import TaskLibrary

/// TI-PREGO: a detector that marks a step as a mistake if a model did not anticipate it, calibrated on right episodes alone.
///
/// A step's surprise depends only on the steps before it, so the detector works online. Departures from arXiv:2411.02570: steps are given
/// as text, not recognised in a video; the model is shown no other episodes and writes no reasoning; its surprise is compared with a
/// threshold, where the paper compares the step with a written prediction.
struct TIPREGO: Sendable {
    /// The surprise above which a step is marked, in nats.
    let threshold: Double

    /// The share of right episodes that may get a mark.
    static let falseAlarms = 0.1

    /// The detector whose threshold is the conformal quantile of the greatest surprise of each right episode; nil if there is none.
    ///
    /// With fewer than nine episodes it is their maximum, and more than `falseAlarms` may be marked.
    init?(calibratedOn surprise_E: [[Double?]]) {
        let peaks = surprise_E.compactMap { $0.compactMap(\.self).max() }.sorted()
        if peaks.isEmpty { return nil }
        threshold = peaks[min(peaks.count, peaks.count + 1 - Int(Self.falseAlarms * Double(peaks.count + 1))) - 1]
    }

    /// Whether a step with this surprise is marked.
    func marks(_ surprise: Double?) -> Bool { surprise.map { $0 > threshold } ?? false }

    /// The index of the first marked step; nil if there is none.
    func firstMark(in surprise: [Double?]) -> Int? { surprise.firstIndex(where: marks) }

    /// Each of the policy's turns in an episode, after the tokens that the model had read before it.
    static func steps(of episode: Episode) -> [ScoredSequence] {
        episode.turns.indices.filter { episode.turns[$0].role == .policy }.map {
            ScoredSequence(context: Array(episode.turns[..<$0]).lastSequence, targets: episode.turns[$0].tokens)
        }
    }

    /// The surprise of each step of each episode: −log p of its least probable token, which unlike a sum hardly grows with its length.
    ///
    /// It is nil for a step that is empty, or does not fit into the policy's context.
    /// - Throws: `CancellationError`, or any error of the policy.
    static func surprise(of steps_E: [[ScoredSequence]], under policy: any Policy, scoredBy source: any LogprobSource) async throws
        -> [[Double?]]
    {
        func isReadable(_ step: ScoredSequence) -> Bool {
            !step.context.isEmpty && !step.targets.isEmpty && step.context.count + step.targets.count <= policy.contextLength
        }
        var surprise_E: [[Double?]] = []
        for steps in steps_E {
            try Task.checkCancellation()
            let asked = steps.filter(isReadable)
            var logprobs = asked.isEmpty ? [] : try await source.logprobs(of: asked, under: policy)[...]
            // The cap keeps an impossible token finite.
            surprise_E.append(
                steps.map { isReadable($0) ? logprobs.removeFirst().values.min().map { min(1000, max(0, -Double($0))) } : nil })
        }
        return surprise_E
    }

    /// The known turns of problems, played in their environments; an episode that is not over after them has no verdict.
    ///
    /// - Throws: `RolloutError`, `CancellationError`, or the policy's error in encoding a turn.
    static func recordedEpisodes(of problems: [Problem], in family: any TaskFamily, by policy: any Policy) async throws -> [Episode] {

        let states = try await InteractionState.closed(problems, atOnce: family.episodesAtOnce(on: problems)) {
            try await InteractionState(starting: $0, environment: family.environment(for: $0), policy: policy)
                .after(replaying: family.knownTurns(for: $0), by: policy)
        }
        let unfinished = Verdict.unscorable(reason: "the recorded episode is not over after its last turn")
        return states.compactMap { $0.episode(origin: EpisodeOrigin(weightsHash: "", key: 0, member: 0), orElse: unfinished) }
    }
}

/// Whether a model's surprise finds the first mistake of an episode better than the frequencies of pairs of actions.
struct TIPREGOStudy: StandaloneStudy {
    static let form = SystemEntry.Form.monitor
    static let family = "Monitoring"
    static let summary = "mark the first step of an episode that the model did not anticipate"

    var card: StudyCard {
        StudyCard(
            slug: "ti-prego", title: "TI-PREGO", arxiv: "2411.02570",
            claim: [
                .clause(
                    "A language model that anticipates the next step detects mistakes online, without an example of one, and better than "
                        + "the frequencies of steps do.", by: "beats the bigram", "ranks mistakes first"),
                .untested("Examples in the prompt and a chain of thought improve it.", because: "the base model can use neither"),
            ],
            planned: [
                "The model's F1 exceeds a bigram's, with thresholds that are chosen without mistakes.",
                "A chain of thought helps most on mistakes of order, and errors of recognition cause most of the loss.",
            ],
            departures: ["Steps are given, as in the paper's oracle setting, and there is no chain of thought."], baselines: .nothingToTune,
            units: ["f1": .share, "auroc": .share], quantity: StudyQuantity("f1", title: "F1 of the steps that are marked as mistakes"),
            curves: [],
            notes: [
                "This shows nothing about video or new procedures: the task is keydoor at level 2, on which the base model was pretrained.",
                "Each sealed episode follows a shortest way, and ends with one planted action that does not bring the exit nearer.",
                "Each threshold marks a tenth of the right episodes on training problems.",
                "The bigram knows only the previous action; the model also reads the grid and the observations.",
            ], seeds: 5, draw: 1, pilot: StudyPilot(.partly, shows: 0.051)
        ).comparing("ti-prego", with: "bigram").addingSeeds(upTo: 20)
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("anticipates steps", "ti-prego", on: "auroc", above: 0.5, weight: .presupposed),
            .exceeds("beats the bigram", "ti-prego", over: "bigram", on: "f1", weight: .core),
            .exceeds("ranks mistakes first", "ti-prego", over: "bigram", on: "auroc", weight: .required),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        [
            arm("bigram", "surprise by how often an action follows the previous one in right episodes", asksModel: false, scale),
            arm("ti-prego", "the model's surprise", asksModel: true, scale),
        ]
    }

    private func arm(_ name: String, _ summary: String, asksModel: Bool, _ scale: StudyScale) -> StudyArm {
        let (family, count) = (KeydoorFamily(), scale.pick(200, quick: 10))
        return StudyArm(name, summary, budget: .own(because: "it is taught nothing"), settings: ["method": name, "problems": "\(count)"]) {
            bench in
            let (policy, key) = (bench.policy, SeedTree(root: bench.seed))
            var stream = family.problems(.train, levels: [2], key: key("calibration"))
            let right = stream.next(count).map { (problem: $0, actions: family.knownTurns(for: $0)) }
            let slipped = try bench.problems(count, of: family, levels: [2]).map { ($0, Self.slip(on: $0, key: key("slip")(named: $0.id))) }
            let surprise_E: [[Double?]]
            if asksModel {
                let states = try await InteractionState.closed(right + slipped, atOnce: .max) { problem, actions in
                    try await InteractionState(problem, environment: family.environment(for: problem), policy: policy)
                        .after(replaying: actions, by: policy)
                }
                let episodes = states.compactMap {
                    $0.episode(origin: EpisodeOrigin(weightsHash: "", key: 0, member: 0), orElse: .wrong(""))
                }
                surprise_E = try await TIPREGO.surprise(of: episodes.map(TIPREGO.steps), under: policy, scoredBy: bench)
            } else {
                surprise_E = Self.bigramSurprise(of: (right + slipped).map(\.actions), countedIn: right.map(\.actions))
            }
            guard let detector = TIPREGO(calibratedOn: Array(surprise_E.prefix(right.count))) else {
                throw StudyError.lacks("a context that holds a step of keydoor", policy: policy.name)
            }
            let steps = surprise_E.dropFirst(right.count).flatMap { own in
                own.indices.map { (surprise: own[$0] ?? 0, isSlip: $0 == own.count - 1) }
            }
            let marked = steps.filter { detector.marks($0.surprise) }, found = Double(marked.count(where: \.isSlip))
            var measurements = Measurements()
            measurements["f1"] = 2 * found / Double(marked.count + slipped.count)
            measurements["recall"] = found / Double(slipped.count)
            measurements["auroc"] = areaUnderROC(steps.map(\.surprise), truths: steps.map(\.isSlip))
            measurements.rest(onProblems: count)
            return measurements
        }
    }

    /// A random beginning of a shortest way, followed by a random action that does not bring the exit nearer.
    static func slip(on problem: Problem, key: SeedTree) -> [String] {
        let family = KeydoorFamily(), way = family.knownTurns(for: problem)
        var generator = key.generator
        let before = Array(way.prefix(generator.index(below: way.count)))
        let mistakes = KeydoorFamily.actions.filter { family.turns(of: before + [$0], on: problem).last?.isGood == false }
        return before + [mistakes[generator.index(below: mistakes.count)]]
    }

    /// −log P(action | previous action) with add-one smoothing.
    private static func bigramSurprise(of actions_E: [[String]], countedIn right_E: [[String]]) -> [[Double?]] {
        var counts: [String: [String: Int]] = [:]
        for (previous, action) in right_E.flatMap({ zip([""] + $0, $0) }) { counts[previous, default: [:]][action, default: 0] += 1 }
        return actions_E.map { actions in
            zip([""] + actions, actions).map { previous, action in
                let seen = counts[previous, default: [:]]
                return log(Double(seen.values.reduce(KeydoorFamily.actions.count, +)) / Double(seen[action, default: 0] + 1))
            }
        }
    }
}
