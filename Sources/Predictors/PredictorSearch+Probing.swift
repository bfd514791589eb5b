import Autodidact
import Embeddings
import TaskLibrary
import Tensors
import Texts

// Linear probing: a head is fitted to each frozen encoder, and enters the leaderboard.
extension PredictorSearch {
    /// A frozen encoder with its head, from which fine-tuning can start.
    struct Start {
        let name: String
        let encoder: any TunableEncoder
        let head: TaskHead
        let loss: Double
        /// The seconds that it takes to answer a row.
        let pace: Double
    }

    /// An encoder that has been timed on some held-out rows.
    private struct Probe {
        let name: String
        let encoder: any TunableEncoder
        /// The seconds that it takes to answer a row.
        let pace: Double
        /// The training rows that it should read.
        let rows: [Example]
        /// The rows that it reads between two looks at the clock.
        let blockSize: Int
        /// The time at which the work on it began.
        let began: Double
    }

    /// Rows with their vectors end to end.
    private typealias Block = (examples: [Example], vectors: [Float])

    /// The share of the time up to which optional encoders are tried frozen.
    static let frozenShare = 0.33

    /// Tries the first encoder of texts and the first of images, and the others as the time allows.
    mutating func probe(_ sources: [EncoderSource]) throws -> [Start] {
        var starts: [Start] = []
        for (place, source) in sources.enumerated() {
            let isOptional = sources[..<place].contains { $0.readsImages == source.readsImages }
            guard !isSolved, elapsed() < (isOptional ? Self.frozenShare : 1) * seconds else { continue }
            func opened<Model>(_ open: () throws -> Model) throws -> Model? {
                do { return try open() } catch  where isOptional {
                    notes.append("\(source.name) is left out: \(error)")
                    return nil
                }
            }
            if source.readsImages {
                guard let model = try opened(source.visionTransformer) else { continue }
                let features = ImageFeatures(model, states: try StateFile(in: scratchFolder))
                if let start = try probe(features, name: source.shortName, isOptional: isOptional) { starts.append(start) }
            } else if let checkpoint = try opened({ [space] in try source.checkpoint(for: space.kind) }) {
                for input in space.inputs(forPairs: examples[0].texts.count > 1) {
                    let name = source.shortName + (input == .similarity ? " as bi-encoder" : "")
                    let features = EncoderFeatures(checkpoint: checkpoint, input: input)
                    if let start = try probe(features, name: name, isOptional: isOptional) { starts.append(start) }
                }
            }
        }
        return starts
    }

    /// Fits a head to a frozen encoder of texts; nil if the time is too short.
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
        let size = max(16, min(256, Int(4_096 / meanTokens)))
        let probe = Probe(name: name, encoder: features, pace: pace, rows: rows, blockSize: size, began: began)
        guard hasTime(for: probe, isOptional: isOptional) else { return nil }

        let work = work(of: probe)
        defer { work.end() }
        let blocks = try readRows(of: probe, work: work)
        let cut = tokens.count(where: \.isTruncated)
        if cut > 0 && !isOptional {
            notes.append("\(name) reads only a part of very long rows: \(cut) of \(tokens.count) held-out rows are cut")
        } else if !isOptional && features.input == .sentence && tokens.contains(where: { $0.count > EncoderFeatures.mostTrainedTokens }) {
            notes.append(
                "in fine-tuning, rows of over \(EncoderFeatures.mostTrainedTokens) tokens are cut in the middle; answers read them whole")
        }
        vectors += try features.values(of: Array(tokens[sample.count...]), cores: cores)
        return try enter(probe, head: stored, blocks: blocks, validation: vectors)
    }

    /// Fits a head to a frozen encoder of images; nil if the time is too short.
    private mutating func probe(_ features: ImageFeatures, name: String, isOptional: Bool) throws -> Start? {
        let began = elapsed()
        let sample = Array((board.examples + examples).filter { !$0.images.isEmpty }.prefix(4 * cores.count))
        _ = try features.embeddings(of: sample, cores: cores)
        let imageSeconds = (elapsed() - began) / Double(max(1, Set(sample.flatMap(\.images)).count))
        let pace = imageSeconds * Double(examples.reduce(0) { $0 + $1.images.count }) / Double(examples.count)
        let rows = Example.first(of: examples, positions: 50_000)
        let probe = Probe(name: name, encoder: features, pace: pace, rows: rows, blockSize: 16 * cores.count, began: began)
        guard hasTime(for: probe, isOptional: isOptional) else { return nil }

        let work = work(of: probe)
        defer { work.end() }
        let blocks = try readRows(of: probe, work: work)
        return try enter(probe, head: nil, blocks: blocks, validation: try features.embeddings(of: board.examples, cores: cores))
    }

    /// Whether an encoder has the time to read some rows, and an optional one to read all.
    private func hasTime(for probe: Probe, isOptional: Bool) -> Bool {
        let fits = elapsed() + Double(probe.rows.count + board.examples.count) * probe.pace <= Self.frozenShare * seconds
        return secondsLeft(pace: probe.pace) > Double(min(probe.rows.count, 64)) * probe.pace && (fits || !isOptional)
    }

    private func work(of probe: Probe) -> LongWork {
        LongWork("reading with \(probe.name)", of: probe.rows.count + board.examples.count, "rows", isCountedBelow: false)
    }

    /// Embeds as many training rows as the time allows.
    private mutating func readRows(of probe: Probe, work: LongWork) throws -> [Block] {
        let deadline = elapsed() + 0.8 * secondsLeft(pace: probe.pace)
        let (rows, size) = (probe.rows, probe.blockSize)
        var blocks: [Block] = []
        for first in stride(from: 0, to: rows.count, by: size) where first == 0 || elapsed() < deadline {
            let block = Array(rows[first...].prefix(size))
            blocks.append((block, try probe.encoder.embeddings(of: block, cores: cores)))
            work.advance(by: block.count)
        }
        let read = blocks.count * size
        if read < rows.count { notes.append("frozen \(probe.name) had time for \(read) of \(rows.count) rows") }
        return blocks
    }

    /// Fits a head unless the encoder has one, and reports the model.
    private mutating func enter(_ probe: Probe, head stored: TaskHead?, blocks: [Block], validation: [Float]) throws -> Start {
        func logits(under head: TaskHead) -> [[Float]] { space.divided(head.logits(of: validation), among: board.examples) }
        let head =
            try stored
            ?? LinearProbe(blocks, width: probe.encoder.width, space: space, cores: cores).head(isLate: { secondsLeft(pace: 0) <= 0 }) {
                try board.loss(of: logits(under: $0))
            }
        let validated = logits(under: head)
        let member = probe.encoder.member(under: head)
        let entry = Leaderboard.Entry(member, kind: "frozen encoder", base: probe.name, logits: validated, pace: probe.pace)
        try enter(entry, began: probe.began)
        return Start(name: probe.name, encoder: probe.encoder, head: head, loss: try board.loss(of: validated), pace: probe.pace)
    }
}
