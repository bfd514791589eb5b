import Autodidact
import Foundation
import Networks
import Randomness
import Systems
import Tensors

/// Foundation policies with Hilbert representations (arXiv:2402.15567): reaching any goal after training on logs without rewards.
///
/// 1. V(s, g) = −‖φ(s) − φ(g)‖ learns an upper expectile of −1 + γ V′(s′, g), so that distance counts the fewest steps.
/// 2. π(a | s, z) learns by implicit Q-learning to earn ⟨φ(s′) − φ(s), z⟩ for random unit vectors z.
/// 3. To reach g, it is given the direction of φ(g) − φ(s).
struct HILP: Fitter {
    static let slug = "hilp"
    static let sources: Set<FitSource> = [.rows]
    static let roles = [
        TransitionTable.observation, TransitionTable.action, TransitionTable.next, TransitionTable.done, TransitionTable.truncated,
        TransitionTable.episode,
    ]

    struct Settings: SettingsGroup {
        @Setting("updates of the embedding, and then of the policy (paper: up to 1,000,000)", 1...10_000_000) var updates = 8000
        @Setting("transitions in an update (paper: 1,024)", 1...4096) var batchSize = 128
        @Setting("dimensions of the embedding (paper: 32)", 2...256) var dimensions = 8
        @Setting("expectile of the distances; nearer to 1 counts shorter ways (paper: 0.95)", 0.5...0.999) var expectile: Float = 0.95
        @Setting("discount of the distances (paper: 0.99)", 0.5...0.999) var discount: Float = 0.99
        @Setting("discount of the policy's rewards (paper: 0.99)", 0...0.999) var policyDiscount: Float = 0.9
        @Setting("inverse temperature of the advantage weights (paper: 10)", 0...100) var beta: Float = 3
        @Setting("first learning rate, which falls linearly to 0 (paper: 3e-4)", 1e-6...0.1) var learningRate: Float = 3e-3
        @Setting("step of the target networks' moving average (paper: 0.005)", 1e-4...1) var targetRate: Float = 0.1
        @Setting("units of a hidden layer (paper: 512)", 4...1024) var width = 64

        /// The learning rate of an update, counted from 0.
        func rate(at update: Int) -> Float { learningRate * (1 - Float(update) / Float(updates)) }
    }

    let settings: Settings

    func fit(_ input: FitInput) async throws -> Fit {
        let table = try TransitionTable(input, readsRewards: false), log = table.training
        let episodes = table.heldOut.filter { $0.count >= 4 }, paths = episodes.map { $0.visited.map(log.inputs.standardized) }
        guard paths.count >= 2 else {
            throw NumberError(
                "\(input.table.name) has too few episodes of 4 steps or more to hold out two; keep the rows of each episode together and "
                    + "in order, or add episodes")
        }
        let model = try train(on: log, key: input.seed, notify: input.notify), horizon = Int((1 / (1 - settings.discount)).rounded())
        var generator = input.seed("pairs").generator, own: [Double] = [], plain: [Double] = []
        for path in paths {
            let gaps = generator.indices(200, below: min(path.count - 1, horizon)).map { $0 + 1 }
            let firsts = gaps.map { generator.index(below: path.count - $0) }
            let starts = firsts.map { path[$0] }, goals = zip(firsts, gaps).map { path[$0 + $1] }
            // A constant estimate has no correlation.
            func correlation(_ estimates: [Float]) -> Double { spearmanCorrelation(estimates.map(Double.init), gaps.map(Double.init)) ?? 0 }
            own.append(correlation(model.steps(from: starts, to: goals)))
            plain.append(correlation(zip(starts, goals).map(distance)))
        }
        return Fit(
            model: model, measure: Fit.Measure("rank correlation with the logged steps", isHigherBetter: true), cases: "held-out episodes",
            contestants: [Fit.Contestant("hilp", own), Fit.Contestant("Euclidean distance", plain)],
            notes: [
                "In each held-out episode of 4 steps or more, 200 pairs of observations up to \(horizon) steps apart are ranked by the "
                    + "estimated steps, and by the distance of the standardised observations.",
                "The model estimates the fewest steps, and logs take detours: on aimless logs even exact estimates correlate weakly.",
                "The figure does not test the actions; no goal was pursued. " + agreement(of: model, with: Array(episodes.joined())),
            ] + table.notes,
            pictures: [
                NumberPicture("Paths of held-out episodes", columns: log.inputs.names, paths: [("log", episodes.map(\.visited))]),
                NumberPicture(
                    "The same paths in two dimensions of the embedding", columns: ["dimension 1", "dimension 2"],
                    paths: [("log", paths.prefix(5).map(model.embedded))]),
            ])
    }

