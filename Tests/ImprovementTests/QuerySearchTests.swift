import Autodidact
import Composition
import TaskLibrary
import Testing

@Suite("The search for queries")
struct QuerySearchTests {
    private static let setup = """
        create table pet(name, owner, age, weight); create table person(name, town, land);
        insert into pet values ('Max', 'Ada', 3, 41), ('Rex', 'O''Neil', 5, 17), ('Tom', 'Bo', 9, 23), ('小白', 'Bo', 7, 29);
        insert into person values ('Ada', 'York', 'UK'), ('O''Neil', 'New York', 'US'), ('Bo', 'York', 'UK')
        """
    private static let given = [
        ("How old is Max?", "SELECT age FROM pet WHERE name = 'Max';"),
        ("Which pet of ada is the oldest?", "SELECT p.name FROM pet AS p WHERE p.owner = 'Ada' ORDER BY age DESC LIMIT 1"),
        ("Who lives in York, UK?", "SELECT name FROM person WHERE town = 'York'"),
        ("Which pets are older than 4?", "SELECT name FROM `pet` /* not 4 */ WHERE age > 4"),
        ("Where is the home of ada?", "SELECT town FROM person WHERE lower(name) = lower('Ada')"),
    ]

    /// Searches for the queries that have a question's result, after it has been told some solutions.
    private func found(_ question: String, _ query: String, tries: Int = 1_000, knowing: [(String, String)] = []) async throws -> [String] {
        try await ProgramHost.with { host in
            let pairs = Self.given + knowing + [(question, query)]
            let setup = Self.setup.replacing("\n", with: " ")
            let rows = pairs.map { #"{"prompt": "\#($0.0)", "setup": "\#(setup)", "query": "\#($0.1)"}"# }
            let verifier = try host.verifier(try #require(VerifierName("sql")), rubric: nil)
            let task = try JSONLTask(Array(rows.joined(separator: "\n").utf8), file: "pets.jsonl", verifier: verifier)
            let solved: [SolvedProblem] = zip(task.problems, pairs).map { ($0.problem, $1.1) }
            let search = try #require(task.solutionSearch(like: Array(solved.prefix(Self.given.count)), tries: tries))
            _ = try await search.candidates(for: solved[0].problem, most: 1)
            for (problem, solution) in solved.dropFirst(Self.given.count).dropLast() { try await search.remember(solution, of: problem) }
            return try await search.candidates(for: solved[solved.count - 1].problem, most: 6)
        }
    }

    @Test(
        "finds given forms with the question's values, and forms that are one edit away",
        arguments: [
            ["How old is REX?", "SELECT age FROM pet WHERE name = 'Rex'"],
            ["小白几岁？", "SELECT age FROM pet WHERE name = '小白'"],
            ["Who lives in New York?", "SELECT name FROM person WHERE town = 'New York'"],
            ["Which pets are older than 6?", "SELECT name FROM `pet` WHERE age > 6"],
            ["Where is the home of Bo?", "SELECT town FROM person WHERE lower(name) = lower('Bo')"],
            ["Which pets are younger than 6?", "SELECT name FROM `pet` WHERE age < 6"],
            ["How heavy is Tom?", "SELECT weight FROM pet WHERE name = 'Tom'"],
            ["How old is the pet of O'Neil?", "SELECT age FROM pet WHERE owner = 'O''Neil'"],
            ["How many live in York, UK?", "SELECT COUNT(name) FROM person WHERE town = 'York'"],
            ["Which pet is the oldest?", "SELECT p.name FROM pet AS p ORDER BY age DESC LIMIT 1"],
            ["How old are those above 6?", "SELECT age FROM `pet` WHERE age > 6"],
            [
                "Which is the oldest pet in York?",
                "SELECT p.name FROM pet AS p WHERE p.owner IN (SELECT name FROM person WHERE town = 'York') ORDER BY age DESC LIMIT 1",
            ],
        ])
    func edits(row: [String]) async throws {
        let found = try await found(row[0], row[1])
        #expect(found.contains(row[1]), "\(found)")
    }

    @Test("distrusts a query that has the result, but ignores a value of the question or finds nothing")
    func accident() async throws {
        let found = try await found("Which pet of Bo is the oldest?", "select 'Tom'")
        #expect(!found.isEmpty && found.allSatisfy { $0.contains("'Bo'") }, "\(found)")
        #expect(
            try await self.found("Which pets are older than 4.5?", "select name from pet where age > 4").allSatisfy { $0.contains("4.5") })
        #expect(try await self.found("How many pets has New York?", "select 0").isEmpty)
    }

    @Test("builds on found queries, and runs no more than it may")
    func growth() async throws {
        let wanted = "SELECT weight FROM pet WHERE owner = 'Bo'"
        let step = ("How heavy is Tom?", "SELECT weight FROM pet WHERE name = 'Tom'")
        #expect(try await found("How heavy are Bo's?", wanted).isEmpty)
        #expect(try await found("How heavy are Bo's?", wanted, knowing: [step]).contains(wanted))
        #expect(try await found("How heavy are Bo's?", wanted, tries: 2, knowing: [step]).isEmpty)
    }
}
