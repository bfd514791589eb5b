import CPixels

/// The fixed-point weights with which the pixels along one axis contribute to those of a resized image.
struct ResamplingWeights {
    private var starts: [Int] = []
    private var counts: [Int] = []
    /// In the order [outputs, stride].
    private var weights: [Int32] = []
    private let stride: Int

    /// The weights for some of the `outputs` pixels to which `inputs` pixels are resized.
    init(_ filter: ResamplingFilter, from inputs: Int, to outputs: Int, keeping kept: Range<Int>) {
        let scale = Double(inputs) / Double(outputs)
        // A filter that shrinks is widened, so that all inputs count.
        let widening = max(scale, 1)
        let (radius, narrowing) = (filter.radius * widening, 1 / widening)
        stride = 2 * Int(radius.rounded(.up)) + 1
        for output in kept {
            let center = (Double(output) + 0.5) * scale
            let window = max(0, Int(center - radius + 0.5))..<min(inputs, Int(center + radius + 0.5))
            let exact = window.map { filter.weight(at: (Double($0) - center + 0.5) * narrowing) }
            let sum = exact.reduce(0, +)
            starts.append(window.lowerBound)
            counts.append(window.count)
            weights += exact.map { Int32(($0 / sum * Double(1 << CP_WEIGHT_BITS)).rounded()) }
            weights += repeatElement(0, count: stride - window.count)
        }
    }

    /// The weights that change nothing.
    static func identity(_ pixels: Int) -> ResamplingWeights { ResamplingWeights(.bilinear, from: pixels, to: pixels, keeping: 0..<pixels) }

    /// The number of pixels that the weights compute.
    var outputs: Int { starts.count }

    /// Calls `body` with the weights as C takes them.
    func withPointers(_ body: (cp_weights) -> Bool) -> Bool {
        unsafe starts.withUnsafeBufferPointer { starts in
            unsafe counts.withUnsafeBufferPointer { counts in
                unsafe weights.withUnsafeBufferPointer { weights in
                    unsafe body(
                        cp_weights(
                            outputs: outputs, starts: starts.baseAddress, counts: counts.baseAddress, weights: weights.baseAddress,
                            stride: stride))
                }
            }
        }
    }
}
