import CKernels
import Synchronization

/// One named array among a model's parameters.
public struct ParameterSpecification: Sendable, Hashable {
    /// The name in checkpoints.
    public let name: String
    /// Sizes, outermost first.
    public let shape: [Int]
    /// Whether weight decay applies (matrices), or not (gains).
    public let decays: Bool

    /// A named array.
    public init(_ name: String, shape: [Int], decays: Bool) {
        self.name = name
        self.shape = shape
        self.decays = decays
    }

    /// How many numbers.
    public var count: Int { shape.reduce(1, *) }
}

/// All parameters of a model in one contiguous storage, in the order of their specifications.
///
/// Arrays that follow each other can be used as one (query, key and value projections as a single matrix), gradients and optimiser
/// moments have the same layout, and a snapshot is one copy. Written only between parallel sections.
///
/// Frozen parameters never change once they are written. Their matrices are held once, as products read them, and there is no storage of
/// all values: they are read array by array.
public final class Parameters: Sendable {
    /// The arrays, in order.
    public let specifications: [ParameterSpecification]
    /// How many numbers in all.
    public let count: Int
    /// The storage format of frozen matrices; nil if the parameters may change.
    public let frozen: FrozenForm?
    /// The precision of products with them; parameters that may change are always exact.
    public let precision: Precision
    /// Whether 256 numbers of a frozen row of bytes share a scale, in place of 64.
    private let isCoarse: Bool
    /// All values; nil if they are frozen.
    private let live: Storage?
    /// The frozen arrays that are not matrices, end to end, with their positions there by the offsets of their first numbers.
    private let vectors: (storage: Storage, places: [Int: Int])
    /// The matrices of frozen parameters, of one array or more each, by the same offsets.
    private let matrices = Mutex<[Int: FrozenMatrix]>([:])
    private let offsets: [String: Int]
    private let version = Atomic<Int>(0)

    /// Zeros for the given arrays, or frozen ones that are to be written once.
    public convenience init(_ specifications: [ParameterSpecification], frozen: FrozenForm? = nil, precision: Precision = .exact) {
        self.init(specifications, frozen: frozen, precision: precision, isCoarse: false)
    }

    /// Frozen parameters whose products round both factors to 8 bits, with a scale for each 256 numbers.
    ///
    /// For many rows, these products are faster than those of `FrozenForm.int8`, and have up to twice their error.
    package convenience init(inCoarseBytes specifications: [ParameterSpecification]) {
        self.init(specifications, frozen: .int8, precision: .fastest, isCoarse: true)
    }

    private init(_ specifications: [ParameterSpecification], frozen: FrozenForm?, precision: Precision, isCoarse: Bool) {
        self.isCoarse = isCoarse
        self.specifications = specifications
        self.frozen = frozen
        self.precision = frozen == nil ? .exact : precision
        var offsets: [String: Int] = [:]
        var places: [Int: Int] = [:]
        var (offset, place) = (0, 0)
        for specification in specifications {
            precondition(offsets[specification.name] == nil, "two parameters are named \(specification.name)")
            offsets[specification.name] = offset
            if frozen != nil && specification.shape.count != 2 {
                places[offset] = place
                place += specification.count
            }
            offset += specification.count
        }
        self.offsets = offsets
        vectors = (Storage(count: place), places)
        count = offset
        live = frozen == nil ? Storage(count: offset) : nil
    }

    /// The arithmetic of forward products with their matrices on this processor.
    public var arithmetic: Arithmetic { frozen?.arithmetic(at: precision) ?? .float32 }

    /// All values of parameters that may change.
    public var storage: Storage {
        guard let live else { preconditionFailure("frozen parameters do not change and are read array by array") }
        return live
    }

    /// The offset of an array.
    public func offset(of name: String) -> Int {
        guard let offset = offsets[name] else { preconditionFailure("no parameter is named \(name)") }
        return offset
    }

    /// A tensor over the array `name`, or over it and those that follow, seen as `shape`.
    public func tensor(_ name: String, shape: [Int]) -> Tensor {
        let offset = offset(of: name)
        precondition(offset + shape.reduce(1, *) <= count, "\(name) as \(shape) reaches past the parameters")
        if let frozen {
            guard shape.count == 2 else {
                guard let place = vectors.places[offset] else { preconditionFailure("\(name) is frozen as a matrix, not as \(shape)") }
                return Tensor(
                    shape: shape, storage: vectors.storage, offset: place, parameterOffset: offset, parameters: self, requiresGradient: true
                )
            }
            let matrix = matrices.withLock { matrices in
                let matrix =
                    matrices[offset]
                    ?? FrozenMatrix(rows: shape[0], columns: shape[1], form: frozen, precision: precision, isCoarse: isCoarse)
                matrices[offset] = matrix
                return matrix
            }
            precondition([matrix.rows, matrix.columns] == shape, "\(name) is frozen as \([matrix.rows, matrix.columns]), not \(shape)")
            return Tensor(matrix, parameterOffset: offset, parameters: self)
        }
        let packing = shape.count == 2 ? PackedMatrix(self, offset: offset, rows: shape[0], columns: shape[1]) : nil
        return Tensor(
            shape: shape, storage: storage, offset: offset, parameterOffset: offset, parameters: self, packing: packing,
            requiresGradient: true
        )
    }

