import Foundation
import Texts

/// A regular file's text in UTF-8, read in chunks.
///
/// The encoding is chosen as `TextEncoding` chooses it for a whole file.
///
/// Each value has its own position, so a copy can read ahead.
struct TextChunks: Sendable {
    private enum Encoding: Sendable {
        case utf8
        case utf16(isLittleEndian: Bool)
        case page(CodePage)
    }

    /// The code page that was guessed; nil if the file is in a form of Unicode.
    private(set) var guess: EncodingGuess?

    private let file: FileHandle
    private let chunkSize: Int
    private var offset: UInt64 = 0
    private var encoding = Encoding.utf8
    /// The last byte of the latest chunk.
    private var previous: UInt8?

    /// Finds the encoding of a file that begins with `start`.
    ///
    /// Unless it is UTF-16, this reads the file once.
    init(_ file: FileHandle, start: [UInt8], chunkSize: Int) throws(TaskFileFault) {
        (self.file, self.chunkSize) = (file, chunkSize)
        if UTF16Beginning(of: start) != nil {
            let hasMark = start[0] != 0 && start[1] != 0
            (encoding, offset) = (.utf16(isLittleEndian: hasMark ? start[0] == 0xFF : start[1] == 0), hasMark ? 2 : 0)
            return
        }
        if start.starts(with: [0xEF, 0xBB, 0xBF]) { offset = 3 }
        if start.dropFirst(Int(offset)).prefix(1 << 12).contains(0) { throw .binary }
        var (ahead, characters, others) = (self, 0, 0)
        while let bytes = try ahead.nextBytes() {
            let counts = TextEncoding.counts(in: bytes[...])
            (characters, others) = (characters + counts.characters, others + counts.others)
        }
        if others == 0 || characters > others { return }
        var census = CodePage.Census()
        ahead = self
        while let bytes = try ahead.nextBytes() { census.count(bytes[...]) }
        guard let page = CodePage.likeliest(for: census) else { return }
        encoding = .page(page)
        ahead = self
        while guess == nil, let text = try ahead.next() {
            if text.contains(where: { $0 >= 0x80 }) { guess = EncodingGuess(name: page.name, text: text) }
        }
    }

    /// The next chunk; nil at the end of the file.
    mutating func next() throws(TaskFileFault) -> [UInt8]? {
        guard let text = try nextText() else { return nil }
        let kept = Array(TextEncoding.withoutInnerMarks(text[...], after: previous))
        previous = kept.last ?? previous
        return kept
    }

    private mutating func nextText() throws(TaskFileFault) -> [UInt8]? {
        guard let bytes = try nextBytes() else { return nil }
        switch encoding {
        case .utf8: return bytes
        case .utf16(let isLittleEndian):
            let marked = (isLittleEndian ? [0xFF, 0xFE] : [0xFE, 0xFF]) + bytes
            guard let text = UTF16Beginning(of: marked)?.text(of: marked), !text.utf8.contains(0) else { throw .binary }
            return Array(text.utf8)
        case .page(let page):
            guard let text = page.utf8(bytes[...]) else { throw .encoding(name: page.name) }
            return text
        }
    }

    /// The next bytes of the file, ending between two characters.
    private mutating func nextBytes() throws(TaskFileFault) -> [UInt8]? {
        var bytes: [UInt8] = []
        while true {
            let more: Data
            do {
                try file.seek(toOffset: offset + UInt64(bytes.count))
                more = try file.read(upToCount: chunkSize) ?? Data()
            } catch {
                throw .unreadableFile(reason: error.localizedDescription)
            }
            bytes += more
            if let end = more.isEmpty ? bytes.count : boundary(in: bytes) {
                offset += UInt64(end)
                return end == 0 ? nil : Array(bytes[..<end])
            }
            guard bytes.count <= TextWindow.mostBytes else { throw .lineTooLong(bytes: bytes.count, limit: RowLimits.mostBytesOfLine) }
        }
    }

    /// The last position above 0 that is certain to lie between two characters; nil if there is none.
    private func boundary(in bytes: [UInt8]) -> Int? {
        // No byte below the digits is part of a longer character, in UTF-8 or in any code page.
        guard case .utf16(let isLittleEndian) = encoding else { return bytes.lastIndex { $0 < 0x30 }.map { $0 + 1 } }
        return stride(from: bytes.count & ~1, to: 0, by: -2).first { bytes[$0 - (isLittleEndian ? 1 : 2)] & 0xFC != 0xD8 }
    }
}

/// The part of a text that is in memory and not yet consumed, with the source of the rest.
struct TextWindow: Sendable {
    /// The size beyond which the window does not grow in search of a row's end: four times the longest row that is read.
    static let mostBytes = 4 * RowLimits.mostBytesOfLine

    var bytes: ArraySlice<UInt8>
    /// Nil once the end of the text is in the window.
    private var chunks: TextChunks?

    /// A whole text.
    init(_ text: ArraySlice<UInt8>) { bytes = text }

    /// An empty window at the start of a file.
    init(_ chunks: TextChunks) { (bytes, self.chunks) = ([], chunks) }

    /// Whether the end of the text is in the window.
    var isComplete: Bool { chunks == nil }

    /// Whether more text may be read into the window.
    var canGrow: Bool { !isComplete && bytes.count < Self.mostBytes }

    /// Appends the next chunk.
    ///
    /// Indices of `bytes` begin at 0 again.
    mutating func grow() throws(TaskFileFault) {
        if let more = try chunks?.next() { bytes = (Array(bytes) + more)[...] } else { chunks = nil }
    }
}
