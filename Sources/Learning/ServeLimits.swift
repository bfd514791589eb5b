import Autodidact
import Backends
import Composition
import Foundation
import LanguageModel
import Tensors

/// The limits of a server's engine and connections.
public struct ServeLimits: Sendable, Hashable {
    /// The most tokens of a prompt and its answer; nil for the model's context length, at most 4,096.
    public var context: Int?
    /// The sequences in one batch; nil for as many as increase throughput and fit a KV cache of 2 GiB.
    public var sequences: Int?
    /// The sequences that may be queued.
    ///
    /// Further requests are told to retry.
    public var waiting: Int
    /// The connections that may be open at once.
    public var connections: Int
    /// The largest request body, in KiB; for a predictor of images the default becomes 16 MiB.
    public var bodyKiB: Int
    /// The seconds that open requests may take once the server shuts down.
    public var drainSeconds: Int

    package static let defaultContext = 4096
    package static let largestBodyKiB = 1 << 18
    /// The limit that takes the place of the default one for a predictor of images; it admits a photo of 12 MiB.
    static let imageBodyKiB = 1 << 14
    private static let cacheBytes = 2 << 30

    /// Limits with the defaults of `autodidact serve`.
    public init(
        context: Int? = nil, sequences: Int? = nil, waiting: Int = 512, connections: Int = 512, bodyKiB: Int = 1024, drainSeconds: Int = 30
    ) {
        (self.context, self.sequences, self.waiting) = (context, sequences, waiting)
        (self.connections, self.bodyKiB, self.drainSeconds) = (connections, bodyKiB, drainSeconds)
    }

    /// Each limit with its option's name and its allowed range.
    package var ranges: [(name: String, number: Int?, range: ClosedRange<Int>)] {
        [
            ("context", context, 1...CountLimits.items), ("sequences", sequences, 1...CountLimits.samples),
            ("waiting", waiting, 1...CountLimits.items), ("connections", connections, 1...CountLimits.items),
            ("body-kib", bodyKiB, 1...Self.largestBodyKiB), ("drain", drainSeconds, 0...CountLimits.items),
        ]
    }

    /// Returns the limits of an engine for this model.
    ///
    /// - Throws: `BadInput` if the context exceeds the model's, or the KV cache exceeds the machine's memory.
    func engineLimits(for model: ServedModel, cores: Cores) throws(BadInput) -> EmbeddedEngine.Limits {
        let transformer = model.directory.transformer
        let positions = transformer.architecture.contextLength
        if let context, context > positions { throw BadInput("--context is \(context), but the model has \(positions) positions") }
        let context = context ?? min(positions, Self.defaultContext)
        let rows = EmbeddedEngine.rows(of: transformer, context: context, cores: cores, cacheBytes: Self.cacheBytes)
        let limits = EmbeddedEngine.Limits(context: context, rows: sequences ?? rows, waiting: waiting)
        let prefixes = ContinuousBatch.prefixCacheBytes(of: transformer, rows: limits.rows, capacity: context)
        let (kept, memory) = (limits.rows * transformer.cacheBytes(ofRow: context) + prefixes, ProcessInfo.processInfo.physicalMemory)
        guard kept < memory else {
            throw BadInput(
                "\(limits.rows) sequences of \(context) tokens would need a KV cache of \(kept >> 20) MiB, and this machine has "
                    + "\(memory >> 20) MiB; lower --sequences or --context")
        }
        return limits
    }
}
