import Embeddings
import Foundation
import Testing

@Suite("Encoders in older formats")
struct OlderCheckpointTests {
    @Test(
        "the error has the command that converts the file",
        arguments: [
            ("tokenizer.json", "vocab.txt", "AutoTokenizer"), ("tokenizer.json", "vocab.json", "AutoTokenizer"),
            ("tokenizer.json", "sentencepiece.bpe.model", "AutoTokenizer"), ("model.safetensors", "pytorch_model.bin", "AutoModel"),
            ("tokenizer.json", "spiece.model", "AutoTokenizer"), ("model.safetensors", "pytorch_model.bin.index.json", "AutoModel"),
        ])
    func remedy(missing: String, found: String, converter: String) throws {
        let files = FileManager.default
        let folder = files.temporaryDirectory.appending(path: "autodidact-\(UUID().uuidString)")
        try files.copyItem(at: PredictorSearchTests.encoder, to: folder)
        defer { try? files.removeItem(at: folder) }
        try files.removeItem(at: folder.appending(path: missing))
        try Data().write(to: folder.appending(path: found))
        let error = #expect(throws: EncoderError.self) { try EncoderCheckpoint(folder: folder) }
        #expect(error?.description.contains("no \(missing)") == true && error?.description.contains(converter) == true)
    }
}
