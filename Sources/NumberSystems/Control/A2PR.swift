import Autodidact
import Foundation
import Networks
import Randomness
import Systems
import Tensors

/// Adaptive advantage-guided policy regularisation (arXiv:2405.19909): offline TD3 that stays near good actions only.
///
/// A variational autoencoder (VAE) learns the logged actions with Q(s, a) > V(s). The anchor ā is the better, by Q, of the logged action
/// and the VAE's reconstruction of π(s). With λ = α / mean |Q|, the actor minimises
///
///     −λ Q(s, π(s)) + m · 1[Q(s, ā) ≥ V(s)] · (π(s) − ā)²
///
/// No gradient flows through ā; in the authors' code one does.
struct A2PR: Fitter {
    static let slug = "a2pr"
    static let sources: Set<FitSource> = [.rows]
    static let optionalSources: Set<FitSource> = [.env]
    static let roles = [
        TransitionTable.observation, TransitionTable.action, TransitionTable.reward, TransitionTable.next, TransitionTable.done,
        TransitionTable.truncated, TransitionTable.episode,
    ]

    struct Settings: SettingsGroup {
        @Setting("updates of each learner (paper: 1,000,000)", 2...10_000_000) var updates = 10_000
        @Setting("transitions in an update (paper: 256)", 1...4096) var batchSize = 128
        @Setting("weight of the value against the anchor, also in TD3+BC (the authors' code: 2.5)", 0...1000) var alpha: Float = 40
        @Setting("weight of the anchor in A2PR (paper: by data set)", 0...100) var anchorWeight: Float = 1
        @Setting("discount of future rewards (paper: 0.99)", 0...0.999) var discount: Float = 0.99
        @Setting("learning rate (paper: 3e-4)", 1e-6...0.1) var learningRate: Float = 1e-3
        @Setting("step of the target networks' moving average (paper: 0.005)", 1e-4...1) var targetRate: Float = 0.05
        @Setting("units of a hidden layer (paper: 256)", 4...1024) var width = 64
        @Setting("held-out episodes, with --env", 2...10_000) var episodes = 30
        @Setting("steps after which an episode is cut off, with --env", 1...100_000) var maximumSteps = 1000
    }

    /// A learner: A2PR, or one that lacks some of its parts.
    enum Method: String, Sendable {
        case a2pr
        /// The anchor is the logged action if its advantage is not negative.
        case withoutVAE = "without VAE"
        /// The anchor is the logged action (arXiv:2106.06860).
        case td3BC = "TD3+BC"
        /// There is no anchor.
        case td3 = "TD3"
        /// There is no critic.
        case cloning = "behaviour cloning"
    }

    let settings: Settings

    func fit(_ input: FitInput) async throws -> Fit {
        let table = try TransitionTable(input, readsRewards: true), log = table.training
        var environment = input.environment.map { CheckedEnvironment($0, maximumSteps: settings.maximumSteps, width: log.inputs.count) }
        var allowed = log.actions
        if let actions = environment?.actions {
            guard case .continuous(let range) = actions, range.count == log.actions.count else {
                throw NumberError(
                    "the environment does not take the \(log.actions.count) continuous actions of \(input.table.name); "
                        + "name the logged environment, or leave --env out")
            }
            allowed = range
            _ = try await environment?.reset(input.seed("check"), isHeldOut: false)
        }
        let methods = [Method.a2pr, .td3BC, .cloning]
        let policies = try methods.map { method in
            input.notify("training \(method.rawValue) for \(settings.updates) updates")
            return try train(method, on: log, key: input.seed("training"))
        }
        var contestants: [Fit.Contestant] = [], paths = [(name: "log", paths: table.heldOut.map(\.visited))]
        for (method, policy) in zip(methods, policies) {
            input.notify("measuring \(method.rawValue)")
            let played = try await environment?.play(settings.episodes, key: input.seed("held out")) { observation in
                allowed.restored(allowed.standardized(policy.act(on: [observation])[0]).map { min(max($0, -1), 1) })
            }
            if let played { paths.insert((method.rawValue, played.map(\.visited)), at: 1) }
            let values =
                try played?.returns
                ?? FittedQEvaluation(updates: settings.updates, width: settings.width, discount: settings.discount)
                .values(of: policy, from: table.heldOut.map { $0[0].observation }, log: log, key: input.seed("evaluation"))
            contestants.append(Fit.Contestant(method.rawValue, values))
        }
        let isPlayed = environment != nil
        return Fit(
            model: policies[0],
            measure: Fit.Measure(isPlayed ? "return" : "estimated discounted return", isHigherBetter: true, isEstimate: !isPlayed),
            cases: isPlayed ? "held-out episodes" : "starts of held-out episodes", contestants: contestants,
            notes: notes(isPlayed: isPlayed) + table.notes,
            pictures: [NumberPicture("Paths of held-out episodes", columns: log.inputs.names, paths: paths)])
    }

