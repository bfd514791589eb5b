import Autodidact
import Networks
import Randomness
import Systems
import Tensors

/// A classifier whose learning rate η is excited or inhibited by the rows that it decides to take in (arXiv:2205.08645).
///
/// The upper half of the classes raise η by δ, and the others lower it. For the first row of each batch the learner predicts the class,
/// and with it the effect. It simulates its next update with and without that effect, and takes the row in if the effect raises its
/// accuracy on the most recent rows. Then the effect of the true class applies, so a wrong prediction can move η the wrong way.
///
/// This is the rule of the authors' code, in which the simulated update holds only that row's share of the batch's gradient. One departure:
/// recent rows keep the labels with which they arrived, because a learner cannot know of a swap.
struct Homeostatic: Fitter {
    static let slug = "homeostatic"
    static let sources: Set<FitSource> = [.rows]
    static let roles: [ColumnRole] = [.target, .features]

    struct Settings: SettingsGroup {
        @Setting("rows in an update, and between decisions (paper: 10)", 1...4096) var batch = 10
        @Setting("recent rows on which a decision is simulated (paper: 20)", 1...4096) var memory = 20
        @Setting("change of the learning rate by one row, as a share of the initial rate (paper: 0.1)", 0.001...1) var effect: Float = 0.1
        @Setting("initial learning rates that each contestant tries (paper: 0.001)", each: 1e-6...10)
        var learningRates: [Float] = [0.01, 0.02, 0.05, 0.1, 0.2, 0.5]
        @Setting("units of each of the two hidden layers", 2...1024) var width = 32
        @Setting("share of the stream, at its end, on which accuracy is reported", 0.2...0.8) var heldOut = 0.5

        func validateTogether() throws(SettingsError) {
            try CountLimits.check(learningRates.count, key: "learningRates", from: 1, upTo: 20)
        }
    }

    /// The rule by which the learning rate changes.
    enum Regulation: Sendable, Hashable {
        case constant, homeostatic
        /// A coin decides whether a row is taken in.
        case random
        /// The rates of another pass, one for each batch.
        case yoked([Float])
    }

    /// The record of a pass over a stream.
    struct Pass {
        let network: Network
        /// The class of each row, as predicted before the row was learned.
        var predictions: [Int] = []
        /// The learning rate of each batch.
        var rates: [Float] = []
    }

    let settings: Settings

    /// The learning rate after a row of that class was taken in.
    func rate(_ rate: Float, after label: Int, of classes: Int, initial: Float) -> Float {
        max(1e-8, rate + (label >= classes / 2 ? 1 : -1) * settings.effect * initial)
    }

    /// Predicts each batch of a stream and then learns it; equal keys give equal initial weights.
    func run(on stream: ClassStream, _ regulation: Regulation, rate initial: Float, key: SeedTree) throws -> Pass {
        let network = StreamClassifier.network(for: stream, width: settings.width, key: key("weights")), learner = Learner(network)
        var (pass, current, coin) = (Pass(network: network), initial, key("coin").generator)
        for batch in stream.batches(of: settings.batch) {
            try Task.checkCancellation()
            let (rows, first) = (stream[batch], batch.lowerBound)
            learner.accumulate { tape in
                let logits = StreamClassifier.logits(of: rows.rows, by: network, on: tape)
                pass.predictions += logits.rowValues.map(\.argmax)
                return tape.crossEntropy(logits, rows.labels)
            }
            let (weights, gradient) = (network.values, learner.takeGradient())
            func update(at rate: Float, by gradient: [Float]) { network.values = weights.indices.map { weights[$0] - rate * gradient[$0] } }
            func rate(after label: Int) -> Float { self.rate(current, after: label, of: stream.classes, initial: initial) }
            switch regulation {
            case .constant: break
            case .yoked(let rates): current = rates[pass.rates.count]
            case .random: if coin.uniform() < 0.5 { current = rate(after: stream.labels[first]) }
            case .homeostatic:
                guard first >= settings.memory else { break }
                let recent = stream[first - settings.memory..<first]
                learner.accumulate { $0.crossEntropy(StreamClassifier.logits(of: [rows.rows[0]], by: network, on: $0), [rows.labels[0]]) }
                let own = learner.takeGradient()
                let accuracies = [current, rate(after: pass.predictions[first])].map { rate in
                    update(at: rate / Float(settings.batch), by: own)
                    return recent.accuracy(of: StreamClassifier.classes(of: recent.rows, by: network))
                }
                if accuracies[1] > accuracies[0] { current = rate(after: stream.labels[first]) }
            }
            update(at: current, by: gradient)
            pass.rates.append(current)
        }
        return pass
    }

