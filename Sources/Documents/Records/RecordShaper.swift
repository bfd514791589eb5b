import Autodidact
import RowFiles
import Texts

/// The conversion of records that are not rows yet: groups of examples, wrappers around the fields, and the exports of tools.
///
/// Each step is decided by a sample and then applied to all records, so that all rows of a file get the same columns.
struct RecordShaper {
    private(set) var records: [Record]
    /// Whether the records were not rows as they stood.
    private(set) var hasChanged = false
    /// Remarks for the user.
    private(set) var notes: [String] = []

    private let document: JSONDocument

    /// The most levels of groups and wrappers.
    private static let mostSteps = 8

    /// - Throws: `tooManyRows` if the groups hold more examples than a file may have.
    init(_ records: [Record], in document: JSONDocument) throws(RowFileFault) {
        self.records = records
        self.document = document
        if let export = LabelStudioExport(records) ?? ProdigyExport(records) as (any AnnotationExport)? {
            (self.records, notes, hasChanged) = (export.records, export.notes, true)
        } else {
            for _ in 0..<Self.mostSteps {
                guard self.records.sample.names.count <= Record.mostFields, try takeStep() else { break }
                hasChanged = true
            }
        }
        nameKeys()
    }

    /// Whether a record is one row as it stands: a chat, or an input with its answer.
    static func isRow(_ record: Record) -> Bool {
        if record.fields.contains(where: \.value.isChat) { return true }
        let hasTokens = record.fields.contains { tokenFields.contains($0.name) && $0.value.isListOfStrings }
        let hasInput = hasTokens || record.fields.contains { FieldName.isInput($0.name) && $0.value.isString }
        return hasInput && record.fields.contains { FieldName.isAnswer($0.name) }
    }

    /// Whether a record is a group of examples.
    static func holdsExamples(_ record: Record) -> Bool { groupField(of: [record], depth: 0) != nil }

    /// Applies the first step that fits the records, and returns whether one does.
    private mutating func takeStep() throws(RowFileFault) -> Bool {
        if joinSegments() || nameConversation() { return true }
        if try expandSentences() { return true }
        if try expandGroups() { return true }
        return liftWrappers()
    }

    // MARK: - Groups

    /// Replaces each record by the examples that it lists, which get its other fields.
    private mutating func expandGroups() throws(RowFileFault) -> Bool {
        let sample = records.sample
        guard let field = Self.groupField(of: sample, depth: 0) else { return false }
        let hasAnswers = Self.pairsAnswers(field, in: sample)
        let isAnswered = sample.names.contains { name in FieldName.isAnswer(name) && sample.values(of: name).contains(where: \.isScalar) }
        let label = FieldName.listsExamples(field) && !isAnswered ? Self.nameFields.first(where: sample.names.contains) : nil
        let unread = sample.names.filter { name in name != field && sample.values(of: name).contains(where: \.isListOfObjects) }
        if !unread.isEmpty { notes.append("the lists \(DocumentTable.listed(unread)) beside '\(field.shown)' are left out") }
        var children: [Record] = []
        var childless = 0
        for var parent in records {
            let list = parent[field] ?? .null
            let elements = list.isList ? list.elements : [list]
            let answers = hasAnswers ? parent["answers"]?.elements ?? [] : []
            guard !hasAnswers || answers.count == elements.count else {
                throw .unconvertible(
                    line: parent.line,
                    "\(parent.path.shown) has \(counted(elements.count, "question")) and \(counted(answers.count, "answer")); give each one"
                )
            }
            if hasAnswers { parent["answers"] = nil }
            if let label { parent.rename(label, to: "label") }
            let inherited = parent.fields.filter { $0.name != field && !unread.contains($0.name) && !$0.value.isEmpty }
            if elements.allSatisfy(\.isEmpty) { childless += 1 }
            for (index, element) in elements.enumerated() where !element.isEmpty {
                var child = Record(
                    fields: element.isObject
                        ? element.members : [(FieldName.key(field).hasPrefix("question") ? "question" : "text", element)],
                    line: document.line(of: element), path: (parent.path.isEmpty ? "" : parent.path + ".") + "\(field)[\(index)]")
                if hasAnswers { child.add("answer", answers[index], prefix: "other") }
                for (name, value) in inherited { child.add(name, value, prefix: "parent") }
                children.append(child)
            }
            guard children.count <= RowLimits.mostRows else { throw RowFileFault(.tooManyRows(limit: RowLimits.mostRows)) }
        }
        if childless > 0 { notes.append("\(counted(childless, "record")) left out with nothing in '\(field.shown)'") }
        records = children
        return true
    }

