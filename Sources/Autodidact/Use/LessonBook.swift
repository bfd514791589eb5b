import Foundation
import Texts

/// An aggregator that turns feedback from users and verifiers into lessons, weighting each user by their reliability.
///
/// No single statement is a label by itself. Each counts log(ρ/(1 − ρ)) for or against a response, with ρ its author's reliability: the
/// share of their earlier statements that other users or a verifier confirmed, with `startingTrust` as the prior. A user who is wrong more
/// often than not has no weight, so hostile feedback can at most withhold a lesson, and only if it outnumbers the rest. Rival answers to
/// one question weaken each other, and recent statements count most. If most repeated answers differ from the earlier ones, the users'
/// needs have changed (concept drift), and their earlier statements no longer count.
///
/// ```swift
/// var book = LessonBook()
/// book.add(.init(question: "When do you close?", response: "At 5.", user: "ann", time: 1, isRight: false))
/// book.add(.init(question: "When do you close?", response: "At 6.", user: "ann", time: 1, isRight: true))
/// let lesson = book.lessons()[0]
/// print(lesson.right ?? "", lesson.wrong ?? "", lesson.certainty)  // At 6. At 5. 0.8
/// ```
public struct LessonBook: Sendable {
    /// A claim by a user or verifier that a response to a question is right or wrong.
    public struct Statement: Sendable, Hashable {
        /// The question.
        public let question: String
        /// The response that was given, or should have been.
        public let response: String
        /// The author; nil for the task's verifier, which is trusted.
        public let user: String?
        /// Seconds since 1970.
        public let time: Double
        /// From −1, wrong, to 1, right.
        public let support: Double
        /// The time at which the author first made this claim without withdrawing it since.
        fileprivate(set) var since: Double

        /// Creates a statement; `strength` is 0…1, and full by default.
        public init(question: String, response: String, user: String?, time: Double, isRight: Bool, strength: Double = 1) {
            (self.question, self.response, self.user, self.time) = (question, response, user, time)
            support = isRight ? strength : -strength
            since = time
        }
    }

    /// The users' reliabilities and the time of concept drift, estimated from all statements.
    public struct Weighing: Sendable, Hashable {
        /// How reliable each person has been, 0…1.
        public var trust: [String: Double] = [:]
        /// The time at which users began to want different answers; nil if there was no such change.
        public var turn: Double?

        /// Creates a weighing without any evidence.
        public init() {}
    }

    /// The prior reliability of an unknown user, and the weight of that prior in statements.
    public static let startingTrust = (share: 0.8, statements: 5.0)
    /// The minimum certainty of a lesson: one mostly reliable user's statement passes, and one that two users contradict does not.
    public static let leastCertainty = 0.6
    /// The age in seconds, relative to the latest statement on its question, at which a statement has half its weight.
    public var halfLife: Double

    /// The thresholds for concept drift: the excess and ratio of changed over confirmed answers, and the number of users involved.
    private static let turning = (excess: 10, ratio: 4, people: 5)

    private struct Claim {
        let response: String
        var statements: [Statement] = []
        /// The withdrawn statements, each with its time of withdrawal.
        var withdrawn: [(statement: Statement, until: Double)] = []

        /// The claim as it was at a time.
        func standing(at time: Double) -> Claim {
            let earlier = withdrawn.filter { $0.until > time }.map(\.statement)
            return Claim(response: response, statements: (statements + earlier).filter { $0.since <= time })
        }

        mutating func withdraw(at time: Double, where isWithdrawn: (Statement) -> Bool) {
            withdrawn += statements.filter(isWithdrawn).map { ($0, time) }
            statements.removeAll(where: isWithdrawn)
        }

        /// The claim with only later statements by users; the verifier's statements never expire.
        func said(after time: Double) -> Claim {
            Claim(response: response, statements: statements.filter { $0.user == nil || $0.time > time })
        }
    }

    /// The claims about each question, in the order in which they came.
    private var claims: [String: [Claim]] = [:]
    private var order: [String] = []
    /// The index of each claim, by question and response.
    private var places: [[String]: Int] = [:]

    /// An empty book.
    public init(halfLife: Double = 90 * 86_400) { self.halfLife = halfLife }

