package import Autodidact
import Texts

/// The columns that restate a job's responses for further use: as parsed JSON, as names of labels, and as the words of entities.
package struct ResponseDetails: Sendable {
    private let job: Job.Header
    private let parses: Bool

    /// - Parameter parses: Whether the output can hold lists and objects; a table's cell would only repeat the response.
    package init(of job: Job.Header, parses: Bool) {
        self.job = job
        self.parses = parses
    }

    /// The cells of a response; they are empty if there is none, or if it lacks the form of the job's answers.
    package func cells(of response: String?, to question: AskedConversation?) -> [RowOutput.AddedCell] {
        var cells: [RowOutput.AddedCell] = []
        if parses && isStructured { cells.append(("response_parsed", response.flatMap(parsed), true)) }
        if job.labelNames != nil {
            cells.append(
                isStructured ? ("response_names", response.flatMap(names), true) : ("response_name", response.flatMap(name), false))
        }
        if listsEntities { cells.append(("response_entities", response.flatMap { entities(in: $0, to: question) }, true)) }
        return cells
    }

    /// Whether responses are lists or objects, in any notation.
    private var isStructured: Bool { [.labelSets, .entities, .objects].contains(job.kind) }

    private var entityForm: EntityForm? { if case .entities(let form)? = job.codec?.form { form } else { nil } }

    private var listsEntities: Bool {
        guard let entityForm else { return job.kind == .entities && job.codec == nil }
        return job.kind == .entities || entityForm.omitsWords
    }

    /// A response as a list or an object in JSON, on one line.
    private func parsed(_ response: String) -> String? {
        let text = response.withoutOuterSpace
        // In valid JSON a line break can only stand between tokens.
        if JSONNode.parts(ofDocument: text) != nil { return String(decoding: text.utf8.filter { $0 != 0x0A && $0 != 0x0D }, as: UTF8.self) }
        if case let value = JSONNode.string(text).spelled, value != .string(text) { return value.text }
        if job.kind == .labelSets, case .labels(let form)? = job.codec?.form {
            if form.isVector { return MultiHotVector(.string(text))?.canonical }
            let found = form.indices(in: text)
            return found.contains(nil) ? nil : JSONLine.list(found.compactMap(\.self).map { form.names[$0].jsonLiteral })
        }
        if job.kind == .entities, let tags = EntityAnswer(text)?.tags, !tags.isEmpty { return JSONLine.list(tags.map(\.jsonLiteral)) }
        return JSONValueVerifier.value(in: text)?.text
    }

    private func name(of label: String) -> String? {
        guard let names = job.labelNames, let number = Int(label.withoutOuterSpace), names.indices.contains(number) else { return nil }
        return names[number]
    }

    /// The names of a response's labels or tags as a JSON list, with null for a number that has none.
    private func names(in response: String) -> String? {
        guard let labels = parsed(response).flatMap({ JSONNode.string($0).elements }) else { return nil }
        return JSONLine.list(labels.map { name(of: $0.anything)?.jsonLiteral ?? "null" })
    }

    /// The words and the type of each entity as a JSON list; nil if the tags or offsets do not fit the question's text.
    private func entities(in response: String, to question: AskedConversation?) -> String? {
        guard let question, let answer = EntityAnswer(response)?.respelled(by: job.tagSpelling) else { return nil }
        let text = IndexedText(job.codec?.markedText(in: question) ?? question.turns.last { $0.speaker == .user }?.text ?? "")
        let hasTags = !answer.tags.isEmpty
        if hasTags && answer.tags.count != text.tokenRanges.count { return nil }
        let offsets: EntityOffsets? = hasTags ? EntityOffsets(unit: .tokens) : entityForm?.offsets
        var objects: [String] = []
        for entity in answer.entities {
            // One entity at a time, since entities may overlap.
            let range = entity.text == nil ? offsets?.ranges(of: [entity], in: text, isOrdered: true)?.first : nil
            guard var words = entity.text ?? range.map(text.text(in:)) else { return nil }
            // The prompt has no-break spaces for the spaces within a token.
            if hasTags { words = words.replacing("\u{A0}", with: " ") }
            objects.append(JSONLine.object(keys: ["text", "type"], values: [words.jsonLiteral, entity.type.jsonLiteral]))
        }
        return JSONLine.list(objects)
    }
}