    /// A copy of every array with its name, in order.
    public var namedArrays: [(name: String, shape: [Int], floats: [Float])] {
        specifications.map { ($0.name, $0.shape, values(of: $0.name, in: 0..<$0.count)) }
    }

    /// A copy of some of an array's numbers, as they are held.
    public func values(of name: String, in range: Range<Int>) -> [Float] {
        let offset = offset(of: name)
        if let live { return live.read(offset + range.lowerBound..<offset + range.upperBound) }
        if let place = vectors.places[offset] { return vectors.storage.read(place + range.lowerBound..<place + range.upperBound) }
        let (matrix, row) = matrix(at: offset), C = matrix.columns
        // Whole rows, of which the ends are left out.
        let rows = range.lowerBound / C..<(range.upperBound + C - 1) / C
        let values = Storage(unwritten: rows.count * C)
        unsafe matrix.read(row + rows.lowerBound..<row + rows.upperBound, into: values.base)
        return values.read(range.lowerBound - rows.lowerBound * C..<range.upperBound - rows.lowerBound * C)
    }

    /// Writes an array's numbers in one piece or several: `fill` gets a piece's offset within the array, and its memory.
    ///
    /// `didChange` must be called when all is written.
    /// - Returns: Whether all of them are finite.
    public func write<Failure: Error>(
        _ name: String, _ fill: (_ start: Int, _ piece: inout MutableSpan<Float>) throws(Failure) -> Void
    ) throws(Failure) -> Bool {
        guard let specification = specifications.first(where: { $0.name == name }) else {
            preconditionFailure("no parameter is named \(name)")
        }
        let offset = offset(of: name), count = specification.count
        if let (storage, start) = live.map({ ($0, offset) }) ?? vectors.places[offset].map({ (vectors.storage, $0) }) {
            try storage.withMutableSpan(start..<start + count) { (piece) throws(Failure) in try fill(0, &piece) }
            return storage.isFinite(in: start..<start + count)
        }
        let (matrix, first) = matrix(at: offset), C = matrix.columns, rows = max(1, Self.piece / C), total = count / C
        let piece = Storage(unwritten: min(rows, total) * C)
        var isFinite = true
        for row in stride(from: 0, to: total, by: rows) {
            let held = min(rows, total - row)
            try piece.withMutableSpan(0..<held * C) { (span) throws(Failure) in try fill(row * C, &span) }
            isFinite = isFinite && piece.isFinite(in: 0..<held * C)
            unsafe matrix.write(piece.base, rows: first + row..<first + row + held)
        }
        return isFinite
    }

    /// Numbers of a frozen matrix that are written at once.
    private static let piece = 1 << 20

    /// The frozen matrix that holds the array at an offset, and the array's first row there.
    private func matrix(at offset: Int) -> (matrix: FrozenMatrix, row: Int) {
        let found = matrices.withLock { $0.first { $0.key <= offset && offset < $0.key + $0.value.rows * $0.value.columns } }
        guard let found else { preconditionFailure("frozen parameters are written and read once their matrices were asked for") }
        return (found.value, (offset - found.key) / found.value.columns)
    }

    /// Must be called after every change of values, so that packed copies are renewed.
    public func didChange() {
        version.add(1, ordering: .sequentiallyConsistent)
    }

    /// How often the values have changed.
    package var currentVersion: Int { version.load(ordering: .sequentiallyConsistent) }
}

/// A parameter matrix W [rows, columns] in the packed form of the product kernel, renewed when the parameters change.
final class PackedMatrix: Sendable {
    /// Which product the packed copy serves.
    enum Side: Int {
        /// x · Wᵀ
        case transposed
        /// x · W
        case plain
    }
    /// A packed copy: its memory is made once, and filled again by the first thread that finds it stale.
    private final class Copy: Sendable {
        let storage = AtomicLazyReference<Storage>()
        let version = Atomic<Int>(-1)
        let filling = Mutex<Void>(())
    }
    private let parameters: Parameters
    private let offset: Int
    private let rows: Int
    private let columns: Int
    private let transposed = Copy()
    private let plain = Copy()

    init(_ parameters: Parameters, offset: Int, rows: Int, columns: Int) {
        self.parameters = parameters
        self.offset = offset
        self.rows = rows
        self.columns = columns
    }

    /// The packed copy of the present values; without a lock if it is up to date, for all cores ask for it at once.
    func packed(_ side: Side) -> Storage {
        let copy = side == .transposed ? transposed : plain
        let current = parameters.currentVersion
        if copy.version.load(ordering: .acquiring) == current, let storage = copy.storage.load() { return storage }
        return copy.filling.withLock { _ in
            let K = side == .transposed ? columns : rows
            let N = side == .transposed ? rows : columns
            let storage = copy.storage.load() ?? copy.storage.storeIfNil(Storage(unwritten: ck_packed_size(K, N)))
            if copy.version.load(ordering: .acquiring) != current {
                unsafe ck_pack(parameters.storage.base + offset, columns, K, N, side == .transposed ? 1 : 0, storage.base)
                copy.version.store(current, ordering: .releasing)
            }
            return storage
        }
    }
}

extension Tensor {
    /// Renews the packed copies of a parameter matrix, so that cores that are about to use it need not wait for one another.
    package func pack(forBackward: Bool) {
        guard let packing, MatrixProduct.usesKernels else { return }
        _ = packing.packed(.transposed)
        if forBackward { _ = packing.packed(.plain) }
    }
}
