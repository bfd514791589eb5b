import Autodidact
import Foundation
import Randomness
import Simulations
import Systems
import Testing

@testable import NumberSystems

@Suite("The simulated systems on a user's table or log")
struct TableFitterTests {
    private static let key = SeedTree(root: 3)

    /// Two groups with opposite slopes; `good` is 1 if x is positive.
    private static let people = table(["x", "group", "y", "good"], rows: 400) { row, generator in
        let x = 2 * generator.uniform() - 1
        return ["\(x)", row % 2 == 0 ? "a" : "b", "\(row % 2 == 0 ? x : -x)", x > 0 ? "1" : "0"]
    }

    @Test("groups with opposite slopes are learned, which one regression cannot do")
    func groupwise() async throws {
        let input = FitInput(table: Self.people, named: ["features": ["x"]], seed: Self.key)
        let fit = try await GroupwiseRegretFitter(settings: .init()).fit(input)
        #expect(fit.contestants[0].values.mean < 0.03 && abs(fit.contestants[1].values.mean - 1.0 / 3) < 0.06)
        let values = try Self.applied(fit, ["x", "group"], [["0.5", "a"], ["0.5", "b"]]).compactMap(Double.init)
        #expect(abs(values[0] - 0.5) < 0.1 && abs(values[1] + 0.5) < 0.1)
        #expect(throws: NumberError.self) { try Self.applied(fit, ["x", "group"], [["0.5", "c"]]) }
    }

    @Test("strict auditors cost the accuracy that a learner without them reaches")
    func fairness() async throws {
        let fitter = FairOneSidedFitter(settings: .init().with { ($0.rounds, $0.leniency, $0.fairness) = (1500, 0, 16) })
        let named = ["target": ["good"], "features": ["x"], "similarity": ["x"]]
        let fit = try await fitter.fit(FitInput(table: Self.people, named: named, seed: Self.key))
        #expect(fit.contestants[0].values.mean < 0.65 && fit.contestants[2].values.mean > 0.85)
        #expect(try Self.applied(fit, ["x"], [["0.5"]]).count == 1)
    }

    @Test("evolution finds 3 + 2 a b, and the stored formula computes it")
    func formula() async throws {
        let table = Self.table(["a", "b", "y"], rows: 40) { _, generator in
            let (a, b) = (generator.uniform(), generator.uniform())
            return ["\(a)", "\(b)", "\(3 + 2 * a * b)"]
        }
        let fitter = MateChoiceGPFitter(settings: .init().with { ($0.generations, $0.standardizes) = (5, false) })
        let fit = try await fitter.fit(FitInput(table: table, seed: Self.key))
        #expect(abs(try #require(Double(Self.applied(fit, ["a", "b"], [["0.5", "0.5"]])[0])) - 3.5) < 1e-4)
    }

    @Test("a damaged formula is invalid", arguments: [#"[]"#, #"[{"plus":{}},{"one":{}}]"#, #"[{"variable":{"_0":2}}]"#])
    func damagedFormula(symbols: String) throws {
        #expect(try !JSONDecoder().decode(Formula.self, from: Data(#"{"symbols":\#(symbols)}"#.utf8)).isValid(variables: 2))
    }

    @Test("the memory corrects a reversal of tastes before the model is refreshed")
    func correction() async throws {
        let log = Self.log { row, user, item in (user % 2 == item) == (row < 700) }
        let fit = try await ReLoop2Fitter(settings: .init()).fit(FitInput(table: log, seed: Self.key))
        #expect(fit.contestants[0].values.mean < fit.contestants[1].values.mean)
        #expect(try Self.applied(fit, ["user", "item", "click"], [["0", "1", "1"], ["new", "1", ""]]).count == 2)
        #expect(throws: NumberError.self) { try Self.applied(fit, ["user", "item", "click"], [["0", "1", "2"]]) }
    }

    @Test("replay estimates the known click rates of matching and of one item for all")
    func replay() async throws {
        let fitter = OnlineMatchingFitter(settings: .init().with { $0.exploration = 0 })
        let fit = try await fitter.fit(FitInput(table: Self.log { _, user, item in user % 2 == item }, seed: Self.key))
        #expect(abs(fit.contestants[0].values.mean - 1) < 0.15 && abs(fit.contestants[1].values.mean - 0.5) < 0.15)
        #expect(try Self.applied(fit, ["user"], [["0"], ["1"]]) == ["0", "1"])
    }

    @Test("a log that is not uniform needs propensities, and a click must be 0 or 1", arguments: ["1", "0.5"])
    func refusal(click: String) async {
        let log = Self.table(["user", "item", "click"], rows: 200) { row, _ in ["u", row < 20 ? "a" : "b", row == 7 ? click : "0"] }
        let error = await #expect(throws: NumberError.self) {
            try await OnlineMatchingFitter(settings: .init()).fit(FitInput(table: log, seed: Self.key))
        }
        #expect(error?.description.contains(click == "1" ? "propensity=NAME" : "neither 0 nor 1") == true)
    }

    private static func table(_ columns: [String], rows: Int, cells: (Int, inout KeyedGenerator) -> [String]) -> NumberTable {
        var generator = key("table").generator
        return NumberTable(name: "table", columns: columns, cells: (0..<rows).map { cells($0, &generator) })
    }

    /// Six users and two items, drawn uniformly.
    private static func log(isClicked: (_ row: Int, _ user: Int, _ item: Int) -> Bool) -> NumberTable {
        table(["user", "item", "click"], rows: 1200) { row, generator in
            let (user, item) = (generator.index(below: 6), generator.index(below: 2))
            return ["\(user)", "\(item)", isClicked(row, user, item) ? "1" : "0"]
        }
    }

    /// The first column that a model adds after it was stored and read.
    private static func applied(_ fit: Fit, _ columns: [String], _ cells: [[String]]) throws -> [String] {
        func stored<Model: NumberModel>(_ model: Model) throws -> any NumberModel {
            try JSONDecoder().decode(Model.self, from: JSONEncoder().encode(model))
        }
        let model = try stored(fit.model)
        try #require(model.isValid)
        return try model.predictions(for: NumberTable(name: "new", columns: columns, cells: cells), seed: key)[0].cells
    }
}
