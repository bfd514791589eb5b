import Autodidact
import Backends
import Composition
import LanguageModel
import Randomness
import Sandbox
import Tensors
import Texts

/// The benchmarks of one model.
struct Bench {
    let model: BenchModel
    let cores: Cores
    /// The batch sizes of training and sampling; nil for the usual ones.
    var batches: [Int]?
    /// Whether the work `adapter` compares the shortcuts of practice.
    var comparesShortcuts = false
    private let key = SeedTree(root: 0)("bench")

    /// Reports each figure of one kind of work as soon as it is known; training and GRPO also report their peak memory.
    ///
    /// - Throws: `CancellationError` soon after the task was cancelled.
    func measure(_ work: BenchWork, report: (BenchMeasurement) throws -> Void) async throws {
        switch work {
        case .train:
            for sequences in batches ?? [64] {
                try report(try await Cancellation.heeding { training(sequences: sequences, length: 64) })
                try report(memory(batch: sequences, length: 64))
            }
        case .sample:
            for sequences in batches ?? (model.isLarge ? [1, 32, 128, 256] : [1, 32, 64, 512]) {
                try report(try await Cancellation.heeding { sampling(sequences: sequences, prompt: 16, new: model.isLarge ? 32 : 64) })
            }
        case .adapter where comparesShortcuts: try await ShortcutsBench(bench: self).measure(report: report)
        case .adapter:
            for sequences in batches ?? [32] {
                try report(try await Cancellation.heeding { training(sequences: sequences, length: 256, adapter: adapter()) })
                try report(memory(batch: sequences, length: 256))
            }
            guard batches == nil else { return }
            try report(try await policyGradient(problems: 8, samplesPerProblem: 8, prompt: 24, new: 64, adapter: adapter()))
            try report(memory(batch: 64, length: 88))
        case .grpo:
            try report(try await policyGradient(problems: 32, samplesPerProblem: 8, prompt: 24, new: 48))
            try report(memory(batch: 256, length: 72))
        case .encode: try report(encoding())
        case .machine:
            try report(bandwidth())
            try report(products())
        case .cores: try await CoresBench(model: model, cores: cores).measure(report: report)
        case .sandbox, .scaling: break
        }
    }

    /// An adapter of the usual size, of all linear layers of the blocks.
    func adapter() -> LowRankAdapter {
        let configuration = AdapterConfiguration(rank: 8, alpha: 16, targets: AdapterTarget.allOfBlocks)
        let adapter = LowRankAdapter(model.directory.transformer.architecture, configuration)
        adapter.initialize(key("adapter"))
        return adapter
    }

    /// Forward, backward and an AdamW step on random tokens, of an adapter if one is given.
    func trainingStep(sequences: Int, length: Int, adapter: LowRankAdapter?) -> () -> Void {
        let trainer = Trainer(model.directory.transformer, adapter: adapter, cores: cores)
        return trainingStep(by: trainer, on: model.sequences(sequences, length: length, key: key("train")), learningRate: 1e-4)
    }

    /// Forward, backward and an AdamW step on given tokens.
    func trainingStep(by trainer: Trainer, on sequences: [[Int32]], learningRate: Float) -> () -> Void {
        let batch = sequences.map { ScoringSequence(context: [$0[0]], targets: Array($0.dropFirst())) }
        let scale = -1 / Float(batch.reduce(0) { $0 + $1.targets.count })
        return {
            // How many rounds there will be depends on how long the first takes.
            let round = LongWork("a round of training, batch \(batch.count)", of: batch.count, "sequences")
            defer { round.end() }
            _ = trainer.accumulateApart(batch) { _, logprobs in logprobs.map { $0.map { _ in scale } } }
            _ = trainer.step(AdamW.Settings(learningRate: learningRate))
        }
    }

