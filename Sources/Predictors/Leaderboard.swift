import Autodidact
package import TaskLibrary
import Tensors

/// The models that a search has trained, their blend, and the choice among them on the validation rows.
struct Leaderboard {
    /// A trained model with its logits of the validation rows.
    struct Entry {
        /// Such as `frozen encoder`.
        let kind: String
        /// The name of the pretrained encoder; nil for a model on words.
        let base: String?
        let card: Predictor.Card.Entry
        let member: any Member
        let logits: [[Float]]
        /// The seconds that it takes to answer a row.
        let pace: Double

        init(_ member: any Member, kind: String, base: String? = nil, logits: [[Float]], pace: Double = 0) {
            card = Predictor.Card.Entry(name: base.map { "\(kind) \($0)" } ?? kind, folder: member.folderName, input: member.input)
            self.kind = kind
            self.base = base
            self.member = member
            self.logits = logits
            self.pace = pace
        }

        /// A member of a stored predictor, whose card has the kind and the base only in its name; an encoder's kind has two words.
        init(_ member: any Member, storedAs card: Predictor.Card.Entry, logits: [[Float]]) {
            let base = card.input == nil ? nil : card.name.split(separator: " ", maxSplits: 2).dropFirst(2).first.map(String.init)
            self.init(member, kind: base.map { String(card.name.dropLast($0.count + 1)) } ?? card.name, base: base, logits: logits)
        }

        var hasDiverged: Bool { !logits.joined().allSatisfy(\.isFinite) }
    }

    /// A predictor with its results on the validation rows.
    struct Candidate {
        let predictor: Predictor
        /// The job's primary measure, or the accuracy.
        let value: Double
        /// The loss of each row.
        let losses: [Double]
        /// The seconds that it takes to answer a row.
        let pace: Double
        /// The contribution of each row to `value`.
        fileprivate let statistics: [[Double]]

        /// The mean loss.
        var loss: Double { losses.reduce(0, +) / Double(max(1, losses.count)) }
    }

    let examples: [Example]
    var blendsEncoders = true
    private(set) var best: Candidate?
    private(set) var entries: [Entry] = []
    /// The candidate with the highest value among those that were best during self-training.
    private var peak: Candidate?
    private let rows: [Job.Row]
    private let measure: JobMeasure?
    private let codec: AnswerCodec
    private let space: OutputSpace
    private let cores: Cores

    init(job: Job, codec: AnswerCodec, space: OutputSpace, cores: Cores) {
        rows = job.answered(.heldOut)
        examples = rows.map { Example($0, codec: codec, division: space.wordDivision) }
        measure = JobMeasure.primary(for: job.header)
        self.codec = codec
        self.space = space
        self.cores = cores
    }

    /// The validation loss of a model's logits at their best temperature.
    func loss(of logits: [[Float]]) throws -> Double { try Blend([logits], on: examples, space: space).loss }

    /// The mean number of multiplications by weights in a model's answers to the validation rows.
    func multiplications(of entry: Entry) -> Int { examples.reduce(0) { $0 + entry.member.multiplications(for: $1) } / examples.count }

    /// Adds a model, and returns the blend that it improves; nil if there is none.
    mutating func add(_ entry: Entry) throws -> Candidate? {
        entries.append(entry)
        var kept = blendsEncoders ? entries : entries.dropLast().filter { $0.base == nil } + [entry]
        var loss = try blend(of: kept).loss
        // Each member costs time in every answer, so it has to lower the loss by half a percent.
        for member in kept where kept.count > 1 {
            let others = kept.filter { $0.card.folder != member.card.folder }
            guard !others.isEmpty, case let without = try blend(of: others).loss, without < 1.005 * loss else { continue }
            kept = others
            loss = without
        }
        let isNew = kept.count > 1 && kept.last?.card.folder == entry.card.folder
        return isNew ? try candidate(of: kept) : nil
    }

    /// Makes a candidate the best if it is ahead, and returns whether it is.
    mutating func offer(_ candidate: Candidate) -> Bool {
        if let best, !prefers(candidate, to: best) { return false }
        best = candidate
        return true
    }

