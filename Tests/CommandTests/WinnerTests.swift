import Foundation
import Testing

extension CommandLineTests {
    @Suite("improve followed by each other command, on a file where a predictor wins")
    struct WinnerTests {
        private static let improve = ["improve", "rows.csv", "--embeddings", "words", "--time", "1h", "--cores", "1"]

        @Test("a predictor without a run answers, travels and is deleted; commands that need a language model refuse it")
        func alone() async throws {
            try await Workplace.with { place in
                try Self.writeRows(in: place)
                let result = try await Self.fields(Self.improve + ["--by", "encoder"], in: place)
                let id = try #require(result["id"] as? String)
                let winner = try #require(result["winner"] as? String)
                #expect(result["runID"] as? String == "")
                try await Self.checkCommands(on: id, winner: winner, in: place)
                let files = try FileManager.default.contentsOfDirectory(atPath: place.folder.appendingPathComponent("out").path)
                #expect(files.sorted() == ["README.md", "autodidact-job.json", "autodidact-rows.json", "autodidact.sha256", "predictor"])

                let compared = try await Self.fields(["eval", "--model", "seedling", "--compare", id, "--test", "new.csv"], in: place)
                let second = try #require(compared["compare"] as? [String: Any])
                #expect(compared["winner"] == nil)
                #expect(second["winner"] as? String == winner)
                #expect(compared["won"] as? Int == 0)
                let own = try #require((compared["jobMeasures"] as? [[String: Any]])?.first)
                let other = try #require((second["jobMeasures"] as? [[String: Any]])?.first)
                let difference = try Self.value("difference", in: other)
                let expected = try Self.value("value", in: own) - Self.value("value", in: other)
                #expect(abs(difference - expected) < 1e-9)

                let refused = [
                    ["export", "last", "--gguf", "out.gguf"], ["report", id, "--plot", "plot.svg"], ["runs", "compare", "last", id],
                    ["eval", "--model", "out", "--test", "new.csv", "--effort", "low"],
                    ["run", "sft", "--from", "last", "--task", "rows.csv"],
                ]
                for words in refused {
                    let outcome = try await Program.run(words, in: place.folder)
                    #expect(outcome.failed(2, naming: "no language model"), "\(words) \(outcome)")
                }
                try await Self.checkTravels(id, winner: winner, in: place)
            }
        }

        @Test("the default language model that lost stays usable, and claims none of the winner's figures")
        func besideLanguageModel() async throws {
            try await Workplace.with { place in
                try Self.writeRows(in: place)
                try Self.cacheDefaultModel(in: place)
                // At this rate the language model learns nothing, however fast the machine is.
                let result = try await Self.fields(Self.improve + ["--set", "recipe.learningRate=1e-8"], in: place)
                let id = try #require(result["id"] as? String)
                let winner = try #require(result["winner"] as? String)
                let run = try #require(result["runID"] as? String)
                try await Self.checkCommands(on: id, winner: winner, in: place)
                let card = try Self.text(of: "out/README.md", in: place)
                #expect(card.contains("PREDICTOR.md") && !card.contains("Result of the improvement"), "\(card)")
                #expect(try Self.text(of: "out/PREDICTOR.md", in: place).contains("Result of the improvement"))
                let job = try #require(try json(try Self.text(of: "out/autodidact-job.json", in: place)) as? [String: Any])
                #expect(job["isTested"] as? Bool == false)

                let compared = try await Self.fields(["eval", "--model", id, "--compare", run, "--test", "new.csv"], in: place)
                let second = try #require(compared["compare"] as? [String: Any])
                #expect(compared["winner"] as? String == winner)
                #expect(second["winner"] == nil)
                for name in [id, run] { try await Self.checkProbabilities(of: name, in: place) }
                let exact = try await place.run("eval", "--model", "out", "--test", "new.csv", "--precision", "exact")
                #expect(exact.code == 0 && exact.errors.contains("did not win") && !exact.output.contains(winner), "\(exact)")
                try await Self.checkTravels(id, winner: winner, in: place)
            }
        }

