import Autodidact

/// The splits that are not drawn: those that a model knows, those that the file states, and the test of a log.
struct SettledSplits {
    /// The split of each prompt; nil if it is still open.
    let splits: [Split?]
    /// The splits whose prompts the file or its order names, so that none need be drawn.
    let stated: Set<Split>
    /// Whether the model already has held-out prompts among these.
    let hasEarlierValidation: Bool
    /// How many of a log's latest prompts are the test.
    private(set) var latestTested = 0

    /// - Parameters:
    ///   - prompts: Each prompt as the rows of its twins.
    ///   - rows: All rows of the file, with repetitions.
    init(of prompts: [[Job.Row]], among rows: [Job.Row], marks: SplitMarks, known: KnownRows, copies: CopyGroups) {
        let earlier = prompts.map { known.split(of: $0[0]) }
        hasEarlierValidation = earlier.contains(.heldOut)
        let own = marks.stated.isEmpty && marks.chronology == nil ? [] : rows.filter { $0.file == nil }
        let indices = Dictionary(own.isEmpty ? [] : prompts.indices.map { (prompts[$0][0].twin, $0) }) { first, _ in first }
        var marked = [Split?](repeating: nil, count: prompts.count)
        var answered: [Int: Int] = [:]
        for row in own {
            guard let index = indices[row.twin] else { continue }
            if row.reference != nil { answered[row.line] = index }
            if let split = marks.stated[row.line], marked[index] != .sealed { marked[index] = split }
        }
        if let chronology = marks.chronology {
            // A prompt is as old as the first call of it or of a near copy.
            let new = copies.firsts(among: chronology.compactMap { answered[$0] }).filter { earlier[$0] == nil }
            latestTested = min(JobSplits.sizes(of: new.count).sealed, new.count / 5)
            for index in new.suffix(latestTested) { marked[index] = .sealed }
        }
        stated = Set(marked.compactMap(\.self))
        splits = zip(earlier, marked).map { $0 ?? $1 }
    }
}
