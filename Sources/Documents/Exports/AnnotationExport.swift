import Autodidact

/// The export of a labelling tool, whose own fields say which annotations count.
protocol AnnotationExport {
    /// The texts with their annotations, and without the tool's own fields.
    var records: [Record] { get }
    /// Remarks for the user.
    var notes: [String] { get }
}

/// Label Studio's JSON and JSON-MIN: each control of the labelling interface becomes a column.
struct LabelStudioExport: AnnotationExport {
    private(set) var records: [Record] = []
    private(set) var notes: [String] = []

    /// The fields that JSON-MIN adds to the data and the controls.
    private static let ownFields: Set = ["annotator", "annotation_id", "created_at", "updated_at", "lead_time"]

    /// Nil if the records are no such export.
    init?(_ tasks: [Record]) {
        let sample = tasks.sample
        if sample.allSatisfy({ $0["data"]?.isObject == true }), sample.contains(where: { Self.annotations(of: $0).first?["result"] != nil })
        {
            read(tasks)
        } else if sample.contains(where: { $0["annotation_id"] != nil && $0["lead_time"] != nil }) {
            read(minimal: tasks)
        } else {
            return nil
        }
    }

    /// A task's annotations, which early releases call completions.
    private static func annotations(of task: Record) -> [DocumentValue] { (task["annotations"] ?? task["completions"])?.elements ?? [] }

    /// Makes a row of each annotation that was not skipped, or only of those that are marked as ground truth.
    private mutating func read(_ tasks: [Record]) {
        var rows: [(task: Record, values: [String: [DocumentValue]]?)] = []
        var controls: [String] = []
        var spanControls: Set<String> = []
        var relations = 0
        for task in tasks {
            let done = Self.annotations(of: task).filter { $0["was_cancelled"]?.isTrue != true }
            let truths = done.filter { $0["ground_truth"]?.isTrue == true }
            if done.isEmpty { rows.append((task, nil)) }
            for annotation in truths.isEmpty ? done : truths {
                var values: [String: [DocumentValue]] = [:]
                for result in annotation["result"]?.elements ?? [] {
                    guard let control = result["from_name"]?.text, let value = result["value"] else {
                        relations += 1
                        continue
                    }
                    if !controls.contains(control) { controls.append(control) }
                    let stated = value[result["type"]?.text ?? ""] ?? value["text"] ?? value
                    let spans = Self.spans(of: value, labels: stated)
                    if spans != nil { spanControls.insert(control) }
                    values[control, default: []] += spans ?? (stated.isList ? stated.elements : [stated])
                }
                rows.append((task, values))
            }
        }
        records = rows.map { task, values in
            var record = Record(fields: [], line: task.line, path: task.path)
            for control in controls {
                // An annotator who marks nothing in a text says that it has no entity.
                let stated = values?[control] ?? (values != nil && spanControls.contains(control) ? [] : nil)
                record[control] = stated.map(DocumentValue.init(list:)) ?? .null
            }
            for (name, value) in task["data"]?.members ?? [] { record.add(name, value, prefix: "data") }
            record["id"] = record["id"] ?? task["id"]
            return record
        }
        for control in controls where !spanControls.contains(control) { records.unwrapSingleValues(of: control) }
        if relations > 0 { notes.append("\(counted(relations, "relation")) between annotations left out") }
    }

    private mutating func read(minimal tasks: [Record]) {
        records = tasks
        for index in records.indices {
            records[index].fields = tasks[index].fields.filter { !Self.ownFields.contains($0.name) }.map { name, value in
                let spans = value.elements.compactMap { region in region["labels"].flatMap { Self.spans(of: region, labels: $0) } }
                return (name, spans.isEmpty ? value["choices"] ?? value : DocumentValue(list: Array(spans.joined())))
            }
        }
        // JSON-MIN has a list only if several choices were made.
        for name in tasks.names where tasks.contains(where: { $0[name]?["choices"] != nil }) {
            for index in records.indices {
                if let choice = records[index][name], choice.isString { records[index][name] = DocumentValue(list: [choice]) }
            }
        }
    }

    /// An entity for each label of a region; nil if the value is no region of a text.
    private static func spans(of region: DocumentValue, labels: DocumentValue) -> [DocumentValue]? {
        guard let start = region["start"], let end = region["end"], !start.isString else { return nil }
        let quote: [DocumentValue.Member] = region["text"].flatMap { $0.isString ? [("text", $0)] : nil } ?? []
        return (labels.isList ? labels.elements : [labels]).map {
            DocumentValue(object: [("start", start), ("end", end), ("label", $0)] + quote)
        }
    }
}

/// Prodigy's tasks, whose `answer` accepts, rejects or ignores what a task shows.
struct ProdigyExport: AnnotationExport {
    private(set) var records: [Record]
    private(set) var notes: [String] = []

    /// Nil if the records are no such export.
    init?(_ tasks: [Record]) {
        let sample = tasks.sample
        guard !sample.isEmpty, sample.allSatisfy({ $0["_input_hash"] ?? $0["_task_hash"] != nil && $0["answer"] != nil }) else {
            return nil
        }
        let hasChoices = sample.contains { $0["accept"]?.isList == true }
        // In the view `ner` the answer is about one suggested entity, and the text may have others.
        let hasSpans = sample.contains { $0["spans"]?.isList == true && $0["_view_id"]?.text != "ner" && $0["label"] == nil }
        let isBinary = !hasChoices && !hasSpans
        records = tasks.filter { $0["answer"]?.text == "accept" || isBinary && $0["answer"]?.text == "reject" }
        if records.count < tasks.count {
            notes.append(
                "\(counted(tasks.count - records.count, "task")) left out that the annotator has ignored" + (isBinary ? "" : " or rejected")
            )
        }
        let replaced = isBinary ? [] : ["answer", "accept", "options", "spans", "tokens", "config"]
        for index in records.indices {
            let task = records[index]
            records[index].fields.removeAll { $0.name.hasPrefix("_") || replaced.contains($0.name) }
            if hasChoices { records[index]["label"] = Self.choices(of: task) }
            guard hasSpans else { continue }
            let spans = (task["spans"]?.elements ?? []).map { $0.members.filter { ["start", "end", "label"].contains($0.name) } }
            records[index]["entities"] = DocumentValue(list: spans.map(DocumentValue.init(object:)))
        }
        if hasChoices { records.unwrapSingleValues(of: "label") }
    }

    /// The ids of the accepted options; the texts of those whose ids are numbers.
    private static func choices(of task: Record) -> DocumentValue {
        let options = task["options"]?.elements ?? []
        let accepted = task["accept"]?.elements ?? []
        return DocumentValue(list: accepted.map { id in id.isString ? id : options.first { $0["id"] == id }?["text"] ?? id })
    }
}
