public import Autodidact
import SQLiteAccess

extension RunStore {
    /// Episodes of one generation in the order in which they were committed, each checked against its digest.
    ///
    /// All of them together are checked against the generation's too. Empty if there is no such generation.
    ///
    /// - Parameters:
    ///   - verdict: Only those of this verdict; nil for all.
    ///   - offset: How many of them to leave out first.
    ///   - limit: The most to return; nil for no limit.
    /// - Throws: `episodesNotKept` if they were deleted; damage.
    public func episodes(
        of runID: String, generation: Int, verdict: VerdictKind? = nil, offset: Int = 0, limit: Int? = nil
    ) throws(StoreError) -> [Episode] {
        try database.read("read the episodes of run \(runID)") { db in
            let run = try stored(runID, in: db)
            let row = try Row.fetchOne(
                db, sql: "SELECT collected, episodes, lineage FROM generation WHERE run = ? AND number = ?",
                arguments: [run.key, generation])
            guard let row else { return [] }
            let committed = RowReader(row: row, file: database.path, record: "generation \(generation) of run \(runID)")
            if try committed.value("collected") { throw StoreError.episodesNotKept(run: runID, generation: generation) }
            var reader = try EpisodeReader(
                db, file: database.path, runID: runID,
                sql: """
                    SELECT * FROM episode WHERE run = ? AND generation = ? AND (? IS NULL OR verdict = ?) ORDER BY ordinal LIMIT ? OFFSET ?
                    """,
                arguments: [run.key, generation, verdict?.rawValue, verdict?.rawValue, limit ?? -1, offset])
            var episodes: [Episode] = []
            while let next = try reader.next() { episodes.append(next.episode) }
            if verdict == nil && offset == 0 && limit == nil { try reader.checkWhole(count: episodes.count, of: committed, coding) }
            return episodes
        }
    }

    /// A few episodes of a generation to look at: up to `count` of each verdict that occurs.
    public func exampleEpisodes(of runID: String, generation: Int, count: Int = 2) throws(StoreError) -> [VerdictKind: [Episode]] {
        var examples: [VerdictKind: [Episode]] = [:]
        for kind in VerdictKind.allCases {
            let episodes = try episodes(of: runID, generation: generation, verdict: kind, limit: count)
            if !episodes.isEmpty { examples[kind] = episodes }
        }
        return examples
    }

    /// The generations whose episodes are kept, in order.
    public func episodeGenerations(of runID: String) throws(StoreError) -> [Int] {
        try database.read("read run \(runID)") { db in
            try StoredGeneration.all(of: try stored(runID, in: db), in: db, coding: coding).filter { !$0.isCollected }.map(\.record.number)
        }
    }
}

/// Histograms of the rewards and lengths of a generation's episodes.
public struct EpisodeHistograms: Sendable, Hashable, Codable {
    /// The generation.
    public let generation: Int
    /// Judged episodes by reward: ten equal bins of 0...1, the last with its upper end.
    public let rewards: [Int]
    /// Episodes that could not be judged; no part of `rewards`.
    public let unscorable: Int
    /// The width of a bin of `lengths` in tokens; the same for all generations of a run.
    public let tokensPerBin: Int
    /// Episodes by sampled tokens: bin `i` holds those from `i * tokensPerBin` up to the next.
    public let lengths: [Int]
}

extension RunStore {
    /// The spread of rewards and lengths, generation by generation; those whose episodes are no longer kept are left out.
    ///
    /// Every episode is read and checked for it.
    ///
    /// - Parameter lengthBins: About how many bins the lengths fall into.
    public func histograms(of runID: String, lengthBins: Int = 20) throws(StoreError) -> [EpisodeHistograms] {
        precondition(lengthBins > 0, "\(lengthBins) length bins")
        var spreads: [(generation: Int, rewards: [Double?], lengths: [Int])] = []
        for generation in try episodeGenerations(of: runID) {
            let episodes = try episodes(of: runID, generation: generation)
            spreads.append((generation, episodes.map(\.verdict.reward), episodes.map(\.sampledTokens)))
        }
        let longest = spreads.flatMap(\.lengths).max() ?? 0
        let tokensPerBin = max(1, (longest + lengthBins) / lengthBins)
        return spreads.map { spread in
            var rewards = Array(repeating: 0, count: 10), lengths = Array(repeating: 0, count: longest / tokensPerBin + 1)
            // A reward that is not a number counts as none, and those beyond the ends with the ends.
            for case let reward? in spread.rewards { rewards[reward.isNaN ? 0 : Int(min(9, max(0, reward * 10)))] += 1 }
            for length in spread.lengths { lengths[length / tokensPerBin] += 1 }
            return EpisodeHistograms(
                generation: spread.generation, rewards: rewards, unscorable: spread.rewards.count { $0 == nil }, tokensPerBin: tokensPerBin,
                lengths: lengths)
        }
    }
}