    /// Trains the embedding, and then the policy.
    func train(on log: TransitionLog, key: SeedTree, notify: (String) -> Void = { _ in }) throws -> HilbertPolicy {
        notify("training the embedding for \(settings.updates) updates")
        let embedding = try embedding(of: log, key: key("embedding"))
        notify("training the policy for \(settings.updates) updates")
        let policy = try skills(on: log, key: key("policy")) { embedding.predict("phi", $0).map { $0.map { HilbertPolicy.gain * $0 } } }
        return HilbertPolicy(inputs: log.inputs, actions: log.actions, discount: settings.discount, embedding: embedding, policy: policy)
    }

    /// A policy `actor` that moves along directions in the space of an embedding.
    func skills(on log: TransitionLog, key: SeedTree, embedded: ([[Float]]) -> [[Float]]) throws -> Network {
        let moves = log.steps.map { step in
            let ends = embedded([step.observation, step.next])
            return zip(ends[0], ends[1]).map { $1 - $0 }
        }
        let origin = moves[0].map { _ in Float(0) }
        // Rewards are in units of the mean move, so that β means the same in every embedding.
        let unit = max(Float(moves.reduce(0) { $0 + Double(distance($1, origin)) } / Double(moves.count)), 1e-6)
        let learner = ConditionedIQL(inputs: log.inputs.count + origin.count, actions: log.actions.count, width: settings.width, key: key)
        var generator = key("batches").generator
        for update in 0..<settings.updates {
            let rows = generator.indices(settings.batchSize, below: log.steps.count)
            let directions = rows.map { _ in HilbertPolicy.direction(from: origin, to: generator.normals(origin.count)) }
            var batch = TransitionBatch(rows.map { log.steps[$0] })
            batch.rewards = zip(rows, directions).map { zip(moves[$0], $1).reduce(0) { $0 + $1.0 * $1.1 } / unit }
            try learner.update(
                batch, conditions: Tensor(rows: directions), discount: settings.policyDiscount, beta: settings.beta,
                rate: settings.rate(at: update), targetRate: settings.targetRate)
        }
        return learner.actor.online
    }

    /// A goal for a step: with this chance a later observation of its episode, at a geometric distance, else any observation.
    func goal(for row: Int, in log: TransitionLog, futureShare: Double = 0.625, using generator: inout KeyedGenerator) -> [Float] {
        guard generator.uniform() < futureShare else { return log.steps[generator.index(below: log.steps.count)].next }
        let offset = Int(log1p(-generator.uniform()) / log1p(Double(settings.discount) - 1))
        return log.steps[min(row + offset, log.ends[row])].next
    }

    private func embedding(of log: TransitionLog, key: SeedTree) throws -> Network {
        let shapes = ["phi", "twin"].map { Perceptron($0, [log.inputs.count, settings.width, settings.width, settings.dimensions]) }
        let networks = TrackedNetwork(shapes, key: key)
        func value(_ state: Tensor, _ goal: Tensor, on tape: Tape) -> Tensor {
            let squares = tape.shift(tape.sumOverLast(tape.square(tape.subtract(state, goal))), by: 1e-6)
            return tape.reshape(tape.scale(tape.exp(tape.scale(tape.log(squares), by: 0.5)), by: -HilbertPolicy.gain), to: [state.rows, 1])
        }
        var generator = key("batches").generator
        for update in 0..<settings.updates {
            let rows = generator.indices(settings.batchSize, below: log.steps.count), batch = TransitionBatch(rows.map { log.steps[$0] })
            let goals = Tensor(rows: rows.map { goal(for: $0, in: log, using: &generator) }), plain = Tape(recording: false)
            let twins = shapes.map { shape in
                let (state, next) = (
                    networks.target(shape.name, batch.observations, on: plain), networks.target(shape.name, batch.next, on: plain)
                )
                let goal = networks.target(shape.name, goals, on: plain)
                return (
                    now: value(state, goal, on: plain).values, q: value(next, goal, on: plain).values.map { settings.discount * $0 - 1 }
                )
            }
            let advantages = rows.indices.map { min(twins[0].q[$0], twins[1].q[$0]) - (twins[0].now[$0] + twins[1].now[$0]) / 2 }
            try networks.step(rate: settings.rate(at: update)) { tape in
                let losses = zip(shapes.map(\.name), twins).map { name, twin in
                    let v = value(networks.online(name, batch.observations, on: tape), networks.online(name, goals, on: tape), on: tape)
                    return tape.expectileLoss(v, targets: twin.q, advantages: advantages, expectile: settings.expectile)
                }
                return tape.add(losses[0], losses[1])
            }
            networks.track(rate: settings.targetRate)
        }
        let kept = Network([shapes[0]], key: key)
        kept.assign(from: networks.online)
        return kept
    }

