/// The rules for how a generation's training builds on earlier generations, which many papers vary in ablations.
///
/// `Workshop.begin` and `Workshop.pastEpisodes` carry it out. Earlier episodes come from the ledger, so a resumed run has the same pool.
public struct RoundSchedule: Sendable, Hashable, Codable {
    /// The starting point of training.
    public enum Start: String, Sendable, Hashable, Codable, CaseIterable {
        /// The incumbent (online RFT, B-STaR arXiv:2412.17256).
        case `continue`
        /// The base model, anew in every generation (STaR arXiv:2203.14465, ReST-EM arXiv:2312.06585).
        case restart
    }

    /// The treatment of the optimiser's moments and step count.
    public enum OptimizerMemory: String, Sendable, Hashable, Codable, CaseIterable {
        /// Carried over from the incumbent.
        case kept
        /// Reset to their initial state.
        case reset
    }

    /// The generations whose episodes are trained on.
    public enum Pool: Sendable, Hashable {
        /// The episodes of this generation.
        case thisRound
        /// The episodes of the given number of most recent generations, including this one.
        case window(Int)
        /// The episodes of all generations so far.
        case accumulated
    }

    /// The starting point of training.
    public var start: Start
    /// Whether the optimiser's state is kept or reset.
    public var optimizer: OptimizerMemory
    /// The generations whose episodes are trained on.
    public var pool: Pool
    /// The state that the KL, or the ratio of a preference objective, refers to.
    public var reference: ReferencePoint

    /// Creates a schedule; by default training continues from the incumbent on this round's episodes.
    public init(
        start: Start = .continue, optimizer: OptimizerMemory = .kept, pool: Pool = .thisRound, reference: ReferencePoint = .generationStart
    ) {
        self.start = start
        self.optimizer = optimizer
        self.pool = pool
        self.reference = reference
    }
}

/// A state of the policy that a reference can be taken from.
public enum ReferencePoint: String, Sendable, Hashable, Codable {
    /// The incumbent that this generation began with.
    case generationStart
    /// The incumbent before that one, or the base if there was none.
    case previous
    /// The model that the run began with.
    case base
}

extension Workshop {
    /// Whether the policy was still the base at a point.
    ///
    /// - Throws: Any error of the run's ledger.
    public func isBase(_ point: ReferencePoint) async throws -> Bool { try await state(point).weightsHash == base.weightsHash }

    /// The policy at a point.
    func state(_ point: ReferencePoint) async throws -> PolicySnapshot {
        switch point {
        case .generationStart: start
        case .previous: try await previous() ?? base
        case .base: base
        }
    }
}

extension RoundSchedule.Pool: LosslessStringConvertible, Codable {
    /// The text form used in settings: `this-round`, `window:N` or `accumulated`.
    public var description: String {
        switch self {
        case .thisRound: "this-round"
        case .window(let rounds): "window:\(rounds)"
        case .accumulated: "accumulated"
        }
    }

    /// Reads the text form; nil for anything else.
    public init?(_ description: String) {
        switch description {
        case "this-round": self = .thisRound
        case "accumulated": self = .accumulated
        default:
            guard description.hasPrefix("window:"), let rounds = Int(description.dropFirst(7)), rounds > 0 else { return nil }
            self = .window(rounds)
        }
    }

    /// Encodes the text form.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(description)
    }

    /// Decodes the text form.
    public init(from decoder: any Decoder) throws {
        self = try decoder.decodeText(allowed: "this-round, accumulated or window:N with N from 1 up") { Self($0) }
    }

    /// The earlier generations whose episodes belong to the pool in generation `number`.
    package func earlier(before number: Int) -> Range<Int> {
        switch self {
        case .thisRound: number..<number
        case .window(let rounds): max(1, number - rounds + 1)..<number
        case .accumulated: 1..<number
        }
    }
}