    /// Adds a statement, which replaces the same user's earlier one on the same response.
    public mutating func add(_ statement: Statement) {
        let question = statement.question.collapsingSpace
        if claims[question] == nil { order.append(question) }
        var known = claims.removeValue(forKey: question) ?? []
        let key = [question, statement.response.collapsingSpace], place = places[key] ?? known.endIndex
        if place == known.endIndex {
            known.append(Claim(response: statement.response))
            places[key] = place
        }
        var latest = statement
        // A repeated statement keeps the time at which it was first made.
        known[place].statements.removeAll { same in
            guard same.user == statement.user, same.time <= statement.time, same.support * statement.support > 0 else { return false }
            latest.since = min(latest.since, same.since)
            return true
        }
        known[place].withdraw(at: statement.time) { $0.user == statement.user && $0.time <= statement.time }
        known[place].statements.append(latest)
        if statement.support > 0, statement.user != nil {
            // A user who endorses another response withdraws their earlier endorsement.
            for other in known.indices where other != place {
                known[other].withdraw(at: statement.time) { $0.user == statement.user && $0.support > 0 && $0.time < statement.time }
            }
        }
        claims[question] = known
    }

    /// The lessons with at least `leastCertainty`, in the order of their questions' first mention.
    public func lessons(leastCertainty: Double = Self.leastCertainty) -> [UseReport.Lesson] {
        lessons(by: weighing(), leastCertainty: leastCertainty)
    }

    /// The lessons under an existing weighing.
    public func lessons(by weighing: Weighing, leastCertainty: Double = Self.leastCertainty) -> [UseReport.Lesson] {
        order.compactMap { lesson(onComparable: $0, by: weighing, leastCertainty: leastCertainty) }
    }

    /// The questions on which users disagree so much that no right answer is known, in the order of their first mention.
    public func disputes(by weighing: Weighing) -> [String] {
        order.filter { question in
            let claims = claims[question] ?? []
            let isContradicted = claims.contains { claim in
                claim.statements.contains { $0.user != nil && $0.support > 0 } && claim.statements.contains { $0.support < 0 }
            }
            let rivals = claims.count { $0.statements.contains { $0.user != nil && $0.support > 0 } }
            return (isContradicted || rivals > 1)
                && lesson(onComparable: question, by: weighing, leastCertainty: Self.leastCertainty)?.right == nil
        }
    }

    /// The lesson on one question under an existing weighing; nil if nothing is certain enough.
    public func lesson(on question: String, by weighing: Weighing) -> UseReport.Lesson? {
        lesson(onComparable: question.collapsingSpace, by: weighing, leastCertainty: Self.leastCertainty)
    }

    private func lesson(onComparable question: String, by weighing: Weighing, leastCertainty least: Double) -> UseReport.Lesson? {
        let claims = (claims[question] ?? []).map { claim in weighing.turn.map(claim.said) ?? claim }
        let chances = weigh(claims, by: weighing.trust)
        let right = chances.indices.max { chances[$0] < chances[$1] }.flatMap { chances[$0] >= least ? $0 : nil }
        let wrong = chances.indices.min { chances[$0] < chances[$1] }.flatMap { 1 - chances[$0] >= least ? $0 : nil }
        guard let certainty = right.map({ chances[$0] }) ?? wrong.map({ 1 - chances[$0] }) else { return nil }
        let statements = claims.flatMap(\.statements)
        return UseReport.Lesson(
            question: statements.first?.question ?? question, right: right.map { claims[$0].response },
            wrong: wrong.map { claims[$0].response }, certainty: certainty, people: Set(statements.compactMap(\.user)).count,
            time: statements.map(\.time).max() ?? 0,
            since: right.flatMap { claims[$0].statements.filter { $0.support > 0 }.map(\.since).min() },
            isSaidRight: right.map { claims[$0].statements.contains { $0.support == 1 } } ?? false)
    }

    /// Weighs all statements against each other.
    public func weighing() -> Weighing { weighing(turningAfter: -.infinity) }

    /// The same, with concept drift considered only after a time.
    package func weighing(turningAfter earliest: Double) -> Weighing {
        var weighing = Weighing()
        weighing.trust = reliability(turningAt: nil)
        weighing.turn = turningPoint(after: earliest, by: weighing.trust)
        if weighing.turn != nil { weighing.trust = reliability(turningAt: weighing.turn) }
        return weighing
    }

    /// Each user's reliability; statements before and after concept drift are assessed separately.
    private func reliability(turningAt turn: Double?) -> [String: Double] {
        let parts = order.compactMap { claims[$0] }.flatMap { claims in
            turn.map { turn in [claims.map { $0.standing(at: turn) }, claims.map { $0.said(after: turn) }] } ?? [claims]
        }
        var trust: [String: Double] = [:]
        // Beliefs and reliabilities depend on each other; a few iterations converge.
        for _ in 0..<4 {
            let start = Self.startingTrust
            var sums: [String: (agreed: Double, all: Double)] = [:]
            for claims in parts {
                for (user, agreement, heard) in agreements(in: claims, by: trust) {
                    sums[user, default: (0, 0)].agreed += heard * agreement
                    sums[user, default: (0, 0)].all += heard
                }
            }
            trust = sums.mapValues { (start.share * start.statements + $0.agreed) / (start.statements + $0.all) }
        }
        return trust
    }

