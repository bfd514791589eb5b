import Texts

/// Rasa's training data: intents with lists of examples, in which entities are marked as `[text](type)` or `[text]{"entity": …}`.
///
/// Synonyms, regular expressions and lookup tables are not examples.
enum RasaExamples {
    /// The examples of a YAML file; nil if it has no intent with examples under `nlu`.
    static func records(in document: JSONDocument) -> [Record]? {
        guard document.roots.count == 1 else { return nil }
        var records: [Record] = []
        for item in document.roots[0]["nlu"]?.elements ?? [] {
            guard let intent = item["intent"], let examples = item["examples"] else { continue }
            for example in examples.elements {
                records.append(record((example["text"] ?? example).text, intent: intent.text, line: document.line(of: example)))
            }
            guard examples.isString else { continue }
            // The block begins below the line of its `|`.
            for (offset, line) in examples.text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
                if let text = listed(in: line) {
                    records.append(record(text, intent: intent.text, line: document.line(of: examples) + 1 + offset))
                }
            }
        }
        return records.isEmpty ? nil : records
    }

    /// The examples of the Markdown files of Rasa 1 and 2; nil if the text has no heading `## intent:`.
    static func records(inMarkdown lines: [TextLine]) -> [Record]? {
        let heading = "## intent:"
        var intent: String?
        var records: [Record] = []
        for line in lines {
            if line.text.hasPrefix("##") {
                intent = line.text.hasPrefix(heading) ? line.text.dropFirst(heading.count).withoutOuterSpace : nil
            } else if let intent,
                let text = listed(in: line.text.contains("<!--") ? line.text.replacing(/<!--.*?-->/, with: "") : line.text)
            {
                records.append(record(text, intent: intent, line: line.number))
            }
        }
        return records.isEmpty ? nil : records
    }

    /// The text of a list's item; nil for any other line.
    private static func listed(in line: some StringProtocol) -> String? {
        let item = line.withoutOuterSpace
        return item.count > 1 && "-*+".contains(item.prefix(1)) ? String(item.dropFirst()) : nil
    }

    private static func record(_ example: String, intent: String, line: Int) -> Record {
        var text = AnnotatedText()
        var rest = example.withoutOuterSpace[...]
        while rest.contains("["),
            let mark = rest.firstMatch(of: /\[([^\[\]]+)\](?:\(([^():]+)(?::[^()]*)?\)|(\{[^{}]*\})|\[(\{[^{}]*\})[^\[\]]*\])/)
        {
            let details = (mark.3 ?? mark.4).map { DocumentValue(json: ArraySlice($0.utf8)) }
            text.append(String(rest[..<mark.range.lowerBound]))
            text.append(String(mark.1), label: mark.2.map(String.init) ?? details?["entity"]?.text)
            rest = rest[mark.range.upperBound...]
        }
        text.append(String(rest))
        return Record(fields: text.fields + [("intent", DocumentValue(intent))], line: line)
    }
}
