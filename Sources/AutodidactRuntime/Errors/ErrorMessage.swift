import Foundation

/// The exit code of a command that a signal interrupted.
package let interruptedExitCode: Int32 = 130

/// Returns an error's message on one line, in the form that follows `error: `.
package func errorMessage(for error: any Error) -> String {
    let text = error is CocoaError || error is POSIXError ? error.localizedDescription.asClause : "\(error)"
    return text.onOneLine
}

/// Throws `BadInput` for the first number outside its range; `name` is that of its option.
package func checkRanges(_ options: [(name: String, number: Int?, range: ClosedRange<Int>)]) throws(BadInput) {
    for case (let name, let number?, let range) in options where !range.contains(number) {
        throw BadInput("--\(name) is \(number); allowed: from \(range.lowerBound) up to \(range.upperBound)")
    }
}

extension String {
    /// The sentence with a small first letter, unless it begins with an abbreviation.
    ///
    /// Not for sentences that begin with a name or path.
    package var asClause: String {
        guard let first, let second = dropFirst().first, second.isLowercase || second == " " else { return self }
        return first.lowercased() + dropFirst()
    }

    /// The text with its lines trimmed and joined by spaces.
    package var onOneLine: String {
        split(whereSeparator: \.isNewline).map { $0.trimmingCharacters(in: .whitespaces) }.joined(separator: " ")
    }
}
