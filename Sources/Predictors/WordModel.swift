import TaskLibrary
import Tensors

/// A linear model on the n-grams of a text, or for entities on each word's spelling and neighbours.
struct WordModel: Sendable {
    let classifier: WordClassifier
    let space: OutputSpace

    func logits(of example: Example) -> [Float] { Self.texts(of: example, in: space).flatMap(classifier.scores) }

    func multiplications(for example: Example) -> Int { Self.texts(of: example, in: space).map(classifier.multiplications).reduce(0, +) }

    static func analyzer(for space: OutputSpace) -> TextFeatures.Analyzer {
        space.kind == .entities ? .listed : space.readsWholeTexts == true ? .wholeNgrams : .ngrams
    }

    /// Whether it reads only the beginning of a row, as the models of earlier releases do.
    func cuts(_ example: Example) -> Bool { space.kind != .entities && Self.texts(of: example, in: space).contains(where: classifier.cuts) }

    /// The classifier's input at each position; stored models depend on it.
    private static func texts(of example: Example, in space: OutputSpace) -> [String] {
        guard space.kind == .entities else { return [example.wholeText] }
        let words = ["^", "^"] + example.words.map { $0.text.lowercased() } + ["$", "$"]
        let shapes = ["^", "^"] + example.words.map { shape(of: $0.text) } + ["$", "$"]
        return (2..<words.count - 2).map { index in
            var terms = (-2...2).map { "word\($0)=\(words[index + $0])" }
            terms += (-2...1).map { "bigram\($0)=\(words[index + $0])_\(words[index + $0 + 1])" }
            terms += (-1...0).map { "shapes\($0)=\(shapes[index + $0])_\(shapes[index + $0 + 1])" }
            terms += [
                "shape=\(shapes[index])", "prefix=\(words[index].prefix(3))", "suffix=\(words[index].suffix(3))", "first=\(words[2])",
            ]
            return terms.joined(separator: " ")
        }
    }

    /// The classes of a word's first characters, such as `Xx` for a name and `00` for a number.
    private static func shape(of word: String) -> String {
        String(word.prefix(2).map { $0.isUppercase ? "X" : $0.isLetter ? "x" : $0.isNumber ? "0" : $0 })
    }
}

extension WordModel {
    /// Trains on rows with a target.
    init(training examples: [Example], in space: OutputSpace) {
        let tags = examples.flatMap(OutputSpace.tags)
        self.space = space
        classifier = WordClassifier(
            texts: examples.flatMap { Self.texts(of: $0, in: space) }, analyzer: Self.analyzer(for: space), outputs: space.width,
            rateFactor: space.kind == .score ? 0.03 : space.kind == .labelSet ? 0.3 : 1
        ) { scores, row in
            guard space.kind == .entities else { return space.loss(of: scores, for: examples[row]).slopes }
            var slopes = scores
            _ = OutputSpace.crossEntropy(&slopes, at: stride(from: 0, to: space.width, by: 1), right: tags[row], smoothing: 0)
            return slopes
        }
    }
}

extension WordModel: ArrayMember {
    static let folderPrefix = "words-"
    static let format = 1

    private static let kind = "linear model on words"

    /// The number of rows that a model was fitted to, and the seconds that this took.
    struct Fit {
        let rows: Int
        let seconds: Double
    }

    /// Fits the model, and again on more rows if its measured pace allows that before the deadline.
    static func compete(in search: inout PredictorSearch, deadline: Double) throws {
        var fitted = Self.fitted(to: Example.first(of: search.examples, positions: search.mostWordPositions), in: search)
        if let more = rows(beyond: fitted.fit, in: search, deadline: deadline) { fitted = Self.fitted(to: more, in: search) }
        try enter(fitted, in: &search, named: kind, began: 0)
    }

    /// Fits another model on more rows, if the first has left some out and the time until the deadline allows that.
    static func competeAgain(in search: inout PredictorSearch, deadline: Double) throws {
        guard let first = search.wordFit, let more = rows(beyond: first, in: search, deadline: deadline) else { return }
        let began = search.elapsed()
        let outdated = note(on: first, in: search)
        search.notes.removeAll { $0 == outdated }
        try enter(fitted(to: more, in: search), in: &search, named: "\(kind), with more rows", began: began)
    }

    private static func fitted(to rows: [Example], in search: PredictorSearch) -> (model: WordModel, fit: Fit) {
        let began = search.elapsed()
        let model = WordModel(training: rows, in: search.space)
        return (model, Fit(rows: rows.count, seconds: search.elapsed() - began))
    }

    /// The rows that can be learned before the deadline at the pace of a fit; nil unless they are all rows, or a quarter more than it had.
    private static func rows(beyond fit: Fit, in search: PredictorSearch, deadline: Double) -> [Example]? {
        let examples = search.examples
        let affordable = Double(fit.rows) * (deadline - search.elapsed()) / max(fit.seconds, 1e-9)
        let more = Example.first(of: examples, positions: 1_000_000).prefix(Int(max(0, min(affordable, Double(examples.count)))))
        return more.count > fit.rows && more.count >= min(examples.count, fit.rows * 5 / 4) ? Array(more) : nil
    }

    private static func enter(_ fitted: (model: WordModel, fit: Fit), in search: inout PredictorSearch, named name: String, began: Double)
        throws
    {
        search.wordFit = fitted.fit
        if fitted.fit.rows < search.examples.count { search.notes.append(note(on: fitted.fit, in: search)) }
        let entry = Leaderboard.Entry(fitted.model, kind: kind, logits: search.board.examples.map(fitted.model.logits))
        try search.enter(entry, named: name, began: began)
    }

    private static func note(on fit: Fit, in search: PredictorSearch) -> String {
        "the \(kind) learns from \(fit.rows) of \(search.examples.count) rows"
    }

    init?(arrays: [String: [Float]], space: OutputSpace) {
        guard let classifier = WordClassifier(arrays: arrays, analyzer: Self.analyzer(for: space), outputs: space.width) else { return nil }
        self.init(classifier: classifier, space: space)
    }

    var arrays: [String: [Float]] { classifier.arrays }

    func onnx(in space: OutputSpace) -> ONNXMember {
        let arrays = arrays
        return ONNXMember(features: arrays, analyzer: Self.analyzer(for: space), table: "weight", width: space.width) { graph, sums in
            graph.node("Add", sums, graph.constant(arrays["bias", default: []], shape: [space.width], named: "bias"))
        }
    }

    func logits(of examples: [Example], in space: OutputSpace, cores: Cores) -> Output {
        (examples.map(logits(of:)), Set(examples.indices.filter { cuts(examples[$0]) }), nil)
    }
}