    /// Trains a controller on a log; equal keys give all methods the same first weights and batches.
    func train(_ method: Method, on log: TransitionLog, key: SeedTree) throws -> Controller {
        let (observed, acted, width, rate) = (log.inputs.count, log.actions.count, settings.width, settings.learningRate)
        let shape = Perceptron("actor", [observed, width, width, acted], output: .tanh), actor = TrackedNetwork([shape], key: key)
        let critics = TwinCritics(inputs: observed + acted, width: width, key: key)
        let value = TrackedNetwork([Perceptron("value", [observed, width, width, 1])], key: key)
        let vae = Autoencoder(observed: observed, acted: acted, width: width, key: key)
        var (sampler, noise) = (key("batches").generator, key("noise").generator)
        for update in 1...settings.updates {
            let batch = TransitionBatch(settings.batchSize, of: log.steps, using: &sampler), states = batch.observations
            if method == .cloning {
                try actor.step(rate: rate) { $0.meanSquaredError(actor.online("actor", states, on: $0), batch.actions) }
                continue
            }
            let smoothed = actor.target.outputs("actor", batch.next).values.map {
                min(max($0 + min(max(0.2 * Float(noise.normal()), -0.5), 0.5), -1), 1)
            }
            let nextActions = Tensor(smoothed, shape: batch.actions.shape)
            let targets = batch.targets(nextValues: critics.least(batch.next, nextActions, ofTarget: true), discount: settings.discount)
            try critics.learn(states, batch.actions, targets: targets, rate: rate)
            var (baselines, logged) = ([Float](), [Float]())
            if method == .a2pr || method == .withoutVAE {
                let own = batch.targets(nextValues: critics.least(batch.next, nextActions, ofTarget: false), discount: settings.discount)
                try value.step(rate: rate) { tape in
                    let v = value.online("value", states, on: tape)
                    baselines = v.values
                    return tape.meanSquaredError(v, Tensor(column: zip(targets, own).map { min($0, $1) }))
                }
                logged = zip(critics.first(states, batch.actions).values, baselines).map { $0 - $1 }
            }
            if method == .a2pr { try vae.learn(batch, weights: logged.map { $0 > 0 ? 1 : 0 }, rate: rate, using: &noise) }
            guard update % 2 == 0 else { continue }
            try actor.step(rate: rate) { tape in
                let actions = actor.online("actor", states, on: tape), q = critics.first(states, actions, on: tape)
                let lambda = settings.alpha / max(q.values.reduce(0) { $0 + abs($1) } / Float(q.count), 1e-6)
                var (anchors, weights) = (batch.actions, batch.rewards.map { _ in Float(method == .td3BC ? 1 : 0) })
                if method == .withoutVAE { weights = logged.map { $0 >= 0 ? settings.anchorWeight : 0 } }
                if method == .a2pr {
                    let proposals = vae.reconstruct(states, actions.detached, on: Tape(recording: false), using: &noise).actions
                    let proposed = zip(critics.first(states, proposals).values, baselines).map { $0 - $1 }
                    let chosen = Self.anchors(logged: (batch.actions.rowValues, logged), proposed: (proposals.rowValues, proposed))
                    (anchors, weights) = (Tensor(rows: chosen.map(\.action)), chosen.map { $0.isUsed ? settings.anchorWeight : 0 })
                }
                return tape.add(tape.scale(tape.mean(q), by: -lambda), tape.rowWeightedError(actions, anchors, weights: weights))
            }
            actor.track(rate: settings.targetRate)
            critics.networks.track(rate: settings.targetRate)
        }
        return Controller(inputs: log.inputs, actions: .continuous(range: log.actions), perceptrons: [shape], of: actor.online, key: key)
    }

