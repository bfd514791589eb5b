import Autodidact
import TestSupport
import Testing

@testable import Systems

@Suite("Criteria")
struct CriterionTests {
    private typealias Given = GivenStudy

    private static let low = [0.20, 0.25, 0.30]
    private static let high = [0.31, 0.35, 0.41]

    private func holds(_ criterion: StudyCriterion, a: [Double], b: [Double]) async throws -> Bool {
        try await Given(values: [("a", a), ("b", b)], criteria: [criterion]).record().checks[0].holds
    }

    @Test("'exceeds' asks for an interval above the margin")
    func exceeds() async throws {
        let plain = StudyCriterion.exceeds("c", "a", over: "b", on: "x", weight: .core)
        #expect(try await holds(plain, a: Self.high, b: Self.low))
        #expect(try await !holds(plain, a: Self.low, b: Self.high))
        #expect(try await !holds(plain, a: [0.5, 0.2, 0.4], b: Self.low))
        let wide = StudyCriterion.exceeds("c", "a", over: "b", on: "x", by: 0.1, weight: .core)
        #expect(try await !holds(wide, a: Self.high, b: Self.low))
    }

    private func check(_ criterion: StudyCriterion, a: [Double], b: [Double] = low) async throws -> String {
        let check = try await Given(values: [("a", a), ("b", b)], criteria: [criterion]).record().checks[0]
        return check.holds ? "holds" : check.isOpen == true ? "open" : "fails"
    }

    @Test("an effect that is certain but smaller than the smallest does not pass")
    func smallEffect() async throws {
        let criterion = StudyCriterion.exceeds("c", "a", over: "b", on: "x", weight: .core)
        #expect(try await check(criterion, a: [0.207, 0.256, 0.307]) == "fails")
        #expect(try await check(criterion, a: [0.217, 0.269, 0.315]) == "open")
        #expect(try await check(criterion, a: [0.22, 0.27, 0.32]) == "holds")
        #expect(try await check(criterion.needing(0.05), a: [0.22, 0.27, 0.32]) == "fails")
        #expect(try await check(criterion.needing(0.001), a: [0.207, 0.256, 0.307]) == "fails")
    }

    @Test("'holds up' bears a loss within its margin, and does not pass on noise")
    func holdsUp() async throws {
        let criterion = StudyCriterion.holdsUp("c", "a", against: "b", on: "x", within: 0.03, weight: .core)
        #expect(try await check(criterion, a: [0.15, 0.28, 0.28]) == "open")
        #expect(try await check(criterion, a: [0.19, 0.24, 0.29]) == "holds")
        #expect(try await check(criterion, a: [0.10, 0.16, 0.20]) == "fails")
    }

    @Test("'is not positive' does not pass on noise")
    func notPositive() async throws {
        let criterion = StudyCriterion.isNotPositive("c", "a", on: "x", weight: .core)
        #expect(try await check(criterion, a: [-0.1, 0.2, 0]) == "open")
        #expect(try await check(criterion, a: [0.001, 0.002, -0.001]) == "holds")
        #expect(try await check(criterion, a: Self.high) == "fails")
    }

    @Test("a closure must also hold seed by seed")
    func closure() async throws {
        let criterion = StudyCriterion("c", "", weight: .core) { (results) throws(StudyError) in
            (try results.estimate("x", of: "a").low <= 0, [])
        }
        #expect(try await check(criterion, a: [-0.1, 0.2, 0.1]) == "open")
        #expect(try await check(criterion, a: [-0.1, -0.2, -0.1]) == "holds")
        #expect(try await check(criterion, a: Self.high) == "fails")
    }

    @Test("a derived figure is judged by its interval, and reads only the arms that it names")
    func derived() async throws {
        func half(of arms: [String]) -> StudyCriterion {
            .derived("c", "half of a", of: arms, is: .above(0.1), weight: .core) { (results) throws(StudyError) in
                try results.values("x", of: "a").map { $0 / 2 }
            }
        }
        #expect(try await check(half(of: ["a"]), a: Self.high) == "holds")
        #expect(try await check(half(of: ["a"]), a: Self.low) == "open")
        await #expect(throws: StudyError.noArm("a")) { try await check(half(of: ["b"]), a: Self.high) }
    }

    @Test("a loss that is not shown leaves 'holds up' open, one that is shown does not")
    func openLoss() async throws {
        let criterion = StudyCriterion.holdsUp("c", "a", against: "b", on: "x", within: 0.03, weight: .core)
        func verdict(_ a: [Double]) async throws -> StudyVerdict {
            try await Given(values: [("a", a), ("b", Self.low)], criteria: [criterion]).record().verdict
        }
        #expect(try await verdict([0.02, 0.28, 0.22]) == .undecided)
        #expect(try await verdict([0.10, 0.16, 0.20]) == .notReproduced)
    }

