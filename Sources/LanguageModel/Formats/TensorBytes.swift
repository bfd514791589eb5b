import Foundation

/// Numbers to little-endian bytes and back.
///
/// The one file of `Formats` that reads raw memory.
enum TensorBytes {
    /// Fills `floats` from the bytes of `data` that start at `offset`.
    static func decode(_ data: Data, at offset: Int, as dtype: SafetensorsDType, into floats: inout MutableSpan<Float>) {
        let raw = data.bytes
        let width = dtype.bytes
        precondition(
            offset >= 0 && offset <= raw.byteCount && floats.count <= (raw.byteCount - offset) / width,
            "\(floats.count) numbers of \(width) bytes at byte \(offset) lie outside \(raw.byteCount) bytes"
        )
        switch dtype {
        case .float32:
            for i in floats.indices {
                let bits = unsafe raw.unsafeLoadUnaligned(fromUncheckedByteOffset: offset + 4 * i, as: UInt32.self)
                floats[i] = Float(bitPattern: UInt32(littleEndian: bits))
            }
        case .bfloat16:
            for i in floats.indices {
                let bits = unsafe raw.unsafeLoadUnaligned(fromUncheckedByteOffset: offset + 2 * i, as: UInt16.self)
                floats[i] = HalfPrecision.float(bfloat16: UInt16(littleEndian: bits))
            }
        case .float16:
            for i in floats.indices {
                let bits = unsafe raw.unsafeLoadUnaligned(fromUncheckedByteOffset: offset + 2 * i, as: UInt16.self)
                floats[i] = HalfPrecision.float(float16: UInt16(littleEndian: bits))
            }
        }
    }

    /// An array that `fill` writes through a span; an array lends one by itself only from macOS 26 on.
    static func floats<Failure: Error>(
        count: Int, fill: (inout MutableSpan<Float>) throws(Failure) -> Void
    ) throws(Failure) -> [Float] {
        var floats = [Float](repeating: 0, count: count)
        try unsafe floats.withUnsafeMutableBufferPointer { buffer throws(Failure) in
            var span = unsafe MutableSpan(_unsafeElements: buffer)
            try fill(&span)
        }
        return floats
    }

    /// The bytes of a file, which are read when they are asked for.
    static func mapped(at url: URL) throws -> Data {
        let file = unsafe open(url.path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
        defer { close(file) }
        var status = stat()
        guard unsafe fstat(file, &status) == 0 else { throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO) }
        let count = Int(status.st_size)
        guard count > 0 else { return Data() }
        guard let base = unsafe mmap(nil, count, PROT_READ, MAP_PRIVATE, file, 0), unsafe base != MAP_FAILED else {
            throw POSIXError(POSIXErrorCode(rawValue: errno) ?? .EIO)
        }
        return unsafe Data(bytesNoCopy: base, count: count, deallocator: .custom { _ = unsafe munmap($0, $1) })
    }

    /// Releases the memory that mapped bytes took when they were read: they stay readable, from the file.
    ///
    /// `data` must come from `mapped`: memory of the process itself would lose its contents.
    static func releasePages(_ data: Data, from start: Int, count: Int) {
        let page = Int(sysconf(Int32(_SC_PAGESIZE)))
        unsafe data.withUnsafeBytes { bytes in
            guard let base = bytes.baseAddress else { return }
            // Whole pages; one that was begun before goes too.
            let first = (Int(bitPattern: base) + start) / page * page, end = (Int(bitPattern: base) + start + count) / page * page
            guard end > first, let place = unsafe UnsafeMutableRawPointer(bitPattern: first) else { return }
            _ = unsafe madvise(place, end - first, MADV_DONTNEED)
        }
    }

    /// Appends `floats` to `data`, rounded to the format.
    static func append(_ floats: [Float], as format: SafetensorsWriter.Format, to data: inout Data) {
        switch format {
        case .float32:
            let words = floats.map { $0.bitPattern.littleEndian }
            unsafe words.withUnsafeBytes { bytes in unsafe data.append(contentsOf: bytes) }
        case .bfloat16:
            let words = floats.map { HalfPrecision.bfloat16($0).littleEndian }
            unsafe words.withUnsafeBytes { bytes in unsafe data.append(contentsOf: bytes) }
        }
    }
}