    /// Makes a self-trained candidate the best unless it is behind an earlier best, and returns whether it is.
    ///
    /// The few held-out rows of such a file cannot show a gain of some points, and they flatter the earlier best, which they have chosen.
    /// So a lag counts only beyond two standard errors.
    mutating func offer(successor candidate: Candidate) -> Bool {
        if let best, best.value >= peak?.value ?? -.infinity { peak = best }
        if let peak, peak.value - candidate.value > 2 * standardError(of: candidate, against: peak) + 1e-9 { return false }
        best = candidate
        return true
    }

    /// Whether the first is ahead in the measure; if the difference is within one standard error, the less noisy loss decides.
    func prefers(_ first: Candidate, to second: Candidate) -> Bool {
        let lead = first.value - second.value
        return abs(lead) > standardError(of: first, against: second) + 1e-9 ? lead > 0 : first.loss < second.loss
    }

    /// Whether `SpeedRule` lets a candidate answer in place of the best.
    func accepts(_ candidate: Candidate, beside best: Candidate) -> Bool {
        SpeedRule.accepts(lag: best.value - candidate.value, standardError: standardError(of: candidate, against: best), rows: rows.count)
    }

    /// The standard error of the paired difference between the values of two candidates.
    func standardError(of first: Candidate, against second: Candidate) -> Double {
        guard let measure else {
            return Double(zip(first.statistics, second.statistics).count { $0 != $1 }).squareRoot() / Double(rows.count)
        }
        return measure.standardError(of: first.statistics, against: second.statistics)
    }

    private func blend(of members: [Entry]) throws -> Blend { try Blend(members.map(\.logits), on: examples, space: space) }

    /// The blend of these models as a candidate, which is not added.
    ///
    /// - Parameter round: The round of self-training that made them, if any.
    func candidate(of members: [Entry], round: Int? = nil) throws -> Candidate {
        let blend = try blend(of: members)
        var space = space
        var statistics = statistics(of: blend.logits, in: space)
        // The threshold that maximises F1 is half of that F1 if probabilities are calibrated (arXiv:1402.1892).
        for _ in 0..<2 where space.kind == .labelSet && measure != nil {
            space.threshold = max(0.1, value(of: statistics) / 2)
            statistics = self.statistics(of: blend.logits, in: space)
        }
        var cards = members.map(\.card)
        for index in cards.indices { cards[index].weight = blend.weights[index] }
        let name = (round == nil ? "" : "self-trained ") + (members.count == 1 ? members[0].kind : "blend of \(members.count) models")
        let card = Predictor.Card(name: name, codec: codec, output: space, members: cards, round: round)
        let losses: [Double] = zip(blend.logits, examples).map { space.loss(of: $0, for: $1).value }
        return Candidate(
            predictor: Predictor(card, members: members.map(\.member), cores: cores),
            value: value(of: statistics), losses: losses, pace: members.reduce(0) { $0 + $1.pace }, statistics: statistics)
    }

    private func statistics(of logits: [[Float]], in space: OutputSpace) -> [[Double]] {
        rows.enumerated().map { index, row in
            let response = codec.response(for: space.target(of: logits[index], for: examples[index]), to: row.prompt)
            if let measure { return measure.statistics(of: response, reference: row.reference ?? "", prompt: row.prompt) }
            return [response == examples[index].target.map { codec.response(for: $0, to: row.prompt) } ? 1 : 0]
        }
    }

    private func value(of statistics: [[Double]]) -> Double {
        measure?.value(of: statistics) ?? statistics.joined().reduce(0, +) / Double(max(1, statistics.count))
    }
}

extension JobMeasure {
    /// The standard error of the paired difference between two models, from the statistics of their answers to the same rows.
    package func standardError(of first: [[Double]], against second: [[Double]]) -> Double {
        let difference = comparison(of: first, with: second).difference
        return (difference.high - difference.low) / (2 * 1.96)
    }
}

extension Example {
    init(_ row: Job.Row, codec: AnswerCodec, division: Word.Division? = nil) {
        self.init(texts: codec.texts(in: row.prompt), target: codec.target(of: row), kind: codec.kind, division: division)
    }
}
