public import Foundation
import Texts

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
        var floats = [Float](repeating: 0, count: try entry(tensor).count)
        var span = floats.mutableSpan
        try read(tensor, into: &span)
        return floats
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
        var floats = [Float](repeating: 0, count: range.count)
        var span = floats.mutableSpan
        try read(tensor, from: range.lowerBound, into: &span)
        return floats
    }

    private func entry(_ tensor: String) throws(SafetensorsError) -> SafetensorsHeader.Entry {
        guard let entry = header.entries[tensor] else { throw .missingTensor(file: name, tensor: tensor) }
        return entry
    }
}

/// The checked header of a safetensors file: nothing in it points outside the file, and no byte of data is unclaimed.
struct SafetensorsHeader: Sendable {
    /// One tensor: its number format and position.
    struct Entry: Hashable, Sendable {
        let dtype: SafetensorsDType
        let shape: [Int]
        /// Counted from the start of the data part.
        let bytes: Range<Int>
        var count: Int { bytes.count / dtype.bytes }
    }

    /// The limit that the reference implementation sets, in bytes.
    static let longest = 100_000_000

    let entries: [String: Entry]
    let metadata: [String: String]
    /// The offset of the data part in the file.
    let dataStart: Int

    /// Reads the header of `data`, the whole file; `file` is its name in messages.
    init(_ data: Data, file: String) throws(SafetensorsError) {
        let size = data.count
        guard size >= 8 else { throw .truncated(file: file, bytes: size, needed: 8) }
        let declared = data.prefix(8).reversed().reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        guard declared <= UInt64(Self.longest) else { throw .headerTooLong(file: file, declared: declared, limit: Self.longest) }
        let dataStart = 8 + Int(declared)
        guard dataStart <= size else { throw .truncated(file: file, bytes: size, needed: UInt64(dataStart)) }
        let text = [UInt8](data.dropFirst(8).prefix(Int(declared)))
        guard text.first == UInt8(ascii: "{") else { throw .malformedHeader(file: file, reason: "it does not start with {") }

        let document: JSONValue
        do { document = try JSONValue.read(text) } catch { throw .malformedHeader(file: file, reason: error.description) }
        var entries: [String: Entry] = [:]
        var metadata: [String: String] = [:]
        for member in document.members ?? [] {
            if member.key == "__metadata__" {
                metadata = try Self.metadata(member.value, file: file)
            } else {
                entries[member.key] = try Self.entry(member.value, tensor: member.key, file: file)
            }
        }
        try Self.checkLayout(entries, dataBytes: size - dataStart, file: file)
        self.entries = entries
        self.metadata = metadata
        self.dataStart = dataStart
    }

    private static func metadata(_ value: JSONValue, file: String) throws(SafetensorsError) -> [String: String] {
        guard let members = value.members else {
            throw .malformedHeader(file: file, reason: "__metadata__ must be an object, but is \(value.kind)")
        }
        var metadata: [String: String] = [:]
        for member in members {
            guard let text = member.value.string else {
                throw .malformedHeader(file: file, reason: "__metadata__.\(member.key) must be a string, but is \(member.value.kind)")
            }
            metadata[member.key] = text
        }
        return metadata
    }

    private static func entry(_ value: JSONValue, tensor: String, file: String) throws(SafetensorsError) -> Entry {
        func bad(_ reason: String) -> SafetensorsError { .malformedTensor(file: file, tensor: tensor, reason: reason) }
        guard let members = value.members else { throw bad("its entry must be an object, but is \(value.kind)") }
        if let other = members.first(where: { !["dtype", "shape", "data_offsets"].contains($0.key) }) {
            throw bad("its entry has an unknown field “\(other.key)”")
        }
        guard let typeName = value["dtype"]?.string else { throw bad("its dtype is missing or not a string") }
        guard let dtype = SafetensorsDType(rawValue: typeName) else {
            throw .unsupportedType(file: file, tensor: tensor, found: typeName)
        }
        guard let shape = naturals(value["shape"]) else { throw bad("its shape is missing or not a list of sizes") }
        guard let offsets = naturals(value["data_offsets"]), offsets.count == 2 else {
            throw bad("its data_offsets are missing or not two byte positions")
        }
        guard offsets[0] <= offsets[1] else { throw bad("it ends at byte \(offsets[1]), before its start at byte \(offsets[0])") }
        guard let needed = byteCount(shape: shape, dtype: dtype) else {
            throw bad("its shape \(shape) has more elements than fit in memory")
        }
        guard needed == offsets[1] - offsets[0] else {
            throw bad("its shape \(shape) in \(typeName) needs \(needed) bytes, but its data_offsets span \(offsets[1] - offsets[0])")
        }
        return Entry(dtype: dtype, shape: shape, bytes: offsets[0]..<offsets[1])
    }

    private static func naturals(_ value: JSONValue?) -> [Int]? {
        guard let list = value?.array else { return nil }
        let numbers = list.compactMap(\.integer).filter { $0 >= 0 }
        return numbers.count == list.count ? numbers : nil
    }

