import Randomness
import Testing

@testable import Systems

@Suite("the miner of rewrites")
struct RewriteMinerTests {
    /// A session of each user; `a-` is a request `a` with a thumbs-down, `a+` with a thumbs-up, and `a>b` was rewritten to `b`.
    private func sessions(_ script: String..., by users: some Sequence<Int>, pause: Double = 10) -> [RewriteMiner.Request] {
        users.flatMap { user in
            script.enumerated().map { turn, word in
                let parts = word.filter { !"+-".contains($0) }.split(separator: ">").map(String.init)
                var request = RewriteMiner.Request(user: "u\(user)", time: Double(turn) * pause, wording: parts[0], text: parts[0])
                (request.verdict, request.rewrittenTo) = (word.last == "+" ? true : word.last == "-" ? false : nil, parts.dropFirst().first)
                return request
            }
        }
    }

    private func mined(_ requests: [RewriteMiner.Request], at now: Double = .infinity) -> [String] {
        RewriteMiner(requests, at: now).rewrites.map { "\($0.source.text)>\($0.target.text)" + ($0.isWithdrawn ? " withdrawn" : "") }
    }

    @Test("a rewrite leads past failing rephrasings to the one that succeeds")
    func path() { #expect(mined(sessions("a-", "b-", "c+", by: 0..<3)) == ["a>c", "b>c"]) }

    @Test("the chances of success are those of the fundamental matrix, also with a cycle")
    func absorption() {

        let requests = sessions("a-", "b+", by: [0]) + sessions("a-", "b-", by: [1]) + sessions("b-", "a-", by: [2])
        let cyclic = requests + sessions("a-", "b>z+", by: [3])
        // Half of the visits to a lead to b, and of those to b a third each to a and to success: N[a, b] = (1/2) / (1 − 1/6).
        #expect(abs((RewriteMiner(cyclic, at: .infinity).successes(after: "a")["b"] ?? 0) - 0.6 / 3) < 1e-5)
    }

    @Test("two users, one user again and again, anonymous users and separate sessions are no evidence")
    func evidence() {
        #expect(mined(sessions("a-", "b+", by: 0..<2)).isEmpty && mined(sessions("a-", "b+", by: [1, 1, 1, 1])).isEmpty)
        #expect(mined(sessions("a-", "b+", by: 0..<9, pause: 121)).isEmpty)
        let anonymous = sessions("a-", "b+", by: 0..<9).map { named in
            var request = RewriteMiner.Request(user: "", time: named.time, wording: named.wording, text: named.text)
            request.verdict = named.verdict
            return request
        }
        #expect(mined(anonymous).isEmpty)
    }

    @Test("a request that mostly succeeds stays, however often a few users dislike it")
    func majority() {
        let few = sessions("a-", "b+", by: (0..<60).map { $0 % 3 })
        #expect(mined(few) == ["a>b"] && mined(few + sessions("a", by: 3..<8)).isEmpty)
    }

    @Test("a question that usually follows another is no rephrasing without dislikes")
    func sequence() { #expect(mined(sessions("when do you open", "when do you close+", by: 0..<20)).isEmpty) }

    @Test("silence counts as success only after the session has ended")
    func silence() {
        let requests = sessions("a-", "b", by: 0..<3)
        #expect(mined(requests, at: 20).isEmpty && mined(requests, at: 200) == ["a>b"])
    }

    @Test("a message that needs earlier turns is never a target")
    func dependent() {
        var requests = sessions("a-", "b+", by: 0..<3)
        for index in requests.indices { requests[index].standsAlone = requests[index].wording == "a" }
        #expect(mined(requests).isEmpty)
    }

    @Test("the target has the spelling of most users")
    func spelling() {
        let odd = (0..<9).map { RewriteMiner.Request(user: "z", time: 1000 * Double($0), wording: "b", text: "B\u{200B}") }
        #expect(mined(sessions("a-", "b+", by: 0..<3) + odd) == ["a>b"])
    }

    @Test("a rewrite is withdrawn if several users fail with it, and not for a few among many")
    func withdrawal() {
        let support = sessions("a-", "b+", by: 0..<3)
        #expect(mined(support + sessions("a>b-", by: 3..<6)) == ["a>b withdrawn"])
        #expect(mined(support + sessions("a>b-", by: [3, 3, 3, 4])) == ["a>b"])
        #expect(mined(support + sessions("a>b-", by: 3..<6) + sessions("a>b+", by: 6..<16)) == ["a>b"])
    }

    @Test("a scripted user leaves once the need is met, and errs as often as the habits say")
    func scriptedUser() {
        var user = ScriptedUser(needing: 1, habits: .init(rates: 1, errs: 0.2), key: SeedTree(root: 1))
        let (met, unmet) = ((0..<1000).map { _ in user.react(to: 1) }, (0..<1000).map { _ in user.react(to: 2) })
        #expect(met.allSatisfy { $0.step == .leaves } && 150...250 ~= met.count { $0.thumb == false })
        #expect(650...750 ~= unmet.count { $0.step == .rephrases } && 150...250 ~= unmet.count { $0.thumb == true })
        #expect(150...250 ~= (0..<1000).count { _ in user.correction(among: [1, 2, 3]) != 1 })
    }
}
