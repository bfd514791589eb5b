import Foundation

/// A filter for resizing; the raw value is Pillow's number, which `resample` in a model's `preprocessor_config.json` holds.
package enum ResamplingFilter: Int, Sendable, Hashable, CaseIterable {
    /// The Lanczos filter with three lobes.
    case lanczos = 1
    /// The triangle filter.
    case bilinear = 2
    /// The cubic convolution of Keys (1981), with a = -0.5.
    case bicubic = 3

    /// The distance in pixels from which on the weight is 0.
    var radius: Double {
        switch self {
        case .bilinear: 1
        case .bicubic: 2
        case .lanczos: 3
        }
    }

    /// The weight of a pixel at a distance, which may be negative.
    func weight(at distance: Double) -> Double {
        let x = abs(distance)
        guard x < radius else { return 0 }
        switch self {
        case .bilinear: return 1 - x
        case .bicubic: return x < 1 ? (1.5 * x - 2.5) * x * x + 1 : (((x - 5) * x + 8) * x - 4) * -0.5
        case .lanczos: return Self.sinc(x) * Self.sinc(x / 3)
        }
    }

    private static func sinc(_ x: Double) -> Double { x == 0 ? 1 : sin(x * .pi) / (x * .pi) }
}