    /// The size of a tensor in bytes; `nil` on overflow, even if a later zero would hide the overflow.
    static func byteCount(shape: [Int], dtype: SafetensorsDType) -> Int? {
        var bytes = dtype.bytes
        for size in shape {
            let (product, overflow) = bytes.multipliedReportingOverflow(by: size)
            if overflow { return nil }
            bytes = product
        }
        return bytes
    }

    private static func checkLayout(_ entries: [String: Entry], dataBytes: Int, file: String) throws(SafetensorsError) {
        let inOrder = entries.sorted {
            ($0.value.bytes.lowerBound, $0.value.bytes.upperBound, $0.key) < ($1.value.bytes.lowerBound, $1.value.bytes.upperBound, $1.key)
        }
        var end = 0
        for (name, entry) in inOrder {
            let start = entry.bytes.lowerBound
            if start > end { throw .brokenLayout(file: file, reason: "no tensor claims bytes \(end) to \(start), before “\(name)”") }
            if start < end { throw .brokenLayout(file: file, reason: "“\(name)” starts at byte \(start), inside the tensor before it") }
            end = entry.bytes.upperBound
        }
        guard end == dataBytes else {
            throw .brokenLayout(file: file, reason: "the header describes \(end) bytes of data, but the file has \(dataBytes)")
        }
    }
}

/// The weights of a checkpoint folder, in one file or in shards, read through one set of names.
public struct SafetensorsCollection: Sendable {
    /// The name of the index file of a sharded checkpoint.
    public static let indexName = "model.safetensors.index.json"
    /// The name of the only file of a checkpoint that is not sharded.
    public static let fileName = "model.safetensors"

    private let name: String
    private let shards: [SafetensorsFile]
    private let shardOfTensor: [String: Int]

    /// Opens every shard that the index of `directory` names, or its single file if there is no index.
    /// - Throws: `SafetensorsError`; also if index and shards disagree about a tensor's shard.
    public init(directory: URL) throws(SafetensorsError) {
        let indexURL = directory.appendingPathComponent(Self.indexName)
        guard FileManager.default.fileExists(atPath: indexURL.path) else {
            self.init(try SafetensorsFile(directory.appendingPathComponent(Self.fileName)))
            return
        }
        try self.init(index: indexURL)
    }

    /// Presents one file as a collection.
    public init(_ file: SafetensorsFile) {
        name = file.name
        shards = [file]
        shardOfTensor = Dictionary(file.tensorNames.map { ($0, 0) }) { first, _ in first }
    }

    private init(index url: URL) throws(SafetensorsError) {
        func bad(_ reason: String) -> SafetensorsError { .malformedIndex(file: url.path, reason: reason) }
        let text: Data
        do { text = try ModelFile.text(at: url) } catch { throw .unreadable(file: url.path, reason: error.reason) }
        let document: JSONValue
        do { document = try JSONValue.read([UInt8](text)) } catch { throw bad(error.description) }
        guard let map = document["weight_map"]?.members else { throw bad("weight_map is missing or not an object") }

        var shards: [SafetensorsFile] = []
        var numbers: [String: Int] = [:]
        var shardOfTensor: [String: Int] = [:]
        for member in map {
            guard let shard = member.value.string else {
                throw bad("weight_map.\(member.key) must be a file name, but is \(member.value.kind)")
            }
            guard Self.isFileName(shard) else {
                throw bad("weight_map.\(member.key) must name a file in the same folder, but is “\(shard)”")
            }
            if numbers[shard] == nil {
                numbers[shard] = shards.count
                shards.append(try SafetensorsFile(url.deletingLastPathComponent().appendingPathComponent(shard)))
            }
            shardOfTensor[member.key] = numbers[shard]
        }
        for (number, shard) in shards.enumerated() {
            if let stray = shard.tensorNames.first(where: { shardOfTensor[$0] != number }) {
                throw bad("“\(stray)” is in \(shard.name), but weight_map does not say so")
            }
        }
        for (tensor, number) in shardOfTensor.sorted(by: { $0.key < $1.key }) { _ = try shards[number].info(tensor) }
        self.name = url.path
        self.shards = shards
        self.shardOfTensor = shardOfTensor
    }

    /// Whether a name is that of a file in the same folder, of a length that a file's name can have, and can be shown in messages.
    private static func isFileName(_ name: String) -> Bool {
        guard 1...255 ~= name.utf8.count, name != ".", name != ".." else { return false }
        return !name.utf8.contains(UInt8(ascii: "/")) && !name.unicodeScalars.contains(where: \.isForTerminals)
    }

    /// The names of all tensors of all shards, sorted.
    public var tensorNames: [String] {
        shardOfTensor.keys.sorted()
    }

    /// The metadata of all shards; if two shards differ, the earlier one in the index counts.
    public var metadata: [String: String] {
        shards.reduce(into: [:]) { $0.merge($1.metadata) { first, _ in first } }
    }

    /// The number format and shape of a tensor; a scalar has shape `[]`.
    /// - Throws: `SafetensorsError.missingTensor`.
    public func info(_ tensor: String) throws(SafetensorsError) -> (dtype: SafetensorsDType, shape: [Int]) {
        try shard(of: tensor).info(tensor)
    }

