import Autodidact
import Foundation
import ImageFiles
import Texts

extension ParsedFile {
    /// The rows that are read between two checks for cancellation.
    private static let rowsAtOnce = 256

    /// Reads the images of rows, and returns the rows that can be used and the faults of the others.
    ///
    /// - Throws: `TaskFileError` if the machine cannot read images at all; `CancellationError`.
    static func reading(_ images: RowImages, in rows: [Row], of file: RowFile) throws -> (
        rows: [Row], faults: [(line: Int, fault: TaskFileFault)]
    ) {
        let concerned = rows.indices.filter { images.concerns(rows[$0].source.json) }
        let work = images.columns.isEmpty ? nil : LongWork("reading the images of \(file.name)", of: concerned.count, "rows")
        defer { work?.end() }
        var read: [Row?] = rows
        var faults: [(line: Int, fault: TaskFileFault)] = []
        let written: [[String: JSONNode]] = rows.map(\.fields.members)
        for start in stride(from: 0, to: concerned.count, by: rowsAtOnce) {
            try Task.checkCancellation()
            let block = concerned[start...].prefix(rowsAtOnce)
            let results = block.concurrentMap(inBlocksOf: 4) { index in
                defer { work?.advance() }
                return Result { () throws(RowImageFault) in try images.read(written[index]).members.mapValues(\.restoringBase64) }
            }
            for (index, result) in zip(block, results) {
                let line = rows[index].source.number
                switch result {
                case .success(let members): if members != written[index] { read[index]?.fields = JobFields(members) }
                case .failure(let error):
                    if error.isOfMachine { throw TaskFileError(file: file.name, line: line, unit: file.unit, fault: error.fault) }
                    read[index] = nil
                    faults.append((line, error.fault))
                }
            }
        }
        return (read.compactMap(\.self), faults)
    }
}

extension JSONNode {
    /// The value with the base64 that `EmbeddedImages` has taken out of longer texts, in which it is no image of the conversation.
    var restoringBase64: JSONNode {
        switch self {
        case .array(let elements): return .array(elements.map(\.restoringBase64))
        case .object(let members): return .object(members.mapValues(\.restoringBase64))
        case .null, .bool, .number: return self
        case .string(let text):
            guard text.utf8.count > 64, Data(text.utf8).range(of: Data(ImageID.referencePrefix.utf8)) != nil,
                ImageCell(self, isCertain: false) == nil
            else { return self }
            let pieces = text.components(separatedBy: ImageID.referencePrefix)
            let restored = pieces.dropFirst().map { piece -> String in
                // A text that only spells a reference stays as it is.
                guard let id = ImageID(digest: String(piece.prefix(64))), let bytes = try? ImageSpool.shared.bytes(of: id) else {
                    return ImageID.referencePrefix + piece
                }
                return Data(bytes).base64EncodedString() + piece.dropFirst(64)
            }
            return .string(pieces[0] + restored.joined())
        }
    }
}
