public import Autodidact
import Foundation
import Randomness
import TaskLibrary

/// GUI-Reflection: self-training on episodes in which an agent undoes a wrong step and tries again.
///
/// The policy judges each step of its episodes. Successes are learned without their wrong steps. At the first wrong step of a failure it
/// tries again, and a successful attempt gives two examples: the correction in place of the mistake, and the mistake followed by an
/// action that undoes it and by the correction. Mistakes that are planted in successes give more examples of the second kind.
public struct GUIReflection: Recipe {
    public static let card = RecipeCard(
        slug: "gui-reflection", name: "GUI-Reflection", family: "AgentsMemory",
        paper: "GUI-Reflection: Empowering Multimodal GUI Models with Self-Reflection Behavior (Wu et al.)", arxiv: "2506.08012",
        summary: "learn to undo a wrong step and to try again, from own and planted mistakes that are replayed in the environment",
        needs: [.logprobs, .training, .snapshots], interaction: .environment, judges: [.itself])

    public static let departures = [
        "Observations are text, and the pre-training on verification, reversal and reattempt tasks is left out.",
        "The policy judges its own steps, and at most half of an episode's steps count as wrong (the paper asks a larger model).",
        "Corrections and undoing actions are sampled from the policy, and kept only if the episode then succeeds in the environment "
            + "(the paper has them written and checked by models). No thought names the mistake.",
        "A planted mistake is an action of another step that the policy judges wrong here (the paper rewrites goals, and inserts "
            + "actions without effect).",
        "Each generation continues from the incumbent on its own examples (the paper trains on all that it has collected).",
    ]

    public static let metrics = [
        MetricCard(
            "reflection/masked", "share of steps", "steps of successes that were judged wrong and are not learned; at most 0.5",
            healthy: "at most 0.5"),
        MetricCard(
            "reflection/corrected", "share of failures", "failures that succeeded when they were retried at their first wrong step",
            healthy: "above 0", remedy: "easier goals"),
        MetricCard(
            "reflection/examples", "episodes", "replayed episodes that recover from a mistake; above 0", healthy: "above 0",
            remedy: "more `recipe.problems`"),
        MetricCard("reflection/undone", "share of those episodes", "recoveries that begin with an undoing action; the others needed none"),
    ]

    public struct Settings: SamplingSettings, FineTuningSettings {
        @Setting(.problems) public var problems = 200
        @Setting(.samplesPerProblem, paper: "not confirmed") public var samplesPerProblem = 2
        @Setting(.temperature) public var temperature: Float = 1
        @Setting("P(good) below which a step is wrong", 0...1) public var leastGoodness = 0.5
        @Setting("attempts from the first wrong step of a failure; 0 = failures are not used", 0...CountLimits.samples)
        public var reattempts = 3
        @Setting("mistakes that are planted in each success; 0 = none", 0...CountLimits.samples) public var planted = 1
        @Setting("actions sampled after a mistake, each of which is tried as its undoing", 1...CountLimits.samples)
        public var undoSamples = 8
        @Setting(.epochs, paper: "1") public var epochs = 1
        @Setting(.sequencesPerStep, paper: "64") public var sequencesPerStep = 16
        @Setting(.learningRate, paper: "3e-5 on 8 billion parameters") public var learningRate: Float = 2e-4
        @Setting(.warmUpSteps, paper: "3 % of the steps") public var warmUpSteps = 3

        public init() {}

        public func validateTogether() throws(SettingsError) {
            if reattempts + planted == 0 { try refuseChanges(of: "undoSamples", because: "reattempts and planted are 0") }
        }
    }

    /// A script with a wrong move, and the moves that lead to success in its place.
    struct Mistake: Sendable {
        /// The moves up to and including the wrong one.
        let script: EpisodeScript
        let correction: [EpisodeScript.Move]
    }

    let settings: Settings

    public init(settings: Settings) { self.settings = settings }

    public var taskNeeds: [TaskNeed] { settings.reattempts + settings.planted > 0 ? [.replay] : [] }

    public func remedy(without need: TaskNeed) -> String? {
        "let the environment declare itself repeatable if it is, or set recipe.reattempts=0 and recipe.planted=0 to learn successes alone"
    }

    public var budget: GenerationBudget { budget(ofGeneration: 1, stepsPerEpisode: 1) }

