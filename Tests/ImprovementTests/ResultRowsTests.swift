import Autodidact
import Composition
import TaskLibrary
import Testing

@testable import Improvement

@Suite("Rows with only a result")
struct ResultRowsTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// A hundred word problems, of which the first thirty have a solution in which `§` is the row's number.
    private func problems(_ header: String, solution: String, mark: String) async throws -> PreparedJob {
        let rows: [String] = (10..<110).map { number in
            let cell: String = number < 40 ? solution.replacing("§", with: "\(number)") : mark
            return "A shop has \(number) lamps and gets 3 more. How many are there now?,\(cell),\(number + 3)"
        }
        return try await scratch.job("rows.csv", [header] + rows)
    }

    @Test(
        "equations are found under any name, and with any mark for a missing one",
        arguments: ["question,equation,answer", "question,equation,value", "question,solution,answer", "Story,Working,Total"],
        ["", "NA", "#N/A"])
    func equations(header: String, mark: String) async throws {
        let prepared = try await problems(header, solution: "§ + 3", mark: mark)
        let job = prepared.job
        #expect(!prepared.notes.contains { $0.contains("left out") })
        let expected: Set<String> = Set((10..<40).map { "\($0) + 3" })
        #expect(job.header.kind == .calculations)
        #expect(Set(job.rows.compactMap(\.response)) == expected)
        #expect(job.rows.compactMap(\.reference).count == 100)
    }

    @Test("dates are no equations, and word problems without any get the option that searches for them")
    func dates() async throws {
        let prepared = try await problems("question,day,answer", solution: "19§-11-12", mark: "")
        #expect(prepared.job.header.kind == .numbers)
        #expect(prepared.notes.contains { $0.hasSuffix("add --kind calculations") })
    }

    @Test("an expression that is the prompt is no solution")
    func bareSums() async throws {
        let rows: [String] = (10..<110).map { "\($0) + 3,\($0 + 3)" }
        let prepared = try await scratch.job("rows.csv", ["question,answer"] + rows)
        #expect(prepared.job.header.kind == .numbers && prepared.notes.isEmpty)
    }

    @Test("another spelling of the answer is no equation")
    func respelled() async throws {
        let rows: [String] = (10..<110).map { "lamp \($0),0.\(2 + 2 * ($0 % 4)),\(1 + $0 % 4)/5" }
        #expect(try await scratch.job("rows.csv", ["text,label,raw"] + rows).job.header.kind == .labels)
    }

    @Test("a fraction beside a column of equations is a result")
    func fractions() async throws {
        let rows: [String] = (10..<110).map { $0 < 40 ? "\($0) among 4,\($0) / 4,\($0)/4" : "\($0) among 4,,\($0)/4" }
        let job = try await scratch.job("rows.csv", ["question,equation,answer"] + rows).job
        #expect(job.rows.compactMap(\.response).count == 30)
    }

    @Test("beside worked solutions, bare results are practised and not imitated", arguments: ["", "NA"])
    func workedSolutions(mark: String) async throws {
        let prepared = try await problems("question,solution,answer", solution: "We add 3 to the § lamps.", mark: mark)
        #expect(prepared.job.rows.compactMap(\.response).count == 30)
        #expect(prepared.notes.contains { $0.hasPrefix("70 rows have no 'solution'") })
    }

    @Test("queries are found among marks, and a result that may be a list is reported", arguments: ["result", "Expected result"])
    func queries(column: String) async throws {
        let database = try scratch.database()
        let rows: [String] = (1..<100).map { number in
            let query: String = number <= 30 ? "SELECT people FROM city WHERE name = 'c\(number)'" : "NA"
            return "People of c\(number)?,\(query),\(10 * number)"
        }
        let lines: [String] = ["question,query,\(column)"] + rows + [#"The two smallest?,NA,"c0, c1""#, "The oldest?,NA,NA"]
        let prepared = try await scratch.job("rows.csv", lines) { $0.database = database }
        #expect(prepared.job.rows.compactMap(\.response).count == 30)
        #expect(prepared.job.rows.compactMap(\.reference).count == 100)
        #expect(prepared.notes.contains { $0.contains("101") && $0.contains("is read as one value") })
    }

    @Test("a mark on most rows is reported if it counts as a label", arguments: ["NA", "-1"])
    func unlabelled(mark: String) async throws {
        let rows: [String] = (0..<100).map { $0 < 40 ? "lamp \($0),k\($0 % 2)" : "lamp \($0),\(mark)" }
        let notes = try await scratch.job("rows.csv", ["text,label"] + rows).notes
        #expect(notes.contains { $0.contains("if it marks rows without one, empty those cells") })
    }
}
