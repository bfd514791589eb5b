import Autodidact
import Randomness

/// A study of whether rewrites that are mined from users' own rephrasings spare new users defects (`RewriteMiner`).
struct FeedbackMarkovStudy: StandaloneStudy {
    static let form = SystemEntry.Form.answering
    static let family = "AgentsMemory"
    static let summary = "rewrite requests that tend to fail to the rephrasings with which users succeeded"

    /// A way to find the rewrites in a log, as the target of each wording.
    private typealias Method = @Sendable (RewriteMiner) -> [String: String]

    var subject: String? { "a simulated assistant with scripted users" }

    var card: StudyCard {
        StudyCard(
            slug: "feedback-markov", title: "Feedback-based self-learning", arxiv: "1911.02557",
            claim: [
                .clause(
                    "Rewrites that an absorbing Markov chain mines from sessions cut the defects of rewritten requests by over 30 %.",
                    by: "cuts defects", "finds planted rewrites"),
                .clause("The chain does better than the most frequent next request.", by: "beats the next turn"),
                .clause("Watching rewrites in use removes the bad ones.", by: "the guard helps", "drops bad rewrites"),
            ],
            planned: [
                "The chain cuts the defects of rewritten requests by 25 to 40 %, and wins far more often than the next turn.",
                "The guard raises the ratio of wins to losses. Success is inferred from behaviour, and new users are measured.",
            ],
            departures: ["Shares of defects and of bad rewrites stand for the ratio of wins to losses. No model is trained to rewrite."],
            baselines: .nothingToTune, units: ["cut": .difference, "planted found": .share, "bad kept": .share],
            quantity: StudyQuantity("defects", title: "first requests of new users whose need is not met"), curves: [],
            notes: [
                "The study shows nothing about real users or a language model: the assistant is a table, and the sizes of all effects "
                    + "follow from chances that we chose.",
                "Each of 20 needs has three wordings. The assistant understands the best nine times in ten, and the others one time in "
                    + "ten. After the worst wording, users mostly try the other bad one first.",
                "Four needs cannot be met at all, and their users mostly give thumbs and often settle for another need. Those sessions "
                    + "suggest bad rewrites.",
                "Other users give a thumb on half of the answers, one in twenty of them mistaken. The miner sees texts, times and thumbs.",
                "The log has 2,000 sessions without rewrites and then 1,000 with them; 1,000 new users are measured.",
            ],
            seeds: 6, draw: 1, pilot: StudyPilot(.partly, shows: 0.033)
        ).comparing("chain", with: "none", "next turn", lowerIsBetter: true).addingSeeds(upTo: 48)
    }

    var criteria: [StudyCriterion] {
        [
            .isPositive("cuts defects", "chain", on: "cut", above: 0.3, weight: .core),
            .isPositive("finds planted rewrites", "chain", on: "planted found", above: 0.7, weight: .required),
            .exceeds("beats the next turn", "next turn", over: "chain", on: "defects", weight: .core),
            .exceeds("the guard helps", "unguarded", over: "chain", on: "bad kept", weight: .core),
            .isBelow(0.1, "drops bad rewrites", "chain", on: "bad kept", weight: .required),
        ]
    }

    func arms(_ scale: StudyScale) -> [StudyArm] {
        let sessions = scale.pick(1000, quick: 40)
        func arm(_ name: String, _ summary: String, _ method: @escaping Method) -> StudyArm {
            .simulated(name, summary, settings: ["sessions": "\(sessions)", "needs": "\(Assistant.needs)"]) {
                Self.course(method, sessions: sessions, seed: $0)
            }
        }
        @Sendable func table(_ rewrites: [RewriteMiner.Rewrite]) -> [String: String] {
            Dictionary(rewrites.map { ($0.source.wording, $0.target.wording) }) { first, _ in first }
        }
        return [
            arm("none", "requests stay as they are") { _ in [:] },
            arm("next turn", "a request that mostly meets friction becomes its most frequent successor", Self.nextTurns),
            arm("unguarded", "the chain's rewrites, none of which is withdrawn") { table($0.rewrites) },
            arm("chain", "the chain's rewrites, which are withdrawn if they fail in use") { table($0.rewrites.filter { !$0.isWithdrawn }) },
        ]
    }

