import Autodidact
import Networks
import Randomness
import Systems
import Tensors

/// Unbiased experience replay for classes that arrive in turn (UER, arXiv:2309.04081).
///
/// A logit w_c · z + b_c has a norm factor |w_c| |z| and an angle factor cos(w_c, z). Current rows are learned by the angle alone, and
/// rows from a reservoir buffer by both:
///
///     L = CE(γ cos; current) + α CE(w · z + b; replayed) + (1 − α) CE(γ cos; replayed)
///
/// The softmax runs over the classes seen so far, and predictions use w · z + b. γ, α and these two rules are reconstructed.
struct UER: Fitter {
    static let slug = "uer"
    static let sources: Set<FitSource> = [.rows]
    static let roles: [ColumnRole] = [.target, .features]

    struct Settings: SettingsGroup {
        @Setting("rows that the replay buffer holds", 1...1_000_000) var buffer = 200
        @Setting("current rows in an update", 1...4096) var batch = 10
        @Setting("replayed rows in an update", 1...4096) var replayBatch = 10
        @Setting("factor γ of the cosine logits", 0.1...100) var cosineScale: Float = 10
        @Setting("weight α of the dot-product logits in the loss of replayed rows", 0.01...1) var dotProductWeight: Float = 0.5
        @Setting("learning rates that each contestant tries", each: 1e-6...10) var learningRates: [Float] = [0.01, 0.03, 0.1, 0.3]
        @Setting("units of each of the two hidden layers", 2...1024) var width = 64
        @Setting("share of each class's distinct rows that is held out", 0.05...0.5) var heldOut = 0.2

        func validateTogether() throws(SettingsError) {
            try CountLimits.check(learningRates.count, key: "learningRates", from: 1, upTo: 20)
        }
    }

    /// The weight of the dot-product logits in each loss; the cosine logits have the rest.
    struct Losses: Sendable, Hashable {
        let current: Float
        /// Nil for no replay.
        let replayed: Float?

        static let fineTuning = Losses(current: 1, replayed: nil)
        static let replay = Losses(current: 1, replayed: 1)
    }

    /// A uniform sample of the rows seen so far (Vitter's algorithm R).
    struct Reservoir {
        let capacity: Int
        private(set) var rows: [Int] = []

        init(capacity: Int) { self.capacity = capacity }

        /// Offers the next row; rows must be offered in order, from 0.
        mutating func offer(_ row: Int, using generator: inout KeyedGenerator) {
            guard rows.count == capacity else { return rows.append(row) }
            let place = generator.index(below: row + 1)
            if place < capacity { rows[place] = row }
        }
    }

    let settings: Settings

    /// The losses of UER.
    var losses: Losses { Losses(current: 0, replayed: settings.dotProductWeight) }

    /// A network after one pass over a stream; equal keys give equal initial weights, buffers and replayed rows.
    func train(on stream: ClassStream, losses: Losses, rate: Float, key: SeedTree) throws -> Network {
        let learner = Learner(StreamClassifier.network(for: stream, width: settings.width, key: key("weights")))
        var (buffer, offers, draws) = (Reservoir(capacity: settings.buffer), key("offers").generator, key("replay").generator)
        var isSeen = [Bool](repeating: false, count: stream.classes)
        for batch in stream.batches(of: settings.batch) {
            try Task.checkCancellation()
            for row in batch { isSeen[stream.labels[row]] = true }
            learner.descend(rate: rate) { tape in
                let current = loss(of: learner.network, on: stream[batch], dotProductWeight: losses.current, isSeen: isSeen, tape: tape)
                guard let weight = losses.replayed, !buffer.rows.isEmpty else { return current }
                let replayed = stream[draws.indices(settings.replayBatch, below: buffer.rows.count).map { buffer.rows[$0] }]
                return tape.add(current, loss(of: learner.network, on: replayed, dotProductWeight: weight, isSeen: isSeen, tape: tape))
            }
            for row in batch { buffer.offer(row, using: &offers) }
        }
        return learner.network
    }

