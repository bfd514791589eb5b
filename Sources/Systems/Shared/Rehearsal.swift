import Autodidact
import Randomness

/// An endless mix of new and rehearsed problems, each kind stratified by its answers.
///
/// A short training sees only the beginning of a pass. Stratification gives every label its share of any such beginning.
struct Rehearsal {
    private var new: StratifiedProblems
    private var old: StratifiedProblems
    private let newShare: Double
    private var drawn = 0

    /// - Parameter newShare: The least share of new problems; if they are a larger part of all, they keep that.
    init(_ problems: [Problem], newShare: Double, key: SeedTree, isOld: (Problem) -> Bool) {
        precondition(!problems.isEmpty, "a rehearsal needs problems")
        let added = problems.filter { !isOld($0) }
        new = StratifiedProblems(added, key: key("new"))
        old = StratifiedProblems(problems.filter(isOld), key: key("old"))
        self.newShare = added.isEmpty ? 0 : max(newShare, Double(added.count) / Double(problems.count))
    }

    mutating func next(_ count: Int) -> [Problem] {
        (0..<count).map { _ in
            drawn += 1
            let isNewDue = Int(newShare * Double(drawn)) > Int(newShare * Double(drawn - 1))
            return isNewDue ? new.next() : old.next()
        }
    }
}

/// Shuffled passes over problems, in which those with the same reference are evenly spaced.
private struct StratifiedProblems {
    private let strata: [[Problem]]
    private var key: SeedTree
    private var restOfPass: [Problem] = []

    init(_ problems: [Problem], key: SeedTree) {
        strata = Dictionary(grouping: problems, by: \.reference).sorted { $0.key < $1.key }.map(\.value)
        self.key = key
    }

    mutating func next() -> Problem {
        if restOfPass.isEmpty {
            key = key("pass")
            var generator = key.generator
            var placed: [(position: Double, problem: Problem)] = []
            for stratum in strata {
                var shuffled = ProblemStream(of: stratum, recycles: false, key: key)
                for (rank, problem) in shuffled.next(stratum.count).enumerated() {
                    placed.append(((Double(rank) + generator.uniform()) / Double(stratum.count), problem))
                }
            }
            restOfPass = placed.sorted { $0.position < $1.position }.map(\.problem)
        }
        return restOfPass.removeLast()
    }
}
