import Foundation
import Randomness
import TestSupport
import Testing

@testable import Simulations
@testable import Systems

@Suite("Formulas that evolve")
struct FormulaTests {
    private static let points = (0..<5).map { SIMD2(Double($0) - 2, 3) }

    @Test("a formula is read in prefix order, and a quotient by 0 is 1")
    func values() {
        // (x − 1) / x + y
        let formula = Formula([.plus, .over, .minus, .x, .one, .x, .y])
        #expect(formula.values(at: Self.points) == [4.5, 5, 4, 3, 3.5])
        #expect(formula.depth == 3)
        #expect(Array(formula.part(at: 1)) == [.over, .minus, .x, .one, .x] && Array(formula.part(at: 6)) == [.y])
        #expect(Formula([.cosine, .minus, .x, .x]).values(at: Self.points) == [1, 1, 1, 1, 1])
    }

    @Test("random formulas are whole and as deep as allowed, also with a part replaced")
    func random() {
        var generator = SeedTree(root: 1).generator
        for _ in 0..<200 {
            let (full, free) = (
                Formula(depth: 3, isFull: true, using: &generator), Formula(depth: 3, isFull: false, using: &generator)
            )
            #expect(full.depth == 3 && free.depth <= 3)
            let child = full.replacingPart(with: free.symbols[...], using: &generator)
            for formula in [full, free, child] { #expect(formula.part(at: 0).count == formula.symbols.count) }
        }
    }

    @Test("every way of mating finds x + x, and equal keys give equal populations", arguments: MateChoiceEvolution.Mating.allCases)
    func evolution(mating: MateChoiceEvolution.Mating) {
        func evolved() -> MateChoiceEvolution {
            var evolution = MateChoiceEvolution(
                { 2 * $0.x }, at: Self.points, mating: mating, mutationRate: 0.3, size: 40, key: SeedTree(root: 2))
            for _ in 0..<15 { evolution.advance() }
            return evolution
        }
        let (first, second) = (evolved(), evolved())
        #expect(first.isSolved && first.population.count == 40 && (0.025...1).contains(first.diversity))
        #expect(first.population.map(\.formula) == second.population.map(\.formula))
    }
}

@Suite("Guidance on Gaussians")
struct GuidanceTests {
    private static let one = GaussianMixture(parts: [.init(weight: 1, mean: [0.5, -1], variance: 0.3)])
    private static let two = GaussianMixture(
        parts: [.init(weight: 0.3, mean: [1, 0], variance: 0.2), .init(weight: 0.7, mean: [-1, 1], variance: 0.5)])

    @Test("a linear reward moves a Gaussian by variance times slope, and a mixture by the ratio of densities")
    func tilt() {
        let tilted = Self.one.tilted(by: [2, 0]).parts[0]
        #expect(tilted.mean == [1.1, -1] && tilted.variance == 0.3 && tilted.weight == 1)
        let (slope, x, y) = (SIMD2(0.4, -0.7), SIMD2(0.2, 0.3), SIMD2(-1.0, 0.5))
        func change(_ x: SIMD2<Double>) -> Double {
            Self.two.tilted(by: slope).denoised(x, at: 0).logDensity - Self.two.denoised(x, at: 0).logDensity
        }
        #expect(abs(change(x) - change(y) - (slope * (x - y)).sum()) < 1e-12)
    }

    @Test("the divergence of a denoiser is that of its differences", arguments: [0.1, 0.5, 0.9])
    func divergence(t: Double) {
        let (x, h) = (SIMD2(0.1, 0.4), 1e-5)
        func slope(_ step: SIMD2<Double>) -> SIMD2<Double> {
            (Self.two.denoised(x + step, at: t).clean - Self.two.denoised(x - step, at: t).clean) / (2 * h)
        }
        #expect(abs(Self.two.denoised(x, at: t).divergence - slope([h, 0]).x - slope([0, h]).y) < 1e-6)
    }

    @Test("a guided sampler has the density of the tuned model at 1, and for one Gaussian that of the weaker penalty at 2")
    func sampler() {
        let slope = SIMD2(0.5, 0.3)
        var generator = SeedTree(root: 1).generator
        for (base, scale) in [(Self.two, 1.0), (Self.one, 2)] {
            let sampler = GuidedSampler(base: base, tuned: base.tilted(by: slope), scale: scale)
            for _ in 0..<20 {
                let (x, logDensity) = sampler.sample(steps: 50, using: &generator)
                let exact = base.tilted(by: scale * slope).denoised(x, at: GuidedSampler.end).logDensity
                #expect(abs(logDensity - exact) < 1e-3)
            }
        }
    }
}

@Suite("Studies without a language model")
struct SimulatedStudyTests {
    private static let all: [any Study] = [
        GroupwiseRegretStudy(), FairOneSidedStudy(), OnlineMatchingStudy(), ReLoop2Study(), MateChoiceGPStudy(), RLGStudy(),
    ]

    @Test("name their subject, leave the policy alone, and come out the same again", arguments: all.indices)
    func quick(index: Int) async throws {
        let (study, policy) = (Self.all[index], ScriptedPolicy())
        let before = try await policy.snapshot()
        var records: [StudyRecord] = []
        for _ in 0..<2 {
            records.append(
                try await StudyRunner(policy: policy, versions: [:], clock: ManualClock())
                    .run(study, seeds: 2, scale: .quick, cells: nil, command: ""))
        }
        #expect(records[0] == records[1])
        #expect(records[0].model == StudyModel(name: try #require(study.subject), weightsHash: ""))
        #expect(records[0].arms.allSatisfy { $0.problems > 0 && $0.tokens.allSatisfy { $0 == StudyTokens() } })
        #expect(try await policy.snapshot() == before)
    }
}
