import Foundation
import Randomness
import Testing

@testable import Simulations
@testable import Systems

@Suite("Learners of groups")
struct GroupLearnerTests {
    private static let key = SeedTree(root: 1)

    /// Somebody of two groups besides everybody.
    private static func person(_ x: Double, groups: [Int], outcome: Double) -> Population.Person {
        Population.Person(feature_D: [1, x], groups: [0] + groups, outcome: outcome)
    }

    @Test("ridge regression has the closed form of one dimension")
    func ridge() {
        var ridge = OnlineRidge(dimension: 1)
        #expect(ridge.forecast([1]) == 0)
        ridge.learn([1], 1)
        // A = 1 + 1, b = 1; the forecast counts its own point as well.
        #expect(ridge.weight_D == [0.5] && ridge.leastLoss == 0.5)
        #expect(abs(ridge.forecast([1]) - 1.0 / 3) < 1e-12)
    }

    @Test("ridge regression finds a planted function")
    func plantedFunction() {
        var (ridge, generator) = (OnlineRidge(dimension: 3, penalty: 1e-6), Self.key.generator)
        for _ in 0..<50 {
            let x_D = [1, generator.normal(), generator.normal()]
            ridge.learn(x_D, 0.5 - 2 * x_D[1] + 3 * x_D[2])
        }
        for (weight, planted) in zip(ridge.weight_D, [0.5, -2, 3]) { #expect(abs(weight - planted) < 1e-4) }
        #expect(abs(ridge.leastLoss) < 1e-3)
    }

    @Test("sleeping experts trust who was right, and judge nobody who slept")
    func sleepingExperts() {
        var experts = SleepingExperts(4)
        #expect(experts.weights(of: [0, 1]) == [0.5, 0.5])
        for _ in 0..<100 { experts.learn(loss: 0.5, losses: [0, 1], of: [0, 1]) }
        #expect(experts.weights(of: [0, 1])[0] > 0.999)
        #expect(experts.weights(of: [2, 3]) == [0.5, 0.5])
        #expect(experts.weights(of: [1]) == [1])
        for _ in 0..<100_000 { experts.learn(loss: 1, losses: [0], of: [0]) }
        #expect(experts.weights(of: [0, 2]) == [1, 0])
    }

    @Test("groups with opposite rules are each foretold, which one regression cannot")
    func oppositeGroups() {
        var generator = Self.key.generator
        let people = (0..<400).map { _ in
            let (x, group) = (2 * generator.uniform() - 1, 1 + generator.index(below: 2))
            return Self.person(x, groups: [group], outcome: group == 1 ? x : -x)
        }
        func error(_ forecaster: some Forecaster) -> Double {
            var (forecaster, ledger) = (forecaster, GroupLedger(groups: 3, features: 1))
            for person in people { ledger.enter(forecaster.meet(person), for: person) }
            return ledger.worstRegret
        }
        #expect(error(GroupwiseRegression(groups: 3, features: 1)) < 0.1)
        #expect(error(SeparateRegression(features: 1) { _ in [] }) > 0.9)
    }

    @Test("auditors object where most of them find two people alike and their chances are not")
    func panel() throws {
        let (first, alike) = (Self.person(0, groups: [1], outcome: 1), Self.person(0.1, groups: [2], outcome: 1))
        let other = Self.person(3, groups: [1], outcome: 1)
        let panel = AuditorPanel(leniency: [1, 1, 100])
        let pair = try #require(panel.objection(to: [first, alike, other], [0.2, 0.9, 0]))
        #expect(pair == (favoured: 1, wronged: 0))
        #expect(panel.objection(to: [first, alike, other], [0.8, 0.85, 0]) == nil)
        #expect(AuditorPanel(leniency: [1, 100, 100]).objection(to: [first, alike], [0, 1]) == nil)
    }

    @Test("rules lose weight by what they accept, and by whom they favour")
    func ruleWeights() {
        // The first rule accepts both people, the second one, the third the other.
        let accepts_HK = [[true, true], [true, false], [false, true]]
        var accurate = RuleWeights(rules: 3, rate: 1, fairness: 0, exploration: 0.1)
        for _ in 0..<50 { accurate.learn(accepts_HK, cost_K: [-1, 1], objection: nil) }
        #expect(abs(accurate.weight_H[1] - 0.9) < 1e-6 && abs(accurate.weight_H[0] - 0.1) < 1e-6)
        var fair = RuleWeights(rules: 3, rate: 1, fairness: 4, exploration: 0)
        for _ in 0..<50 { fair.learn(accepts_HK, cost_K: [-1, -1], objection: (favoured: 0, wronged: 1)) }
        #expect(fair.weight_H[1] < 1e-6 && fair.weight_H[2] > 0.999)
    }
}

@Suite("Learners of clicks")
struct ClickLearnerTests {
    private static let key = SeedTree(root: 1)
    private static let alone = [MatchingGraph.Membership(cluster: 0, weight: 1)]

