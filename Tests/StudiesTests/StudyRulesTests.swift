import Autodidact
import Foundation
import Systems
import Testing

@Suite("The rules of verdicts")
struct StudyRulesTests {
    private static let arms = [("base", [0.1, 0.1, 0.1]), ("rival", [0.20, 0.25, 0.30]), ("a", [0.31, 0.35, 0.41])]
    private static let wins = StudyCriterion.exceeds("wins", "a", over: "rival", on: "x", weight: .core)
    private static let learns = StudyCriterion.learns("a", on: "x")
    private static let claim = StudyClause.clause("It wins.", by: "wins")
    private static let study = GivenStudy(values: arms, criteria: [wins, learns], claim: [claim], problems: 300)

    @Test(
        "every study of the catalogue states clauses and a planned bar, and keeps the rules", arguments: StudyCatalogue.all.map(\.card.slug)
    )
    func catalogue(slug: String) throws {
        let study = try StudyCatalogue.study(named: slug)
        #expect(!study.card.clauses.isEmpty)
        // No bar was planned for these two baselines.
        #expect(!study.card.planned.isEmpty || ["dpo", "kto"].contains(slug))
        for scale in [StudyScale.full, .quick] { try study.validate(study.arms(scale)) }
    }

    @Test("a study that breaks a rule is refused, with the fault")
    func refused() {
        let (wins, learns, claim) = (Self.wins, Self.learns, Self.claim)
        let closure = StudyCriterion("c", "", weight: .required) { _ in (true, []) }
        let cases: [(fault: String, claim: [StudyClause], criteria: [StudyCriterion])] = [
            ("has no vote", [claim, .clause("More.", by: [])], [wins, learns]),
            ("has no vote", [claim, .clause("It learns.", by: "learns")], [wins, learns]),
            (
                "no core or required", [claim, .clause("More.", by: "c")],
                [wins, learns, .isPositive("c", "a", on: "x", weight: .reported)]
            ),
            ("belongs to no clause", [claim], [wins, learns, .isPositive("c", "a", on: "x", weight: .core)]),
            ("never core", [claim], [wins, learns, .exceeds("c", "base", over: "a", on: "x", weight: .core)]),
            ("never core", [claim], [wins, learns, .isPositive("c", "a", on: "x over one response", weight: .core)]),
            ("cannot vote", [claim], [wins, learns, closure]),
            ("unit is unknown", [claim], [wins, learns, .isPositive("c", "a", on: "nats", weight: .required)]),
            ("cannot fail", [claim], [wins, learns, .holdsUp("c", "a", against: "rival", on: "x", within: 1, weight: .required)]),
            ("does not have", [claim], [wins, learns, .isPositive("c", "z", on: "x", weight: .required)]),
            ("add .learns", [claim], [wins]), ("same name", [claim], [wins, wins, learns]),
        ]
        for (fault, claim, criteria) in cases {
            let study = GivenStudy(values: Self.arms, criteria: criteria, claim: claim)
            let error = #expect(throws: StudyError.self) { try study.validate(study.arms(.full)) }
            #expect(error?.description.contains(fault) == true, "\(fault)")
        }
    }

    @Test("an untested clause leaves at best 'partly'")
    func untested() async throws {
        var study = Self.study
        #expect(try await study.record().verdict == .reproduced)
        study.claim = [Self.claim, .untested("It scales.", because: "there is one size")]
        let record = try await study.record()
        #expect(record.verdict == .partly && record.claim == "It wins. It scales.")
    }

    @Test("a plain claim still runs, but beating the base buys it nothing")
    func plainClaim() async throws {
        let base = StudyCriterion.exceeds("c", "a", over: "base", on: "x", weight: .core)
        let alone = try await GivenStudy(values: Self.arms, criteria: [base]).record()
        #expect(alone.checks[0].holds && alone.checks[0].weight == .required && alone.verdict == .undecided)
        #expect(alone.clauses?.first?.untestedBecause != nil)
        let loses = StudyCriterion.exceeds("d", "rival", over: "a", on: "x", weight: .core)
        #expect(try await GivenStudy(values: Self.arms, criteria: [base, loses]).record().verdict == .notReproduced)
    }