    func fit(_ input: FitInput) async throws -> Fit {
        let table = try ClassTable(input, leastRows: 100), count = table.stream.count
        let start = count - Int(settings.heldOut * Double(count)), later = count - start
        let blockCount = min(20, later / max(10, settings.batch))
        guard blockCount >= 5, settings.memory + settings.batch <= start else {
            throw NumberError(
                "\(input.table.name) has \(start) earlier and \(later) later rows, but needs \(settings.memory + settings.batch) and "
                    + "\(5 * max(10, settings.batch)); add rows, or change batch, memory or heldOut")
        }
        let (scales, stream) = table.standardized(by: 0..<start), (earlier, key) = (stream[0..<start], input.seed("training"))
        let results = try [("homeostat", Regulation.homeostatic), ("best constant rate", .constant)].map { name, regulation in
            input.notify("\(name): \(settings.learningRates.count) learning rates on the first \(start) rows, then the best on all rows")
            let sweep = try LearningRateSweep<Pass>(name, rates: settings.learningRates) { rate in
                let pass = try run(on: earlier, regulation, rate: rate, key: key)
                // The first rows would favour the rate that learns fastest from nothing.
                return pass.network.hasDivergedOnStream ? nil : (pass, earlier.accuracy(of: pass.predictions, in: start / 2..<start))
            }
            let pass = try run(on: stream, regulation, rate: sweep.rate, key: key)
            if pass.network.hasDivergedOnStream {
                throw NumberError("training of '\(name)' diverged from the learning rate \(sweep.rate); set lower learningRates")
            }
            return (name: name, choice: sweep.summary, pass: pass)
        }
        // Labels become known after their batch, for this baseline as for the networks.
        let lastLabels = (0..<count).map { stream.labels[max(0, $0 - $0 % settings.batch - 1)] }
        let blocks = (0..<blockCount).map { start + later * $0 / blockCount..<start + later * ($0 + 1) / blockCount }
        let contestants = (results.map { ($0.name, $0.pass.predictions) } + [("last known label", lastLabels)]).map { name, predictions in
            Fit.Contestant(name, blocks.map { stream.accuracy(of: predictions, in: $0) })
        }
        let (rates, known) = (results[0].pass.rates, Set(table.stream.rows[..<start]))
        var notes = [
            "Each row was predicted before it was learned. The last \(later) rows were scored in \(blockCount) consecutive blocks; "
                + "neighbouring blocks are not fully independent, so the intervals may be too narrow.",
            "Scales and initial learning rates were chosen on the first \(start) rows: \(results.map(\.choice).joined(separator: "; ")).",
            "The homeostat changed its rate in \(zip(rates, rates.dropFirst()).count { $0 != $1 }) of \(rates.count) updates. "
                + "The saved model is its state after the last row.",
        ]
        let repeated = table.stream.rows[start...].count(where: known.contains)
        if repeated > 0 { notes.append("\(repeated) of the scored rows repeat the features of one of the first \(start) rows.") }
        return Fit(
            model: StreamClassifier(inputs: scales, target: table.target, classes: table.classNames, network: results[0].pass.network),
            measure: .accuracy, cases: "blocks of later rows", contestants: contestants, notes: notes,
            pictures: [
                NumberPicture(
                    "Accuracy along the stream", x: "row", y: "accuracy",
                    layers: contestants.reversed().map {
                        .init($0.name, paths: [zip(blocks, $0.values).map { [Float($0.upperBound), Float($1)] }])
                    }),
                NumberPicture(
                    "Learning rate along the stream", x: "row", y: "learning rate",
                    layers: results.reversed().map { .init($0.name, paths: [curve(of: $0.pass.rates)]) }),
            ])
    }