    /// Times training steps: the median of up to `steps` rounds after 2 to warm up.
    func training(sequences: Int, length: Int, steps: Int = 7, adapter: LowRankAdapter? = nil) -> BenchMeasurement {
        // Measured first, since it takes memory of its own.
        let speeds = Roofline(model, rows: min(512, max(1, sequences * length / cores.count)), cores: cores)
        ProcessMemory.forgetPeak()
        let times = Stopwatch.times(steps, after: 2, trainingStep(sequences: sequences, length: length, adapter: adapter))
        // The backward pass takes two products for each forward one, or one with frozen weights; attention takes five for its two.
        let products = adapter == nil ? 3.0 : 2
        let work = products * model.sizes.productOperations + 3.5 * model.sizes.attentionOperations(positions: Double(length + 1) / 2)
        return line(
            adapter == nil ? "train_tokens_per_s" : "adapter_train_tokens_per_s", batch: sequences, length: length,
            value: Double(sequences * length) / times.sorted()[times.count / 2], unit: "tokens/s", roofline: speeds.kernels / work,
            blas: speeds.blas.map { $0 / work })
    }

    /// Sampling of `new` tokens after each of some random prompts.
    func samplingRound(sequences: Int, prompt: Int, new: Int) -> () -> Void {
        let prompts = model.sequences(sequences, length: prompt, key: key("prompts"))
        let round = samplingRound(by: model.directory.transformer, prompts: prompts, new: new)
        return { _ = round() }
    }

    /// Sampling of `new` tokens after each of the given prompts; a round returns the prompts with their continuations.
    func samplingRound(by transformer: Transformer, prompts: [[Int32]], new: Int) -> () -> [[Int32]] {
        // With drafts the speed would depend on how repetitive the text is.
        let sampler = Sampler(transformer, adapter: nil, cores: cores, drafter: nil)
        let requests = prompts.enumerated().map { index, tokens in ContinuationRequest(prompt: tokens, keys: [key("sample", index).key]) }
        let rule = DrawRule(temperature: 1, topK: 0, topP: 1)
        return {
            let round = LongWork("a round of sampling, batch \(prompts.count)", of: prompts.count, "sequences")
            defer { round.end() }
            // Every round has the same prompts, and is to read them.
            sampler.clearPrefixCache()
            let sampled = sampler.sample(requests, rule: rule, maximumTokens: new, stopTokens: [])
            return zip(prompts, sampled).map { prompt, continuations in prompt + continuations.flatMap(\.tokens) }
        }
    }

    /// Times sampling `new` tokens after each prompt: the best of 3 rounds, or of fewer if they are slow.
    func sampling(sequences: Int, prompt: Int, new: Int) -> BenchMeasurement {
        let times = Stopwatch.times(3, samplingRound(sequences: sequences, prompt: prompt, new: new))
        let together = model.directory.transformer.rowsTogether(capacity: prompt + new, cores: cores)
        let rows = min(together / cores.count, (sequences + cores.count - 1) / cores.count),
            context = Double(prompt) + Double(new) / 2
        let speeds = Roofline(model, rows: rows, cores: cores)
        let operations = model.sizes.productOperations + model.sizes.attentionOperations(positions: context)
        // A step reads all matrices once for its rows (those of all cores if they share a batch), and each row's KV cache.
        let steps = model.isLarge ? min(together, sequences) : rows
        let held = model.matrixBytes + Double(steps) * model.cacheBytes(positions: context)
        let read = Roofline.bandwidth(held / Double(model.isLarge ? cores.count : 1), cores: cores) / (held / Double(steps))
        return line(
            "sample_tokens_per_s", batch: sequences, length: prompt + new, value: Double(sequences * new) / (times.min() ?? 1),
            unit: "tokens/s", roofline: min(speeds.kernels / operations, read), blas: speeds.blas.map { min($0 / operations, read) })
    }

