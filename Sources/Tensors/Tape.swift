/// An autodiff tape, which records operations and plays their gradients back.
///
/// Operations are methods, one file each with forward and backward side by side. A tape belongs to one thread. With
/// `recording: false` the same operations only compute: the sampler and the trainer share one forward.
public final class Tape {
    /// Whether gradients will be asked for.
    public let isRecording: Bool
    let pool: BufferPool
    /// The accumulator of parameters' gradients; other parameters are constants, for which no product is computed.
    private let parameterGradients: ParameterGradients?
    /// The cores that share each operation; nil if the tape's thread does them alone.
    let workers: WorkerGroup?
    /// Once rows were dropped (`keeping`): those that are left of each strip over which a weight's gradient is summed.
    var strips: [Range<Int>]?
    private var steps: [() -> Void] = []

    /// A tape that adds the gradients of one set of parameters to `gradients`; nil if none are wanted.
    public init(recording: Bool, pool: BufferPool = BufferPool(), gradients: ParameterGradients? = nil) {
        isRecording = recording
        self.pool = pool
        parameterGradients = gradients
        workers = nil
    }

    /// A tape that only computes, each operation on all workers.
    package init(pool: BufferPool, workers: WorkerGroup?) {
        isRecording = false
        self.pool = pool
        parameterGradients = nil
        self.workers = workers
    }

    /// A recording tape whose operations are shared among workers, forward and backward.
    package init(pool: BufferPool, gradients: ParameterGradients, workers: WorkerGroup) {
        isRecording = true
        self.pool = pool
        parameterGradients = gradients
        self.workers = workers
    }

    /// Runs the recorded operations backward from `tensor`, whose gradient is `seed` (ones if nil), and forgets them.
    ///
    /// Each operation's memory is given back as soon as it has been played. If the computation is cancelled, the rest is not played.
    public func backward(from tensor: Tensor, seed: [Float]? = nil) {
        precondition(isRecording, "this tape does not record")
        precondition(seed.map { $0.count == tensor.count } ?? true, "a seed of \(seed?.count ?? 0) for shape \(tensor.shape)")
        let seed = seed ?? Array(repeating: 1, count: tensor.count)
        accumulate(gradient(of: tensor), tensor.count) { seed[$0] }
        while let step = steps.popLast() {
            if Cancellation.isCancelled { steps = [] } else { step() }
        }
    }

    /// A new tensor of this tape with arbitrary contents.
    func make(_ shape: [Int], requiresGradient: Bool) -> Tensor {
        Tensor(
            shape: shape, storage: pool.storage(shape.reduce(1, *)), requiresGradient: isRecording && requiresGradient
        )
    }

    /// Adds a backward step for `output`; it runs only if a gradient has reached the output by then.
    func record(_ output: Tensor, _ step: @escaping (_ dOutput: UnsafeMutablePointer<Float>) -> Void) {
        guard output.requiresGradient else { return }
        steps.append {
            guard let gradient = output.gradient else { return }
            unsafe step(gradient.base)
            // Everything upstream has been served: the memory can go.
            output.gradient = nil
        }
    }

    /// Gives back the memory of an operation's result until the backward pass asks for it, if that operation can compute it again.
    ///
    /// For results that cost little to compute compared with the cost of keeping them. To be called once the forward pass has used the
    /// tensor.
    public func forget(_ tensor: Tensor) {
        if isRecording { tensor.forget() }
    }

    /// Computes an operation's result, and states how to do it again.
    func compute(_ output: Tensor, _ fill: @escaping (UnsafeMutablePointer<Float>) -> Void) {
        unsafe fill(output.base)
        guard isRecording else { return }
        let pool = pool, count = output.count
        output.isComputed {
            let storage = pool.storage(count)
            unsafe fill(storage.base)
            return storage
        }
    }

    /// Adds a backward step for an in-place addition to `output`: it runs before the step of the operation that made `output`, to which
    /// it leaves the gradient.
    func recordAddition(to output: Tensor, _ step: @escaping (_ dOutput: UnsafeMutablePointer<Float>) -> Void) {
        guard output.requiresGradient else { return }
        steps.append {
            guard let gradient = output.gradient else { return }
            unsafe step(gradient.base)
        }
    }

    /// The destination of contributions to dLoss/dtensor.
    ///
    /// `isFresh` means that the memory holds nothing yet and must be set, not added to.
    struct GradientSlot {
        let storage: Storage
        let offset: Int
        let count: Int
        let isFresh: Bool
        var base: UnsafeMutablePointer<Float> { unsafe storage.base + offset }
        /// The addend for a product: the slot itself, or nil while it is fresh.
        var addend: UnsafePointer<Float>? { isFresh ? nil : unsafe UnsafePointer(base) }

        /// The slot with zeros written if it was fresh, for operations that only add.
        func zeroed() -> GradientSlot {
            if isFresh { storage.clear(offset..<offset + count) }
            return GradientSlot(storage: storage, offset: offset, count: count, isFresh: false)
        }
    }

    func gradient(of tensor: Tensor) -> GradientSlot {
        if let offset = tensor.parameterOffset, let parameterGradients {
            precondition(parameterGradients.parameters === tensor.parameters, "the gradient of a parameter that does not learn")
            let isFresh = parameterGradients.claim(offset, tensor.count)
            return GradientSlot(storage: parameterGradients.storage, offset: offset, count: tensor.count, isFresh: isFresh)
        }
        if let gradient = tensor.gradient { return GradientSlot(storage: gradient, offset: 0, count: tensor.count, isFresh: false) }
        let storage = pool.storage(tensor.count)
        tensor.gradient = storage
        return GradientSlot(storage: storage, offset: 0, count: tensor.count, isFresh: true)
    }

