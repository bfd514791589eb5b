import Autodidact
import Composition
import LanguageModel
import Tensors

/// The speed of sampling and of training an adapter with the shortcuts of practice.
///
/// The work is on text that the model has written. After random tokens, too many next tokens are likely for the shortcuts to save time.
struct ShortcutsBench {
    let bench: Bench

    /// Some settings of the group `training`.
    private struct Shortcut {
        let name: String
        var vocabularyTolerance: Float = 0.01
        var screensVocabulary = false
        var quantizedCache = false
        var quantized = false

        var changesSampling: Bool { screensVocabulary || quantizedCache || quantized }
    }

    private static let plain = Shortcut(name: "plain", vocabularyTolerance: 0)
    private static let shortcuts = [
        Shortcut(name: "tolerance"), Shortcut(name: "screen", screensVocabulary: true),
        Shortcut(name: "cache", screensVocabulary: true, quantizedCache: true), Shortcut(name: "8bit", quantized: true),
        Shortcut(name: "both", quantizedCache: true, quantized: true),
    ]
    private static let promptTokens = 16, shortResponse = 32, longSequence = 256
    private static let sampledSequences = 32, trainedSequences = 8

    private var model: Transformer { bench.model.directory.transformer }

    /// Reports each figure as soon as it is known, those without a shortcut first.
    ///
    /// - Throws: `BadInput` if the model cannot take the shortcuts; `CancellationError`.
    func measure(report: (BenchMeasurement) throws -> Void) async throws {
        guard model.parameters.frozen != nil else {
            throw BadInput("--shortcuts needs Autodidact's own matrix kernels, which are not in use here; leave it out")
        }
        let longResponse = min(Self.longSequence, model.architecture.contextLength) - Self.promptTokens
        // One trainer serves all shortcuts, since the first use of its memory is slow.
        let trainer = Trainer(model, adapter: bench.adapter(), cores: bench.cores)
        var texts: [[Int32]] = []
        for shortcut in [Self.plain] + Self.shortcuts {
            let standIn = standIn(for: shortcut)
            if texts.isEmpty || shortcut.changesSampling {
                let short = try await sampling("sample_\(shortcut.name)", by: standIn, new: Self.shortResponse, rounds: 3)
                try report(short.figure)
                let long = try await sampling("long_sample_\(shortcut.name)", by: standIn, new: longResponse, rounds: 1)
                try report(long.figure)
                if texts.isEmpty { texts = Array(long.texts.prefix(Self.trainedSequences)) }
            }
            (trainer.computing, trainer.vocabularyTolerance) = (standIn, shortcut.vocabularyTolerance)
            try report(try await training("adapter_train_\(shortcut.name)", by: trainer, on: texts))
        }
    }

    private func standIn(for shortcut: Shortcut) -> Transformer {
        Transformer(
            approximating: shortcut.quantized ? model.quantized() : model, quantizesCache: shortcut.quantizedCache,
            screenTolerance: shortcut.screensVocabulary ? shortcut.vocabularyTolerance : nil)
    }

    /// The beginning of a word problem with different numbers, so that the prompts share no prefix.
    private var prompts: [[Int32]] {
        (0..<Self.sampledSequences).map { row in
            let text = "\(11 + row) pens cost \(97 - row) cents each. To find the total cost step by step, we first write down what we know"
            return Array(bench.model.directory.tokenizer.encode(text).prefix(Self.promptTokens))
        }
    }

    /// The speed in the best round, and the prompts with their continuations.
    private func sampling(
        _ name: String, by standIn: Transformer, new: Int, rounds: Int
    ) async throws -> (figure: BenchMeasurement, texts: [[Int32]]) {
        try await Cancellation.heeding {
            let round = bench.samplingRound(by: standIn, prompts: prompts, new: new)
            var texts: [[Int32]] = []
            let times = Stopwatch.times(rounds) { texts = round() }
            let speed = Double(Self.sampledSequences * new) / (times.min() ?? 1)
            return (figure(name, batch: Self.sampledSequences, length: Self.promptTokens + new, speed: speed), texts)
        }
    }

    /// The speed of one step, after a step on one text for each core has packed the weights.
    private func training(_ name: String, by trainer: Trainer, on texts: [[Int32]]) async throws -> BenchMeasurement {
        try await Cancellation.heeding {
            // If the adapter learned the texts, fewer tokens would be likely for the later shortcuts.
            bench.trainingStep(by: trainer, on: Array(texts.prefix(bench.cores.count)), learningRate: 0)()
            let seconds = Stopwatch.seconds(bench.trainingStep(by: trainer, on: texts, learningRate: 0))
            return figure(name, batch: texts.count, length: texts[0].count, speed: Double(texts.joined().count) / seconds)
        }
    }

    private func figure(_ name: String, batch: Int, length: Int, speed: Double) -> BenchMeasurement {
        bench.line(name, batch: batch, length: length, value: speed, unit: "tokens/s", roofline: nil, blas: nil)
    }
}
