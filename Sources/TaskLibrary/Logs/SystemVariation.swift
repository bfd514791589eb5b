import Autodidact

/// The ways in which the system messages of a job vary, so that a new date or name passes and a new instruction does not.
///
/// It keeps only digests, since the varying text may be personal.
struct SystemVariation: Sendable, Hashable, Codable {
    /// A sentence that is not constant.
    struct Sentence {
        let text: String
        /// The number of constant sentences before it.
        let place: Int
    }

    /// A recurring sentence that may have a slot, such as "The customer is …".
    private struct Frame: Sendable, Hashable, Codable {
        /// The numbers of fixed words before and after the slot.
        let opening: Int
        let closing: Int
        /// The most words of the slot.
        let slot: Int
        /// The digest of the fixed words.
        let digest: String
    }

    private var frames: [Frame] = []
    /// The fewest and the most sentences of a request that fit a frame.
    private var fewestFramed = 0
    private var mostFramed = 0
    /// The most other sentences, such as those of retrieved passages, at each place.
    private var mostFree: [Int] = []
    /// The sorted digests of those sentences; nil if many requests have a new one.
    private var known: [String]?

    /// A slot with more words holds free text.
    private static let longestSlot = 8
    private static let mostKnown = 20_000

    /// - Parameter requests: The varying sentences of each request, of which there is at least one.
    init(of requests: [[Sentence]]) {
        let least = min(requests.count, LoggedJobs.fewestSharing(among: requests.count))
        let strays = requests.count - RequestTemplate.usualCount(among: requests.count)
        let texts = requests.joined().map(\.text).tally
        let patterns = Dictionary(uniqueKeysWithValues: texts.keys.map { ($0, SentencePattern.words(of: $0)) })
        let counts = Dictionary(texts.map { (patterns[$0.key] ?? [], $0.value) }, uniquingKeysWith: +)
        frames = Self.frames(of: counts, sharedBy: least)
        let unframed = Set(counts.keys.filter { [self] in !isFramed($0) })
        let free = requests.map { $0.filter { unframed.contains(patterns[$0.text] ?? []) } }
        let framed = zip(requests, free).map { $0.count - $1.count }.sorted()
        fewestFramed = framed[strays / 2]
        mostFramed = framed[framed.count - 1]
        guard free.count(where: { !$0.isEmpty }) > strays else { return }
        let places = free.map { $0.map(\.place).tally }
        mostFree = (0...(places.flatMap(\.keys).max() ?? 0)).map { place in
            let lengths = places.compactMap { $0[place] }
            return lengths.count >= least ? lengths.max() ?? 0 : 0
        }
        let recurring = unframed.filter { counts[$0, default: 0] > 1 }
        let withNew = free.count { $0.contains { !recurring.contains(patterns[$0.text] ?? []) } }
        if withNew <= strays && recurring.count <= Self.mostKnown { known = recurring.map(Self.digest).sorted() }
    }

    /// Whether the varying sentences of a request are like those of the log.
    func admits(_ sentences: [Sentence]) -> Bool {
        let free = sentences.map { (words: SentencePattern.words(of: $0.text), place: $0.place) }.filter { !isFramed($0.words) }
        let framed = sentences.count - free.count
        return fewestFramed <= framed && framed <= mostFramed
            && free.map(\.place).tally.allSatisfy { $0.key < mostFree.count && $0.value <= mostFree[$0.key] }
            && free.allSatisfy { known?.contains(Self.digest($0.words)) ?? true }
    }

    /// Whether any sentence passes at some place.
    var isOpen: Bool { known == nil && mostFree.contains { $0 > 0 } }

    private func isFramed(_ words: [String]) -> Bool {
        var digests: [[Int]: String] = [:]
        return frames.contains { frame in
            let slot = words.count - frame.opening - frame.closing
            guard slot >= 0, slot <= frame.slot, frame.opening >= 0, frame.closing >= 0 else { return false }
            let key = [frame.opening, frame.closing]
            let digest = digests[key] ?? Self.digest(Array(words.prefix(frame.opening)) + words.suffix(frame.closing))
            digests[key] = digest
            return digest == frame.digest
        }
    }

    private static func digest(_ words: [String]) -> String { String(Topic.digest(words).prefix(12)) }

    /// The frames that at least `least` sentences have, given the count of each sentence.
    private static func frames(of counts: [[String]: Int], sharedBy least: Int) -> [Frame] {
        var frames: [Frame] = []
        for (opening, rests) in groups(byStartOf: counts, sharedBy: least) {
            let backwards = Dictionary(uniqueKeysWithValues: rests.map { (Array($0.key.reversed()), $0.value) })
            for (closing, slots) in groups(byStartOf: backwards, sharedBy: least) where slots.values.reduce(0, +) >= least {
                let fixed = opening + closing.reversed()
                let slot = slots.keys.map(\.count).max() ?? 0
                // Any passage has many sentences that begin with "The".
                let isDistinct = slot == 0 || fixed.count > 1 || opening.last?.hasSuffix(":") == true
                guard isDistinct, slot <= longestSlot else { continue }
                frames.append(Frame(opening: opening.count, closing: closing.count, slot: slot, digest: digest(fixed)))
            }
        }
        return frames.sorted { ($0.digest, $0.opening) < ($1.digest, $1.opening) }
    }

    /// Groups sentences by their longest start that at least `least` have; a group has the counts of the remaining words.
    private static func groups(byStartOf counts: [[String]: Int], sharedBy least: Int) -> [(start: [String], rests: [[String]: Int])] {
        var groups: [(start: [String], rests: [[String]: Int])] = []
        var pending: [(length: Int, sentences: [(key: [String], value: Int)])] = [(0, Array(counts))]
        while let (length, sentences) = pending.popLast() {
            var rests: [[String]: Int] = [:]
            for (word, group) in Dictionary(grouping: sentences, by: { $0.key.dropFirst(length).first }) {
                if word != nil && group.reduce(0, { $0 + $1.value }) >= least {
                    pending.append((length + 1, group))
                } else {
                    for (words, count) in group { rests[Array(words.dropFirst(length))] = count }
                }
            }
            if !rests.isEmpty { groups.append((Array(sentences[0].key.prefix(length)), rests)) }
        }
        return groups
    }
}