    /// As if every episode were a success with its planted mistakes, and also a failure that is corrected.
    public func budget(ofGeneration number: Int, stepsPerEpisode steps: Int) -> GenerationBudget {
        let (episodes, corrected) = (settings.problems * settings.samplesPerProblem, min(1, settings.reattempts))
        let continuations = settings.reattempts * steps + max(corrected, settings.planted) * settings.undoSamples
        return .rollouts(problems: settings.problems, samples: settings.samplesPerProblem)
            + GenerationBudget(continuations: episodes * continuations) + .probes(episodes * (steps + settings.planted))
            + .training(episodes * (1 + max(corrected, settings.planted)), by: settings.plan)
    }

    public func improve(in workshop: Workshop) async throws {
        let episodes = try await workshop.practise(settings).joined().filter { $0.verdict.reward != nil }
        let (successes, failures) = (episodes.filter(\.verdict.isCorrect), episodes.filter { !$0.verdict.isCorrect })
        await workshop.recordSelection(successes)
        let filtered = try await withWrongStepsMasked(successes, in: workshop)
        let corrected = settings.reattempts == 0 ? [] : try await corrections(of: failures, in: workshop)
        let planted = try await mistakes(plantedIn: filtered, in: workshop)
        let recoveries = try await recoveries(from: corrected.map(\.mistake) + planted, in: workshop)
        try await workshop.train(
            on: filtered.map { TrainingExample($0) } + (corrected.map(\.state) + recoveries).map { TrainingExample($0.sample) },
            objective: SupervisedFineTuning(), plan: settings.plan)
    }

    /// The indices of the wrong steps, in order: those rated below the bar, but at most the worse half.
    func wrongSteps(rated ratings: [Double?]) -> [Int] {
        let low = ratings.enumerated().compactMap { step, rating in rating.map { (rating: $0, step: step) } }
        return low.filter { $0.rating < settings.leastGoodness }.sorted { $0 < $1 }.prefix((ratings.count + 1) / 2).map(\.step).sorted()
    }

    /// Successes whose wrong steps carry no loss; the last step of a success is right.
    private func withWrongStepsMasked(_ successes: [Episode], in workshop: Workshop) async throws -> [Episode] {
        let probes = successes.map(EpisodeText.init).map { text in text.steps.indices.dropLast().map(text.probe) }
        let wrong = try await probes.mapTogether { try await workshop.probability(of: $0, by: workshop.policy) }.map(wrongSteps)
        await workshop.record("reflection/masked", Double(wrong.joined().count) / Double(probes.joined().count + probes.count))
        return zip(successes, wrong).map { episode, wrong in
            let turns = episode.turns.enumerated().map { $1.role == .policy && wrong.contains($0 / 2) ? $1.masked : $1 }
            return Episode(
                problem: episode.problem, turns: turns, response: episode.response, stopReason: episode.stopReason,
                verdict: episode.verdict, origin: episode.origin)
        }
    }

    /// The shortest success that takes another action at the first wrong step of a failure, or else at its lowest-rated step.
    private func corrections(
        of failures: [Episode], in workshop: Workshop
    ) async throws -> [(state: InteractionState, mistake: Mistake)] {
        let texts = failures.map(EpisodeText.init)
        let ratings = try await texts.map { $0.steps.indices.map($0.probe) }
            .mapTogether { try await workshop.probability(of: $0, by: workshop.policy) }
        let steps = ratings.map { rated in wrongSteps(rated: rated).first ?? rated.indices.min { rated[$0] ?? 1 < rated[$1] ?? 1 } ?? 0 }
        let scripts = failures.map { script(of: $0, in: workshop) }
        let attempts = try await workshop.endings(
            after: zip(scripts, steps).map { $0.prefix($1) }, count: settings.reattempts, options: options(in: workshop),
            key: workshop.seed("reattempts"))
        let found = failures.indices.compactMap { place -> (state: InteractionState, mistake: Mistake)? in
            let (step, wrong) = (steps[place], texts[place].steps[steps[place]].action)
            let right = attempts[place].filter { $0.outcome?.isCorrect == true && $0.steps.count > step && $0.steps[step].action != wrong }
            return right.min { $0.steps.count < $1.steps.count }.map { state in
                (state, Mistake(script: scripts[place].prefix(step + 1), correction: state.steps[step...].map { ($0.turn, $0.stopReason) }))
            }
        }
        await workshop.record("reflection/corrected", Double(found.count) / Double(failures.count))
        return found
    }