    private func agreement(of model: HilbertPolicy, with steps: [LoggedTransition]) -> String {
        let states = steps.map { model.inputs.standardized($0.observation) }, goals = steps.map { model.inputs.standardized($0.next) }
        let chosen = model.act(from: states, to: goals).joined(), logged = steps.flatMap { model.actions.standardized($0.action) }
        guard let correlation = spearmanCorrelation(chosen.map(Double.init), logged.map(Double.init)) else {
            return "The logged or the chosen actions are constant."
        }
        return "With the next held-out observation as its goal, the policy's actions have a rank correlation of "
            + "\(String(format: "%.2f", correlation)) with the logged ones."
    }
}

/// Goals in a maze after training on random walks, against learners that are made for goals.
struct HILPStudy: NumberSystem {
    static let folder = "Control"
    static let summary = "learn from logs without rewards to reach goals that are given later"
    static let ownUse = OwnUse(
        [.init("fit hilp --rows transitions.jsonl --output DIR", "learn steps and actions towards any goal from your logs")],
        files: "transitions.jsonl has a row for each step, in order, with observation, action and next_observation.")

    /// A learner of the study.
    enum Method: Sendable { case hilp, rawDirections, goalIQL, goalCloning }

    var subject: String? { "small networks on random walks in a simulated maze" }

    var card: StudyCard {
        StudyCard(
            slug: "hilp", title: "HILP", arxiv: "2402.15567",
            claim: [
                .clause(
                    "An embedding learned from logs without rewards keeps the temporal distances of states.",
                    by: "distance counts steps", "better than coordinates"),
                .clause(
                    "A policy that moves along its directions reaches goals without further training.",
                    by: "beats goal cloning", "the embedding matters"),
                .clause("It does as well as a method that is made for goals.", by: "holds up against goal IQL"),
                .untested("It also maximises rewards that are given later.", because: "only goals are given"),
            ],
            planned: ["In mazes, HILP reaches more goals than goal-conditioned cloning, and its distances correlate with the true ones."],
            departures: ["There is one maze."],
            units: ["reached": .share, "correlation": .number(smallestEffect: 0.02)],
            quantity: StudyQuantity("reached", title: "goals reached within 40 steps"), curves: [],
            notes: [
                "Not shown: robots, images, rewards as prompts, or planning with midpoints. Reconstructed: nothing.",
                "The log has 200 random walks of 100 steps in a U-shaped maze. Starts and goals are uniform. The correlation is that of "
                    + "ranks, with the fewest moves between the squares of start and goal.",
                "The embedding has 8 dimensions and no layer normalisation. The policy is deterministic, its discount is 0.9, and its "
                    + "rewards are in units of the mean move.",
                "The learners made for goals get as many updates as the embedding and the policy of HILP together.",
            ], seeds: 6, draw: 1, pilot: StudyPilot(.partly, shows: 0.036),
            baselineTuning:
                "On one pilot seed, HILP, goal IQL and raw directions tried β = 3 and 10; HILP and both learners for goals tried "
                + "the learning rates 1e-3 and 3e-3. Goal IQL also tried the discount 0.9, and cloning 0.9 and 0.8, which draw nearer "
                + "goals. Each follows its best."
        ).comparing("hilp", with: "goal cloning", "goal iql").addingSeeds(upTo: 12)
    }

    var criteria: [StudyCriterion] {
        [
            .exceeds("beats goal cloning", "hilp", over: "goal cloning", on: "reached", weight: .core),
            .isPositive("distance counts steps", "hilp", on: "correlation", above: 0.9, weight: .required),
            .exceeds("better than coordinates", "hilp", over: "raw directions", on: "correlation", weight: .required),
            .exceeds("the embedding matters", "hilp", over: "raw directions", on: "reached", weight: .required),
            .holdsUp("holds up against goal IQL", "hilp", against: "goal iql", on: "reached", within: 0.05, weight: .required),
        ]
    }

    func arms(_ scale: StudyScale) throws -> [StudyArm] {
        let shared = HILP.Settings().with { $0.updates = scale.pick(2500, quick: 4) }, longer = shared.with { $0.updates *= 2 }
        let cloning = longer.with { ($0.beta, $0.discount) = (0, 0.9) }
        return [
            try Self.arm("goal cloning", "imitates the actions that led to a goal", .goalCloning, cloning, scale),
            try Self.arm(
                "goal iql", "implicit Q-learning with a cost for each step to a goal", .goalIQL, longer.with { $0.discount = 0.9 }, scale),
            try Self.arm("raw directions", "the policy of HILP with coordinates as the embedding", .rawDirections, shared, scale),
            try Self.arm("hilp", "moves along directions of the learned embedding", .hilp, shared.with { $0.beta = 10 }, scale),
        ]
    }

