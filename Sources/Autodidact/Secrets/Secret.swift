import Texts

/// A user's token or API key, which is hidden from descriptions, dumps and mirrors.
///
/// It is deliberately not `Encodable`, so no value that holds one can be written to a store, a report or JSON. It comes from the
/// environment or from a file, never from an argument, which every process of the machine could read.
public struct Secret: Sendable {
    /// The maximum length in bytes.
    public static let longest = 4096

    private let bytes: [UInt8]

    /// Creates a secret from text, stripping a byte order mark, surrounding white space and blank lines.
    ///
    /// - Throws: `SecretError` if it is empty, has several lines, is longer than `longest`, or is not valid in an HTTP header. The errors
    ///   never contain the text.
    public init(_ text: String, from origin: SecretOrigin) throws(SecretError) {
        func isAround(_ scalar: Unicode.Scalar) -> Bool { scalar.value == 0xFEFF || scalar.properties.isWhitespace }
        let scalars = text.unicodeScalars.drop(while: isAround)
        let end = scalars.lastIndex { !isAround($0) }.map { scalars.index(after: $0) } ?? scalars.startIndex
        let bytes = Array(String(scalars[..<end]).utf8)
        guard !bytes.isEmpty else { throw .empty(origin) }
        guard bytes.count <= Self.longest else { throw .tooLong(origin) }
        guard !bytes.contains(where: { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }) else { throw .severalLines(origin) }
        guard bytes.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else { throw .unfit(origin) }
        self.bytes = bytes
    }

    /// Creates a secret from the bytes of a file, in any encoding.
    ///
    /// - Throws: As `init(_:from:)`.
    public init(bytes: some Collection<UInt8>, from origin: SecretOrigin) throws(SecretError) {
        let text: String
        do { text = try TextEncoding.text(of: bytes) } catch { throw .unfit(origin) }
        try self.init(text, from: origin)
    }

    /// Reads a secret from an environment variable; nil if the variable is not set.
    public init?(variable: String, in environment: [String: String]) throws(SecretError) {
        guard let text = environment[variable] else { return nil }
        try self.init(text, from: .environment(variable))
    }

    /// The plain text, to be sent only to the service that requires it.
    public var revealed: String { String(decoding: bytes, as: UTF8.self) }

    /// Whether the presented text equals the secret, compared in a time that depends only on the presented length.
    public func matches(_ presented: some StringProtocol) -> Bool {
        var difference = 0
        var count = 0
        for byte in presented.utf8 {
            difference |= Int(byte ^ bytes[count % bytes.count])
            count += 1
        }
        return difference | (count ^ bytes.count) == 0
    }
}

extension Secret: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    /// A placeholder that hides the secret.
    public var description: String { "[secret]" }

    /// The same.
    public var debugDescription: String { description }

    /// Without the stored bytes.
    public var customMirror: Mirror { Mirror(self, children: []) }
}

/// The source of a secret.
public enum SecretOrigin: Hashable, Sendable, CustomStringConvertible {
    /// An environment variable.
    case environment(String)
    /// A file.
    case file(String)

    /// As messages name it.
    public var description: String {
        switch self {
        case .environment(let name): "the environment variable \(name.shown)"
        case .file(let path): "the file '\(path.shown)'"
        }
    }
}

/// An error in reading a secret, which never contains the secret's text.
public enum SecretError: Error, Hashable, Sendable, CustomStringConvertible {
    /// It is empty.
    case empty(SecretOrigin)
    /// More than one line.
    case severalLines(SecretOrigin)
    /// More bytes than `Secret.longest`.
    case tooLong(SecretOrigin)
    /// Spaces, control characters or letters that are not ASCII.
    case unfit(SecretOrigin)
    /// The file's permissions let other users read it.
    case readableByOthers(path: String, permissions: Int)
    /// The path is not a file, or cannot be read.
    case unreadable(path: String, reason: String)

    /// The error message, with a remedy.
    public var description: String {
        switch self {
        case .empty(let origin): "\(origin) holds no secret: it is empty; put the token there, on one line"
        case .severalLines(let origin): "\(origin) has several lines; a secret is one line"
        case .tooLong(let origin): "\(origin) has more than \(Secret.longest) bytes; a secret is shorter"
        case .unfit(let origin):
            "\(origin) has spaces, control characters or non-ASCII characters, which are not allowed in a secret for an HTTP header"
        case .readableByOthers(let path, let permissions):
            "the file '\(path.shown)' can be read by others (permissions \(String(permissions, radix: 8))); "
                + "run: chmod 600 '\(path.shown)'"
        case .unreadable(let path, let reason): "the file '\(path.shown)' cannot be read: \(reason)"
        }
    }
}
