import Autodidact
import Texts

extension RowFile {
    /// The names of the columns in the order and the spelling of the file, which the rows of a table do not keep.
    ///
    /// - Parameters:
    ///   - file: The content that was read.
    ///   - names: The names with which it was read.
    package func writtenColumns(in file: [UInt8], names: ColumnNames) throws(TaskFileError) -> [String] {
        let keys: [String] = rows.prefix(20).flatMap { JSONNode.parts(of: String(decoding: $0.json, as: UTF8.self)) ?? [] }.compactMap(
            \.name)
        do throws(RowFileFault) {
            guard let header = try header(in: file, names: names) else { return keys.uniqued() }
            // A text in another format has a first line too, but other keys.
            let known = Set(header.map { names.common($0.withoutOuterSpace) })
            return keys.allSatisfy(known.contains) ? header.filter { !$0.isEmpty } : keys.uniqued()
        } catch {
            throw TaskFileError(file: name, line: error.line, unit: error.unit, fault: error.fault)
        }
    }

    /// The header of a workbook or of a text that may be delimited; nil for other formats.
    private func header(in file: [UInt8], names: ColumnNames) throws(RowFileFault) -> [String]? {
        if let inferredNames { return inferredNames }
        if layout == .lines || layout == .array { return nil }
        let bytes = try Self.unpacked(file)
        if unit == .row { return try SheetRows.read(bytes, names: names)?.written }
        let text: ArraySlice<UInt8>
        do { (text, _) = try TextEncoding.utf8(bytes) } catch { throw RowFileFault(error) }
        if let first = JSONCutter.content(of: text).first, "{[".utf8.contains(first) { return nil }
        return DelimitedHeader.read(Self.withoutFrame(text), columns: names).header.columns
    }
}
