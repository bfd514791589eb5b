import Autodidact

/// The choice of held-out and sealed rows: at random, by whole passages, or stratified by label.
///
/// A drawn row stays even if no training row has its label, since new rows have such labels as often.
struct SplitDraw {
    /// A prompt with its twins, which share a split.
    struct Unit {
        /// Nil until it is drawn; a unit that is never drawn is trained on.
        var split: Split?
        let labels: [String]
        /// The digest of its passage, or else of its prompt.
        let passage: String
    }

    private(set) var units: [Unit]
    /// Whether units share passages, and each passage went into one split.
    private(set) var keepsPassages = false
    private let candidates: [Int]

    /// With fewer passages, a measured split would rest on two or three of them.
    private static let fewestPassages = 30
    /// The fewest training units of a label of which one can be spared for validation.
    private static let fewestToSpare = 5

    /// Draws about so many units for the two measured splits.
    ///
    /// - Parameter candidates: The indices of the units that may be drawn, in random order.
    init(_ units: [Unit], candidates: [Int], heldOut: Int, sealed: Int) {
        self.units = units
        self.candidates = candidates
        let passages = Dictionary(grouping: candidates) { units[$0].passage }
        let largest = passages.values.map(\.count).max() ?? 0
        keepsPassages = passages.count >= Self.fewestPassages && largest > 1 && 10 * largest <= candidates.count
        let groups: [[Int]] = keepsPassages ? passages.sorted { $0.key < $1.key }.map(\.value) : candidates.map { [$0] }
        var rest = groups[...]
        for (split, size) in [(Split.heldOut, heldOut), (Split.sealed, sealed)] {
            var count = 0
            while count < size, let group = rest.popFirst() {
                for index in group { self.units[index].split = split }
                count += group.count
            }
        }
        if !keepsPassages && !rest.isEmpty {
            if isSkewed(.heldOut, size: heldOut) || isSkewed(.sealed, size: sealed) { stratify(heldOut: heldOut, sealed: sealed) }
        }
        if heldOut > 0 { holdOutMissingLabels(from: groups) }
    }

    private func labelCounts(of indices: [Int]) -> [String: Int] {
        var counts: [String: Int] = [:]
        for index in indices {
            for label in units[index].labels { counts[label, default: 0] += 1 }
        }
        return counts
    }

    private func labelCounts(in split: Split) -> [String: Int] {
        labelCounts(of: units.indices.filter { (units[$0].split ?? .train) == split })
    }

    /// Whether a label that is due a unit of a split got at most half of its share.
    private func isSkewed(_ split: Split, size: Int) -> Bool {
        let drawn = labelCounts(of: candidates.filter { units[$0].split == split })
        return labelCounts(of: candidates).contains { entry in
            let due: Int = entry.value * size / candidates.count
            return due > 0 && 2 * drawn[entry.key, default: 0] <= due
        }
    }

    /// Draws anew by systematic sampling, so that each label gets its proportional share, rounded up or down.
    ///
    /// The stratum of a unit with several labels is its rarest.
    private mutating func stratify(heldOut: Int, sealed: Int) {
        let counts = labelCounts(of: candidates)
        var strata: [String: [Int]] = [:]
        for index in candidates {
            let rarest = units[index].labels.min { counts[$0, default: 0] < counts[$1, default: 0] }
            strata[rarest ?? "", default: []].append(index)
            units[index].split = nil
        }
        let ordered: [Int] = strata.values.sorted { $0[0] < $1[0] }.flatMap { $0 }
        for (split, size) in [(Split.sealed, sealed), (Split.heldOut, heldOut)] {
            let free = ordered.filter { units[$0].split == nil }
            for step in 0..<size {
                let place: Int = (2 * step + 1) * free.count / (2 * size)
                units[free[place]].split = split
            }
        }
    }

    /// Gives validation a unit, or a whole passage, for each label that it lacks; the test stays proportional.
    private mutating func holdOutMissingLabels(from groups: [[Int]]) {
        var trained = labelCounts(in: .train)
        var present = Set(labelCounts(in: .heldOut).keys)
        for group in groups where units[group[0]].split == nil {
            let moved = labelCounts(of: group)
            if present.isSuperset(of: moved.keys) { continue }
            // Training keeps at least half of each label's units.
            let canSpare = moved.allSatisfy { entry in
                let needed: Int = max(Self.fewestToSpare, 2 * entry.value)
                return trained[entry.key, default: 0] >= needed
            }
            guard canSpare else { continue }
            for index in group { units[index].split = .heldOut }
            present.formUnion(moved.keys)
            for (label, count) in moved { trained[label, default: 0] -= count }
        }
    }
}
