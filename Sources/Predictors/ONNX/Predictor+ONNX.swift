import Embeddings
package import Foundation
package import TaskLibrary
import Texts

/// The file that describes an ONNX export; each member has a folder beside it.
struct ONNXCard: Encodable {
    struct Entry: Encodable {
        let name: String
        let folder: String
        let reading: ONNXMember.Reading
    }

    static let fileName = "autodidact-onnx.json"

    let format = 1
    let name: String
    let columns: JobColumns
    let codec: AnswerCodec
    let output: OutputSpace
    /// The names of the logits at one position.
    let outputNames: [String]
    let members: [Entry]
}

extension Predictor {
    /// Writes a folder with an ONNX graph for each member, and a Python module that gives the predictor's answers with them.
    ///
    /// Each graph's logits include its weight in the blend, so their plain sum is decoded.
    ///
    /// - Parameters:
    ///   - columns: The way in which the module reads rows.
    ///   - inputColumns: The columns of the example in the folder's README.
    ///   - mostBytes: The limit of one graph's file; by default the most that Protocol Buffers reads.
    /// - Throws: `JobError` if the module could not read these rows or a graph is too large; `CancellationError`; the errors of files.
    package func writeONNX(reading columns: JobColumns, inputColumns: [String], to folder: URL, mostBytes: Int = Int(Int32.max)) throws {
        precondition(roundedArithmetic == nil, "the graphs would not round as this predictor does")
        if readsImages { throw Self.imagesInONNX }
        if columns.isFlat == true {
            throw JobError(
                "this predictor reads rows as releases before conversations did, which an ONNX export cannot; improve again from scratch")
        }
        var entries: [ONNXCard.Entry] = []
        for (entry, member) in zip(card.members, members) {
            try Task.checkCancellation()
            let exported = try member.onnx(in: card.output)
            let graph = exported.graph
            let weighted = graph.node("Mul", exported.logits, graph.float(entry.weight))
            graph.finish(logits: weighted, axes: exported.axes, width: card.output.width, name: entry.folder)
            let pieces = graph.pieces
            guard pieces.reduce(0, { $0 + $1.count }) <= mostBytes else {
                throw JobError(
                    "the \(entry.name.shown) exceeds the 2 GB of an ONNX file; export it without ONNX, or improve again with a "
                        + "smaller encoder")
            }
            let place = folder.appending(path: entry.folder)
            try FileManager.default.createDirectory(at: place, withIntermediateDirectories: true)
            try Self.write(pieces, to: place.appending(path: "model.onnx"))
            try exported.tokenizer?.write(to: place.appending(path: "tokenizer.json"))
            entries.append(ONNXCard.Entry(name: entry.name, folder: entry.folder, reading: exported.reading))
        }
        let described = ONNXCard(
            name: name, columns: columns, codec: codec, output: card.output,
            outputNames: OutputSpace.outputNames(codec.kind, names: codec.names), members: entries)
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .prettyPrinted, .withoutEscapingSlashes]
        try encoder.encode(described).write(to: folder.appending(path: ONNXCard.fileName))
        let module = PythonModule(
            kind: codec.kind, readsTerms: entries.contains { $0.reading.tokens == nil }, readsTokens: hasEncoder,
            removesTemplate: columns.template?.isRemoved == true)
        let texts = [("predictor.py", module.text), ("requirements.txt", module.requirements), ("README.md", manual(for: inputColumns))]
        for (name, text) in texts { try Data(text.utf8).write(to: folder.appending(path: name)) }
    }

    private static func write(_ pieces: [[UInt8]], to url: URL) throws {
        try Data().write(to: url)
        let file = try FileHandle(forWritingTo: url)
        for piece in pieces { try file.write(contentsOf: piece) }
        try file.close()
    }

    private func manual(for names: [String]) -> String {
        let cells: [String] = names.map { "\($0.jsonLiteral): \"…\"" }
        let row = names.count > 1 ? "{" + cells.joined(separator: ", ") + "}" : "\"…\""
        return """
            # The \(name) as ONNX

            It consists of: \(memberNames.joined(separator: ", ")). It gives the responses and confidences of `autodidact apply`, \
            and needs Python 3.10 or newer and `pip install -r requirements.txt`. In this folder:

            ```python
            from predictor import Predictor

            model = Predictor()
            rows = [\(row)]
            print(model.predict(rows))  # a list of responses
            print(model.answer(rows))  # each response with its confidence
            ```

            A row is a text, a dictionary of its columns, or a list of messages. No answer is marked as sure. "A predictor as ONNX" in \
            Autodidact's `docs/reference/json.md` describes the graphs for programs in other languages.

            """
    }
}