    /// Replaces each text by its sentences, if `tokens` has a list for each; so may other fields, such as the tags.
    private mutating func expandSentences() throws(RowFileFault) -> Bool {
        let sample = records.sample
        guard let tokens = Self.tokenFields.first(where: { sample.values(of: $0).mostSatisfy(\.isListOfLists) }),
            sample.values(of: tokens).mostSatisfy({ $0.elements.first?.elements.allSatisfy(\.isString) == true })
        else { return false }
        let parallel = sample.names.filter { name in
            sample.mostSatisfy { $0[name]?.isListOfLists == true && $0[name]?.elements.count == $0[tokens]?.elements.count }
        }
        var sentences: [Record] = []
        for parent in records {
            let lists = parallel.map { (name: $0, elements: parent[$0]?.elements ?? []) }
            let count = parent[tokens]?.elements.count ?? 0
            if let other = lists.first(where: { !$0.elements.isEmpty && $0.elements.count != count }) {
                throw .unconvertible(
                    line: parent.line ?? parent[tokens].map(document.line),
                    "'\(other.name.shown)' has \(counted(other.elements.count, "list")) for \(counted(count, "sentence")); give each one")
            }
            for index in 0..<count {
                var sentence = parent
                for (name, elements) in lists { sentence[name] = elements.isEmpty ? nil : elements[index] }
                sentence.path = (parent.path.isEmpty ? "" : parent.path + ".") + "\(tokens)[\(index)]"
                sentences.append(sentence)
            }
            guard sentences.count <= RowLimits.mostRows else { throw RowFileFault(.tooManyRows(limit: RowLimits.mostRows)) }
        }
        records = sentences
        return true
    }

    private static let tokenFields = ["tokens", "words"]

    /// The fields in which chatbot tools have the name of an intent.
    private static let nameFields = ["displayName", "name"]

    /// The field that lists the examples of these records; nil if they are rows themselves.
    private static func groupField(of parents: [Record], depth: Int) -> String? {
        guard depth < mostSteps, parents.names.count <= Record.mostFields, !parents.mostSatisfy(isRow) else { return nil }
        let candidates = parents.names.filter { name in
            let lists = parents.values(of: name)
            guard !FieldName.isPartOfRow(name), 2 * lists.count >= parents.count else { return false }
            // A group may have its only example without a list.
            if lists.contains(where: \.isListOfStrings), lists.mostSatisfy({ $0.isListOfStrings || $0.isString }) {
                return areExampleTexts(name, of: parents)
            }
            return lists.mostSatisfy(\.isListOfObjects) && areExampleRecords(name, of: parents, depth: depth)
        }
        func size(_ name: String) -> Int { parents.values(of: name).reduce(0) { $0 + $1.json.count } }
        return candidates.first(where: FieldName.listsExamples) ?? candidates.max { size($0) < size($1) }
    }

    /// Whether a field lists texts that each stand alone, and are not the sentences or tokens of one text.
    private static func areExampleTexts(_ field: String, of parents: [Record]) -> Bool {
        let texts = parents.values(of: field).flatMap { $0.elements.prefix(20) }
        guard FieldName.listsExamples(field), 3 * texts.count(where: { $0.hasWords(2) }) > texts.count else { return false }
        return pairsAnswers(field, in: parents) || areNamedGroups(parents, of: field)
    }

    /// Whether each record has an answer or a name of its own for its examples; the labels of whole texts would repeat.
    private static func areNamedGroups(_ parents: [Record], of field: String) -> Bool {
        let mayBeOneText = ["text", "sentence"].contains(where: FieldName.key(field).hasPrefix)
        return parents.names.contains { name in
            guard FieldName.isAnswer(name) || nameFields.contains(name) || name == Record.key else { return false }
            let values = parents.values(of: name)
            let areShared = values.mostSatisfy { mayBeOneText ? parents.count > 1 && $0.isName && !$0.isSentence : $0.isScalar }
            return areShared && 4 * Set(values).count > 3 * parents.count
        }
    }

    /// Whether the field is `questions`, and `answers` lists one answer to each.
    private static func pairsAnswers(_ field: String, in parents: [Record]) -> Bool {
        guard field == "questions", parents.values(of: field).mostSatisfy(\.isListOfStrings) else { return false }
        return 10 * parents.count { $0["answers"]?.elements.count == $0[field]?.elements.count } >= 9 * parents.count
    }

