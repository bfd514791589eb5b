import Autodidact
import Documents
import Foundation
import TestSupport

@testable import TaskLibrary

/// Files of rows in all their forms.
let rowFileTargets = [
    FuzzTarget(
        "row-file",
        words: [
            "\"data\"", "\"columns\"", "\"rows\"", "\"row_idx\"", "\"row\"", "\"prompt\"", "\"0\"", "NaN", "-Infinity", "null", "sep=;",
            "\"\"",
            "\r\n", "\r", "\t", ";", "|", "\u{FEFF}", "PK\u{3}\u{4}", "xl/workbook", "é", "1.0", "['x' 'y']",
        ],
        places: ["rows."],
        corpus: {
            let rows = (1...4).map { #"{"prompt": "Wie viel ist \#($0) + 17, bitte — für Zoë?", "answer": \#($0).0, "level": null}"# }
            let list = "[" + rows.joined(separator: ",\n  ") + "]"
            let cells = (1...4).map { #""Wie viel ist \#($0) + 17,\#n""bitte""?";\#($0),5;\#($0).0"# }
            let table = "\u{FEFF}prompt;answer;level\r\n" + cells.joined(separator: "\r\n")
            let columns = #"{"columns": ["prompt", "answer"], "data": [["a", 1], ["b", 2]]}"#
            let texts = [
                ("json", list), ("json", #"{"meta": {"a": [1]}, "data": \#(list)}"#),
                ("json", #"{"prompt": {"0": "a", "1": "b"}, "answer": {"0": 1, "1": 2}}"#),
                ("json", columns), ("json", #"{"rows": [{"row_idx": 0, "row": \#(rows[0])}, {"row_idx": 1, "row": \#(rows[1])}]}"#),
                ("csv", table),
                ("conll", "-DOCSTART- O\n\nin O\nUlm B-LOC\n\n# 2\nBad B-LOC\nTölz I-LOC\n"),
                ("xml", #"<?xml version="1.0"?><all><row id="1"><prompt>a &amp; b</prompt><answer>1</answer></row></all>"#),
                ("tsv", table.replacing(";", with: "\t")), ("csv", "prompt\na\nb"), ("jsonl", rows.joined(separator: "\n")),
            ]
            let wide = Array(table.utf16).flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
            let western = Array(rows.joined(separator: "\n").data(using: .windowsCP1252) ?? Data())
            return texts.map { FuzzInput("rows.\($0.0)", $0.1.utf8) } + [FuzzInput("rows.txt", wide), FuzzInput("rows.jsonl", western)]
        },
        run: { input in
            let name = input.files[0].name
            let file = try RowFile(input.bytes, named: name)
            try require(!file.rows.isEmpty || !file.faults.isEmpty, "a file without a row is accepted")
            try require(zip(file.rows, file.rows.dropFirst()).allSatisfy { $0.number < $1.number }, "rows stand in no order")
            // Each row is a JSON object of its own, or a fault of its own.
            let (task, faults) = try JSONLTask.examine(file, verifier: AnswerVerifier(.exact))
            let read = task.problems.count + task.repetitions.count + faults.count
            try require(read == file.rows.count + file.repetitions.count + file.faults.count, "a row is neither read nor refused")
            for fault in faults.prefix(20) {
                try require(Refusal.fault(of: fault, places: ["rows."]) == nil, "the fault of a row is told badly: \(fault)")
            }
        }),
    FuzzTarget(
        "document",
        words: [
            "&a ", "*a", "<<: ", "? ", "\n---\n", "\n- ", "|\n", "<!DOCTYPE", "<![CDATA[", "&#x", "\"train\"", "\"data\"", "__label__",
            "](", "\u{10FFFD}",
        ],
        places: ["rows."],
        corpus: {
            let question = #"{"question": "How many are there?", "answers": [{"text": "3"}]}"#
            let choice = #"{"result": [{"from_name": "topic", "type": "choices", "value": {"choices": ["a"]}}]}"#
            let texts = [
                ("json", #"{"data": [{"title": "a", "paragraphs": [{"context": "It has 3.", "qas": [\#(question), \#(question)]}]}]}"#),
                ("json", #"{"train": [["to Ulm now", "go"]], "test": [["stop it", "stop"]]}"#),
                ("json", #"[{"id": 1, "data": {"text": "a"}, "annotations": [\#(choice)]}]"#),
                ("yaml", "- &a {text: a, label: x}\n- <<: *a\n  text: b\n"),
                ("yaml", "nlu:\n- intent: go\n  examples: |\n    - to [Ulm](city)\n    - on\n"),
                ("xml", #"<all><s id="1">in <e type="LOC">Ulm</e></s><s>a &amp; b</s></all>"#),
                ("txt", "__label__a one, two\n__label__b three\n"),
            ]
            return texts.map { FuzzInput("rows.\($0.0)", $0.1.utf8) }
        },
        run: { input in
            let name = input.files[0].name
            let options = DocumentTable.Options(named: [], namesAll: false, usualNames: []) { _ in false }
            guard let table = try DocumentTable(input.bytes, named: name, options: options) else { return }
            let file = try RowFile(table.bytes, named: name)
            try require(zip(file.rows, file.rows.dropFirst()).allSatisfy { $0.number < $1.number }, "rows stand in no order")
        }),
    // The sheet is mutated before it is packed, since the archive's checksum would refuse nearly every mutation.
    FuzzTarget(
        "workbook-sheet", words: ["<row>", "</c>", #" t="s""#, #" s="1""#, #" r="XFD9""#, "&#x", "_xD83D_", "<![CDATA[", "1e308", "<f/>"],
        places: ["rows."],
        corpus: {
            let cells = (2...4).map { #"<row r="\#($0)"><c r="A\#($0)" t="s"><v>0</v></c><c s="\#($0 - 2)"><v>4383\#($0).5</v></c></row>"# }
            return [FuzzInput("rows.xlsx", (WorkbookWriter.row("prompt", "answer") + cells.joined()).utf8)]
        },
        run: { input in
            let bytes = WorkbookWriter(sheets: [("A", String(decoding: input.bytes, as: UTF8.self))], strings: ["<t>a &amp; b</t>"]).bytes
            let file = try RowFile(bytes, named: input.files[0].name)
            try require(zip(file.rows, file.rows.dropFirst()).allSatisfy { $0.number < $1.number }, "rows stand in no order")
        }),
]
