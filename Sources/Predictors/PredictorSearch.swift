package import Autodidact
import Embeddings
package import Foundation
import Randomness
package import TaskLibrary
package import Tensors
import Texts

/// A pretrained encoder on this machine.
package struct EncoderSource: Sendable {
    package let name: String
    package let folder: URL
    /// Its weights and tokenizer, once `read` has read them.
    private var kept: EncoderCheckpoint?

    package init(name: String, folder: URL) {
        self.name = name
        self.folder = folder
    }

    /// Reads all its files and keeps them, and throws if they are damaged or it cannot learn this kind of job; nil for any kind.
    package mutating func read(for kind: Target.Kind?) throws { kept = try checkpoint(for: kind) }

    fileprivate func checkpoint(for kind: Target.Kind?) throws -> EncoderCheckpoint {
        let checkpoint = try kept ?? EncoderCheckpoint(folder: folder)
        if kind == .entities || kind == .passage { try checkpoint.requireSupport(for: kind == .entities ? .words : .passage) }
        return checkpoint
    }
}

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

    /// A frozen encoder with its head, from which fine-tuning can start.
    private struct Start {
        let name: String
        let features: EncoderFeatures
        let head: TaskHead
        let loss: Double
        /// The seconds that it takes to answer a row.
        let pace: Double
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
    private let seconds: Double
    let elapsed: () -> Double
    let found: (Trial, Predictor?) throws -> Void
    var board: Leaderboard
    var notes: [String] = []
    /// The seconds that the model from before self-training takes to answer a row of the final test.
    var reservedPace = 0.0

    /// Whether a blend may have several encoders, each of which adds to the time of an answer.
    package var blendsEncoders: Bool {
        get { board.blendsEncoders }
        set { board.blendsEncoders = newValue }
    }

    /// The share of the time up to which encoders after the first are tried frozen.
    private static let frozenShare = 0.33
    /// The share of the time for the given answers if self-training follows; one fine-tuning runs even if it takes longer.
    private static let givenShare = 0.15
    static let fineTuned = "fine-tuned encoder"
    /// The cost of training on a row, in answers to it.
    static let trainingCost = 3.3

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
    /// - Parameter encoders: The first is always tried, and the others as the time allows.
    package mutating func run(encoders: [EncoderSource]) throws -> [String] {
        if examples.isEmpty { return notes }
        let share = encoders.isEmpty && !hasPool ? 0.7 : 0.25
        // Only an encoder can mark an answer in a passage.
        for learner in MemberFolder.types where space.kind != .passage { try learner.compete(in: &self, deadline: share * seconds) }
        var starts: [Start] = []
        for (place, encoder) in encoders.enumerated() where !isSolved && elapsed() < (place == 0 ? 1 : Self.frozenShare) * seconds {
            let checkpoint: EncoderCheckpoint
            do {
                checkpoint = try encoder.checkpoint(for: space.kind)
            } catch  where place > 0 {
                notes.append("\(encoder.name) is left out: \(error)")
                continue
            }
            for input in space.inputs(forPairs: examples[0].texts.count > 1) {
                let name = URL(fileURLWithPath: encoder.name).lastPathComponent + (input == .similarity ? " as bi-encoder" : "")
                let features = EncoderFeatures(checkpoint: checkpoint, input: input)
                if let start = try probe(features, name: name, isOptional: place > 0) { starts.append(start) }
            }
        }
        if starts.isEmpty && !encoders.isEmpty && !isSolved {
            notes.append("the time is too short for an encoder to read these rows; give it more --time")
        }
        let runs = try fineTune(starts)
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

    /// Fits a head to a frozen encoder; nil if the time is too short, for an optional one to read all rows.
    private mutating func probe(_ features: EncoderFeatures, name: String, isOptional: Bool) throws -> Start? {
        let began = elapsed()
        let tokens = board.examples.map(features.tokens)
        let sample = Array(tokens[..<EncoderFeatures.shards(of: tokens, tokens: 512 * cores.count)[0].upperBound])
        let sampled = elapsed()
        var vectors = try features.values(of: sample, cores: cores)
        let meanTokens = Double(tokens.reduce(0) { $0 + $1.count }) / Double(tokens.count)
        let pace = (elapsed() - sampled) / Double(sample.reduce(0) { $0 + $1.count }) * meanTokens
        let stored = features.input == .passage ? try features.checkpoint.storedHead(for: .passage, outputs: space.width) : nil
        // A tagger gains little from a frozen encoder, whose head only has to start the fine-tuning.
        let rows = stored != nil ? [] : Example.first(of: examples, positions: features.input == .words ? 8_000 : 50_000)
        let fits = elapsed() + Double(rows.count + tokens.count) * pace <= Self.frozenShare * seconds
        guard secondsLeft(pace: pace) > Double(min(rows.count, 64)) * pace, fits || !isOptional else { return nil }

        let deadline = elapsed() + 0.8 * secondsLeft(pace: pace)
        let work = LongWork("reading with \(name)", of: rows.count + tokens.count, "rows", isCountedBelow: false)
        defer { work.end() }
        let size = max(16, min(256, Int(4_096 / meanTokens)))
        var blocks: [(examples: [Example], vectors: [Float])] = []
        for first in stride(from: 0, to: rows.count, by: size) where first == 0 || elapsed() < deadline {
            let block = Array(rows[first...].prefix(size))
            blocks.append((block, try features.values(of: block.map(features.tokens), cores: cores)))
            work.advance(by: block.count)
        }
        if blocks.count * size < rows.count { notes.append("frozen \(name) had time for \(blocks.count * size) of \(rows.count) rows") }
        let cut = tokens.count(where: \.isTruncated)
        if cut > 0 && !isOptional {
            notes.append("\(name) reads only a part of very long rows: \(cut) of \(tokens.count) held-out rows are cut")
        } else if !isOptional && features.input == .sentence && tokens.contains(where: { $0.count > EncoderFeatures.mostTrainedTokens }) {
            notes.append(
                "in fine-tuning, rows of over \(EncoderFeatures.mostTrainedTokens) tokens are cut in the middle; answers read them whole")
        }
        vectors += try features.values(of: Array(tokens[sample.count...]), cores: cores)
        func logits(under head: TaskHead) -> [[Float]] { space.divided(head.logits(of: vectors), among: board.examples) }
        let head =
            try stored
            ?? LinearProbe(blocks, width: features.width, space: space, cores: cores).head(isLate: { secondsLeft(pace: 0) <= 0 }) {
                try board.loss(of: logits(under: $0))
            }
        let validated = logits(under: head)
        let entry = Leaderboard.Entry(EncoderWithHead(features, head), kind: "frozen encoder", base: name, logits: validated, pace: pace)
        try enter(entry, began: began)
        return Start(name: name, features: features, head: head, loss: try board.loss(of: validated), pace: pace)
    }

    /// Fine-tunes the best frozen encoder that has time for enough passes, or else the fastest, and then others until two bring no gain.
    private mutating func fineTune(_ frozen: [Start]) throws -> [Run] {
        var starts = frozen.sorted { $0.loss < $1.loss }
        var runs: [Run] = []
        while !isSolved, runs.count(where: { !$0.hasGained }) < 2, let fastest = starts.map(\.pace).min() {
            let isFirst = runs.isEmpty
            let affordable = starts.map(affordableRows)
            let leastRows: Double = (isFirst ? 2 : 1.5) * Double(examples.count)
            let enough = starts.indices.first { index in
                affordable[index] >= leastRows && !delaysSelfTraining(starts[index].features, pace: starts[index].pace)
            }
            guard let index = enough ?? (isFirst ? starts.firstIndex { $0.pace <= 1.3 * fastest } : nil) else { break }
            // The time goes to self-training, which takes at most two encoders.
            if hasPool && !isFirst && (runs.count > 1 || elapsed() > Self.givenShare * seconds) { break }
            let start = starts.remove(at: index)
            var settings = FineTuning.Settings(for: start.features, kind: space.kind, rows: examples.count)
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
    func delaysSelfTraining(_ features: EncoderFeatures, pace: Double) -> Bool {
        guard space.kind == .label, hasPool, pool.count >= 4 * givenRows else { return false }
        let settings = FineTuning.Settings(for: features, kind: space.kind, rows: examples.count)
        let rows = Double(settings.mostSteps * settings.batch)
        return elapsed() + rows * Self.trainingCost * pace > Self.givenShare * seconds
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
    private func affordableRows(from start: Start) -> Double { secondsLeft(pace: start.pace) / max(Self.trainingCost * start.pace, 1e-9) }

    private mutating func fineTune(_ start: Start, named name: String, settings: FineTuning.Settings) throws -> Run {
        let began = elapsed()
        let before = board.best?.loss ?? .infinity
        let tuning = FineTuning(start.features, head: start.head, space: space, settings: settings, cores: cores)
        let kind = Self.fineTuned
        var stopping = EarlyStopping()
        func validate(afterSteps steps: Int) throws -> Bool {
            let member = EncoderWithHead(tuning.encoder, tuning.head)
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
    mutating func enter(_ entry: Leaderboard.Entry, began: Double) throws {
        if entry.hasDiverged { return noteDivergence(of: entry.card.name) }
        let alone = try board.candidate(of: [entry])
        try enter(entry, as: alone, steps: nil, began: began)
    }

    /// Reports a validated model, and the blend that it improves.
    private mutating func enter(_ entry: Leaderboard.Entry, as alone: Leaderboard.Candidate, steps: Int?, began: Double) throws {
        let trained = elapsed()
        let rows = board.examples.count
        let trial = Trial(name: entry.card.name, value: alone.value, n: rows, seconds: trained - began, steps: steps)
        try found(trial, board.offer(alone) ? alone.predictor : nil)
        guard let blend = try board.add(entry) else { return }
        let blended = Trial(name: blend.predictor.name, value: blend.value, n: rows, seconds: elapsed() - trained, steps: nil)
        try found(blended, board.offer(blend) ? blend.predictor : nil)
    }
}