        @Test("an encoder that reads letter case beats the model on words, and answers without the folder that it started from")
        func encoder() async throws {
            try await Workplace.with { place in
                let lower = String(repeating: "x", count: 24)
                for (name, numbers) in [("rows.csv", Array(100..<200)), ("new.csv", [210, 213, 211, 214])] {
                    let rows: [String] = numbers.map { (number: Int) -> String in
                        number % 7 < 3 ? "\(lower.uppercased()) \(number),red" : "\(lower) \(number),blue"
                    }
                    let content = "text,label\n" + rows.joined(separator: "\n")
                    try Data(content.utf8).write(to: place.folder.appendingPathComponent(name))
                }
                let fixture = Program.root.appendingPathComponent("Tests/ParityTests/Fixtures/encoders/roberta")
                let tiny = place.folder.appendingPathComponent("tiny")
                try FileManager.default.copyItem(at: fixture.resolvingSymlinksInPath(), to: tiny)
                let words = ["improve", "rows.csv", "--by", "encoder", "--embeddings", tiny.path, "--time", "1h", "--cores", "1"]
                let result = try await Self.fields(words, in: place)
                try FileManager.default.removeItem(at: tiny)
                let id = try #require(result["id"] as? String)
                let winner = try #require(result["winner"] as? String)
                try await Self.checkCommands(on: id, winner: winner, bluePrompt: lower + " 215", in: place)
                let card = try Self.text(of: "out/predictor/autodidact-predictor.json", in: place)
                #expect(card.contains("encoder tiny") && !card.contains("linear model on words"), "\(card)")
                try await Self.checkProbabilities(of: id, in: place)
                let rounded = try await place.run("eval", "--model", id, "--test", "new.csv", "--weights", "8bit-encoders")
                #expect(rounded.code == 0 && rounded.errors.contains("8-bit weights differ"), "\(rounded)")
                try await LocalServer.with([id, "--weights", "8bit-encoders"], in: place) { server in
                    #expect(server.program.errorsSoFar.contains("8-bit weights differ") && server.program.errorsSoFar.contains(winner))
                }
                for words in [["eval", "--model", id, "--test", "new.csv"], ["serve", id, "--port", "0"]] {
                    let refused = try await Program.run(words + ["--weights", "8bit"], in: place.folder)
                    #expect(refused.code == 2 && refused.errors.contains("no language model"), "\(refused)")
                    #expect(refused.errors.contains("8bit-encoders"), "\(refused)")
                }
                try await Self.checkTravels(id, winner: winner, in: place)
            }
        }

        @Test(
            "--weights 8bit-encoders is refused if no predictor answers",
            arguments: [
                ["apply", "seedling", "rows.csv", "--output", "out.csv"], ["eval", "--model", "seedling"],
                ["serve", "seedling", "--port", "0"], ["bench"], ["study", "rlg", "--task", "arithmetic"],
            ])
        func encodersWithoutPredictor(words: [String]) async throws {
            try await Workplace.with { place in
                try Self.writeRows(in: place)
                let refused = try await Program.run(words + ["--weights", "8bit-encoders"], in: place.folder)
                #expect(refused.code == 2 && refused.errors.contains("use --weights 8bit"), "\(refused)")
            }
        }

        @Test("offline and with an empty cache, improve says that it has no encoder, and the model on words answers")
        func withoutEncoder() async throws {
            try await Workplace.with { place in
                try Self.writeRows(in: place)
                let outcome = try await place.run("improve", "rows.csv", "--by", "encoder", "--time", "1h", "--cores", "1")
                #expect(outcome.code == 0, "\(outcome)")
                #expect(outcome.errors.contains("continuing without an encoder") && outcome.errors.contains("HF_HUB_OFFLINE"), "\(outcome)")
                try await Self.checkMeasures(["last"], winner: "linear model on words", in: place)
            }
        }

        /// Lists, shows, reports and exports the improvement, and lets it and its export answer.
        private static func checkCommands(on id: String, winner: String, bluePrompt: String = "lake 7", in place: Workplace) async throws {
            #expect(try await place.run("runs").output.split(separator: "\n").dropFirst().first?.hasPrefix(id) == true)
            #expect(try await place.run("runs", "verify", "last").code == 0)
            for words in [["runs", "show", "last"], ["report", "last"], ["export", "last", "--model", "out"]] {
                let printed = try await fields(words, in: place)
                #expect(printed["improvement"] as? String == id, "\(words)")
            }
            for name in ["last", "out"] {
                try await checkMeasures([name], winner: winner, in: place)
                let known = try await place.run("eval", "--model", name, "--test", "rows.csv")
                #expect(known.code == 0 && known.errors.contains("left out that a model was trained on"), "\(known)")
                _ = try await fields(["apply", name, "new.csv", "--output", name + ".jsonl"], in: place)
                let lines = try text(of: name + ".jsonl", in: place).split(separator: "\n")
                let responses = try lines.map { (try json(String($0)) as? [String: Any])?["response"] as? String }
                #expect(responses == ["red", "blue", "red", "blue"])
                try await LocalServer.with([name], in: place) { server in
                    let match = try #require(server.program.errorsSoFar.firstMatch(of: /serving '(.*)' at/))
                    let served = String(match.output.1)
                    let body = #"{"model": "\#(served)", "messages": [{"role": "user", "content": "\#(bluePrompt)"}]}"#
                    let answer = try await server.answer("/v1/chat/completions", body: body)
                    #expect(answer.contains(#""content":"blue""#), "\(answer)")
                }
            }
        }