    /// Whether a field lists records that are examples or groups of them, and are not annotations of their parent's text.
    private static func areExampleRecords(_ field: String, of parents: [Record], depth: Int) -> Bool {
        let pairs = parents.flatMap { parent in
            (parent[field]?.elements.prefix(20) ?? []).map { (parent: parent, child: Record(fields: $0.members)) }
        }.sample
        let children = pairs.map(\.child)
        if children.mostSatisfy({ segments(of: $0) != nil }) { return true }
        if children.mostSatisfy({ $0.fields.contains(where: \.value.isChat) }) { return !hasText(parents) }
        if groupField(of: children, depth: depth + 1) != nil { return true }
        let inputs = children.names.filter { FieldName.isInput($0) && children.values(of: $0).mostSatisfy(\.isString) }
        if FieldName.listsExamples(field), !inputs.isEmpty, children.names.allSatisfy({ !FieldName.isAnswer($0) }),
            areNamedGroups(parents, of: field)
        {
            return true
        }
        guard let input = inputs.first(where: { children.values(of: $0).mostSatisfy(\.isSentence) }) else { return false }
        guard hasText(parents) else {
            return children.mostSatisfy(isRow) || !children.names.contains("speaker") && hasOnlyIdentifiers(parents)
        }
        let areQuotes = pairs.mostSatisfy { parent, child in
            guard let quote = child[input]?.json.dropFirst().dropLast() else { return false }
            return parent.fields.contains { $0.value.isString && $0.value.json.contains(quote) }
        }
        return !areQuotes && children.mostSatisfy(isRow)
    }

    /// Whether records have only ids and categories, and so no field that could be the input for a nested value as the answer.
    private static func hasOnlyIdentifiers(_ records: [Record]) -> Bool {
        let distinct = Set(records.map { $0.fields.map(\.value) }).count
        return records.names.allSatisfy { name in
            let values = records.values(of: name)
            return name == Record.key || !values.mostSatisfy(\.isName) || 2 * Set(values).count <= distinct
        }
    }

    /// Whether records have a text of their own.
    private static func hasText(_ records: [Record]) -> Bool {
        records.names.contains { name in
            let values = records.values(of: name)
            return FieldName.isInput(name) && values.mostSatisfy(\.isString) || values.mostSatisfy(\.isSentence)
        }
    }

    // MARK: - Wrappers

    /// Makes fields of the members of objects such as `translation` or `data`, if only these hold the texts.
    private mutating func liftWrappers() -> Bool {
        let sample = records.sample
        guard !sample.mostSatisfy(Self.isRow), !Self.hasText(sample) else { return false }
        func contents(_ name: String) -> [Record] { sample.values(of: name).map { Record(fields: $0.members) } }
        // `inputs` and `outputs` are wrappers, but an object beside them under a column's usual name is one value.
        let objects = sample.names.filter { name in
            sample.values(of: name).mostSatisfy(\.isObject) && (!FieldName.isKnown(name) || ["inputs", "outputs"].contains(name))
        }
        let hasInput = sample.names.contains { FieldName.isInput($0) && !objects.contains($0) && !sample.values(of: $0).isEmpty }
        func holdsText(_ name: String) -> Bool { Self.hasText(contents(name)) || contents(name).mostSatisfy(Self.isRow) }
        guard !hasInput, objects.allSatisfy({ contents($0).names.count <= Record.mostFields }), objects.contains(where: holdsText) else {
            return false
        }
        guard Self.hasOnlyIdentifiers(sample) || objects.contains(where: { contents($0).mostSatisfy(Self.isRow) }) else { return false }
        let wrappers = objects.filter { holdsText($0) || contents($0).names.contains(where: FieldName.isAnswer) }
        for index in records.indices {
            for wrapper in wrappers {
                guard let object = records[index][wrapper], object.isObject else { continue }
                records[index][wrapper] = nil
                for (name, value) in object.members { records[index].add(name, value, prefix: wrapper) }
            }
        }
        return true
    }

    // MARK: - Conversations

