import Autodidact
import Foundation
import Texts

@testable import RowFiles

/// Tables in binary formats; other libraries wrote the corpus.
let tableTargets = [
    FuzzTarget(
        "parquet", words: ["PAR1", "element", "list", "key_value", "\u{15}\u{0}\u{15}", "\u{4}\u{0}\u{0}\u{0}"],
        places: ["Parquet file"],
        corpus: {
            try [
                "types.older", "types.newer", "nested.newer", "old-lists", "texts.snappy", "texts.gzip", "texts.lz4", "texts.zstd",
                "encodings.newer", "hub", "polars", "duckdb", "named-labels",
            ].map { try fixture("\($0).parquet", as: "table.parquet") }
        },
        run: { input in
            _ = DeclaredLabels(inFile: input.bytes)
            let rows = try ParquetTable.rows(of: input.bytes, atMost: 1 << 18)
            try require(rows.reduce(0) { $0 + $1.count } <= 1 << 18, "there are more bytes than were asked for")
            for row in rows.prefix(10) {
                guard let text = String(validating: row, as: UTF8.self) else { throw Violation("a row is not UTF-8") }
                do { _ = try JSONNode.read(text) } catch { throw Violation("a row is no JSON: \(error)") }
            }
        }),
    FuzzTarget(
        "gzip", places: ["is compressed by gzip"], corpus: { [try fixture("lines.jsonl.gz", as: "lines.gz")] },
        run: { input in
            let content = try Gzip.content(of: input.bytes, atMost: 1 << 18)
            try require(content.count <= 1 << 18, "there are more bytes than were asked for")
        }),
]

private func fixture(_ name: String, as file: String) throws -> FuzzInput {
    let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
    return FuzzInput(file, try Data(contentsOf: tests.appendingPathComponent("TaskLibraryTests/Tables/Fixtures/\(name)")))
}
