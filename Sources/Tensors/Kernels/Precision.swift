/// The precision of products with frozen weights, and of keys and values.
///
/// At either precision the sampler and the trainer agree bit for bit, on any number of cores. The weights are held in the same way, so
/// hashes, merges and exports do not depend on it.
public enum Precision: String, Sendable, Hashable, CaseIterable, Codable {
    /// fp32 throughout.
    case exact
    /// Products in the 16-bit arithmetic that this processor runs fastest, or in 8 bits if the weights are held in 8; keys and values in
    /// fp16.
    case fastest
}

/// The number types that a matrix product multiplies; sums are kept in 32 bits.
public enum Arithmetic: String, Sendable, Hashable, CaseIterable, Codable {
    /// Floats.
    case float32 = "fp32"
    /// Both factors in bfloat16.
    case bfloat16 = "bf16"
    /// Both factors as scaled 16-bit integers.
    case int16
    /// 8-bit weights by 16-bit activations.
    case int8By16 = "int8-int16"
    /// 8-bit weights by 8-bit activations.
    case int8
}
