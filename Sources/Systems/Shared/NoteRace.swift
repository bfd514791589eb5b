import Autodidact

/// A race of notebooks on the same training problems, which drops losers early (Maron and Moore 1993).
///
/// It only chooses the finalist, so its thresholds are mild; the gate decides on other problems whether the finalist is kept.
struct NoteRace {
    /// The error that ends a search at its limit of responses.
    struct LimitReached: Error {}

    /// A notebook with its episodes, by the index of their problem.
    private struct Entrant {
        let notebook: Notebook
        var episodes: [Int: Episode] = [:]

        func isRight(_ index: Int) -> Bool { episodes[index]?.verdict.isCorrect == true }
    }

    /// The problems of the first round; each later round doubles them.
    private static let firstRound = 16

    let problems: [Problem]
    private let workshop: Workshop
    private let limit: Int
    private var front: Entrant
    /// The responses so far.
    private(set) var responses = 0

    /// A race that the incumbent's notes lead at first; `limit` is the most responses, or 0 for no limit.
    init(on problems: [Problem], leader: Notebook, limit: Int, in workshop: Workshop) {
        (self.problems, self.workshop, self.limit, front) = (problems, workshop, limit, Entrant(notebook: leader))
    }

    /// The best notes so far.
    var leader: Notebook { front.notebook }

    /// Counts the responses of some work.
    ///
    /// - Throws: `LimitReached` before the work, or its errors.
    mutating func spending<Result>(_ count: Int, on work: () async throws -> Result) async throws -> Result {
        if limit > 0 && responses + count > limit { throw LimitReached() }
        let result = try await work()
        responses += count
        return result
    }

    /// The leader's episodes in the order of the problems, on as many as it takes for `isEnough` to hold.
    mutating func episodes(until isEnough: ([Episode]) -> Bool) async throws -> [Episode] {
        var count = 0
        while true {
            let known = problems.indices.compactMap { front.episodes[$0] }
            if count >= problems.count || isEnough(known) { return known }
            count = min(problems.count, count + Self.firstRound)
            front = try await played(front, on: Array(0..<count))
        }
    }

    /// Races candidates against the leader, which the best of them replaces if it is ahead.
    ///
    /// If the budget ends the race, the rounds that were completed decide.
    /// - Parameter screen: Problems that the leader fails; a candidate that solves none of them is dropped at once.
    /// - Returns: Whether there is a new leader.
    @discardableResult
    mutating func run(_ candidates: [Notebook], screen: [Problem] = []) async throws -> Bool {
        let before = leader, screened = problems.indices.filter { screen.contains(problems[$0]) }
        var field: [Entrant] = []
        for notebook in candidates where notebook != before && !field.contains(where: { $0.notebook == notebook }) {
            let entrant = try await played(Entrant(notebook: notebook), on: screened)
            if screened.isEmpty || screened.contains(where: entrant.isRight) { field.append(entrant) }
        }
        if !screened.isEmpty {
            // The screen is a round of its own, which the better two survive.
            field = Array(field.sorted { screened.count(where: $0.isRight) > screened.count(where: $1.isRight) }.prefix(2))
        }
        var (count, isBeaten) = (0, false)
        do {
            // Once the leader is beaten, a close contest among the candidates is worth one further round at most.
            while !field.isEmpty && count < problems.count
                && !(isBeaten && (field.count == 1 || !screened.isEmpty || count > Self.firstRound))
            {
                let next = min(problems.count, max(Self.firstRound, 2 * count))
                if !isBeaten { front = try await played(front, on: Array(0..<next)) }
                for index in field.indices { field[index] = try await played(field[index], on: Array(0..<next)) }
                count = next
                field = survivors(of: field, on: count, isBeaten: isBeaten)
                if let best = field.first, Self.lead(of: best, over: front, on: count).score >= 2 { isBeaten = true }
            }
        } catch {
            decide(field, on: count, isBeaten: isBeaten)
            throw error
        }
        decide(field, on: count, isBeaten: isBeaten)
        return leader != before
    }

    private mutating func decide(_ field: [Entrant], on count: Int, isBeaten: Bool) {
        guard let best = field.first, case let lead = Self.lead(of: best, over: front, on: count) else { return }
        if isBeaten || lead.problems >= 2 && lead.score >= 1 { front = best }
    }

    /// The candidates that stay after a round, the best first: two after the second round, and one after the third.
    private func survivors(of field: [Entrant], on count: Int, isBeaten: Bool) -> [Entrant] {
        let ranked = field.sorted { Self.lead(of: $0, over: $1, on: count).problems > 0 }
        // A tie with the leader says little until the leader has failed often enough.
        let needsLead = (0..<count).count { !front.isRight($0) } >= 12
        let kept = ranked.filter { entrant in
            let lead = Self.lead(of: entrant, over: front, on: count)
            return Self.lead(of: entrant, over: ranked[0], on: count).score > -1.5
                && (isBeaten || lead.score > -1 && (lead.problems > 0 || !needsLead))
        }
        return Array(kept.prefix(count <= Self.firstRound ? 3 : count <= 2 * Self.firstRound ? 2 : 1))
    }

    /// The lead on the first problems, and its z-score by McNemar's test.
    private static func lead(of entrant: Entrant, over other: Entrant, on count: Int) -> (problems: Int, score: Double) {
        let won = (0..<count).count { entrant.isRight($0) && !other.isRight($0) }
        let lost = (0..<count).count { !entrant.isRight($0) && other.isRight($0) }
        return (won - lost, Double(won - lost) / Double(max(1, won + lost)).squareRoot())
    }

    private mutating func played(_ entrant: Entrant, on indices: [Int]) async throws -> Entrant {
        let (missing, workshop) = (indices.filter { entrant.episodes[$0] == nil }, workshop), asked = missing.map { problems[$0] }
        if missing.isEmpty { return entrant }
        var entrant = entrant
        let episodes = try await spending(missing.count) { try await workshop.attempts(with: entrant.notebook, on: asked) }
        for (index, episode) in zip(missing, episodes) { entrant.episodes[index] = episode }
        return entrant
    }
}
