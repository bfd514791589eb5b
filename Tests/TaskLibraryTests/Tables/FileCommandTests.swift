import Autodidact
import Foundation
import Testing

@testable import RowFiles
@testable import TaskLibrary

/// Programs that commands of messages call.
private enum Tool {
    /// Whether a shell finds a program, with what it needs for its work.
    static func works(_ command: String) -> Bool {
        (try? run(command + " > /dev/null 2>&1", in: FileManager.default.temporaryDirectory)) == 0
    }

    @discardableResult
    static func run(_ command: String, in folder: URL) throws -> Int32 {
        let shell = Process()
        shell.executableURL = URL(fileURLWithPath: "/bin/sh")
        shell.arguments = ["-c", command]
        shell.currentDirectoryURL = folder
        try shell.run()
        shell.waitUntilExit()
        return shell.terminationStatus
    }
}

@Suite("Commands that messages on files name")
struct FileCommandTests {
    private static let rows = [
        ["What is 3^40?", "12157665459056928801"], ["What is 1/7 to 14 decimals?", "0.14285714285714"], ["Zoë's 2nd: 4?", "4"],
    ]
    private static let lines = rows.map { #"{"prompt": "\#($0[0])", "answer": \#($0[1])}"# }.joined(separator: "\n") + "\n"

    /// Writes a file, by a command where one is given, runs the command that the message on it names, and reads what that has written.
    private func problems(
        _ name: String, _ content: [UInt8], made command: String? = nil, verifier: (any RowVerifier)? = AnswerVerifier(.number),
        changed: (String) -> String = { $0 }
    ) throws -> [[String]] {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("rows-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try Data(content).write(to: folder.appendingPathComponent(command == nil ? name : "source"))
        if let command { try #require(try Tool.run(command, in: folder) == 0) }
        let bytes = [UInt8](try Data(contentsOf: folder.appendingPathComponent(name)))
        let before = try FileManager.default.contentsOfDirectory(atPath: folder.path)
        let error = try #require(throws: TaskFileError.self) { try JSONLTask(bytes, file: name, verifier: verifier) }
        let message = "\(error)"
        #expect(message.utf8.count < 2_000 && !message.contains("\n"))
        let advised = try #require(message.firstMatch(of: /(python3|iconv|\(echo|bzip2|xz|zstd|tar -xf|gzip) .*$/), "\(message)").output.0
        #expect(try Tool.run(changed(String(advised)), in: folder) == 0, "\(advised)")
        let written = try FileManager.default.contentsOfDirectory(atPath: folder.path).filter { !before.contains($0) }
        #expect(written.count == 1, "\(written)")
        let read = [UInt8](try Data(contentsOf: folder.appendingPathComponent(try #require(written.first))))
        return try JSONLTask(read, file: "new", verifier: verifier).problems.map { [$0.problem.prompt, $0.problem.reference] }
    }

    @Test("another code is written as UTF-8", .enabled(if: Tool.works("iconv --version")))
    func encoding() throws {
        // 'りんごが二十個あります。' in EUC-JP.
        let apples: [UInt8] = [
            0xA4, 0xEA, 0xA4, 0xF3, 0xA4, 0xB4, 0xA4, 0xAC, 0xC6, 0xF3, 0xBD, 0xBD, 0xB8, 0xC4, 0xA4, 0xA2, 0xA4, 0xEA, 0xA4, 0xDE, 0xA4,
            0xB9, 0xA1, 0xA3,
        ]
        #expect(
            try problems("it's.csv", Array("prompt,answer\n".utf8) + apples + Array(",20\n".utf8)) == [["りんごが二十個あります。", "20"]])
        let damaged = Array(#"{"prompt": "é ü "#.utf8) + [0xE9] + Array(#"p", "answer": 4}"#.utf8)
        #expect(try problems("a.jsonl", damaged) == [["é ü p", "4"]])
    }

    @Test("columns get their names")
    func header() throws {
        #expect(try problems("sums.csv", Array("2+2=,4\n3+3=,6\n".utf8)) == [["2+2=", "4"], ["3+3=", "6"]])
        #expect(try problems("sums", Array("2+2=;4;x\n3+3=;6;y\n".utf8)) == [["2+2=", "4"], ["3+3=", "6"]])
    }

    @Test("one of several lists is taken out, its numbers as they are", .enabled(if: Tool.works("python3 --version")))
    func lists() throws {
        let list = "[" + Self.lines.split(separator: "\n").joined(separator: ",") + "]"
        let text = #"{"train": \#(list), "test": [{"prompt": "q", "answer": 1}]}"#
        #expect(try problems("all.json", Array(text.utf8)) == Self.rows)
    }

    @Test("numbers that may have decimals lose their point, or get a comma", .enabled(if: Tool.works("python3 --version")))
    func points() throws {
        let table = Array("prompt;answer\nIs 1.250 more?;1.250\n2;7\n".utf8)
        #expect(try problems("a.csv", table) == [["Is 1.250 more?", "1250"], ["2", "7"]])
        #expect(try problems("a.csv", table) { $0.replacing(" '' ", with: " ',' ") } == [["Is 1.250 more?", "1.25"], ["2", "7"]])
    }

    @Test("YAML becomes JSON, its values as they are written", .enabled(if: Tool.works("python3 -c 'import yaml'")))
    func yaml() throws {
        let rows = Self.rows.map { "- prompt: \"\($0[0])\"\n  answer: \($0[1])\n" }.joined()
        #expect(try problems("rows.yaml", Array("# Sums\n---\n\(rows)".utf8)) == Self.rows)
        #expect(try problems("rows.yml", Array("problems:\n\(rows)".utf8)) == Self.rows)
    }

    @Test("places become letters", .enabled(if: Tool.works("python3 --version")))
    func letters() throws {
        let rows = (1...2).map { #"{"prompt": "p\#($0)", "choices": ["x", "y", "z", 0.10], "answer": "\#($0)"}"# }
        for text in [rows.joined(separator: "\n"), "[" + rows.joined(separator: ",") + "]"] {
            #expect(try problems("a.jsonl", Array(text.utf8), verifier: nil).map { $0[1] } == ["B", "C"])
        }
        let table = "question;A;B;C;answer\np;x;y;z;1\nq;x;y;z;2\n"
        #expect(try problems("a.csv", Array(table.utf8), verifier: nil).map { $0[1] } == ["B", "C"])
    }

    @Test("an archive is unpacked", .enabled(if: Tool.works("python3 --version")))
    func archives() throws {
        let zip = #"python3 -m zipfile -c "my rows.zip" source && mv source "$(mktemp -d)""#
        #expect(try problems("my rows.zip", Array(Self.lines.utf8), made: zip) == Self.rows)
    }

    @Test(
        "what other programs have compressed is unpacked",
        arguments: [("bzip2", "bz2"), ("xz", "xz"), ("zstd", "zst")].filter { Tool.works("\($0.0) --version") })
    func compressed(tool: String, ending: String) throws {
        let make = "\(tool) -c < source > rows.jsonl.\(ending)"
        #expect(try problems("rows.jsonl.\(ending)", Array(Self.lines.utf8), made: make) == Self.rows)
    }

    @Test("an archive of tar is unpacked", .enabled(if: Tool.works("tar --version")))
    func tar() throws {
        let make = #"tar -cf rows.tar source && mv source "$(mktemp -d)""#
        #expect(try problems("rows.tar", Array(Self.lines.utf8), made: make) == Self.rows)
    }

    @Test("a file of Arrow is written as Parquet", .enabled(if: Tool.works("python3 -c 'import pyarrow'")))
    func arrow() throws {
        let make = """
            python3 -c 'import json, pyarrow as a; t = a.Table.from_pylist([json.loads(l) for l in open("source")][2:])
            with a.OSFile("rows.arrow", "wb") as f, a.ipc.new_stream(f, t.schema) as w: w.write_table(t)'
            """
        #expect(try problems("rows.arrow", Array(Self.lines.utf8), made: make) == [Self.rows[2]])
    }
}
