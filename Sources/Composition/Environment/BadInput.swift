package import Remote

/// An error in the caller's arguments or input files, for which no more specific type exists.
public struct BadInput: Error, Hashable, CustomStringConvertible {
    /// One sentence with the cause and the remedy.
    public let description: String

    /// An error with this message.
    public init(_ description: String) {
        self.description = description
    }
}

extension OpenAIError {
    /// Whether the arguments or settings caused the error.
    package var isOfInput: Bool {
        switch self {
        case .unsupported, .keyInClear, .request, .refused(_, 404, _), .unauthorized: true
        default: false
        }
    }
}
