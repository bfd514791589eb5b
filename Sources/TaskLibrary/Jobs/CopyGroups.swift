import Autodidact
import Foundation
import Texts

/// The near copies among a job's prompts, which share a split and count once where a model is measured.
struct CopyGroups {
    /// For each prompt, the index of the first prompt of its group.
    private let groups: [Int]
    /// For each prompt, a hash of its answer and its words without identifiers; nil if those words also occur with another answer.
    private let wordings: [UInt64?]
    /// For each prompt, a digest that is equal for equal images and near copies; empty if the job has no images.
    private(set) var pictures: [String?] = []

    /// Groups prompts, each given as the rows of its twins.
    init(_ prompts: [[Job.Row]], in header: Job.Header) {
        if header.hasImages {
            self.init(withImages: prompts)
        } else {
            self.init(ofTexts: prompts, in: header)
        }
    }

    /// Groups prompts that have the same answer and text, and near copies as their images.
    private init(withImages prompts: [[Job.Row]]) {
        let copies = ImageCopies(prompts.flatMap { $0[0].prompt.images })
        var firsts: [[String]: Int] = [:]
        groups = prompts.enumerated().map { index, twins in
            guard let row = twins.first(where: { $0.reference != nil }) else { return index }
            let key = [JSONLTask.folded(copies.canonical(row.prompt)), row.reference ?? ""]
            if firsts[key] == nil { firsts[key] = index }
            return firsts[key] ?? index
        }
        wordings = groups.map { _ in nil }
        // Examples come before the image that is asked about.
        pictures = prompts.map { copies.canonical($0[0].prompt).images.last?.digest }
    }

    private init(ofTexts prompts: [[Job.Row]], in header: Job.Header) {
        let found = NearCopies(
            prompts.map { twins in twins.first { $0.reference != nil }.map { Self.item(of: $0, in: header) } ?? ("", nil) })
        groups = found.groups
        wordings = found.wordings
    }

    /// So many prompts without any copies.
    init(distinct count: Int) {
        groups = Array(0..<count)
        wordings = groups.map { _ in nil }
    }

    /// A row's text, and the parts that its copies must share.
    private static func item(of row: Job.Row, in header: Job.Header) -> NearCopies.Item {
        // A user's program may judge by any column.
        guard let reference = row.reference, !reference.isEmpty || row.columns == nil else { return ("", nil) }
        var shared = [header.kind.traits.variesAmongCopies ? "" : reference]
        let turns: [String] = row.conversation?.dialogueTurns.map(\.text) ?? [row.prompt]
        let text = turns.last ?? ""
        // A long history, premise or document must not outweigh the short text that is asked about it.
        shared += turns.dropLast().map(JSONLTask.folded)
        if header.columns.prompt.count > 1 {
            let cells = header.columns.prompt.reduce([text]) { parts, name in parts.flatMap { $0.components(separatedBy: "\n\(name): ") } }
            shared += cells.min { $0.utf8.count < $1.utf8.count }.map { [JSONLTask.folded($0)] } ?? []
        } else if text.hasSuffix("?"), let start = text.utf8.lastIndex(of: UInt8(ascii: "\n")) {
            shared.append(JSONLTask.folded(String(text[start...])))
        }
        return (text, shared.joined(separator: "\u{0}"))
    }

    /// The number of groups among some prompts.
    func count(among indices: [Int]) -> Int { Set(indices.map { groups[$0] }).count }

    /// The leader of each prompt's group; a prompt without a split takes that of its leader.
    ///
    /// The leader is a prompt whose split is settled, preferably a training prompt; failing that, one that may be measured on.
    /// - Parameters:
    ///   - splits: The settled split of each prompt of the main file, or nil.
    ///   - partsSettled: Whether a prompt without a split must not follow a settled one, since the user has marked it for training.
    func leaders(settled splits: [Split?], measurable: Set<Int>, partsSettled: Bool) -> [Int] {
        let groups = splits.indices.map { 2 * self.groups[$0] + (partsSettled && splits[$0] != nil ? 1 : 0) }
        func rank(_ index: Int) -> Int {
            [Split.train, .sealed, .heldOut].firstIndex { $0 == splits[index] } ?? (measurable.contains(index) ? 3 : 4)
        }
        var best: [Int: Int] = [:]
        for index in splits.indices where best[groups[index]].map({ rank(index) < rank($0) }) ?? true { best[groups[index]] = index }
        return splits.indices.map { best[groups[$0], default: $0] }
    }

    /// The first of some prompts in each group.
    func firsts(among indices: [Int]) -> [Int] { indices.uniqued { groups[$0] } }

    /// The prompts among `indices` that have a near copy among `others`, including copies too frequent to form a group.
    func prompts(among indices: [Int], withCopyIn others: [Int]) -> [Int] {
        let taken = Set(others.map { groups[$0] })
        let worded = Set(others.compactMap { wordings[$0] })
        return indices.filter { taken.contains(groups[$0]) || wordings[$0].map(worded.contains) == true }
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
