import Autodidact
import Embeddings
import Foundation
import LanguageModel
import TaskLibrary
import Tensors

/// One of the models whose logits a predictor adds.
///
/// A new learner conforms in its own file, and gets a line in `MemberFolder.types`. Only an `EncoderMember` needs `input`,
/// `roundedArithmetic` and `in8Bits`.
protocol Member: Sendable {
    /// The logits of each row, the rows of which a model has read only a part, and each row's embedding if it has one.
    typealias Output = (rows: [[Float]], truncated: Set<Int>, embeddings: [[Float]]?)

    /// The start of its folder's name, by which its type is found; it has only letters and ends in a hyphen.
    static var folderPrefix: String { get }
    /// The oldest format of a stored predictor that may have such a member.
    static var format: Int { get }

    /// Trains such a model before any encoder is tried, and passes it to the search's `enter`; by default it does nothing.
    ///
    /// - Parameter deadline: The time on the search's clock by which all such models should be trained.
    static func compete(in search: inout PredictorSearch, deadline: Double) throws

    /// Reads the files that `write` wrote; nil if they do not fit the input or the space.
    init?(folder: URL, input: TaskHead.Input?, space: OutputSpace) throws

    /// Weights that any training changes; their digest names its folder.
    var distinctiveWeights: [Float] { get }
    /// The vectors that its head reads; nil without an encoder.
    var input: TaskHead.Input? { get }
    /// The arithmetic of its encoder's linear layers if their weights have 8 bits; else nil.
    var roundedArithmetic: Arithmetic? { get }

    func logits(of examples: [Example], in space: OutputSpace, cores: Cores) throws -> Output

    /// The multiplications by weights in its answer to a row, which measure its speed without a clock.
    func multiplications(for example: Example) -> Int

    /// The same model with an encoder that multiplies in 8 bits; a model without an encoder stays as it is.
    func in8Bits() -> Self

    /// Writes the model, whose logits have these names, into a folder that exists; its weights go into `model.safetensors`.
    func write(to folder: URL, names: [String]) throws

    /// The model as an ONNX graph, with the way in which a row becomes its inputs.
    func onnx(in space: OutputSpace) throws -> ONNXMember
}

extension Member {
    static func compete(in search: inout PredictorSearch, deadline: Double) throws {}

    var input: TaskHead.Input? { nil }
    var roundedArithmetic: Arithmetic? { nil }
    func in8Bits() -> Self { self }

    /// A name for its folder that differs between models.
    var folderName: String {
        let values = distinctiveWeights
        return Self.folderPrefix + ContentHash.hexadecimal(of: SafetensorsWriter.data(tensors: [("", [values.count], values)])).prefix(12)
    }

    /// Writes the model as `write` does, with the checksums that `MemberFolder.read` requires.
    func save(to folder: URL, names: [String]) throws {
        try write(to: folder, names: names)
        try MemberFolder.checksums(in: folder).write(to: folder.appending(path: MemberFolder.checksumFile), options: .atomic)
    }
}

/// A member without an encoder, which is stored as one file of named arrays.
protocol ArrayMember: Member {
    /// The whole model.
    var arrays: [String: [Float]] { get }

    /// A stored model; nil if the arrays do not fit each other or the space.
    init?(arrays: [String: [Float]], space: OutputSpace)
}

extension ArrayMember {
    init?(folder: URL, input: TaskHead.Input?, space: OutputSpace) throws {
        guard input == nil else { return nil }
        let file = try SafetensorsFile(folder.appending(path: SafetensorsCollection.fileName))
        self.init(arrays: Dictionary(uniqueKeysWithValues: try file.tensorNames.map { ($0, try file.floats($0)) }), space: space)
    }

    var distinctiveWeights: [Float] { arrays.sorted { $0.key < $1.key }.flatMap(\.value) }

    func write(to folder: URL, names: [String]) throws {
        let tensors = arrays.map { ($0.key, [$0.value.count], $0.value) }
        try SafetensorsWriter.write(tensors: tensors, to: folder.appending(path: SafetensorsCollection.fileName))
    }
}

/// The folder of a stored member, and the types that can read one.
enum MemberFolder {
    /// All learners, in the order in which a search lets them compete.
    static let types: [any Member.Type] = [
        WordModel.self,
        WordNetwork.self,
        EncoderWithHead.self,
        ImageEncoderWithHead.self,
    ]

    static let checksumFile = "SHA256SUMS"

    /// Reads a folder that `Member.save` wrote under the member's `folderName`.
    static func read(_ folder: URL, input: TaskHead.Input?, space: OutputSpace) throws -> any Member {
        // Git on Windows may end the lines with CRLF.
        let stated = FileManager.default.contents(atPath: folder.appending(path: checksumFile).path)?.filter { $0 != 0x0D }
        guard try stated == checksums(in: folder), let reader = reader(of: folder.lastPathComponent),
            let member = try reader.init(folder: folder, input: input, space: space)
        else { throw Predictor.damage(of: folder) }
        return member
    }

    /// The oldest format of a stored predictor that may have folders with these names.
    static func format(of names: [String]) -> Int { names.compactMap { reader(of: $0)?.format }.max() ?? 1 }

    /// The digests of a folder's weights, as `sha256sum` prints them.
    fileprivate static func checksums(in folder: URL) throws -> Data {
        let paths = [SafetensorsCollection.fileName, "head/" + SafetensorsCollection.fileName]
        let lines = try paths.filter { FileManager.default.fileExists(atPath: folder.appending(path: $0).path) }.map { path in
            // Opening it first refuses whatever is not a whole regular file.
            _ = try SafetensorsFile(folder.appending(path: path))
            return "\(try BERTEncoder.hash(of: folder.appending(path: path)))  \(path)\n"
        }
        return Data(lines.joined().utf8)
    }

    private static func reader(of name: String) -> (any Member.Type)? { types.first { name.hasPrefix($0.folderPrefix) } }
}