    /// Actions of other steps, each put before a right step of a success; those that the policy judges wrong there.
    private func mistakes(plantedIn successes: [Episode], in workshop: Workshop) async throws -> [Mistake] {
        let scripts = successes.map { script(of: $0, in: workshop) }, known = scripts.flatMap(\.moves)
        var (generator, planted) = (workshop.seed("planted").generator, [Mistake]())
        for script in scripts {
            let right = script.moves.indices.filter { script.moves[$0].turn.isTrainable }
            for _ in 0..<settings.planted {
                let step = right[generator.index(below: right.count)]
                let others = known.filter { $0.turn.tokens != script.moves[step].turn.tokens }
                if others.isEmpty { continue }
                let wrong = others[generator.index(below: others.count)]
                planted.append(Mistake(script: script.prefix(step, then: [wrong]), correction: Array(script.moves[step...])))
            }
        }
        let open = zip(planted, try await workshop.states(after: planted.map(\.script))).filter { $1.outcome == nil }
        let ratings = try await workshop.probability(
            of: open.map { EpisodeText($1).probe(ofStep: $1.steps.count - 1) }, by: workshop.policy)
        return zip(open, ratings).filter { $1 ?? 1 < settings.leastGoodness }.map(\.0.0)
    }

    /// Successful replays of a mistake, an undoing action unless none is needed, and the correction; only those two carry loss.
    private func recoveries(from mistakes: [Mistake], in workshop: Workshop) async throws -> [InteractionState] {
        let open = zip(mistakes, try await workshop.states(after: mistakes.map(\.script))).filter { $1.outcome == nil }
        let requests = open.enumerated().map {
            SamplingRequest(prompt: $1.1.tokens, count: settings.undoSamples, key: workshop.seed("undo", $0))
        }
        var untried = zip(open, try await workshop.continuations(of: requests, options: options(in: workshop))).map { pair, actions in
            let undoings = actions.filter { $0.missing == nil }.uniqued(on: \.tokens)
            let (mistake, read) = (pair.0, pair.0.script.moves.map { (turn: $0.turn.masked, stopReason: $0.stopReason) })
            return ([[]] + undoings.map { [(turn: Turn.policy($0), stopReason: $0.stopReason)] })
                .map { EpisodeScript(problem: mistake.script.problem, moves: read + $0 + mistake.correction) }[...]
        }
        var found: [InteractionState] = []
        while !untried.isEmpty {
            let states = try await workshop.states(after: untried.compactMap(\.first))
            for (scripts, state) in zip(untried, states) where state.outcome?.isCorrect == true {
                found.append(state)
                await workshop.record("reflection/undone", scripts.startIndex > 0 ? 1 : 0)
            }
            untried = zip(untried, states).filter { $1.outcome?.isCorrect != true && $0.count > 1 }.map { $0.0.dropFirst() }
        }
        await workshop.record("reflection/examples", Double(found.count))
        return found
    }

    private func options(in workshop: Workshop) -> SamplingOptions { workshop.sampling(temperature: settings.temperature) }

    private func script(of episode: Episode, in workshop: Workshop) -> EpisodeScript {
        EpisodeScript(episode, by: workshop.policy, options: options(in: workshop))
    }
}

extension Turn {
    /// The same turn, read but not learned.
    fileprivate var masked: Turn {
        Turn(role: role, tokens: tokens, logprobs: logprobs, isTrainable: false, verdict: verdict, text: said, call: call)
    }
}

