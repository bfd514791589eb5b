import Autodidact
import Texts

/// Tells the jobs in one log apart by their tools, images, response formats and system messages, and by the openings of users' messages.
enum LoggedJobs {
    /// The share of their words that the system messages of one job have in common, as its versions do.
    private static let leastOverlap = 0.6
    /// System messages that are like none of so many others count as one job.
    private static let mostClusters = 50
    /// An opening that users write themselves, such as a greeting, has fewer words.
    private static let fewestWords = 4
    private static let mailHeaders: Set = ["Subject:", "From:", "To:", "Date:", "Re:", "Fwd:"]

    /// The indices of each job's requests, the largest job first.
    ///
    /// - Parameter formats: The format of each request; the rare ones count as one job, whose schema varies.
    static func groups(of requests: [AskedConversation], formats: [RequestedFormat]) -> [[Int]] {
        struct Key: Hashable {
            let system: Int
            let tools: [String]
            let format: RequestedFormat?
            let hasImages: Bool
        }
        let systems = systemClusters(of: requests)
        let frequent = formats.tally.filter { $0.value >= fewestSharing(among: requests.count) || $0.key == .unknown }
        let coarse = Dictionary(grouping: requests.indices) {
            Key(
                system: systems[$0], tools: requests[$0].toolNames, format: frequent[formats[$0]] == nil ? nil : formats[$0],
                hasImages: requests[$0].hasImages)
        }
        return coarse.values.flatMap { byOpening($0, in: requests) }.sorted { ($1.count, $0[0]) < ($0.count, $1[0]) }
    }

    /// The fewest of so many requests that share a text if it belongs to a template.
    static func fewestSharing(among count: Int) -> Int { max(5, count / 100) }

    /// A number for each request that is equal for similar system messages.
    ///
    /// A sentence does not count if few requests have it, or if it is much rarer than one beside it, as a retrieved passage is.
    private static func systemClusters(of requests: [AskedConversation]) -> [Int] {
        let sentences = requests.map { Set($0.systemSentences) }
        let counts = sentences.joined().tally
        let signatures: [String] = sentences.map { own in
            let least = max(fewestSharing(among: requests.count), (own.compactMap { counts[$0] }.max() ?? 0) / 10)
            return own.filter { counts[$0, default: 0] >= least }.sorted().joined(separator: " ")
        }
        var exemplars: [Set<String>] = []
        var clusters: [String: Int] = [:]
        for (signature, _) in signatures.tally.sorted(by: { ($1.value, $0.key) < ($0.value, $1.key) }) {
            let words = Set(Wording.words(of: signature))
            let similar = exemplars.firstIndex { Double($0.intersection(words).count) >= leastOverlap * Double($0.union(words).count) }
            clusters[signature] = similar ?? exemplars.count
            if similar == nil && exemplars.count < mostClusters { exemplars.append(words) }
        }
        return signatures.map { clusters[$0] ?? 0 }
    }

    /// Divides requests by their text up to the first colon or line break, if that is an instruction.
    private static func byOpening(_ indices: [Int], in requests: [AskedConversation]) -> [[Int]] {
        let openings = indices.map { index -> String in
            let text = requests[index].dialogueTurns.first?.text ?? ""
            return text.firstIndex { $0.isNewline || ":：".contains($0) }.map { String(text[...$0]) } ?? ""
        }
        let frequent = openings.tally.filter { opening, count in
            let isGreeting = opening.withoutOuterSpace.hasSuffix(",")
            return !opening.isEmpty && !isGreeting && !opening.contains(where: \.isNumber) && count >= fewestSharing(among: indices.count)
        }
        let isComplete = 100 * frequent.values.reduce(0, +) >= 98 * indices.count
        let instructions = Set(
            frequent.keys.filter { isComplete && !mailHeaders.contains($0) || Wording.words(of: $0).count >= fewestWords })
        let groups = Dictionary(grouping: indices.indices) { instructions.contains(openings[$0]) ? openings[$0] : "" }
        return groups.values.map { $0.map { indices[$0] } }
    }
}
