package import Remote

/// Wrong usage or bad input that no other part has an error for.
public struct BadInput: Error, Hashable, CustomStringConvertible {
    /// One sentence with the cause and the remedy.
    public let description: String

    /// An error with this message.
    public init(_ description: String) {
        self.description = description
    }
}

/// Work that failed for a reason that no other part has an error for.
public struct WorkFailed: Error, Hashable, CustomStringConvertible {
    /// One sentence with the cause and the remedy.
    public let description: String

    /// An error with this message.
    public init(_ description: String) {
        self.description = description
    }
}

extension OpenAIError {
    /// Whether another command line or setting would have been needed.
    package var isOfInput: Bool {
        switch self {
        case .unsupported, .keyInClear, .request, .refused(_, 404, _), .unauthorized: true
        default: false
        }
    }
}

extension BadInput {
    /// Refuses the first option whose value is outside its range.
    package static func checkRanges(_ options: [(name: String, number: Int?, range: ClosedRange<Int>)]) throws(BadInput) {
        for case (let name, let number?, let range) in options where !range.contains(number) {
            throw BadInput("--\(name) is \(number); allowed: from \(range.lowerBound) up to \(range.upperBound)")
        }
    }
}
