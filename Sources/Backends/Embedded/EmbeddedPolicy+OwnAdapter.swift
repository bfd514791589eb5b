import LanguageModel
package import Randomness

// Policies that share the weights of this one, and have another adapter or none.
extension EmbeddedPolicy {
    /// The model with a new adapter of all linear layers, which changes nothing until it learns.
    package nonisolated func withNewAdapter(rank: Int, key: SeedTree) -> EmbeddedPolicy {
        let configuration = AdapterConfiguration(rank: rank, alpha: Double(2 * rank), targets: AdapterTarget.allOfBlocks)
        let adapter = LowRankAdapter(model.transformer.architecture, configuration)
        adapter.initialize(key)
        return EmbeddedPolicy(model, name: name, conversation: conversation, adapter: adapter, cores: cores)
    }

    /// The model without its adapter.
    package nonisolated func withoutAdapter() -> EmbeddedPolicy {
        EmbeddedPolicy(model, name: name, conversation: conversation, cores: cores)
    }
}
