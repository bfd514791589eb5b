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

    /// The pixels that have a weight.
    var inputs: Range<Int> { starts[0]..<starts[outputs - 1] + counts[outputs - 1] }

    /// Resamples some rows of an image.
    func resampleHorizontally(_ image: RGBImage, rows: Range<Int>) -> RGBImage {
        precondition(inputs.upperBound <= image.width && rows.lowerBound >= 0 && rows.upperBound <= image.height, "beyond the image")
        var values = [UInt8](repeating: 0, count: outputs * rows.count * 3)
        let hadMemory = unsafe withPointers {
            unsafe cp_resample_horizontally(image.pixels, image.width, rows.lowerBound, rows.count, $0, &values)
        }
        precondition(hadMemory, "memory ran out while resizing \(image.width) × \(image.height) pixels")
        return RGBImage(width: outputs, height: rows.count, pixels: values)
    }

    /// Resamples all columns of an image, which holds the rows from `top` on.
    func resampleVertically(_ image: RGBImage, top: Int = 0) -> RGBImage {
        precondition(top <= inputs.lowerBound && inputs.upperBound <= top + image.height, "beyond the image")
        var values = [UInt8](repeating: 0, count: image.width * outputs * 3)
        unsafe withPointers { unsafe cp_resample_vertically(image.pixels, image.width, top, $0, &values) }
        return RGBImage(width: image.width, height: outputs, pixels: values)
    }

    private var outputs: Int { starts.count }

    private func withPointers<Result>(_ body: (cp_weights) -> Result) -> Result {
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
