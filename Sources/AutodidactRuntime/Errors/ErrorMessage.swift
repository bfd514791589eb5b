import Foundation

/// Returns an error's message on one line, in the form that follows `error: `.
package func errorMessage(for error: any Error) -> String {
    let text = error is CocoaError || error is POSIXError ? error.localizedDescription.asClause : "\(error)"
    return text.onOneLine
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