    /// The slot with zeros written if it was fresh, for kernels that only add.
    func zeroedGradient(of tensor: Tensor) -> UnsafeMutablePointer<Float> {
        unsafe gradient(of: tensor).zeroed().base
    }

    /// Whether a contribution to this tensor's gradient is wanted.
    func wantsGradient(_ tensor: Tensor) -> Bool {
        guard isRecording && tensor.requiresGradient else { return false }
        guard tensor.parameterOffset != nil else { return true }
        return parameterGradients.map { $0.parameters === tensor.parameters } ?? false
    }
}

/// A dense fp32 array: shape and memory.
///
/// Made by a `Tape`'s operations, by `Parameters`, or from numbers.
///
/// `@unchecked Sendable`: a tensor belongs to one tape and its thread; parameters' tensors hold no gradient of their own.
public final class Tensor: @unchecked Sendable {
    /// Sizes, outermost first; row-major.
    public let shape: [Int]
    let offset: Int
    /// For a parameter, the offset of its gradient in a tape's parameter gradients.
    let parameterOffset: Int?
    /// Whose parameter it is; a tape adds up the gradients of one set of parameters only.
    let parameters: Parameters?
    /// Its matrix packed for products, for a parameter.
    let packing: PackedMatrix?
    /// Its matrix if it no longer changes, which then has no memory in the order of its rows.
    let frozen: FrozenMatrix?
    /// dLoss/dself, made when the first contribution arrives; nil for parameters.
    var gradient: Storage?
    let requiresGradient: Bool
    private var held: Storage?
    /// Fills a tensor's memory again from its inputs.
    private var recipe: (() -> Storage)?

    init(
        shape: [Int], storage: Storage, offset: Int = 0, parameterOffset: Int? = nil, parameters: Parameters? = nil,
        packing: PackedMatrix? = nil, requiresGradient: Bool
    ) {
        self.shape = shape
        held = storage
        self.offset = offset
        self.parameterOffset = parameterOffset
        self.parameters = parameters
        self.packing = packing
        frozen = nil
        self.requiresGradient = requiresGradient
    }

    /// A parameter matrix that no longer changes.
    init(_ frozen: FrozenMatrix, parameterOffset: Int, parameters: Parameters) {
        shape = [frozen.rows, frozen.columns]
        offset = 0
        self.parameterOffset = parameterOffset
        self.parameters = parameters
        packing = nil
        self.frozen = frozen
        requiresGradient = true
    }

    /// Its memory; computed again if it was given back.
    var storage: Storage {
        if let held { return held }
        precondition(frozen == nil, "a frozen matrix of shape \(shape) is only multiplied with, and read by rows")
        guard let recipe else { preconditionFailure("a tensor's memory is gone and nothing can compute it again") }
        let storage = recipe()
        held = storage
        return storage
    }

    /// States how the memory can be filled again, so that it may be given back.
    func isComputed(by recipe: @escaping () -> Storage) {
        self.recipe = recipe
    }

    /// Releases the memory until it is needed, if it can be computed again.
    func forget() {
        if recipe != nil { held = nil }
    }

    /// A constant, or a leaf whose gradient is wanted.
    public convenience init(_ values: [Float], shape: [Int], requiresGradient: Bool = false) {
        precondition(shape.reduce(1, *) == values.count, "\(values.count) values do not fill shape \(shape)")
        let storage = Storage(count: values.count)
        storage.write(values)
        self.init(shape: shape, storage: storage, requiresGradient: requiresGradient)
    }

    /// How many numbers it holds.
    public var count: Int { shape.reduce(1, *) }

    /// The size of the last axis; 1 for a scalar.
    public var width: Int { shape.last ?? 1 }

    /// The product of all axes but the last.
    public var rows: Int { shape.dropLast().reduce(1, *) }

    /// A copy of its numbers, row-major.
    public var values: [Float] { storage.read(offset..<offset + count) }

    /// A copy of dLoss/dself after `Tape.backward`, or nil if nothing arrived.
    ///
    /// Parameters' gradients are with the tape.
    public var gradientValues: [Float]? { gradient?.read(0..<count) }

    /// The columns `range` of each row, without a copy.
    public func columns(_ range: Range<Int>) -> Columns {
        precondition(range.lowerBound >= 0 && range.upperBound <= width, "columns \(range) of a row of \(width)")
        return Columns(tensor: self, start: range.lowerBound, width: range.count)
    }

    /// All columns.
    public var allColumns: Columns { Columns(tensor: self, start: 0, width: width) }

    package var base: UnsafeMutablePointer<Float> { unsafe storage.base + offset }
}

/// Some columns of a tensor's rows, in place: the queries within fused query-key-value rows, say.
public struct Columns: Sendable {
    /// Whose columns.
    public let tensor: Tensor
    /// The first.
    public let start: Int
    /// How many.
    public let width: Int

    /// Distance from one row to the next.
    var stride: Int { tensor.width }
    var base: UnsafeMutablePointer<Float> { unsafe tensor.base + start }
}