    @Test("a check that holds as 0 = 0 has no vote")
    func vacuous() async throws {
        let same = StudyCriterion.matches("c", "a", "b", on: "x", within: 0.02, weight: .core)
        let record = try await GivenStudy(values: [("a", [0.1, 0.2, 0.3]), ("b", [0.1, 0.2, 0.3])], criteria: [same], budget: .equal)
            .record()
        #expect(record.checks.map(\.name) == ["c", "equal tokens"] && record.checks.allSatisfy { $0.weight == .reported })
        #expect(record.verdict == .undecided)
    }

    @Test("a figure in another unit is judged by its own smallest effect")
    func unit() async throws {
        var study = Self.study
        study.units = ["x": .number(smallestEffect: 0.5)]
        let record = try await study.record()
        #expect(record.verdict == .notReproduced && record.checks[0].smallestEffect == 0.5)
    }

    @Test("a share's interval stays within 0 and 1, and a difference's does not")
    func range() async throws {
        var study = GivenStudy(values: [("a", [0.8, 1, 1]), ("rival", [0, 0, 0.2])], criteria: [Self.wins])
        let shares = try await study.record()
        #expect(shares.arms[0].high == 1 && shares.arms[1].measurements["x"]?.low == 0 && shares.checks[0].figures[2].low == 0)
        #expect(try #require(shares.checks[0].figures[0].high) > 1)
        (study.claim, study.units) = ([Self.claim], ["x": .difference])
        #expect(try await study.record().arms[1].low < 0)
    }

    @Test("a copied evaluation has the interval of its problems, also in comparisons")
    func copies() async throws {
        let arms = [("base", [0.5, 0.5, 0.5]), ("a", [0.549, 0.55, 0.551]), ("rival", [0.1, 0.11, 0.12])]
        var study = GivenStudy(values: arms, criteria: [Self.wins, Self.learns], problems: 100)
        let record = try await study.record()
        // Wilson's interval of 50 in 100.
        #expect(abs(record.arms[0].low - 0.4038) < 1e-4 && abs(record.arms[0].high - 0.5962) < 1e-4)
        #expect(!record.checks[1].holds && record.checks[1].isOpen == true)
        study.problems = 10_000
        #expect(try await study.record().checks[1].holds)
    }

    @Test("a record is judged anew by other criteria, once and for all, with its measurements and its first verdict")
    func judgedAnew() async throws {
        var study = Self.study
        let record = try await study.record()
        #expect(try record.judged(by: study) == record && record.firstVerdict == nil)
        study.criteria = [Self.wins.needing(0.3), Self.learns]
        let again = try record.judged(by: study)
        #expect(again.verdict == .notReproduced && again.firstVerdict == .reproduced && again.arms == record.arms)
        #expect(try again.judged(by: study) == again)
    }

    @Test("a record of other arms, figures or problems keeps its verdict, and is marked")
    func earlierRules() async throws {
        let record = try await Self.study.record()
        var (figures, draw) = (Self.study, Self.study)
        figures.criteria.append(.isPositive("c", "a", on: "y", weight: .reported))
        draw.draw = 1
        let arms = GivenStudy(values: Self.arms + [("new", [])], criteria: Self.study.criteria)
        for study in [figures, draw, arms] {
            let kept = try record.judged(by: study)
            #expect(kept.isJudgedByEarlierRules == true && kept.verdict == record.verdict)
            #expect(try kept.judged(by: Self.study) == record)
        }
    }

    @Test("a card reads back from JSON, also from that of a release without clauses")
    func cardJSON() throws {
        let card = try StudyCatalogue.study(named: "raft").card
        #expect(try JSONDecoder().decode(StudyCard.self, from: JSONEncoder().encode(card)) == card)
        let old = """
            {"slug": "s", "title": "S", "arxiv": "1", "claim": "It works.", "curves": [], "notes": [], "seeds": 3, "draw": 0,
            "quantity": {"measurement": "x", "title": "x", "unit": "share"}}
            """
        let read = try JSONDecoder().decode(StudyCard.self, from: Data(old.utf8))
        #expect(read.claim == "It works." && read.clauses.isEmpty && read.baselineTuning == nil)
    }
}