    static func arm(_ name: String, _ summary: String, _ method: Method, _ settings: HILP.Settings, _ scale: StudyScale) throws -> StudyArm
    {
        let (arena, length, limit) = (Arena.uMaze, 100, 40), (walks, trials) = scale.pick((200, 200), quick: (2, 5))
        let world = ["maze": "U", "walks": "\(walks)", "length": "\(length)", "goals": "\(trials)", "maximumSteps": "\(limit)"]
        return .computed(name, summary, settings: try settings.numbers(with: world)) { key in
            let log = randomWalks(walks, length: length, in: arena, key: key("log"))
            let (act, estimate) = try train(method, HILP(settings: settings), on: log, key: key("training"))
            var generator = key("held out").generator
            let starts = (0..<trials).map { _ in arena.randomPoint(using: &generator) }
            let goals = starts.map { _ in arena.randomPoint(using: &generator) }, wanted = goals.map(log.inputs.standardized)
            var positions = starts, reached: Set<Int> = []
            for _ in 0..<limit {
                let actions = act(positions.map(log.inputs.standardized), wanted).map(log.actions.restored)
                positions = zip(positions, actions).map(arena.moved)
                reached.formUnion(goals.indices.filter { distance(positions[$0], goals[$0]) < ArenaErrand.reach })
            }
            var measurements = Measurements()
            measurements["reached"] = Double(reached.count) / Double(trials)
            if let estimates = estimate?(starts.map(log.inputs.standardized), wanted) {
                let moves = zip(starts, goals).compactMap { arena.distances(to: $1)[arena.square(of: $0)].map(Double.init) }
                measurements["correlation"] = spearmanCorrelation(estimates.map(Double.init), moves) ?? 0
            }
            measurements.rest(onProblems: trials)
            return measurements
        }
    }

    private typealias ForGoals<Value> = (_ states: [[Float]], _ goals: [[Float]]) -> [Value]

    private static func train(
        _ method: Method, _ hilp: HILP, on log: TransitionLog, key: SeedTree
    ) throws -> (act: ForGoals<[Float]>, distance: ForGoals<Float>?) {
        switch method {
        case .hilp:
            let model = try hilp.train(on: log, key: key)
            return (model.act, model.steps)
        case .rawDirections:
            let policy = try hilp.skills(on: log, key: key) { $0 }
            let act: ForGoals<[Float]> = { policy.predict("actor", zip($0, $1).map { $0 + HilbertPolicy.direction(from: $0, to: $1) }) }
            return (act, { zip($0, $1).map(distance) })
        case .goalIQL, .goalCloning:
            let settings = hilp.settings, learner = ConditionedIQL(inputs: 4, actions: 2, width: settings.width, key: key)
            var generator = key("batches").generator
            for update in 0..<settings.updates {
                let rows = generator.indices(settings.batchSize, below: log.steps.count)
                let goals = rows.map { hilp.goal(for: $0, in: log, futureShare: method == .goalIQL ? 0.625 : 1, using: &generator) }
                var batch = TransitionBatch(rows.map { log.steps[$0] })
                batch.rewards = rows.map { _ in -1 }
                batch.continues = zip(rows, goals).map {
                    distance(log.inputs.restored(log.steps[$0].next), log.inputs.restored($1)) < ArenaErrand.reach ? 0 : 1
                }
                try learner.update(
                    batch, conditions: Tensor(rows: goals), discount: settings.discount, beta: settings.beta,
                    rate: settings.rate(at: update), targetRate: settings.targetRate)
            }
            return ({ learner.actor.online.predict("actor", zip($0, $1).map { $0 + $1 }) }, nil)
        }
    }

    private static func randomWalks(_ count: Int, length: Int, in arena: Arena, key: SeedTree) -> TransitionLog {
        var generator = key.generator
        let episodes = (0..<count).map { _ in
            var position = arena.randomPoint(using: &generator)
            return (0..<length).map { _ in
                let action = (0..<2).map { _ in Float(2 * generator.uniform() - 1) }, next = arena.moved(position, by: action)
                defer { position = next }
                return LoggedTransition(observation: position, action: action, reward: 0, next: next, isTerminal: false)
            }
        }
        return TransitionLog(episodes, observationNames: ["x", "y"], actionNames: ["dx", "dy"])
    }
}
