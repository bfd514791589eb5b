import Autodidact
import ImageFiles
import Texts

/// An environment's reply to `reset` or `step`: one line, parsed strictly, because a misread field would become a reward.
struct EnvironmentReply: Sendable, Hashable {
    /// The text for the policy; nil only if the episode is over.
    let observation: String?
    /// The system message, which only a reset may give.
    let system: String?
    /// The step's reward on the environment's scale; nil if it has none.
    let reward: Double?
    /// The verdict on the episode if it is over, and otherwise on the turn.
    let verdict: Verdict?
    /// The explanation of the reward.
    let feedback: String
    /// Whether the episode is over.
    let isDone: Bool
    /// Whether only a time limit ended it.
    private(set) var isTruncated = false

    /// Parses the reply to `reset`.
    init(toReset line: [UInt8]) throws(EnvironmentReplyError) {
        let fields = try ReplyFields(line, known: ["observation", "system", "unscorable", "reward", "done"])
        (observation, system, verdict) = (try fields.observation(), try fields.text("system"), try fields.verdict)
        (reward, feedback, isDone) = (nil, "", verdict != nil)
        if isDone { return }
        let (isOver, paid) = (try fields.truth("done") ?? false, try fields.reward ?? 0)
        if isOver || paid != 0 {
            throw EnvironmentReplyError("it has a reward or is done before the first action; give only an observation")
        }
        if observation?.isEmpty != false {
            throw EnvironmentReplyError("its field 'observation' is missing or empty; state the task there")
        }
    }

    /// Parses the reply to `step`.
    init(toStep line: [UInt8]) throws(EnvironmentReplyError) {
        let fields = try ReplyFields(line, known: ["observation", "reward", "done", "truncated"] + ReplyFields.ofVerdict)
        (observation, system, reward, verdict) = (try fields.observation(), nil, try fields.reward, try fields.verdict)
        feedback = try fields.text("feedback")?.collapsingSpace.shown ?? ""
        let isDeclaredDone = try fields.truth("done")
        let isTruncated = try fields.truth("truncated") ?? false
        isDone = fields.members["unscorable"] != nil || isTruncated || isDeclaredDone ?? (verdict != nil)
        self.isTruncated = isTruncated
        if reward != nil && verdict != nil { throw EnvironmentReplyError("it has both a 'reward' and a verdict; give one") }
        if observation == nil && !isDone { throw EnvironmentReplyError("it has no 'observation'; give one, or end with \"done\": true") }
    }
}

/// An environment's reply to `describe`, in which every field is optional.
struct EnvironmentDescription: Sendable, Hashable {
    /// Whether equal rows, seeds and actions give equal replies.
    private(set) var isRepeatable = false
    /// The most episodes that may be open at the same time; nil for no limit.
    private(set) var episodesAtOnce: Int?
    /// Whether it gets a `close` request after each episode.
    private(set) var wantsClose = false
    /// The meaning of its rewards.
    private(set) var scale = RewardScale(range: 0...1, threshold: 1)
    /// The reason why it cannot work; nil if it can.
    private(set) var refusal: String?
    /// The actions of a controller of numbers; nil if it declares none.
    private(set) var actions: DeclaredActions?

    /// The defaults.
    init() {}

    /// Parses the reply.
    init(_ line: [UInt8]) throws(EnvironmentReplyError) {
        let fields = try ReplyFields(
            line, known: ["repeatable", "episodes_at_once", "reward_range", "reward_threshold", "wants_close", "actions", "unscorable"])
        (isRepeatable, wantsClose) = (try fields.truth("repeatable") ?? false, try fields.truth("wants_close") ?? false)
        refusal = try fields.verdict?.feedback
        episodesAtOnce = try fields.value("episodes_at_once", expected: "a whole number from 1") {
            $0.finiteNumber.flatMap { $0 >= 1 ? Int(exactly: $0) : nil }
        }
        actions = try fields.value("actions", expected: "a count, a list of labels, or a list of [lowest, highest]", DeclaredActions.init)
        let stated = try fields.value("reward_range", expected: "[lowest, highest], such as [-1, 1]", \.range)
        let range = stated ?? scale.range
        let threshold = try fields.value("reward_threshold", expected: "above \(range.lowerBound) and at most \(range.upperBound)") {
            $0.finiteNumber.flatMap { $0 > range.lowerBound && $0 <= range.upperBound ? $0 : nil }
        }
        scale = RewardScale(range: range, threshold: threshold ?? range.upperBound)
    }
}

