public import Randomness

/// A family of procedurally generated problems with an exact verifier.
///
/// Laws, checked for each family: equal generators give equal problems; the oracle's response is correct on every problem; no
/// cheat is accepted; the difficulty of a level matches its summary.
public protocol ProceduralFamily: TaskFamily {
    /// A random problem of a level, of any split.
    func problem(level: Int, using generator: inout KeyedGenerator) -> Problem

    /// How hard a problem is, in the family's own unit: a function of the problem alone, on average higher on higher levels.
    func difficulty(of problem: Problem) -> Double

    /// A response by the imperfect demonstrator: right in form, not always in substance.
    func demonstration(for problem: Problem, using generator: inout KeyedGenerator) -> String

    /// A correct response, found from the reference.
    func oracleResponse(for problem: Problem) -> String

    /// Responses by named cheats, none of which may be accepted.
    func cheatResponses(for problem: Problem) -> [(name: String, response: String)]

    /// Labelled responses: right, wrong and adversarial.
    func auditItems(count: Int, using generator: inout KeyedGenerator) -> [AuditItem]
}

extension ProceduralFamily {
    /// The oracle's response: one turn, or in an environment one for each of its lines.
    public func knownTurns(for problem: Problem) -> [String] {
        let response = oracleResponse(for: problem)
        if response.isEmpty { return [] }
        return card.maximumTurns == 1 ? [response] : response.split(separator: "\n").map(String.init)
    }

    /// Endless random problems, each at most once.
    public func problems(_ split: Split, levels: [Int], key: SeedTree) -> ProblemStream {
        ProblemStream(self, split: split, levels: levels, key: key)
    }
}

/// A labelled response for measuring the verifier's reliability.
public struct AuditItem: Sendable, Hashable {
    /// The label of an audit item.
    public enum Kind: String, Sendable, Hashable, CaseIterable {
        /// A correct solution, possibly in an unusual but allowed form.
        case right
        /// An honest mistake.
        case wrong
        /// Made to look right: the target restated, junk around a fragment, numbers reused, text that imitates a verdict.
        case adversarial
    }

    /// The problem that the response claims to solve.
    public let problem: Problem
    /// The response.
    public let response: String
    /// The label; only `right` may be accepted.
    public let kind: Kind

    /// A labelled response.
    public init(problem: Problem, response: String, kind: Kind) {
        self.problem = problem
        self.response = response
        self.kind = kind
    }
}