    /// For each row the action with the greater advantage, which is used unless that advantage is negative.
    static func anchors(
        logged: (actions: [[Float]], advantages: [Float]), proposed: (actions: [[Float]], advantages: [Float])
    ) -> [(action: [Float], isUsed: Bool)] {
        logged.actions.indices.map { row in
            let better = proposed.advantages[row] >= logged.advantages[row] ? proposed : logged
            return (better.actions[row], better.advantages[row] >= 0)
        }
    }

    private func notes(isPlayed: Bool) -> [String] {
        [
            isPlayed
                ? "The policies play new episodes of at most \(settings.maximumSteps) steps in the environment, which training never uses."
                : "The figures are estimates; no policy was run. For each policy a new critic learns its value from the training rows "
                    + "(fitted Q evaluation, discount \(settings.discount)). It can be far off if the policy leaves the logged states or "
                    + "actions, and intervals leave that error out. Add --env to measure real returns.",
            "Each learner was trained once, for \(settings.updates) updates; intervals leave out the variation between trainings.",
            "A2PR and TD3+BC both have alpha = \(settings.alpha), untuned for this log; an expert's log may need a smaller one.",
            "Actions stay within the range of the logged ones. An episode that a time limit ended needs the flag 'truncated'.",
        ]
    }

    /// A conditional VAE of actions, with two latent numbers for each number of an action.
    private struct Autoencoder {
        private let networks: TrackedNetwork

        init(observed: Int, acted: Int, width: Int, key: SeedTree) {
            networks = TrackedNetwork(
                [
                    Perceptron("encoder", [observed + acted, width], output: .relu), Perceptron("mean", [width, 2 * acted]),
                    Perceptron("spread", [width, 2 * acted], output: .tanh),
                    Perceptron("decoder", [observed + 2 * acted, width, width, acted], output: .tanh),
                ], key: key)
        }

        /// The decoded actions, and the mean KL divergence of the latents from the standard normal distribution.
        func reconstruct(
            _ states: Tensor, _ actions: Tensor, on tape: Tape, using generator: inout KeyedGenerator
        ) -> (actions: Tensor, divergence: Tensor) {
            let network = networks.online, hidden = network("encoder", tape.concatColumns([states, actions]), on: tape)
            let mean = network("mean", hidden, on: tape), logDeviation = tape.scale(network("spread", hidden, on: tape), by: 4)
            let deviation = tape.exp(logDeviation)
            let latent = tape.add(mean, tape.multiply(deviation, Tensor(generator.normals(mean.count), shape: mean.shape)))
            let moments = tape.scale(tape.shift(tape.add(tape.square(mean), tape.square(deviation)), by: -1), by: 0.5)
            return (network("decoder", tape.concatColumns([states, latent]), on: tape), tape.mean(tape.subtract(moments, logDeviation)))
        }

        func learn(_ batch: TransitionBatch, weights: [Float], rate: Float, using generator: inout KeyedGenerator) throws {
            try networks.step(rate: rate) { tape in
                let (actions, divergence) = reconstruct(batch.observations, batch.actions, on: tape, using: &generator)
                return tape.add(tape.rowWeightedError(actions, batch.actions, weights: weights), tape.scale(divergence, by: 0.5))
            }
        }
    }
}

/// Offline learners on logs of a maze in which nine of ten episodes are random.
struct A2PRStudy: NumberSystem {
    static let folder = "Control"
    static let summary = "learn a controller from poor logs by staying near their good actions only"
    static let ownUse = OwnUse(
        [.init("fit a2pr --rows transitions.jsonl --output DIR", "learn a controller from your logs")],
        files: "transitions.jsonl has a row for each step, with observation, action, reward, next_observation and done.")

    var subject: String? { "small networks on logs of a simulated maze" }

