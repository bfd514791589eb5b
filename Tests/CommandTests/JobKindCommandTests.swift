import Foundation
import Testing

extension CommandLineTests {
    @Suite("commands on each kind of job")
    struct JobKindCommandTests {
        private static let tiny = [
            "sft", "--task", "rows.txt", "--model", "seedling", "--cores", "1", "--set", "recipe.steps=1", "recipe.problems=8",
            "evaluation.problems=12", "evaluation.sealedProblems=12", "evaluation.samplesPerProblem=1", "maximumTokens=24",
        ]

        /// Each argument has the kind in words, its verifier, a header and a row.
        @Test(
            "check and run take a file from Windows for the same job, and the run has a report",
            arguments: [
                ["free text", "text", "Input,Output", "m§,Bus § is late again."],
                ["sets of labels", "label-set", "Text,p,q", "m§,1,¶"],
                ["scores", "score", "Text;Score", "m§;§,5"],
                ["entities", "entities", "", "to O\r\nt§ B-L\r\n"],
                ["questions on a passage", "passage", "context,question,answer,is_impossible", "Al has b§,Who?,Al,¶"],
                ["calculations", "calculation", "Question,Equation,Answer", "q§,§*1,§"],
                ["answers that must be equal", "verbatim", "Input,Output", "bus §,BUS §"],
            ] as [[String]])
        func kinds(file: [String]) async throws {
            try await Workplace.with { place in
                try Self.write(header: file[2], row: file[3], in: place)
                let check = try await place.run("check", "rows.txt")
                #expect(check.code == 0 && check.output.contains("\(file[1]), accepts 60 of 60"), "\(check)")
                let run = try await Program.run(["run"] + Self.tiny, in: place.folder)
                #expect(run.code == 0 && run.errors.contains("taken for \(file[0])"), "\(run)")
                let report = try await place.run("report", "last", "--output", "page.html")
                try #require(report.code == 0, "\(report)")
                let page = try String(contentsOf: place.folder.appendingPathComponent("page.html"), encoding: .utf8)
                #expect(page.contains("rows.txt"))
            }
        }

        @Test("scores are planned, and their improvement without a run is listed apart from the runs")
        func scores() async throws {
            try await Workplace.with { place in
                try Self.write(header: "Text;Score", row: "m§ k¶;§,5", in: place)
                let plan = try await Program.run(["plan"] + Self.tiny, in: place.folder)
                #expect(plan.output.contains("36 train, 12 held-out, 12 sealed, verifier score"), "\(plan)")
                let improved = try await place.run("improve", "rows.txt", "--by", "encoder", "--embeddings", "words", "--cores", "1")
                #expect(improved.output.contains("Spearman"), "\(improved)")
                let runs = try json(try await place.run("runs", "--json").output) as? [Any]
                let listed = try json(try await place.run("runs", "--improvements", "--json").output) as? [[String: Any]]
                #expect(runs?.isEmpty == true && listed?.count == 1)
                #expect(listed?.first?["state"] as? String == "finished")
            }
        }

        /// Writes sixty rows with a byte order mark and CRLF; `§` is the row's number, and `¶` is 0 or 1.
        private static func write(header: String, row: String, in place: Workplace) throws {
            let rows: [String] = (0..<60).map { row.replacing("§", with: "\($0)").replacing("¶", with: "\($0 % 2)") }
            let lines: [String] = header.isEmpty ? rows : [header] + rows
            let text = "\u{FEFF}" + lines.joined(separator: "\r\n")
            try Data(text.utf8).write(to: place.folder.appendingPathComponent("rows.txt"))
        }
    }
}
