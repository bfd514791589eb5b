import Foundation
import Testing

extension CommandLineTests {
    @Suite("compare")
    struct CompareTests {
        private static let shell = "program=$1; autodidact() { \"$program\" \"$@\"; }; "

        private static func write(rowsIn place: Workplace) throws {
            let rows = ["text,label"] + (0..<100).map { "\($0) \($0 % 2 == 0 ? "+ 1,sum" : "* 1,product")" }
            try Data(rows.joined(separator: "\n").utf8).write(to: place.folder.appendingPathComponent("rows.csv"))
        }

        private static func result(_ outcome: Program.Outcome) throws -> (all: [String: Any], standings: [[String: Any]]) {
            try #require(outcome.code == 0, "\(outcome)")
            let all = try #require(try json(outcome.output) as? [String: Any])
            return (all, try #require(all["standings"] as? [[String: Any]]))
        }

        @Test("an interrupted comparison continues, and the commands that it prints work")
        func wholePath() async throws {
            try await Workplace.with { place in
                try Self.write(rowsIn: place)
                let words =
                    "compare direct sft:learningRate=1e-3 --task rows.csv --model seedling --tokens 20000 --output plot.svg --json"
                    .split(separator: " ").map(String.init) + ["--instruction", "it's"]
                let running = place.start(words)
                #expect(await running.reaches { $0.contains("direct is right") })
                running.send(SIGINT)
                #expect(try await running.end().code == 130)
                let resumed = try await Program.run(words, in: place.folder), result = try Self.result(resumed)
                #expect(resumed.errors.contains("1 of 2 have finished") && result.all["winner"] as? String == "sft:learningRate=1e-3")
                #expect((result.all["instruction"] as? String)?.hasPrefix("it's") == true)
                #expect(try String(contentsOf: place.folder.appendingPathComponent("plot.svg"), encoding: .utf8).hasPrefix("<svg"))

                let again = try await place.run(through: Self.shell + (try #require(result.all["command"] as? String)) + " --json")
                #expect(
                    try Self.result(again).standings.map { $0["verdicts"] as? [Bool] } == result.standings.map { $0["verdicts"] as? [Bool] }
                )
                let trained = try await place.run(through: Self.shell + (try #require(result.standings[0]["command"] as? String)))
                #expect(trained.code == 0, "\(trained)")
                #expect(try await place.run("runs", "verify").code == 0)
            }
        }

        @Test("solvers are compared at an endpoint, where recipes are refused")
        func endpoint() async throws {
            try await Workplace.with { place in
                try Self.write(rowsIn: place)
                try await LocalServer.with(["--model", "seedling"], in: place) { server in
                    let address = try #require(server.program.errorsSoFar.firstMatch(of: /http:\/\/127\.0\.0\.1:[0-9]+\/v1/)).output
                    let options = ["--task", "rows.csv", "--model", "openai+\(address)#seedling", "--tokens", "800", "--rows", "12"]
                    let result = try Self.result(
                        try await Program.run(["compare", "direct", "vote", "--json"] + options, in: place.folder))
                    let command = try #require(result.standings.first { $0["name"] as? String == "vote" }?["command"] as? String)
                    let used = try await place.run(through: Self.shell + command + " --problems 2")
                    #expect(used.code == 0 && result.standings.count == 3, "\(used)")
                    #expect(try await Program.run(["compare", "sft", "vote"] + options, in: place.folder).failed(2, naming: "endpoint"))
                }
            }
        }
    }
}