/// An error in a line that an environment wrote.
struct EnvironmentReplyError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The fault, to complete "an invalid reply: …".
    let description: String

    init(_ description: String) { self.description = description }

    init(_ error: CommandAnswerError) { description = error.description }
}

/// The fields of a line that an environment wrote; null counts as absent.
struct ReplyFields {
    let members: [String: JSONNode]

    /// The fields of a verdict, as verifier programs write it.
    static let ofVerdict = CommandAnswer.fields.filter { $0 != "id" }

    init(_ line: [UInt8], known: [String]) throws(EnvironmentReplyError) {
        guard let text = String(validating: line, as: UTF8.self) else { throw EnvironmentReplyError(.notUTF8) }
        let node: JSONNode, remedy = "; write one JSON object for each request, and logs to standard error"
        do { node = try JSONNode.read(text.withoutByteOrderMark, keepsNumbers: true) } catch {
            let fault = CommandAnswerError.notJSON(line: text, column: error.column, found: error.found, expected: error.expected)
            throw EnvironmentReplyError(fault.description + remedy)
        }
        guard case .object(let all) = node.escapingImageMarks else {
            throw EnvironmentReplyError("\(CommandAnswerError.notAnObject(found: node.text))\(remedy)")
        }
        if let unknown = all.keys.filter({ !known.contains($0) }).min() {
            throw EnvironmentReplyError(.unknownField(unknown, known: known))
        }
        members = all.filter { $0.value != .null }
    }

    /// A text, a list of content parts with an image, or any other value as JSON.
    fileprivate func observation() throws(EnvironmentReplyError) -> String? {
        guard let value = members["observation"] else { return nil }
        if case .string(let text) = value { return text }
        guard case .array(let elements) = value, elements.contains(where: { $0[["type"]] == .string("image_url") }) else {
            return value.text
        }
        var parts: [ContentPart] = []
        for element in elements {
            if let image = ImagePart(element) {
                do throws(ImageFault) { parts.append(.image(try ImageSpool.shared.add(try image.embeddedBytes()))) } catch {
                    throw EnvironmentReplyError("an image of its 'observation' cannot be used: \(error)")
                }
            } else if case .string(let text)? = element[["text"]] {
                parts.append(.text(text))
            } else {
                throw EnvironmentReplyError(
                    "a part of its 'observation' is neither text nor image; give parts as OpenAI's messages have them")
            }
        }
        return String(messageParts: parts)
    }

    fileprivate var reward: Double? {
        get throws(EnvironmentReplyError) {
            try value("reward", expected: "a finite number") { if case .bool(let isWon) = $0 { isWon ? 1 : 0 } else { $0.finiteNumber } }
        }
    }

    fileprivate var verdict: Verdict? {
        get throws(EnvironmentReplyError) {
            let stated = members.filter { Self.ofVerdict.contains($0.key) }
            guard stated.keys.contains(where: { $0 != "feedback" }) else { return nil }
            do { return try CommandAnswer(Array(JSONNode.object(stated).text.utf8), id: nil).verdict } catch {
                throw EnvironmentReplyError(error)
            }
        }
    }

    fileprivate func truth(_ field: String) throws(EnvironmentReplyError) -> Bool? {
        try value(field, expected: "true or false") { if case .bool(let truth) = $0 { truth } else { nil } }
    }

    fileprivate func text(_ field: String) throws(EnvironmentReplyError) -> String? {
        try value(field, expected: "a text") { if case .string(let text) = $0 { text } else { nil } }
    }

    fileprivate func value<Value>(_ field: String, expected: String, _ read: (JSONNode) -> Value?) throws(EnvironmentReplyError) -> Value? {
        guard let node = members[field] else { return nil }
        guard let value = read(node) else { throw EnvironmentReplyError(.wrongType(field: field, found: node.text, expected: expected)) }
        return value
    }
}

extension JSONNode {
    /// The range of a list of two rising numbers; nil for any other value.
    var range: ClosedRange<Double>? {
        guard case .array(let ends) = self, ends.count == 2, let low = ends[0].finiteNumber, let high = ends[1].finiteNumber else {
            return nil
        }
        return low < high && (high - low).isFinite ? low...high : nil
    }

    var finiteNumber: Double? {
        guard case .number(let digits) = self, let number = Double(digits), number.isFinite else { return nil }
        return number
    }
}
