/// A policy that can practise on a copy of its frozen weights in 8 bits.
package protocol QuantizablePolicy: TrainablePolicy {
    /// Lets it sample, score and learn on that copy, or on its own weights again; its adapter is the same on both.
    func setQuantized(_ isQuantized: Bool) async
}
