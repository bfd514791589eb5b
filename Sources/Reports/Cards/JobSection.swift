/// The section of a model card that names the columns, the labels and the measure of a job.
package struct JobSection {
    private let items: [String?]

    private static let mostListedNames = 200

    /// - Parameters:
    ///   - kind: The kind of job, as `--kind` names it.
    ///   - measure: The name of the measure by which the model is chosen.
    package init(kind: String, inputColumns: [String]?, answerColumns: [String]?, labels: [String]?, measure: String) {
        let labelTitle = "\(kind == "entities" ? "Entity types" : "Labels") (\(labels?.count ?? 0))"
        items = [
            Self.item("Input columns", inputColumns), Self.item("Answer columns", answerColumns), Self.item(labelTitle, labels),
            "- Measure: \(Markdown.text(measure))",
        ]
    }

    /// The section as Markdown.
    package var text: String { "## Job\n\n" + items.compactMap(\.self).joined(separator: "\n") }

    private static func item(_ title: String, _ names: [String]?) -> String? {
        guard let names, !names.isEmpty else { return nil }
        let more = names.count > mostListedNames ? ", and \(names.count - mostListedNames) more" : ""
        return "- \(title): " + names.prefix(mostListedNames).map(Markdown.code).joined(separator: ", ") + more
    }
}