    @Test("the smallest difference that could show is half the core interval, and shrinks with more seeds")
    func smallestEffect() async throws {
        let criterion = StudyCriterion.exceeds("c", "a", over: "b", on: "x", weight: .core)
        let record = try await Given(values: [("a", Self.high), ("b", Self.low)], criteria: [criterion]).record()
        // Differences of 0.11, 0.10 and 0.11: t(2) = 4.303 times 0.00577 / √3.
        let effect = try #require(record.smallestEffect)
        #expect(abs(effect - 0.01434) < 1e-4)
        #expect(try #require(record.smallestEffect(seeds: 12)) < effect / 3)
    }

    @Test("every kind of core criterion on the study's figure tells the smallest difference")
    func smallestEffectOfOtherCriteria() async throws {
        for criterion: StudyCriterion in [
            .matches("c", "a", "b", on: "x", within: 0.02, weight: .core), .isPositive("c", "a", on: "x", weight: .core),
            .exceeds("c", "a", over: "b", on: "x", by: 0.01, weight: .core),
        ] {
            let record = try await Given(values: [("a", [0.11, 0.10, 0.11]), ("b", [0, 1e-9, 0])], criteria: [criterion]).record()
            #expect(abs(try #require(record.smallestEffect) - 0.01434) < 1e-4)
        }
    }

    @Test("a pilot says what can show before the run, and stands in the record without a vote")
    func pilot() async throws {
        let study = Given(
            values: [("a", Self.high), ("b", Self.low)], criteria: [.exceeds("c", "a", over: "b", on: "x", weight: .core)],
            pilot: StudyPilot(.undecided, shows: 0.04, others: ["y": 0.1]))
        #expect(abs(try #require(study.smallestEffect(seeds: 3)) - 0.04) < 1e-12)
        // t(11) = 2.201 over √12, against t(2) = 4.303 over √3.
        #expect(abs(try #require(study.smallestEffect(seeds: 12)) - 0.01023) < 1e-4)
        let record = try await study.record(), note = try #require(record.notes.last)
        #expect(record.verdict == .reproduced && note.contains("0.04 in x and 0.1 in y") && note.contains("its verdict: undecided"))
    }

    @Test("'matches' asks for an interval within the margin")
    func matches() async throws {
        let criterion = StudyCriterion.matches("c", "a", "b", on: "x", within: 0.02, weight: .core)
        #expect(try await holds(criterion, a: [0.201, 0.249, 0.301], b: Self.low))
        #expect(try await check(criterion, a: [0.15, 0.28, 0.32]) == "open")
        #expect(try await check(criterion, a: Self.high) == "fails")
    }

    @Test("the verdict follows from the checks alone")
    func verdict() {
        func check(_ weight: StudyCriterion.Weight, _ holds: Bool) -> StudyCheck {
            StudyCheck(name: "", text: "", weight: weight, holds: holds, figures: [])
        }
        #expect(StudyVerdict([check(.core, true), check(.required, true), check(.reported, false)]) == .reproduced)
        #expect(StudyVerdict([check(.core, true), check(.required, false)]) == .partly)
        #expect(StudyVerdict([check(.core, true), check(.core, false)]) == .partly)
        #expect(StudyVerdict([check(.core, false), check(.required, true)]) == .notReproduced)
        #expect(StudyVerdict.notReproduced.rawValue == "not reproduced")
        #expect(StudyVerdict([check(.core, true), check(.presupposed, false)]) == .outOfReach)
        let open = StudyCheck(name: "", text: "", weight: .presupposed, holds: false, figures: [], isOpen: true)
        #expect(StudyVerdict([check(.core, true), open]) == .undecided)
    }

    @Test("a claim whose tested clauses all fail is not reproduced, even if a core check holds", arguments: [false, true])
    func failedClauses(isOpen: Bool) {
        let checks = [
            StudyCheck(name: "gains", text: "", weight: .core, holds: true, figures: []),
            StudyCheck(name: "chooses", text: "", weight: .required, holds: false, figures: [], isOpen: isOpen),
        ]
        let whole: [StudyClause] = [.clause("It gains by choosing.", by: "gains", "chooses"), .untested("It scales.", because: "cost")]
        #expect(StudyVerdict(checks, clauses: whole, isThesis: false) == (isOpen ? .partly : .notReproduced))
        #expect(StudyVerdict(checks, clauses: whole + [.clause("It gains.", by: "gains")], isThesis: false) == .partly)
    }

    @Test("a figure that is no number is refused by name")
    func notFinite() async throws {
        let criterion = StudyCriterion.exceeds("c", "a", over: "b", on: "x", weight: .core)
        await #expect(throws: StudyError.notFinite("x", arm: "b", seed: 2)) {
            try await holds(criterion, a: Self.high, b: [0, .nan, 0])
        }
    }

    @Test("the words of the criterion name every check and what each verdict takes")
    func words() {
        let text = [
            StudyCriterion.exceeds("gain", "a", over: "b", on: "x", weight: .core),
            StudyCriterion.holdsUp("cost", "a", against: "c", on: "y", within: 0.02, weight: .required),
            StudyCriterion.exceeds("aside", "c", over: "b", on: "x", weight: .reported),
        ].text
        for word in ["(1) gain", "(2) cost", "at least one of 'gain'.", "the verdict: aside"] { #expect(text.contains(word)) }
    }
}