    /// At most 500 points of row and learning rate.
    private func curve(of rates: [Float]) -> [[Float]] {
        stride(from: 0, to: rates.count, by: rates.count / 500 + 1).map { [Float($0 * settings.batch), rates[$0]] }
    }
}

/// The homeostat against constant, random and yoked learning rates, at several rates of concept shift.
struct HomeostaticStudy: NumberSystem {
    static let folder = "Streams"
    static let summary = "a classifier regulates its own learning rate while the meaning of its labels drifts"
    static let ownUse = OwnUse(
        [.init("fit homeostatic --rows stream.csv --target label --output DIR", "predict each row of a drifting stream, then learn it")],
        files: "stream.csv has columns of numbers and a column of labels, with its rows in the order of their arrival.")

    /// A schedule of label swaps; its name is that of the accuracy under it.
    enum Shift: String, Sendable {
        case absent = "no shift", slow = "slow shift", fast = "fast shift", seasons

        /// The rows of a season.
        static let season = 5000

        /// The probability of a swap before a row.
        func probability(at row: Int) -> Double {
            switch self {
            case .absent: 0
            case .slow: 1.0 / 2000
            case .fast: 1.0 / 250
            case .seasons: (row / Self.season).isMultiple(of: 2) ? 0 : Shift.fast.probability(at: row)
            }
        }
    }

    private static let (classes, noise): (Int, Float) = (10, 0.5)

    var subject: String? { "a small classifier on a stream of noisy glyphs whose labels are swapped" }

    var card: StudyCard {
        StudyCard(
            slug: Homeostatic.slug, title: "Homeostatic neural networks", arxiv: "2205.08645",
            claim: [
                .clause(
                    "A learner that regulates its own learning rate adapts to concept shift better than with a constant or a random one.",
                    by: "beats a constant rate", "beats random regulation", "beats the best constant rate", "the timing matters"),
                .clause("Its advantage is greatest at the highest rate of shift.", by: "more gain under faster shift"),
                .clause("It is also better if the rate of shift changes.", by: "better through seasons"),
                .clause("Without shift, its vulnerability does no harm.", by: "no harm without shift"),
            ],
            planned: ["Under fast shift the homeostat beats the best constant rate and a yoked control; without shift there is no gap."],
            units: ["no shift": .share, "slow shift": .share, "fast shift": .share, "seasons": .share],
            quantity: StudyQuantity("fast shift", title: "test-then-train accuracy with a label swap every 250 rows on average"),
            curves: [],
            notes: [
                "Not shown: MNIST, Fashion-MNIST, or the paper's 50 epochs; a stream here has 20,000 rows. Reconstructed: the seasons and "
                    + "the baselines' rates, because the paper's text was not available. The rule of regulation, its constants and the "
                    + "random control follow the code that accompanies the paper.",
                "Recent rows keep the labels with which they arrived; the authors' code relabels them at a swap. "
                    + "The network has ReLU units, not ELU. Accuracy is test-then-train, not that on a validation set.",
                "Two of ten labels are swapped at random times, on average every 2,000 rows (slow) or 250 rows (fast). "
                    + "Seasons of 5,000 rows "
                    + "alternate between no shift and fast shift.",
                "The yoked arm replays the rates that a homeostat chose on another stream of the same kind.",
            ], seeds: 20,
            baselineTuning: "On two pilot seeds the rates 0.02, 0.05, 0.1, 0.2, 0.3 and 0.5 were tried: as constant rates without shift "
                + "(best 0.1) and under fast shift (0.3), and as the homeostat's initial rate under fast shift (0.2). A homeostat that "
                + "simulated the whole batch's gradient was also tried; it did worse, and is not the authors' rule."
        ).comparing("tuned homeostat", with: "constant", "best constant")
    }

