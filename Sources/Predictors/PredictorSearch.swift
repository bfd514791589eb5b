package import Autodidact
import Embeddings
package import Foundation
import Randomness
package import TaskLibrary
package import Tensors
import Texts

/// The search for a job's best predictor within a time limit: words, then frozen encoders, then fine-tuned ones while they gain.
///
/// If the job has rows without an answer, self-training follows.
package struct PredictorSearch {
    /// A model that was trained, or a blend, with its result on all held-out rows.
    package struct Trial: Sendable, Hashable, Codable {
        package let name: String
        /// The job's primary measure, or the accuracy.
        package let value: Double
        package let n: Int
        package let seconds: Double
        /// The optimiser steps of a fine-tuned encoder.
        package let steps: Int?
        /// The round of self-training, 0 for the model before it; nil for other trials.
        package var round: Int?
    }

    /// A finished fine-tuning.
    private struct Run {
        let start: Start
        let settings: FineTuning.Settings
        let loss: Double
        /// Whether it lowered the best predictor's loss by one percent, alone or in a blend.
        let hasGained: Bool
        /// The steps of its best checkpoint, if a later one has overfitted.
        let overfitsAfter: Int?
    }

    /// The training rows that have a target, in random order.
    let examples: [Example]
    /// The rows without an answer that self-training may use, in random order.
    let pool: [Example]
    /// The training rows with a target, before long ones were divided.
    let givenRows: Int
    /// All rows without an answer.
    let unanswered: Int
    private let testRows: Int
    let space: OutputSpace
    let key: SeedTree
    let cores: Cores
    let seconds: Double
    let elapsed: () -> Double
    let found: (Trial, Predictor?) throws -> Void
    var board: Leaderboard
    var notes: [String] = []
    /// The latest fit of the linear model on words; nil if there was none.
    var wordFit: WordModel.Fit?
    /// The seconds that the model from before self-training takes to answer a row of the final test.
    var reservedPace = 0.0

    /// The folder on whose disk image encoders keep hidden states during the search.
    package var scratchFolder = FileManager.default.temporaryDirectory

    /// Whether a blend may have several encoders, each of which adds to the time of an answer.
    package var blendsEncoders: Bool {
        get { board.blendsEncoders }
        set { board.blendsEncoders = newValue }
    }

    /// The share of the time for the given answers if self-training follows; one fine-tuning runs even if it takes longer.
    private static let givenShare = 0.15
    static let fineTuned = "fine-tuned encoder"

    /// Starts the clock of a search.
    ///
    /// - Parameter found: Gets each trial, with its predictor if that is the best so far.
    package init(
        job: Job, codec: AnswerCodec, seed: UInt64, cores: Cores, seconds: Double, clock: any WorldClock,
        found: @escaping (Trial, _ newBest: Predictor?) throws -> Void
    ) {
        let began = clock.monotonic()
        let rows = job.answered(.train)
        let key = SeedTree(root: seed)("predictors")
        func shuffled(_ count: Int) -> [Int] {
            (0..<count).map { (key: key("row", $0).key, row: $0) }.sorted { $0.key < $1.key }.map(\.row)
        }
        let all: [Example] = Example.fittingWords(of: rows.map { Example($0, codec: codec) }, kind: codec.kind)
        let located: [Example] = shuffled(rows.count).map { all[$0] }.filter { $0.target != nil }
        examples = located.flatMap { $0.parts(for: codec.kind) }
        testRows = job.answered(.sealed).count
        space = OutputSpace(codec.kind, names: codec.names, training: located)
        board = Leaderboard(job: job, codec: codec, space: space, cores: cores)
        let open = job.rows.filter { $0.split == .train && $0.reference == nil }
        let drawn: [Example] = shuffled(open.count).prefix(Self.largestPool.rows).map {
            Example(open[$0], codec: codec, division: located.first?.division)
        }
        givenRows = located.count
        unanswered = open.count
        pool = Example.first(of: drawn, positions: Self.largestPool.positions)
        elapsed = { (clock.monotonic() - began) / .seconds(1) }
        self.key = key
        self.cores = cores
        self.seconds = seconds
        self.found = found
        if located.count < rows.count, let first = rows.first(where: { codec.target(of: $0) == nil }) {
            notes.append(
                "the predictors leave out \(counted(rows.count - located.count, "training row")) whose answer is not found in the text "
                    + "(line \(first.line))")
        }
        let widened: [Int] = all.map(\.widenedSpans)
        if let first = widened.firstIndex(where: { $0 > 0 }) {
            let spans: String = counted(widened.reduce(0, +), "training span")
            notes.append("the predictors mark whole words, so they widen \(spans) with an end inside a word (line \(rows[first].line))")
        }
    }

    /// Trains one model after another, and returns notes on all that was left out.
    ///
    /// - Parameter encoders: The first for texts and the first for images are always tried, and the others as the time allows.
    package mutating func run(encoders given: [EncoderSource]) throws -> [String] {
        if examples.isEmpty { return notes }
        // A text that is the same beside all images tells nothing.
        let readsTexts = space.readsImages != true || examples.contains { $0.texts != examples[0].texts }
        let encoders = given.filter { $0.readsImages ? space.readsImages == true : readsTexts }
        let share = encoders.isEmpty && !hasPool ? 0.7 : 0.25
        // Only an encoder can mark an answer in a passage.
        for learner in MemberFolder.types where readsTexts && space.kind != .passage {
            try learner.compete(in: &self, deadline: share * seconds)
        }
        let starts = try probe(encoders)
        if starts.isEmpty && !encoders.isEmpty && !isSolved {
            notes.append("the time is too short for an encoder to read these rows; give it more --time")
        }
        let runs = try fineTune(starts)
        // The time that was set aside for fine-tuning would stay unused.
        if runs.isEmpty && !encoders.isEmpty && !hasPool && !isSolved { try WordModel.competeAgain(in: &self, deadline: 0.85 * seconds) }
        if try !selfTrain() { try lengthenBest(of: runs) }
        return notes
    }

    /// Whether no model could be shown to be better than the best.
    var isSolved: Bool { board.best.map { $0.value > 1 - 1e-9 && $0.loss < 0.02 } ?? false }

    /// The seconds for training a model of this pace, after its validation and any part of the final test beyond a tenth of the time.
    func secondsLeft(pace: Double) -> Double {
        let test = Double(testRows) * (pace + reservedPace + (board.best?.pace ?? 0))
        return seconds - elapsed() - Double(board.examples.count) * pace - max(0, test - 0.1 * seconds)
    }

    /// The texts or words that a model on words learns; with up to 200 outputs they take about a fifth of the time.
    var mostWordPositions: Int { Int(max(2_000, min(300_000, 1_000 * seconds * min(1, 200 / Double(space.width))))) }

    /// Fine-tunes the best frozen encoder that has time for enough passes, or else the fastest, and then others until two bring no gain.
    private mutating func fineTune(_ frozen: [Start]) throws -> [Run] {
        var starts = frozen.sorted { $0.loss < $1.loss }
        var runs: [Run] = []
        while !isSolved, runs.count(where: { !$0.hasGained }) < 2, let fastest = starts.map(\.pace).min() {
            let isFirst = runs.isEmpty
            let affordable = starts.map(affordableRows)
            let leastRows: Double = (isFirst ? 2 : 1.5) * Double(examples.count)
            let enough = starts.indices.first { index in
                affordable[index] >= leastRows && !delaysSelfTraining(starts[index].encoder, pace: starts[index].pace)
            }
            // Reading the images without a label takes long, and teaches more than any fine-tuning on a few.
            if enough == nil && space.readsImages == true && hasPool { break }
            guard let index = enough ?? (isFirst ? starts.firstIndex { $0.pace <= 1.3 * fastest } : nil) else { break }
            // The time goes to self-training, which takes at most two encoders.
            if hasPool && !isFirst && (runs.count > 1 || elapsed() > Self.givenShare * seconds) { break }
            let start = starts.remove(at: index)
            var settings = start.encoder.settings(for: space.kind, rows: examples.count)
            // With a rate that decays to zero, twice the steps move the weights about as far as that checkpoint's did.
            if let steps = runs.compactMap(\.overfitsAfter).min() { settings.mostSteps = min(settings.mostSteps, 2 * steps) }
            guard affordable[index] >= Double(2 * FineTuning.warmUp * settings.batch) else {
                if isFirst { notes.append("the time is too short to fine-tune an encoder; more --time may gain") }
                break
            }
            runs.append(try fineTune(start, named: start.name, settings: settings))
        }
        return runs
    }

    /// Whether a fine-tuning on few given labels would take time in which the rows without a label teach more.
    func delaysSelfTraining(_ encoder: any TunableEncoder, pace: Double) -> Bool {
        guard space.kind == .label, hasPool, pool.count >= 4 * givenRows else { return false }
        let settings = encoder.settings(for: space.kind, rows: examples.count)
        let rows = Double(settings.mostSteps * settings.batch)
        return elapsed() + rows * encoder.trainingCost * pace > Self.givenShare * seconds
    }

    /// Repeats the best fine-tuning with up to three times its steps, since small files need many passes (arXiv:2006.04884).
    private mutating func lengthenBest(of runs: [Run]) throws {
        guard !isSolved, runs.allSatisfy({ $0.overfitsAfter == nil }) else { return }
        guard let best = runs.min(by: { $0.loss < $1.loss }), best.loss.isFinite else { return }
        var settings = best.settings
        guard affordableRows(from: best.start) >= 1.5 * Double(settings.mostSteps * settings.batch) else { return }
        settings.mostSteps *= 3
        _ = try fineTune(best.start, named: "\(best.start.name), trained longer", settings: settings)
    }

    /// The rows that fine-tuning can learn in the time that is left, with repetitions.
    private func affordableRows(from start: Start) -> Double {
        secondsLeft(pace: start.pace) / max(start.encoder.trainingCost * start.pace, 1e-9)
    }

    private mutating func fineTune(_ start: Start, named name: String, settings: FineTuning.Settings) throws -> Run {
        let began = elapsed()
        let before = board.best?.loss ?? .infinity
        let tuning = FineTuning(start.encoder, head: start.head, space: space, settings: settings, cores: cores)
        let kind = Self.fineTuned
        var stopping = EarlyStopping()
        func validate(afterSteps steps: Int) throws -> Bool {
            let member = tuning.member
            let logits = try member.logits(of: board.examples, in: space, cores: cores).rows
            let entry = Leaderboard.Entry(member, kind: kind, base: name, logits: logits, pace: start.pace)
            if !entry.hasDiverged { try stopping.add(entry, afterSteps: steps, on: board) }
            return !stopping.hasOverfitted
        }
        let steps = try tuning.run(on: examples, key: key(named: name), secondsLeft: { secondsLeft(pace: start.pace) }, goesOn: validate)
        if !stopping.hasOverfitted { _ = try validate(afterSteps: steps) }
        guard let chosen = stopping.chosen, chosen.steps == steps || stopping.hasOverfitted else {
            noteDivergence(of: "\(kind) \(name)")
            return Run(start: start, settings: settings, loss: .infinity, hasGained: false, overfitsAfter: nil)
        }
        try enter(chosen.entry, as: chosen.result, steps: chosen.steps, began: began)
        return Run(
            start: start, settings: settings, loss: chosen.result.loss, hasGained: board.best?.loss ?? .infinity <= 0.99 * before,
            overfitsAfter: stopping.hasOverfitted ? chosen.steps : nil)
    }

    mutating func noteDivergence(of name: String) { notes.append(Self.divergence(of: name)) }

    static func divergence(of name: String) -> String { "the \(name) diverged, and is left out" }

    /// Validates a model and reports it, unless it has diverged.
    ///
    /// - Parameter name: The name of the trial; by default that of the model.
    mutating func enter(_ entry: Leaderboard.Entry, named name: String? = nil, began: Double) throws {
        if entry.hasDiverged { return noteDivergence(of: entry.card.name) }
        let alone = try board.candidate(of: [entry])
        try enter(entry, as: alone, named: name, steps: nil, began: began)
    }

    /// Reports a validated model, and the blend that it improves.
    private mutating func enter(
        _ entry: Leaderboard.Entry, as alone: Leaderboard.Candidate, named name: String? = nil, steps: Int?, began: Double
    ) throws {
        let trained = elapsed()
        let rows = board.examples.count
        let trial = Trial(name: name ?? entry.card.name, value: alone.value, n: rows, seconds: trained - began, steps: steps)
        try found(trial, board.offer(alone) ? alone.predictor : nil)
        guard let blend = try board.add(entry) else { return }
        let blended = Trial(name: blend.predictor.name, value: blend.value, n: rows, seconds: elapsed() - trained, steps: nil)
        try found(blended, board.offer(blend) ? blend.predictor : nil)
    }
}
