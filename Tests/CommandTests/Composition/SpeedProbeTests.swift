import ArgumentParser
import Autodidact
import Backends
import Foundation
import LanguageModel
import Synchronization
import Tensors
import Testing

@testable import AutodidactCLI
@testable import Composition

@Suite("What a plan tries")
struct SpeedProbeTests {
    /// A clock on which each look takes as long as it is told.
    private final class LeapingClock: WorldClock {
        private let now = Mutex(Duration.zero)
        private let leap: Duration

        init(_ leap: Duration) { self.leap = leap }

        func monotonic() -> Duration {
            now.withLock { now in
                now += leap
                return now
            }
        }

        func secondsSince1970() -> Double { 0 }
    }

    /// The cost of a run of `seedling`, for which a smaller model stands in.
    private static func cost(_ words: [String], clock: any WorldClock) async throws -> RunCost {
        let options = try RunOptions.parse(words)
        return try await ProgramHost.with(.sandbox) { programs in
            let run = try options.request.composed(programs: programs)
            let folder = Program.root.appendingPathComponent("Models/seedling").resolvingSymlinksInPath()
            let directory = try ModelDirectory(folder, orStandInBeyond: 1_000, ofAbout: 100_000)
            #expect(directory.transformer.parameters.count <= 100_000)
            let adapter = AdapterConfiguration(run.settings.adapter).map {
                LowRankAdapter(directory.transformer.architecture, $0)
            }
            let policy = EmbeddedPolicy(directory, name: "seedling", adapter: adapter, cores: Cores(2))
            let speed = try await SpeedProbe(
                of: Architecture(directory.configuration), by: policy, learning: AdapterConfiguration(run.settings.adapter), for: run,
                cores: Cores(2), clock: clock)
            #expect(speed.scale.parameters > 5 && !speed.hasLengths)
            return RunCost(run, policy: policy, speed: speed)
        }
    }

    @Test("expects no sampling of a recipe that only learns given answers")
    func givenAnswers() async throws {
        let cost = try await Self.cost(["sft", "--task", "arithmetic"], clock: LeapingClock(.milliseconds(100)))
        #expect(cost.seconds?.sample == 0)
    }

    @Test("trains only the blocks that the run trains, and changes no weight")
    func frozenBlocks() async throws {
        let directory = try ModelDirectory(Program.root.appendingPathComponent("Models/seedling").resolvingSymlinksInPath())
        var run = RunSettings()
        run.adapter.rank = 4
        let configuration = try #require(AdapterConfiguration(run.adapter))
        var moments: [[UInt8]] = []
        for share in [0, 0, 0.5] {
            run.training.frozenShare = share
            let adapter = LowRankAdapter(directory.transformer.architecture, configuration)
            adapter.initialize(SpeedProbe.key)
            let policy = EmbeddedPolicy(directory, name: "seedling", adapter: adapter, cores: Cores(1))
            let before = await policy.weightsHash
            try await SpeedProbe.train(policy, on: TrainingBatch([TrainingSequence(context: [5, 6], targets: [7])]), with: run.training)
            #expect(await policy.weightsHash == before)
            moments.append(await policy.snapshot().optimizer)
        }
        #expect(moments[0] == moments[1] && moments[0] != moments[2])
    }

    @Test(
        "gives every figure on any clock, also where there is time for the first piece alone",
        arguments: [Duration.nanoseconds(1), .milliseconds(100), .seconds(20)],
        [[], ["--set", "adapter.rank=4"], ["score", "--task", "arithmetic"]])
    func figures(leap: Duration, words: [String]) async throws {
        let cost = try await Self.cost(words, clock: LeapingClock(leap)), seconds = try #require(cost.seconds)
        for value in [seconds.total, seconds.sample, seconds.evaluate, seconds.train, seconds.least, seconds.most, cost.megabytes ?? 0] {
            #expect(value.isFinite && value > 0)
        }
        #expect(seconds.least < seconds.total && seconds.total < seconds.most)
    }
}