    /// Makes `messages` and `tools` of fields such as `input_messages` and `input_tools`, and appends a reply that stands beside them.
    private mutating func nameConversation() -> Bool {
        let sample = records.sample
        let chats = sample.names.filter { sample.values(of: $0).mostSatisfy(\.isChat) }
        guard chats.count == 1, chats[0].hasSuffix("_messages"), !sample.names.contains("messages"),
            !sample.names.contains(where: FieldName.isInput)
        else { return false }
        let tools = sample.names.first { $0.hasSuffix("_tools") && sample.values(of: $0).mostSatisfy(\.isListOfObjects) }
        let replies = sample.names.filter { name in sample.values(of: name).mostSatisfy { $0["role"]?.text == "assistant" } }
        for index in records.indices {
            if replies.count == 1, let reply = records[index][replies[0]], reply.isObject, let chat = records[index][chats[0]] {
                records[index][chats[0]] = DocumentValue(list: chat.elements + [reply])
                records[index][replies[0]] = nil
            }
            records[index].rename(chats[0], to: "messages")
            if let tools { records[index].rename(tools, to: "tools") }
        }
        return true
    }

    // MARK: - Segments

    /// The field in which Dialogflow and Snips list the parts of a text, of which some are entities; nil if a record has none.
    private static func segments(of record: Record) -> DocumentValue.Member? {
        let known: Set = ["text", "alias", "meta", "userDefined", "entityType", "parameterId", "entity", "slot_name"]
        return record.fields.first { name, value in
            ["data", "parts"].contains(name) && value.isListOfObjects
                && value.elements.allSatisfy { $0["text"]?.isString == true && known.isSuperset(of: $0.members.map(\.name)) }
        }
    }

    /// Joins such parts into `text` and `spans`.
    private mutating func joinSegments() -> Bool {
        // The reader of jobs joins parts that are a row's only field.
        guard
            records.sample.mostSatisfy({ Self.segments(of: $0) != nil && $0.fields.count > 1 && !Self.hasText([$0]) })
                || hasChanged && records.sample.mostSatisfy({ Self.segments(of: $0) != nil })
        else { return false }
        for index in records.indices {
            guard let (field, parts) = Self.segments(of: records[index]) else { continue }
            var text = AnnotatedText()
            for part in parts.elements {
                let label = ["slot_name", "alias", "parameterId", "entity"].lazy.compactMap { part[$0] }.first(where: \.isString)
                text.append(part["text"]?.text ?? "", label: label?.text)
            }
            // Dialogflow's own fields describe neither the text nor its intent.
            let others = records[index].fields.filter { $0.name != field && !Self.dialogflowFields.contains($0.name) }
            records[index].fields = text.fields
            for (name, value) in others { records[index].add(name, value, prefix: "parent") }
        }
        return true
    }

    private static let dialogflowFields: Set = [
        "id", "parent_id", "name", "type", "isTemplate", "isAuto", "count", "updated", "lang", "languageCode", "repeatCount", "priority",
        "timesAddedCount", "auto", "webhookUsed", "webhookForSlotFilling", "fallbackIntent", "lastUpdate",
    ]

    // MARK: - Keys

    /// Names the keys under which records were found: `text` if they are sentences, `id` if they differ, and else `label` or `group`.
    private mutating func nameKeys() {
        let sample = records.sample
        for field in sample.names where field.hasSuffix(Record.key) {
            let keys = sample.values(of: field)
            let isAnswered = records.sample.names.contains { FieldName.isAnswer($0) && !["spans", "responses"].contains($0) }
            let texts = sample.names.count { sample.values(of: $0).mostSatisfy(\.isSentence) && $0 != field }
            var name = isAnswered || texts > 1 ? "group" : "label"
            if Set(keys).count == keys.count { name = keys.mostSatisfy(\.isSentence) ? "text" : "id" }
            while records.contains(where: { $0[name] != nil }) { name = "parent_" + name }
            for index in records.indices { records[index].rename(field, to: name) }
        }
    }
}

/// A text with the entities that are marked in it.
struct AnnotatedText {
    private var text = ""
    private var length = 0
    private var spans: [DocumentValue] = []

    /// The fields `text` and `spans`.
    var fields: [DocumentValue.Member] { [("text", DocumentValue(text)), ("spans", DocumentValue(list: spans))] }

    /// Appends a part, which is an entity if it has a label.
    mutating func append(_ part: String, label: String? = nil) {
        if let label, !label.isEmpty, !part.isEmpty { spans.append(DocumentValue(span: part, label: label, start: length)) }
        text += part
        length += part.unicodeScalars.count
    }
}
