package import Autodidact
import Texts

/// The conversion between a job's written answers and the targets of a task head; it holds no rows.
package struct AnswerCodec: Sendable, Hashable, Codable {
    /// The way in which answers are written.
    enum Form: Sendable, Hashable, Codable {
        case labels(form: LabelForm)
        case score(form: ScoreForm)
        case entities(form: EntityForm)
        case passage
    }

    /// The form of a job's answers, with the layout of its prompts.
    typealias InferredForm = (form: Form, layout: PromptLayout)

    let form: Form
    private let layout: PromptLayout
    /// Whether each row was one message, apart from a shared system message; nil if an earlier release did not record it.
    private let hasSingleMessages: Bool?

    /// Infers the form from the answered rows; nil if no task head can give these answers.
    package init?(_ job: Job) { self.init(job, leastShare: Self.leastLocatedShare) }

    private init?(_ job: Job, leastShare: Double) {
        let rows = job.rows.filter { $0.reference != nil }
        guard job.header.harness == nil, job.header.verifier == nil, !job.hasTools || job.header.kind == .toolCalls, !rows.isEmpty,
            let found = job.header.kind.definition.codecForm(of: AnsweredRows(rows: rows, header: job.header, leastShare: leastShare))
        else { return nil }
        form = found.form
        layout = found.layout
        let hasConversations = rows.contains { row in (row.conversation?.turns.count ?? 1) > 1 }
        hasSingleMessages = !hasConversations && job.header.columns.isFlat != true
    }

    /// The task head that gives these answers.
    package var kind: Target.Kind {
        switch form {
        case .labels(let labels): labels.isSingle ? .label : .labelSet
        case .score: .score
        case .entities: .entities
        case .passage: .passage
        }
    }

    /// Whether the labels are tool calls, so that a head does not read the definitions of the tools, which are constant.
    package var callsTools: Bool {
        if case .labels(let labels) = form { labels.areCalls == true } else { false }
    }

    /// The labels or entity types; none for scores, and `answer` for passages.
    package var names: [String] {
        switch form {
        case .labels(let labels): labels.names
        case .score: []
        case .entities(let entities): entities.names
        case .passage: ["answer"]
        }
    }

    /// The part of a conversation that corresponds to the prompts of the rows.
    ///
    /// If those were single messages, system messages are left out. For entities, passages and pairs so are earlier turns, which would
    /// shift offsets or be taken for one of the two texts.
    package func prompt(in conversation: AskedConversation) -> String {
        guard hasSingleMessages == true, let last = conversation.turns.last(where: { $0.speaker == .user }) else {
            return callsTools ? conversation.transcriptWithoutTools : conversation.transcript
        }
        if kind == .entities || layout != .whole { return last.text }
        return AskedConversation(conversation.dialogueTurns).transcript
    }

    /// The text of a conversation to which tags and offsets refer.
    func markedText(in conversation: AskedConversation) -> String { layout.lastText(in: prompt(in: conversation)) }

    /// An encoder's input: one text, the two of a pair, or question and passage.
    ///
    /// All prompts give the same number of texts; a missing part is an empty text.
    ///
    /// Entities are marked in the text that their offsets refer to, without its invisible marks.
    package func texts(in prompt: String) -> [String] {
        if callsTools { return [AskedConversation.withoutTools(prompt)] }
        return kind == .entities ? [VisibleText(layout.lastText(in: prompt)).text] : layout.texts(in: prompt)
    }

    /// Whether releases before format 7 of job files would misread the codec.
    package var isRecent: Bool {
        guard case .entities(let entities) = form else { return false }
        return entities.isRecent || layout != .whole
    }

    /// Whether responses state offsets in their prompts.
    var hasOffsets: Bool {
        guard case .entities(let entities) = form else { return false }
        return entities.hasOffsets
    }

    /// A row without the white space at the ends of its entities, which no head marks; nil if it has none.
    func trimmingEntities(of row: Job.Row) -> Job.Row? {
        guard case .entities(let entities) = form, let response = row.response, let reference = row.reference else { return nil }
        let text = layout.lastText(in: row.prompt)
        guard let bare = entities.trimmed(response, in: text) else { return nil }
        var trimmed = row
        trimmed.response = bare
        trimmed.reference = entities.trimmed(reference, in: text).map { JSONNode.string($0).spelled.text } ?? reference
        return trimmed
    }

    /// A row's answer; nil if it has none, names an unknown label or type, or cannot be located in the text.
    package func target(of row: Job.Row) -> Target? {
        guard let reference = row.reference else { return nil }
        switch form {
        case .labels(let labels): return labels.target(of: row.response ?? reference)
        case .score(let scores): return ScoreVerifier.number(in: reference).map { Target.score(scores.clamped($0)) }
        case .entities(let entities):
            let text = layout.lastText(in: row.prompt)
            let visible = VisibleText(text)
            return entities.spans(of: row.response ?? reference, in: text).map { Target.spans($0.map(visible.span(fromWhole:))) }
        case .passage: return Self.passageSpans(of: row, layout: layout).map { Target.spans($0) }
        }
    }

    /// Writes a target of the codec's kind in the form of the given answers; a score is clamped to their range.
    package func response(for target: Target, to prompt: String) -> String {
        switch (form, target) {
        case (.labels(let labels), .label(let label)): return labels.response(for: [label])
        case (.labels(let labels), .labels(let chosen)): return labels.response(for: chosen)
        case (.score(let scores), .score(let score)): return scores.response(for: score)
        case (.entities(let entities), .spans(let spans)):
            let text = layout.lastText(in: prompt)
            return entities.response(for: spans.compactMap(VisibleText(text).span(inWhole:)), in: text)
        case (.passage, .spans(let spans)):
            guard let span = spans.first else { return PassageVerifier.noAnswer }
            return IndexedText(texts(in: prompt)[1]).text(in: span.range).withoutOuterSpace
        default: preconditionFailure("a codec of kind \(kind) cannot write \(target)")
        }
    }

    /// The least share of answers that must be found in their texts; a head that marks spans can give no others.
    static let leastLocatedShare = 0.9

    /// The reason why a job of entities or passages has no codec; nil if it has one, or is another job.
    ///
    /// Objects and short answers count as such a job if at least half of them are found in their texts.
    package static func objection(to job: Job, place: (Job.Row) -> String) -> String? {
        guard job.header.codec == nil else { return nil }
        let hasOffsets = job.header.columns.keepsText == true && AnswerCodec(job, leastShare: 0)?.hasOffsets == true
        let marksSpans = job.header.kind.traits.marksSpans || hasOffsets
        guard let codec = AnswerCodec(job, leastShare: marksSpans ? 0 : 0.5) else { return nil }
        let missed: [Job.Row] = job.rows.filter { $0.reference != nil && codec.target(of: $0) == nil }
        guard let first = missed.min(by: { $0.line < $1.line }) else { return nil }
        let fault = codec.kind == .passage ? "the answer is not found in the passage" : "values overlap or are not found in the text"
        let percent = Int((100 * leastLocatedShare).rounded())
        return "encoders and models on words need \(percent) % of the answers to be parts of their texts, and in "
            + "\(counted(missed.count, "row")) \(fault) (first \(place(first)))"
    }

    /// At most 1,000 rows, evenly spaced, because files are often ordered.
    static func sample(of rows: [Job.Row]) -> [Job.Row] { stride(from: 0, to: rows.count, by: rows.count / 1_000 + 1).map { rows[$0] } }

    /// The place of a row's answer in its passage; of several, the one with the most words of the question around it.
    static func passageSpans(of row: Job.Row, layout: PromptLayout) -> [Target.Span]? {
        guard let reference = row.reference else { return nil }
        if reference == PassageVerifier.noAnswer { return [] }
        let texts = layout.texts(in: row.prompt)
        let passage = IndexedText(texts[1])
        for answer in [row.response ?? ""] + RightAnswers.all(in: reference) {
            var places = passage.occurrences(of: answer)
            if places.isEmpty { places = passage.occurrences(of: answer, ignoresCase: true) }
            if places.contains(where: passage.isAtWordBoundaries) { places = places.filter(passage.isAtWordBoundaries) }
            let asked = Set(IndexedText.words(in: texts[0]))
            let overlaps = places.map { place -> Int in
                let window = passage.text(in: (place.lowerBound - 80)..<(place.upperBound + 80))
                return asked.intersection(IndexedText.words(in: window)).count
            }
            if let most = overlaps.max(), let best = overlaps.firstIndex(of: most) { return [Target.Span(places[best], type: 0)] }
        }
        return nil
    }
}

extension AnswerCodec {
    /// Decodes a codec, and rejects one whose parts do not fit together, since an exported folder may come from anywhere.
    package init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        form = try container.decode(Form.self, forKey: .form)
        layout = try container.decode(PromptLayout.self, forKey: .layout)
        hasSingleMessages = try container.decodeIfPresent(Bool.self, forKey: .hasSingleMessages)
        guard isConsistent else {
            throw DecodingError.dataCorruptedError(forKey: .form, in: container, debugDescription: "the form of answers is inconsistent")
        }
    }

    private var isConsistent: Bool {
        switch form {
        case .labels(let labels): labels.isConsistent
        case .score(let scores): scores.isConsistent
        case .entities(let entities): entities.isConsistent
        case .passage: layout != .whole
        }
    }
}