    /// The weighted cross-entropies of the dot-product logits and the cosine logits, over the classes seen.
    func loss(of network: Network, on batch: ClassStream, dotProductWeight: Float, isSeen: [Bool], tape: Tape) -> Tensor {
        let features = network("features", Tensor(rows: batch.rows), on: tape)
        let mask = Tensor(isSeen.map { $0 ? 0 : -1e9 }, shape: [isSeen.count])
        func term(_ logits: Tensor, _ weight: Float) -> Tensor {
            tape.scale(tape.crossEntropy(tape.addRow(logits, mask), batch.labels), by: weight)
        }
        func dotProduct() -> Tensor { term(network("logits", features, on: tape), dotProductWeight) }
        if dotProductWeight == 1 { return dotProduct() }
        let cosines = tape.linear(tape.unitRows(features), tape.unitRows(network["logits.0.weight"]))
        let angle = term(tape.scale(cosines, by: settings.cosineScale), 1 - dotProductWeight)
        return dotProductWeight == 0 ? angle : tape.add(dotProduct(), angle)
    }

    func fit(_ input: FitInput) async throws -> Fit {
        let table = try ClassTable(input, leastRows: 30)
        let (kept, tested) = Self.split(table.stream, share: settings.heldOut, key: input.seed("held out"))
        guard tested.count >= 5 else {
            throw NumberError(
                "\(input.table.name) has only \(tested.count) distinct rows to hold out, and 5 are needed; add "
                    + "different rows, or raise heldOut"
            )
        }
        let (scales, stream) = table.standardized(by: kept), (training, test) = (stream[kept], stream[tested])
        let contestants = [("UER", losses), ("experience replay", .replay), ("fine-tuning", .fineTuning)]
        let sweeps = try contestants.map { name, losses in
            input.notify("\(name): one pass over \(training.count) rows at each of \(settings.learningRates.count) learning rates")
            return try LearningRateSweep<Network>(name, rates: settings.learningRates) { rate in
                let network = try train(on: training, losses: losses, rate: rate, key: input.seed("training"))
                if network.hasDivergedOnStream { return nil }
                return (network, training.accuracy(of: StreamClassifier.classes(of: training.rows, by: network)))
            }
        }
        let notes = [
            "\(test.count) distinct rows, drawn from each class, were held out with all their copies, and tested after one pass over the "
                + "other \(training.count) rows in the table's order. The columns' scales come from all training rows.",
            "Each contestant kept the learning rate with the best final accuracy on the training rows: "
                + "\(sweeps.map(\.summary).joined(separator: "; ")).",
            "UER and experience replay had the same buffer of \(settings.buffer) rows and replayed the same rows; "
                + "fine-tuning replayed none. "
                + "The intervals leave out the variation between seeds, which can be greater.",
        ]
        return Fit(
            model: StreamClassifier(inputs: scales, target: table.target, classes: table.classNames, network: sweeps[0].pass),
            measure: .accuracy, cases: "held-out rows",
            contestants: zip(contestants, sweeps).map { .init($0.0, test.hits(of: StreamClassifier.classes(of: test.rows, by: $1.pass))) },
            notes: notes + caveats(about: training))
    }

    /// The indices of training rows and of held-out rows, each in order.
    ///
    /// Rows with equal features stay together and are tested once. Each class keeps at least one training row.
    static func split(_ stream: ClassStream, share: Double, key: SeedTree) -> (training: [Int], heldOut: [Int]) {
        let first = Dictionary(zip(stream.rows, stream.rows.indices)) { first, _ in first }
        let original = stream.rows.indices.map { first[stream.rows[$0]] ?? $0 }
        let members = Dictionary(grouping: original.indices) { stream.labels[$0] }
        // The rows of a class may all be copies of other classes' rows, so one of each class is set aside first.
        let orders = (0..<stream.classes).map { members[$0, default: []].map { (key("row", $0).key, $0) }.sorted(by: <).map(\.1) }
        let protected = Set(orders.compactMap(\.last).map { original[$0] })
        let heldOut = Set(
            orders.flatMap { order in
                let distinct = order.filter { original[$0] == $0 }
                return distinct.filter { !protected.contains($0) }.prefix(Int((share * Double(distinct.count)).rounded()))
            })
        return (original.indices.filter { !heldOut.contains(original[$0]) }, heldOut.sorted())
    }

