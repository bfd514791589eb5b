package import Autodidact
import Texts

/// The constant text of a job's logged requests, by which further requests of the job are known.
///
/// A model that is trained on the answers does not need it, and is several times faster without it.
package struct RequestTemplate: Sendable, Hashable, Codable {
    /// The further conditions under which a request has the same instruction as the logged ones.
    private struct Conditions: Sendable, Hashable, Codable {
        /// The digest of the constant sentences in their order; nil if the order varies.
        var order: String?
        /// Nil if the system message is constant.
        var variation: SystemVariation?
        /// The sorted phrases that the user's first message has between its varying parts.
        var phrases: [String] = []
        /// The sorted digests of the tools' definitions; nil if many requests have their own.
        var tools: [String]?
        /// The response formats; nil if the log does not record them.
        var formats: [RequestedFormat]?
        /// Whether only a response format can have made the logged model answer in JSON.
        var needsFormat = false
    }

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
    /// True if the requests show images.
    private var showsImages: Bool?
    /// Nil in templates of earlier releases.
    private var conditions: Conditions?
    /// The spelling of each answer, if the answers are labels within JSON.
    var objectLabels: [String]?
    /// The small token limit of a job of labels; nil if it has none.
    package internal(set) var limit: LoggedLimit?

    /// Text counts as constant if this share of the requests has it, so that a few strays do not hide it.
    private static let constantShare = 0.95
    /// The fewest words of a constant text that does not end at a mark.
    private static let fewestWords = 4

    /// Fewer requests may share a phrase by chance.
    private static let fewestForPhrases = 20

    private static var date: Regex<Substring> { /\d{4}[-\/]\d\d?[-\/]\d|\d[.\/]\d\d?[.\/]\d{4}|\d\d?(?:st|nd|rd|th)?,? (?:\w+ )?20\d\d/ }

    /// The fewest of so many requests that have a constant text.
    static func usualCount(among count: Int) -> Int { Int((constantShare * Double(count)).rounded(.up)) }

    /// Finds the template of one job's requests, of which there is at least one.
    ///
    /// - Parameters:
    ///   - formats: The response format of each request.
    ///   - answersInJSON: Whether the answers are JSON objects.
    init(of requests: [AskedConversation], formats: [RequestedFormat], answersInJSON: Bool, isRemoved: Bool) {
        self.init(textOf: requests, isRemoved: isRemoved)
        let least = Self.usualCount(among: requests.count)
        var found = Conditions()
        let parts = requests.map(systemParts)
        found.order = parts.map(\.order).tally.first { $0.value >= least }?.key
        if hasVaryingSystem { found.variation = SystemVariation(of: parts.map(\.varying)) }
        let texts = requests.compactMap(dialogue).map { $0[0].text }
        if Set(texts).count >= Self.fewestForPhrases {
            found.phrases = texts.flatMap(Self.phrases).tally.filter { $0.value >= Self.usualCount(among: texts.count) }.keys.sorted()
        }
        let offered = requests.map(\.tools).tally.map { (SchemaDigest.of(tools: $0.key), $0.value) }
        let fewest = min(requests.count, LoggedJobs.fewestSharing(among: requests.count))
        let frequent = Dictionary(offered, uniquingKeysWith: +).filter { $0.value >= fewest }
        if frequent.values.reduce(0, +) >= least { found.tools = frequent.keys.sorted() }
        if formats.contains(.unknown) {
            let asking = requests.count { $0.turns.contains { $0.text.contains("{") || $0.text.lowercased().contains("json") } }
            found.needsFormat = answersInJSON && asking < least
        } else {
            found.formats = formats.uniqued()
        }
        conditions = found
    }

    private init(textOf requests: [AskedConversation], isRemoved: Bool) {
        self.isRemoved = isRemoved
        let least = Self.usualCount(among: requests.count)
        func isUsual(_ test: (AskedConversation) -> Bool) -> Bool { requests.count(where: test) >= least }
        let systems = requests.map { Set($0.systemSentences) }
        // The log of a single day has the same date in every request.
        let constant = Set(systems.joined().tally.filter { $0.value >= least && !$0.key.contains(Self.date) }.keys)
        sentences = constant.sorted()
        hasVaryingSystem = systems.count(where: { $0 == constant }) < least
        tools = requests[0].toolNames
        if requests[0].hasImages { showsImages = true }
        let openings = requests.map { $0.dialogueTurns.dropLast().map(\.digest) }.tally
        // A lone dialogue is no template.
        examples = openings.first { $0.value >= max(2, least) }?.key ?? []
        hasDialogues = !isUsual { [examples] in $0.dialogueTurns.count == examples.count + 1 }
        let texts = requests.compactMap { [examples] in $0.dialogueTurns.dropFirst(examples.count).first?.text }
        guard Set(texts).count > 1 else { return }
        // The marks of different images begin alike, and an image is never a part of the template.
        let start = Self.usualStart(of: texts.map { $0.hasImages ? $0.contentParts[0].text : $0 })
        prefix = Self.wholeStart(of: String(start[..<(start.firstRange(of: Self.date)?.lowerBound ?? start.endIndex)]))
        let endings = texts.map { [prefix] text in
            String((text.hasImages ? text.contentParts.last?.text[...] ?? "" : text.trimmingPrefix(prefix)).reversed())
        }
        suffix = Self.wholeEnd(of: String(Self.usualStart(of: endings).reversed()))
    }

    /// The template of the job that has the most of these requests, which stays in them; nil if there are none.
    ///
    /// Applications with similar system messages stay apart, unless hardly two requests have the same one.
    package init?(ofLargestJobIn inquiries: [Inquiry]) {
        let requests = inquiries.map(\.conversation)
        let formats = inquiries.map { RequestedFormat(schema: $0.format) }
        guard let largest = LoggedJobs.groups(of: requests, formats: formats).first else { return nil }
        let applications = Dictionary(grouping: largest) { requests[$0].systemSentences }.values
        let commonest = applications.max { ($0.count, $1[0]) < ($1.count, $0[0]) } ?? largest
        let chosen = 20 * commonest.count >= largest.count ? commonest : largest
        self.init(of: chosen.map { requests[$0] }, formats: chosen.map { formats[$0] }, answersInJSON: false, isRemoved: false)
    }

    /// A request as the model reads it; nil if it is a request of another job.
    package func filling(of inquiry: Inquiry) -> AskedConversation? {
        filling(of: inquiry.conversation, format: RequestedFormat(schema: inquiry.format))
    }

    /// The same for a request of a log.
    func filling(of request: AskedConversation, format: RequestedFormat = .unknown) -> AskedConversation? {
        guard let filling = removed(from: request) else { return nil }
        guard let conditions else { return filling }
        let parts = systemParts(of: request)
        guard admits(format), conditions.order ?? parts.order == parts.order, conditions.variation?.admits(parts.varying) ?? true,
            conditions.tools?.contains(SchemaDigest.of(tools: request.tools)) ?? true,
            conditions.phrases.isEmpty || Self.phrases(in: dialogue(of: request)?[0].text ?? "").isSuperset(of: conditions.phrases)
        else { return nil }
        return filling
    }

    /// Whether a request with this response format can be of the job.
    func admits(_ format: RequestedFormat) -> Bool {
        guard let conditions, format != .unknown else { return true }
        return conditions.formats?.contains(format) ?? !(conditions.needsFormat && format == .text)
    }

    /// A request as the model reads it, whatever instructions it adds; nil if it lacks the constant text.
    package func removed(from request: AskedConversation) -> AskedConversation? {
        let system = request.systemSentences
        let constant = Set(sentences)
        let others = system.filter { !constant.contains($0) }
        guard constant.isSubset(of: system), hasVaryingSystem || others.isEmpty, request.toolNames == tools,
            request.hasImages == (showsImages == true), let turns = dialogue(of: request)
        else { return nil }
        guard isRemoved else { return request }
        var filling = request
        filling.turns = (others.isEmpty ? [] : [ConversationTurn(.system, others.joined(separator: "\n"))]) + turns
        return filling
    }

    /// A lone message without the constant text around the user's own; unchanged if it lacks that text.
    func removedAround(_ request: AskedConversation) -> AskedConversation {
        guard request.turns.count == 1 else { return request }
        // A table's cell has been tidied, and so has no outer white space.
        let start = String((prefix + ".").tidied.dropLast())
        let end = String(("." + suffix).tidied.dropFirst())
        let text = request.turns[0].text.withoutOuterSpace
        guard text.hasPrefix(start), case let rest = text.dropFirst(start.count), rest.hasSuffix(end) else { return request }
        var filling = request
        filling.turns[0].text = String(rest.dropLast(end.count)).withoutOuterSpace
        return filling.turns[0].text.isEmpty ? request : filling
    }

    /// Whether an earlier release has made it, and it lets other instructions or definitions of tools pass.
    func admitsOtherInstructions(answersInJSON: Bool) -> Bool { conditions == nil && (hasVaryingSystem || !tools.isEmpty || answersInJSON) }

    /// Whether the requests offer the same few definitions of tools, so that a model need not read them.
    var hasConstantTools: Bool { conditions?.tools != nil }

    /// Whether its system messages have new text in many requests, which an added instruction cannot be told from.
    var hasOpenSystem: Bool { conditions?.variation?.isOpen == true }

    /// The turns of a request without system messages, examples and the text around the user's own; nil if it lacks those.
    private func dialogue(of request: AskedConversation) -> [ConversationTurn]? {
        guard request.dialogueTurns.prefix(examples.count).map(\.digest) == examples else { return nil }
        var turns = Array(request.dialogueTurns.dropFirst(examples.count))
        guard let first = turns.first, turns.count == 1 || hasDialogues, first.text.hasPrefix(prefix),
            case let rest = first.text.dropFirst(prefix.count), rest.hasSuffix(suffix)
        else { return nil }
        turns[0].text = String(rest.dropLast(suffix.count)).withoutOuterSpace
        return turns[0].text.isEmpty ? nil : turns
    }

    /// The digest of a request's constant sentences in their order, and its other sentences.
    private func systemParts(of request: AskedConversation) -> (order: String, varying: [SystemVariation.Sentence]) {
        let constant = Set(sentences)
        var ordered: [String] = []
        var varying: [SystemVariation.Sentence] = []
        for sentence in request.systemSentences {
            if constant.contains(sentence) {
                ordered.append(sentence)
            } else {
                varying.append(SystemVariation.Sentence(text: sentence, place: ordered.count))
            }
        }
        return (Topic.digest(ordered), varying)
    }

    private static func phrases(in text: String) -> Set<String> {
        Set(SentencePattern.sentences(in: text.withoutImages, endingIn: ".:?!").map(SentencePattern.withoutDates))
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

extension ContentPart {
    /// The text; empty for an image.
    fileprivate var text: String { if case .text(let text) = self { text } else { "" } }
}

extension AskedConversation {
    /// The lines and sentences of the system messages.
    var systemSentences: [String] { turns.filter { $0.speaker == .system }.flatMap { SentencePattern.sentences(in: $0.text) } }

    /// The sorted names of the tools.
    var toolNames: [String] {
        let definitions = tools.flatMap { try? JSONNode.read($0) }?.elements ?? []
        return definitions.compactMap { ($0[["function", "name"]] ?? $0[["name"]])?.anything }.sorted()
    }
}