    var card: StudyCard {
        StudyCard(
            slug: "a2pr", title: "A2PR", arxiv: "2405.19909",
            claim: [
                .clause(
                    "On logs of mixed quality, staying near actions of high advantage gives a better policy than staying near all.",
                    by: "beats TD3+BC", "beats cloning"),
                .clause("The actions that a VAE proposes add to the logged ones.", by: "the VAE matters"),
                .clause("The constraint still protects against actions that the log does not support.", by: "the anchor matters"),
                .beyondMiniature("It is the state of the art on D4RL.", because: "that benchmark and its other methods are not run"),
            ],
            planned: ["On logs that are 90 % random, A2PR has a higher return than behaviour cloning and TD3+BC."],
            units: ["score": .share], quantity: StudyQuantity("score", title: "share of the 40 allowed steps that is left at the goal"),
            curves: [],
            notes: [
                "Not shown: robots, D4RL, actions of many dimensions, or the paper's bounds. Reconstructed: nothing; the losses follow the "
                    + "authors' code, except that no gradient flows through the anchor.",
                "The log has 90 episodes of random actions and 10 of an expert in four rooms. Random actions cover the two dimensions "
                    + "well, so a learner without any constraint risks less than on a robot.",
                "Networks have 64 units a layer, and learn for 3,000 updates with faster target networks than the paper's.",
            ], seeds: 7,
            baselineTuning:
                "A2PR, its form without VAE and TD3+BC each tried α = 2.5, 10 and 40 on two pilot seeds, and follow their best. "
                + "For TD3+BC that is the greatest, which leaves little of its constraint. Nothing else was tuned."
        ).comparing("a2pr", with: "cloning", "td3", "td3+bc")
    }

    var criteria: [StudyCriterion] {
        [
            .exceeds("beats TD3+BC", "a2pr", over: "td3+bc", on: "score", weight: .core),
            .exceeds("beats cloning", "a2pr", over: "cloning", on: "score", weight: .required),
            .exceeds("the VAE matters", "a2pr", over: "without vae", on: "score", weight: .required),
            .exceeds("the anchor matters", "a2pr", over: "td3", on: "score", weight: .required),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        let shared = A2PR.Settings().with {
            ($0.updates, $0.episodes) = scale.pick((3000, 100), quick: (6, 2))
            ($0.maximumSteps, $0.discount) = (40, 0.95)
        }
        return [
            try Self.arm("cloning", "imitates all logged actions", .cloning, shared),
            try Self.arm("td3", "maximises the value without a constraint", .td3, shared),
            try Self.arm("td3+bc", "stays near all logged actions", .td3BC, shared),
            try Self.arm("without vae", "stays near logged actions of positive advantage", .withoutVAE, shared.with { $0.alpha = 2.5 }),
            try Self.arm("a2pr", "stays near the better of the logged and the proposed action", .a2pr, shared),
        ]
    }

    static func arm(_ name: String, _ summary: String, _ method: A2PR.Method, _ settings: A2PR.Settings) throws -> StudyArm {
        let (arena, goal, random, expert) = (Arena.fourRooms, [Float(6.5), 6.5], 90, 10)
        let world = ["maze": "four rooms", "goal": "\(goal)", "random episodes": "\(random)", "expert episodes": "\(expert)"]
        return .computed(name, summary, settings: try settings.numbers(with: world)) { key in
            var environment = CheckedEnvironment(ArenaErrand(arena, goal: goal, form: .continuous), maximumSteps: settings.maximumSteps)
            var generator = key("random actions").generator
            let distances = arena.distances(to: goal)
            var logged = try await environment.play(random, key: key("random"), isHeldOut: false) { _ in
                (0..<2).map { _ in Float(2 * generator.uniform() - 1) }
            }
            logged += try await environment.play(expert, key: key("expert"), isHeldOut: false) {
                arena.expertAction(at: $0, goal: goal, distances: distances)
            }
            let log = TransitionLog(logged, observationNames: ["x", "y"], actionNames: ["dx", "dy"])
            let policy = try A2PR(settings: settings).train(method, on: log, key: key("training"))
            let episodes = try await environment.play(settings.episodes, key: key("held out")) { policy.act(on: [$0])[0] }
            var measurements = Measurements()
            measurements["score"] = ArenaErrand.score(episodes, maximumSteps: settings.maximumSteps)
            measurements.rest(onProblems: episodes.count)
            return measurements
        }
    }
}