    var criteria: [StudyCriterion] {
        [
            .exceeds("beats a constant rate", "homeostat", over: "constant", on: "fast shift", weight: .core),
            .exceeds("beats random regulation", "homeostat", over: "random", on: "fast shift", weight: .core),
            .exceeds("beats the best constant rate", "tuned homeostat", over: "best constant", on: "fast shift", weight: .core),
            .exceeds("the timing matters", "homeostat", over: "yoked", on: "fast shift", weight: .required),
            .derived(
                "more gain under faster shift", "the gain of 'homeostat' over 'constant' under fast shift − that under slow shift",
                of: ["homeostat", "constant"], is: .above(0), weight: .required
            ) { (results) throws(StudyError) in
                let fast = zip(try results.values("fast shift", of: "homeostat"), try results.values("fast shift", of: "constant")).map(-)
                let slow = zip(try results.values("slow shift", of: "homeostat"), try results.values("slow shift", of: "constant")).map(-)
                return zip(fast, slow).map(-)
            },
            .exceeds("better through seasons", "homeostat", over: "constant", on: "seasons", weight: .required),
            .holdsUp("no harm without shift", "homeostat", against: "constant", on: "no shift", within: 0.02, weight: .required),
        ]
    }

    func arms(_ scale: StudyScale) -> [StudyArm] {
        let (all, rate): ([Shift], Float) = ([.absent, .slow, .fast, .seasons], 0.1)
        return [
            arm("constant", "the constant rate that is best without shift", .constant, rate: rate, under: all, scale),
            arm("random", "from that rate, a coin decides which rows are taken in", .random, rate: rate, under: [.fast], scale),
            arm("yoked", "the rates of a homeostat on another stream", .homeostatic, isYoked: true, rate: rate, under: [.fast], scale),
            arm("homeostat", "from that rate, the learner decides which rows are taken in", .homeostatic, rate: rate, under: all, scale),
            arm("best constant", "the constant rate that is best under fast shift", .constant, rate: 0.3, under: [.fast], scale),
            arm("tuned homeostat", "the initial rate that is best under fast shift", .homeostatic, rate: 0.2, under: [.fast], scale),
        ]
    }

    /// An arm that makes one pass under each schedule of swaps.
    func arm(
        _ name: String, _ summary: String, _ regulation: Homeostatic.Regulation, isYoked: Bool = false, rate: Float, under shifts: [Shift],
        _ scale: StudyScale
    ) -> StudyArm {
        let (rows, system) = (scale.pick(20_000, quick: 100), Homeostatic(settings: .init()))
        let numbers: [String: Any] = [
            "classes": Self.classes, "noise": Self.noise, "rows": rows, "rate": rate, "batch": system.settings.batch,
            "memory": system.settings.memory, "effect": system.settings.effect, "width": system.settings.width, "season": Shift.season,
            "swaps": shifts.map { "\($0.rawValue) \($0.probability(at: Shift.season))" }.joined(separator: ", "),
        ]
        return .computed(name, summary, settings: numbers.mapValues { "\($0)" }) { seed in
            let glyphs = Glyphs(classes: Self.classes, noise: Self.noise, key: seed("glyphs"))
            var measurements = Measurements()
            for shift in shifts {
                func stream(_ key: SeedTree) -> ClassStream { glyphs.withSwaps(rows: rows, key: key, swapProbability: shift.probability) }
                let own = stream(seed("stream"))
                var regulation = regulation
                if isYoked {
                    regulation = .yoked(try system.run(on: stream(seed("other stream")), regulation, rate: rate, key: seed("other")).rates)
                }
                let pass = try system.run(on: own, regulation, rate: rate, key: seed("training"))
                measurements[shift.rawValue] = own.accuracy(of: pass.predictions)
                measurements["mean rate, \(shift.rawValue)"] = pass.rates.reduce(0) { $0 + Double($1) } / Double(pass.rates.count)
            }
            measurements.rest(onProblems: rows)
            return measurements
        }
    }
}