    private func caveats(about stream: ClassStream) -> [String] {
        var notes: [String] = []
        // In a mixed stream, the first and the last quarter share their classes.
        let (early, late) = (Set(stream.labels.prefix(stream.count / 4)), stream.labels.suffix(stream.count / 4))
        if 2 * late.count(where: early.contains) > late.count {
            notes.append(
                "The classes do not arrive in turn: most rows of the last quarter have a class of the first quarter. "
                    + "UER is made for streams in which new classes replace old ones.")
        }
        let updates = stream.batches(of: settings.batch).count
        if updates < 10 * stream.classes {
            notes.append("The pass had only \(updates) updates for \(stream.classes) classes; a smaller batch gives more.")
        }
        if settings.buffer >= stream.count { notes.append("The buffer held the whole stream, so no row had to be dropped.") }
        return notes
    }
}

/// UER against experience replay, and against other assignments of the two kinds of logits.
struct UERStudy: NumberSystem {
    static let folder = "Streams"
    static let summary = "a classifier learns classes that arrive in turn, and replays old rows without favouring the newest"
    static let ownUse = OwnUse(
        [
            .init(
                "fit uer --rows stream.csv --target label --output DIR",
                "learn the classes of a table in one pass, in the order of its rows")
        ],
        files: "stream.csv has columns of numbers and a column of labels, with its rows in the order of their arrival.")

    private static let (classes, classesPerTask, noise): (Int, Int, Float) = (20, 2, 0.5)
    private static let buffers = [100, 200, 500]

    var subject: String? { "a small classifier on a stream of noisy glyphs" }

    var card: StudyCard {
        StudyCard(
            slug: UER.slug, title: "UER", arxiv: "2309.04081",
            claim: [
                .clause(
                    "Learning current rows by the angle factor, and replayed rows by norm and angle, beats experience replay.",
                    by: "beats replay", "with a small buffer", "with a large buffer"),
                .clause("It reduces the bias towards the newest classes.", by: "less bias"),
                .clause("The gain comes from this division of the two factors.", by: "beats swapped roles", "the norm helps"),
                .beyondMiniature(
                    "It beats the best published methods on three sets of images.", because: "there are only glyphs and plain replay"),
            ],
            planned: [
                "UER beats replay and swapped roles at every buffer size, and the newest task's share of predictions falls to near chance."
            ],
            departures: [
                "Swapped roles are compared on the mean over the buffer sizes.",
                "The newest task's share need only fall below that of replay; whether it nears chance is reported.",
            ],
            units: Dictionary(
                uniqueKeysWithValues: (["accuracy", "newest share"] + Self.buffers.map { "accuracy, buffer \($0)" }).map { ($0, .share) }),
            quantity: StudyQuantity("accuracy", title: "accuracy on all classes after the stream, the mean over three buffer sizes"),
            curves: [],
            notes: [
                "Not shown: photographs, convolutional networks, data augmentation, or rivals other than plain replay. Reconstructed: the "
                    + "paper's text and code were not available, so all but the abstract's division of the two factors: the scale of "
                    + "the cosines, their weight in the replay loss, the softmax over seen classes, and prediction by dot products.",
                "Twenty classes of shifted, noisy 8×8 glyphs arrive in ten tasks of two, with 250 rows a class, in one "
                    + "pass of batches of 10. "
                    + "The buffers hold 100, 200 and 500 rows. No arm is told the tasks.",
                "The newest share is the share of test rows that get a class of the last task; without bias it is 10 %.",
            ], seeds: 20, draw: 1, pilot: StudyPilot(.partly, shows: 0.02),
            baselineTuning: "On two pilot seeds each arm tried the learning rates 0.03, 0.1, 0.2, 0.3 and 0.5, and each arm with cosines "
                + "the scales 5, 10 and 20; each uses its best. The weight of the dot products in UER's replay loss, 0.5, was not tuned."
        ).comparing("uer", with: "fine-tuning", "replay").addingSeeds(upTo: 80)
    }

