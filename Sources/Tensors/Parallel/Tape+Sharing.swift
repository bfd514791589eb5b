import CKernels

extension Tape {
    /// The cores that share this tape's operations at the moment.
    var coreCount: Int { workers?.count ?? 1 }

    /// The number of pieces to cut an operation into: more than cores, since one of them may be slower.
    var pieceCount: Int { coreCount > 1 ? 4 * coreCount : 1 }

    /// Floats that a piece should touch at least, which takes a few microseconds: handing it to another core takes about one.
    private static let grain = 1 << 13

    /// Does an operation's rows, or columns, in ranges that begin at multiples of `unit`: all at once, or shared among the workers.
    ///
    /// - Parameter floats: About how many floats each of the `count` touches; nil if each is worth a core.
    func share(_ count: Int, unit: Int = 1, floats: Int? = nil, _ body: @escaping @Sendable (Range<Int>) -> Void) {
        let units = (count + unit - 1) / unit, pieces = min(units, pieceCount, floats.map { count * $0 / Self.grain } ?? units)
        guard let workers, pieces > 1 else { return body(0..<count) }
        workers.forEach(pieces) { piece in
            // Pieces shrink towards the end, so that the cores finish together.
            func start(_ piece: Int) -> Int { (piece + (units - pieces) * piece * (2 * pieces - piece) / (pieces * pieces)) * unit }
            body(start(piece)..<min(count, start(piece + 1)))
        }
    }

    /// Does a matrix product [M, N] over K in blocks of rows and columns that the kernels can begin at.
    ///
    /// Columns are cut first, since each block of rows reads and unpacks the weights again.
    func shareProduct(M: Int, N: Int, K: Int, _ body: @escaping @Sendable (_ rows: Range<Int>, _ columns: Range<Int>) -> Void) {
        guard coreCount > 1 && M > 0 && N > 0 else { return body(0..<M, 0..<N) }
        let (panel, group) = (Int(CK_PANEL), Int(CK_DOT_ROWS)), panels = (N + panel - 1) / panel
        let wanted = max((pieceCount + panels - 1) / panels, (M + Int(CK_BLOCK_ROWS) - 1) / Int(CK_BLOCK_ROWS))
        let height = ((M + wanted - 1) / wanted + group - 1) / group * group, blocks = (M + height - 1) / height
        // Few rows take as long as the weights need to arrive, and a short K as long as the outputs do.
        share(blocks * panels, floats: (min(height, M) + 8) * panel * (K / 16 + 3)) { tiles in
            for block in tiles.lowerBound / panels...(tiles.upperBound - 1) / panels {
                let own = tiles.clamped(to: block * panels..<(block + 1) * panels), first = (own.lowerBound - block * panels) * panel
                body(block * height..<min(M, (block + 1) * height), first..<min(N, first + own.count * panel))
            }
        }
    }

    /// Does an operation on each of so many floats, in ranges of whole cache lines.
    func shareFloats(_ count: Int, _ body: @escaping @Sendable (Range<Int>) -> Void) { share(count, unit: 16, floats: 1, body) }

    /// Does the backward pass of a norm, whose kernel also adds each row's share to the gradients of its gains and biases.
    ///
    /// If one of these learns, one core does all rows, which keeps the order of that sum.
    func shareRows(
        _ count: Int, floats: Int, summingInto vectors: [Tensor],
        _ body: @escaping @Sendable (_ rows: Range<Int>, _ sums: [UnsafeMutablePointer<Float>]) -> Void
    ) {
        let width = vectors.map(\.count).max() ?? 0, pool = pool
        guard vectors.contains(where: wantsGradient) else {
            return share(count, floats: floats) { rows in
                let spare = pool.zeros(vectors.count * width)
                unsafe body(rows, vectors.indices.map { unsafe spare.base + $0 * width })
                withExtendedLifetime(spare) {}
            }
        }
        let spare = pool.zeros(width)
        unsafe body(0..<count, vectors.map { unsafe wantsGradient($0) ? zeroedGradient(of: $0) : spare.base })
        withExtendedLifetime(spare) {}
    }
}