extension GUIReflection: Studied {
    public static var study: any Study {
        let (arm, other) = ("gui-reflection", "filtered cloning")
        return ComparisonStudy(
            StudyCard(
                of: GUIReflection.self,
                claim: [
                    .clause(
                        "Training on undone mistakes makes an agent repair a wrong step more often than cloning its filtered successes.",
                        by: "repairs more often"),
                    .untested(
                        "The agent then solves more tasks.", because: "a study of this size cannot show the few points that are expected"),
                ],
                planned: ["Reflection raises success and recovery after an injected wrong action, stage by stage."],
                departures: [
                    "Only the mechanism votes: the next action after a wrong move. Recovery is reported, and stages are not compared."
                ],
                units: ["recovery": .share, "right step": .share, "reflection/examples": .number(smallestEffect: 1)],
                quantity: StudyQuantity("repair", title: "probability of a good action after a wrong move"), curves: [],
                notes: [
                    "The study does not show the paper's gain in success, and uses a text grid instead of screens.",
                    "Keydoor, level 3, one generation. A good action brings the exit nearer; only the measurements know the distance.",
                    "'repair' is read from logprobs after a part of a shortest way and one move that leads away. 'right step' is the "
                        + "same without that move. 'recovery' is success after two forced random actions.",
                    "Filtered cloning samples twice as many episodes, in place of the reattempts and planted mistakes.",
                ], seeds: 4, draw: 1, pilot: StudyPilot(.notReproduced, shows: 0.005, isOtherDesign: true)
            ).comparing("gui-reflection", with: "filtered cloning").addingSeeds(upTo: 16),
            tuning: .rate(other, among: [1e-4, 2e-4, 4e-4]),
            criteria: [
                .baselineLearns(other, on: "repair"),
                .learns(arm, on: "repair"),
                .exceeds("repairs more often", arm, over: other, on: "repair", weight: .core),
                .isPositive("there are recoveries", arm, on: "reflection/examples", above: 10, weight: .required),
                .holdsUp("no worse without a mistake", arm, against: other, on: "right step", within: 0.02, weight: .reported),
                .exceeds("recovers better", arm, over: other, on: "recovery", weight: .reported),
            ]
        ) { scale, learningRate in
            let drawn = scale.pick(240, quick: 8)
            let measured = scale.pick(160, quick: 6)
            let reflecting = Settings().with {
                $0.problems = drawn
                $0.samplesPerProblem = 1
                $0.learningRate = learningRate
            }
            let cloning = reflecting.with {
                $0.samplesPerProblem = 2
                $0.reattempts = 0
                $0.planted = 0
            }
            let course = ["task": "keydoor", "levels": "\(level)", "generations": "1", "problems": "\(measured)"]
            func training(_ name: String, _ summary: String, _ settings: Settings) -> StudyArm {
                StudyArm(
                    name, summary, budget: .own(because: "reattempts depend on the number of failures"),
                    settings: StudyArm.text(of: settings, in: GUIReflection.self, besides: course)
                ) { try await follow(GUIReflection(settings: settings), problems: measured, on: $0) }
            }
            return [
                .untrained(settings: course) { try await follow(nil, problems: measured, on: $0) },
                training(other, "learns successes without their wrong steps", cloning),
                training(arm, "also learns to undo mistakes", reflecting),
            ]
        }
    }

    private static let level = 3

    /// The figures after one generation of a recipe, or of the base without one.
    private static func follow(_ recipe: GUIReflection?, problems count: Int, on bench: StudyBench) async throws -> Measurements {
        let family = KeydoorFamily()
        let problems = try bench.problems(count, of: family, levels: [level])
        var measurements = Measurements()
        if let recipe {
            try await bench.train(recipe, on: family, levels: [level], generations: 1) { generation in
                for card in metrics { measurements[card.name] = generation.metrics[card.name] }
            }
        }
        var before: [Double] = []
        var after: [(problem: String, score: Double)] = []
        for problem in problems {
            var generator = SeedTree(root: 0x756E_646F)(named: problem.id).generator
            let way = family.knownTurns(for: problem), begun = Array(way.prefix(generator.index(below: way.count)))
            let away = KeydoorFamily.actions.filter { action in
                family.turns(of: begun + [action], on: problem).last.map { $0.distanceAfter > $0.distanceBefore } ?? false
            }
            if away.isEmpty { continue }
            before.append(try await goodness(after: begun, on: problem, of: bench.policy))
            let mistake = away[generator.index(below: away.count)]
            after.append((problem.id, try await goodness(after: begun + [mistake], on: problem, of: bench.policy)))
        }
        measurements["right step"] = before.mean
        measurements.set("repair", toMeanOf: after)
        let states = try await bench.episodes(
            on: problems, of: family, afterForced: 2, actions: KeydoorFamily.actions, options: bench.sampling(family, temperature: 1))
        measurements["recovery"] = InteractionFigures(states, forced: 2).success
        measurements.rest(onProblems: count)
        return measurements
    }

    /// The probability that the policy's next action brings the exit nearer.
    private static func goodness(after actions: [String], on problem: Problem, of policy: any Policy) async throws -> Double {
        let family = KeydoorFamily()
        let state = try await InteractionState(problem, environment: family.environment(for: problem), policy: policy)
            .after(replaying: actions, by: policy)
        let good = KeydoorFamily.actions.filter { family.turns(of: actions + [$0], on: problem).last?.isGood == true }
        return try await policy.logprobs(of: good.map { ScoredSequence(context: state.tokens, targets: try policy.turn(saying: $0)) })
            .reduce(0) { $0 + exp($1.sum) }
    }
}
