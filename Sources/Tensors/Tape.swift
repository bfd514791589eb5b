/// An autodiff tape, which records operations and plays their gradients back.
///
/// Operations are methods, one file each with forward and backward side by side. A tape belongs to one thread. With
/// `recording: false` the same operations only compute: the sampler and the trainer share one forward.
public final class Tape {
    /// Whether gradients will be asked for.
    public private(set) var isRecording: Bool
    let pool: BufferPool
    /// The accumulator of parameters' gradients; other parameters are constants, for which no product is computed.
    private let parameterGradients: ParameterGradients?
    /// The cores that share each operation; nil if the tape's thread does them alone.
    ///
    /// Results do not depend on it. A tape that is handed to another thread gets that thread's workers.
    package var workers: WorkerGroup?
    /// Whether logits are kept for the backward pass, which spares one of the head's products; a head's own gradient is then summed in
    /// another order.
    package var keepsLogits = false
    /// The probability of unlikely tokens that the backward pass of a frozen head may leave out at each position.
    package var vocabularyTolerance: Float = 0
    /// The floats of activations beyond which a model should use `checkpoint`.
    package var activationLimit = Int.max
    /// The number of a model's lower blocks that it should compute as a `constant`.
    package var frozenBlocks = 0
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

    /// Computes `body(x)` and frees its activations, which the backward pass computes again (gradient checkpointing, arXiv:1604.06174).
    ///
    /// Gradients keep their bits. `body` must return a new tensor with the same values each time, and pass on no other.
    package func checkpoint(_ x: Tensor, _ body: @escaping (Tensor) -> Tensor) -> Tensor {
        let first = steps.count
        let result = body(x)
        steps.removeSubrange(first...)
        // The result itself may hold its inputs, from which it can be computed again.
        let y = Tensor(shape: result.shape, storage: result.storage, offset: result.offset, requiresGradient: result.requiresGradient)
        guard y.requiresGradient else { return y }
        steps.append { [self, recorded = strips] in
            guard let gradient = y.gradient else { return }
            self.strips = recorded
            // The steps that this records are the next to be played.
            body(x).gradient = gradient
            y.gradient = nil
        }
        return y
    }

    /// Computes `body` without recording it, so that the backward pass ends at its result.
    package func constant(_ body: () -> Tensor) -> Tensor {
        let wasRecording = isRecording
        isRecording = false
        defer { isRecording = wasRecording }
        return body()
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
    struct GradientSlot: Sendable {
        let storage: Storage
        let offset: Int
        let count: Int
        let isFresh: Bool
        var base: UnsafeMutablePointer<Float> { unsafe storage.base + offset }
        /// The addend for a product: the slot itself, or nil while it is fresh.
        var addend: UnsafePointer<Float>? { isFresh ? nil : unsafe UnsafePointer(base) }
    }

    /// The slot with zeros written if it was fresh, for operations that only add.
    func zeroed(_ slot: GradientSlot) -> GradientSlot {
        let (storage, offset) = (slot.storage, slot.offset)
        if slot.isFresh { shareFloats(slot.count) { storage.clear(offset + $0.lowerBound..<offset + $0.upperBound) } }
        return GradientSlot(storage: storage, offset: offset, count: slot.count, isFresh: false)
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
        unsafe zeroed(gradient(of: tensor)).base
    }

    /// Whether a contribution to this tensor's gradient is wanted.
    func wantsGradient(_ tensor: Tensor) -> Bool {
        guard isRecording && tensor.requiresGradient else { return false }
        guard tensor.parameterOffset != nil else { return true }
        return parameterGradients.map { $0.parameters === tensor.parameters } ?? false
    }
}
