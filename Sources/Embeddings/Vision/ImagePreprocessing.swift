package import Images
import LanguageModel
import Tensors

/// The resizing and normalisation of images for a vision transformer, from its `preprocessor_config.json`.
///
/// The pixels equal those of the image processors of transformers that use Pillow.
package struct ImagePreprocessing: Sendable, Decodable {
    private enum Key: String, CodingKey {
        case resizes = "do_resize"
        case size
        case filter = "resample"
        case crops = "do_center_crop"
        case crop = "crop_size"
        case splits = "do_image_splitting"
        case tile = "max_image_size"
        case rescales = "do_rescale"
        case factor = "rescale_factor"
        case normalizes = "do_normalize"
        case mean = "image_mean"
        case deviation = "image_std"
        case width, height
        case shortestEdge = "shortest_edge"
        case longestEdge = "longest_edge"
    }

    /// An object of the file that states a size.
    private struct Size: Decodable {
        let fields: ConfigurationFields<Key>

        init(from decoder: any Decoder) throws { fields = try ConfigurationFields(decoder, keyedBy: Key.self) }

        func pixels(_ key: Key) throws -> Int {
            let pixels: Int = try fields.required(key)
            try fields.check(1...longestSide ~= pixels, key, pixels, "from 1 to \(longestSide)")
            return pixels
        }
    }

    /// The first resizing.
    private enum Resizing {
        case exact(width: Int, height: Int)
        case shortestEdge(Int)
        /// Idefics3's, after which an image is divided into tiles, or else resized to one.
        case longestEdge(Int, splits: Bool)
    }

    /// The inputs of a vision transformer for one image.
    package struct Tiles: Sendable {
        /// The parts of a divided image row by row, and last the whole image.
        package let images: [RGBImage]
        /// The rows and columns of the parts; 0 if the image is not divided.
        package let rows: Int, columns: Int
    }

    /// The size of a network's input, in pixels.
    package let width: Int, height: Int
    private let resizing: Resizing
    private let filter: ResamplingFilter
    /// The network's input for each of the 256 values of red, then of green and of blue.
    private let levels: [Float]

    static let fileName = "preprocessor_config.json"
    /// The most pixels along a side, as in Idefics3's processor.
    static let longestSide = 4096

    /// Reads the fields.
    package init(from decoder: any Decoder) throws {
        let fields = try ConfigurationFields(decoder, keyedBy: Key.self)
        guard try fields.optional(.resizes) ?? true else { throw fields.refuse(.resizes, found: "false", supported: "true") }
        let number: Int = try fields.required(.filter)
        guard let filter = ResamplingFilter(rawValue: number) else {
            throw fields.refuse(.filter, found: "\(number)", supported: "1 (Lanczos), 2 (bilinear) or 3 (bicubic)")
        }
        self.filter = filter
        let size: Size = try fields.required(.size)
        let crops: Bool = try fields.optional(.crops) ?? fields.contains(.crop)
        if fields.contains(.tile) {
            let side = try fields.required(.tile, as: Size.self).pixels(.longestEdge)
            (width, height) = (side, side)
            resizing = .longestEdge(try size.pixels(.longestEdge), splits: try fields.optional(.splits) ?? true)
        } else {
            let isProportional = size.fields.contains(.shortestEdge)
            try fields.check(crops || !isProportional, .crops, crops, "true, so that all images get one size")
            resizing =
                isProportional
                ? .shortestEdge(try size.pixels(.shortestEdge)) : .exact(width: try size.pixels(.width), height: try size.pixels(.height))
            let last: Size = crops ? try fields.required(.crop) : size
            (width, height) = (try last.pixels(.width), try last.pixels(.height))
        }
        levels = try Self.levels(in: fields)
    }

    /// Returns the inputs for an image: one, unless the processor is Idefics3's and divides it.
    ///
    /// - Parameter tilesPerEdge: The tiles along the longer side, in place of the file's `size`; with 1 the image stays whole.
    package func tiles(of image: RGBImage, tilesPerEdge: Int? = nil) -> Tiles {
        let resized: (width: Int, height: Int)
        switch resizing {
        case .exact(let width, let height):
            resized = (width, height)
        case .shortestEdge(let edge):
            let shorter = min(image.width, image.height)
            resized = (edge * image.width / shorter, edge * image.height / shorter)
        case .longestEdge(let edge, let splits):
            return tiles(of: image, longestEdge: min(tilesPerEdge.map { $0 * width } ?? edge, Self.longestSide), splits: splits)
        }
        let cropped = image.resized(width: resized.width, height: resized.height, filter: filter, centerCrop: (width, height))
        return Tiles(images: [cropped], rows: 0, columns: 0)
    }

    /// The normalised pixels of a tile as rows [patches, 3 · side · side], in the order of a convolution's weights.
    func patches(of tile: RGBImage, side: Int) -> Tensor {
        precondition(tile.width == width && tile.height == height, "the image has not been preprocessed")
        let (rows, columns, area) = (height / side, width / side, side * side)
        var values = [Float](repeating: 0, count: rows * columns * 3 * area)
        for y in 0..<rows * side {
            for column in 0..<columns {
                let source = 3 * (y * width + column * side)
                let destination = (y / side * columns + column) * 3 * area + y % side * side
                for channel in 0..<3 {
                    for x in 0..<side {
                        values[destination + channel * area + x] = levels[256 * channel + Int(tile.pixels[source + 3 * x + channel])]
                    }
                }
            }
        }
        return Tensor(values, shape: [rows * columns, 3 * area])
    }

    /// Resizes in the steps of Idefics3's processor, each of which rounds the pixels.
    private func tiles(of image: RGBImage, longestEdge: Int, splits: Bool) -> Tiles {
        func resized(_ image: RGBImage, longerSide: Int, rounding: (_ shorterSide: Int) -> Int) -> RGBImage {
            let aspect = Double(image.width) / Double(image.height)
            return aspect >= 1
                ? image.resized(width: longerSide, height: rounding(Int(Double(longerSide) / aspect)), filter: filter)
                : image.resized(width: rounding(Int(Double(longerSide) * aspect)), height: longerSide, filter: filter)
        }
        func inWholeTiles(_ pixels: Int) -> Int { max(1, (pixels + width - 1) / width) * width }
        var scaled = resized(image, longerSide: longestEdge) { max(1, $0 + $0 % 2) }
        if splits { scaled = resized(scaled, longerSide: inWholeTiles(max(scaled.width, scaled.height)), rounding: inWholeTiles) }
        let whole = scaled.resized(width: width, height: height, filter: filter)
        let (rows, columns) = (scaled.height / height, scaled.width / width)
        guard splits, rows * columns > 1 else { return Tiles(images: [whole], rows: 0, columns: 0) }
        let parts = (0..<rows * columns).map {
            scaled.cropped(left: $0 % columns * width, top: $0 / columns * height, width: width, height: height)
        }
        return Tiles(images: parts + [whole], rows: rows, columns: columns)
    }

    private static func levels(in fields: ConfigurationFields<Key>) throws -> [Float] {
        let factor: Double = try fields.optional(.rescales) ?? true ? try fields.optional(.factor) ?? 1.0 / 255 : 1
        try fields.check(factor > 0 && factor <= 1, .factor, factor, "above 0, up to 1")
        let normalizes: Bool = try fields.optional(.normalizes) ?? true
        let means: [Double] = normalizes ? try fields.required(.mean) : [0, 0, 0]
        let deviations: [Double] = normalizes ? try fields.required(.deviation) : [1, 1, 1]
        try fields.check(means.count == 3 && means.allSatisfy { 0...255 ~= $0 }, .mean, means, "three numbers from 0 to 255")
        let areUsable = deviations.count == 3 && deviations.allSatisfy { 0.001...255 ~= $0 }
        try fields.check(areUsable, .deviation, deviations, "three numbers from 0.001 to 255")
        return zip(means, deviations).flatMap { mean, deviation in
            (0..<256).map { (Float(Double($0) * factor) - Float(mean)) / Float(deviation) }
        }
    }
}
