import Foundation
import LanguageModel
import Testing

/// Small checkpoints of transformers and what it computes with them; `Tests/Parity/models.py fixture` writes them.
@Suite("Models equal transformers', on the committed checkpoints")
struct ModelFixtureTests {
    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .appendingPathComponent("Fixtures/models")
    /// fp32 sums in another order, over logits of order 5.
    private static let tolerance: Float = 1e-3

    @Test(
        "logits and greedy continuation",
        arguments: ["qwen2", "llama3", "mistral", "gpt2", "gemma3", "smollm3", "olmo2", "qwen3.5", "granite4"])
    func forward(name: String) throws {
        let example = try ModelCase(Self.root.appendingPathComponent(name))
        let transformer = try example.transformer()
        #expect(try example.logitError(transformer) < Self.tolerance)
        #expect(example.greedy(transformer) == example.facts.greedy)
    }
}