    /// For each statement of a user, the probability that it is true by the statements of all others, and how decided those are.
    private func agreements(in claims: [Claim], by trust: [String: Double]) -> [(user: String, agreement: Double, heard: Double)] {
        let weights = weights(of: claims, by: trust), evidence = weights.map { $0.reduce(0, +) }
        let (strongest, count) = (evidence.indices.sorted { evidence[$0] > evidence[$1] }, weights.joined().count)
        var said: [String: [(place: Int, support: Double, weight: Double)]] = [:]
        for (place, claim) in claims.enumerated() {
            for (statement, weight) in zip(claim.statements, weights[place]) {
                if let user = statement.user { said[user, default: []].append((place, statement.support, weight)) }
            }
        }
        return said.filter { $0.value.count < count }.flatMap { user, own in
            // A user's own statements cannot confirm each other. Subtracting them keeps the cost linear in the number of users.
            var others: [Int: Double] = [:]
            for (place, _, weight) in own { others[place, default: evidence[place]] -= weight }
            if let rival = strongest.first(where: { others[$0] == nil }) { others[rival] = evidence[rival] }
            let chances = Dictionary(uniqueKeysWithValues: zip(others.keys, Self.chances(from: Array(others.values))))
            return own.compactMap { place, support, _ in chances[place].map { (user, support > 0 ? $0 : 1 - $0, abs(2 * $0 - 1)) } }
        }
    }

    /// The time of concept drift, after which several users changed most of the answers that they gave again.
    private func turningPoint(after earliest: Double, by trust: [String: Double]) -> Double? {
        // A verifier's decisions do not drift.
        let again = claims.values.filter { claims in
            claims.reduce(0) { $0 + $1.statements.count + $1.withdrawn.count } > 1
                && !claims.contains { $0.statements.contains { $0.user == nil } }
        }
        let times = again.flatMap { $0.flatMap(\.statements).map(\.time) }.filter { $0 > earliest }.sorted()
        var (turn, most) = (nil as Double?, Self.turning.excess - 1)
        for place in stride(from: 0, to: times.count, by: max(1, times.count / 32)) {
            var (changed, kept, people) = (0, 0, Set<String?>())
            for claims in again {
                guard let isKept = isKept(claims, since: times[place], by: trust) else { continue }
                if isKept { kept += 1 } else { changed += 1 }
                if !isKept { people.formUnion(claims.flatMap(\.statements).filter { $0.time > times[place] }.map(\.user)) }
            }
            // The empty name stands for any number of anonymous users.
            let areSeveral = people.count >= Self.turning.people || people.contains("")
            guard changed - kept > most, changed >= Self.turning.ratio * kept, areSeveral else { continue }
            (turn, most) = (times[place], changed - kept)
        }
        return turn
    }

    /// Whether users still endorse the answer that was right at a time; nil if the question was unsettled then, or has been since.
    private func isKept(_ claims: [Claim], since time: Double, by trust: [String: Double]) -> Bool? {
        let before = weigh(claims.map { $0.standing(at: time) }, by: trust)
        guard let settled = before.indices.max(by: { before[$0] < before[$1] }), before[settled] >= Self.leastCertainty else { return nil }
        let since = weigh(claims.map { $0.said(after: time) }, by: trust)
        if since[settled] >= Self.leastCertainty { return true }
        return since.enumerated().contains { $0.offset != settled && $0.element >= Self.leastCertainty } ? false : nil
    }

    /// The probability that each response is right.
    private func weigh(_ claims: [Claim], by trust: [String: Double]) -> [Double] {
        Self.chances(from: weights(of: claims, by: trust).map { $0.reduce(0, +) })
    }

    /// The evidence of each statement for its claim, as log-odds.
    private func weights(of claims: [Claim], by trust: [String: Double]) -> [[Double]] {
        // Age is relative to the latest statement, so an uncontradicted claim never decays.
        let last = claims.lazy.flatMap(\.statements).map(\.time).max() ?? 0
        return claims.map { claim in
            claim.statements.map { statement in
                guard let user = statement.user else { return 8 * statement.support }
                let share = min(trust[user] ?? Self.startingTrust.share, 0.98)
                return max(0, log(share / (1 - share))) * statement.support * exp2(-(last - statement.time) / halfLife)
            }
        }
    }

    /// The probability of each response, from its evidence against that of its strongest rival.
    private static func chances(from evidence: [Double]) -> [Double] {
        guard let best = evidence.indices.max(by: { evidence[$0] < evidence[$1] }) else { return [] }
        let second = evidence.indices.lazy.filter { $0 != best }.map { evidence[$0] }.max() ?? 0
        return evidence.indices.map { 1 / (1 + exp(max(0, $0 == best ? second : evidence[best]) - evidence[$0])) }
    }
}
