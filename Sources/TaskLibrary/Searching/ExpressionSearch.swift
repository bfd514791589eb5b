import Autodidact
import Foundation

/// An enumeration of the arithmetic expressions that use each number of a question at most once, and perhaps some constants.
struct ExpressionSearch: SolutionSearch {
    /// An expression.
    private struct Term {
        let text: String
        let value: Double
        /// Its value for unrelated numbers in place of the question's, which only rearrangements of it share.
        let fingerprint: Double
        /// 0 for a sum or difference, 1 for a product or quotient, 2 for a number.
        let precedence: Int
        /// The places of its numbers in the question, as they are written.
        let places: [Int]

        /// The pairs of numbers that are written in another order than the question's.
        var inversions: Int { places.indices.reduce(0) { sum, index in sum + places[..<index].count { $0 > places[index] } } }

        /// Whether it is easier to write than a rearrangement of it: it is shorter, or else closer to the question's order.
        func isPlainer(than other: Term) -> Bool { (text.utf8.count, inversions) < (other.text.utf8.count, other.inversions) }
    }

    /// The numbers at the end of a question that are used, the most in one expression, and the most sets of constants.
    private static let limits = (numbers: 8, operands: 4, constantSets: 4)

    private let mostOperands: Int
    /// The text on each side of an operator.
    private let space: String
    /// The commonest sets of numbers that given expressions have and their questions lack, such as the 100 of a percentage.
    private let constants: [[String]]

    /// A search for expressions with the spacing and the constants of the given ones, and with at most their operands, or three.
    init(like given: [SolvedProblem]) {
        let longest: Int = given.map { writtenNumbers(in: $0.solution).count }.max() ?? 0
        mostOperands = min(Self.limits.operands, max(3, longest))
        space = 2 * given.count { $0.solution.contains(" ") } >= given.count ? " " : ""
        constants = Self.commonConstants(of: given)
    }

    /// A rare constant would mostly be right by accident, so a set must occur twice, and in one solution of twenty.
    private static func commonConstants(of given: [SolvedProblem]) -> [[String]] {
        let sets: [[String]] = given.map { problem, solution in
            let asked: [Double?] = writtenNumbers(in: problem.question.lastMessage).map { Double($0) }
            return writtenNumbers(in: solution).filter { !asked.contains(Double($0)) }.sorted()
        }
        let counts: [[String]: Int] = Dictionary(sets.map { ($0, 1) }, uniquingKeysWith: +)
        let fewest = max(2, given.count / 20)
        let common: [[String]] = sets.uniqued().filter { !$0.isEmpty && counts[$0, default: 0] >= fewest }
        return Array(common.sorted { counts[$0, default: 0] > counts[$1, default: 0] }.prefix(limits.constantSets))
    }

    /// The right expressions of the question's numbers, or if there are none, those with constants.
    func candidates(for problem: Problem, most: Int) throws -> [String] {
        let numbers = writtenNumbers(in: problem.question.lastMessage)
        func search(with constants: [String]) throws -> [String] {
            try expressions(of: numbers + constants, withValue: problem.reference, most: most, beforeEachSet: Task.checkCancellation)
        }
        let plain = try search(with: [])
        if !plain.isEmpty { return plain }
        let extended: [String] = try constants.flatMap(search)
        return Array(extended.uniqued().prefix(most))
    }

    /// The right expressions of the fewest operands, and those that use all numbers.
    ///
    /// If more than `most` of one size are right, they are so by accident, and none of them is returned.
    /// - Parameter beforeEachSet: Called before each set of numbers; it can end the search by throwing.
    func expressions(
        of written: [String], withValue reference: String, most: Int, beforeEachSet: () throws -> Void
    ) rethrows -> [String] {
        let numbers = Array(written.suffix(Self.limits.numbers))
        guard numbers.count > 1, let result = ScoreVerifier.number(in: reference) else { return [] }
        // The terms of each set of numbers, which is a bit mask of their places.
        var terms: [Int: [Term]] = [:]
        for (place, number) in numbers.enumerated() {
            let term = Term(
                text: number, value: Double(number) ?? 0, fingerprint: exp(sin(Double(place + 1))), precedence: 2, places: [place])
            terms[1 << place] = [term]
        }
        var found: [String] = []
        for size in 2...min(mostOperands, numbers.count) {
            if !found.isEmpty && numbers.count > mostOperands { break }
            var right: [String] = []
            for set in 1..<(1 << numbers.count) where set.nonzeroBitCount == size {
                try beforeEachSet()
                let joined = joinedTerms(of: set, from: terms, mayBeNegative: result < 0)
                terms[set] = joined
                right += joined.filter { abs($0.value - result) <= 0.005 + 1e-9 * abs(result) }.map(\.text)
            }
            right = right.uniqued().filter { CalculationVerifier().verdict(onAnswer: $0, reference: reference).isCorrect }
            if right.count > most { break }
            if found.isEmpty || size == numbers.count { found += right }
        }
        return Array(found.prefix(most))
    }

    func isComputed(_ response: String) -> Bool {
        CalculationVerifier.hasOperation(response) && CalculationVerifier.value(of: response) != nil
    }

    /// Does nothing, since the enumeration is complete.
    func remember(_ solution: String, of problem: Problem) {}

    /// The terms of a set of numbers, each in its plainest arrangement, from those of its subsets.
    private func joinedTerms(of set: Int, from terms: [Int: [Term]], mayBeNegative: Bool) -> [Term] {
        var joined: [Term] = []
        var indices: [Float: Int] = [:]
        for part in 1..<set where part & set == part {
            for left in terms[part] ?? [] {
                for right in terms[set ^ part] ?? [] {
                    for term in operations(on: left, right) where term.value.isFinite && (mayBeNegative || term.value >= 0) {
                        // The lower precision absorbs the rounding errors of rearrangements.
                        guard let index = indices[Float(term.fingerprint)] else {
                            indices[Float(term.fingerprint)] = joined.count
                            joined.append(term)
                            continue
                        }
                        if term.isPlainer(than: joined[index]) { joined[index] = term }
                    }
                }
            }
        }
        return joined
    }

    private func operations(on left: Term, _ right: Term) -> [Term] {
        func term(_ sign: String, precedence: Int, _ operation: (Double, Double) -> Double) -> Term {
            let first = left.precedence < precedence ? "(\(left.text))" : left.text
            let second = right.precedence <= precedence ? "(\(right.text))" : right.text
            return Term(
                text: first + space + sign + space + second, value: operation(left.value, right.value),
                fingerprint: operation(left.fingerprint, right.fingerprint), precedence: precedence, places: left.places + right.places)
        }
        return [term("+", precedence: 0, +), term("-", precedence: 0, -), term("*", precedence: 1, *), term("/", precedence: 1, /)]
    }
}