    /// All numbers of a tensor, widened to `Float` exactly.
    /// - Throws: `SafetensorsError.missingTensor`.
    public func floats(_ tensor: String) throws(SafetensorsError) -> [Float] {
        try shard(of: tensor).floats(tensor)
    }

    /// Fills memory that the caller owns with the numbers of a tensor, from its number `start` on.
    /// - Throws: `SafetensorsError.missingTensor`.
    public func read(_ tensor: String, from start: Int = 0, into floats: inout MutableSpan<Float>) throws(SafetensorsError) {
        try shard(of: tensor).read(tensor, from: start, into: &floats)
    }

    /// Whether two tensors of one shape hold the same numbers; read in pieces.
    func areEqual(_ one: String, _ other: String) throws(SafetensorsError) -> Bool {
        let shape = try info(one).shape, count = shape.reduce(1, *), piece = 1 << 20
        guard try info(other).shape == shape else { return false }
        for start in stride(from: 0, to: count, by: piece) {
            let range = start..<min(start + piece, count)
            guard try shard(of: one).floats(one, in: range) == shard(of: other).floats(other, in: range) else { return false }
        }
        return true
    }

    private func shard(of tensor: String) throws(SafetensorsError) -> SafetensorsFile {
        guard let number = shardOfTensor[tensor] else { throw .missingTensor(file: name, tensor: tensor) }
        return shards[number]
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

/// An error in reading or writing a safetensors file or the index of a sharded checkpoint.
public enum SafetensorsError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file cannot be opened or read.
    case unreadable(file: String, reason: String)
    /// The file ends before its header does.
    case truncated(file: String, bytes: Int, needed: UInt64)
    /// The declared header length is beyond the limit of the format.
    case headerTooLong(file: String, declared: UInt64, limit: Int)
    /// The header is not the JSON object that the format asks for.
    case malformedHeader(file: String, reason: String)
    /// The file is valid, but belongs to another model or adapter.
    case foreign(file: String, reason: String)
    /// The entry of one tensor is incomplete or contradicts itself.
    case malformedTensor(file: String, tensor: String, reason: String)
    /// The file has a tensor that the model of config.json would not use.
    case unused(file: String, tensor: String, reason: String)
    /// A tensor has a number format that this engine does not read.
    case unsupportedType(file: String, tensor: String, found: String)
    /// The tensors do not fill the data part exactly: a hole, an overlap, or bytes that are missing or left over.
    case brokenLayout(file: String, reason: String)
    /// No tensor has the asked name.
    case missingTensor(file: String, tensor: String)
    /// The index of a sharded checkpoint is not usable.
    case malformedIndex(file: String, reason: String)
    /// The file cannot be written.
    case unwritable(file: String, reason: String)
    /// The task was cancelled while weights were read or written; of a file that was to be written nothing is left.
    case cancelled(file: String)

    /// The reason for rejecting weights that are not finite.
    static let notFinite = "it holds numbers that are infinite or NaN"

    /// A one-sentence message with the fault, the place and the remedy.
    public var description: String {
        switch self {
        case .unreadable(let file, let reason):
            "\(file) cannot be read (\(reason.shown)); check the path and its permissions."
        case .truncated(let file, let bytes, let needed):
            "\(file) has \(bytes) bytes, but its header needs \(needed); the file is truncated; download or copy it again."
        case .headerTooLong(let file, let declared, let limit):
            "\(file) declares a header of \(declared) bytes, but at most \(limit) are allowed; this is not a safetensors file."
        case .malformedHeader(let file, let reason):
            "the header of \(file) is not valid: \(reason.shown). Write the file again with a safetensors library."
        case .foreign(let file, let reason): "\(file) does not belong here: \(reason.shown)."
        case .malformedTensor(let file, let tensor, let reason):
            "tensor “\(tensor.shown)” in \(file) is not valid: \(reason.shown). Write the file again with a safetensors library."
        case .unused(let file, let tensor, let reason): "tensor “\(tensor.shown)” in \(file) would not be used: \(reason.shown)."
        case .unsupportedType(let file, let tensor, let found):
            "tensor “\(tensor.shown)” in \(file) has type \(found.shown), which is not supported (supported: "
                + SafetensorsDType.allCases.map(\.rawValue).joined(separator: ", ") + "); convert it to one of these."
        case .brokenLayout(let file, let reason):
            "the data of \(file) does not match its header: \(reason.shown). The file is damaged, download or write it again."
        case .missingTensor(let file, let tensor):
            "\(file) has no tensor “\(tensor.shown)”; the file belongs to another architecture or is incomplete."
        case .malformedIndex(let file, let reason):
            "the checkpoint index \(file) is not valid: \(reason.shown). Download the checkpoint again."
        case .unwritable(let file, let reason):
            "\(file) cannot be written (\(reason.shown)); check the folder, its permissions and the free space."
        case .cancelled(let file): "the work on \(file) was cancelled; start it again."
        }
    }
}