        /// `eval` lists the probabilities that `apply` writes.
        private static func checkProbabilities(of name: String, in place: Workplace) async throws {
            let evaluation = ["eval", "--model", name, "--test", "new.csv", "--probabilities"]
            let refused = try await Program.run(evaluation, in: place.folder)
            #expect(refused.code != 0 && refused.errors.contains("--responses"), "\(refused)")
            let files = ["listed-\(name).jsonl", "applied-\(name).jsonl"]
            _ = try await fields(evaluation + ["--responses", files[0]], in: place)
            _ = try await fields(["apply", name, "new.csv", "--probabilities", "--output", files[1]], in: place)
            var found: [[Double]] = []
            for file in files {
                let lines = try text(of: file, in: place).split(separator: "\n")
                let red: [Double] = try lines.compactMap { (try json(String($0)) as? [String: Any])?["probability_red"] as? Double }
                #expect(red.count == 4)
                found.append(red.sorted())
            }
            for (listed, applied) in zip(found[0], found[1]) { #expect(abs(listed - applied) < 0.001) }
        }

        /// The archive and the export answer after the improvement is deleted.
        private static func checkTravels(_ id: String, winner: String, in place: Workplace) async throws {
            _ = try await fields(["runs", "archive", id, "copy.tar"], in: place)
            _ = try await fields(["runs", "delete", id], in: place)
            #expect(try await place.run("runs").output.hasPrefix("no runs yet"))
            #expect(try await place.run(through: "grep -rlF 'fire 42' .autodidact").code == 1)
            #expect(try await place.run(through: "tar -xf copy.tar").code == 0)
            try await checkMeasures(["last", "--store", id], winner: winner, in: place)
            try await checkMeasures(["out"], winner: winner, in: place)
        }

        private static func checkMeasures(_ model: [String], winner: String, in place: Workplace) async throws {
            let measured = try await fields(["eval", "--test", "new.csv", "--model"] + model, in: place)
            #expect(measured["winner"] as? String == winner)
            #expect(measured["n"] as? Int == 4)
            #expect(try value("greedy", in: measured) == 1)
        }

        private static func writeRows(in place: Workplace) throws {
            for (name, numbers) in [("rows.csv", 0..<100), ("new.csv", 100..<104)] {
                let rows: [String] = numbers.map { $0.isMultiple(of: 2) ? "fire \($0),red" : "lake \($0),blue" }
                let content = "text,label\n" + rows.joined(separator: "\n")
                try Data(content.utf8).write(to: place.folder.appendingPathComponent(name))
            }
        }

        /// Puts seedling into the workplace's hub cache, under the name of the default model.
        private static func cacheDefaultModel(in place: Workplace) throws {
            let commit = String(repeating: "a", count: 40)
            let cached = place.folder.appendingPathComponent(".cache/huggingface/hub/models--HuggingFaceTB--SmolLM2-135M-Instruct")
            for name in ["refs", "snapshots", ".no_exist/\(commit)"] {
                try FileManager.default.createDirectory(at: cached.appendingPathComponent(name), withIntermediateDirectories: true)
            }
            try FileManager.default.moveItem(at: try place.copiedModel(), to: cached.appendingPathComponent("snapshots/\(commit)"))
            try Data(commit.utf8).write(to: cached.appendingPathComponent("refs/main"))
            try Data().write(to: cached.appendingPathComponent(".no_exist/\(commit)/chat_template.jinja"))
        }

        /// The JSON of a command that must succeed.
        private static func fields(_ words: [String], in place: Workplace) async throws -> [String: Any] {
            let outcome = try await Program.run(words + ["--json"], in: place.folder)
            try #require(outcome.code == 0, "\(words) \(outcome)")
            return try #require(try json(outcome.output) as? [String: Any])
        }

        private static func value(_ key: String, in fields: [String: Any]) throws -> Double {
            try #require((fields[key] as? [String: Any])?["value"] as? Double)
        }

        private static func text(of file: String, in place: Workplace) throws -> String {
            try String(contentsOf: place.folder.appendingPathComponent(file), encoding: .utf8)
        }
    }
}
