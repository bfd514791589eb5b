extension RowFile {
    /// The content of a file that gzip has compressed; any other file as it is.
    ///
    /// - Parameter name: The file as messages should name it.
    package static func unpacked(_ file: [UInt8], named name: String) throws(TaskFileError) -> [UInt8] {
        do { return try unpacked(file) } catch { throw TaskFileError(file: name, fault: error.fault) }
    }

    /// The first `count` bytes of that content, from a start of the file that is long enough to hold them.
    package static func unpacked(first count: Int, of start: [UInt8], named name: String) throws(TaskFileError) -> ArraySlice<UInt8> {
        var content: [UInt8] = []
        if Gzip.hasMagic(start) {
            _ = Gzip.stream(start) { chunk in
                content += chunk
                return content.count < count
            }
        }
        // A short content is read again, which reports damage.
        if content.count < count { content = try unpacked(start, named: name) }
        return content.prefix(count)
    }
}
