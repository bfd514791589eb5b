import Autodidact
import Composition
import Foundation
import NumberSystems
import Randomness
import RowFiles
import RunStore
import Texts

/// The predictions of a model of numbers for the rows of a table: the arguments of `autodidact apply DIR FILE`.
///
/// ```swift
/// let summary = try PredictRequest(model: "classifier", file: "new.csv", output: "labelled.csv").run()
/// print(summary.columns)
/// ```
public struct PredictRequest: Sendable, Hashable, Codable {
    /// The model's folder.
    public var model: String
    /// The path of the table.
    public var file: String
    /// A new file that ends in `.csv`, `.tsv` or `.jsonl`.
    public var output: String
    /// The root of the draws of a model that samples; they also depend on the table, so that no row is always lucky.
    public var seed: UInt64 = 1

    /// The result of `apply` for a model of numeric data.
    public struct Summary: Sendable, Hashable, Encodable {
        /// The number of rows.
        public let rows: Int
        /// The path of the written file.
        public let output: String
        /// The names of the added columns.
        public let columns: [String]
    }

    /// A request.
    public init(model: String, file: String, output: String) { (self.model, self.file, self.output) = (model, file, output) }

    /// Writes each row as it was, with the model's columns; one whose name the table has already gets the prefix `predicted_`.
    ///
    /// - Throws: `NumberError`, `BadInput` or `TaskFileError` before anything is written; `DiskError`.
    public func run() throws -> Summary {
        let url = try OutputPath.newFile(output, for: "--output"), ending = url.pathExtension.lowercased()
        guard ["csv", "tsv", "jsonl"].contains(ending) else {
            throw NumberError("--output: '\(output.shown)' must end in .csv, .tsv or .jsonl")
        }
        let model = try Numbers.model(in: model), table = try NumberTable(path: file)
        let predicted = try model.predictions(for: table, seed: SeedTree(root: seed)(named: table.digest))
        var taken = Set((table.header + table.columns).map { $0.lowercased() })
        let names = predicted.map { column in
            var name = column.name
            while !taken.insert(name.lowercased()).inserted { name = "predicted_" + name }
            return name
        }
        let separator = ending == "tsv" ? "\t" : table.separator == ";" ? ";" : "," as Character
        let format: RowOutput = ending == "jsonl" ? .jsonLines : .csv(columns: table.header, separator: separator, guardsInput: true)
        let decimalMark = ending != "jsonl" && table.hasDecimalCommas ? "," : "."
        var text = format.header(adding: names)
        for (row, source) in table.source.enumerated() {
            let added = zip(names, predicted).map { name, column -> RowOutput.AddedCell in
                let cell = column.cells[row]
                guard column.isNumeric else { return (name, cell, false) }
                return (name, cell.isEmpty ? nil : cell.replacing(".", with: decimalMark), true)
            }
            text += format.line(source, adding: added)
        }
        try SystemDisk().writeAtomically(Data(text.utf8), to: url)
        return Summary(rows: table.count, output: url.path, columns: names)
    }
}
