import Foundation
import RowFiles
import Testing

@testable import Documents

@Suite("Folders as tables")
struct FolderTests {
    private func table(_ files: [String: String], namesFiles: Bool = false) throws -> DocumentTable? {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        for (name, text) in files {
            let file = folder.appendingPathComponent(name)
            try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: file)
        }
        let table = Result { try DocumentTable(folder: folder.path, namesFiles: namesFiles) }
        try FileManager.default.removeItem(at: folder)
        return try table.get()
    }

    private func lines(_ count: Int = 12, _ line: (Int) -> String) -> String { (0..<count).map { line($0) + "\n" }.joined() }

    @Test("a folder for each label gives a row for each file")
    func labels() throws {
        let files = [
            "a/1.txt": "one\r\n\r\nmore\r\n", "a/2.txt": "two", "b/1": "three", "b/2": "four", "README": "x", "b/.hidden": "x",
            "urls.txt": "x",
        ]
        let table = try #require(try table(files))
        #expect(try table.rows == [#"label=a text=one\n\nmore"#, "label=a text=two", "label=b text=three", "label=b text=four"])
        #expect(table.notes.last?.hasSuffix("1 file left out: 'urls.txt'") == true)
    }

    @Test("folders for splits may hold the folders for labels")
    func splits() throws {
        let names = ["test/neg/1", "test/pos/1", "train/neg/1", "train/pos/1", "train/unsup/1", "train/unsup/2"]
        let rows = try table(Dictionary(uniqueKeysWithValues: names.map { ("all/\($0).txt", $0) }))?.rows
        #expect(rows?.first == "label=neg split=test text=test/neg/1" && rows?.last == "label=null split=train text=train/unsup/2")
    }

    @Test("folders with the names of columns and the same files are parallel")
    func parallelFolders() throws {
        let rows = try table(["articles/1.txt": "a", "articles/2.txt": "b", "summaries/1.txt": "c", "summaries/2.txt": "d"])?.rows
        #expect(rows == ["articles=a summaries=c", "articles=b summaries=d"])
    }

    @Test("parallel files are known by their names, their labels or the lengths of their lines")
    func parallel() throws {
        let numbered = try table(["dev.src": lines { "s\($0)" }, "dev.ref0": lines { "a\($0)" }, "dev.ref1": lines { "b\($0)" }])
        #expect(try numbered?.rows.first == "input=s0 references=[a0,b0]")
        let atis = try table([
            "train/seq.in": lines { "s\($0)" }, "train/kind": lines { "k\($0 % 2)" }, "test/seq.in": "t", "test/kind": "k1",
        ])
        #expect(try atis?.rows.last == "kind=k1 seq_in=t split=test")
        let (english, german) = (lines { String(repeating: "e", count: $0 + 1) }, lines { String(repeating: "dd", count: $0 + 1) })
        #expect(try table(["train.en.txt": english, "train.de.txt": german])?.rows.first == "de=dd en=e split=train")
        let error = #expect(throws: TaskFileError.self) { try table(["news.en": english + "more\n", "news.de": german]) }
        #expect(error.map { "\($0)" }?.contains("news.en: has 13 lines, and news.de has 12") == true)
    }

    @Test("long files of equal length are parallel even if their lines are only loosely alike")
    func looselyParallel() throws {
        let first = lines(600) { String(repeating: "a", count: $0 % 7 + 1) + "\(1_000 + $0)" }
        let second = lines(600) { String(repeating: "b", count: $0 % 7 + 2 * ($0 % 11) + 1) + "\(1_000 + $0)" }
        #expect(try table(["all.aa": first, "all.bb": second])?.rows.first == "aa=a1000 bb=b1000")
    }

    @Test("many documents give their rows together, whether each has one or several")
    func documents() throws {
        func pair(_ room: Int) -> String { "<pair><question>Where is room \(room)?</question><answer>up</answer></pair>" }
        let files = (10..<22).map { room -> (String, String) in
            let second: String = room % 2 == 0 ? "" : pair(100 + room)
            return ("\(room).xml", "<all>\(pair(room))\(second)</all>")
        }
        let rows = try table(Dictionary(uniqueKeysWithValues: files))?.rows
        #expect(rows?.count == 18 && rows?.first == "answer=up question=Where is room 10?")
        let single = (10..<22).map { ("\($0).json", #"{"text": "t\#($0)", "label": "a"}"#) }
        #expect(try table(Dictionary(uniqueKeysWithValues: single))?.rows.last == "label=a text=t21")
        let sorted = Dictionary(uniqueKeysWithValues: (10..<22).map { ("k\($0 % 2)/\($0).json", #"{"text": "t\#($0)"}"#) })
        #expect(try table(sorted, namesFiles: true)?.rows.last == "file=k1/21.json:1 label=k1 text=t21")
    }

    @Test("archives and other files beside parallel ones are left out with a note")
    func strays() throws {
        let table = try table([
            "all.src": lines { "s\($0)" }, "all.tgt": lines { "t\($0)" }, "stop.txt": lines(7) { "w\($0)" }, "words.tar.xz": "\0\0\0",
        ])
        #expect(try table?.rows.first == "input=s0 target=t0")
        #expect(table?.notes.last?.hasSuffix("2 files left out: 'stop.txt', 'words.tar.xz'") == true)
    }

    @Test("files of unrelated lines are a label each, even if they are equally long")
    func fileForEachLabel() throws {
        let rows = try table(["all.pos": lines { "good \($0 % 2 == 0 ? "and fine" : "")\($0)" }, "all.neg": lines { "bad \($0)" }])?.rows
        #expect(rows?.count == 24 && rows?.first == "label=neg text=bad 0")
    }

    @Test("the folders of Dialogflow and Rasa give their intents")
    func chatbots() throws {
        let expected = ["intent=go spans=[{end:6,label:city,start:3,text:Ulm}] text=to Ulm"]
        let says = #"[{"id": "1", "data": [{"text": "to "}, {"text": "Ulm", "alias": "city", "meta": "@city"}], "isTemplate": false}]"#
        #expect(try table(["agent.json": "{}", "intents/go.json": "{}", "intents/go_usersays_en.json": says])?.rows == expected)
        let phrases = #"{"trainingPhrases": [{"parts": [{"text": "to "}, {"text": "Ulm", "parameterId": "city"}], "repeatCount": 1}]}"#
        #expect(try table(["intents/go/trainingPhrases/en.json": phrases])?.rows == expected)
        let nlu = "nlu:\n- intent: go\n  examples: |\n    - to [Ulm](city)\n"
        #expect(try table(["config.yml": "language: en", "data/nlu.yml": nlu])?.rows == expected)
    }

    @Test(
        "other folders are no table",
        arguments: [["1.txt", "2.txt", "3.txt"], ["all.csv", "stop.txt", "names.txt"], ["a/1.wav", "a/2.wav", "b/1.wav", "b/2.wav"]])
    func others(names: [String]) throws {
        #expect(try table(Dictionary(uniqueKeysWithValues: names.map { ($0, lines { "line \($0)" }) })) == nil)
    }
}
