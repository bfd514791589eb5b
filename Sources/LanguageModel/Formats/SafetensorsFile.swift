public import Foundation

/// One safetensors file, memory-mapped and checked in full before anything is read from it.
///
/// Opening reads only the header, whatever the size of the weights. A file must not be cut short by another process while it is
/// open: the operating system ends a program that touches mapped bytes which are gone.
public struct SafetensorsFile: Sendable {
    /// The path, or the name given to bytes in memory; appears in every error.
    public let name: String
    private let data: Data
    /// Whether the bytes are a file's, which can be read again, and not memory.
    private let isMapped: Bool
    private let header: SafetensorsHeader

    /// Maps the file at `url` and checks its header against its size.
    /// - Throws: `SafetensorsError`; see its cases for everything that is checked.
    public init(_ url: URL) throws(SafetensorsError) {
        let data: Data
        do { data = try ModelFile.mapped(at: url) } catch { throw .unreadable(file: url.path, reason: error.reason) }
        try self.init(data: data, name: url.path, isMapped: true)
    }

    /// Reads a file that is already in memory.
    /// - Throws: `SafetensorsError`, as for a file on disk.
    public init(data: Data, name: String = "safetensors data") throws(SafetensorsError) {
        try self.init(data: data, name: name, isMapped: false)
    }

    private init(data: Data, name: String, isMapped: Bool) throws(SafetensorsError) {
        self.header = try SafetensorsHeader(data, file: name)
        self.isMapped = isMapped
        self.data = data
        self.name = name
    }

    /// The names of all tensors, sorted.
    public var tensorNames: [String] {
        header.entries.keys.sorted()
    }

    /// The strings that the writer of the file left in `__metadata__`; empty if there are none.
    public var metadata: [String: String] {
        header.metadata
    }

    /// The number format and shape of a tensor; a scalar has shape `[]`.
    /// - Throws: `SafetensorsError.missingTensor`.
    public func info(_ tensor: String) throws(SafetensorsError) -> (dtype: SafetensorsDType, shape: [Int]) {
        let entry = try entry(tensor)
        return (entry.dtype, entry.shape)
    }

    /// All numbers of a tensor, rows last-index-fastest, widened to `Float` exactly.
    /// - Throws: `SafetensorsError.missingTensor`.
    public func floats(_ tensor: String) throws(SafetensorsError) -> [Float] {
        try TensorBytes.floats(count: entry(tensor).count) { span throws(SafetensorsError) in try read(tensor, into: &span) }
    }

    /// Fills memory that the caller owns with the numbers of a tensor, from its number `start` on.
    /// - Throws: `SafetensorsError.missingTensor`.
    public func read(_ tensor: String, from start: Int = 0, into floats: inout MutableSpan<Float>) throws(SafetensorsError) {
        let entry = try entry(tensor)
        precondition(
            start >= 0 && start + floats.count <= entry.count,
            "“\(tensor)” has \(entry.count) numbers, but \(floats.count) are requested from \(start) on")
        let place = header.dataStart + entry.bytes.lowerBound + start * entry.dtype.bytes
        TensorBytes.decode(data, at: place, as: entry.dtype, into: &floats)
        if isMapped { TensorBytes.releasePages(data, from: place, count: floats.count * entry.dtype.bytes) }
    }

    /// Some numbers of a tensor, so that it need not be held whole.
    func floats(_ tensor: String, in range: Range<Int>) throws(SafetensorsError) -> [Float] {
        try TensorBytes.floats(count: range.count) { span throws(SafetensorsError) in
            try read(tensor, from: range.lowerBound, into: &span)
        }
    }

    private func entry(_ tensor: String) throws(SafetensorsError) -> SafetensorsHeader.Entry {
        guard let entry = header.entries[tensor] else { throw .missingTensor(file: name, tensor: tensor) }
        return entry
    }
}

/// The number formats of weights that this engine reads; it always computes in `Float`.
public enum SafetensorsDType: String, Hashable, Sendable, Codable, CaseIterable {
    /// IEEE single precision, four bytes.
    case float32 = "F32"
    /// The upper half of a single: eight exponent bits, seven of fraction.
    case bfloat16 = "BF16"
    /// IEEE half precision: five exponent bits, ten of fraction.
    case float16 = "F16"

    /// The size of one number.
    public var bytes: Int {
        self == .float32 ? 4 : 2
    }

    /// The name of the format in a Hugging Face `config.json`: "float32", "bfloat16" or "float16".
    public var configurationName: String {
        switch self {
        case .float32: "float32"
        case .bfloat16: "bfloat16"
        case .float16: "float16"
        }
    }
}