    private static func nextTurns(in miner: RewriteMiner) -> [String: String] {
        var (lead, successors) = ([String: Int](), [String: [String: Int]]())
        for turn in miner.sessions.joined() { lead[turn.request.wording, default: 0] += turn.hasFriction ? 1 : -1 }
        for (turn, next) in miner.sessions.flatMap({ zip($0, $0.dropFirst()) }) {
            successors[turn.request.wording, default: [:]][next.request.wording, default: 0] += 1
        }
        return successors.filter { lead[$0.key, default: 0] > 0 }.compactMapValues { counts in
            counts.filter { $1 >= RewriteMiner.fewestUsers }.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key
        }
    }

    private static func course(_ method: Method, sessions: Int, seed: SeedTree) -> Measurements {
        let assistant = Assistant()
        var (log, rewrites) = ([RewriteMiner.Request](), [String: String]())
        for users in [0..<2 * sessions, 2 * sessions..<3 * sessions] {
            for user in users { log += assistant.session(of: user, rewrites: rewrites, key: seed).requests }
            rewrites = method(RewriteMiner(log, at: .infinity))
        }
        var (defects, rewritten) = (0, (before: 0, after: 0))
        for user in 3 * sessions..<4 * sessions {
            let session = assistant.session(of: user, rewrites: rewrites, key: seed)
            if session.isDefect { defects += 1 }
            guard session.requests[0].rewrittenTo != nil else { continue }
            if session.isDefect { rewritten.after += 1 }
            if assistant.session(of: user, rewrites: [:], key: seed).isDefect { rewritten.before += 1 }
        }
        var measurements = Measurements()
        measurements["defects"] = Double(defects) / Double(sessions)
        measurements["cut"] = Double(rewritten.before - rewritten.after) / Double(max(1, rewritten.before))
        measurements["planted found"] = assistant.planted.map { rewrites[$0] == $1 ? 1 : 0 }.mean
        measurements["bad kept"] = assistant.hopeless.map { source, own in rewrites[source].map(own.contains) == false ? 1 : 0 }.mean
        measurements.rest(onProblems: sessions)
        return measurements
    }
}

/// An assistant that understands one wording of most needs, and its users.
private struct Assistant {
    /// The needs, and the first of them that cannot be met.
    static let (needs, unmet) = (20, 4)

    /// The wordings of each need, the best first.
    private let text_NW: [[String]] = "abcdefghijklmnopqrst".prefix(needs).map { letter in
        ["play", "find", "want"].map { "\($0) song\(letter) singer\(letter)" }
    }

    /// The failing wordings that have a good one, each with that one.
    var planted: [(String, String)] { text_NW.dropFirst(Self.unmet).flatMap { own in own.dropFirst().map { ($0, own[0]) } } }

    /// The wordings that no rewrite can help, each with all wordings of its need.
    var hopeless: [(String, [String])] { text_NW.prefix(Self.unmet).flatMap { own in own.map { ($0, own) } } }

    /// Plays a user's session of at most four requests, and reports whether the first one missed the hidden need.
    func session(of number: Int, rewrites: [String: String], key: SeedTree) -> (requests: [RewriteMiner.Request], isDefect: Bool) {
        var generator = key("session", number).generator
        var (need, wording) = (generator.index(below: Self.needs), generator.index(below: 3))
        let habits = need < Self.unmet ? ScriptedUser<Int>.Habits(rates: 0.9, rephrases: 0.3, drifts: 0.5) : .init()
        var user = ScriptedUser(needing: need, habits: habits, key: key("user", number))
        var (requests, isDefect) = ([RewriteMiner.Request](), false)
        for turn in 0..<4 {
            let text = text_NW[need][wording], served = served(by: rewrites[text] ?? text, draw: generator.uniform())
            let (thumb, step) = user.react(to: served)
            var request = RewriteMiner.Request(user: "\(number)", time: Double(number + 10 * turn), wording: text, text: text)
            (request.verdict, request.rewrittenTo) = (thumb, rewrites[text])
            requests.append(request)
            if turn == 0 { isDefect = served != need }
            switch step {
            case .leaves: return (requests, isDefect)
            case .rephrases: wording = wording == 0 ? 1 : generator.uniform() < 0.7 ? wording - 1 : wording == 1 ? 2 : 0
            case .drifts:
                (need, wording) = (need < Self.unmet ? need + Self.unmet : generator.index(below: Self.needs), 0)
                user.need = need
            }
        }
        return (requests, isDefect)
    }

    /// The need that the answer to a text serves; nil if it serves none.
    private func served(by text: String, draw: Double) -> Int? {
        guard let need = text_NW.firstIndex(where: { $0.contains(text) }), need >= Self.unmet else { return nil }
        return draw < (text == text_NW[need][0] ? 0.9 : 0.1) ? need : nil
    }
}
