import Texts

/// The names that a Parquet file declares for labels that are numbers: the `ClassLabel` features of Hugging Face's `datasets`.
package struct DeclaredLabels: Sendable, Hashable {
    /// The names of the numbers from 0, by column; a nested field has a path such as `review.label`.
    ///
    /// The names of a column of lists are those of its elements.
    package private(set) var names: [String: [String]] = [:]

    /// Reads the metadata of a file; a file of another format declares no names.
    ///
    /// - Returns: Nil if the metadata is damaged.
    package init?(inFile file: [UInt8]) {
        do {
            let text = try Self.isParquet(file) ? ParquetTable.metadata("huggingface", in: RowFile.unpacked(file)) : nil
            self.init(features: try JSONNode.read(text ?? "{}")[["info", "features"]] ?? .null)
        } catch {
            return nil
        }
    }

    /// The names that some features declare.
    init(features: JSONNode) { read(feature: features, at: []) }

    /// Whether a file is Parquet; only the start of a compressed one is decompressed.
    private static func isParquet(_ file: [UInt8]) throws(ReadingFault) -> Bool {
        guard Gzip.hasMagic(file) else { return ParquetTable.hasMagic(file) }
        var start: [UInt8] = []
        _ = try Zlib.inflate(file[...], as: .gzip, chunkSize: 4) { chunk in
            start = Array(chunk)
            return false
        }
        return ParquetTable.hasMagic(start)
    }

    private mutating func read(feature: JSONNode, at path: [String]) {
        // Before version 4 of `datasets`, a list's feature may be a list with the feature of its elements.
        if case .array(let elements) = feature, elements.count == 1 { return read(feature: elements[0], at: path) }
        guard case .object(let members) = feature else { return }
        guard case .string(let type)? = members["_type"] else {
            for (name, member) in members { read(feature: member, at: path + [name]) }
            return
        }
        if type == "ClassLabel", case .array(let listed)? = members["names"] {
            names[path.joined(separator: ".")] = listed.map { RowOutput.cell(json: $0.text) }
        } else if let element = members["feature"] {
            read(feature: element, at: path)
        }
    }
}
