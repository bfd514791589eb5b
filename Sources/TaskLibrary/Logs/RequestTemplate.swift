package import Autodidact
import Texts

/// The constant text of a job's logged requests, by which further requests of the job are known.
///
/// A model that is trained on the answers does not need it, and is several times faster without it.
package struct RequestTemplate: Sendable, Hashable, Codable {
    /// Whether the model reads requests without this text.
    package let isRemoved: Bool
    /// The sentences that every system message has, sorted.
    private var sentences: [String] = []
    /// The turns of the examples that begin every dialogue, as `ConversationTurn.digest`.
    private var examples: [String] = []
    /// The text before and after the varying part of the user's first message.
    private var prefix = ""
    private var suffix = ""
    /// The names of the tools.
    private var tools: [String] = []
    /// Whether system messages have further sentences, and whether dialogues have further turns.
    private var hasVaryingSystem = false
    private var hasDialogues = false

    /// Text counts as constant if this share of the requests has it, so that a few strays do not hide it.
    private static let constantShare = 0.95
    /// The fewest words of a constant text that does not end at a mark.
    private static let fewestWords = 4

    private static var date: Regex<Substring> { /\d{4}[-\/]\d\d?[-\/]\d|\d[.\/]\d\d?[.\/]\d{4}|\d\d?(?:st|nd|rd|th)?,? (?:\w+ )?20\d\d/ }

    /// Finds the template of one job's requests, of which there is at least one.
    init(of requests: [AskedConversation], isRemoved: Bool) {
        self.isRemoved = isRemoved
        let least = Int((Self.constantShare * Double(requests.count)).rounded(.up))
        func isUsual(_ test: (AskedConversation) -> Bool) -> Bool { requests.count(where: test) >= least }
        let systems = requests.map { Set($0.systemSentences) }
        // The log of a single day has the same date in every request.
        let constant = Set(systems.joined().tally.filter { $0.value >= least && !$0.key.contains(Self.date) }.keys)
        sentences = constant.sorted()
        hasVaryingSystem = systems.count(where: { $0 == constant }) < least
        tools = requests[0].toolNames
        let openings = requests.map { $0.dialogueTurns.dropLast().map(\.digest) }.tally
        // A lone dialogue is no template.
        examples = openings.first { $0.value >= max(2, least) }?.key ?? []
        hasDialogues = !isUsual { [examples] in $0.dialogueTurns.count == examples.count + 1 }
        let texts = requests.compactMap { [examples] in $0.dialogueTurns.dropFirst(examples.count).first?.text }
        guard Set(texts).count > 1 else { return }
        let start = Self.usualStart(of: texts)
        prefix = Self.wholeStart(of: String(start[..<(start.firstRange(of: Self.date)?.lowerBound ?? start.endIndex)]))
        let endings = texts.map { [prefix] in String($0.trimmingPrefix(prefix).reversed()) }
        suffix = Self.wholeEnd(of: String(Self.usualStart(of: endings).reversed()))
    }

    /// The template of the job that has the most of these requests, which stays in them; nil if there are none.
    ///
    /// Applications with similar system messages stay apart, unless hardly two requests have the same one.
    package init?(ofLargestJobIn requests: [AskedConversation]) {
        guard let largest = LoggedJobs.groups(of: requests).first else { return nil }
        let applications = Dictionary(grouping: largest) { requests[$0].systemSentences }.values
        let commonest = applications.max { ($0.count, $1[0]) < ($1.count, $0[0]) } ?? largest
        self.init(of: (20 * commonest.count >= largest.count ? commonest : largest).map { requests[$0] }, isRemoved: false)
    }

    /// A request as the model reads it; nil if it is a request of another job.
    package func filling(of request: AskedConversation) -> AskedConversation? {
        let system = request.systemSentences
        let constant = Set(sentences)
        let others = system.filter { !constant.contains($0) }
        guard constant.isSubset(of: system), hasVaryingSystem || others.isEmpty, request.toolNames == tools,
            request.dialogueTurns.prefix(examples.count).map(\.digest) == examples
        else { return nil }
        var turns = Array(request.dialogueTurns.dropFirst(examples.count))
        guard let first = turns.first, turns.count == 1 || hasDialogues, first.text.hasPrefix(prefix),
            case let rest = first.text.dropFirst(prefix.count), rest.hasSuffix(suffix)
        else { return nil }
        turns[0].text = String(rest.dropLast(suffix.count)).withoutOuterSpace
        if turns[0].text.isEmpty { return nil }
        guard isRemoved else { return request }
        var filling = request
        filling.turns = (others.isEmpty ? [] : [ConversationTurn(.system, others.joined(separator: "\n"))]) + turns
        return filling
    }

    /// The constant parts, for a message; nil if there are none.
    var summary: String? {
        let parts: [String?] = [
            sentences.isEmpty ? nil : "\(counted(sentences.count, "sentence")) of the system message",
            examples.isEmpty ? nil : "\(counted(examples.count, "turn")) of examples",
            prefix.isEmpty ? nil : "'\(prefix.collapsingSpace.shown)' before the text",
            suffix.isEmpty ? nil : "'\(suffix.collapsingSpace.shown)' after it",
        ]
        let known = parts.compactMap(\.self)
        return known.isEmpty ? nil : known.joined(separator: ", ")
    }

    /// The longest start that the texts share, apart from the strays at both ends of their order.
    private static func usualStart(of texts: [String]) -> String {
        let sorted = texts.sorted()
        let strays = Int((1 - constantShare) / 2 * Double(sorted.count))
        return String(zip(sorted[strays], sorted[sorted.count - 1 - strays]).prefix { $0 == $1 }.map(\.0))
    }

    /// A shared start up to its last mark or word, since users' own texts may begin alike too.
    private static func wholeStart(of shared: String) -> String {
        let isLong = shared.split(whereSeparator: \.isWhitespace).count > fewestWords
        let end = shared.lastIndex { $0.isNewline || ":：\"“`>".contains($0) } ?? (isLong ? shared.lastIndex(of: " ") : nil)
        return end.map { String(shared[...$0]) } ?? ""
    }

    /// A shared end from its first mark or word.
    private static func wholeEnd(of shared: String) -> String {
        let isLong = shared.split(whereSeparator: \.isWhitespace).count > fewestWords
        let start = shared.firstIndex { $0.isNewline || "\"”`<".contains($0) } ?? (isLong ? shared.firstIndex(of: " ") : nil)
        return start.map { String(shared[$0...]) } ?? ""
    }
}

extension AskedConversation {
    /// The lines and sentences of the system messages.
    var systemSentences: [String] {
        let lines = turns.filter { $0.speaker == .system }.flatMap { $0.text.utf8.split(separator: UInt8(ascii: "\n")) }
        var sentences: [String] = []
        for line in lines {
            var words: [String] = []
            for word in line.split(whereSeparator: { $0 <= 0x20 }) {
                words.append(String(decoding: word, as: UTF8.self))
                guard word.last == UInt8(ascii: ".") else { continue }
                sentences.append(words.joined(separator: " "))
                words = []
            }
            if !words.isEmpty { sentences.append(words.joined(separator: " ")) }
        }
        return sentences
    }

    /// The sorted names of the tools.
    var toolNames: [String] {
        let definitions = tools.flatMap { try? JSONNode.read($0) }?.elements ?? []
        return definitions.compactMap { ($0[["function", "name"]] ?? $0[["name"]])?.anything }.sorted()
    }
}
