import Autodidact

/// A `WordClassifier` over the labels of a job.
package struct LabelClassifier {
    private let labels: [String]
    private let classifier: WordClassifier

    /// Fits rows whose responses are labels.
    package init(_ rows: [Job.Row], labels: [String]) {
        let places = Dictionary(zip(labels, 0...)) { first, _ in first }
        self.labels = labels
        let texts: [String] = rows.map { $0.prompt.withoutImages }
        classifier = WordClassifier(texts: texts, classes: rows.map { places[$0.response ?? "", default: 0] }, classCount: labels.count)
    }

    /// The most probable label of a row.
    package func best(for row: Job.Row) -> (label: String, probability: Double) {
        zip(labels, classifier.probabilities(of: row.prompt.withoutImages)).max { $0.1 < $1.1 } ?? ("", 0)
    }
}