    var criteria: [StudyCriterion] {
        [
            .exceeds("beats replay", "uer", over: "replay", on: "accuracy", weight: .core),
            .exceeds("with a small buffer", "uer", over: "replay", on: "accuracy, buffer 100", weight: .required),
            .exceeds("with a large buffer", "uer", over: "replay", on: "accuracy, buffer 500", weight: .required),
            .exceeds("less bias", "replay", over: "uer", on: "newest share", weight: .core),
            .exceeds("beats swapped roles", "uer", over: "roles swapped", on: "accuracy", weight: .core),
            .exceeds("the norm helps", "uer", over: "cosines only", on: "accuracy", weight: .required),
            .exceeds("replay helps", "replay", over: "fine-tuning", on: "accuracy", weight: .presupposed),
            .derived("the bias vanishes", "the newest share of 'uer' − 10 %", of: ["uer"], is: .within(0.05), weight: .reported) {
                (results) throws(StudyError) in try results.values("newest share", of: "uer").map { $0 - 0.1 }
            },
        ]
    }

    func arms(_ scale: StudyScale) -> [StudyArm] {
        [
            arm("fine-tuning", "no replay", .fineTuning, rate: 0.2, scale),
            arm("replay", "dot products for current and replayed rows", .replay, rate: 0.2, scale),
            arm(
                "cosines only", "cosines for current and replayed rows, and for predictions", .init(current: 0, replayed: 0), rate: 0.5,
                scale),
            arm(
                "roles swapped", "UER's replay loss for current rows, cosines for replayed rows", .init(current: 0.5, replayed: 0),
                rate: 0.2, cosineScale: 20, scale),
            arm("uer", "cosines for current rows, both logits for replayed rows", UER(settings: .init()).losses, rate: 0.2, scale),
        ]
    }

    /// An arm that makes one pass with each buffer size.
    func arm(_ name: String, _ summary: String, _ losses: UER.Losses, rate: Float, cosineScale: Float = 10, _ scale: StudyScale) -> StudyArm
    {
        let (rows, tested) = (scale.pick(250, quick: 3), scale.pick(100, quick: 2))
        let settings = UER.Settings().with { $0.cosineScale = cosineScale }
        let numbers: [String: Any] = [
            "classes": Self.classes, "classesPerTask": Self.classesPerTask, "noise": Self.noise, "rowsPerClass": rows,
            "testRowsPerClass": tested,
            "buffers": Self.buffers, "batch": settings.batch, "replayBatch": settings.replayBatch, "width": settings.width, "rate": rate,
            "cosineScale": cosineScale, "current": losses.current, "replayed": losses.replayed.map { "\($0)" } ?? "none",
        ]
        return .computed(name, summary, settings: numbers.mapValues { "\($0)" }) { seed in
            let glyphs = Glyphs(classes: Self.classes, noise: Self.noise, key: seed("glyphs"))
            let stream = glyphs.inTurn(rowsPerClass: rows, classesPerTask: Self.classesPerTask, key: seed("stream"))
            let test = glyphs.inTurn(rowsPerClass: tested, classesPerTask: Self.classes, key: seed("test"))
            var (measurements, accuracy, newest) = (Measurements(), 0.0, 0)
            for buffer in Self.buffers {
                let system = UER(settings: settings.with { $0.buffer = buffer })
                let network = try system.train(on: stream, losses: losses, rate: rate, key: seed("training"))
                // Norms that no loss has trained would handicap this control.
                let predictions =
                    losses == .init(current: 0, replayed: 0)
                    ? Self.nearestAngles(test.rows, network) : StreamClassifier.classes(of: test.rows, by: network)
                measurements["accuracy, buffer \(buffer)"] = test.accuracy(of: predictions)
                accuracy += test.accuracy(of: predictions)
                newest += predictions.count { $0 >= Self.classes - Self.classesPerTask }
            }
            measurements["accuracy"] = accuracy / Double(Self.buffers.count)
            measurements["newest share"] = Double(newest) / Double(test.count * Self.buffers.count)
            measurements.rest(onProblems: test.count)
            return measurements
        }
    }

    private static func nearestAngles(_ rows: [[Float]], _ network: Network) -> [Int] {
        let tape = Tape(recording: false)
        return tape.linear(network("features", Tensor(rows: rows), on: tape), tape.unitRows(network["logits.0.weight"])).rowValues.map(
            \.argmax)
    }
}
