import Autodidact
import ImageFiles
import Images

/// A Parquet file that is loaded one row group at a time, and whose images move to `ImageSpool`.
final class ParquetImageSource {
    /// The number of images so far.
    private(set) var count = 0
    /// The error of the file or of the spool that ended the reading.
    private(set) var failure: (any Error)?

    private let read: (Range<Int>) throws -> [UInt8]
    private let fileSize: Int

    /// Old versions of parquet-mr leave the header of the dictionary page out of a chunk's size.
    private static let padding = 100

    init(read: @escaping (Range<Int>) throws -> [UInt8], fileSize: Int) { (self.read, self.fileSize) = (read, fileSize) }

    /// Whether a column can hold images.
    static func isBinary(_ leaf: ParquetLeaf) -> Bool { leaf.type == .bytes && leaf.logicalType == .plain }

    /// The pages of a column chunk.
    func pages(of chunk: ParquetColumnChunk) throws(ReadingFault) -> ByteReader {
        guard 0...fileSize ~= chunk.start, 0...fileSize ~= chunk.size else { throw .damaged }
        return ByteReader(try noting { try read(chunk.start..<min(fileSize, chunk.start + chunk.size + Self.padding)) })
    }

    /// The reference to a value that is an image; nil for any other value.
    func reference(to bytes: ArraySlice<UInt8>, in leaf: ParquetLeaf) throws(ReadingFault) -> String? {
        // In the feature `Image` of Hugging Face's `datasets`, a file of another format is kept too, so that its row names the fault.
        let isOfFeature = leaf.path.hasSuffix(".bytes") && (count > 0 || leaf.path.lowercased().contains("image"))
        guard Self.isBinary(leaf), isOfFeature || ImageFormat(of: Array(bytes.prefix(12))) != nil else { return nil }
        count += 1
        return try noting { try ImageSpool.shared.add(bytes).reference }
    }

    private func noting<Result>(_ work: () throws -> Result) throws(ReadingFault) -> Result {
        do { return try work() } catch {
            failure = error
            throw .damaged
        }
    }
}
