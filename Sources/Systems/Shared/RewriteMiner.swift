import Autodidact

/// A miner of rewrites for requests that tend to fail, by an absorbing Markov chain over users' sessions (arXiv:1911.02557).
///
/// The states are wordings. A request that meets friction leads to its user's next request, or else is absorbed as a defect; any other is
/// absorbed as a success. With the transitions Q, the fundamental matrix N = (I − Q)⁻¹ and the chances R⁺ of success, the target of a
/// wording i is the j with the greatest N[i, j] · R⁺[j].
///
/// Departures: the paper's states are the interpretations of a parser. Each user has the same weight in a state here, and a rewrite needs
/// explicit dislikes, because a chat's next message is often no rephrasing.
package struct RewriteMiner: Sendable {
    /// A request of one application, with the visible reaction to its answer.
    package struct Request: Sendable {
        /// The user; empty if anonymous, and then the request belongs to no session.
        package let user: String
        /// Seconds since 1970.
        package let time: Double
        /// The identifier of the question, which is equal for all its spellings.
        package let wording: String
        /// The question as the user wrote it.
        package let text: String
        /// Whether the question is clear without earlier turns.
        package var standsAlone = true
        /// Whether the answer was called right; nil without feedback.
        package var verdict: Bool?
        /// The wording that was answered in its place; nil if it was not rewritten.
        package var rewrittenTo: String?

        package init(user: String, time: Double, wording: String, text: String) {
            (self.user, self.time, self.wording, self.text) = (user, time, wording, text)
        }
    }

    /// A rewrite with its evidence.
    package struct Rewrite: Sendable {
        /// The failing wording, in the spelling of most users.
        package let source: Request
        /// The wording that replaces it, likewise.
        package let target: Request
        /// The users who disliked an answer to the source and then succeeded with the target.
        package let users: Int
        /// The share of answers with friction to the source as it was asked, and to the target.
        package let friction: (source: Double, target: Double)
        /// The users whose requests it rewrote, and their share of answers with friction; nil before the first.
        package let trial: (users: Int, friction: Double)?
        /// Whether it has failed in use, and is no longer applied.
        package let isWithdrawn: Bool
    }

    /// A request with its consequence.
    struct Turn {
        let request: Request
        /// Whether the answer was disliked, or had no feedback and was followed by a similar request.
        let hasFriction: Bool
    }

    /// The outcomes of the visits to a wording, in which each user has the weight 1.
    private struct State {
        /// A request in the spelling of most users.
        let usual: Request
        let users: Int
        /// R⁺.
        var success = 0.0
        /// A row of Q, by the index of the next state.
        var next: [Int: Double] = [:]
    }

    /// The longest pause within a session, in seconds.
    package static let sessionGap = 120.0
    /// The fewest users whose sessions support a rewrite, or whose friction withdraws it.
    package static let fewestUsers = 3
    /// The least lead of a target over staying, as a probability.
    private static let margin = 0.1
    /// The most rephrasings in a path through the chain.
    private static let longestPath = 32

    /// The sessions, each a run of requests in which all but the last met friction.
    let sessions: [[Turn]]
    private var states: [State] = []
    private var indices: [String: Int] = [:]
    /// The turns that were rewritten, by source and target.
    private var rewritten: [[String]: [Turn]] = [:]

    /// Builds the chain from the requests of one application, the oldest first.
    ///
    /// - Parameter now: Seconds since 1970; a user's last request without feedback is left out until its session has ended.
    package init(_ requests: [Request], at now: Double) {
        var sessions: [[Turn]] = []
        for (user, own) in Dictionary(grouping: requests, by: \.user).sorted(by: { $0.key < $1.key }) {
            var session: [Turn] = []
            for (place, request) in own.enumerated() {
                let next = own.dropFirst(place + 1).first.flatMap { !user.isEmpty && $0.time - request.time <= Self.sessionGap ? $0 : nil }
                if request.verdict == nil && next == nil && now - request.time <= Self.sessionGap {
                    session = []
                    continue
                }
                let turn = Turn(request: request, hasFriction: request.verdict.map(!) ?? next?.rephrases(request) ?? false)
                if let target = request.rewrittenTo {
                    rewritten[[request.wording, target], default: []].append(turn)
                } else {
                    session.append(turn)
                }
                guard !turn.hasFriction || next == nil || request.rewrittenTo != nil, !session.isEmpty else { continue }
                sessions.append(session)
                session = []
            }
        }
        self.sessions = sessions
        buildChain()
    }

    /// The rewrites with enough evidence; of each source those that were withdrawn, and the best other one.
    package var rewrites: [Rewrite] {
        var supporters: [Int: [Int: Set<String>]] = [:]
        for session in sessions {
            guard let last = session.last, !last.hasFriction, let target = indices[last.request.wording] else { continue }
            for turn in session where turn.request.verdict == false && turn.request.standsAlone && last.request.standsAlone {
                guard let source = indices[turn.request.wording], source != target else { continue }
                supporters[source, default: [:]][target, default: []].insert(turn.request.user)
            }
        }
        return supporters.sorted { $0.key < $1.key }.flatMap { source, targets in
            rewrites(of: source, supported: targets.mapValues(\.count).filter { $1 >= Self.fewestUsers })
        }
    }

    /// Returns N[i, j] · R⁺[j] for the source i, by the wording j: the probability that a session ends there in success.
    func successes(after wording: String) -> [String: Double] {
        var (visits, successes) = (indices[wording].map { [$0: 1.0] } ?? [:], [String: Double]())
        for _ in 0..<Self.longestPath {
            var later: [Int: Double] = [:]
            for (state, mass) in visits.sorted(by: { $0.key < $1.key }) where mass > 1e-6 {
                successes[states[state].usual.wording, default: 0] += mass * states[state].success
                for (next, chance) in states[state].next { later[next, default: 0] += mass * chance }
            }
            visits = later
        }
        return successes
    }

    private func rewrites(of source: Int, supported: [Int: Int]) -> [Rewrite] {
        guard !supported.isEmpty else { return [] }
        let own = states[source], mass = successes(after: own.usual.wording)
        func share(_ state: Int) -> Double { mass[states[state].usual.wording] ?? 0 }
        var found: [Rewrite] = []
        for (index, users) in supported.sorted(by: { (share($0.key), $1.key) > (share($1.key), $0.key) }) {
            let target = states[index]
            guard share(index) >= share(source) + Self.margin, target.success >= own.success + Self.margin else { continue }
            let byUser = Dictionary(grouping: rewritten[[own.usual.wording, target.usual.wording]] ?? [], by: \.request.user)
            let shares = byUser.values.map { Double($0.count(where: \.hasFriction)) / Double($0.count) }.sorted()
            let friction = (source: 1 - own.success, target: 1 - target.success)
            // A request that always failed cannot fail more often, so a rewrite has to keep half of its promised gain.
            let isWithdrawn = shares.count { $0 > 0 } >= Self.fewestUsers && shares.mean > (friction.source + friction.target) / 2
            found.append(
                Rewrite(
                    source: own.usual, target: target.usual, users: users, friction: friction,
                    trial: shares.isEmpty ? nil : (shares.count, shares.mean), isWithdrawn: isWithdrawn))
            if !isWithdrawn { break }
        }
        return found
    }

    private mutating func buildChain() {
        let groups = Dictionary(grouping: sessions.joined().map(\.request), by: \.wording).sorted { $0.key < $1.key }.map(\.value)
        let visits = groups.map { Dictionary(grouping: $0, by: \.user).mapValues(\.count) }
        for (group, users) in zip(groups, visits) {
            // Spellings can differ in invisible characters, so no single user may choose the text that others' requests become.
            let spellings = Dictionary(grouping: group) { Array($0.text.utf8) }.values.map { (Set($0.map(\.user)).count, $0[0]) }
            let usual = spellings.min { ($1.0, $0.1.text.utf8.count, $0.1.text) < ($0.0, $1.1.text.utf8.count, $1.1.text) }?.1 ?? group[0]
            indices[usual.wording] = states.count
            states.append(State(usual: usual, users: users.count))
        }
        for session in sessions {
            let path = session.compactMap { indices[$0.request.wording] }
            for (place, state) in path.enumerated() {
                let weight = 1 / Double(states[state].users * visits[state][session[place].request.user, default: 1])
                if place + 1 < path.count {
                    states[state].next[path[place + 1], default: 0] += weight
                } else if !session[place].hasFriction {
                    states[state].success += weight
                }
            }
        }
    }
}

extension RewriteMiner.Request {
    /// Whether it repeats an earlier request, or most of its words.
    fileprivate func rephrases(_ earlier: Self) -> Bool {
        wording == earlier.wording || MemoryEntry(id: 0, question: earlier.text, answer: "", origin: "", time: 0).isLike(text)
    }
}
