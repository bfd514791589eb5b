import Autodidact
import Foundation
import Randomness
import Systems
import Testing

@testable import NumberSystems

@Suite struct RewardDesignTests {
    @Test func theSimplexMethodSolvesATextbookProgram() {
        let x = LinearProgram(objective: [3, 5], constraints: [([1], 4), ([0, 2], 12), ([3, 2], 18)]).maximiser()
        #expect(abs(x[0] - 2) < 1e-6 && abs(x[1] - 6) < 1e-6)
    }

    @Test func anExpertsRewardsKeepTheOptimalPolicy() {
        let world = TabularWorld(Arena(["...", "#..", "..."]), starts: [0], exits: [6: 1], discount: 0.9, horizon: 10)
        let expert = ExpertRewards(world), (states, sparse) = expert.sparse(adding: 2)
        let adapted = expert.adapted(to: TabularSoftmax(in: world).probability_SA, on: states)
        for reward_SA in [expert.potential, sparse, adapted] { #expect(world.changedShare(under: reward_SA) == 0) }
        for reward_SA in [sparse, adapted] {
            #expect(reward_SA != world.reward_SA && reward_SA.allSatisfy { abs($0) < 1 + 1e-6 })
            #expect(states.count == 3 && reward_SA.indices.allSatisfy { reward_SA[$0] == 0 || states.contains($0 / 4) })
        }
        #expect(expert.informativeness(sparse) > expert.informativeness(world.reward_SA))
        #expect(expert.informativeness(expert.potential) > -1e-9)
    }

    @Test func adaptiveRewardsDoNotTrapTheLearner() {
        let key = SeedTree(root: 1)
        let learning = ShapedLearning(.fourRooms(key: key), design: .adaptive(every: 50), addedStates: 0, episodes: 1024)
        let result = learning.reinforce(ShapedLearning.Rates(policy: 0.1), key: key)
        #expect(result.episodes < 1024 && result.changed == 0)
    }

    @Test func theIntrinsicRewardFollowsItsEquation() {
        var shaping = ExploRS()
        shaping.learn(from: [(7, 0, 2)], rate: 0.1) { _ in [(0, 0.25), (1, 0.75)] }
        #expect(abs(shaping.intrinsicReward(for: 0, at: 7) - 0.0375) < 1e-12)
        #expect(abs(shaping.intrinsicReward(for: 1, at: 7) + 0.0375) < 1e-12)
        #expect(shaping.bonus(at: 7) == 1 / 2.0.squareRoot() && shaping.bonus(at: 8) == 1)
    }

    @Test func withoutBonusesAdvantagesAreCentredRewards() {
        let group = [
            episode(["a", "x", "b", "y"], .correct), episode(["a", "z"], .wrong("")), episode(["a", "x"], .unscorable(reason: "")),
        ]
        #expect(advantages([group], bonus: 0, intrinsic: 0) == [[0.5, 0.5], [-0.5]])
        #expect(advantages([[group[0], group[0]], [group[2]], []], bonus: 1, intrinsic: 1).isEmpty)
    }

    @Test func theTurnThatLeadsToARareObservationGetsTheBonus() {
        let usual = episode(["a", "x", "b", "x"], .wrong("")), rare = episode(["a", "y", "c", "x"], .wrong(""))
        let found = advantages([[usual, usual, usual, rare]], bonus: 1, intrinsic: 0)
        let lead = (1 / Float(2).squareRoot() - 0.5) / 2
        #expect(abs(found[3][0] - 0.75 * lead) < 1e-6 && abs(found[0][0] + 0.25 * lead) < 1e-6)
        #expect(found.allSatisfy { $0[1] == 0 })
    }

    @Test func anActionThatWonElsewhereIsPreferredInAGroupThatFailed() {
        let failed = [episode(["a", "x"], .wrong("")), episode(["a", "y"], .wrong(""))]
        let found = advantages([failed, [episode(["a", "x"], .correct), failed[1]]], bonus: 0, intrinsic: 1)
        #expect(abs(found[0][0] - 0.0025) < 1e-7 && abs(found[1][0] + 0.0025) < 1e-7)
    }

    @Test func theMemoryIsBoundedAndSurvivesStorage() throws {
        var memory = RewardDesign.Memory()
        let recipe = RewardDesign(settings: RewardDesign.Settings().with { $0.maximumStates = 2 })
        _ = recipe.shaped([[episode(["a", "x", "b", "x", "c", "x", "a", "x"], .correct)]], memory: &memory)
        let restored = try JSONDecoder().decode(RewardDesign.Memory.self, from: JSONEncoder().encode(memory))
        #expect(restored.shaping.states == 2)
        #expect(restored.shaping.bonus(at: restored.observations.key(of: .init("a"), resolution: 1)) == 1 / 3.0.squareRoot())
        let damaged = Data(#"[{"state":1,"visits":1,"value":0,"actions":[1],"rewards":[]}]"#.utf8)
        #expect(throws: DecodingError.self) { try JSONDecoder().decode(ExploRS.self, from: damaged) }
    }

    @Test func realNumbersAreRoundedByTheirSpreadAndWholeOnesAreNot() {
        var discretizer = TextDiscretizer()
        discretizer.calibrate(on: ["[-0.5, 0]", "[0.5, 100]"].map(TextDiscretizer.Parsed.init))
        func key(_ text: String) -> Int { discretizer.key(of: .init(text), resolution: 1) }
        #expect(key("[0.1, 3]") == key("[-2e-2, 3]"))
        let distinct = ["[0.1, 3]", "[0.4, 3]", "[-0.4, 3]", "[0.1, 4]", "(0.1, 3)", "", "-", "1e999", "1.", "é1e", "1 2 3"]
        #expect(Set(distinct.map(key)).count == distinct.count)
    }

    /// An episode of alternating observations and actions, each of one token.
    private func episode(_ texts: [String], _ verdict: Verdict) -> Episode {
        let turns = texts.enumerated().map { index, text in
            index.isMultiple(of: 2)
                ? Turn.environment([0], text: text)
                : Turn(role: .policy, tokens: [1], logprobs: Logprobs([-1]), isTrainable: true, text: text)
        }
        return Episode(
            problem: Problem(task: "maze", canonical: "goal", prompt: "goal", reference: "", level: 1), turns: turns, response: "",
            stopReason: .endOfText, verdict: verdict, origin: EpisodeOrigin(weightsHash: "", key: 0, member: 0))
    }

    /// The advantage of each turn of the policy, for each example of a first batch.
    private func advantages(_ groups: [[Episode]], bonus: Double, intrinsic: Double) -> [[Float]] {
        var memory = RewardDesign.Memory()
        let recipe = RewardDesign(settings: RewardDesign.Settings().with { ($0.bonus, $0.intrinsic) = (bonus, intrinsic) })
        return recipe.shaped(groups, memory: &memory).examples.map(\.sequence).map { sequence in
            sequence.advantages.indices.filter(sequence.isTrained).map { sequence.advantages[$0] }
        }
    }
}