    @Test("with one cluster a link is a mean and its uncertainty; with none seen it is explored first")
    func oneCluster() {
        var bandit = DiagonalLinUCB(items: 2, clusters: 1)
        #expect(bandit.estimate(0, for: Self.alone).variance == .infinity)
        for reward in [1.0, 0, 0, 1] { bandit.learn(reward, of: 0, from: Self.alone) }
        #expect(bandit.estimate(0, for: Self.alone) == (mean: 0.5, variance: 0.25))
        bandit.forget(0)
        #expect(bandit.estimate(0, for: Self.alone).variance == .infinity)
    }

    @Test("both bandits find the one good item", arguments: [true, false])
    func goodItem(isDiagonal: Bool) throws {
        var bandit: any MatchingBandit = isDiagonal ? DiagonalLinUCB(items: 10, clusters: 1) : FullLinUCB(items: 10, clusters: 1)
        var (generator, shown) = (Self.key.generator, [Int]())
        for _ in 0..<1000 {
            let scores = (0..<10).map { item in
                let (mean, variance) = bandit.estimate(item, for: Self.alone)
                return mean + variance.squareRoot()
            }
            let item = try #require(scores.indices.max { scores[$0] < scores[$1] })
            bandit.learn(generator.uniform() < (item == 7 ? 0.9 : 0.1) ? 1 : 0, of: item, from: Self.alone)
            shown.append(item)
        }
        #expect(shown.suffix(200).count { $0 == 7 } > 180)
    }

    @Test("people of opposite tastes have clusters of their own, linked to what suits them")
    func graph() {
        let strengths = (0..<10).map { 1 + Double($0) / 100 }
        let tastes = strengths.map { [$0, 0] } + strengths.map { [-$0, 0] }
        var graph = MatchingGraph(clusters: 2, of: tastes, key: Self.key)
        graph.link([[1, 0], [-1, 0], [2, 0], [-2, 0]], linksPerCluster: 2)
        let (first, last) = (graph.memberships(of: tastes[0], count: 1), graph.memberships(of: tastes[19], count: 1))
        #expect(first[0].weight == 1 && first[0].cluster != last[0].cluster)
        #expect(graph.candidates(for: first).map(\.item) == [0, 2] && graph.candidates(for: last).map(\.item) == [1, 3])
        let both = graph.memberships(of: tastes[0], count: 2)
        #expect(abs(both[0].weight + both[1].weight - 1) < 1e-12 && both[0].weight > 0.99)
    }

    @Test("hashed errors are remembered for what is alike, and for nothing opposite")
    func hashedErrors() {
        var memory = HashedErrors(dimension: 4, key: Self.key)
        let (seen, opposite) = ([1.0, 0.5, -0.3, 2], [-1, -0.5, 0.3, -2])
        #expect(zip(memory.buckets(of: seen), memory.buckets(of: opposite)).allSatisfy { $0 + $1 == 255 })
        #expect(memory.buckets(of: seen.map { 3 * $0 }) == memory.buckets(of: seen))
        for _ in 0..<500 { memory.learn(0.4, seen, of: 0) }
        #expect(abs(memory.error(seen, of: 1) - 0.4) < 0.1 && memory.error(opposite, of: 0) == 0)
    }

    @Test("a model of clicks learns who clicks on what")
    func clickModel() {
        var model = ClickModel(users: 2, items: 2, key: Self.key)
        for round in 0..<4000 {
            let (user, item) = (round % 2, round / 2 % 2)
            model.learn(ClickView(user: user, item: item, isClicked: user == item), rate: 0.1)
        }
        #expect(model.chance(0, 0) > 0.9 && model.chance(1, 1) > 0.9 && model.chance(0, 1) < 0.1 && model.chance(1, 0) < 0.1)
    }
}