    /// Times a whole GRPO step, of an adapter if one is given: sampling, rewards, group advantages, gradient and optimiser.
    ///
    /// The result is the median of 3 rounds after 1 to warm up, or of fewer if they are slow.
    private func policyGradient(
        problems: Int, samplesPerProblem: Int, prompt: Int, new: Int, adapter: LowRankAdapter? = nil
    ) async throws -> BenchMeasurement {
        let speeds = Roofline(model, rows: 128, cores: cores)
        ProcessMemory.forgetPeak()
        let policy = EmbeddedPolicy(model.directory, name: model.name, adapter: adapter, cores: cores)
        let prompts = model.sequences(problems, length: prompt, key: key("problems"))
        let times = try await Stopwatch.times(3, after: 1) { round in
            let work = LongWork("a GRPO step", of: 2 * problems * samplesPerProblem)
            defer { work.end() }
            let requests = prompts.enumerated().map { index, tokens in
                SamplingRequest(prompt: tokens, count: samplesPerProblem, key: key("step", round, index))
            }
            let completions = try await policy.sample(requests, options: SamplingOptions(maximumTokens: new))
            let batch = zip(requests, completions).enumerated().flatMap { group, pair in
                let (request, completion_G) = pair
                // Nothing is to be learnt here; rewards only have to differ within a group.
                let reward_G = completion_G.map { completion in Double(completion.tokens.count { $0 % 2 == 0 }) / Double(new) as Double? }
                return zip(completion_G, groupNormalized(reward_G)).map { completion, advantage in
                    TrainingSequence(
                        context: request.prompt, targets: completion.tokens,
                        advantages: Array(repeating: Float(advantage), count: completion.tokens.count), behavior: completion.logprobs,
                        group: group)
                }
            }
            _ = try await policy.accumulateGradients(TrainingBatch(batch), objective: GroupRelative())
            _ = await policy.optimizerStep(OptimizerParameters(learningRate: 1e-4))
        }
        let (sequences, tokens) = (problems * samplesPerProblem, Double(prompt + new))
        let sampled =
            Double(new) * (model.sizes.productOperations + model.sizes.attentionOperations(positions: Double(prompt) + Double(new) / 2))
        let trained =
            tokens
            * ((adapter == nil ? 3.0 : 2) * model.sizes.productOperations + 3.5 * model.sizes.attentionOperations(positions: tokens / 2))
        let work: Double = Double(sequences) * (sampled + trained)
        return line(
            adapter == nil ? "grpo_step_s" : "adapter_grpo_step_s", batch: sequences, length: prompt + new,
            value: times.sorted()[times.count / 2], unit: "s",
            roofline: work / speeds.kernels, blas: speeds.blas.map { work / $0 })
    }

    /// One core's speed at tokenizing text like prose and programs; it has no roofline.
    private func encoding() -> BenchMeasurement {
        let speed = TokenizerBench(tokenizer: model.directory.tokenizer).encodeMegabytesPerSecond()
        return line("encode_mb_per_s", batch: 1, length: 1, value: speed, unit: "MB/s", roofline: nil, blas: nil)
    }

    private func bandwidth() -> BenchMeasurement {
        let cached = Roofline.bandwidth(0x1p19, cores: cores) / 1e9, memory = Roofline.bandwidth(0x1p28, cores: cores) / 1e9
        return line("memory_gb_per_s", batch: 1, length: 1, value: memory, unit: "GB/s", roofline: cached, blas: cached)
    }

    private func products() -> BenchMeasurement {
        let speeds = Roofline(model, rows: 512, cores: cores), blas = speeds.blas.map { $0 / 1e9 }
        return line("sgemm_gflops", batch: 512, length: 1, value: speeds.kernels / 1e9, unit: "GFLOP/s", roofline: blas, blas: blas)
    }

    /// The peak memory since the last reset, or since the start of the process if the system cannot reset it.
    private func memory(batch: Int, length: Int) -> BenchMeasurement {
        // Weights, gradient and two moments, 4 bytes each; or frozen weights.
        let isFrozen = model.directory.transformer.parameters.frozen != nil
        let least = (isFrozen ? model.matrixBytes : 16 * Double(model.parameters)) / 1e6
        return line(
            "peak_rss_mb", batch: batch, length: length, value: ProcessMemory.peakMegabytes, unit: "MB", roofline: least, blas: least)
    }

    func line(
        _ name: String, batch: Int, length: Int, value: Double, unit: String, roofline: Double?, blas: Double?
    ) -> BenchMeasurement {
        BenchMeasurement(
            name: name, model: model.name, parameters: model.parameters, batch: batch, length: length, cores: cores.count, value: value,
            unit: unit, roofline: roofline, rooflineOpenBLAS: blas)
    }
}

/// The benchmark of short programs, each judged in a sandbox of its own.
struct SandboxBench {
    let cores: Cores

    private static let together = 4
    private static let blocks = 5

