import Autodidact
import Foundation
import Testing

@testable import RowFiles
@testable import TaskLibrary

@Suite("Files of rows, however they are brought")
struct RowFileTests {
    private static let rows = [
        #"{"prompt": "Zoë has 3 apples and buys 4; how many?", "answer": 7}"#, #"{"prompt": "What is 2+2?", "answer": 4}"#,
    ]

    private static func problems(_ bytes: [UInt8], fields: RowFields = RowFields()) throws -> [[String]] {
        let task = try JSONLTask(bytes, file: "rows", fields: fields, verifier: AnswerVerifier(.number))
        return task.problems.map { [$0.problem.prompt, $0.problem.reference] }
    }

    private static let expected = [["Zoë has 3 apples and buys 4; how many?", "7"], ["What is 2+2?", "4"]]

    static let texts: [(form: String, text: String)] = {
        let (one, two) = (rows[0], rows[1])
        let pretty = "[\n  {\n    \"prompt\": \"Zoë has 3 apples and buys 4; how many?\",\n    \"answer\": 7\n  },\n  \(two)\n]\n"
        let columns = #""prompt": ["Zoë has 3 apples and buys 4; how many?", "What is 2+2?"], "answer": [7, 4]"#
        let numbered = #""prompt":{"0":"Zoë has 3 apples and buys 4; how many?","1":"What is 2+2?"},"answer":{"0":7,"1":4}"#
        return [
            ("JSON lines", one + "\n" + two), ("with blank lines and white space", "\n \(one)\r\n\n\t\(two) \r\n"),
            ("objects one behind the other", one + two), ("an array without its brackets", "\(one),\n\(two),\n"),
            ("objects over several lines", one.replacing(", ", with: ",\n") + "\n" + two),
            ("an array", "[\(one), \(two)]"), ("an array a row a line", "[\(one),\n\(two)]"), ("a pretty array", pretty),
            ("a list under a name", "{\"data\": [\(one), \(two)]}"), ("a pretty list under a name", "{\n  \"train\": \(pretty)}\n"),
            (
                "a list beside other things",
                #"{"version": "1.0", "tags": ["a"], "sources": [{"url": "u"}], "examples": [\#(one), \#(two)]}"#
            ),
            (
                "what the hub's viewer sends",
                #"{"features": [{"name": "prompt"}], "rows": [{"row_idx": 0, "row": \#(one)}, {"row_idx": 1, "row": \#(two)}]}"#
            ),
            ("rows under names of their own", #"{"q1": \#(one), "q2": \#(two)}"#), ("lists by column", "{\(columns)}"),
            ("pandas' columns", "{\(numbered)}"),
            (
                "pandas' split",
                #"{"columns":["prompt","answer"],"index":[0,1],"data":[["Zoë has 3 apples and buys 4; how many?",7],["What is 2+2?",4]]}"#
            ),
            ("commas", "prompt,answer\n\"Zoë has 3 apples and buys 4; how many?\",7\n\"What is 2+2?\",4\n"),
            ("semicolons", "prompt;answer\r\n\"Zoë has 3 apples and buys 4; how many?\";7\r\n\"What is 2+2?\";4\r\n"),
            ("tabs", "prompt\tanswer\nZoë has 3 apples and buys 4; how many?\t7\nWhat is 2+2?\t4"),
            ("old line ends", "prompt;answer\r\"Zoë has 3 apples and buys 4; how many?\";7\rWhat is 2+2?;4\r"),
            ("texts by a formula", "prompt;answer\n\"Zoë has 3 apples and buys 4; how many?\";\"=\"\"7\"\"\"\nWhat is 2+2?;4\n"),
            ("a marked separator", "sep=;\nprompt;answer\n\"Zoë has 3 apples and buys 4; how many?\";7\nWhat is 2+2?;4\n"),
            ("pandas' index, capitals, empty lines", ",Answer,Prompt\n0,7,Zoë has 3 apples and buys 4; how many?\n,,\n1,4,What is 2+2?\n"),
            ("a point for each number", "prompt,answer,level\nZoë has 3 apples and buys 4; how many?,7.0,1.0\nWhat is 2+2?,4.0,\n"),
            (
                "a title above the names, and lines of spaces",
                "Sums of 2024,\n# Exported by Ann,\n,\nprompt,answer\nZoë has 3 apples and buys 4; how many?,7\n  \nWhat is 2+2?,4\n"
            ),
            (
                "a table of Markdown",
                "| prompt | answer |\n|:---|---:|\n| Zoë has 3 apples and buys 4; how many? | 7 |\n| What is 2+2? | 4 |\n"
            ),
            ("a fence of Markdown around lines", "```jsonl\n\(one)\n\(two)\n```\n"),
            (
                "a fence of Markdown around a table",
                "```csv\nprompt,answer\nZoë has 3 apples and buys 4; how many?,7\nWhat is 2+2?,4\n```"
            ),
            ("comments above the rows", "// 2 sums\n# by Ann\n\(one)\n\(two)\n"),
            ("commas behind the last value", "[\n  \(one.replacing("}", with: ",}")),\n  \(two),\n]\n"),
            (
                "dictionaries of Python",
                "{'prompt': \"Zoë has 3 apples and buys 4; how many?\", 'answer': 7, 'tags': ['a', None]}\n"
                    + "{'prompt': 'What is 2+2?', 'answer': 4}\n"
            ),
            (
                "messages in parts",
                #"{"messages": [{"role": "user", "content": [{"type": "text", "text": "Zoë has 3 apples and buys 4; how many?"}]}], "#
                    + "\"answer\": 7}\n\(two)"
            ),
        ]
    }()

    @Test("are read by what they hold", arguments: texts.indices)
    func forms(index: Int) throws {
        let (form, text) = Self.texts[index]
        #expect(try Self.problems(Array(text.utf8)) == Self.expected, "\(form)")
        #expect(try Self.problems([0xEF, 0xBB, 0xBF] + text.utf8) == Self.expected, "\(form), with a byte order mark")
    }

    @Test("are read in UTF-16 and in Windows-1252, with a mark and without", arguments: [0, 6, 15, 16])
    func encodings(index: Int) throws {
        let text = Self.texts[index].text
        let low = text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] },
            high = text.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
        for bytes in [low, [0xFF, 0xFE] + low, high, [0xFE, 0xFF] + high, text.unicodeScalars.map { UInt8($0.value) }] {
            #expect(try Self.problems(bytes) == Self.expected)
        }
    }

    @Test("a row's place is its line, or its number where lines tell nothing")
    func places() throws {
        func message(_ text: String) throws -> String {
            let (_, faults) = try JSONLTask.examine(RowFile(Array(text.utf8), named: "my.json"), verifier: AnswerVerifier(.number))
            return try #require(faults.map { "\($0)" }.first)
        }
        let (good, bad) = (Self.rows[0], #"{"prompt": "p"}"#)
        #expect(try message("\(good)\n\n\(bad)").hasPrefix("my.json:3: field 'answer' is missing"))
        #expect(try message("[\n  \(good),\n  \(bad)\n]").hasPrefix("my.json:3: "))
        #expect(try message("[\(good), \(bad)]").hasPrefix("my.json, row 2: "))
        #expect(try message("prompt,answer\n\"a\nb\",1\nc,\n").hasPrefix("my.json:4: field 'answer' is missing"))
        #expect(try message("[\n{\n  \"prompt\": \"p\",\n  \"answer\" 4\n}\n]").hasPrefix("my.json:4: column 12 is not JSON: found '4'"))
        #expect(try message("[\(good), \(good.replacing("7", with: "8"))]").contains("the prompt is that of row 1, with another answer"))
        #expect(try message("prompt,answer\na, b,1\n").hasPrefix("my.json:2: the record has 3 cells, and the first line names 2"))
    }

    @Test("numbers keep their digits in every form")
    func digits() throws {
        for number in ["12157665459056928801", "0.14285714285714", "0.1000000000000000000000001"] {
            for text in [
                #"{"prompt": "p", "answer": \#(number)}"#, #"[{"prompt": "p", "answer": \#(number)}]"#,
                #"{"prompt": ["p"], "answer": [\#(number)]}"#,
                "prompt,answer\np,\(number)\n",
            ] {
                #expect(try Self.problems(Array(text.utf8)) == [["p", number]], "\(text)")
            }
        }
    }

    @Test("rows that are repeated to the letter count once, and no limit counts them")
    func repetitions() throws {
        let file = try RowFile(Array(String(repeating: Self.rows.joined(separator: "\n") + "\n", count: 3).utf8), named: "f")
        #expect(file.rows.map(\.number) == [1, 2] && file.repetitions.map(\.line) == [3, 4, 5, 6])
        #expect(file.repetitions.map(\.earlier) == [1, 2, 1, 2])
    }

    static let refusals: [(text: String, words: [String])] = [
        ("", ["f: has no rows"]), ("[]", ["has no rows"]), ("prompt,answer\n", ["has no rows"]),
        ("[\n{\"prompt\": \"p\", \"answer\": 1},\n{\"prompt\": \"q\", \"answ", ["f:3: column 22", "'\"' at the end of text"]),
        ("[{\"prompt\": \"p\"} {\"prompt\": \"q\"}]", ["f:1: column 18", "',' or ']'"]),
        (#"{"train": [{"question": "a"}], "test": [{"question": "b"}]}"#, ["f: has several lists of rows: 'train', 'test'", "json.load"]),
        ("What is 2+2?", ["f:1: the first line ('What is 2+2?') names no column of texts"]),
        ("category\nbilling\n", ["f:1: the first line ('category') names no column of texts"]),
        ("2+2=,4\n3+3=,6", ["f:1: the first line must name the columns", "(echo prompt,answer; cat f)"]),
        ("prompt,answer,answer\na,1,2", ["names column 'answer' twice"]),
        ("prompt,answer\n\"a,1\nb,2\n", ["f:2: the cell begins with a quote that is never closed"]),
        ("ab\u{0}c", ["f: is a binary file"]), ("<!DOCTYPE html><p>prompt", ["is a web page", "resolve"]),
        ("version https://git-lfs.github.com/spec/v1\noid", ["a pointer of Git LFS", "download the file itself"]),
    ]

    @Test("what is none of these is told once, with what to do", arguments: refusals.indices)
    func refused(index: Int) throws {
        let (text, words) = Self.refusals[index]
        let error = #expect(throws: TaskFileError.self) { try JSONLTask(Array(text.utf8), file: "f", verifier: AnswerVerifier(.exact)) }
        for word in words { #expect(error.map { "\($0)" }?.contains(word) == true, "\(String(describing: error))") }
    }

    @Test("a text in a code page is read as it was written, and one damaged line is only that")
    func codes() throws {
        func bytes(_ text: String, _ encoding: String.Encoding) throws -> [UInt8] { Array(try #require(text.data(using: encoding))) }
        for (text, encoding) in [
            ("Сколько будет два плюс два?", String.Encoding.windowsCP1251), ("Każdy wie, że to było dawno", .windowsCP1250),
            ("Déjà vu à Besançon, « Ça va ? »: naïve señor – “straße” 5 €, x²y, l’été créée", .windowsCP1252),
        ] {
            let table = "prompt;answer\n\(text);4\n"
            #expect(try Self.problems(try bytes(table, encoding)) == Self.problems(Array(table.utf8)), "\(text)")
        }

        let lines = Array("{\"prompt\": \"é ü ñ\", \"answer\": 1}\n{\"prompt\": \"".utf8) + [0xE9] + Array("\", \"answer\": 2}".utf8)
        let (task, faults) = try JSONLTask.examine(RowFile(lines, named: "f"), verifier: AnswerVerifier(.number))
        #expect(task.problems.map(\.line) == [1] && faults.map(\.fault) == [.notUTF8(byte: 13)])
    }

    @Test("fields that were named tell a table and its names")
    func named() throws {
        let fields = RowFields(prompt: "Frage", answer: "Antwort")
        for text in ["Frage;Antwort\nWas ist 2+2?;4\n", #"{"Fragen": [{"Frage": "Was ist 2+2?", "Antwort": 4}]}"#] {
            #expect(try Self.problems(Array(text.utf8), fields: fields) == [["Was ist 2+2?", "4"]])
        }
        let unnamed = #expect(throws: TaskFileError.self) { try Self.problems(Array("Frage;Antwort\nWas ist 2+2?;4\n".utf8)) }
        #expect(unnamed.map { "\($0)" }?.contains("'prompt' is missing; the row has Antwort, Frage") == true)
    }

    @Test("numbers between semicolons have a comma where others have a point")
    func decimalCommas() throws {
        #expect(
            try Self.problems(Array("prompt;answer\na;3,5\nb;1,234\nc;1.234,5\nd;-2\n".utf8)).map { $0[1] } == [
                "3.5", "1.234", "1234.5", "-2",
            ])
        #expect(try Self.problems(Array("prompt,answer\na,\"1,234\"\n".utf8)).map { $0[1] } == ["1234"])
    }

    @Test("a point sets groups of digits apart where another number has a decimal comma")
    func groupedDigits() throws {
        for text in ["prompt;answer\na;12,5\nb;12.000\nc;1.250,50\n", "prompt,answer\na,\"12,5\"\nb,12.000\nc,\"1.250,50\"\n"] {
            #expect(try Self.problems(Array(text.utf8)).map { $0[1] } == ["12.5", "12000", "1250.5"], "\(text)")
        }
        for text in ["prompt;answer\na;0.5\nb;12.125\n", "prompt,answer\na,7\nb,12.125\n"] {
            #expect(try Self.problems(Array(text.utf8)).map { $0[1] }.last == "12.125", "\(text)")
        }
        #expect(try Self.problems(Array("prompt;answer\na;12 000\nb;3,5\n".utf8)).map { $0[1] } == ["12000", "3.5"])
        let unclear = #expect(throws: TaskFileError.self) { try Self.problems(Array("prompt;answer\na;7\nb;12.000\n".utf8)) }
        #expect(
            unclear.map { "\($0)" }?.hasPrefix("rows: field 'answer' holds '12.000', which may be 12000 or 12, and no other cell shows")
                == true)
    }

    @Test("what stands around a table of Markdown or of a database is no row")
    func remarks() throws {
        let tables = [
            "Some sums:\n\n| prompt | answer |\n| --- | ---: |\n| 1+1 | 2 |\n| 2+2 | 4 |\n\nThat is all.\n",
            " prompt | answer \n--------+--------\n 1+1    |      2\n 2+2    |      4\n(2 rows)\n\n",
            "+--------+--------+\n| prompt | answer |\n+--------+--------+\n| 1+1    |      2 |\n| 2+2    |      4 |\n+--------+--------+\n"
                + "2 rows in set (0.00 sec)\n",
        ]
        for text in tables { #expect(try Self.problems(Array(text.utf8)) == [["1+1", "2"], ["2+2", "4"]], "\(text)") }
    }

    @Test("texts of a single column may hold what separates others")
    func column() throws {
        let text = "prompt\nTom, who is 3; why?\n\"Ann\nhas 4.\"\n"
        #expect(try PromptFile(Array(text.utf8), file: "f", rule: .number).rows.map(\.prompt) == ["Tom, who is 3; why?", "Ann\nhas 4."])
    }

    @Test("a cell may hold quotes, separators and line breaks")
    func cells() throws {
        let text = "prompt,answer\n\"Say \"\"hi, there\"\"\nand go.\",1\nA 5\" pipe,2\n\"Yes\" or no?,3\n"
        #expect(try Self.problems(Array(text.utf8)).map { $0[0] } == ["Say \"hi, there\"\nand go.", "A 5\" pipe", "\"Yes\" or no?"])
        let tabs = "prompt\tanswer\n\"Tis the season\t1\n\"b\" is\t2\n"
        #expect(try Self.problems(Array(tabs.utf8)).map { $0[0] } == ["\"Tis the season", "\"b\" is"])
    }
}
