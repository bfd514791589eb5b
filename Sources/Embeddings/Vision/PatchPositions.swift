import Tensors

/// The position embeddings of a vision transformer for images of one size.
struct PatchPositions: Sendable {
    /// [patches, C], row by row.
    let patches: Tensor
    /// DINOv2's class token plus its position, [1, C].
    let classToken: Tensor?

    /// Takes the learned positions, which DINOv2 interpolates to so many rows and columns of patches.
    init(_ architecture: VisionArchitecture, tables: Parameters, rows: Int, columns: Int) {
        let (C, grid) = (architecture.width, architecture.grid)
        guard architecture.family == .dinov2 else {
            patches = Tensor(tables.values(of: VisionNetwork.positionsName, in: 0..<grid * grid * C), shape: [rows * columns, C])
            classToken = nil
            return
        }
        let learned = tables.values(of: VisionNetwork.positionsName, in: 0..<(1 + grid * grid) * C)
        classToken = Tensor(zip(tables.values(of: VisionNetwork.classTokenName, in: 0..<C), learned).map(+), shape: [1, C])
        var values = [Float](repeating: 0, count: rows * columns * C)
        for patch in 0..<rows * columns {
            for above in Self.taps(at: patch / columns, of: rows, from: grid) {
                for beside in Self.taps(at: patch % columns, of: columns, from: grid) {
                    let (first, weight) = ((1 + above.index * grid + beside.index) * C, above.weight * beside.weight)
                    for column in 0..<C { values[patch * C + column] += weight * learned[first + column] }
                }
            }
        }
        patches = Tensor(values, shape: [rows * columns, C])
    }

    /// The four sources of a place in PyTorch's bicubic `interpolate`, without `align_corners` or `antialias`.
    ///
    /// This is Keys' cubic convolution with a = −0.75, and the border is repeated; Pillow's bicubic filter differs in both.
    private static func taps(at place: Int, of count: Int, from sources: Int) -> [(index: Int, weight: Float)] {
        let a = -0.75
        let centre = (Double(place) + 0.5) * Double(sources) / Double(count) - 0.5
        let before = Int(centre.rounded(.down))
        return (before - 1...before + 2).map { index in
            let x = abs(Double(index) - centre)
            let near: Double = ((a + 2) * x - (a + 3)) * x * x + 1
            let far: Double = a * (((x - 5) * x + 8) * x - 4)
            return (min(max(index, 0), sources - 1), Float(x <= 1 ? near : far))
        }
    }
}
