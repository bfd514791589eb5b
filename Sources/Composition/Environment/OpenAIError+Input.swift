package import Remote

extension OpenAIError {
    /// Whether the arguments or settings caused the error.
    package var isOfInput: Bool {
        switch self {
        case .unsupported, .keyInClear, .request, .refused(_, 404, _), .unauthorized: true
        default: false
        }
    }
}
