import Autodidact
import Texts

/// The near copies among a job's prompts, which share a split and count once where a model is measured.
struct CopyGroups {
    /// For each prompt, the index of the first prompt of its group.
    private let groups: [Int]

    /// Groups prompts, each given as the rows of its twins.
    init(_ prompts: [[Job.Row]], in header: Job.Header) {
        // Copies of a text have slightly different summaries, offsets or ratings.
        let ignoresAnswers = [.text, .entities, .scores].contains(header.kind) || header.codec?.kind == .entities
        let items = prompts.map { twins -> NearCopies.Item in
            guard let row = twins.first(where: { $0.reference != nil }) else { return ("", nil) }
            // A user's program may judge by any column.
            let answer = row.reference == "" && row.columns != nil ? nil : ignoresAnswers ? "" : row.reference
            return (row.conversation?.dialogue ?? row.prompt, answer)
        }
        groups = NearCopies(items).groups
    }

    /// So many prompts without any copies.
    init(distinct count: Int) { groups = Array(0..<count) }

    /// The number of groups among some prompts.
    func count(among indices: [Int]) -> Int { Set(indices.map { groups[$0] }).count }

    /// For each of the first prompts, the one whose split it takes if it has none of its own.
    ///
    /// That is a prompt whose split is settled, training first, or else one that may measure.
    func leaders(settled splits: [Split?], measurable: Set<Int>) -> [Int] {
        func rank(_ index: Int) -> Int {
            [Split.train, .sealed, .heldOut].firstIndex { $0 == splits[index] } ?? (measurable.contains(index) ? 3 : 4)
        }
        var best: [Int: Int] = [:]
        for index in splits.indices where best[groups[index]].map({ rank(index) < rank($0) }) ?? true { best[groups[index]] = index }
        return splits.indices.map { best[groups[$0], default: $0] }
    }

    /// The first of some prompts in each group.
    func firsts(among indices: [Int]) -> [Int] { indices.uniqued { groups[$0] } }

    /// Those of some prompts that have a copy among others.
    func those(_ indices: [Int], copying others: [Int]) -> [Int] {
        let taken = Set(others.map { groups[$0] })
        return indices.filter { taken.contains(groups[$0]) }
    }

    /// The rows among twins that are different problems: they have another system message and another answer.
    ///
    /// A hash chooses among the others, since the order of a file may favour one spelling.
    static func distinct(among twins: [Job.Row]) -> [Job.Row] {
        if twins.count < 2 { return twins }
        let shuffled = twins.map { (order: ContentHash.hexadecimal(of: $0.prompt), row: $0) }.sorted { $0.order < $1.order }.map(\.row)
        return shuffled.uniqued { JSONLTask.folded($0.prompt) }.uniqued(on: \.reference)
    }
}
