import Composition
import Foundation
import Improvement
import Predictors
import Tensors
import Testing

@Suite("A predictor with 8-bit weights")
struct EightBitPredictorTests {
    private static let export = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appending(
        path: "Fixtures/32f52530/sure-encoder")
    private static let arithmetic = Parameters([], frozen: .int8, precision: .fastest).arithmetic

    private func predictor(cores: Int) throws -> Predictor {
        try Predictor(folder: Self.export.appending(path: "predictor"), cores: Cores(cores))
    }

    @Test("has an identity of its own, and answers a row alike in any batch and on any number of cores")
    func batches() async throws {
        // More than one block of prompts, of which some are longer than a window.
        let prompts = (0..<300).map { (row: Int) in "b " + String(repeating: ["m ", "n o ", "p "][row % 3], count: row % 31) + "z" }
        let exact = try predictor(cores: 1)
        let rounded = exact.in8Bits()
        #expect(exact.roundedArithmetic == nil && rounded.roundedArithmetic == Self.arithmetic)
        #expect(rounded.identity != exact.identity && rounded.in8Bits().identity == rounded.identity)
        var alone: [ModelAnswer] = []
        for prompt in prompts { alone += try await rounded.predictions(for: [prompt]) }
        #expect(try await rounded.predictions(for: prompts) == alone)
        #expect(try await predictor(cores: 3).in8Bits().predictions(for: prompts.reversed()) == alone.reversed())
        #expect(try await exact.predictions(for: prompts) != alone)
    }

    @Test("answers in apply, and leaves out the column 'sure', which was certified for other answers")
    func applied() async throws {
        let scratch = try Scratch()
        let notes = NoteLog()
        let file = try scratch.write("new.jsonl", [#"{"text": "b m n o z"}"#])
        var request = ApplyRequest(run: Self.export.path, file: file, output: scratch.path("out.jsonl"))
        request.uses8BitEncoders = true
        let summary = try await request.run(environment: notes.environment())
        #expect(summary.winner != nil && summary.arithmetic == Self.arithmetic)
        let row = try scratch.text("out.jsonl")
        #expect(row.contains(#""even""#) && !row.contains(#""sure""#), "\(row)")
        #expect(notes.mention("no column 'sure', because these options change the answers that --sure tested"))
        #expect(notes.mention("8-bit weights differ"))
    }
}
