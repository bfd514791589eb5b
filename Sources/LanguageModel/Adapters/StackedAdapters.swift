package import Foundation
package import Tensors

/// One adapter that holds the factors of several side by side: A = [A₁; …; Aₙ] and B = [w₁s₁B₁ … wₙsₙBₙ], at scale 1.
///
/// An adapter that does not target a matrix has zeros there. The sources must not change.
package struct StackedAdapters: Sendable {
    package let sources: [LowRankAdapter]
    package let adapter: LowRankAdapter

    /// A source's part of one factor of the stack.
    private struct Block {
        let source: Int
        /// The factor in the stack.
        let factor: ParameterSpecification
        /// The source's place in the stack's rank.
        let ranks: Range<Int>
    }

    /// Stacks at least one adapter, each with a weight; all belong to models of the same sizes.
    package init(_ sources: [LowRankAdapter], weights: [Float]) {
        self.sources = sources
        adapter = LowRankAdapter(sources[0].architecture, AdapterConfiguration(stacking: sources.map(\.configuration)))
        for block in blocks(of: LowRankAdapter.first) {
            let start = adapter.parameters.offset(of: block.factor.name) + block.ranks.lowerBound * block.factor.shape[1]
            adapter.parameters.storage.write(values(of: block, count: block.ranks.count * block.factor.shape[1]), at: start)
        }
        set(weights)
    }

    /// Gives each source a new weight.
    package func set(_ weights: [Float]) {
        precondition(weights.count == sources.count, "\(weights.count) weights for \(sources.count) adapters")
        let parameters = adapter.parameters, R = adapter.configuration.rank
        for block in blocks(of: LowRankAdapter.second) {
            let (start, r) = (parameters.offset(of: block.factor.name), block.ranks.count)
            let own = values(of: block, count: block.factor.shape[0] * r)
            let scale = weights[block.source] * Float(sources[block.source].configuration.scale)
            parameters.storage.withMutableSpan(start..<start + block.factor.count) { stacked in
                for place in own.indices { stacked[place / r * R + block.ranks.lowerBound + place % r] = scale * own[place] }
            }
        }
        parameters.didChange()
    }

    /// dLoss/dwᵢ = sᵢ · ⟨dLoss/dB, Bᵢ⟩ over all matrices, from the gradient of the stack's parameters.
    package func slopes(from gradient: Storage) -> [Float] {
        var sums = sources.map { _ in 0.0 }
        let R = adapter.configuration.rank
        for block in blocks(of: LowRankAdapter.second) {
            let (start, r) = (adapter.parameters.offset(of: block.factor.name), block.ranks.count)
            let (own, stacked) = (values(of: block, count: block.factor.shape[0] * r), gradient.read(start..<start + block.factor.count))
            var sum = 0.0
            for place in own.indices { sum += Double(own[place]) * Double(stacked[place / r * R + block.ranks.lowerBound + place % r]) }
            sums[block.source] += sum * sources[block.source].configuration.scale
        }
        return sums.map { Float($0) }
    }

    private func values(of block: Block, count: Int) -> [Float] {
        sources[block.source].parameters.values(of: block.factor.name, in: 0..<count)
    }

    /// The parts of the factors whose names have this ending.
    private func blocks(of ending: String) -> [Block] {
        let factors = adapter.parameters.specifications.filter { $0.name.hasSuffix(ending) }
        var first = 0
        return sources.enumerated().flatMap { index, source in
            let (names, ranks) = (Set(source.parameters.specifications.map(\.name)), first..<first + source.configuration.rank)
            first = ranks.upperBound
            return factors.filter { names.contains($0.name) }.map { Block(source: index, factor: $0, ranks: ranks) }
        }
    }
}

extension AdapterConfiguration {
    /// The configuration of `StackedAdapters` of at least one adapter; the sum of their ranks must be a valid rank.
    package init(stacking sources: [AdapterConfiguration]) {
        let rank = sources.reduce(0) { $0 + $1.rank }
        self.init(rank: rank, alpha: Double(rank), targets: Set(sources.flatMap(\.targets)))
    }

    /// Reads the configuration of a PEFT directory without its model; the targets are the layers that have factors.
    package init(directory: URL) throws(AdapterError) {
        let file = directory.appendingPathComponent(PEFTConfiguration.fileName), text: Data
        do { text = try ModelFile.text(at: file) } catch { throw .unreadable(file: file.path, reason: error.reason) }
        let peft = try PEFTConfiguration([UInt8](text), file: file.path, merging: AdapterMerging(folder: directory.path))
        let factors = try LowRankAdapter.factors(in: directory)
        let targets = [CheckpointStyle.llama, .gpt2, .granite].flatMap { style in
            ((style.blockLayers.all + BlockLayers.linear.all).joined() + [.head]).filter { target in
                factors.tensorNames.contains { $0.hasSuffix("." + style.name(of: target) + LowRankAdapter.first) }
            }
        }
        guard !targets.isEmpty else {
            throw .foreign(file: factors.name, reason: "has no factors of a layer that can carry an adapter", remedy: "name a LoRA adapter")
        }
        self.init(rank: peft.rank, alpha: peft.alpha, targets: Set(targets), stabilizesRank: peft.stabilizesRank)
    }
}

extension Trainer {
    /// The accumulated gradient of the trained parameters, in their layout; valid until the gradients change.
    package var accumulatedGradient: Storage { lanes[0].completed() }
}
