import CKernels

/// A KV cache: the keys and values of sequences that are being continued, one slot for each.
///
/// Keys lie in panels of 32 positions, [slot][layer][key head][capacity/32][D][32], values as [slot][layer][key head][capacity][D]:
/// the data that one head of one row reads is contiguous. Only one pass at a time may write to a cache.
///
/// Recurrent layers have one state for each slot instead, that after its last position.
package final class KVCache: Sendable {
    /// The keys and values of one position in all blocks: their sizes and number type.
    package struct Layout: Sendable, Hashable {
        let layers: Int
        let keyHeads: Int
        let headWidth: Int
        let format: CacheFormat
        /// The states of recurrent layers, which `layers` does not count; nil if there are none.
        let states: Recurrence.Layout?

        /// The layout of a model's keys and values.
        package init(layers: Int, keyHeads: Int, headWidth: Int, format: CacheFormat, states: Recurrence.Layout? = nil) {
            self.layers = layers
            self.keyHeads = keyHeads
            self.headWidth = headWidth
            self.format = format
            self.states = states
        }

        /// The bytes of a slot of so many positions: keys, values and states.
        package func bytes(ofSlot capacity: Int) -> Int { 2 * bytes(ofKeys: capacity) + stateFloats * MemoryLayout<Float>.size }

        /// The bytes of a slot's keys, or of its values.
        func bytes(ofKeys capacity: Int) -> Int { layers * keyHeads * bytes(ofHead: capacity) }

        /// The floats of a slot's states.
        var stateFloats: Int { states.map { $0.layers * $0.floatsOfLayer } ?? 0 }

        /// The bytes of one head's keys, or of its values.
        func bytes(ofHead capacity: Int) -> Int { KVCache.paneled(capacity) * format.bytes(ofWidth: headWidth) }
    }

    /// Rows of a pass, as the positions of a slot from `start` on.
    package struct Placement: Sendable {
        let rows: Range<Int>
        let slot: Int
        let start: Int

        /// The place of some rows.
        package init(rows: Range<Int>, slot: Int, start: Int) { (self.rows, self.slot, self.start) = (rows, slot, start) }
    }

    /// The positions of a slot from the first of a panel on.
    package struct Region: Sendable {
        fileprivate let cache: KVCache
        fileprivate let slot: Int
        fileprivate let start: Int
    }

    /// A copy of so many positions in all blocks; it overwrites the keys up to the end of the target's last panel.
    ///
    /// States are copied too, so with them a copy must be of a whole sequence.
    package typealias Copy = (count: Int, source: Region, target: Region)

    /// The positions of a panel of keys.
    package static let panel = Int(CK_PANEL)

    /// The form of each position.
    package let layout: Layout
    /// How many sequences it holds.
    package let slots: Int
    /// The most positions of each.
    package let capacity: Int
    /// All keys, then all values, then all states.
    private let storage: Storage

    /// An empty cache.
    package init(_ layout: Layout, slots: Int, capacity: Int, pool: BufferPool) {
        (self.layout, self.slots, self.capacity) = (layout, slots, Self.paneled(capacity))
        // Most sequences end before the capacity does: memory that no position has reached is not taken.
        storage = pool.storage(slots * layout.bytes(ofSlot: capacity) / MemoryLayout<Float>.size, isFilled: false)
    }

    /// The positions of a slot from `start` on, which is a multiple of `panel`.
    package func region(slot: Int, start: Int = 0) -> Region {
        precondition((0..<slots).contains(slot) && start >= 0 && start % Self.panel == 0, "position \(start) of slot \(slot)")
        return Region(cache: self, slot: slot, start: start)
    }

    /// The index of a key head among all heads of the cache.
    func index(ofHead head: Int, layer: Int, slot: Int) -> Int { (slot * layout.layers + layer) * layout.keyHeads + head }

    /// One key head of a slot in a block.
    func head(_ head: Int, layer: Int, slot: Int) -> KVHead {
        let offset = index(ofHead: head, layer: layer, slot: slot) * layout.bytes(ofHead: capacity)
        let keys = unsafe UnsafeMutableRawPointer(storage.base) + offset
        let values = unsafe keys + slots * layout.bytes(ofKeys: capacity)
        return unsafe KVHead(keys: keys, values: values, width: layout.headWidth, format: layout.format)
    }

    /// The matrices of a slot in a recurrent layer, which begin its state.
    func matrices(layer: Int, slot: Int) -> UnsafeMutablePointer<Float> {
        guard let states = layout.states, (0..<states.layers).contains(layer), (0..<slots).contains(slot) else {
            preconditionFailure("the state of layer \(layer) in slot \(slot) is outside the cache")
        }
        let first = 2 * slots * layout.bytes(ofKeys: capacity) / MemoryLayout<Float>.size
        return unsafe storage.base + first + slot * layout.stateFloats + layer * states.floatsOfLayer
    }

    /// The last inputs of a slot's convolution in a recurrent layer.
    func history(layer: Int, slot: Int) -> UnsafeMutablePointer<Float> {
        unsafe matrices(layer: layer, slot: slot) + (layout.states?.matrixFloats ?? 0)
    }

    /// Whether so many positions of a slot are inside the cache.
    func holds(_ count: Int, slot: Int) -> Bool { (0..<slots).contains(slot) && (0...capacity).contains(count) }

    /// A number of positions, rounded up to whole panels.
    static func paneled(_ count: Int) -> Int { (count + panel - 1) / panel * panel }
}

extension Tape {
    /// Writes rows of one block's keys [T, K·D] and values to their places in a cache.
    package func store(keys k: Tensor, values v: Columns, at places: [KVCache.Placement], in cache: KVCache, layer: Int) {
        guard !places.isEmpty else { return }
        precondition(
            places.allSatisfy { $0.start >= 0 && $0.rows.upperBound <= k.rows && cache.holds($0.start + $0.rows.count, slot: $0.slot) },
            "a slot or position is outside the cache")
        let keyHeads = cache.layout.keyHeads
        // A single position is not worth handing out.
        share(places.count * keyHeads, unit: places.count == 1 && places[0].rows.count == 1 ? keyHeads : 1) { items in
            let keys = StridedRows(k.allColumns), values = StridedRows(v)
            for item in items {
                let (place, head) = (places[item / keyHeads], item % keyHeads)
                cache.head(head, layer: layer, slot: place.slot).store(place.rows, of: keys, values, head: head, at: place.start)
            }
        }
    }

    /// Copies positions between caches of one layout; no copy may read or write the target of another.
    package func copy(_ copies: [KVCache.Copy]) {
        guard let layout = copies.first?.source.cache.layout else { return }
        for (count, source, target) in copies {
            precondition(
                [source, target].allSatisfy { $0.cache.layout == layout && $0.cache.holds($0.start + count, slot: $0.slot) },
                "a copy of \(count) positions is outside its cache")
        }
        share(copies.count * layout.layers) { items in
            for item in items {
                let ((count, source, target), layer) = (copies[item / layout.layers], item % layout.layers)
                for head in 0..<layout.keyHeads {
                    target.cache.head(head, layer: layer, slot: target.slot).dropFirst(target.start)
                        .copy(count, from: source.cache.head(head, layer: layer, slot: source.slot).dropFirst(source.start))
                }
            }
        }
        guard layout.stateFloats > 0 else { return }
        share(copies.count) { items in
            for (_, source, target) in copies[items] {
                unsafe target.cache.matrices(layer: 0, slot: target.slot)
                    .update(from: source.cache.matrices(layer: 0, slot: source.slot), count: layout.stateFloats)
            }
        }
    }
}
