import Autodidact
import Foundation
import TestSupport
import Testing

@testable import Systems

@Suite("Work that cells have in common")
struct SharedWorkTests {
    /// A study of the arms that a test gives it.
    private struct Given: Study {
        let card = ScriptedStudy().card
        let criteria = [StudyCriterion.exceeds("differs", "a", over: "b", on: "mean@4", weight: .core)]
        let make: @Sendable (StudyScale) throws -> [StudyArm]

        func arms(_ scale: StudyScale) throws -> [StudyArm] { try make(scale) }
    }

    private let disk = MemoryDisk()

    private func run(_ study: Given, by policy: ScriptedPolicy = ScriptedPolicy(), program: String = "1") async throws
        -> (record: StudyRecord, reused: Int)
    {
        let reused = Recorder<Bool>()
        let runner = StudyRunner(policy: policy, versions: ["program": program], clock: ManualClock()) {
            if case .cellFinished(_, _, _, true) = $0 { _ = reused.record(true) }
        }
        let cells = CellFolder(URL(fileURLWithPath: "/cells/scripted"), disk: disk)
        return (try await runner.run(study, seeds: 3, scale: .full, cells: cells, command: ""), reused.values.count)
    }

    /// Two arms whose code, but not whose settings, depends on a learning rate.
    private static func training(at rate: Float) -> Given {
        Given { _ in
            ["a", "b"].map { name in
                StudyArm(name, "", settings: ["name": name]) {
                    try await ScriptedStudy.course.follow(ScriptedRecipe.imitation(learningRate: name == "a" ? rate : 0.01), on: $0)
                }
            }
        }
    }

    @Test("finished cells survive another program, except those of an arm whose results it changes")
    func rebuild() async throws {
        let first = try await run(Self.training(at: 0.05))
        let second = try await run(Self.training(at: 0.05), program: "2")
        #expect(first.reused == 0 && second.reused == 6 && second.record.arms == first.record.arms)
        #expect(second.record.versions["program"] == "2")
        #expect(try await run(Self.training(at: 0.0501), program: "3").reused == 3)
    }

    private static let prelude = Prelude(on: LetterTask(), levels: []) { scale in
        Teacher.Settings().with { ($0.problems, $0.learningRate) = (scale.pick(40, quick: 4), 0.05) }
    }

    private static func taught(_ names: [String], bases: Recorder<String>) -> Given {
        Given { scale in
            names.map { name in
                StudyArm(name, "", settings: ["names": "\(names)"]) { bench in
                    if bench.scale == .full { _ = bases.record(try await bench.policy.snapshot().weightsHash) }
                    return try await ScriptedStudy.course.base(on: bench)
                }.after(prelude, scale)
            }
        }
    }

    @Test("a prelude serves all arms, seeds and studies, and its tokens count in none")
    func preludes() async throws {
        let (bases, first, second) = (Recorder<String>(), Recorder<Bool>(), Recorder<Bool>())
        func policy(_ steps: Recorder<Bool>) -> ScriptedPolicy { ScriptedPolicy { if $0 == .step { _ = steps.record(true) } } }
        let record = try await run(Self.taught(["a", "b"], bases: bases), by: policy(first)).record
        let other = try await run(Self.taught(["b", "a"], bases: bases), by: policy(second), program: "2")
        #expect(other.reused == 0 && bases.values.count == 12 && Set(bases.values).count == 1)
        #expect(bases.values[0] != record.model.weightsHash)
        // The second study trains only in the quick forms, by which it recognises the kept work.
        #expect(second.values.count < first.values.count)
        #expect(record.arms.flatMap(\.tokens).allSatisfy { $0.trained == 0 && $0.evaluated > 0 })
        #expect(record.notes.contains { $0.contains("prelude") })
    }

    @Test("a baseline is tuned once on other problems, and another arm can adopt its choice")
    func tuning() async throws {
        let trials = Recorder<Int>()
        @Sendable func candidates(_ name: String) -> [StudyArm] {
            [0.2, 0.7, 0.4].map { value in
                StudyArm(name, "", settings: ["value": "\(value)"]) { bench in
                    if bench.scale == .full && bench.seed == 0 { _ = trials.record(bench.draw) }
                    var measurements = Measurements()
                    measurements["mean@4"] = name == "a" ? value : 1 - value
                    return measurements
                }
            }
        }
        let study = Given { scale in
            [
                try .tuned(scale, by: "mean@4", among: { _ in candidates("a") }),
                try .tuned(scale, by: "mean@4", like: { _ in candidates("a") }, among: { _ in candidates("b") }),
            ]
        }
        let arms = try await run(study).record.arms
        #expect(abs(arms[0].estimate - 0.7) < 1e-9 && abs(arms[1].estimate - 0.3) < 1e-9)
        #expect(trials.values.count == 3 && !trials.values.contains(study.card.draw))
        #expect(arms[0].settings["value"] == "0.2 | 0.7 | 0.4" && arms[0].measurements["candidate"]?.estimate == 1)
    }

    @Test("an arm that adopts a choice runs again if only the settings of the trials change")
    func changedTrials() async throws {
        @Sendable func candidates(_ name: String, _ values: [Double]) -> [StudyArm] {
            values.map { value in
                StudyArm(name, "", settings: ["value": "\(value)"]) { bench in
                    var measurements = Measurements()
                    measurements["mean@4"] = bench.scale == .quick ? 0 : value
                    return measurements
                }
            }
        }
        func adopted(from values: [Double]) async throws -> Double {
            let study = Given { scale in
                [
                    try .tuned(scale, by: "mean@4", among: { _ in candidates("a", values) }),
                    try .tuned(scale, by: "mean@4", like: { _ in candidates("a", values) }, among: { _ in candidates("b", [0.25, 0.5]) }),
                ]
            }
            return try await run(study).record.arms[1].estimate
        }
        #expect(try await adopted(from: [1, 0]) == 0.25)
        #expect(try await adopted(from: [0, 1]) == 0.5)
    }
}