    /// The median speed over blocks of 50 programs, after one block to warm up; it has no roofline.
    ///
    /// - Throws: `SandboxError` if no sandbox can be made.
    func measurement() async throws -> BenchMeasurement {
        let runner = try PythonRunner(try await .confined(), together: Self.together)
        let speeds: [Double]
        do {
            speeds = try await runner.programsPerSecond(blocks: Self.blocks + 1, together: Self.together)
        } catch {
            await runner.close()
            throw error
        }
        await runner.close()
        return BenchMeasurement(
            name: "sandbox_programs_per_s", model: "none", parameters: 0, batch: Self.together, length: 1, cores: cores.count,
            value: speeds.dropFirst().sorted()[Self.blocks / 2], unit: "programs/s", roofline: nil, rooflineOpenBLAS: nil)
    }
}

/// Speed against batch, sequence length, model size and cores, one thing varied at a time from a common middle.
struct ScalingBench {
    let cores: Cores
    /// Gets the name of the next measurement.
    let note: (String) -> Void

    /// Reports each figure as soon as it is known.
    func measure(report: (BenchMeasurement) throws -> Void) async throws {
        let middle = try BenchModel(BenchModel.sizes[1])
        let bench = Bench(model: middle, cores: cores)
        for batch in [1, 4, 16, 64, 256] {
            note("training, batch \(batch)")
            try report(try await Cancellation.heeding { bench.training(sequences: batch, length: 64, steps: 5) })
        }
        for batch in [1, 8, 64, 512] {
            note("sampling, batch \(batch)")
            try report(try await Cancellation.heeding { bench.sampling(sequences: batch, prompt: 16, new: 64) })
        }
        for length in [16, 256, 1024, 2048] {
            note("length \(length)")
            try report(try await Cancellation.heeding { bench.training(sequences: 8192 / length, length: length, steps: 5) })
            try report(
                try await Cancellation.heeding { bench.sampling(sequences: 16, prompt: 16, new: length - 16 + (length == 16 ? 16 : 0)) })
        }
        for size in BenchModel.scalingSizes where size.name != middle.name {
            note("size \(size.name)")
            let bench = Bench(model: try BenchModel(size), cores: cores)
            try report(try await Cancellation.heeding { bench.training(sequences: 64, length: 64, steps: 3) })
            try report(try await Cancellation.heeding { bench.sampling(sequences: 64, prompt: 16, new: 64) })
        }
        for count in 1..<max(2, cores.count) {
            note("cores: \(count)")
            let bench = Bench(model: middle, cores: Cores(count))
            try report(try await Cancellation.heeding { bench.training(sequences: 64, length: 64, steps: 5) })
            try report(try await Cancellation.heeding { bench.sampling(sequences: 64, prompt: 16, new: 64) })
        }
    }
}

/// The benchmark of a tokenizer, on one core.
struct TokenizerBench {
    let tokenizer: BPETokenizer

    private static let megabytes = 4.0
    private static let words = [
        "the", "of", "and", "to", "in", "is", "that", "for", "it", "as", "was", "with", "be", "by", "on", "not", "this", "are", "from",
        "return",
        "let", "func", "value", "index", "number", "result", "don't", "it's", "because", "between", "naïve", "café",
    ]
    private static let marks = [", ", ". ", "\n", "\n    ", " = ", "(", ") ", " + ", "[i]", ";\n"]

    /// Millions of bytes of text a second: the best of 3, over pieces as long as a page.
    func encodeMegabytesPerSecond() -> Double {
        let pages = Self.pages()
        let bytes = pages.reduce(0) { $0 + $1.utf8.count }
        let times = (0..<3).map { _ in
            Stopwatch.seconds { for page in pages { _ = tokenizer.encode(page) } }
        }
        return Double(bytes) / 1e6 / (times.min() ?? 1)
    }

    /// Words, numbers and marks as in prose and programs, and words that occur once.
    static func pages() -> [String] {
        var generator = SeedTree(root: 0)("bench")("text").generator
        var pages: [String] = []
        var bytes = 0
        while Double(bytes) < megabytes * 1e6 {
            var page = ""
            while page.utf8.count < 2000 {
                switch generator.index(below: 10) {
                case 0: page += marks[generator.index(below: marks.count)]
                case 1: page += "\(generator.index(below: 10_000)) "
                case 2: page += String((0..<7).map { _ in Character(Unicode.Scalar(UInt8(97 + generator.index(below: 26)))) }) + " "
                default: page += words[generator.index(below: words.count)] + " "
                }
            }
            bytes += page.utf8.count
            pages.append(page)
        }
        return pages
    }
}
