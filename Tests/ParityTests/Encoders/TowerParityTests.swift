import Autodidact
import Embeddings
import Foundation
import Images
import Tensors
import Testing

/// Vision transformers with the pixels, outputs and gradients of transformers; `Tests/Parity/towers.py` writes them.
@Suite("Vision transformers equal those of transformers")
struct TowerParityTests {
    private struct Case: Decodable {
        let image: String
        let tilesPerEdge: Int?
        /// The SHA-256 of each tile's pixels.
        let tiles: [String]
        let outputs: [Float]?
    }

    private static let fixtures = URL(fileURLWithPath: #filePath).appending(path: "../../Fixtures/towers").standardized
    private static let families = ["dinov2", "siglip", "idefics3"]
    /// fp32 sums in another order, relative to the largest output.
    private static let tolerance: Float = 1e-4

    @Test("on the committed models", arguments: families)
    func committed(family: String) throws { _ = try compare(Self.fixtures.appending(path: family)) }

    @Test(
        "on the reference's models, which then loads the saved ones", .enabled(if: Parity.folder(of: "towers") != nil, "\(Parity.reason)"))
    func made() throws {
        let root = try #require(Parity.folder(of: "towers"))
        for folder in try FileManager.default.contentsOfDirectory(at: root, includingPropertiesForKeys: nil)
        where VisionConfiguration.exists(in: folder) {
            let (model, report) = try compare(folder)
            try Data(report.utf8).write(to: folder.appending(path: "compared"))
            if case .idefics3 = model.configuration.architecture.family { continue }
            let saved = folder.appending(path: "saved")
            let head = TaskHead(weights: Array(repeating: 1, count: model.configuration.architecture.outputWidth), biases: [0])
            try FileManager.default.createDirectory(at: saved, withIntermediateDirectories: true)
            try model.save(with: head, to: saved)
        }
    }

    @Test("in the gradients of the upper blocks", arguments: families)
    func gradients(family: String) throws {
        let folder = Self.fixtures.appending(path: family)
        let configuration = try VisionConfiguration(folder: folder)
        let model = try VisionTransformer(configuration, folder: folder).copy(isTrainable: true)
        let tile = try #require(configuration.preprocessing.tiles(of: try Self.image("wide.png", beside: folder)).images.last)
        let gradients = ParameterGradients(model.parameters)
        let tape = Tape(recording: true, gradients: gradients)
        let outputs = model.outputs(from: model.lowerStates(of: tile, on: tape), on: tape)
        tape.backward(from: outputs, seed: (0..<outputs.count).map { Float($0) })
        let expected = try VisionTransformer(configuration, folder: folder.appending(path: "gradients")).parameters.namedArrays
        let found = gradients.completed().read(0..<model.parameters.count)
        // Training replaces DINOv2's exact GELU by the tanh formula.
        #expect(try Self.error(of: found, beside: expected.flatMap(\.floats)) < (family == "dinov2" ? 1e-3 : Self.tolerance))
    }

    /// Returns the model, and a line with its largest differences in fp32 and in 8 bits.
    private func compare(_ folder: URL) throws -> (model: VisionTransformer, report: String) {
        let cases = try JSONDecoder().decode([Case].self, from: Data(contentsOf: folder.appending(path: "expected.json")))
        let model = try VisionTransformer(try VisionConfiguration(folder: folder), folder: folder)
        let rounded = model.in8Bits()
        var worst: (error: Float, cosine: Float) = (0, 1)
        for known in cases {
            let image = try Self.image(known.image, beside: folder)
            let tiles = model.configuration.preprocessing.tiles(of: image, tilesPerEdge: known.tilesPerEdge).images
            #expect(tiles.map { ContentHash.hexadecimal(of: $0.pixels) } == known.tiles, "\(known.image)")
            guard let expected = known.outputs else { continue }
            let error = try Self.error(of: Self.outputs(of: model, for: tiles), beside: expected)
            let cosine = Self.cosine(Self.outputs(of: rounded, for: tiles), expected)
            #expect(error < Self.tolerance, "\(known.image)")
            #expect(cosine > 0.95, "\(known.image)")
            worst = (max(worst.error, error), min(worst.cosine, cosine))
        }
        return (model, "\(folder.lastPathComponent): within \(worst.error) of the largest output; in 8 bits a cosine of \(worst.cosine)\n")
    }

    private static func image(_ name: String, beside folder: URL) throws -> RGBImage {
        try RGBImage(decoding: Array(try Data(contentsOf: folder.deletingLastPathComponent().appending(path: name))))
    }

    private static func outputs(of model: VisionTransformer, for tiles: [RGBImage]) -> [Float] {
        let tape = Tape(recording: false)
        return tiles.flatMap { model.outputs(from: model.lowerStates(of: $0, on: tape), on: tape).values }
    }

    /// The largest difference over the largest expected value.
    private static func error(of found: [Float], beside expected: [Float]) throws -> Float {
        try #require(found.count == expected.count)
        try #require(found.allSatisfy { $0.isFinite })
        return try #require(zip(found, expected).map { abs($0 - $1) }.max()) / (try #require(expected.map { abs($0) }.max()))
    }

    private static func cosine(_ first: [Float], _ second: [Float]) -> Float {
        func dot(_ left: [Float], _ right: [Float]) -> Float { zip(left, right).reduce(0) { $0 + $1.0 * $1.1 } }
        return dot(first, second) / (dot(first, first) * dot(second, second)).squareRoot()
    }
}
